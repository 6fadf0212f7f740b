//! Rolling restarts across three systemd controllers.

use crate::components::pid;
use crate::failover;
use crate::machines::{SECRET_STORE, configure, configured_machines, login, share_secrets};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{blocks, wait_for};
use e2d_tests_kube::{Machine, print_measurement};
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::net::{IpAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_mins(1);
const ROTATE_CA_RUNBOOK: &str = include_str!("../../../../docs/runbooks/rotate-ca.md");
/// A Deployment with one Pod on each of the three controllers.
const DEPLOYMENT: &str = r#"{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {
    "replicas": 3, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {
    "tolerations": [{"operator": "Exists"}], "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
        {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}]}},
    "containers": [{"name": "a", "image": "docker.io/library/busybox:1", "imagePullPolicy": "Never", "command": ["/bin/sleep", "1000000"]}]}}}}"#;

/// The ports of etcd and of the API server. One test moves the API server from 6443 to 7443.
const PORTS: [&[u16]; 2] = [&[2379], &[6443, 7443]];

/// Continuously probes each controller's etcd and API server ports, and records which are down.
struct PortMonitor {
    should_stop: Arc<AtomicBool>,
    samples: JoinHandle<Result<[Vec<BTreeSet<IpAddr>>; 2]>>,
}

impl PortMonitor {
    fn start(machines: &[Machine]) -> Result<Self> {
        let namespace = machines[0].network_namespace()?;
        let addresses: Vec<IpAddr> =
            machines.iter().map(|machine| machine.address().parse()).collect::<Result<_, _>>()?;
        let should_stop = Arc::new(AtomicBool::new(false));
        let stop_flag = Arc::clone(&should_stop);
        let samples = std::thread::spawn(move || {
            namespace.enter()?;
            let mut samples = [Vec::new(), Vec::new()];
            while !stop_flag.load(Ordering::Relaxed) {
                for (ports, samples) in PORTS.iter().zip(&mut samples) {
                    let refuses = |address: IpAddr, port: u16| {
                        TcpStream::connect_timeout(&(address, port).into(), TIMEOUT).is_err()
                    };
                    let is_down = |address: &&IpAddr| ports.iter().all(|port| refuses(**address, *port));
                    samples.push(addresses.iter().filter(is_down).copied().collect());
                }
                std::thread::sleep(Duration::from_millis(50));
            }
            Ok(samples)
        });
        Ok(Self { should_stop, samples })
    }

    /// Stops probing, and returns how many etcds and how many API servers were ever down. Fails if two of a kind were
    /// down at once.
    fn finish(self) -> Result<[usize; 2]> {
        self.should_stop.store(true, Ordering::Relaxed);
        let samples = self.samples.join().ok().context("the monitor thread panicked")??;
        let max_down = samples.each_ref().map(|samples| samples.iter().map(BTreeSet::len).max());
        ensure!(
            max_down.iter().all(|max_down| *max_down <= Some(1)),
            "{max_down:?} etcds and API servers were down at once"
        );
        Ok(samples.map(|samples| samples.into_iter().flatten().collect::<BTreeSet<_>>().len()))
    }
}

fn start_boot(machines: &[Machine]) -> Result<()> {
    let restart = ["restart", "--no-block", "control-plane-boot"];
    machines.iter().try_for_each(|machine| machine.run("systemctl", &restart).map(drop))
}

fn boot(machines: &[Machine]) -> Result<()> {
    start_boot(machines)?;
    for machine in machines {
        wait_for(5 * TIMEOUT, "boot to finish", || machine.run("systemctl", &["is-active", "control-plane-boot"]))?;
    }
    Ok(())
}

