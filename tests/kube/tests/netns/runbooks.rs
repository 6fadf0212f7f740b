//! Executes the certificate, CA and encryption key runbooks on a controller.

use crate::machines::{VAULT, login, told};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d_pki::cluster::Trust;
use e2d_pki::{Authority, Certificate, Leaf, issue, renew};
use e2d_testkit::{blocks, wait_for};
use jiff::{SignedDuration, Timestamp};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::time::Duration;

const SOON: Duration = Duration::from_mins(1);
const EXPIRED: &str = include_str!("../../../../docs/runbooks/expired-certificates.md");
const LOST: &str = include_str!("../../../../docs/runbooks/lost-ca-key.md");
const NEW: &str = include_str!("../../../../docs/runbooks/rotate-ca.md");

/// Reissues every leaf certificate in a directory as of the time `at`.
fn issue_all(folder: &Utf8Path, at: Timestamp) -> Result<()> {
    for path in renew::find(&[folder.to_owned()]).leaves {
        let former = Certificate::parse(CertificateDer::from_pem_file(&path)?)?;
        let leaf =
            Leaf::like(path.file_stem().context("a file has a name")?, &former).context("it cannot be repeated")?;
        for trust in Trust::ALL {
            let authority = Authority::load(&trust.files(folder))?;
            if authority.certificate().subject == former.issuer {
                issue::run(
                    path.parent().context("a file is in a folder")?,
                    std::slice::from_ref(&leaf),
                    &authority,
                    None,
                    at,
                )?;
            }
        }
    }
    Ok(())
}

/// S13: the runbook recovers a controller whose certificates have expired.
#[test]
fn the_runbook_replaces_expired_certificates() -> Result<()> {
    let days = |days: i64| SignedDuration::from_hours(24 * days);
    let machine = told("expired", Timestamp::now() - days(1000))?;
    machine.said("systemctl", &["start", "control-plane-boot"])?;
    let kubectl = login(&machine)?;
    kubectl(&["create", "configmap", "kept"])?;

    machine.said("systemctl", &["disable", "--now", "e2d-renew.timer"])?;
    let folder = machine.file("/etc/kubernetes");
    issue_all(&folder, Timestamp::now() - days(400))?;
    ensure!(machine.said("e2d", &["pki", "verify", "/etc/kubernetes"]).is_err());
    wait_for(SOON, "the API server to show a certificate that has ended", || {
        let refused = kubectl(&["get", "configmap", "kept"]).err().context("it is taken")?;
        ensure!(refused.to_string().contains("expired"), "{refused}");
        Ok(())
    })?;
    // Restart etcd, so that the API server must reconnect with its expired client certificate.
    machine.types("kill $(pidof etcd)", &[])?;
    let [renewal, own] = blocks(EXPIRED)[..] else { anyhow::bail!("{EXPIRED}") };
    machine.types(renewal, &[])?;
    wait_for(SOON, "the API to serve again", || kubectl(&["get", "configmap", "kept"]))?;
    // The hourly timer's service also renews the certificates, inside its sandbox.
    issue_all(&folder, Timestamp::now() - days(300))?;
    machine.said("systemctl", &["start", "e2d-renew.service"])?;
    for path in renew::find(std::slice::from_ref(&folder)).leaves {
        let ends = Certificate::parse(CertificateDer::from_pem_file(&path)?)?.validity.not_after;
        ensure!(ends > Timestamp::now() + days(364), "{path} ends {ends}");
    }
    let server = " --server https://127.0.0.1:6443";
    machine.types(&format!("{}{server}", own.trim_end()), &[("HOME", "/root")])?;
    machine.said("kubectl", &["--kubeconfig=/root/.kube/config", "get", "configmap", "kept"])?;
    machine.passed()
}

