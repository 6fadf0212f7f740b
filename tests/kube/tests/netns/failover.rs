//! Checks of API server failover. They run on the three-controller cluster of [`crate::rollouts`].

use crate::components::pid;
use crate::machines::{CLUSTER_FILE, CLUSTERS, MACHINE_FILE, login};
use anyhow::{Context, Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_kube::{Machine, print_measurement};
use std::thread::sleep;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_mins(2);
/// Longer than `kube-watchdog` takes to kill an API server.
const WATCHDOG_DELAY: Duration = Duration::from_secs(30);

/// A worker fails over from a controller whose etcd is down. An API server is not restarted if its etcd works, or if no
/// other API server is ready.
pub(crate) fn a_worker_stays_ready(controllers: &[Machine], worker: &Machine) -> Result<()> {
    join(controllers, worker)?;
    let is_used = |controller: &Machine| {
        let sockets = worker.run("ss", &["-Htn", "state", "established", "dst", &controller.address()]);
        sockets.is_ok_and(|sockets| !sockets.is_empty())
    };
    let used = controllers.iter().position(is_used).context("the kubelet has no connection")?;
    let [failed, second, third] = [0, 1, 2].map(|offset| &controllers[(used + offset) % 3]);
    let kubectl = login(third)?;
    kubectl(&["wait", "node/worker", "--for=condition=Ready", "--timeout=2m"])?;
    let transition = r#"--output=jsonpath={.status.conditions[?(@.type=="Ready")].lastTransitionTime}"#;
    let ready_since = kubectl(&["get", "node/worker", transition])?;
    let api_servers = || Ok::<_, anyhow::Error>([pid(second, "kube-apiserver")?, pid(third, "kube-apiserver")?]);
    let before = api_servers()?;

    failed.run("systemctl", &["stop", "--no-block", "e2d"])?;
    let stopped = Instant::now();
    wait_for(TIMEOUT, "the kubelet to fail over", || {
        ensure!(!is_used(failed), "still connected; {}", kubectl(&["get", "node/worker"])?);
        Ok(())
    })?;
    print_measurement("from stopping e2d until its API server drops clients", &stopped.elapsed());
    // Meanwhile another e2d stops responding, but its etcd keeps serving.
    second.run("systemctl", &["kill", "--kill-whom=main", "--signal=STOP", "e2d"])?;
    sleep(WATCHDOG_DELAY);
    second.run("systemctl", &["kill", "--kill-whom=main", "--signal=KILL", "e2d"])?;
    while stopped.elapsed() < Duration::from_mins(2) {
        let listeners = failed.run("ss", &["-Htln", "sport", "6443"])?;
        ensure!(listeners.is_empty(), "the API server accepts connections without etcd: {listeners}");
        sleep(Duration::from_secs(2));
    }
    ensure!(kubectl(&["get", "node/worker", transition])? == ready_since, "the worker did not stay Ready");
    ensure!(api_servers()? == before, "an API server with a working etcd was restarted");

    second.run("systemctl", &["stop", "e2d"])?;
    sleep(WATCHDOG_DELAY);
    ensure!(api_servers()? == before, "an API server was restarted while etcd had no quorum");
    for controller in [second, failed] {
        controller.run("systemctl", &["start", "--no-block", "e2d"])?;
    }
    for controller in controllers {
        let kubectl = login(controller)?;
        wait_for(2 * TIMEOUT, "the API server to recover", || kubectl(&["get", "--raw=/readyz"]))?;
    }
    Ok(())
}

/// Joins a worker through a name that resolves to all controllers, always in the same order.
fn join(controllers: &[Machine], worker: &Machine) -> Result<()> {
    let first = &controllers[0];
    login(first)?(&["get", "--raw=/readyz"])?;
    worker.write("/root/token", &first.run("control-plane", &["token", "create", "--kubeconfig=/root/kubeconfig"])?)?;
    fs_err::copy(first.file("/etc/kubernetes/pki/ca.crt"), worker.file("/root/ca.crt"))?;
    worker.write(CLUSTER_FILE, CLUSTERS)?;
    worker.write(MACHINE_FILE, &format!("{{node: worker, address: {}, zone: a, region: local}}", worker.address()))?;
    worker.write("/etc/host.conf", "multi on\n")?;
    for controller in controllers {
        worker.shell("echo $ADDRESS kubernetes >> /etc/hosts", &[("ADDRESS", &controller.address())])?;
    }
    let join = ["join", "--server=https://kubernetes:6443", "--ca-file=/root/ca.crt", "--token-file=/root/token"];
    worker.run("control-plane", &join).map(drop)
}
