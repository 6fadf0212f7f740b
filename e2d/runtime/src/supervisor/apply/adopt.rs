//! Detects configuration drift in an etcd adopted from a previous e2d process.
//!
//! Drift is reported but never triggers a restart: nodes that are reconfigured together would all stop etcd at once and
//! lose quorum (S4).

use super::Executor;
use crate::code::Code;
use crate::supervisor::convert;
use e2d_etcd::child::Child;
use e2d_etcd::launch::{Gate, Start};
use e2d_support::error::chain;

impl Executor {
    /// Reports how an adopted etcd differs from the current configuration.
    pub(super) fn report_drift(&self, child: &Child) {
        let Some(differs) = self.differences(child) else { return };
        tracing::warn!(
            differs,
            reason = %Code::EtcdConfigDrift,
            "adopted etcd is running with an outdated configuration"
        );
        let advice = format!(
            "etcd is running with an outdated configuration ({differs}); to apply the current one, do a rolling \
             restart: stop e2d gracefully and start it again, one node at a time"
        );
        self.context.set_config_drift(Some(advice));
    }

    fn differences(&self, child: &Child) -> Option<String> {
        let (runs, installed) = (child.record().version, self.context.binaries.last_checked().version);
        let label = &self.context.me.label;
        // The label may have changed, but the node ID suffix has not.
        let name = child.flag("name")?;
        let name = name.rsplit_once('-').map_or_else(|| label.clone(), |(_, node)| format!("{label}-{node}"));
        // Behind a port gate, etcd has the flags of an open member.
        let listens = child.flag("listen-client-urls")?.contains("http");
        let gate = if listens { Gate::Open } else { Gate::Gated };
        let wanted = convert::configured(&self.context, name, gate, child.ran_initial_corrupt_check(), Start::Resume);
        let wanted = wanted.map_err(|error| chain(&error));
        let flags = match wanted.and_then(|launch| launch.args(runs).map_err(|error| chain(&error))) {
            Ok(wanted) => child.changed_flags(&wanted),
            Err(error) => return Some(format!("etcd {runs} would not start with the current configuration: {error}")),
        };
        let flags = (!flags.is_empty()).then(|| format!("changed flags: --{}", flags.join(", --")));
        let is_installed = self.context.binaries.get(runs.into()).is_some();
        let version = (!is_installed).then(|| format!("{runs} is running but {installed} is installed"));
        let all: Vec<String> = version.into_iter().chain(flags).collect();
        (!all.is_empty()).then(|| all.join("; "))
    }
}
