//! Checks of the components' behaviour during restores and restarts. They run on clusters that other tests start.

mod datadog;
mod host;
mod settings;

use crate::machines::login;
use anyhow::{Context, Result, ensure};
use e2d_testkit::{wait_for, wait_for_text};
use e2d_tests_kube::{Machine, print_measurement};
use serde_json::{Value, json};
use std::net::TcpListener;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_mins(2);

pub(crate) fn pid(machine: &Machine, unit: &str) -> Result<String> {
    machine.run("systemctl", &["show", "--property=MainPID", "--value", unit])
}

/// A Service whose Pods never run; the test assigns their IP addresses. The field is a function that runs `kubectl`.
pub(crate) struct Backends<K>(K);

impl<K: Fn(&[&str]) -> Result<String>> Backends<K> {
    pub(crate) fn create(kubectl: K) -> Result<Self> {
        kubectl(&["create", "namespace", "backends"])?;
        let backends = Self(kubectl);
        backends.kubectl(&["create", "service", "clusterip", "backends", "--tcp=80"])?;
        backends.kubectl(&["patch", "service/backends", r#"--patch={"spec": {"publishNotReadyAddresses": true}}"#])?;
        wait_for(TIMEOUT, "the default service account", || backends.kubectl(&["get", "serviceaccount/default"]))?;
        Ok(backends)
    }

    /// Replaces the Pods with one at `address`, and waits until the `EndpointSlice` lists only that.
    pub(crate) fn replace(&self, address: &str) -> Result<()> {
        let name = address.replace('.', "-");
        let unscheduled = r#"--overrides={"spec": {"schedulerName": "none"}}"#;
        self.kubectl(&["run", &name, "--image=none", "--labels=app=backends", unscheduled])?;
        let status = json!({"status": {"podIP": address, "podIPs": [{"ip": address}]}}).to_string();
        self.kubectl(&["patch", "pod", &name, "--subresource=status", "--patch", &status])?;
        // Delete last: the controller overwrites an emptied slice unconditionally, which can hide stale state.
        self.kubectl(&["delete", "pods", &format!("--field-selector=metadata.name!={name}"), "--wait=false"])?;
        self.wait_for(address)
    }

    fn wait_for(&self, address: &str) -> Result<()> {
        wait_for(TIMEOUT, &format!("the EndpointSlice to list {address}"), || {
            let listed = self.kubectl(&["get", "endpointslices", "--output=jsonpath={..addresses[*]}"])?;
            ensure!(listed == address, "the EndpointSlice lists {listed:?}");
            Ok(())
        })
    }

    fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        self.0(&[&["--namespace=backends"], arguments].concat())
    }
}

/// Keeps the controller manager from exiting on its own, however long a restore takes on the test machine.
const NO_LEASE: &str =
    "[Service]\nExecStart=\nExecStart=/usr/bin/kube-controller-manager $ARGUMENTS --leader-elect=false\n";

/// Checks that `EndpointSlice` objects are still updated after a restore has rolled their generation back, even if
/// `kube-watchdog` was stopped during the restore.
pub(crate) fn endpoints_follow_pods_after_a_restore(machine: &Machine) -> Result<()> {
    machine.write("/run/systemd/system/kube-controller-manager.service.d/lease.conf", NO_LEASE)?;
    machine.shell("systemctl daemon-reload; systemctl restart kube-controller-manager", &[])?;
    let e2d = |command: &str| machine.shell(&format!("e2d {command} --data-dir /var/lib/etcd/data"), &[]);
    let backends = Backends::create(login(machine)?)?;
    backends.replace("10.88.1.1")?;
    let revision = revision(machine)?;
    backends.replace("10.88.1.2")?;
    let scheduler = pid(machine, "kube-scheduler")?;

    machine.run("systemctl", &["stop", "kube-watchdog"])?;
    let restore = format!("restore --cluster --revision {revision}");
    wait_for(TIMEOUT, "the revision to be backed up", || e2d(&format!("{restore} --dry-run")))?;
    e2d(&format!("{restore} --yes"))?;
    backends.wait_for("10.88.1.1")?;
    machine.run("systemctl", &["start", "kube-watchdog"])?;
    backends.replace("10.88.1.3")?;
    ensure!(pid(machine, "kube-scheduler")? != scheduler, "the scheduler was not restarted");
    let log = machine.run("journalctl", &["--unit=kube-watchdog", "--output=cat"])?;
    ensure!(log.matches("EtcdEpochChanged").count() == 1, "{log}");
    Ok(())
}

fn etcdctl(machine: &Machine, command: &str) -> Result<String> {
    let flags = "--endpoints=https://127.0.0.1:2379 --cacert=ca.crt --cert=peer.crt --key=peer.key";
    machine.shell(&format!("cd /etc/kubernetes/etcd/pki; etcdctl {flags} {command}"), &[])
}

fn revision(machine: &Machine) -> Result<u64> {
    let reply: Value = serde_json::from_str(&etcdctl(machine, "get any --write-out=json")?)?;
    reply["header"]["revision"].as_u64().with_context(|| format!("no revision in {reply}"))
}

/// Runs `kubectl` in the background as the transient unit `name`.
fn stream(machine: &Machine, name: &str, arguments: &[&str]) -> Result<()> {
    let output = format!("--property=StandardOutput=file:/run/{name}");
    let command = ["--unit", name, &output, "kubectl", "--kubeconfig=/root/kubeconfig"];
    machine.run("systemd-run", &[&command, arguments].concat()).map(drop)
}

fn wait_for_output(machine: &Machine, name: &str, text: &str) -> Result<()> {
    wait_for_text(TIMEOUT, text, || Ok(fs_err::read_to_string(machine.file(&format!("/run/{name}")))?))
}

/// A watch survives an etcd restart although its resource last changed before the compaction.
pub(crate) fn a_quiet_watch_survives_an_etcd_restart(machine: &Machine) -> Result<()> {
    let kubectl = login(machine)?;
    stream(machine, "watcher", &["get", "--raw=/apis/scheduling.k8s.io/v1/priorityclasses?watch=true"])?;
    wait_for_output(machine, "watcher", "system-node-critical")?;
    for name in ["one", "two"] {
        kubectl(&["create", "configmap", name])?;
    }
    etcdctl(machine, &format!("compact {}", revision(machine)?))?;
    // Wait for two of etcd's watch progress intervals. Polling the API server's revision instead would itself request a
    // progress notification.
    std::thread::sleep(Duration::from_secs(12));
    machine.shell("kill -KILL $(pidof etcd)", &[])?;
    wait_for(TIMEOUT, "a write", || kubectl(&["create", "priorityclass", "after-restart"]))?;
    wait_for_output(machine, "watcher", "after-restart")
}

const WEBHOOK: &str = "
{apiVersion: v1, kind: Service, metadata: {name: webhook}, spec: {ports: [{port: 443}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: webhook, labels: {kubernetes.io/service-name: webhook}}
addressType: IPv4
ports: [{port: 8443}]
endpoints: [{addresses: [ADDRESS]}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: nodes}
webhooks:
- name: nodes.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 1
  clientConfig: {service: {namespace: default, name: webhook}}
  rules: [{apiGroups: [''], apiVersions: [v1], operations: [UPDATE], resources: [nodes]}]
";

/// The API server connects to an admission webhook for Nodes, although no kube-proxy routes the webhook's `ClusterIP`.
pub(crate) fn a_webhook_is_reached_without_kube_proxy(machine: &Machine) -> Result<()> {
    let (kubectl, namespace, address) = (login(machine)?, machine.network_namespace()?, machine.address());
    machine.write("/root/webhook.yaml", &format!("---{}", WEBHOOK.replace("ADDRESS", &address)))?;
    let bind = std::thread::spawn(move || -> Result<TcpListener> {
        namespace.enter()?;
        Ok(TcpListener::bind((address, 8443))?)
    });
    let listener = bind.join().ok().context("the thread panicked")??;
    listener.set_nonblocking(true)?;
    kubectl(&["create", "--filename=/root/webhook.yaml"])?;
    wait_for(TIMEOUT, "a connection to the webhook's endpoint", || {
        let outcome = kubectl(&["label", "node/n1", "checked=yes", "--dry-run=server"]);
        listener.accept().with_context(|| format!("{outcome:?}"))
    })?;
    kubectl(&["delete", "--filename=/root/webhook.yaml"]).map(drop)
}

/// Checks that the API server stops cleanly while a client follows a Pod's log. The API server stays stopped.
pub(crate) fn an_open_stream_does_not_block_shutdown(machine: &Machine, pod: &str) -> Result<()> {
    stream(machine, "follower", &["logs", "--follow", pod])?;
    wait_for_output(machine, "follower", "hello")?;
    let started = Instant::now();
    machine.run("systemctl", &["stop", "--no-block", "kube-apiserver"])?;
    // A blocked shutdown lasts for the request timeout of 60 s.
    wait_for(Duration::from_secs(55), "the API server to stop", || {
        let state = machine.run("systemctl", &["show", "--property=ActiveState", "--value", "kube-apiserver"])?;
        ensure!(state == "inactive\n", "{state}");
        Ok(())
    })?;
    print_measurement("API server shutdown with an open log stream", &started.elapsed());
    Ok(())
}
