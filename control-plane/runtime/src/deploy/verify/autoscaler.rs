//! Checks the cluster autoscaler by the status that it publishes after each scan. It launches no worker.
//!
//! The autoscaler lists a node group only if its role could read that group from Auto Scaling.

use super::api::{one_line, text};
use super::failure;
use super::sandbox::Sandbox;
use crate::deploy::doctor::Skipped;
use anyhow::{Result, ensure};
use serde::Deserialize;

const DEPLOYMENT: &str = "/apis/apps/v1/namespaces/kube-system/deployments/cluster-autoscaler";
const CONFIG_MAP: &str = "/api/v1/namespaces/kube-system/configmaps/cluster-autoscaler-status";
const HINT: &str = "run `kubectl logs -n kube-system deployment/cluster-autoscaler`";

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Status {
    #[serde(rename = "autoscalerStatus")]
    state: String,
    cluster_wide: Conditions,
    node_groups: Vec<Conditions>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Conditions {
    name: String,
    health: Condition,
    scale_up: Condition,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Condition {
    status: String,
    backoff_info: Backoff,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Backoff {
    error_message: String,
}

pub(super) async fn check(sandbox: &Sandbox<'_>) -> Result<()> {
    let is_installed = !sandbox.kube.get(DEPLOYMENT).await?.is_null();
    ensure!(is_installed, Skipped("the `cluster-autoscaler` add-on is not installed"));

    let groups: Vec<&str> = sandbox.deployed.features.node_groups.values().map(|one| one.group.as_str()).collect();
    let first = read_status(sandbox).await?;
    loop {
        match judge(&first, &read_status(sandbox).await?, &groups) {
            Ok(()) => return Ok(()),
            Err(obstacle) => sandbox.wait(obstacle).await?,
        }
    }
}

async fn read_status(sandbox: &Sandbox<'_>) -> Result<String> {
    Ok(text(&sandbox.kube.get(CONFIG_MAP).await?["data"]["status"]).into())
}

/// Each status has the time of its scan, so one that differs from the `first` is current, whatever the clocks say.
fn judge(first: &str, latest: &str, groups: &[&str]) -> Result<()> {
    if latest.is_empty() || latest == first {
        return Err(failure("the autoscaler has published no status since the check began", HINT));
    }
    let status: Status = serde_saphyr::from_str(latest).map_err(|error| {
        failure(format!("cannot parse the autoscaler's status: {}", one_line(&error.to_string())), HINT)
    })?;

    if status.state != "Running" {
        return Err(failure(format!("the autoscaler is {}", one_line(&status.state)), HINT));
    }
    if status.cluster_wide.health.status != "Healthy" {
        return Err(failure(
            "the autoscaler has stopped, because too many Nodes are not Ready",
            "run `kubectl get nodes`",
        ));
    }
    groups.iter().try_for_each(|group| judge_group(&status, group))
}

fn judge_group(status: &Status, name: &str) -> Result<()> {
    let Some(group) = status.node_groups.iter().find(|group| group.name == name) else {
        let hint = format!("check the group's tags and the autoscaler's role, and {HINT}");
        return Err(failure(format!("the autoscaler has not discovered group {name}"), &hint));
    };

    if group.scale_up.status == "Backoff" {
        let cause = one_line(&group.scale_up.backoff_info.error_message);
        return Err(failure(format!("the autoscaler failed to scale up group {name}: {cause}"), HINT));
    }
    if group.health.status != "Healthy" {
        let message = format!("the autoscaler will not scale up group {name}, because too many workers are not Ready");
        return Err(failure(message, "run `control-plane status`"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::tests::assert_verdict;
    use super::*;

    const HEALTHY: &str = "\
autoscalerStatus: Running
clusterWide:
  health:
    lastProbeTime: \"2026-01-02T03:04:05Z\"
    nodeCounts: {registered: {total: 4, ready: 4}}
    status: Healthy
nodeGroups:
- health: {cloudProviderTarget: 1, lastTransitionTime: null, maxSize: 9, minSize: 1, status: Healthy}
  name: web
  scaleUp: {backoffInfo: {}, status: NoActivity}
time: 2026-01-02 03:04:05.6 +0000 UTC
";

    #[test]
    fn the_status_must_be_current_and_show_each_group_as_scalable() {
        let backoff = "{errorCode: cloudProviderError, errorMessage: AccessDenied}, status: Backoff";
        for (latest, groups, expected) in [
            (HEALTHY.into(), &["web"][..], None),
            (HEALTHY.into(), &[], None),
            (HEALTHY.into(), &["web", "batch"], Some("not discovered group batch")),
            ("earlier".into(), &[], Some("no status since")),
            (String::new(), &[], Some("no status since")),
            ("- text".into(), &[], Some("cannot parse")),
            ("autoscalerStatus: Initializing".into(), &[], Some("is Initializing")),
            (HEALTHY.replace("    status: Healthy", "    status: Unhealthy"), &[], Some("too many Nodes")),
            (HEALTHY.replace("status: Healthy}", "status: Unhealthy}"), &["web"], Some("too many workers")),
            (HEALTHY.replace("{}, status: NoActivity", backoff), &["web"], Some("group web: AccessDenied")),
        ] {
            assert_verdict(judge("earlier", &latest, groups), expected);
        }
    }
}
