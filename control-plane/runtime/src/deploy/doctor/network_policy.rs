//! Warns about network policies that the API server has accepted, but that nothing enforces.
//!
//! Kubernetes does not report enforcement, so this check recognizes enforcers by their containers' names.

use super::check::{Skipped, Warning};
use anyhow::{Result, bail, ensure};
use k8s_openapi::api::apps::v1::DaemonSet;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::Client;
use kube::api::{Api, ListParams};

const ENFORCER: &str = "kube-network-policies";
/// Whether these enforce policies depends on their settings.
const OTHER_ENFORCERS: [&str; 5] = ["antrea-agent", "aws-eks-nodeagent", "calico-node", "cilium-agent", "kube-router"];

pub(super) async fn check(client: &Client) -> Result<()> {
    let first = ListParams::default().limit(1);
    let policies = Api::<NetworkPolicy>::all(client.clone()).list(&first).await?;
    ensure!(!policies.items.is_empty(), Skipped("the cluster has no NetworkPolicy"));

    let daemon_sets = Api::<DaemonSet>::all(client.clone()).list(&ListParams::default()).await?;
    check_enforcer(&daemon_sets.items)
}

fn check_enforcer(daemon_sets: &[DaemonSet]) -> Result<()> {
    let find = |container: &str| daemon_sets.iter().find(|one| has_container(one, container));
    let has_other_enforcer = OTHER_ENFORCERS.into_iter().any(|container| find(container).is_some());

    match find(ENFORCER) {
        Some(enforcer) if is_ready(enforcer) => Ok(()),
        Some(_) => bail!(Warning {
            message: "NetworkPolicies exist, but kube-network-policies is not ready on every Node",
            hint: "run `kubectl -n kube-system describe daemonset kube-network-policies`",
        }),
        None if has_other_enforcer => bail!(Skipped("another network plugin may enforce the policies")),
        None => bail!(Warning {
            message: "NetworkPolicies exist, but nothing enforces them",
            hint: "review `kubectl get networkpolicies -A`, set `network_policy: true`, then run `control-plane up`",
        }),
    }
}

fn has_container(daemon_set: &DaemonSet, name: &str) -> bool {
    let pod = daemon_set.spec.as_ref().and_then(|spec| spec.template.spec.as_ref());
    pod.is_some_and(|pod| pod.containers.iter().any(|container| container.name == name))
}

fn is_ready(daemon_set: &DaemonSet) -> bool {
    let Some(status) = &daemon_set.status else { return false };
    status.number_ready > 0 && status.number_ready >= status.desired_number_scheduled
}

#[cfg(test)]
mod tests {
    use super::super::{Check, Outcome};
    use super::*;
    use serde_json::json;

    fn outcome(container: &str, ready: u8, desired: u8) -> Outcome {
        let daemon_set = json!({
            "spec": {"template": {"spec": {"containers": [{"name": container}]}}},
            "status": {"numberReady": ready, "desiredNumberScheduled": desired},
        });
        Check::new("network-policy", check_enforcer(&[serde_json::from_value(daemon_set).unwrap()])).outcome
    }

    #[test]
    fn policies_need_an_enforcer_that_is_ready_on_every_node() {
        assert_eq!(outcome(ENFORCER, 3, 3), Outcome::Pass);
        assert_eq!(outcome(ENFORCER, 2, 3), Outcome::Warn);
        assert_eq!(outcome(ENFORCER, 0, 0), Outcome::Warn);
        assert_eq!(outcome("aws-node", 3, 3), Outcome::Warn);
    }

    #[test]
    fn another_enforcer_is_not_judged() {
        assert_eq!(outcome("calico-node", 3, 3), Outcome::Skip);
    }
}
