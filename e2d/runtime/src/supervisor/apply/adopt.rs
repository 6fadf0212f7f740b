//! Detects configuration drift in an etcd adopted from a previous e2d process.
//!
//! Drift is reported but never triggers a restart: nodes that are reconfigured together would all stop etcd at once and
//! lose quorum (S4).

use super::Executor;
use crate::code::Code;
use crate::config::KeyPair;
use crate::supervisor::convert;
use camino::Utf8Path;
use e2d_etcd::child::Child;
use e2d_etcd::launch::{Gate, Start, Tls};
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
        let mut wanted = wanted.map_err(|error| chain(&error));

        // An earlier release gave etcd the configured TLS files, and not copies. That needs no restart.
        if let (Ok(launch), Some(keys)) = (&mut wanted, self.context.config.network.security().keys())
            && child.flag("cert-file") != launch.client_tls.as_ref().map(|tls| tls.certificate.to_string())
        {
            launch.client_tls = Some(configured_files(&keys.server, &keys.ca_cert));
            launch.peer_tls = Some(configured_files(&keys.peer, &keys.ca_cert));
        }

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

fn configured_files(pair: &KeyPair, ca_cert: &Utf8Path) -> Tls {
    let absolute = |path: &Utf8Path| camino::absolute_utf8(path).unwrap_or_else(|_| path.to_owned());
    Tls { certificate: absolute(&pair.cert), key: absolute(&pair.key), authority: absolute(ca_cert) }
}
