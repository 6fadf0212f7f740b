//! Records what a driver observes, and the results of its steps. Call [`Agent::set_time`] first.

mod findings;

use crate::Checkpoint;
use crate::continuity::Discontinuity;
use crate::lease::Response;
use crate::revisions::Revisions;
use crate::state::{Agent, Connection, Stop, Stored};
use e2d_core::base::id::{ClusterId, Epoch, MemberId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Kind;
use e2d_core::observe::{self, Member, Proof, Seen, Status, StorePollError, StoreView};
use e2d_core::protocol::audit::{self, Duty};
use e2d_core::protocol::backlog::Backlog;
use e2d_core::state::checksum::Checksum;
use e2d_core::state::epoch_log::Position;
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::{Membership, State};
use e2d_core::state::node_state::DatabaseSize;
use std::collections::BTreeSet;

/// A linearizable poll of the connected member.
#[derive(Clone, Debug)]
pub struct EtcdPoll {
    pub started_at: Moment,
    pub term: u64,
    pub position: Position,
    pub size: DatabaseSize,
    pub members: Vec<Member>,
    pub has_corrupt_alarm: bool,
    /// The members with a NOSPACE alarm.
    pub full: BTreeSet<MemberId>,
    pub hashes: HashRound,
}

/// The last comparison of the connected member's keyspace hash with the other endpoints'.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HashRound {
    /// None has finished since the connection or the session began.
    #[default]
    Pending,
    /// A majority of the voters had the same hash at this revision.
    Confirmed(Revision),
    /// No majority of the voters is among the endpoints, or has one comparable hash.
    Undecided,
    Outvoted,
}

/// The progress of a session's delta writer.
#[derive(Clone, Copy, Debug)]
pub enum DeltaEvent {
    /// The store has all changes of the current chain up to this revision.
    Through(Revision),
    Uploaded(Upload),
    /// Changes are missing, for example after a compaction, so a new chain starts at this revision.
    Restarted(Revision),
    /// etcd's history is not that of the stored deltas at this revision.
    Contradicted(Revision),
}

/// A stored delta.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Upload {
    /// The state after its last change.
    pub end: Checkpoint,
    /// The size of a database that takes as long to restore as this delta takes to replay.
    pub replay_bytes: u64,
}

/// The result of an action that has not failed.
#[derive(Clone, Copy, Debug)]
pub enum Outcome {
    Snapshot(Revision),
    Pruned,
    Drilled { passed: bool },
}

impl Agent {
    pub fn set_time(&mut self, now: Moment) {
        self.world.now = now;
    }

    /// etcd serves on a new connection, and the backup store accepts its cluster.
    pub fn on_connected(&mut self, cluster: ClusterId, member: MemberId) {
        self.forget_etcd();
        self.connection = Some(Connection {
            at: self.world.now,
            cluster,
            member,
            position: None,
            revisions: Revisions::default(),
            hashes: HashRound::Pending,
            backlog: Backlog::default(),
            confirmed_epoch: None,
            knowledge: None,
            witness: None,
            fruitless_comparisons: 0,
            compare_at: (Epoch(0), self.world.now),
            must_end: false,
        });
    }

    pub fn on_disconnected(&mut self) {
        self.forget_etcd();
        self.shared_member = None;
    }

    pub(crate) fn forget_etcd(&mut self) {
        if self.connection.take().is_some() {
            self.disconnected_at = self.world.now;
        }
        self.opening = None;
        self.world.etcd = observe::Etcd { process: self.world.etcd.process.clone(), ..observe::Etcd::default() };
    }

    pub fn on_etcd_poll(&mut self, poll: EtcdPoll) {
        let EtcdPoll { started_at: at, term, position, size, members, has_corrupt_alarm, full, hashes } = poll;
        let Some(connection) = &mut self.connection else { return };
        connection.position = Some(Seen { value: position, at });
        connection.revisions.record(position.revision, self.world.now);

        // A session asks for a round of its own, because the member may have become corrupt since the last one.
        if self.session.as_ref().is_none_or(|session| session.started_at <= at) {
            connection.hashes = hashes;
        }

        // No decision of an agent depends on etcd's leader, and no admin call is relayed to it.
        let status = Status { leader: None, term, index: position.index, revision: position.revision, learner: false };
        let etcd = &mut self.world.etcd;
        etcd.status = Some(Seen { value: status, at });
        etcd.space = Some(Seen { value: size, at });
        etcd.accord.alarm = has_corrupt_alarm;
        etcd.full = full;
        self.world.observe_members(members, at);

        // The next connection shows whether the backups have the corrupt keys.
        if hashes == HashRound::Outvoted {
            self.suspect_member(true);
        }
    }

    /// Returns whether a successful poll of the store predates the last request for one, and must be discarded.
    #[must_use]
    pub fn is_stale_poll(&self, request_number: u64) -> bool {
        request_number < self.polls_requested
    }

    pub fn request_store_poll(&mut self) {
        self.polls_requested += 1;
    }

