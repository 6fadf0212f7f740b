//! What this node reports about its machine, as evidence that it has replaced a member (S1).
//!
//! A loopback address counts as a member's address only if the machine IDs match, and a container has no machine ID.
//! Single nodes without one therefore share a placeholder, like VMs from one template. They report no kernel boot ID,
//! which all containers on a host share, so only a recorded shutdown lets them restore without a challenge.

use crate::config::RunConfig;
use crate::config::value::Size;
use e2d_core::state::node_details::Fingerprint;

const MACHINE_ID: &str = "/etc/machine-id";
const KERNEL_BOOT_ID: &str = "/proc/sys/kernel/random/boot_id";

/// Stored in the lineage object, so it must not change.
const PLACEHOLDER: &str = "none";

/// Returns the machine ID to report, which is empty if it is unknown.
pub(super) fn id(config: &RunConfig) -> String {
    // All Pods of a Kubernetes node can have its IDs.
    if config.network.name().is_some() {
        return String::new();
    }
    read_id(MACHINE_ID).unwrap_or_else(|| fallback_id(config).to_owned())
}

fn fallback_id(config: &RunConfig) -> &'static str {
    let is_single_loopback_node = config.cluster.size() == Size::One && config.network.peer().ip().is_loopback();

    // A matching instance ID skips the challenge, and all containers on an instance share that too.
    let has_instance_id = config.cluster.discovery().is_some() || config.health.cloud_program.is_some();

    if is_single_loopback_node && !has_instance_id { PLACEHOLDER } else { "" }
}

/// Returns the kernel boot ID to report together with `machine_id`.
pub(super) fn kernel_boot(machine_id: &str) -> Option<Fingerprint> {
    if machine_id == PLACEHOLDER {
        return None;
    }
    read_id(KERNEL_BOOT_ID).map(|id| Fingerprint::of(&id))
}

fn read_id(path: &str) -> Option<String> {
    let text = std::fs::read_to_string(path).ok()?;
    let id = text.trim();
    if id.is_empty() { None } else { Some(id.to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{self, RawConfig};

    fn fallback_with(flags: &[(&str, &str)]) -> &'static str {
        let flags = flags.iter().map(|(name, value)| ((*name).to_owned(), (*value).into()));
        let draft = config::parse(&RawConfig::new(flags, [])).unwrap();
        fallback_id(&draft.with_host(|| Ok([10, 0, 0, 1].into())).unwrap())
    }

    #[test]
    fn placeholder_is_only_for_a_single_loopback_node_without_an_instance_id() {
        assert_eq!(fallback_with(&[]), PLACEHOLDER);
        let pod = [("insecure", "true"), ("host", "10.0.0.1"), ("peer-addr", "127.0.0.1")];
        assert_eq!(fallback_with(&pod), PLACEHOLDER);

        assert_eq!(fallback_with(&[("insecure", "true"), ("host", "10.0.0.1")]), "");
        assert_eq!(fallback_with(&[("required-cluster-size", "3"), ("bootstrap-addrs", "127.0.0.2")]), "");
        assert_eq!(fallback_with(&[("cloud-program", "/bin/true")]), "");
    }

    /// S1: with a boot ID, a second container on the same host would restore without a challenge.
    #[test]
    fn placeholder_comes_without_a_kernel_boot_id() {
        assert!(kernel_boot(PLACEHOLDER).is_none());
        assert!(kernel_boot("0123456789abcdef0123456789abcdef").is_some());
    }
}
