//! A first install that goes wrong in several ways, and starts from a snapshot file.

use crate::netns::release::{GUIDE, Release, TIMEOUT, WRONG_KEY, block, start_cluster};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{repository_path, step, wait_for, wait_for_text};
use serde_json::json;

const SNAPSHOT: &str = "e2d/backup/tests/data/old-plain/etcd.snapshot.1795339717";
const RESTARTS: &str = ".status.containerStatuses[0].restartCount";

#[test]
fn a_wrong_install_is_corrected_and_starts_from_a_file() -> Result<()> {
    let cluster = step("kubeadm", start_cluster)?;
    let release = Release::prepare(&cluster, "shop")?;
    fs_err::copy(repository_path(SNAPSHOT), cluster.nodes[0].file("/root/old.db"))?;

    let correct_key = release.swap_secret_key(WRONG_KEY)?;
    release
        .install("--set restoreFrom=upload,dnsCacheSeconds=1,clusterDomain=wrong.example,snapshotUrl=s3://wrong/")?;

    step("domain", || correct_the_domain(&release))?;
    step("store", || correct_the_store(&release))?;
    step("secret", || correct_the_secret(&release, &correct_key))?;
    step("upload", || upload(&release))?;
    step("credentials", || renew_credentials(&release))?;
    step("refusals", || check_refusals(&release))?;
    step("alias", || check_that_an_alias_cannot_take_the_name(&release))?;
    cluster.finish()
}

fn wait_for_status(release: &Release<'_>, text: &str) -> Result<()> {
    let status = || release.run("kubectl exec etcd-0 -- e2d status --output json || true");
    wait_for_text(TIMEOUT, text, status).with_context(|| release.describe())
}

fn refusal(release: &Release<'_>, flags: &str) -> Result<String> {
    Ok(format!("{:#}", release.upgrade(flags).err().context("the upgrade was accepted")?))
}

fn correct_the_domain(release: &Release<'_>) -> Result<()> {
    let correction = "--set clusterDomain=cluster.local";
    wait_for_status(release, correction)?;

    let message = refusal(release, correction)?;
    release.run(message.lines().find(|line| line.starts_with("  kubectl")).context("no command")?)?;
    release.upgrade(correction).map(drop)
}

/// Before Kubernetes 1.37, the rolling update replaces only the last Pod, which cannot become ready alone.
fn correct_the_store(release: &Release<'_>) -> Result<()> {
    wait_for_status(release, "s3://wrong/")?;

    release.upgrade("--set snapshotUrl=$STORE")?;

    wait_for(TIMEOUT, "every member to have the store", || {
        (0..3).try_for_each(|ordinal| release.exec(ordinal, "sh -c '[ $E2D_SNAPSHOT_URL != s3://wrong/ ]'").map(drop))
    })
}

fn correct_the_secret(release: &Release<'_>, correct_key: &str) -> Result<()> {
    wait_for_status(release, "SignatureDoesNotMatch")?;
    let pods = release.pod_fields(".metadata.uid")?;

    release.swap_secret_key(correct_key)?;

    wait_for(TIMEOUT, "every member to read the store", || {
        (0..3).try_for_each(|ordinal| {
            let status = release.run(&format!("kubectl exec etcd-{ordinal} -- e2d status --output json || true"))?;
            ensure!(status.contains("snapshot import /dev/stdin"), "{status}");
            ensure!(!status.contains("SignatureDoesNotMatch"), "{status}");
            Ok(())
        })
    })?;
    ensure!(release.pod_fields(".metadata.uid")? == pods, "a Pod was replaced");
    Ok(())
}

fn upload(release: &Release<'_>) -> Result<()> {
    wait_for_status(release, "snapshot import /dev/stdin")?;
    ensure!(release.ready_pods()? == 0, "an empty cluster has started");

    let status = release.run("kubectl exec etcd-0 -- e2d status || true")?;
    ensure!(status.contains("wait for your snapshot file"), "{status}");
    ensure!(!status.contains("e2d-waits-for-upload"), "{status}");

    release.run(block(GUIDE, "snapshot import")?)?;
    release.run("kubectl rollout status statefulset/etcd --timeout=6m")?;
    release.wait_healthy(3)?;

    let status = release.exec(0, "e2d status")?;
    ensure!(!status.contains("snapshot import"), "{status}");

    let keys = release.exec(0, "etcdctl get '' --prefix --keys-only")?;
    ensure!(keys.lines().any(|key| !key.is_empty() && !key.starts_with("/_e2d")), "{keys}");
    Ok(())
}

