//! The flags that expose the control plane's metrics. They are spelled as for kubeadm, which charts document.
//!
//! Each takes one value, because the probes need loopback and the security groups need a known port.

use super::Components;
use super::flags::{self, FlagMap};

/// A flag, the value with which it listens on all addresses, and the port.
#[derive(Clone, Copy)]
pub(crate) struct Listener {
    pub(super) flag: &'static str,
    value: &'static str,
    pub(crate) port: u16,
}

/// e2d manages this flag of etcd, so `kube-etcd-metrics.service` serves the port instead.
pub(crate) const ETCD: Listener = Listener { flag: "listen-metrics-urls", value: "http://0.0.0.0:2381", port: 2381 };
pub(crate) const CONTROLLER_MANAGER: Listener = Listener { flag: "bind-address", value: "0.0.0.0", port: 10257 };
pub(crate) const SCHEDULER: Listener = Listener { port: 10259, ..CONTROLLER_MANAGER };

impl Listener {
    /// Explains why the flag cannot have this value.
    pub(super) fn refusal(self, items: &[String]) -> Option<String> {
        let Self { value, .. } = self;
        (items != [value]).then(|| format!("is managed by control-plane; remove it, or set {value} to expose metrics"))
    }

    fn is_set(self, map: &FlagMap) -> bool {
        flags::entries(map).any(|(name, _)| name == self.flag)
    }
}

impl Components {
    /// The ports of a controller on which Pods may scrape metrics, besides those of the API server and the kubelet.
    pub(crate) fn metrics_ports(&self) -> Vec<u16> {
        let listeners = [
            (ETCD, &self.etcd.flags),
            (CONTROLLER_MANAGER, &self.controller_manager.flags),
            (SCHEDULER, &self.scheduler.flags),
        ];
        let exposed = listeners.into_iter().filter(|(listener, flags)| listener.is_set(flags));
        exposed.map(|(listener, _)| listener.port).collect()
    }
}
