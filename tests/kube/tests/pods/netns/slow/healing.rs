//! Failures after which the cluster must recover without an operator. The release begins as the last version, and is upgraded first.

use crate::netns::load::{Load, SERVICE_FLAGS, SERVICE_IP};
use crate::netns::patroni::Patroni;
use crate::netns::release::{KILL_MEMBERS, MEMBER_PODS, Release, TIMEOUT, start_cluster};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{Parts, step};
use std::time::{Duration, Instant};

const CLAIM_UIDS: &str = "kubectl get pvc --output jsonpath={.items[*].metadata.uid}";
const KEYS: &str = "kubectl get secret etcd-gossip etcd-ca --output jsonpath={.items[*].data}";

/// The chart's default.
const DNS_CACHE: Duration = Duration::from_secs(30);

struct Failure {
    name: &'static str,
    cause: fn(&Release<'_>) -> Result<()>,
    /// How many members get a new ID.
    replaced: usize,
}

const FAILURES: [Failure; 8] = [
    Failure { name: "the last release is upgraded", cause: upgrade_release, replaced: 0 },
    Failure { name: "one Pod is deleted", cause: |release| delete(release, "pod etcd-0"), replaced: 0 },
    Failure { name: "two Pods are deleted", cause: |release| delete(release, "pod etcd-1 etcd-2"), replaced: 0 },
    Failure { name: "all Pods are deleted", cause: |release| delete(release, MEMBER_PODS), replaced: 0 },
    Failure { name: "a claim is deleted", cause: |release| delete(release, "pvc/data-etcd-1 pod/etcd-1"), replaced: 1 },
    Failure { name: "the image changes", cause: upgrade_image, replaced: 0 },
    Failure { name: "the cluster is scaled to zero", cause: pause_and_resume, replaced: 0 },
    Failure { name: "the release and its claims are deleted", cause: reinstall, replaced: 3 },
];

/// S3 S9 S31
#[test]
fn members_heal_with_every_acknowledged_write_and_patroni_stays_usable() -> Result<()> {
    let cluster = step("kubeadm", start_cluster)?;
    let release = Release::prepare(&cluster, "shop")?;
    release.install_last_release(SERVICE_FLAGS)?;
    let mut members = step("install", || release.wait_healthy(3))?;

    let load = Load::start(&release, SERVICE_IP)?;
    let patroni = Patroni::start(&release)?;

    for Failure { name, cause, replaced } in FAILURES {
        let after = step(name, || {
            load.wait_for_write()?;
            cause(&release)?;
            release.wait_healthy(3)
        })?;

        ensure!(after.difference(&members).count() == replaced, "{name}: the members {members:?} became {after:?}");
        load.check_no_loss().context(name)?;
        patroni.check_usable(&release).context(name)?;
        members = after;
    }

    step("everything is killed with its disks", || kill_everything(&release, &load))?;
    patroni.check_usable(&release)?;

    drop(load);
    patroni.finish()?;
    cluster.finish()
}

fn delete(release: &Release<'_>, objects: &str) -> Result<()> {
    release.run(&format!("kubectl delete {objects}")).map(drop)
}

/// Fails unless the present chart and image take over the release's volumes and Secrets.
fn upgrade_release(release: &Release<'_>) -> Result<()> {
    let kept = || release.run(&format!("{CLAIM_UIDS}; {KEYS}"));
    let before = kept()?;
    let version = release.exec(0, "e2d --version")?;
    ensure!(version.contains(Parts::LAST_RELEASE), "the release began with {version}");

    roll_out(release, &release.cluster.present_image()?)?;
    release.wait_healthy(3)?;

    let expected = release.run("e2d --version")?;
    for ordinal in 0..3 {
        assert_eq!(release.exec(ordinal, "e2d --version")?, expected, "etcd-{ordinal}");
    }
    ensure!(kept()? == before, "a claim or a key was replaced");
    Ok(())
}

fn upgrade_image(release: &Release<'_>) -> Result<()> {
    const NEXT: &str = "localhost/e2d:next";
    let current = &release.pod_fields(".spec.containers[0].image")?[0];
    release.cluster.on_all(&format!("ctr --namespace k8s.io images tag {current} {NEXT}"))?;

    roll_out(release, NEXT)
}

/// Fails unless two members are ready throughout, and the members restart a DNS cache's lifetime apart.
fn roll_out(release: &Release<'_>, image: &str) -> Result<()> {
    let started = Instant::now();
    release.upgrade(&format!("--set image={image}"))?;

    let deadline = started + TIMEOUT;
    while release.pod_fields(".spec.containers[0].image")? != [image; 3] {
        ensure!(release.ready_pods()? >= 2, "two members are down at once: {}", release.describe());
        ensure!(Instant::now() < deadline, "the upgrade is stuck: {}", release.describe());
        std::thread::sleep(Duration::from_secs(1));
    }

    ensure!(started.elapsed() >= 2 * DNS_CACHE, "a member did not wait for the previous one's address");
    Ok(())
}

fn pause_and_resume(release: &Release<'_>) -> Result<()> {
    release.upgrade("--set replicas=0")?;
    release.wait_until_pods_are_gone()?;
    release.upgrade("--set replicas=3").map(drop)
}

fn reinstall(release: &Release<'_>) -> Result<()> {
    release.run("helm uninstall etcd; kubectl delete pvc --all")?;
    release.install(SERVICE_FLAGS)
}

fn kill_everything(release: &Release<'_>, load: &Load<'_>) -> Result<()> {
    load.wait_for_write()?;
    release.cluster.on_all(KILL_MEMBERS)?;
    let last_write = load.last_write()?;

    release.run(&format!("kubectl delete pvc --all --wait=false; kubectl delete {MEMBER_PODS} --force"))?;
    release.cluster.on_all("systemctl start kubelet")?;
    release.wait_healthy(3)?;

    load.check_loss_after_kill(last_write)
}
