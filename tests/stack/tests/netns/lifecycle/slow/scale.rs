//! Runs the commands on a real controller with many simulated workers, while AWS pages and throttles.
//!
//! The times are printed, and only the counts are asserted.

mod benchmarks;
mod kwok;

use super::Steps;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_stack::{Account, Machines};
use serde_json::json;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_mins(15);
const MAX_WORKERS: usize = 200;
/// How many items a page of AWS has. Only some of the workers are looked up at once, so they must fill several pages.
const PAGE_SIZE: usize = 20;
const PODS_PER_WORKER: usize = 25;
const PODS_PER_DEPLOYMENT: usize = 100;
const SAMPLES: usize = 5;
const INSPECTIONS: [&[&str]; 2] = [&["status", "--check"], &["doctor"]];

#[test]
fn every_command_completes_with_more_workers_than_fit_a_page() -> Result<()> {
    run_every_command(8, 3 * PAGE_SIZE)
}

/// Inspects the cluster with `few` workers too, for comparison.
fn run_every_command(few: usize, workers: usize) -> Result<()> {
    with_cluster("scale", |steps| {
        steps.run("roll one at a time", |account| {
            scale_to(account, 3)?;
            deploy(account, PODS_PER_DEPLOYMENT)?;
            roll(account, "1")
        })?;
        steps.run("roll under the autoscaler", a_stale_write_of_the_size_terminates_no_old_worker)?;
        steps.run("status and doctor", |account| inspections_make_no_aws_call_per_worker(account, [few, workers]))?;
        steps.run("roll", |account| a_roll_evicts_each_pod_once(account, workers * PODS_PER_WORKER))?;
        steps.run("pause", |account| {
            account.succeed(&["pause", "--yes"])?;
            ensure!(account.cloud.running()?.is_empty(), "instances are still running");
            Ok(())
        })?;
        steps.run("resume", |account| {
            account.succeed(&["resume"])?;
            wait_for_nodes(account, workers)?;
            wait_for_pods(account, workers * PODS_PER_WORKER)
        })?;

        let requests = steps.account.cloud.take_requests();
        println!("{} requests were throttled, and {} asked for a further page", requests.throttled, requests.paged);
        ensure!(requests.throttled > 0, "no request was throttled");
        ensure!(requests.paged > 0, "no response was paged");
        Ok(())
    })
}

fn with_cluster(name: &str, test: impl FnOnce(&mut Steps<'_>) -> Result<()>) -> Result<()> {
    let account = Account::start(name, Machines::Real)?;
    println!("the account is in {}", account.path());

    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("up", up)?;
    kwok::with_kubelets(&account, || test(&mut steps))?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn up(account: &Account) -> Result<()> {
    let workers = json!({"name": "web", "min_size": 0, "max_size": MAX_WORKERS});
    account.set_cluster_fields(&json!({"controller_count": 1, "node_groups": [workers]}))?;
    account.disable_addon_pods()?;
    account.succeed(&["up", "--yes"])?;

    account.cloud.configure(|conditions| {
        conditions.page_size = Some(PAGE_SIZE);
        conditions.limits_rates = true;
    });
    account.cloud.simulate_group(&group(account)?)
}

fn group(account: &Account) -> Result<String> {
    let mut resources = account.cloud.resources().into_iter();
    let group = resources.find(|resource| !resource.properties["MixedInstancesPolicy"].is_null());
    Ok(group.context("the stack has no node group")?.id)
}

/// Grows the group as the cluster autoscaler would.
fn scale_to(account: &Account, workers: usize) -> Result<()> {
    account.cloud.set_capacity(&group(account)?, workers)?;
    wait_for_nodes(account, workers)
}

fn deploy(account: &Account, pods: usize) -> Result<()> {
    let mut items = Vec::new();
    for number in 0..pods / PODS_PER_DEPLOYMENT {
        let name = format!("app-{number}");
        let selector = json!({"matchLabels": {"app": name}});
        let pod = json!({"automountServiceAccountToken": false, "containers": [{"name": "app", "image": "app"}]});
        let template = json!({"metadata": {"labels": {"app": name}}, "spec": pod});

        let spec = json!({"replicas": PODS_PER_DEPLOYMENT, "selector": selector, "template": template});
        items.push(json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}));

        let spec = json!({"maxUnavailable": "50%", "selector": selector});
        items.push(
            json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": name}, "spec": spec}),
        );
    }

    account.apply(&json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string())?;
    wait_for_pods(account, pods)
}

fn wait_for_nodes(account: &Account, expected: usize) -> Result<()> {
    poll("the Nodes", || {
        let table = account.kubectl(&["get", "nodes", "--selector=type=kwok", "--no-headers"])?;
        let (listed, ready) = (table.lines().count(), table.matches(" Ready ").count());
        ensure!(listed == expected && ready == expected, "{ready} of {listed} are Ready");
        Ok(())
    })
}