    /// `snapshot_at` is when the latest verified snapshot was taken.
    pub fn on_store_poll(&mut self, view: StoreView, snapshot_at: Option<jiff::Timestamp>) {
        let lineage = view.lineage.as_ref().map(|(lineage, _)| lineage.clone());
        let claim = lineage.as_ref().map(|lineage| lineage.claim.nonce);
        self.follow_epoch(lineage);

        let (duty, chain_start) = (audit::duty(&self.world), self.world.record_begins);
        self.world.observe_store(Ok(view));

        // An audit would miss this loss, because it no longer expects the deltas behind a known gap.
        let has_lost_deltas = self.world.record_begins > chain_start;
        if let Some(duty) = duty.filter(|_| has_lost_deltas) {
            self.world.observe_audit(&duty, self.world.now, self.listed_revision());
        }

        let reaches = self.listed_revision().unwrap_or_default();
        self.stored = Some(Seen { value: Stored { claim, reaches }, at: self.world.now });
        self.snapshot_at = snapshot_at;
    }

    pub fn on_store_error(&mut self, error: StorePollError) {
        self.world.observe_store(Err(error));
    }

    /// Makes this the world's epoch. The core then forgets the backups of the previous one.
    pub(crate) fn follow_epoch(&mut self, lineage: Option<Lineage>) {
        let place = lineage.as_ref().map(|lineage| Membership {
            lineage: lineage.lineage,
            epoch: lineage.epoch,
            claim: lineage.claim.nonce,
            cluster: lineage.cluster_id(),
            member: self.connection.as_ref().map_or(MemberId(0), |connection| connection.member),
            archive: None,
        });
        self.world.on_state_saved(State { place, ..State::default() });
        self.world.recall.lineage = lineage;
    }

    pub fn on_lease_response(&mut self, response: Response) {
        self.election.on_response(response, self.world.now);
    }

    /// SIGTERM or SIGINT. `revision` is etcd's, if it could be read after the signal.
    pub fn on_stop(&mut self, revision: Option<Revision>) {
        self.world.on_stop_requested();
        let revision = revision.or(self.position().map(|seen| seen.value.revision));
        self.stop.get_or_insert(Stop { at: self.world.now, revision, flushed_at: None });
    }

    /// The binaries for restore drills are installed.
    pub fn allow_drills(&mut self) {
        if let Some(session) = &mut self.session {
            session.can_drill = true;
        }
    }

    pub fn on_deltas(&mut self, event: DeltaEvent) {
        let Some(session) = &mut self.session else { return };
        match event {
            DeltaEvent::Through(revision) => self.world.upkeep.recorded = Some(revision),
            DeltaEvent::Uploaded(Upload { end, replay_bytes }) => {
                self.world.upkeep.replay_bytes += replay_bytes;
                self.world.upkeep.recorded = Some(end.revision);
                session.checkpoint = Some(end);
            }
            DeltaEvent::Restarted(revision) => {
                self.world.record_begins = Some(revision);
                self.world.upkeep.recorded = None;
            }
            DeltaEvent::Contradicted(revision) => self.on_disproved(revision),
        }
    }

    /// Records what only an agent needs of a successful audit. The backups state `checksum` for their last revision.
    pub fn on_audit(&mut self, duty: &Duty, proof: Proof, checksum: Option<Checksum>, has_other_history: bool) {
        let Some(session) = &mut self.session else { return };
        session.audited = Some(Seen { value: duty.expected, at: self.world.now });
        session.has_audit_failed = false;

        match (proof, checksum) {
            (Proof::Holds(revision), Some(checksum)) => {
                if session.checkpoint.is_none_or(|known| known.revision < revision) {
                    session.checkpoint = Some(Checkpoint { revision, checksum });
                }

                // Until the backups have caught up, a former writer's delta may only be ahead of them.
                if has_other_history && revision >= session.etcd_at_start {
                    self.known_break = Some((session.claim, Discontinuity::ForeignDelta));
                }
            }
            (Proof::NeedsComparison(revision), _) => session.has_unknown_backups |= revision > session.compared,
            (Proof::Fails(revision), _) => self.on_disproved(revision),
            _ => {}
        }
    }

    /// Ends the epoch. The member may be what is wrong, so the next one starts on a new connection, if possible to another.
    fn on_disproved(&mut self, revision: Revision) {
        let Some(session) = &self.session else { return };
        self.known_break = Some((session.claim, Discontinuity::Disproved(revision)));
        self.suspect_member(false);
    }

    pub fn on_audit_failed(&mut self) {
        if let Some(session) = &mut self.session {
            session.has_audit_failed = true;
        }
    }

    pub fn on_action_done(&mut self, kind: Kind, result: Result<Outcome, String>) {
        if let Some(session) = &mut self.session {
            session.running.remove(&kind);
        }
        if kind == Kind::Prune {
            self.is_pruning = false;
        } else {
            self.request_store_poll();
        }

        let outcome = match result {
            Ok(outcome) => outcome,
            Err(error) => return self.world.on_action_failed(kind, error),
        };
        self.world.on_action_succeeded(kind);

        match outcome {
            Outcome::Snapshot(revision) => {
                self.world.on_snapshot_taken(revision);
                self.unfinished_snapshot = None;
            }
            // The drill used another member. A comparison through a third shows which of the two is wrong.
            Outcome::Drilled { passed: false } if self.settings.has_other_endpoints => drop(self.suspect_member(false)),
            Outcome::Drilled { .. } | Outcome::Pruned => {}
        }
    }
}
