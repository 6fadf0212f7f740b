//! Health checks shared by the planners, `status` and `doctor`. Pure. A missing observation fails its check.

use super::world::{Controller, Etcd, EtcdState, NodeGroup, Problem, Worker, World};
use crate::code::Code;
use control_plane_aws::Group;
use std::collections::BTreeMap;

/// e2d's reason codes for another member being down.
const PEER_DOWN: [&str; 4] = ["MemberUnreachable", "MemberUnhealthy", "MemberUnsupervised", "MembersMissing"];
/// e2d's reason codes for a member without quorum, before its automatic recovery can start.
const NO_QUORUM: [&str; 2] = ["QuorumLost", "QuorumPending"];
/// e2d's reason codes for different backup settings, and for a disk that is too small for its own work. e2d reports them
/// only if nothing else is wrong.
const CURED_BY_A_ROLL: [&str; 2] = ["BackupSettingsDiffer", "InsufficientDiskSpace"];

/// Checks that a controller has an instance, a serving etcd voter, a ready API server and a Ready Node, in that order.
///
/// Returns the first problem. For a recently launched instance that is still starting, that is `ControllerBooting` with
/// the boot `stage`. Otherwise it is a failure with its `cause`.
pub(crate) fn controller(world: &World, controller: &Controller) -> Result<(), Problem> {
    let node = world.node_of(controller);
    // `control-plane boot` gives the Node its role label once all components are ready.
    let has_booted = node.is_some_and(|node| node.is_controller);
    let fail = |stage: &str, cause: &str| {
        let problem = not_ready(controller, cause);
        // After the boot, an etcd or API server problem is a failure. If both serve, a new controller still counts as
        // booting, because its Node becomes Ready only once the CNI runs.
        let is_booting = controller.is_new && (!has_booted || controller.is_serving());
        Err(if is_booting { booting(problem, format!("{controller} is booting: {stage}")) } else { problem })
    };

    if controller.instance().is_none() {
        return Err(no_instance(controller));
    }
    if let Some(cause) = etcd_problem(controller) {
        let stage = if controller.etcd.is_ok() { cause.as_str() } else { "waiting for e2d to respond" };
        return fail(stage, &cause);
    }

    let (stage, cause) = match (&controller.api, &world.nodes, node) {
        (Err(error), ..) => ("waiting for the API server", format!("the API server is not ready: {error}")),
        (_, Err(error), _) => ("waiting for the API server", format!("cannot list Nodes: {error}")),
        (.., None) => ("waiting for its Node to register", "the kubelet has not registered its Node".to_owned()),
        _ if !has_booted => ("waiting for its components", "`control-plane boot` has not finished".to_owned()),
        (.., Some(node)) if !node.is_ready => {
            ("waiting for its Node to be Ready", format!("Node {} is not Ready", node.name))
        }
        _ => return Ok(()),
    };
    fail(stage, &cause)
}

/// Checks that a controller's etcd is a serving voter.
pub(super) fn voter(controller: &Controller) -> Result<(), Problem> {
    if controller.instance().is_none() {
        return Err(no_instance(controller));
    }
    etcd_problem(controller).map_or(Ok(()), |cause| Err(not_ready(controller, &cause)))
}

fn etcd_problem(controller: &Controller) -> Option<String> {
    match &controller.etcd {
        Ok(etcd) if etcd.state == EtcdState::Serving => None,
        Ok(Etcd { condition: Some((reason, message)), .. }) => {
            Some(format!("etcd is not serving: {reason}: {message}"))
        }
        Ok(_) => Some("etcd is not a voting member yet".into()),
        Err(error) => Some(error.clone()),
    }
}

fn not_ready(controller: &Controller, cause: &str) -> Problem {
    let instance = controller.instance().unwrap_or_default();
    let hint = Code::ControllerUnhealthy.step().replace("INSTANCE", instance);
    Problem::new(Code::ControllerUnhealthy, format!("{controller}: {cause}"), hint)
}

/// Reports a problem as a stage of a normal boot. A command that gives up on it still fails with the problem's code.
fn booting(problem: Problem, message: String) -> Problem {
    Problem { code: Code::ControllerBooting, message, ..problem }
}

