//! Plays the kubelets of simulated workers: this module registers their Nodes, and kwok does the rest.

use anyhow::{Context as _, Result};
use e2d_testkit::{Parts, Process, run_command};
use e2d_tests_cloud::Instance;
use e2d_tests_stack::Account;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

/// From an instance's launch to the registration of its Node.
const BOOT_DELAY: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(250);
const PORT: u16 = 10250;

/// Runs `work` while each worker of the account becomes a Node.
pub(super) fn with_kubelets(account: &Account, work: impl FnOnce() -> Result<()>) -> Result<()> {
    let _kwok = start(account)?;
    let server: Value = serde_json::from_str(&account.kubectl(&["get", "--raw=/version"])?)?;
    let version = server["gitVersion"].as_str().context("the API server has no version")?;

    std::thread::scope(|scope| {
        let (_running, stop) = mpsc::channel();
        scope.spawn(move || register_nodes(account, version, &stop).unwrap());
        work()
    })
}

/// kwok also answers the API server's requests to the kubelets, so it needs a certificate of the cluster's CA.
fn start(account: &Account) -> Result<Process> {
    let address = account.cloud.client().address();
    let controller = account.controllers()?.pop().context("no controller")?;
    let ca = account.shell(&controller, "cat /etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/ca.key")?;
    fs_err::write(account.path().join("ca.pem"), ca)?;
    fs_err::write(account.path().join("stages.yaml"), include_str!("stages.yaml"))?;

    let issue = format!(
        "req -x509 -CA ca.pem -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kwok \
         -addext subjectAltName=IP:{address} -keyout kwok.key -out kwok.crt"
    );
    run_command(account.command("openssl").args(issue.split(' ')))?;

    let flags = format!(
        "--config=stages.yaml --manage-nodes-with-label-selector=type=kwok --node-lease-duration-seconds=40 \
         --server-address={address}:{PORT} --tls-cert-file=kwok.crt --tls-private-key-file=kwok.key --v=WARN"
    );
    let mut kwok = account.command(Parts::locate()?.binary("kwok")?);
    kwok.args(flags.split(' ')).arg("--kubeconfig").arg(account.kubeconfig());
    Process::spawn("kwok", &mut kwok, &account.path().join("kwok.out"))
}

fn register_nodes(account: &Account, version: &str, stop: &Receiver<()>) -> Result<()> {
    let mut launched_at = BTreeMap::new();
    let mut registered = BTreeSet::new();

    while stop.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        let mut booted = account.workers()?;
        booted.retain(|worker| !registered.contains(&worker.id));
        booted
            .retain(|worker| launched_at.entry(worker.id.clone()).or_insert_with(Instant::now).elapsed() >= BOOT_DELAY);
        if booted.is_empty() {
            continue;
        }

        let nodes: Vec<Value> = booted.iter().map(|worker| node(account, worker, version)).collect();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": nodes});
        fs_err::write(account.path().join("nodes.json"), list.to_string())?;

        // Like a kubelet, try again until the API server is up.
        match account.kubectl(&["apply", "--validate=false", "--filename=nodes.json"]) {
            Ok(_) => registered.extend(booted.into_iter().map(|worker| worker.id)),
            Err(error) => println!("cannot register Nodes yet: {error}"),
        }
    }
    Ok(())
}

fn node(account: &Account, worker: &Instance, version: &str) -> Value {
    let name = worker.dns_name();
    let labels = json!({"type": "kwok", "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": worker.zone});

    json!({
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": name, "labels": labels},
        "spec": {"providerID": format!("aws:///{}/{}", worker.zone, worker.id)},
        "status": {
            "addresses": [{"type": "InternalIP", "address": account.cloud.client().address()}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": PORT}},
            "capacity": {"cpu": "8", "memory": "32Gi", "pods": "58"},
            "nodeInfo": {"kubeletVersion": version},
        },
    })
}