fn wait_for_pods(account: &Account, expected: usize) -> Result<()> {
    poll("the Pods", || {
        let counts = account.kubectl(&["get", "deployments", "--output=jsonpath={..readyReplicas}"])?;
        let ready: usize = counts.split_whitespace().flat_map(str::parse::<usize>).sum();
        ensure!(ready == expected, "{ready} are ready");
        Ok(())
    })
}

/// Checks rarely, because kubectl takes the CPU from the cluster.
fn poll(what: &str, check: impl Fn() -> Result<()>) -> Result<()> {
    wait_for(TIMEOUT, what, || check().inspect_err(|_| std::thread::sleep(Duration::from_secs(3))))
}

fn inspections_make_no_aws_call_per_worker(account: &Account, sizes: [usize; 2]) -> Result<()> {
    let mut calls = Vec::new();
    for workers in sizes {
        scale_to(account, workers)?;
        deploy(account, workers * PODS_PER_WORKER)?;

        println!("{workers} workers:");
        calls.push(INSPECTIONS.iter().map(|command| measure(account, command)).collect::<Result<Vec<_>>>()?);
    }

    ensure!(calls[0] == calls[1], "the number of AWS calls depends on the number of workers: {calls:?}");
    Ok(())
}

/// Prints a command's median time, and returns its fewest AWS calls, because throttling adds retries.
fn measure(account: &Account, command: &[&str]) -> Result<usize> {
    let mut times = Vec::new();
    let mut fewest_calls = usize::MAX;

    for _ in 0..SAMPLES {
        let (earlier_calls, started) = (account.cloud.calls().len(), Instant::now());
        account.succeed(command)?;
        times.push(started.elapsed());

        let calls = account.cloud.calls().split_off(earlier_calls);
        fewest_calls = fewest_calls.min(calls.iter().filter(|call| call.instance.is_none()).count());
    }

    times.sort();
    println!("  {}: median {:.2?}, {fewest_calls} AWS calls", command[0], times[SAMPLES / 2]);
    Ok(fewest_calls)
}

fn roll(account: &Account, max_surge: &str) -> Result<()> {
    let old: BTreeSet<String> = account.workers()?.into_iter().map(|worker| worker.id).collect();

    account.succeed(&["roll", "--yes", "--force", "--node-group=web", "--max-surge", max_surge])?;

    ensure!(account.workers()?.iter().all(|worker| !old.contains(&worker.id)), "an old worker is left");
    wait_for_nodes(account, old.len())
}

fn a_stale_write_of_the_size_terminates_no_old_worker(account: &Account) -> Result<()> {
    let size = 4;
    scale_to(account, size)?;
    let mut autoscaler = account.cloud.autoscaler(&group(account)?)?;
    let in_service = || -> Result<Vec<String>> {
        let workers = account.workers()?.into_iter().filter(|worker| worker.lifecycle.name() == "InService");
        Ok(workers.map(|worker| worker.id).collect())
    };

    std::thread::scope(|scope| {
        let roll = scope.spawn(|| roll(account, "100%"));

        // The first worker goes alone, and the other three as a batch. Instances are listed in launch order.
        let grown = wait_for(TIMEOUT, "the batch", || {
            let workers = in_service()?;
            ensure!(workers.len() == 2 * size - 1, "the group has {} workers", workers.len());
            Ok(workers)
        })?;
        autoscaler.scale_up(1)?;
        let left = in_service()?;

        roll.join().unwrap()?;
        ensure!(left.starts_with(&grown[..size]), "of the serving workers in {grown:?}, only {left:?} were left");
        Ok(())
    })
}

fn a_roll_evicts_each_pod_once(account: &Account, pods: usize) -> Result<()> {
    let earlier_evictions = count_evictions(account)?;
    roll(account, "25%")?;
    wait_for_pods(account, pods)?;
    let evictions = count_evictions(account)? - earlier_evictions;

    // The scheduler only prefers the new workers, and samples the Nodes of a large cluster.
    println!("{evictions} evictions for {pods} Pods");
    ensure!((pods..=pods + pods / 10).contains(&evictions), "more than a tenth of the Pods were evicted twice");
    Ok(())
}

fn count_evictions(account: &Account) -> Result<usize> {
    let metrics = account.kubectl(&["get", "--raw=/metrics"])?;
    let mut accepted = metrics.lines().filter(|line| line.starts_with("apiserver_request_total{code=\"201\""));
    let line = accepted.find(|line| line.contains("subresource=\"eviction\"")).context("no eviction was counted")?;
    Ok(line.rsplit(' ').next().unwrap_or_default().parse()?)
}
