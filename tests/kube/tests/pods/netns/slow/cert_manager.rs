//! cert-manager renews its CA with a new key, and leaves only the new CA in each Secret.

use crate::netns::load::{Load, SERVICE_FLAGS, SERVICE_IP};
use crate::netns::release::{Release, TIMEOUT, apply, start_cluster};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{Parts, longest_gap, step, wait_for};
use serde_json::{Value, json};
use std::time::Duration;

const SIZE: usize = 3;
/// cert-manager's certificates last 2160 hours, so the CA is due every two minutes.
const CA_RENEW_BEFORE: &str = "2159h58m";
const LEAF_RENEW_BEFORE: &str = "2159h57m50s";
const RESTARTS: &str = ".status.containerStatuses[0].restartCount";

/// S34
#[test]
fn a_client_that_reloads_its_secret_writes_through_two_new_cas() -> Result<()> {
    let cluster = step("kubeadm", start_cluster)?;
    let release = Release::prepare(&cluster, "shop")?;
    step("cert-manager", || start_cert_manager(&release))?;

    release.install(&format!("{SERVICE_FLAGS} --set tls.issuerRef.name=ca,dnsCacheSeconds=1"))?;
    let members = step("install", || release.wait_healthy(SIZE))?;
    let restarts = release.pod_fields(RESTARTS)?;

    // As with the default lifetimes, both certificates are now due soon after the CA.
    let patch = json!({"spec": {"renewBefore": LEAF_RENEW_BEFORE}});
    release.run(&format!("kubectl patch certificate etcd-tls etcd-client --type merge --patch '{patch}'"))?;
    let load = Load::start(&release, SERVICE_IP)?;

    for name in ["first renewal", "second renewal"] {
        step(name, || follow_a_renewal(&release, &load)).with_context(|| release.describe())?;
        ensure!(release.wait_healthy(SIZE)? == members, "a member was replaced");
    }
    ensure!(release.pod_fields(RESTARTS)? == restarts, "a container was restarted");

    println!("longest write gap: {:.1?}", longest_gap(load.history().acks().iter().map(|ack| ack.at)));
    drop(load);
    cluster.finish()
}

fn start_cert_manager(release: &Release<'_>) -> Result<()> {
    let binary = Parts::locate()?.binary("cert-manager")?;
    let node = &release.cluster.nodes[0];
    fs_err::copy(&binary, node.file("/root/cert-manager"))?;
    fs_err::copy(binary.with_file_name("crds.yaml"), node.file("/root/crds.yaml"))?;

    release.run(
        "kubectl create --filename crds.yaml
        kubectl wait --for condition=Established --filename crds.yaml
        systemd-run --setenv KUBECONFIG=/etc/kubernetes/admin.conf /root/cert-manager",
    )?;

    let object = |kind: &str, name: &str, spec: Value| {
        let metadata = json!({"name": name, "namespace": release.namespace});
        json!({"apiVersion": "cert-manager.io/v1", "kind": kind, "metadata": metadata, "spec": spec})
    };
    let mut ca = json!({"renewBefore": CA_RENEW_BEFORE});
    ca["isCA"] = json!(true);
    ca["commonName"] = json!("etcd");
    ca["secretName"] = json!("ca");
    ca["issuerRef"] = json!({"name": "self-signed"});

    let self_signed = object("Issuer", "self-signed", json!({"selfSigned": {}}));
    let issuer = object("Issuer", "ca", json!({"ca": {"secretName": "ca"}}));
    apply(release.cluster, &[self_signed, object("Certificate", "ca", ca), issuer])?;
    release.run("kubectl wait --for condition=Ready --timeout 2m issuer/ca").map(drop)
}

fn follow_a_renewal(release: &Release<'_>, load: &Load<'_>) -> Result<()> {
    let old_ca = release.ca_of("etcd-client")?;

    let new_ca = wait_for(2 * TIMEOUT, "a client certificate of a new CA", || {
        std::thread::sleep(Duration::from_secs(1));
        let ca = release.ca_of("etcd-client")?;
        load.reload_secret()?;
        ensure!(ca != old_ca, "the CA is unchanged");
        Ok(ca)
    })?;

    // Every etcd has then restarted, so the next write uses a new connection.
    release.wait_until_trusted(SIZE, &new_ca)?;
    load.wait_for_write()?;
    load.check_no_loss()
}
