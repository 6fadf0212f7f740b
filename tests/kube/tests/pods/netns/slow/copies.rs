//! Two processes or releases that claim to be the same cluster.

use crate::netns::load::Load;
use crate::netns::release::{Release, TIMEOUT, apply, create_volume, hold, machine, start_cluster};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{step, wait_for};
use e2d_tests_kube::kubeadm::shell;
use serde_json::json;
use std::ops::Range;
use std::time::Duration;

/// Longer than a challenge, and than a cached DNS record.
const OBSERVATION: Duration = Duration::from_secs(45);

/// S1 S31
#[test]
fn cloned_namespaces_and_force_deleted_pods_never_start_a_second_cluster() -> Result<()> {
    let cluster = step("kubeadm", start_cluster)?;
    let release = Release::prepare(&cluster, "shop")?;
    release.run("kubectl cordon n3")?;
    release.install("")?;
    let members = release.wait_healthy(3)?;

    step("cloned namespaces", || clone_namespaces(&release))?;
    ensure!(release.wait_healthy(3)? == members, "a clone has replaced a member");

    step("force-deleted Pods", || force_delete(&release))?;
    cluster.finish()
}

/// Both clones have the original's keys and store. One has empty volumes, and the other copies.
fn clone_namespaces(original: &Release<'_>) -> Result<()> {
    let load = Load::start(original, &original.pod_fields(".status.podIP")?[0])?;
    let first_epoch = epoch(original, 0)?;

    let clones = [Release::prepare(original.cluster, "empty")?, Release::prepare(original.cluster, "copied")?];
    copy_volumes(original, clones[1].namespace)?;
    for clone in &clones {
        original.run(&format!(
            "kubectl get secrets --selector app.kubernetes.io/managed-by=e2d --output yaml |
                grep -v -E '^    (namespace|uid|resourceVersion):' | kubectl create --namespace {} --filename -",
            clone.namespace
        ))?;
        clone.install("")?;
    }

    for clone in &clones {
        wait_until_running(clone, 0..3)?;
    }
    hold(OBSERVATION, || clones.iter().try_for_each(|clone| check_waiting(clone, 0..3)))?;

    ensure!(epoch(original, 0)? == first_epoch, "a clone has started an epoch");
    load.wait_for_write()?;
    load.check_no_loss()?;
    clones.iter().try_for_each(|clone| clone.run("helm uninstall etcd --wait").map(drop))
}

fn copy_volumes(original: &Release<'_>, namespace: &str) -> Result<()> {
    let mut copies = Vec::new();
    for ordinal in 0..3 {
        let claim = format!("data-etcd-{ordinal}");
        let source = original.run(&format!("kubectl get pvc {claim} --output jsonpath={{.spec.volumeName}}"))?;

        let mut copy = create_volume(original.cluster, "n2", &claim)?;
        copy["spec"]["claimRef"] = json!({"namespace": namespace, "name": claim});
        // Temporary files can vanish during the copy, as they would not in a snapshot.
        let script = format!("until cp --archive /volumes/{source}/. /volumes/{claim}; do :; done");
        shell(machine(original.cluster, "n2")?, &script)?;
        copies.push(copy);
    }
    apply(original.cluster, &copies)
}

/// The members keep running on a node whose kubelet is down, while their successors start on empty volumes.
fn force_delete(release: &Release<'_>) -> Result<()> {
    let load = Load::start(release, &release.pod_fields(".status.podIP")?[0])?;
    let old_node = machine(release.cluster, "n2")?;
    let first_epoch = epoch(release, 0)?;

    release.run("kubectl cordon n2; kubectl uncordon n3")?;
    shell(old_node, "systemctl stop kubelet")?;

    for (deleted, successors) in [(2..3, 2..3), (0..2, 0..3)] {
        for ordinal in deleted {
            release.run(&format!("kubectl delete --force --wait=false pvc/data-etcd-{ordinal} pod/etcd-{ordinal}"))?;
        }
        wait_until_running(release, successors.clone())?;

        hold(OBSERVATION, || check_waiting(release, successors.clone()))?;
        load.wait_for_write()?;
        ensure!(epoch(release, 2)? == first_epoch, "a successor has started an epoch");
    }

    // The kubelet gives Pods that no longer exist one second, and then kills them.
    shell(old_node, "systemctl start kubelet")?;
    release.wait_healthy(3)?;
    load.check_loss_after_kill(load.last_write()?)
}

fn epoch(release: &Release<'_>, ordinal: usize) -> Result<u64> {
    let status = release.status(ordinal)?;
    status["lineage"]["epoch"].as_u64().with_context(|| format!("the status has no epoch: {status:#}"))
}

fn wait_until_running(release: &Release<'_>, ordinals: Range<usize>) -> Result<()> {
    for ordinal in ordinals {
        wait_for(TIMEOUT, "a running e2d", || release.status(ordinal))?;
    }
    Ok(())
}

fn check_waiting(release: &Release<'_>, ordinals: Range<usize>) -> Result<()> {
    for ordinal in ordinals {
        let status = release.status(ordinal)?;
        ensure!(status["etcd"] == "stopped", "{}/etcd-{ordinal} runs etcd: {}", release.namespace, release.describe());
    }
    Ok(())
}
