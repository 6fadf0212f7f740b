//! Assigns the audit and the copying to the replica, and reports what puts a restore at risk.

use super::{Reconciler, details};
use crate::code::Code;
use e2d_backup::restorable::Audit;
use e2d_core::base::time::Moment;
use e2d_core::observe::BackupLoss;
use e2d_core::protocol::audit::{self, Duty};

/// Consecutive failed audits after which the node is degraded.
const PERSISTENT_FAILURES: u32 = 2;

/// Findings about the backups that only messages need.
#[derive(Default)]
pub(super) struct BackupHealth {
    /// The unusable object that the last audit found.
    damage: Option<String>,
    failures: u32,
    last_error: String,
    /// Why the replica could not be read while the store was empty.
    pub(super) replica_error: Option<String>,
}

impl Reconciler {
    pub(super) fn on_audit(&mut self, duty: &Duty, at: Moment, result: Result<Audit, String>) {
        match result {
            Ok(found) => {
                self.world.observe_audit(duty, at, found.revision);
                self.backups = BackupHealth { damage: found.damage, ..BackupHealth::default() };
            }
            Err(error) => {
                self.backups.failures += 1;
                self.backups.last_error = error;
            }
        }

        // The last poll may still list what is gone, or not show yet that the store is down.
        if audit::loss(&self.world).is_some() || self.backups.failures == 1 {
            self.store_polling.requested += 1;
        }
    }

    pub(super) fn supervise_backups(&mut self) {
        let duty = audit::duty(&self.world);
        self.observers.audit.send_if_modified(|before| std::mem::replace(before, duty) != duty);

        let degraded = &self.context.degraded;
        if let Some(replica) = &self.context.replica {
            replica.assign(&self.world, degraded);
            self.world.local_details_mut().replica_current_at = replica.current_at();
        }

        // An outage of the store is reported as such.
        if duty.is_none() || self.world.trouble.is_some() {
            self.backups.failures = 0;
        }
        let is_failing = self.backups.failures >= PERSISTENT_FAILURES;
        let failure = is_failing.then(|| format!("cannot check the backups: {}", self.backups.last_error));
        degraded.set(Code::BackupAuditFailed, failure);
        degraded.set(Code::BackupsIncomplete, self.describe_loss());
        degraded.set(Code::BackupSettingsDiffer, details::differing_settings(&self.world));
    }

    fn describe_loss(&self) -> Option<String> {
        let Some(BackupLoss { expected, restorable, .. }) = audit::loss(&self.world) else {
            let (writer, _) = self.world.live_peer_details().find(|(_, details)| details.sees_backup_loss)?;
            return Some(format!("node {writer} reports that the backup store has lost backups"));
        };

        let effect = match restorable {
            Some(revision) => format!("a restore reaches only revision {revision}"),
            None => "this epoch has no usable snapshot".to_owned(),
        };
        let cause = self.backups.damage.as_deref().unwrap_or("an object is missing from the backup store");
        Some(format!("revision {expected} was backed up, but {effect}: {cause}"))
    }
}
