//! Rolls out an etcd version, one member at a time (S4, S5).
//!
//! The leader gives each member its turn by a conditional write of the lineage object, and that member restarts itself.
//! Both require a healthy cluster. All progress is in the lineage object, so any leader can continue.

use crate::base::code::Code;
use crate::base::id::Nonce;
use crate::base::version::Release;
use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::nonces;
use crate::protocol::query::rollout::{self, SNAPSHOT_ENTRIES, Stage};
use crate::protocol::upgrade;
use crate::state::lineage::{Lineage, LineageState};
use crate::state::local_state::Phase;
use crate::state::rollout::{Condition, Rollout, Step, Target};

#[doc(hidden)]
pub use crate::compat::plan::upgrade::*;

/// The maximum number of no-op entries in one action. No member can be replaced while the action runs.
const MAX_NOOP_BATCH: u64 = 2_600;

/// Restarts the local etcd on the target version when it is this member's turn, and blocks the start of an incompatible
/// version.
#[must_use]
pub fn consider_local(world: &World) -> Verdict {
    let Some(selected) = upgrade::select(world) else { return Verdict::Idle };
    if world.runs().is_none() {
        return match check_start(world, selected) {
            Ok(()) => Verdict::Idle,
            Err(why) => Verdict::Wait(Reason::Upgrade(Condition::new(Code::EtcdVersionIncompatible, why))),
        };
    }

    let Some((target, rollout)) = rollout::current(world) else { return Verdict::Idle };
    let Some(running) = upgrade::own_server(world) else { return Verdict::Idle };
    let is_own_turn = rollout.turn == world.node();
    let needs_restart = selected == target.version && running.release != selected;
    let is_storage_compatible = running.storage <= Some(selected.minor);
    if !is_own_turn || !needs_restart || !is_storage_compatible {
        return Verdict::Idle;
    }

    match rollout::stage(world, target, rollout) {
        Ok(Stage::Await(_)) => Verdict::Act(Action::Stop { why: StopReason::Upgrade(selected) }),
        _ => Verdict::Idle,
    }
}

fn check_start(world: &World, selected: Release) -> Result<(), String> {
    let is_new = world.state.phase == Phase::Empty;
    match (upgrade::cluster_version(world), upgrade::pinned(world)) {
        (Some(_), _) if is_new => upgrade::check_join(world, selected),
        (Some(cluster), _) if world.recall.etcd.is_some() && selected.minor.saturating_sub(cluster) > 1 => {
            Err(format!("etcd {selected} would skip a minor version; install etcd 3.{cluster}, the cluster version"))
        }
        // The binary was replaced without `e2d upgrade`.
        (Some(cluster), _) if selected.minor > cluster && rollout::current(world).is_none() => {
            upgrade::check_peers(world, selected)
        }
        (None, Some(pinned)) if !world.state.opened && selected.minor < pinned.minor => {
            Err(format!("etcd {selected} cannot read this cluster's backups; install etcd {pinned}"))
        }
        _ => Ok(()),
    }
}

/// Halts the rollout if the target version has failed on a node.
#[must_use]
pub fn halt(world: &World) -> Verdict {
    let Some((target, rollout)) = rollout::current(world) else { return Verdict::Idle };
    if rollout.halted.is_some() {
        return Verdict::Idle;
    }

    let Some(failure) = rollout::failure(world, target, rollout) else { return Verdict::Idle };
    let halted = target.with(Rollout { halted: Some(failure), ..rollout.clone() });
    store(world, halted).map_or(Verdict::Idle, Verdict::Act)
}