fn no_instance(controller: &Controller) -> Problem {
    let group = &controller.group.name;
    if controller.group.size.desired == 0 {
        let message = format!("group {group} has a desired capacity of 0");
        return Problem::new(Code::ControllerMissing, message, "run `control-plane resume`");
    }
    let cause = controller.launch_failure.as_ref().map_or_default(|failure| format!(": {failure}"));
    let message = format!("group {group} has not launched an instance{cause}");
    let problem = Problem::new(Code::ControllerMissing, message, activities(group));
    let is_launching = cause.is_empty() && controller.group.instances.is_empty() && scaling(&controller.group).is_ok();
    if is_launching { booting(problem, format!("waiting for group {group} to launch an instance")) } else { problem }
}

/// Checks that no surviving etcd member has lost its quorum, and otherwise reports what its recovery is waiting for.
pub(crate) fn quorum(world: &World) -> Result<(), Problem> {
    let all = &world.controllers;
    if all.iter().any(|controller| *controller.state() != EtcdState::NotServing) {
        return Ok(());
    }
    let lost = all.iter().filter(|controller| controller.etcd.is_err() || controller.is_new).count();
    let survivor = all.iter().find_map(|controller| {
        let (reason, message) = controller.etcd.as_ref().ok()?.condition.as_ref()?;
        // The later stages of a recovery have the same reason codes as a bootstrap or a restore.
        let has_lost_quorum = ["QuorumLost", "RecoveryScheduled"].contains(&reason.as_str())
            || (!controller.is_new && lost > all.len() / 2);
        has_lost_quorum.then_some((controller, reason, message))
    });
    let Some((survivor, reason, message)) = survivor else { return Ok(()) };
    let wait = if NO_QUORUM.contains(&reason.as_str()) {
        "is waiting for the missing members to return, or for EC2 to report their instances as terminated".to_owned()
    } else {
        format!("reports {reason}: {message}")
    };
    let hint = "terminate any controller that will not return, and e2d recovers automatically; for details, run \
                `e2d status` on that surviving controller";
    Err(Problem::new(Code::QuorumLost, format!("etcd has lost quorum; the recovery on {survivor} {wait}"), hint))
}

/// Checks that a worker has a Ready Node, and that the load balancer, if any, sends it requests.
pub(crate) fn worker(world: &World, worker: &Worker<'_>) -> Result<(), Problem> {
    worker_node(worker).and_then(|()| target(world, worker))
}

pub(crate) fn worker_node(worker: &Worker<'_>) -> Result<(), Problem> {
    let (message, hint) = match worker.node {
        Some(node) if node.is_ready => return Ok(()),
        Some(node) => (
            format!("the Node of {worker} is not Ready"),
            format!("see `kubectl describe node {}` and `control-plane addons status`", node.name),
        ),
        None => (
            format!("{worker} has not registered its Node"),
            format!(
                "read the boot log: `aws ec2 get-console-output --latest --output text --instance-id {}`",
                worker.instance.id
            ),
        ),
    };
    Err(Problem::new(Code::WorkerNotReady, message, hint))
}

/// Checks that the load balancer, if any, considers a worker that runs Traefik healthy.
pub(crate) fn target(world: &World, worker: &Worker<'_>) -> Result<(), Problem> {
    let Some(targets) = targets(world)?.filter(|_| worker.node_group.runs_traefik) else { return Ok(()) };
    let state = targets.get(&worker.instance.id).map_or("not registered", String::as_str);
    if state == "healthy" {
        return Ok(());
    }
    let hint = "check Traefik on that worker: `kubectl get pods -n kube-system -l k8s-app=traefik -o wide`";
    Err(Problem::new(Code::TargetUnhealthy, format!("the load balancer's target {worker} is {state}"), hint))
}

/// Returns the state of the load balancer's targets by instance, or `None` if the cluster has no load balancer.
pub(crate) fn targets(world: &World) -> Result<Option<&BTreeMap<String, String>>, Problem> {
    world.targets.as_ref().map(Result::as_ref).transpose().map_err(|error| {
        let message = format!("cannot read the health of the load balancer's targets: {error}");
        Problem::new(Code::AwsRequestFailed, message, "fix the reported cause, then run the command again")
    })
}

/// Checks that a node group has launched its desired capacity.
pub(crate) fn capacity(world: &World, node_group: &NodeGroup) -> Result<(), Problem> {
    launched(node_group, world.workers_of(node_group).len(), world.group_of(node_group)?.size.desired)
}

