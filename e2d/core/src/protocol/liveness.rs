//! Challenges an epoch through the backup store before its members count as lost by address alone (S1).
//!
//! A new disk at a member's address normally means that the member is gone. In an isolated copy of the network, such as
//! a disaster recovery rehearsal, it does not, and the store is all that both sides share. The node that sees the new
//! disks therefore names those members in the epoch's [`LivenessRecord`]. Every member polls the record, and answers if
//! it is named. `query::challenge` evaluates the result.
//!
//! A member that is shutting down does not answer, because an answer blocks the restore for good. It extends the
//! challenge instead, until it has stored its last writes (S26).
//!
//! The record is separate from the lineage object, so a challenge changes nothing that the old cluster acts on.

pub use crate::observe::{Challenge, LivenessRecord};
pub use crate::protocol::query::challenge::TIMEOUT;

use crate::base::id::{ClusterId, Epoch, MemberId, NodeId, Revision};
use crate::base::time::Moment;
use crate::decision::reason::Reason;
use crate::decision::safety;
use crate::observe::{LivenessSeen, StorePollError, World};
use crate::protocol::branches;
use crate::protocol::copies::{self, Registration};
use crate::protocol::query::{backup, challenge, membership};
use crate::state::lineage::{Lineage, LineageState};
use crate::state::local_state::Phase;
use crate::state::node_details::Fingerprint;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How often a member polls the liveness record. Three polls fit into [`TIMEOUT`].
const MEMBER_POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How often a challenging node polls the liveness record while its challenge is pending.
const CHALLENGER_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The maximum number of challenges, of shutdowns and of boot IDs in the liveness record.
const MAX_ENTRIES: usize = 64;

/// This node's role in the challenge protocol for one epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Duty {
    pub epoch: Epoch,
    pub cluster: ClusterId,
    pub node: NodeId,
    /// Whether this node is a member, and so answers challenges.
    pub answers: bool,
    /// Whether this node is a member that is shutting down, and so extends challenges.
    pub extends: bool,
    /// The members to challenge.
    pub suspects: BTreeSet<NodeId>,
    /// The members to withdraw from this node's challenge, because gossip has since reached them.
    pub reached: BTreeSet<NodeId>,
    /// The last revision in the epoch's backups, if there are suspects.
    pub backed_up: Revision,
    /// How often to poll the liveness record.
    pub every: Duration,
    /// Whether each poll also reads the branch record, so that the writer notices when a copy takes over.
    pub(crate) reads_branches: bool,
    /// The local kernel's boot ID, which a member records.
    kernel_boot: Option<Fingerprint>,
    /// For each suspect, the kernel boot ID of a node that has its address and machine ID.
    successor_kernels: BTreeMap<NodeId, Fingerprint>,
    registration: Option<Registration>,
}

