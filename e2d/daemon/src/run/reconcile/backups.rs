//! Drives the engine's audit and replica, compares the backups with etcd, and their settings with the peers'.

use super::rollback::Positions;
use super::{Reconciler, details, send_if_changed};
use crate::code::Code;
use crate::engine::audit::Audited;

impl Reconciler {
    pub(super) fn on_audit(&mut self, audited: Audited) {
        let needs_poll = self.backups.on_audit(&mut self.world, audited);
        if needs_poll {
            self.store_polling.requested += 1;
        }
    }

    pub(super) fn supervise_backups(&mut self) {
        if let Some(engine) = &self.context.engine {
            let duty = self.backups.supervise(engine, &mut self.world);
            send_if_changed(&self.observers.audit, duty);
        }

        self.context.degraded.set(Code::BackupsAhead, self.rollback.update(Positions::of(&self.world)));
        self.context.degraded.set(Code::BackupSettingsDiffer, details::differing_settings(&self.world));
    }
}