/// Checks that the `count` of a node group's workers is at least `wanted`.
pub(super) fn launched(node_group: &NodeGroup, count: usize, wanted: i32) -> Result<(), Problem> {
    if count >= usize::try_from(wanted).unwrap_or_default() {
        return Ok(());
    }
    let cause = node_group.launch_failure.as_ref().map_or_default(|failure| format!(": {failure}"));
    let message = format!("node group {} has launched {count} of {wanted} workers{cause}", node_group.name);
    Err(Problem::new(Code::WorkerNotReady, message, activities(&node_group.group)))
}

/// Lists the node groups that cannot launch their workers. A launch that is only pending is normal.
pub(crate) fn launch_failures(world: &World) -> impl Iterator<Item = Problem> {
    let failing = world.node_groups.iter().filter(|one| one.launch_failure.is_some() || world.group_of(one).is_err());
    failing.filter_map(|node_group| capacity(world, node_group).err())
}

/// Iterates over the workers that have had time to become ready. Yields nothing if the Nodes could not be listed.
pub(crate) fn booted_workers(world: &World) -> impl Iterator<Item = Worker<'_>> {
    world.workers().filter(|worker| world.nodes.is_ok() && !world.booting_workers.contains(&worker.instance.id))
}

pub(crate) fn activities(group: &str) -> String {
    Code::ControllerMissing.step().replace("GROUP", group)
}

/// Checks that EC2 has described a controller's instance and interface.
pub(crate) fn ec2(controller: &Controller) -> Result<(), Problem> {
    let Some(cause) = &controller.lookup_failure else { return Ok(()) };
    let hint = format!("check the AWS Health Dashboard for an outage in {}", controller.zone);
    Err(Problem::new(Code::AwsUnreachable, format!("EC2 cannot describe {controller}: {cause}"), hint))
}

/// Checks that e2d reports no problem, other than a failed peer if that is expected.
pub(crate) fn e2d(controller: &Controller, expect_peer_down: bool) -> Result<(), Problem> {
    let cause = match &controller.etcd {
        Err(error) => error.clone(),
        Ok(Etcd { hold: Some(reason), .. }) => format!("HoldActive: {reason}"),
        Ok(Etcd { condition: Some((reason, _)), .. }) if expect_peer_down && PEER_DOWN.contains(&reason.as_str()) => {
            return Ok(());
        }
        // Only finishing the roll gives all members the same settings, or a larger volume.
        Ok(Etcd { condition: Some((reason, _)), .. }) if CURED_BY_A_ROLL.contains(&reason.as_str()) => return Ok(()),
        Ok(Etcd { condition: Some((reason, message)), .. }) => format!("{reason}: {message}"),
        Ok(_) => return Ok(()),
    };
    Err(Problem::new(Code::EtcdDegraded, format!("{controller}: {cause}"), Code::EtcdDegraded.step()))
}

/// Checks that a verified snapshot and its deltas are close to the current revision.
pub(crate) fn backups(world: &World) -> Result<(), Problem> {
    let leader = world.controllers.iter().flat_map(|controller| &controller.etcd).find(|etcd| etcd.is_leader);
    let cause = leader.map_or(Some("no etcd leader is reachable"), |leader| leader.backup_problem.as_deref());
    cause.map_or(Ok(()), |cause| Err(Problem::new(Code::BackupNotCurrent, cause, Code::BackupNotCurrent.step())))
}

/// Checks the backups and every controller, except one that is known to have failed.
pub(crate) fn cluster(world: &World, failed: Option<&Controller>) -> Result<(), Problem> {
    let others = || world.controllers.iter().filter(|other| failed.is_none_or(|failed| failed.zone != other.zone));
    others().try_for_each(|other| controller(world, other))?;
    others().try_for_each(|other| e2d(other, failed.is_some()))?;
    backups(world)
}

/// Checks that a group can launch and terminate instances.
pub(crate) fn scaling(group: &Group) -> Result<(), Problem> {
    let Some(process) = group.suspended.iter().find(|process| ["Launch", "Terminate"].contains(&process.as_str()))
    else {
        return Ok(());
    };
    let name = &group.name;
    let hint = Code::ScalingSuspended.step().replace("PROCESS", process).replace("GROUP", name);
    Err(Problem::new(Code::ScalingSuspended, format!("the {process} process of group {name} is suspended"), hint))
}
