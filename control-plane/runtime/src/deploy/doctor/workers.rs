//! Checks of the stack's node groups, their workers and the load balancer.

use super::account::REVERT;
use super::check::{Skipped, require};
use crate::deploy::deployed::Target;
use crate::deploy::maintenance::{Problem, World, health, summarize};
use crate::deploy::operation::Record;
use anyhow::{Result, ensure};
use control_plane_stack::WORKER_TERMINATION_HOOK;
use std::collections::BTreeSet;

const NO_NODE_GROUPS: Skipped = Skipped("the cluster has no node groups");

/// Checks that the deployed node groups match the cluster file, can scale, have their termination hook, and run no
/// outdated workers. Fails at the first problem. Without node groups, the error marks the check as skipped.
pub(super) async fn node_groups(target: &Target, world: &World, record: &Record) -> Result<()> {
    let in_file: BTreeSet<&String> = target.cluster.node_groups.iter().map(|one| &one.name).collect();
    let deployed: BTreeSet<&String> = world.node_groups.iter().map(|one| &one.name).collect();
    let message = format!("`node_groups` has {in_file:?} in the cluster file, but {deployed:?} in AWS");
    require(in_file == deployed, message, "review `control-plane plan`, then run `control-plane up`")?;
    ensure!(!deployed.is_empty(), NO_NODE_GROUPS);

    // `pause` and `roll` change the size limits while they run.
    let limits_may_differ = record.pause.is_some() || record.roll.is_some();
    for wanted in &target.cluster.node_groups {
        let Some(node_group) = world.node_groups.iter().find(|one| one.name == wanted.name) else { continue };
        let group = world.group_of(node_group)?;
        // Fails if the Launch or Terminate process is suspended.
        health::scaling(group)?;

        let name = &group.name;
        let size = group.size;
        let min = wanted.min_size.into();
        let max = wanted.max_size.into();
        let limits_match = (size.min, size.max) == (min, max);
        require(
            limits_may_differ || limits_match,
            format!("group {name} has size {size}, but the cluster file has min {min}, max {max}"),
            "run `control-plane up`; if that changes nothing, the group was resized by hand",
        )?;

        let has_hook = target.aws.lifecycle_hooks(name).await?.iter().any(|hook| hook == WORKER_TERMINATION_HOOK);
        require(has_hook, format!("group {name} lacks the lifecycle hook {WORKER_TERMINATION_HOOK}"), REVERT)?;
    }

    let outdated: Vec<String> = world.workers().filter(|one| one.is_outdated).map(|one| one.to_string()).collect();
    let message = format!("these workers run an outdated launch template version: {}", summarize(&outdated));
    require(outdated.is_empty(), message, "run `control-plane roll`")
}

/// Checks that every instance of a node group that has had time to boot is a Ready Node.
pub(super) fn nodes(world: &World) -> Result<()> {
    ensure!(!world.node_groups.is_empty(), NO_NODE_GROUPS);
    ensure!(world.nodes.is_ok(), Skipped("the Nodes could not be listed"));
    let not_ready = health::booted_workers(world).filter_map(|worker| health::worker_node(&worker).err());
    require_none(health::launch_failures(world).chain(not_ready))?;
    ensure!(world.workers().all(|worker| worker.ready_node().is_some()), Skipped("some workers are still booting"));
    Ok(())
}

pub(super) fn targets(world: &World) -> Result<()> {
    let targets = health::targets(world)?.ok_or(Skipped("the cluster has no load balancer"))?;
    ensure!(world.node_groups.iter().any(|one| one.runs_traefik), Skipped("no node group runs Traefik"));
    require_none(health::booted_workers(world).filter_map(|worker| health::target(world, &worker).err()))?;
    ensure!(world.booting_workers.is_empty(), Skipped("some workers are still booting"));
    require(
        targets.values().any(|state| state == "healthy"),
        "the load balancer has no healthy target, so every request fails".into(),
        "set `min_size` of a node group to at least 1, and run `control-plane up`",
    )
}

/// Fails with the first few problems, and the first one's hint.
fn require_none(problems: impl Iterator<Item = Problem>) -> Result<()> {
    let problems: Vec<Problem> = problems.collect();
    let messages: Vec<String> = problems.iter().map(|problem| problem.message.clone()).collect();
    problems.into_iter().next().map_or(Ok(()), |first| Err(Problem { message: summarize(&messages), ..first }.into()))
}