/// S13: the runbooks restore a lost CA key from its backup, and rotate the CAs if no copy is left.
#[test]
fn the_runbooks_restore_a_ca_key_and_rotate_the_cas() -> Result<()> {
    let machine = told("authorities", Timestamp::now())?;
    let [rotate, boot, reissue, look, ..] = blocks(NEW)[..] else { anyhow::bail!("{NEW}") };
    machine.types(boot, &[])?;
    let kubectl = login(&machine)?;
    kubectl(&["create", "configmap", "kept"])?;
    machine.said("cp", &["/root/kubeconfig", "/root/former"])?;

    // Lose one CA's key, and restore it from the copy in the backup store.
    let store = [("SECRETS", VAULT), ("STORE", "file:///root/store/"), ("KEY", "/root/backup.key")];
    machine.said("sh", &["-c", "umask 077; mkdir /root/store; head -c 32 /dev/urandom | base64 > /root/backup.key"])?;
    let [restore, by_hand, backup] = blocks(LOST)[..] else { anyhow::bail!("{LOST}") };
    machine.types(backup, &store)?;
    let key = machine.file(&format!("{VAULT}/pki/ca.key"));
    let before = fs_err::read(&key)?;
    fs_err::remove_file(&key)?;
    machine.types(restore, &store)?;
    ensure!(fs_err::read(&key)? == before);

    // Lose the key on the controller too, and replace the CA.
    fs_err::remove_file(&key)?;
    fs_err::remove_file(machine.file("/etc/kubernetes/pki/ca.key"))?;
    let authorities = "etcd/pki/ca pki/ca pki/proxy-ca";
    for step in ["trust", "issue", "drop"] {
        machine.types(rotate, &[("SECRETS", VAULT), ("CAS", authorities), ("STEP", step)])?;
        for former in [
            "Kubernetes Cluster real Root CA 1",
            "Kubernetes Cluster real Proxy Root CA 1",
            "etcd Cluster real Root CA 1",
        ] {
            let left = machine.types(&format!("{} || true", look.trim_end()), &[("OLD_CA", former)])?;
            ensure!(left.is_empty() == (step == "drop"), "before {step}, of {former}: {left}");
        }
        if step == "trust" {
            machine.types(by_hand, &[("SECRETS", VAULT), ("CAS", authorities)])?;
            let killed = machine.said("journalctl", &["--unit=kube-apiserver", "--grep=State 'stop-.*' timed out"]);
            ensure!(killed.is_err(), "the API server did not end in order: {killed:?}");
        } else {
            machine.types(boot, &[])?;
            login(&machine)?(&["get", "nodes"])?;
        }
        if step == "issue" {
            machine.types(reissue, &[])?;
            let through_kubelet = || kubectl(&["get", "--raw", "/api/v1/nodes/n1/proxy/healthz"]);
            wait_for(SOON, "the kubelet's new serving certificate", through_kubelet)?;
        }
        kubectl(&["get", "configmap", "kept"])?;
        // A new default service account shows that the controller manager works.
        kubectl(&["create", "namespace", step])?;
        let account = || kubectl(&["get", "serviceaccount", "default", "--namespace", step]);
        wait_for(SOON, "the controller manager", account)?;
    }
    // A client that trusts the new CA but presents a certificate from the old one is rejected.
    let trusts = "--certificate-authority=/etc/kubernetes/pki/ca.crt";
    let stranger = machine.said("kubectl", &["--kubeconfig=/root/former", trusts, "get", "configmap", "kept"]);
    let refused = format!("{:#}", stranger.err().context("a certificate of the former authority is still taken")?);
    ensure!(refused.contains("must be logged in"), "{refused}");
    machine.passed()
}

/// S13: during an encryption key rotation, Secrets stay readable with the old key until all are rewritten.
#[test]
fn the_runbook_rotates_the_secret_encryption_key() -> Result<()> {
    let machine = told("secrets", Timestamp::now())?;
    let [_, boot, .., add, rewrite] = blocks(NEW)[..] else { anyhow::bail!("{NEW}") };
    machine.types(boot, &[])?;
    let kubectl = login(&machine)?;
    kubectl(&["create", "secret", "generic", "quiet", "--from-literal=word=abracadabra"])?;
    let keys = format!("{VAULT}/pki/encryption.keys");
    for change in [add, &format!("tac {keys} > /root/keys; cat /root/keys > {keys}")] {
        machine.types(change, &[("SECRETS", VAULT), ("NAME", "key2")])?;
        machine.types(boot, &[])?;
    }
    wait_for(SOON, "the new key to be used", || {
        machine.types(rewrite, &[("KUBECONFIG", "/root/kubeconfig")])?;
        let value = machine.types(RAW_SECRET, &[])?;
        ensure!(value.starts_with("k8s:enc:secretbox:v1:key2:"), "{value:?}");
        Ok(())
    })?;
    machine.types(&format!("sed -i /key1/d {keys}"), &[])?;
    machine.types(boot, &[])?;
    let secret = kubectl(&["get", "secret", "quiet", "--output=jsonpath={.data.word}"])?;
    ensure!(secret == "YWJyYWNhZGFicmE=", "{secret}");
    machine.passed()
}

/// Prints the start of a Secret's value in etcd, which names the encryption provider and key.
const RAW_SECRET: &str = "cd /etc/kubernetes/etcd/pki; etcdctl --endpoints=https://127.0.0.1:2379 --cacert=ca.crt --cert=peer.crt --key=peer.key \
    get /registry/secrets/default/quiet --print-value-only | head -c 26";