/// Describes what this node does each time it polls the liveness record, an object in the backup store.
///
/// A new machine at a member's address suggests that the member is gone, but it may still run in another network. The
/// record lets nodes ask before they restore the cluster. A node can have either role, or both:
///
/// * A member of the current epoch *answers* challenges that name it, to show that it still runs. While it shuts down,
///   it extends them instead.
/// * A node that sees no quorum *challenges* the unreachable members whose only proof of loss is such a new machine.
///   It withdraws the challenge of a member that turns out to run in its own network.
///
/// Returns `None` if this node need not poll: it has neither role, is a fenced copy, has no backup store or node ID, or
/// knows no epoch that is live or pausing.
#[must_use]
pub fn duty(world: &World) -> Option<Duty> {
    let lineage = world.lineage()?;
    if !world.policy.has_store || !can_be_challenged(lineage) || copies::fenced_by(world).is_some() {
        return None;
    }

    // A disk that is not at its member's address may be a copy, and must not answer for the original.
    let membership = world.state.place.filter(|membership| membership.claim == lineage.claim.nonce);
    let is_member_at_own_address =
        membership.is_some_and(|membership| membership::moved_from(world, &membership).is_none());
    let is_retired = world.state.phase == Phase::Abandoned;
    let is_member = is_member_at_own_address && !is_retired;
    let registration = copies::registration(world).filter(|_| is_member);

    let replaced_members = if world.stopping { Vec::new() } else { challenge::suspects(world, lineage) };
    let suspects: BTreeSet<NodeId> = replaced_members.iter().filter_map(|member| member.node).collect();
    let is_challenger = !suspects.is_empty();
    let reached = challenge::reached_suspects(world, lineage);
    if !is_member && !is_challenger && reached.is_empty() {
        return None;
    }

    // Poll faster while this node's challenge is undecided, because a restore waits for the result.
    let awaits_answers = is_challenger && is_pending(world, &[]);
    let may_be_copy = registration.is_some() && world.extension().copies.queued_since.is_some();
    let awaits_branch = branches::awaits_copy_check(world);
    let poll_interval =
        if awaits_answers || may_be_copy || awaits_branch { CHALLENGER_POLL_INTERVAL } else { MEMBER_POLL_INTERVAL };

    // Prefer the saved cluster ID, because deriving it from the lineage takes several hashes.
    let cluster = match membership {
        Some(membership) => membership.cluster,
        None => lineage.cluster_id(),
    };

    // A challenger needs the last backed-up revision to tell whether a recorded shutdown is outdated. Other nodes leave
    // it at zero: any change to the `Duty` triggers a poll, and this value changes with every delta.
    let backed_up = match &world.store {
        Some(seen) if is_challenger => challenge::backed_up(&seen.value, lineage).unwrap_or_default(),
        _ => Revision::default(),
    };

    // Members record their kernel's boot ID. If the node now at a suspect's address has the same one, it is the same
    // machine, so the suspect cannot be running elsewhere.
    let kernel_boot = world.extension().local.kernel_boot;
    let successor_kernels =
        replaced_members.iter().filter_map(|member| member.node.zip(safety::successor_kernel(world, member))).collect();

    Some(Duty {
        epoch: lineage.epoch,
        cluster,
        node: world.node()?,
        answers: is_member && !world.stopping,
        extends: is_member && world.stopping,
        suspects,
        reached,
        backed_up,
        every: poll_interval,
        reads_branches: branches::state(world).is_some() && backup::is_writer(world),
        kernel_boot,
        successor_kernels,
        registration,
    })
}

/// Returns whether a request that declares these members `lost` has to wait for the result of a challenge.
#[must_use]
pub fn is_pending(world: &World, lost: &[MemberId]) -> bool {
    let challenged = world.lineage().filter(|lineage| can_be_challenged(lineage));
    let result = challenged.map(|lineage| challenge::confirm(world, lineage, lost));
    matches!(result, Some(Err(Reason::ChallengePending { .. })))
}

fn can_be_challenged(lineage: &Lineage) -> bool {
    matches!(lineage.state, LineageState::Live | LineageState::Pausing)
}

impl Duty {
    /// Applies this node's changes to `stored`, the liveness record that it has just read from the backup store.
    ///
    /// A member marks itself as running, and answers every challenge that names it. A node that suspects members of
    /// being gone challenges them to answer. Returns the record to write back, or `None` if nothing changed.
    #[must_use]
    pub fn update(&self, stored: &LivenessRecord) -> Option<LivenessRecord> {
        let mut record = stored.clone();

        if self.answers {
            // This member is running, so any shutdown that it recorded earlier no longer applies.
            record.shutdowns.remove(&self.node);
            for challenge in record.challenges.iter_mut().filter(|challenge| challenge.suspects.contains(&self.node)) {
                challenge.answered.insert(self.node);
            }

            // Bound the record's size. The current members add their boot IDs again at their next poll.
            if record.kernel_boots.len() > MAX_ENTRIES {
                record.kernel_boots.clear();
            }
            if let Some(boot_id) = self.kernel_boot {
                record.kernel_boots.insert(self.node, boot_id);
            }
        }

        if let Some(registration) = &self.registration {
            registration.apply(self.node, &mut record);
        }

        if self.extends && !record.shutdowns.contains(&self.node) {
            for challenge in record.challenges.iter_mut().filter(|challenge| challenge.suspects.contains(&self.node)) {
                challenge.extensions = challenge.extensions.wrapping_add(1);
            }

            // A replacement on the same machine would skip the challenge.
            record.kernel_boots.remove(&self.node);
        }

        record.withdraw(self.node, &self.reached);

        // A suspect cannot be running elsewhere if it recorded a graceful shutdown, or if it last ran on the very
        // machine (same kernel boot) that now hosts its replacement.
        let is_known_stopped = |node: &NodeId| {
            record.has_shut_down(*node, self.backed_up)
                || record.ran_under(*node, self.successor_kernels.get(node).copied())
        };
        let needs_challenge = !self.suspects.iter().all(is_known_stopped);
        if needs_challenge {
            match record.challenges.iter_mut().find(|challenge| challenge.by == self.node) {
                Some(own_challenge) => own_challenge.suspects.extend(&self.suspects),
                None => record.challenges.push(Challenge {
                    by: self.node,
                    suspects: self.suspects.clone(),
                    ..Challenge::default()
                }),
            }

            // The oldest challenges are dropped first.
            let excess = record.challenges.len().saturating_sub(MAX_ENTRIES);
            record.challenges.drain(..excess);
        }

        if record == *stored { None } else { Some(record) }
    }
}

