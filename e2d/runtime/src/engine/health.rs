//! Assigns the audit and the copying to the replica, and reports what puts a restore at risk.

use super::Engine;
use super::audit::Audited;
use super::poller::StorePoll;
use crate::code::Code;
use e2d_core::observe::{BackupLoss, World};
use e2d_core::protocol::audit::{self, Duty};

/// Consecutive failed audits after which the node is degraded.
const PERSISTENT_FAILURES: u32 = 2;

/// Findings about the backups that only messages need.
#[derive(Default)]
pub(crate) struct BackupHealth {
    /// The unusable object that the last audit found.
    damage: Option<String>,
    failures: u32,
    last_error: String,
    /// Why the replica could not be read while the store was empty.
    pub(crate) replica_error: Option<String>,
    /// What an operator can do about an emptied store.
    pub(crate) emptied_advice: Vec<String>,
    /// Describes an import that the cluster did not start from.
    pub(crate) unused_import: Option<String>,
    /// Names the stores below this one, which the operator may have meant.
    pub(crate) stores_below: Option<String>,
}

impl BackupHealth {
    /// Keeps what a poll has found for the operator, and logs it if it is new.
    pub(crate) fn on_poll(&mut self, poll: &StorePoll) {
        if let Some(detail) = poll.unused_import.as_ref().filter(|_| self.unused_import.is_none()) {
            tracing::warn!(reason = %Code::ImportUnused, detail, "ignoring an imported snapshot");
        }
        self.unused_import.clone_from(&poll.unused_import);
        self.stores_below.clone_from(&poll.stores_below);

        let advice = poll.emptied_advice.clone().unwrap_or_default();
        if !advice.is_empty() && advice != self.emptied_advice {
            tracing::info!(advice = advice.join("; "), "the backup store was emptied");
        }
        self.emptied_advice = advice;
    }

    /// Records an audit, and returns whether the store should be polled now.
    pub(crate) fn on_audit(&mut self, world: &mut World, Audited { duty, at, result, proof }: Audited) -> bool {
        match result {
            Ok(found) => {
                world.observe_audit(&duty, at, found.revision);
                world.observe_proof(proof, found.has_other_history, at);
                let Self { unused_import, stores_below, .. } = std::mem::take(self);
                *self = Self { damage: found.damage, unused_import, stores_below, ..Self::default() };
            }
            Err(error) => {
                self.failures += 1;
                self.last_error = error;
            }
        }

        // The last poll may still list what is gone, or not show yet that the store is down.
        audit::loss(world).is_some() || self.failures == 1
    }

    /// Assigns the copying to the replica, updates the degraded conditions, and returns what to audit.
    pub(crate) fn supervise(&mut self, engine: &Engine, world: &mut World) -> Option<Duty> {
        let duty = audit::duty(world);

        let degraded = &engine.degraded;
        if let Some(replica) = &engine.replica {
            replica.assign(world, degraded);
            world.local_details_mut().replica_current_at = replica.current_at();
        }

        // An outage of the store is reported as such.
        if duty.is_none() || world.trouble.is_some() {
            self.failures = 0;
        }
        let is_failing = self.failures >= PERSISTENT_FAILURES;
        let failure = is_failing.then(|| format!("cannot check the backups: {}", self.last_error));
        degraded.set(Code::BackupAuditFailed, failure);
        degraded.set(Code::BackupsIncomplete, self.describe_loss(world));
        duty
    }

    fn describe_loss(&self, world: &World) -> Option<String> {
        let Some(BackupLoss { expected, restorable, .. }) = audit::loss(world) else {
            let (writer, _) = world.live_peer_details().find(|(_, details)| details.sees_backup_loss)?;
            return Some(format!("node {writer} reports that the backup store has lost backups"));
        };

        let effect = match restorable {
            Some(revision) => format!("a restore reaches only revision {revision}"),
            None => "this epoch has no usable snapshot".to_owned(),
        };
        let cause = self.damage.as_deref().unwrap_or("an object is missing from the backup store");
        Some(format!("revision {expected} was backed up, but {effect}: {cause}"))
    }
}