fn renew_credentials(release: &Release<'_>) -> Result<()> {
    let restarts = release.pod_fields(RESTARTS)?;

    release.run(r#"kubectl patch secret store --patch '{"stringData": {"AZURE_CLIENT_SECRET": "renewed"}}'"#)?;

    wait_for_text(TIMEOUT, "credentials were renewed", || release.run("kubectl logs etcd-0"))?;
    release.wait_healthy(3)?;
    ensure!(release.pod_fields(RESTARTS)? == restarts, "a container was restarted");
    Ok(())
}

fn check_refusals(release: &Release<'_>) -> Result<()> {
    for (flags, expected) in [
        ("--set restoreFrom=s3://other/", "already serves"),
        ("--set persistence.size=1Gi", "cannot shrink"),
        ("--set persistence.size=40Gi", "patch pvc data-etcd-0 data-etcd-1 data-etcd-2"),
    ] {
        let message = refusal(release, flags)?;
        ensure!(message.contains(expected), "{flags}: {message}");
    }
    Ok(())
}

fn check_that_an_alias_cannot_take_the_name(release: &Release<'_>) -> Result<()> {
    let dependency = json!({"name": "e2d", "version": "*", "alias": "other"});
    let chart = json!({"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": [dependency]});
    release.run(&format!("mkdir -p app/charts; cp -r deploy/helm/e2d app/charts; echo '{chart}' >app/Chart.yaml"))?;

    let upgrade = release.run("helm upgrade etcd ./app --set other.snapshotUrl=s3://other/");

    let message = format!("{:#}", upgrade.err().context("the upgrade was accepted")?);
    ensure!(message.contains("add: --set other.fullnameOverride=etcd-other"), "{message}");
    Ok(())
}

mod benchmarks {
    use super::*;
    use std::time::{Duration, Instant};

    /// Prints how long three members take to serve: from their start, and from the arrival of a corrected Secret.
    #[test]
    fn recovery_from_a_wrong_secret() -> Result<()> {
        let cluster = start_cluster()?;

        let baseline = Release::prepare(&cluster, "baseline")?;
        baseline.install("--set snapshotUrl=${STORE%/}-baseline/")?;
        wait_for_members(&baseline, "true")?;
        let after_start = time_until_serving(&baseline)?;
        baseline.run("helm uninstall etcd --wait")?;

        let release = Release::prepare(&cluster, "shop")?;
        let correct_key = release.swap_secret_key(WRONG_KEY)?;
        release.install("")?;
        wait_for_members(&release, "e2d status --output json | grep SignatureDoesNotMatch")?;

        release.swap_secret_key(&correct_key)?;
        wait_for_members(&release, "cat /etc/e2d/env/AWS_SECRET_ACCESS_KEY | grep -v ^wrong$")?;
        let after_correction = time_until_serving(&release)?;

        println!("serving {after_correction:.1?} after the correction, against {after_start:.1?} after a start");
        cluster.finish()
    }

    /// Waits until a command succeeds for each member. Only the start of a pipeline runs in the Pod.
    fn wait_for_members(release: &Release<'_>, command: &str) -> Result<()> {
        let script = format!("for n in 0 1 2; do kubectl exec etcd-$n -- {command} || exit; done");
        wait_for(TIMEOUT, command, || release.run(&script).map(drop))
    }

    fn time_until_serving(release: &Release<'_>) -> Result<Duration> {
        let started = Instant::now();
        wait_for(TIMEOUT, "a write", || release.exec(0, "etcdctl --dial-timeout 1s --command-timeout 1s put a b"))?;
        Ok(started.elapsed())
    }
}