/// An admission policy that makes healthy API servers deny writes to the restart Lease.
const DENY_RESTART_LEASE: &str = "
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-turns}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [leases]}
  validations:
  - {expression: \"object.metadata.name != 'control-plane-boot'\", message: no turns}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-turns}
spec: {policyName: no-turns, validationActions: [Deny]}
";
const LEASE: &str = "{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: control-plane-boot}}";

/// S13: all three controllers get an invalid e2d setting at once. The first to restart fails, and the rollout stops
/// there. The same cluster then serves the checks of a bad encryption key and of API server failover.
#[test]
fn a_bad_setting_stops_the_rollout_at_one_controller() -> Result<()> {
    const ARGUMENTS: &str = "/etc/kubernetes/boot.env";
    let mut machines = Machine::start_all("bad-setting", 4)?;
    let worker = machines.pop().context("no machine for the worker")?;
    configure(&machines, Timestamp::now())?;
    boot(&machines)?;
    let valid = fs_err::read_to_string(machines[0].file(ARGUMENTS))?;
    let set_arguments = |text: &str| machines.iter().try_for_each(|machine| machine.write(ARGUMENTS, text));
    set_arguments(&format!("{} --backups nowhere://at-all/\n", valid.trim_end()))?;
    // No controller restarts while writes to the restart Lease are denied. The wait exceeds the minute after which an
    // API server outage would make the controllers restart in address order instead.
    let kubectl = login(&machines[0])?;
    machines[0].write("/root/policy.yaml", DENY_RESTART_LEASE)?;
    kubectl(&["apply", "--filename=/root/policy.yaml"])?;
    let lease = ["create", "--filename=/root/lease.yaml", "--dry-run=server"];
    for machine in &machines {
        machine.write("/root/lease.yaml", LEASE)?;
        let kubectl = login(machine)?;
        wait_for(TIMEOUT, "the controller's API server to deny the restart Lease", || match kubectl(&lease) {
            Err(error) if format!("{error:#}").contains("no turns") => Ok(()),
            outcome => anyhow::bail!("{outcome:?}"),
        })?;
    }
    let monitor = PortMonitor::start(&machines)?;
    start_boot(&machines)?;
    std::thread::sleep(TIMEOUT + Duration::from_secs(10));
    let down = monitor.finish()?;
    ensure!(down == [0; 2], "{down:?} etcds and API servers restarted without the Lease");
    for machine in &machines {
        let log = machine.run("journalctl", &["--unit=control-plane-boot", "--output=cat"])?;
        ensure!(log.contains("RestartLeaseUnavailable: waiting to restart e2d"), "{log}");
    }
    kubectl(&["delete", "--filename=/root/policy.yaml"])?;

    let monitor = PortMonitor::start(&machines)?;
    let has_failed = |machine: &&Machine| machine.run("systemctl", &["is-failed", "e2d"]).is_ok();
    wait_for(TIMEOUT, "e2d to fail on one controller", || {
        machines.iter().find(has_failed).map(drop).context("e2d has not failed on any controller")
    })?;
    // The others must not restart even after the failed controller has lost the Lease.
    let other = machines.iter().find(|machine| !has_failed(machine)).context("e2d has failed on every controller")?;
    login(other)?(&["delete", "lease", "control-plane-boot", "--namespace=kube-system"])?;
    std::thread::sleep(Duration::from_secs(10));
    let [down, _] = monitor.finish()?;
    ensure!(down == 1, "{down} etcds went down instead of one");
    set_arguments(&valid)?;
    boot(&machines)?;

    a_bad_encryption_key_stops_at_one_api_server(&machines)?;
    failover::a_worker_stays_ready(&machines, &worker)?;
    machines.into_iter().chain([worker]).try_for_each(Machine::passed)
}

/// All controllers get a key that cannot decrypt the existing Secrets. Two API servers keep serving the Secrets until
/// the key is reverted.
fn a_bad_encryption_key_stops_at_one_api_server(machines: &[Machine]) -> Result<()> {
    let path = format!("{SECRET_STORE}/pki/encryption.keys");
    let good = fs_err::read_to_string(machines[0].file(&path))?;
    let set_keys = |keys: &str| machines.iter().try_for_each(|machine| machine.write(&path, keys));
    let pids = || machines.iter().map(|machine| pid(machine, "kube-apiserver")).collect::<Result<Vec<_>>>();
    let clients = machines.iter().map(login).collect::<Result<Vec<_>>>()?;
    let read = || clients.iter().map(|kubectl| kubectl(&["get", "--raw=/api/v1/namespaces/default/secrets/kept"]));
    clients[0](&["create", "secret", "generic", "kept"])?;
    let before = pids()?;

    set_keys(&format!("other {}=\n", "A".repeat(43)))?;
    start_boot(machines)?;
    wait_for(2 * TIMEOUT, "one API server to load the key", || {
        let errors: Vec<String> = read().filter_map(|outcome| Some(format!("{:#}", outcome.err()?))).collect();
        ensure!(errors.iter().any(|error| error.contains("InternalError")), "{errors:?}");
        Ok(())
    })?;
    // Wait long enough that the next controller would have restarted, had the first one become ready.
    std::thread::sleep(Duration::from_secs(20));
    let restarted = before.iter().zip(pids()?).filter(|(before, now)| *before != now).count();
    let serving = read().flatten().count();
    ensure!((restarted, serving) == (1, 2), "{restarted} API servers restarted, and {serving} can read Secrets");
    set_keys(&good)?;
    boot(machines)?;
    read().try_for_each(|outcome| outcome.map(drop))
}

/// S13: three controllers boot and run Pods. Each step of a CA rotation is then started on all three at once, and
/// restarts one controller at a time.
#[test]
fn ca_rotation_restarts_one_controller_at_a_time() -> Result<()> {
    let machines = configured_machines("rollouts", 3, Timestamp::now())?;
    let started = Instant::now();
    boot(&machines)?;
    print_measurement("three machines become controllers", &started.elapsed());
    let first = &machines[0];
    let kubectl = login(first)?;
    first.write("/root/web.json", DEPLOYMENT)?;
    kubectl(&["apply", "--filename=/root/web.json"])?;
    wait_for(TIMEOUT, "a Pod on each Node", || {
        let fields = "--output=jsonpath={range .items[?(@.status.phase==\"Running\")]}{.spec.nodeName} {end}";
        let output = kubectl(&["get", "pods", fields])?;
        let mut nodes: Vec<&str> = output.split_whitespace().collect();
        nodes.sort_unstable();
        ensure!(nodes == ["n1", "n2", "n3"], "{output}");
        Ok(())
    })?;

    let [rotate, ..] = blocks(ROTATE_CA_RUNBOOK)[..] else { anyhow::bail!("{ROTATE_CA_RUNBOOK}") };
    for step in ["trust", "issue", "drop"] {
        let variables = [("SECRETS", SECRET_STORE), ("CAS", "etcd/pki/ca pki/ca pki/proxy-ca"), ("STEP", step)];
        first.shell(rotate, &variables)?;
        share_secrets(&machines)?;
        if step == "drop" {
            // Also change the API port. No API server listens on the new one yet, so the first controller cannot
            // request the Lease.
            let change_port =
                |machine: &Machine| machine.shell("sed -i s/6443/7443/ /etc/kubernetes/clusters.yaml", &[]);
            machines.iter().try_for_each(|machine| change_port(machine).map(drop))?;
        }
        let (monitor, started) = (PortMonitor::start(&machines)?, Instant::now());
        boot(&machines)?;
        let down = monitor.finish()?;
        print_measurement(&format!("three controllers take the step {step}"), &started.elapsed());
        // The `issue` step changes only the issuing CA, which needs no restart.
        ensure!(
            down == if step == "issue" { [0; 2] } else { [3; 2] },
            "{down:?} etcds and API servers restarted after step {step}"
        );
        let port = if step == "drop" { 7443 } else { 6443 };
        let ready = "--output=jsonpath={.items[*].status.conditions[?(@.type==\"Ready\")].status}";
        wait_for(TIMEOUT, "all Nodes to be ready", || {
            let output = login(first)?(&["get", "nodes", &format!("--server=https://127.0.0.1:{port}"), ready])?;
            ensure!(output == "True True True", "{output}");
            Ok(())
        })?;
    }
    machines.into_iter().try_for_each(Machine::passed)
}