/// Prepares etcd so that a new member can join: ends downgrade mode, or advances the raft log to force a raft snapshot.
#[must_use]
pub fn prepare_join(world: &World) -> Verdict {
    let Some(members) = world.members() else { return Verdict::Idle };
    let Some(status) = world.status() else { return Verdict::Idle };
    let has_vacancy = members.len() < world.size();

    let is_downgrading = upgrade::own_server(world).is_some_and(|own| own.downgrading);
    if is_downgrading && let Some((target, _)) = rollout::current(world) {
        // One member on the older release keeps the cluster version down without downgrade mode.
        let has_older_member = upgrade::servers(world).any(|other| other.release.minor == target.version.minor);
        let has_learner = members.iter().any(|member| member.learner);
        if has_older_member || has_vacancy || has_learner {
            return Verdict::Act(Action::Upgrade(Step::EndDowngrade));
        }
    }

    // Until the first raft snapshot, a new member replays the whole log, whose v2 entries crash etcd 3.7.
    let entries_until_snapshot = SNAPSHOT_ENTRIES.saturating_sub(status.index);
    if !world.leads() || !has_vacancy || entries_until_snapshot == 0 {
        return Verdict::Idle;
    }

    let mut peer_releases = world.peer_states().filter_map(|(_, state)| state.versions.as_ref()?.selected);
    let joiner_may_crash =
        upgrade::cluster_version(world) == Some(6) && peer_releases.any(|release| release.minor == 7);
    if joiner_may_crash { Verdict::Act(advance_log(entries_until_snapshot)) } else { Verdict::Idle }
}

/// Takes the rollout's next step on the leader. Followers only report that step as a wait.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some((target, rollout)) = rollout::current(world) else {
        return follow_members(world).map_or(Verdict::Idle, Verdict::Act);
    };

    let stage = rollout::stage(world, target, rollout);
    let action = match &stage {
        Ok(Stage::AdvanceLog(entries)) => Some(advance_log(*entries)),
        Ok(Stage::Downgrade) => Some(Action::Upgrade(Step::EnableDowngrade(target.version.minor))),
        Ok(Stage::Store(next)) => store(world, next.clone()),
        Ok(Stage::Snapshot(_) | Stage::Await(_)) | Err(_) => None,
    };

    match action {
        Some(action) if world.leads() => Verdict::Act(action),
        _ => Verdict::Wait(Reason::Upgrade(rollout::describe(world, target, stage))),
    }
}

/// Takes the snapshot that a rollout needs before its first restart or after its last.
#[must_use]
pub fn snapshot(world: &World) -> Verdict {
    let Some((target, rollout)) = rollout::current(world) else { return Verdict::Idle };
    let is_listed = world.store.as_ref().map(|seen| seen.at) > world.archived.map(|seen| seen.at);
    let is_current = world.stored_lineage().map(|(stored, _)| stored) == world.lineage();
    match rollout::stage(world, target, rollout) {
        Ok(Stage::Snapshot(_)) if world.leads() && is_listed && is_current => Verdict::Act(Action::Archive),
        _ => Verdict::Idle,
    }
}

/// Updates the etcd version in the lineage object after all members changed version without a rollout, as with a new
/// machine image.
fn follow_members(world: &World) -> Option<Action> {
    let target = world.lineage()?.etcd.as_deref()?;
    let own = upgrade::own_server(world)?;
    let version = own.release;
    let is_cluster_version = own.cluster == Some(version.minor);
    if !is_cluster_version || version == target.version {
        return None;
    }

    let voters = rollout::voters(world).ok()?;
    let all_have_moved = voters.iter().all(|voter| voter.server.release == version);
    // A member that joined just as a rollout ended may still run the previous version.
    if !all_have_moved || upgrade::select(world) != Some(version) {
        return None;
    }

    store(world, Target { version, ..target.clone() })
}

fn advance_log(entries: u64) -> Action {
    Action::Upgrade(Step::AdvanceLog(entries.min(MAX_NOOP_BATCH)))
}

/// Plans the leader's write of `target` to the lineage object, provided that the stored object is the one that `target`
/// was derived from.
fn store(world: &World, target: Target) -> Option<Action> {
    let (stored, version) = world.stored_lineage()?;
    let is_current = Some(stored) == world.lineage();
    if !is_current || !world.leads() || stored.state != LineageState::Live {
        return None;
    }

    let (nonce, _) = nonces(world);
    let lineage = Lineage { etcd: Some(Box::new(target)), ..stored.next(Nonce(nonce)) };
    Some(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(lineage) })
}