/// Returns the liveness record with this member's graceful shutdown at `revision` added; `None` if `stored` needs no
/// change.
#[must_use]
pub fn with_shutdown(world: &World, revision: Revision, stored: &LivenessRecord) -> Option<LivenessRecord> {
    let (lineage, node) = world.lineage().zip(world.node())?;
    if copies::is_outranked(world) {
        return None;
    }

    let mut record = stored.clone();
    copies::deregister(&mut record, node, world.me.boot);
    if record.shutdowns.len() >= MAX_ENTRIES {
        record.shutdowns.retain(|other| lineage.stored_member(*other).is_some());
    }
    record.shutdowns.insert(node);
    record.kernel_boots.extend(world.extension().local.kernel_boot.map(|boot_id| (node, boot_id)));
    record.shutdown_revision = record.shutdown_revision.max(revision);
    (record != *stored).then_some(record)
}

/// Decides after which polls a writer also reads the branch record.
///
/// A copy of the cluster registers at about the time that it begins a branch. So the record is read at each poll for a
/// while after a change, and otherwise only now and then, because each request is charged.
#[derive(Debug, Default)]
pub struct BranchReads {
    last_seen: LivenessRecord,
    changed_at: Option<Moment>,
    read_at: Option<Moment>,
}

impl BranchReads {
    const ALERT_TIME: Duration = Duration::from_mins(1);
    /// The longest time between two reads, in addition to the poll interval.
    pub(crate) const INTERVAL: Duration = Duration::from_secs(28);

    /// Records a poll, and returns whether a read follows it.
    pub fn is_due(&mut self, duty: &Duty, record: &LivenessRecord, now: Moment) -> bool {
        if self.last_seen != *record {
            self.last_seen.clone_from(record);
            self.changed_at = Some(now);
        }

        let is_alert = self.changed_at.is_some_and(|at| now.since(at) < Self::ALERT_TIME);
        let is_outdated = self.read_at.is_none_or(|at| now.since(at) >= Self::INTERVAL);
        let is_due = duty.reads_branches && (is_alert || is_outdated);
        if is_due {
            self.read_at = Some(now);
        }
        is_due
    }
}

impl World {
    /// Applies a poll of a cluster's liveness record that started at `at`. The record includes this node's own update.
    pub fn observe_liveness(&mut self, cluster: ClusterId, at: Moment, poll: Result<LivenessRecord, StorePollError>) {
        copies::observe(self, poll.as_ref().ok());

        self.epoch_end.liveness_error = poll.as_ref().err().cloned();
        let (node, now) = (self.node(), self.now);
        let Ok(record) = poll else {
            // The members may not reach the store either, so the challenge starts again.
            if let Some(seen) = &mut self.epoch_end.liveness {
                seen.open_since = None;
            }
            return;
        };
        let terms = |record: &LivenessRecord| {
            let challenge = record.challenge_by(node?)?;
            Some((challenge.suspects.clone(), challenge.extensions))
        };
        let before = self.epoch_end.liveness.take().filter(|seen| seen.cluster == cluster);
        let unchanged = before.as_ref().filter(|seen| terms(&seen.record) == terms(&record));
        self.epoch_end.liveness = Some(LivenessSeen {
            cluster,
            open_since: terms(&record).map(|_| unchanged.and_then(|seen| seen.open_since).unwrap_or(now)),
            written_at: unchanged.and_then(|seen| seen.written_at),
            is_writing: before.as_ref().is_some_and(|seen| seen.is_writing),
            record,
            at,
        });
    }
}
