//! A minimal backup store: snapshots, and the lineage object under compare-and-swap.

use e2d_core::base::id::Epoch;
use e2d_core::base::time::Moment;
use e2d_core::observe::{DrillInfo, SnapshotInfo, StorePollError, StoreView, Version};
use e2d_core::protocol::liveness::LivenessRecord;
use e2d_core::state::lineage::Lineage;

/// How the store responds to a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    Open,
    Denied,
    Unreachable,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Store {
    pub(crate) lineage: Option<(Lineage, u64)>,
    pub(crate) snapshots: Vec<SnapshotInfo>,
    pub(crate) liveness: LivenessRecord,
    /// The epoch and time of the last restore drill.
    pub(crate) drill: Option<(Epoch, Moment)>,
}

impl Store {
    pub(crate) fn poll(&self, access: Access, now: Moment) -> Result<StoreView, StorePollError> {
        match access {
            Access::Open => {}
            Access::Denied => return Err(StorePollError::Denied("GET lineage: 403 AccessDenied".to_owned())),
            Access::Unreachable => {
                return Err(StorePollError::Unreachable("GET lineage: timed out after 5 s".to_owned()));
            }
        }
        let lineage = self.lineage.as_ref().map(|(lineage, version)| (lineage.clone(), version_of(*version)));
        let drill = self.drill.map(|(epoch, at)| DrillInfo { epoch, ago: now.since(at), passed: true });
        Ok(StoreView { lineage, archives: self.snapshots.clone(), drill, ..StoreView::default() })
    }

    pub(crate) fn swap(&mut self, access: Access, replaces: Option<&Version>, new: &Lineage) -> Result<(), String> {
        if access != Access::Open {
            return Err("PUT lineage: the store did not take it".to_owned());
        }
        let version = self.lineage.as_ref().map(|(_, version)| *version);
        if version.map(version_of).as_ref() != replaces {
            return Err("PUT lineage: somebody else wrote first".to_owned());
        }
        self.lineage = Some((new.clone(), version.unwrap_or(0) + 1));
        Ok(())
    }
}

fn version_of(version: u64) -> Version {
    Version(format!("v{version}"))
}
