//! Applies the outcomes of finished actions.

use super::Reconciler;
use crate::code::Code;
use crate::node::journal::Topic;
use crate::supervisor::event::Outcome;
use e2d_core::base::id::Epoch;
use e2d_core::decision::action::{Action, Kind, StopReason};
use e2d_core::plan::Track;

impl Reconciler {
    /// Handles a finished action: frees its track for the next one, applies its effect to the world, and records it in
    /// the metrics and the decision log. Then finishes the operator request behind it, if any, and polls what it may
    /// have changed.
    ///
    /// A conflict, where another node won a conditional write, counts as a failure. A drill that found a bad backup
    /// counts as a successful action.
    pub(super) fn on_action_done(&mut self, track: Track, action: &Action, outcome: &Outcome) {
        let kind = action.kind();
        let decision = self.busy[track as usize].take().unwrap_or_default();
        if track == Track::Backup {
            // No snapshot is in progress any more.
            self.world.upkeep.archives = false;
        }

        let failure = match outcome {
            Outcome::Conflict(why) | Outcome::Failed(why) => Some(why.clone()),
            _ => None,
        };
        if kind == Kind::Restore {
            self.world.on_restore_progress(None);
        }
        if kind == Kind::OpenGate {
            self.world.on_gate_opened(failure.is_none());
        }

        // Even a failed attempt may have changed the disk.
        if matches!(action, Action::Restore { .. } | Action::Quarantine(_)) {
            self.world.data = None;
            self.inspect_disk();
        }

        match (action, outcome) {
            // Requests to etcd are expected to fail while it stops.
            (_, Outcome::Failed(why)) if self.world.stopping && track != Track::Node => {
                tracing::info!(act = %action, why, "action cancelled by shutdown");
            }
            (_, Outcome::Conflict(why)) => {
                tracing::info!(act = %action, why, "action superseded by another node's write");
            }
            (_, Outcome::Failed(why)) => {
                tracing::warn!(act = %action, error = %why, reason = %kind.code(), "action failed");
            }
            // From here on, the action has succeeded.
            (Action::Identify(identity), _) => self.world.on_identity_saved(identity.clone()),
            (Action::Remember(state), _) => self.world.on_state_saved((**state).clone()),
            (Action::Recall(saved), _) => self.world.on_cluster_state_saved((**saved).clone()),
            (Action::Interview { start }, _) => self.world.on_startup_check_sent(*start),
            (Action::Start(_), Outcome::Started(gate)) => self.on_etcd_started(*gate),
            (Action::AddLearner { node, .. }, Outcome::Added(member)) => {
                self.world.on_learner_added(*member, *node);
            }
            (Action::Stop { why: StopReason::Hung }, _) => self.world.on_etcd_hung(),
            (Action::CompareDeltas { snapshot, listed, .. }, Outcome::Compared(found)) => {
                if let Some(revision) = found.conflict {
                    tracing::info!(%revision, "the surviving disk contradicts the deltas; its later writes never committed");
                }
                // Deltas that were listed earlier count even if they have since been deleted.
                self.world.on_deltas_compared(*snapshot, found.conflict, found.last_delta.max(*listed));
            }
            (Action::Disarm, _) => self.on_disarmed(),
            (Action::Compact { to }, _) => self.world.on_compacted(*to),
            (Action::Defragment { member, .. }, Outcome::Defragmented(done)) => self.defragmented(*member, *done),
            (Action::LiftAlarm { members }, _) => self.world.on_nospace_disarmed(members),
            (Action::Archive, Outcome::SnapshotTaken(receipt)) if self.is_current(receipt.epoch) => {
                self.world.on_snapshot_taken(receipt.revision);
            }
            _ => {}
        }

        // Saving the cluster state to disk would flood the decision log.
        let is_routine = matches!(action, Action::Recall(_));
        let message = match outcome {
            Outcome::Conflict(message) | Outcome::Failed(message) | Outcome::Drilled { message, .. } => message.clone(),
            _ => "done".to_owned(),
        };
        self.count_action(action, failure.is_none());
        let reason = match outcome {
            Outcome::Failed(_) => Some(kind.code().to_string()),
            Outcome::Drilled { passed: false, .. } => Some(Code::BackupUnrestorable.to_string()),
            _ => None,
        };

        match failure {
            Some(why) => self.world.on_action_failed(kind, why),
            None => self.world.on_action_succeeded(kind),
        }
        if !is_routine {
            self.record_with_topic(Topic::of_action(action), &decision, action.to_string(), message, reason);
        }
        self.finish_request(track, kind, outcome);

        self.poll_after_action(action, outcome);
    }

    /// Requests a poll of the backup store or of etcd if the action may have changed it, even if it failed.
    fn poll_after_action(&mut self, action: &Action, outcome: &Outcome) {
        let kind = action.kind();
        let store_writers =
            [Kind::WriteLineage, Kind::Archive, Kind::Conserve, Kind::ReadBack, Kind::Import, Kind::Drill];
        // A failed restore may have marked its snapshot as damaged.
        let is_failed_restore = kind == Kind::Restore && matches!(outcome, Outcome::Failed(_));
        if store_writers.contains(&kind) || is_failed_restore {
            self.store_polling.invalidate();
        }

        let changes_members = matches!(action, Action::AddLearner { .. } | Action::Promote { .. } | Action::Remove(_));
        if changes_members {
            self.etcd_polling.member_changes += 1;
        }
    }

    /// Returns whether this node is still in `epoch`. An action can outlast its epoch.
    fn is_current(&self, epoch: Epoch) -> bool {
        self.world.state.place.is_some_and(|membership| membership.epoch == epoch)
    }
}
