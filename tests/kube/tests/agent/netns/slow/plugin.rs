//! Follows the plugin's guide on kubeadm, with running Pods.

use super::{CHART_GUIDE, Cluster, SHOP, TIMEOUT, block, create_shop, in_pod, install_chart, shell, wait_for_shop};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{wait_for, wait_for_text};
use e2d_tests_kube::Machine;
use jiff::Timestamp;
use serde_json::Value;
use std::collections::BTreeSet;
use std::time::Duration;

const GUIDE: &str = include_str!("../../../../../../docs/kubernetes/kubectl-plugin.md");
const ENCRYPTION_CONFIG: &str = "ENCRYPTION_CONFIG=/etc/kubernetes/encryption/config.yaml";
/// Longer than the pause that ends a burst, plus the delay of a backup.
const PAUSE: Duration = Duration::from_secs(8);

/// Another environment's manifests.
const WRONG_APPLY: &str = "
    sed 's/hunter2/staging/; s/busybox:1/busybox:absent/' shop.yaml | kubectl apply --filename -
    kubectl --namespace shop create cronjob reset --image busybox:1 --schedule @yearly";

#[test]
fn the_plugin_undoes_a_deleted_namespace_and_a_wrong_apply() -> Result<()> {
    let cluster = Cluster::start(1)?;
    let node = &cluster.nodes[0];
    install_chart(&cluster, "/root", &cluster.present_image()?)?;
    let shop = create_shop(node)?;

    shell(node, block(GUIDE, "install deploy/kubectl")?)?;
    let refusal = on_workstation(node, "! kubectl e2d history 2>&1")?;
    ensure!(refusal.contains("undo.enabled=true"), "{refusal}");
    shell(node, &format!("{ENCRYPTION_CONFIG}\n{}", block(GUIDE, "undo.encryptionConfig=\"")?))?;

    for mistake in ["kubectl delete namespace shop", WRONG_APPLY] {
        make_and_undo(node, mistake)?;
        assert_eq!(shell(node, SHOP)?, shop);
    }
    assert_eq!(shell(node, "kubectl --namespace shop get cronjobs --output name")?, "");

    shell(node, &format!("{ENCRYPTION_CONFIG}\n{}", block(GUIDE, "undo.encryptionSecret=")?))?;
    shell(node, block(CHART_GUIDE, "runAsNonRoot=true")?)?;
    make_and_undo(node, "kubectl --namespace shop delete secret/database deployment/web")?;
    assert_eq!(shell(node, SHOP)?, shop);
    cluster.finish()
}

/// Runs a script as a user who has only a kubeconfig.
fn on_workstation(node: &Machine, script: &str) -> Result<String> {
    node.write("/tmp/script.sh", script)?;

    let environment = "PATH=/usr/local/bin:/usr/bin HOME=/nonexistent KUBECONFIG=/tmp/kubeconfig";
    let as_nobody = "setpriv --reuid 65534 --regid 65534 --clear-groups";
    let copy = "install --mode 644 $KUBECONFIG /tmp/kubeconfig; cd /tmp";
    shell(node, &format!("{copy}; {as_nobody} env -i {environment} sh -eu script.sh"))
}

fn make_and_undo(node: &Machine, mistake: &str) -> Result<()> {
    wait_for(TIMEOUT, "a healthy agent", || in_pod(node, "e2d status --check"))?;
    std::thread::sleep(PAUSE);
    let since = Timestamp::now();

    shell(node, mistake)?;
    std::thread::sleep(PAUSE);

    let summary = on_workstation(node, &format!("kubectl e2d history --summary --since {since} --output json"))?;
    let items: Vec<Value> = serde_json::from_str(&summary)?;
    let commands: BTreeSet<&str> = items.iter().filter_map(|item| item["command"].as_str()).collect();
    ensure!(commands.len() == 1, "expected only the mistake: {summary}");

    let command = commands.first().context("no command")?;
    let preview = on_workstation(node, command)?;
    let confirmation = preview.rsplit('`').nth(1).with_context(|| preview.clone())?;
    ensure!(confirmation.starts_with("kubectl e2d undo "), "{preview}");

    let result = on_workstation(node, confirmation)?;
    ensure!(result.contains("To take this back, run `kubectl e2d undo "), "{result}");

    let images = "kubectl --namespace shop get pods --output 'jsonpath=[{.items[*].spec.containers[*].image}]'";
    wait_for_text(TIMEOUT, "[busybox:1]", || shell(node, images))?;
    wait_for_shop(node)
}
