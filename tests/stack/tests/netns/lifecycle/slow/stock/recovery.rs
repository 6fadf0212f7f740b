//! Takes an application through each way in which a cluster recovers. After each, it must work without a manual step.

mod shop;
mod timers;

use super::super::Steps;
use anyhow::{Context as _, Result, ensure};
use e2d_tests_cloud::{Call, Instance};
use e2d_tests_stack::{Account, KillPoint, iam};
use serde_json::{Value, json};
use shop::{get, poll};
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const UP: &[&str] = &["up", "--yes"];
const REBOOT: &str = "ec2:RebootInstances";
const READY: &str = r#".status.conditions[?(@.type=="Ready")].status"#;
/// How long a worker stays cut off after Kubernetes has noticed: several rounds of the node controller.
const PARTITION: Duration = Duration::from_secs(70);

/// Each scenario ends with a check that the application works, so a failed step is not the fault of an earlier one.
#[test]
fn an_application_recovers_from_a_lost_worker_a_pause_and_a_restore() -> Result<()> {
    let account = Account::start_with_two_workers("recovery")?;
    println!("the account is in {}", account.path());
    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("up", |account| account.succeed(UP).map(drop))?;
    steps.run("install", shop::install)?;

    steps.run("cut-off worker", a_cut_off_worker_keeps_its_volume)?;
    steps.run("dead worker", dead_worker)?;

    let mut timer_calls = BTreeSet::new();
    steps.run("pause and resume", |account| pause_and_resume(account, &mut timer_calls))?;
    steps.run("the timers' policy", |account| timers::check_policy(account, timer_calls))?;
    steps.run("the machines' roles", check_roles)?;

    // The restore must keep the writes of the steps above, and discard the later ones.
    let snapshot = take_snapshot(&account)?;
    let restore = ["restore", snapshot.as_str(), "--yes"];
    steps.run("down and up", down_and_up)?;
    steps.run("restore without permission", |account| restore_prints_the_denied_reboots(account, &restore))?;
    steps.run("restore", |account| a_rerun_finishes_the_restore(account, &restore))?;

    // Last, because it leaves a third worker.
    steps.run("restore after the volume moved", restore_moves_the_volume_back)?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn check_roles(account: &Account) -> Result<()> {
    let denied = iam::denied_calls(&account.cloud.resources(), &account.cloud.calls())?;
    ensure!(denied.is_empty(), "the roles do not allow {denied:#?}");
    Ok(())
}

fn take_snapshot(account: &Account) -> Result<String> {
    let snapshot: Value = serde_json::from_str(&account.succeed(&["snapshot", "--output", "json"])?.stdout)?;
    Ok(snapshot["id"].as_str().context("the snapshot has no ID")?.into())
}

fn check_recovery(account: &Account) -> Result<()> {
    shop::wait_until_working(account)?;
    account.verify_writes()
}

fn pause_and_resume(account: &Account, calls: &mut BTreeSet<Call>) -> Result<()> {
    account.under_load(|| {
        calls.extend(timers::start(account, "pause")?);
        Ok(())
    })?;
    ensure!(account.cloud.running()?.is_empty(), "an instance still runs");

    calls.extend(timers::start(account, "resume")?);
    // Without a wait, because `resume` has waited.
    account.succeed(&["doctor"])?;
    check_recovery(account)
}

/// Returns the Node of the `StatefulSet`, as `node/NAME`, and its instance.
fn database_worker(account: &Account) -> Result<(String, Instance)> {
    let node = get(account, "pod/db-0", ".spec.nodeName")?;
    let worker = account.workers()?.into_iter().find(|worker| node.ends_with(&worker.id));
    let worker = worker.with_context(|| format!("db-0 is on {node:?}, which is no running worker"))?;
    Ok((format!("node/{node}"), worker))
}

fn wait_for_readiness(account: &Account, node: &str, expected: &str) -> Result<()> {
    poll(&format!("{node} to have Ready={expected}"), || {
        let status = get(account, node, READY)?;
        ensure!(status == expected, "it is {status}");
        Ok(())
    })
}

fn a_cut_off_worker_keeps_its_volume(account: &Account) -> Result<()> {
    let (node, worker) = database_worker(account)?;
    let controller = account.controllers()?.remove(0);
    let blackhole = |verb: &str| account.shell(&worker, &format!("ip route {verb} blackhole {}", controller.address));
    let identities = || -> Result<[String; 3]> {
        Ok([
            get(account, &node, ".metadata.uid")?,
            get(account, "pod/db-0", ".metadata.uid")?,
            get(account, "volumeattachments", ".items[*].metadata.uid")?,
        ])
    };
    let before = identities()?;
    let earlier_calls = account.cloud.calls().len();

    blackhole("add")?;
    wait_for_readiness(account, &node, "Unknown")?;
    std::thread::sleep(PARTITION);
    let taints = get(account, &node, ".spec.taints[*].key")?;
    blackhole("delete")?;

    wait_for_readiness(account, &node, "True")?;
    check_recovery(account)?;

    let was_detached = account.cloud.calls()[earlier_calls..].iter().any(|call| call.action == "ec2:DetachVolume");
    ensure!(!was_detached, "the volume was detached");
    ensure!(!taints.contains("node.kubernetes.io/out-of-service"), "the Node had the taints {taints}");
    ensure!(identities()? == before, "the Node, the Pod or its VolumeAttachment was replaced");
    Ok(())
}

fn dead_worker(account: &Account) -> Result<()> {
    let (node, worker) = database_worker(account)?;
    account.under_load(|| {
        let killed_at = Instant::now();
        account.cloud.kill(std::slice::from_ref(&worker))?;

        let successor = poll("a successor", || {
            account.workers()?.into_iter().find(|one| one.group == worker.group).context("the group is empty")
        })?;
        wait_for_readiness(account, &node.replace(&worker.id, &successor.id), "True")?;
        let ready_at = Instant::now();

        poll("the StatefulSet to read its file", || database_worker(account).and_then(|_| shop::read_file(account)))?;
        println!(
            "dead worker: its successor was Ready after {:.0?}, and the StatefulSet ran {:.0?} later (target: 60s)",
            ready_at - killed_at,
            ready_at.elapsed()
        );
        Ok(())
    })?;
    check_recovery(account)
}

/// Also deploys a change to the add-ons, which the restore point lacks.
fn down_and_up(account: &Account) -> Result<()> {
    account.under_load(|| account.succeed(&["down", "--yes"]).map(drop))?;
    account.set_cluster_fields(&json!({"extra_namespaces": ["deployed"]}))?;
    account.succeed(UP)?;
    check_recovery(account)
}

fn restore_prints_the_denied_reboots(account: &Account, restore: &[&str]) -> Result<()> {
    account.set_cluster_fields(&json!({"extra_namespaces": ["undeployed"]}))?;
    let preview = account.succeed(&[restore, &["--dry-run"]].concat())?.stdout;
    ensure!(preview.contains("reboot the machines") && preview.contains("reapply the add-ons"), "{preview}");
    let revision = preview.lines().find_map(|line| line.strip_prefix("revision")?.trim().parse().ok());

    account.cloud.configure(|conditions| conditions.operator.denied_action = Some(REBOOT.into()));
    let run = account.succeed(restore);
    account.cloud.configure(|conditions| conditions.operator.denied_action = None);

    let run = run?;
    for instance in account.cloud.running()? {
        let reboots_it = |line: &str| line.contains("aws ec2 reboot-instances") && line.contains(&instance.id);
        ensure!(run.stdout.lines().any(reboots_it), "no step reboots {}: {run}", instance.id);
    }
    account.verify_writes_end_at(revision.context("the preview names no revision")?)
}

fn a_rerun_finishes_the_restore(account: &Account, restore: &[&str]) -> Result<()> {
    account.kubectl(&["create", "configmap", "after-the-restore"])?;
    let config_maps = || account.kubectl(&["get", "configmaps", "--output=name"]);
    let before = config_maps()?;

    account.kill_at_each(restore, &[KillPoint::Request(REBOOT)])?;
    let run = account.succeed(restore)?;
    shop::wait_until_working(account)?;

    let leaves_work = run.stderr.contains("warning:") || run.stdout.contains("aws ec2");
    ensure!(!leaves_work, "{run}");
    ensure!(config_maps()? == before, "the rerun changed the data");

    let namespaces =
        account.kubectl(&["get", "namespaces", "deployed", "undeployed", "--ignore-not-found", "--output=name"])?;
    ensure!(namespaces == "namespace/deployed\n", "the add-ons have {namespaces:?}");

    let another = account.fail(&["restore"])?;
    ensure!(another.code == Some(2), "the restore is not finished: {another}");
    account.succeed(&["doctor"]).map(drop)
}

/// Both workers predate the restore point, so neither reboots, and the second one still has the volume mounted.
fn restore_moves_the_volume_back(account: &Account) -> Result<()> {
    let (first_node, first) = database_worker(account)?;
    let sizes = [("AutoScalingGroupName", first.group.as_str()), ("MaxSize", "2"), ("DesiredCapacity", "2")];
    account.cloud.call("autoscaling:UpdateAutoScalingGroup", &sizes)?;

    let second = poll("a second worker in the volume's zone", || {
        let is_second = |one: &Instance| one.group == first.group && one.id != first.id;
        account.workers()?.into_iter().find(is_second).context("the group has one worker")
    })?;
    wait_for_readiness(account, &first_node.replace(&first.id, &second.id), "True")?;
    let snapshot = take_snapshot(account)?;

    let wait_for_database_on = |worker: &Instance| {
        poll(&format!("the StatefulSet to read its file on {}", worker.id), || {
            ensure!(database_worker(account)?.1.id == worker.id, "it is on the other worker");
            shop::read_file(account)
        })
    };
    account.kubectl(&["cordon", &first_node])?;
    account.kubectl(&["delete", "--namespace=shop", "pod/db-0"])?;
    wait_for_database_on(&second)?;

    let run = account.succeed(&["restore", &snapshot, "--yes"])?;
    wait_for_database_on(&first).with_context(|| run.to_string())?;

    let attached_to = get(account, "volumeattachments", ".items[*].spec.nodeName")?;
    ensure!(format!("node/{attached_to}") == first_node, "the volume is attached to {attached_to}");
    Ok(())
}
