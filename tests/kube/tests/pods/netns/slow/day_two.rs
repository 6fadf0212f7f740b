//! Changes to a release: its size, its certificates, its password, and TLS.

use crate::netns::release::{GUIDE, Release, TIMEOUT, block, start_cluster};
use anyhow::{Context, Result, bail, ensure};
use e2d_testkit::{step, wait_for, wait_for_text};

const FLAGS: &str = "--set auth.secret=root,metrics.enabled=true,dnsCacheSeconds=1";
const AS_ROOT: &str = r#"sh -c 'ETCDCTL_USER=root:$(cat /etc/e2d/auth/password) etcdctl "$@"' etcdctl"#;
const KEYS: &str = "kubectl get secret etcd-gossip etcd-ca --output jsonpath={.items[*].data}";

#[test]
fn a_release_with_a_password_is_resized_renewed_and_restored_without_tls() -> Result<()> {
    let cluster = step("kubeadm", start_cluster)?;
    let release = Release::prepare(&cluster, "shop")?;
    release.run("kubectl create secret generic root --from-literal='etcd-root-password=pa$$(word)\"'")?;
    release.install(&format!("{FLAGS} --set replicas=1 --wait --wait-for-jobs"))?;
    release.wait_healthy(1)?;
    let keys = release.run(KEYS)?;

    release.exec(0, &format!("{AS_ROOT} put greeting hello"))?;
    check_data(&release)?;
    check_pod(&release)?;

    step("grow", || grow(&release))?;
    step("shrink", || shrink(&release))?;
    step("renew", || renew(&release))?;
    step("rotate the password", || rotate_password(&release))?;
    step("turn TLS off", || turn_tls_off(&release))?;

    check_data(&release)?;
    ensure!(release.run(KEYS)? == keys, "the keys have changed");
    cluster.finish()
}

fn check_data(release: &Release<'_>) -> Result<()> {
    assert_eq!(release.exec(0, &format!("{AS_ROOT} get greeting --print-value-only"))?, "hello");
    ensure!(release.exec(0, "etcdctl get greeting").is_err(), "etcd serves without a password");
    Ok(())
}

fn check_pod(release: &Release<'_>) -> Result<()> {
    assert_eq!(release.exec(0, "id -u")?, "65532");
    release.exec(0, "sh -c 'test ! -e /var/run/secrets && ! touch /file'")?;
    release.exec(0, "e2d snapshot verify --drill")?;
    release.exec(0, "e2d doctor")?;

    let metrics = release.exec(0, "sh -c 'wget -q -O - $E2D_HOST:7982/metrics'")?;
    ensure!(metrics.contains("e2d_ready 1"), "{metrics}");
    Ok(())
}

fn grow(release: &Release<'_>) -> Result<()> {
    let commands = release.refusal("--set replicas=3")?;
    let [unlock, resize] = &commands[..] else { bail!("expected two commands: {commands:?}") };

    release.run(unlock)?;
    release.upgrade("--set replicas=3")?;
    wait_for(TIMEOUT, "the resize", || release.run(resize))?;

    release.run("kubectl rollout status statefulset/etcd")?;
    release.wait_healthy(3).map(drop)
}

fn shrink(release: &Release<'_>) -> Result<()> {
    let render_and_apply = format!(
        "helm template etcd deploy/helm/e2d --namespace shop --show-only templates/statefulset.yaml {FLAGS} \
        --set snapshotUrl=$STORE,envSecret=store,replicas=1 | kubectl apply --server-side --force-conflicts --filename -"
    );
    let error = release.run(&render_and_apply).err().context("a tool that only renders has shrunk the cluster")?;
    ensure!(format!("{error:#}").contains(r#"StatefulSet "etcd" is invalid"#), "{error:#}");

    // The member that must stay is not the leader.
    release.exec(2, "e2d take-over")?;
    release.run(&release.refusal("--set replicas=1")?.join("\n"))?;
    release.upgrade("--set replicas=1")?;

    release.run("kubectl rollout status statefulset/etcd")?;
    release.wait_healthy(1).map(drop)
}

/// The member must load a new certificate without a restart.
fn renew(release: &Release<'_>) -> Result<()> {
    let pod = release.pod_fields(".metadata.uid")?;
    let certificate = release.exec(0, "cat /etc/e2d/tls/tls.crt")?;

    release.run(r#"kubectl patch secret etcd-tls --patch '{"data": {"tls.crt": ""}}'"#)?;
    release.run(block(GUIDE, "--from cronjob")?)?;

    wait_for(TIMEOUT, "the kubelet to update the file", || {
        let current = release.exec(0, "cat /etc/e2d/tls/tls.crt")?;
        ensure!(current.starts_with("-----BEGIN") && current != certificate, "the file has no new certificate");
        Ok(())
    })?;
    wait_for_text(TIMEOUT, "reloaded", || release.run("kubectl logs etcd-0"))?;

    release.wait_healthy(1)?;
    ensure!(release.pod_fields(".metadata.uid")? == pod, "the Pod was replaced");
    Ok(())
}

fn rotate_password(release: &Release<'_>) -> Result<()> {
    release.run(r#"kubectl patch secret root --patch '{"stringData": {"next": "second"}}'"#)?;

    release.run(block(GUIDE, "user passwd")?)?;

    release.exec(0, "etcdctl --user root:second get greeting")?;
    release.wait_healthy(1).map(drop)
}

fn turn_tls_off(release: &Release<'_>) -> Result<()> {
    let error = release.upgrade("--set tls.enabled=false").err().context("the upgrade was accepted")?;
    ensure!(format!("{error:#}").contains("Turn TLS on or off"), "{error:#}");

    release.run(&format!("TLS=false\n{}", block(GUIDE, "e2d pause")?))?;
    wait_for(TIMEOUT, "the resume", || release.run(block(GUIDE, "e2d resume")?))?;
    release.wait_healthy(1).map(drop)
}
