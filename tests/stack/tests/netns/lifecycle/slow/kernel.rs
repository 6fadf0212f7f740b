//! A worker in qemu, for what a container cannot show: cgroup v2, udev, `AppArmor`, a real reboot, and the nftables
//! queue that enforces network policies. Only `cargo xtask kernel` runs it.

mod policies;
mod servers;

use super::Steps;
use anyhow::{Result, ensure};
use e2d_testkit::{repository_path, wait_for, wait_for_text};
use e2d_tests_stack::{Account, VM_LABEL};
use serde_json::{Value, json};
use servers::WEB;
use std::time::Duration;

/// Both allow for an emulated CPU on a busy host.
const BOOT_TIMEOUT: Duration = Duration::from_mins(40);
const POD_TIMEOUT: Duration = Duration::from_mins(10);
const UNUSED_ADDONS: [&str; 7] = [
    "ebs-csi",
    "ebs-retain",
    "kube-state-metrics",
    "metrics-server",
    "node-feature-discovery",
    "node-termination-handler",
    "traefik",
];

#[test]
fn a_virtual_machine_enforces_limits_and_policies_and_survives_a_reboot() -> Result<()> {
    let account = Account::start_stock("kernel")?;
    println!("the account is in {}", account.path());
    configure(&account)?;

    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("up", up)?;
    steps.run("Pods", servers::start)?;
    steps.run("kernel", the_worker_has_cgroup_v2_udev_and_apparmor)?;
    steps.run("memory limit", a_pod_over_its_memory_limit_is_killed)?;
    steps.run("doctor warns", policies::doctor_warns_without_an_enforcer)?;
    steps.run("enable network_policy", policies::enable)?;
    steps.run("source addresses", servers::only_routed_clients_are_masqueraded)?;
    steps.run("egress", policies::egress_is_filtered)?;
    steps.run("ingress", policies::ingress_is_filtered)?;
    steps.run("hung enforcer", policies::a_hung_enforcer_blocks_pods_but_not_their_node)?;
    steps.run("verify", policies::verify_confirms_enforcement)?;
    steps.run("reboot", |account| policies::stay_enforced_after(account, reboot))?;
    steps.run("disable network_policy", policies::disable)?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn read_data(name: &str) -> Result<String> {
    Ok(fs_err::read_to_string(repository_path("tests/stack/tests/netns/lifecycle/slow/kernel").join(name))?)
}

/// One controller in a container, and one worker in a virtual machine.
fn configure(account: &Account) -> Result<()> {
    account.set_cluster_fields(&json!({
        "controller_count": 1,
        "enable_clusterip_routes": true,
        "load_balancer": null,
        "workload_identity": false,
        "node_groups": [{
            "name": "vm",
            "zones": ["a"],
            "instance_types": ["t3.xlarge"],
            "min_size": 1,
            "max_size": 1,
            "labels": {VM_LABEL: "true"},
        }],
    }))?;

    let patches: Vec<Value> = serde_saphyr::from_str(&read_data("patches.yaml")?)?;
    account.edit_file(|file| {
        let addons = &mut file["clusters"][0]["addons"];
        for name in UNUSED_ADDONS {
            addons["enabled"][name] = false.into();
        }
        addons["patches"].as_array_mut().unwrap().extend(patches);
    })
}

fn get(account: &Account, namespace: &str, object: &str, path: &str) -> Result<String> {
    account.kubectl(&["get", "--namespace", namespace, object, &format!("--output=jsonpath={{{path}}}")])
}

/// Runs `kubectl wait`, which takes less of the CPU than polling.
fn wait(account: &Account, timeout: Duration, arguments: &[&str]) -> Result<()> {
    let timeout = format!("--timeout={}s", timeout.as_secs());
    account.kubectl(&[&["wait", timeout.as_str()][..], arguments].concat()).map(drop)
}

/// Runs a script as root on the virtual machine.
fn on_worker(account: &Account, script: &str) -> Result<String> {
    let exec = ["exec", "--namespace=kube-system", "daemonset/host", "--"];
    account.kubectl(&[&exec[..], &["nsenter", "-t", "1", "-m", "/bin/sh", "-ec", script]].concat())
}

fn up(account: &Account) -> Result<()> {
    account.succeed(&["up", "--yes", "--no-wait-addons"])?;
    account.apply(&read_data("host.yaml")?)?;

    let is_running = "--for=jsonpath={.status.numberReady}=1";
    wait(account, BOOT_TIMEOUT, &[is_running, "--namespace=kube-system", "daemonset/host"])
}

fn the_worker_has_cgroup_v2_udev_and_apparmor(account: &Account) -> Result<()> {
    let report = on_worker(account, &read_data("check-host.sh")?)?;
    println!("{report}");

    let profile = WEB.exec(account, "cat /proc/1/attr/current")?;
    ensure!(profile.trim() == "cri-containerd.apparmor.d (enforce)", "a Pod's AppArmor profile is {profile}");
    Ok(())
}

fn a_pod_over_its_memory_limit_is_killed(account: &Account) -> Result<()> {
    account.apply(&read_data("hog.yaml")?)?;
    wait(account, POD_TIMEOUT, &["--for=jsonpath={.status.phase}=Failed", "pod/hog"])?;

    let reason = get(account, "default", "pod/hog", ".status.containerStatuses[0].state.terminated.reason")?;
    ensure!(reason == "OOMKilled", "the Pod ended with {reason}");

    let log = account.kubectl(&["logs", "hog"])?;
    ensure!(log.starts_with("33554432\n"), "memory.max is {log}");
    Ok(())
}

fn reboot(account: &Account) -> Result<()> {
    let boot_id = || account.kubectl(&["get", "nodes", "-l", VM_LABEL, "--output=jsonpath={..bootID}"]);
    let first_boot = boot_id()?;

    // The delay lets kubectl return first.
    on_worker(account, "systemd-run --on-active=10 --timer-property=AccuracySec=1 systemctl reboot")?;
    let second_boot = wait_for(BOOT_TIMEOUT, "the worker to reboot", || {
        std::thread::sleep(Duration::from_secs(5)); // Leaves the CPU to the virtual machine.
        let current = boot_id()?;
        ensure!(!current.is_empty() && current != first_boot, "the boot ID is {current:?}");
        Ok(current)
    })?;

    // A Pod's status may date from before the reboot, so ask the Pods themselves.
    let read_boot_id = "cat /proc/sys/kernel/random/boot_id";
    wait_for_text(POD_TIMEOUT, &second_boot, || on_worker(account, read_boot_id))?;
    for server in [WEB, servers::NEIGHBOR] {
        wait_for_text(POD_TIMEOUT, &second_boot, || server.exec(account, read_boot_id))?;
    }

    the_worker_has_cgroup_v2_udev_and_apparmor(account)
}
