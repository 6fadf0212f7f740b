//! The Kubernetes version skew policy (<https://kubernetes.io/releases/version-skew-policy/>). Pure.

use super::world::{Problem, World};
use crate::code::Code;
use std::collections::BTreeMap;

/// How many minor versions a kubelet may be behind an API server.
const MAX_KUBELET_LAG: u32 = 3;

/// Checks that controllers of version `target` can join the running API servers and workers.
pub(crate) fn check(world: &World, target: &str) -> Result<(), Problem> {
    api_servers(&world.api_versions(), target)?;
    let is_controller = |address| world.controllers.iter().any(|controller| &controller.address == address);
    let mut workers =
        world.nodes().filter(|node| !node.version.is_empty() && !node.addresses.iter().any(is_controller));
    workers.try_for_each(|node| kubelet(&node.name, &node.version, target))
}

/// Allows the oldest running minor version and the next one, so an unfinished upgrade can be reverted.
pub(super) fn api_servers(versions: &BTreeMap<String, String>, target: &str) -> Result<(), Problem> {
    let minors = versions.values().map(|version| minor(version)).collect::<Result<Vec<_>, _>>()?;
    let Some(&oldest) = minors.iter().min() else { return Ok(()) };
    let next = oldest.saturating_add(1);
    let cause = match minor(target)? {
        wanted if wanted < oldest => "Kubernetes does not support downgrades to an earlier minor version",
        wanted if wanted > next => "an upgrade cannot skip a minor version",
        _ => return Ok(()),
    };
    let hint = format!("set `kubernetes_version` to a 1.{oldest} or 1.{next} release and run `control-plane up`");
    Err(Problem::new(Code::VersionSkew, format!("cannot go from Kubernetes 1.{oldest} to {target}: {cause}"), hint))
}

/// Checks that no API server is older than the kubelet of a new worker.
pub(super) fn new_workers(world: &World) -> Result<(), Problem> {
    let target = &world.target_version;
    for version in world.api_versions().values() {
        if minor(version)? < minor(target)? {
            let message = format!("workers cannot run Kubernetes {target} while an API server runs {version}");
            return Err(Problem::new(Code::VersionSkew, message, "run `control-plane roll --controllers` first"));
        }
    }
    Ok(())
}

fn kubelet(node: &str, version: &str, target: &str) -> Result<(), Problem> {
    let newest = minor(target)?;
    let oldest = newest.saturating_sub(MAX_KUBELET_LAG);
    if (oldest..=newest).contains(&minor(version)?) {
        return Ok(());
    }
    let message =
        format!("Node {node} runs kubelet {version}, but Kubernetes {target} supports 1.{oldest} to 1.{newest}");
    Err(Problem::new(
        Code::VersionSkew,
        message,
        "replace the workers outside that range first; see `kubectl get nodes`",
    ))
}

fn minor(version: &str) -> Result<u32, Problem> {
    let minor =
        version.trim_start_matches('v').strip_prefix("1.").and_then(|rest| rest.split('.').next()?.parse().ok());
    minor.ok_or_else(|| {
        let hint = "check `kubectl version` and `kubectl get nodes`";
        Problem::new(Code::VersionSkew, format!("cannot parse Kubernetes version {version:?}"), hint)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn api_servers_move_one_minor_version_at_a_time() {
        for (running, target, allowed) in [
            (["v1.35.2", "v1.35.2"], "1.35.0", true),
            (["v1.35.2", "v1.35.2"], "1.36.3", true),
            (["v1.35.2", "v1.36.3"], "1.35.2", true),
            (["v1.36.3", "v1.36.3"], "1.35.2", false),
            (["v1.34.1", "v1.35.2"], "1.36.3", false),
            (["v1.36.3", "unknown"], "1.36.3", false),
        ] {
            let versions = running.map(|version| (version.to_owned(), version.to_owned())).into();
            assert_eq!(api_servers(&versions, target).is_ok(), allowed, "{running:?} to {target}");
        }
    }

    #[test]
    fn kubelets_are_up_to_three_minor_versions_older_and_never_newer() {
        let allowed = ["v1.32.9", "v1.33.0-eks-1", "v1.36.9", "v1.37.0"].map(|one| kubelet("a", one, "1.36.3").is_ok());
        assert_eq!(allowed, [false, true, true, false]);
    }
}
