//! Executes the certificate, CA and encryption key runbooks on a controller.

use crate::machines::{SECRET_STORE, configured_machine, login};
use crate::renewals::{certificate, reissue};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d_pki::renew;
use e2d_testkit::{blocks, wait_for};
use jiff::{SignedDuration, Timestamp};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_mins(1);
const EXPIRED_CERTIFICATES_RUNBOOK: &str = include_str!("../../../../docs/runbooks/expired-certificates.md");
const LOST_CA_KEY_RUNBOOK: &str = include_str!("../../../../docs/runbooks/lost-ca-key.md");
const ROTATE_CA_RUNBOOK: &str = include_str!("../../../../docs/runbooks/rotate-ca.md");

/// Reissues every leaf certificate in a directory as of the time `at`.
fn issue_all(dir: &Utf8Path, at: Timestamp) -> Result<()> {
    renew::find(&[dir.to_owned()]).leaves.iter().try_for_each(|path| reissue(dir, path, at, |leaf| leaf))
}

/// S13: the runbook recovers a controller whose certificates have expired.
#[test]
fn the_runbook_replaces_expired_certificates() -> Result<()> {
    let days = |days: i64| SignedDuration::from_hours(24 * days);
    let machine = configured_machine("expired", Timestamp::now() - days(1000))?;
    machine.run("systemctl", &["start", "control-plane-boot"])?;
    let kubectl = login(&machine)?;
    kubectl(&["create", "configmap", "kept"])?;

    machine.run("systemctl", &["disable", "--now", "e2d-renew.timer"])?;
    let dir = machine.file("/etc/kubernetes");
    issue_all(&dir, Timestamp::now() - days(400))?;
    ensure!(machine.run("e2d", &["pki", "verify", "/etc/kubernetes"]).is_err());
    wait_for(TIMEOUT, "the API server to present an expired certificate", || {
        let refused = kubectl(&["get", "configmap", "kept"]).err().context("kubectl still accepts the certificate")?;
        ensure!(refused.to_string().contains("expired"), "{refused}");
        Ok(())
    })?;
    // Restart etcd, so that the API server must reconnect with its expired client certificate.
    machine.shell("kill $(pidof etcd)", &[])?;
    let [renewal, admin_kubeconfig] = blocks(EXPIRED_CERTIFICATES_RUNBOOK)[..] else {
        anyhow::bail!("{EXPIRED_CERTIFICATES_RUNBOOK}")
    };
    machine.shell(renewal, &[])?;
    wait_for(TIMEOUT, "the API to serve again", || kubectl(&["get", "configmap", "kept"]))?;
    // The hourly timer's service also renews the certificates, inside its sandbox.
    issue_all(&dir, Timestamp::now() - days(300))?;
    machine.run("systemctl", &["start", "e2d-renew.service"])?;
    for path in renew::find(std::slice::from_ref(&dir)).leaves {
        let not_after = certificate(&path)?.validity.not_after;
        ensure!(not_after > Timestamp::now() + days(364), "{path} expires at {not_after}");
    }
    let server = " --server https://127.0.0.1:6443";
    machine.shell(&format!("{}{server}", admin_kubeconfig.trim_end()), &[("HOME", "/root")])?;
    machine.run("kubectl", &["--kubeconfig=/root/.kube/config", "get", "configmap", "kept"])?;
    machine.passed()
}

