//! Checks route failover and failback when the controller with etcd's leader is partitioned, and when it dies.

use super::first_boot;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{wait_for, wait_until};
use e2d_tests_cloud::Instance;
use e2d_tests_stack::{Account, SERVICE_CIDR};
use std::time::{Duration, Instant};

const TIMEOUT: Duration = Duration::from_mins(3);
/// Longer than a controller takes to count all its peers as down.
const PARTITION: Duration = Duration::from_secs(10);

pub(super) fn partition(account: &Account) -> Result<()> {
    let controllers = account.controllers()?;
    let rules = account.shell(&controllers[0], "iptables -w -t mangle -S PREROUTING")?;
    ensure!(rules.contains(&format!("-d {SERVICE_CIDR} ! -i eni+ -j CONNMARK --set-xmark 0x80/0x80")), "{rules}");
    fail_leader(account, "partitioned", |leader, wait_for_failover| {
        let blackhole = |verb: &str| {
            let mut peers = controllers.iter().filter(|peer| peer.id != leader.id);
            peers.try_for_each(|peer| {
                account.shell(leader, &format!("ip route {verb} blackhole {}", peer.address)).map(drop)
            })
        };
        let before = route_writes(account).len();
        blackhole("add")?;
        wait_for_failover()?;
        std::thread::sleep(PARTITION);
        ensure!(!route_writes(account)[before..].contains(&leader.id), "the partitioned controller took a route");
        blackhole("delete")
    })
}

pub(super) fn controller_failure(account: &Account) -> Result<()> {
    fail_leader(account, "dead", |leader, wait_for_failover| {
        account.cloud.configure(|conditions| conditions.denied_action = Some("s3:GetObject".into()));
        account.cloud.kill(std::slice::from_ref(leader))?;
        wait_for_failover()?;
        first_boot::replacement_retries(account, leader)
    })
}

/// `fault` breaks the controller, calls its second argument, and repairs the controller.
fn fail_leader(
    account: &Account,
    state: &str,
    fault: impl FnOnce(&Instance, &dyn Fn() -> Result<()>) -> Result<()>,
) -> Result<()> {
    let initial_targets = wait_for_zone_local_routes(account)?;
    let leader = wait_for(TIMEOUT, "an etcd leader", || {
        let script = "curl -sS http://127.0.0.1:7982/metrics | grep '^e2d_role.*leader.* 1'";
        account.controllers()?.into_iter().find(|node| account.shell(node, script).is_ok()).context("none")
    })?;
    let held = |targets: &[String]| targets.iter().filter(|target| Some(target.as_str()) == leader.interface()).count();
    let (before, started) = (route_writes(account).len(), Instant::now());
    fault(&leader, &|| {
        wait_until(TIMEOUT, "the routes to fail over", || Ok(held(&targets(account)?) == 0))?;
        println!("routes left the {state} etcd leader after {:.1?} (target: 15s)", started.elapsed());
        Ok(())
    })?;
    wait_for_zone_local_routes(account)?;
    let writes = &route_writes(account)[before..];
    ensure!(writes.len() == 2 * held(&initial_targets), "each route must move once and return once: {writes:?}");
    Ok(())
}

/// Waits until each zone routes to its own controller, and returns the targets. Zones without a controller use the
/// first one.
fn wait_for_zone_local_routes(account: &Account) -> Result<Vec<String>> {
    wait_for(TIMEOUT, "each zone to route to its own controller", || {
        let (controllers, targets) = (account.controllers()?, targets(account)?);
        for (zone, target) in targets.iter().enumerate() {
            let expected = controllers.get(zone).or(controllers.first()).and_then(Instance::interface);
            ensure!(expected == Some(target), "the targets are {targets:?}");
        }
        Ok(targets)
    })
}

/// Returns the target of the Service CIDR route in each zone's route table.
fn targets(account: &Account) -> Result<Vec<String>> {
    let response = account.cloud.call("ec2:DescribeRouteTables", &[])?;
    let target = |id: &str| {
        let table = response.list("routeTableSet").iter().find(|table| table.text("routeTableId") == id)?;
        let route = table.list("routeSet").iter().find(|route| route.text("destinationCidrBlock") == SERVICE_CIDR)?;
        Some(route.text("networkInterfaceId").to_owned())
    };
    account.route_tables.iter().map(|id| target(id).with_context(|| format!("{id} has no Service route"))).collect()
}

/// Returns the ID of the calling instance for each `ReplaceRoute` so far.
fn route_writes(account: &Account) -> Vec<String> {
    let calls = account.cloud.calls().into_iter();
    calls.filter(|call| call.action == "ec2:ReplaceRoute").filter_map(|call| call.instance).collect()
}
