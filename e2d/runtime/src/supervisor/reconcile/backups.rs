//! Drives the engine's audit and replica, compares the backups with etcd, and their settings with the peers'.

use super::{Reconciler, details, send_if_changed};
use crate::code::Code;
use crate::engine::audit::Audited;
use e2d_core::decision::wait::MISSING_BRANCH_RECORD;
use e2d_core::observe::{BackupComparison, Finding};
use e2d_core::protocol::branches;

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

        self.context.degraded.set(Code::BackupsAhead, branches::contradiction(&self.world).map(describe));
        self.context.degraded.set(Code::BackupSettingsDiffer, details::differing_settings(&self.world));
    }
}

fn describe(BackupComparison { finding, etcd, .. }: &BackupComparison) -> String {
    let revision = finding.revision();
    let evidence = match finding {
        Finding::Ambiguous(_) => {
            return format!("{MISSING_BRANCH_RECORD}; writes are backed up once a new one has begun");
        }
        Finding::Ahead(_) => format!("etcd was at revision {etcd}, but the backups reach revision {revision}"),
        _ => format!("etcd's keys at revision {revision} differ from the backups"),
    };
    format!("{evidence}, so it was rolled back, is a copy, or is corrupt; its writes are not backed up yet")
}