/// S13: the runbooks restore a lost CA key from its backup, and rotate the CAs if no copy is left.
#[test]
fn the_runbooks_restore_a_ca_key_and_rotate_the_cas() -> Result<()> {
    let machine = configured_machine("cas", Timestamp::now())?;
    let [rotate, boot, renew_kubelet, find_old_ca, ..] = blocks(ROTATE_CA_RUNBOOK)[..] else {
        anyhow::bail!("{ROTATE_CA_RUNBOOK}")
    };
    machine.shell(boot, &[])?;
    let kubectl = login(&machine)?;
    kubectl(&["create", "configmap", "kept"])?;
    machine.run("cp", &["/root/kubeconfig", "/root/former"])?;

    // Lose one CA's key, and restore it from the copy in the backup store.
    let store = [("SECRETS", SECRET_STORE), ("STORE", "file:///root/store/"), ("KEY", "/root/backup.key")];
    machine.run("sh", &["-c", "umask 077; mkdir /root/store; head -c 32 /dev/urandom | base64 > /root/backup.key"])?;
    let [restore, manual, backup] = blocks(LOST_CA_KEY_RUNBOOK)[..] else { anyhow::bail!("{LOST_CA_KEY_RUNBOOK}") };
    machine.shell(backup, &store)?;
    let key = machine.file(&format!("{SECRET_STORE}/pki/ca.key"));
    let before = fs_err::read(&key)?;
    fs_err::remove_file(&key)?;
    machine.shell(restore, &store)?;
    ensure!(fs_err::read(&key)? == before);

    // Lose the key on the controller too, and replace the CA.
    fs_err::remove_file(&key)?;
    fs_err::remove_file(machine.file("/etc/kubernetes/pki/ca.key"))?;
    let cas = "etcd/pki/ca pki/ca pki/proxy-ca";
    for step in ["trust", "issue", "drop"] {
        machine.shell(rotate, &[("SECRETS", SECRET_STORE), ("CAS", cas), ("STEP", step)])?;
        for old_ca in [
            "Kubernetes Cluster real Root CA 1",
            "Kubernetes Cluster real Proxy Root CA 1",
            "etcd Cluster real Root CA 1",
        ] {
            let left = machine.shell(&format!("{} || true", find_old_ca.trim_end()), &[("OLD_CA", old_ca)])?;
            ensure!(left.is_empty() == (step == "drop"), "at step {step}, the search for {old_ca} found: {left}");
        }
        if step == "trust" {
            machine.shell(manual, &[("SECRETS", SECRET_STORE), ("CAS", cas)])?;
            let killed = machine.run("journalctl", &["--unit=kube-apiserver", "--grep=State 'stop-.*' timed out"]);
            ensure!(killed.is_err(), "the API server did not stop gracefully: {killed:?}");
        } else {
            machine.shell(boot, &[])?;
            login(&machine)?(&["get", "nodes"])?;
        }
        if step == "issue" {
            machine.shell(renew_kubelet, &[])?;
            let through_kubelet = || kubectl(&["get", "--raw", "/api/v1/nodes/n1/proxy/healthz"]);
            wait_for(TIMEOUT, "the kubelet's new serving certificate", through_kubelet)?;
        }
        kubectl(&["get", "configmap", "kept"])?;
        // A new default service account shows that the controller manager works.
        kubectl(&["create", "namespace", step])?;
        let account = || kubectl(&["get", "serviceaccount", "default", "--namespace", step]);
        wait_for(TIMEOUT, "the controller manager", account)?;
    }
    // A client that trusts the new CA but presents a certificate from the old one is rejected.
    let trusts = "--certificate-authority=/etc/kubernetes/pki/ca.crt";
    let old_client = machine.run("kubectl", &["--kubeconfig=/root/former", trusts, "get", "configmap", "kept"]);
    let refused = format!("{:#}", old_client.err().context("a certificate from the old CA is still accepted")?);
    ensure!(refused.contains("must be logged in"), "{refused}");
    machine.passed()
}

/// S13: during an encryption key rotation, Secrets stay readable with the old key until all are rewritten.
#[test]
fn the_runbook_rotates_the_secret_encryption_key() -> Result<()> {
    let machine = configured_machine("secrets", Timestamp::now())?;
    let [_, boot, .., add, rewrite] = blocks(ROTATE_CA_RUNBOOK)[..] else { anyhow::bail!("{ROTATE_CA_RUNBOOK}") };
    machine.shell(boot, &[])?;
    let kubectl = login(&machine)?;
    kubectl(&["create", "secret", "generic", "quiet", "--from-literal=word=abracadabra"])?;
    let keys = format!("{SECRET_STORE}/pki/encryption.keys");
    for change in [add, &format!("tac {keys} > /root/keys; cat /root/keys > {keys}")] {
        machine.shell(change, &[("SECRETS", SECRET_STORE), ("NAME", "key2")])?;
        machine.shell(boot, &[])?;
    }
    wait_for(TIMEOUT, "the new key to be used", || {
        machine.shell(rewrite, &[("KUBECONFIG", "/root/kubeconfig")])?;
        let value = machine.shell(RAW_SECRET, &[])?;
        ensure!(value.starts_with("k8s:enc:secretbox:v1:key2:"), "{value:?}");
        Ok(())
    })?;
    machine.shell(&format!("sed -i /key1/d {keys}"), &[])?;
    machine.shell(boot, &[])?;
    let secret = kubectl(&["get", "secret", "quiet", "--output=jsonpath={.data.word}"])?;
    ensure!(secret == "YWJyYWNhZGFicmE=", "{secret}");
    machine.passed()
}

/// Prints the start of a Secret's value in etcd, which names the encryption provider and key.
const RAW_SECRET: &str = "cd /etc/kubernetes/etcd/pki; etcdctl --endpoints=https://127.0.0.1:2379 --cacert=ca.crt --cert=peer.crt --key=peer.key \
    get /registry/secrets/default/quiet --print-value-only | head -c 26";
