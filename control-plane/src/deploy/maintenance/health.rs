//! Health checks shared by the planners, `status` and `doctor`. Pure. A missing observation fails its check.

use super::world::{Controller, Etcd, EtcdState, Problem, World};
use crate::code::Code;
use control_plane_aws::Group;

/// e2d's reason codes for another member being down.
const PEER_DOWN: [&str; 4] = ["MemberUnreachable", "MemberUnhealthy", "MemberUnsupervised", "MembersMissing"];

/// Checks that a controller is a serving voter with a ready API server and Node.
pub(crate) fn controller(world: &World, controller: &Controller) -> Result<(), Problem> {
    voter(controller)?;
    let node = world.node_of(controller);
    let cause = match (&controller.api, &world.nodes, node) {
        (Err(error), ..) => format!("the API server is not ready: {error}"),
        (_, Err(error), _) => format!("cannot list Nodes: {error}"),
        (.., None) => "the kubelet has not registered its Node".to_owned(),
        (.., Some(node)) if !node.is_controller => "`control-plane boot` has not finished".to_owned(),
        (.., Some(node)) if !node.is_ready => format!("Node {} is not Ready", node.name),
        _ => return Ok(()),
    };
    Err(not_ready(controller, &cause))
}

/// Checks that a controller's etcd is a serving voter.
pub(super) fn voter(controller: &Controller) -> Result<(), Problem> {
    if controller.instance().is_none() {
        return Err(no_instance(controller));
    }
    match &controller.etcd {
        Ok(etcd) if etcd.state == EtcdState::Serving => Ok(()),
        Ok(Etcd { condition: Some((reason, message)), .. }) => {
            Err(not_ready(controller, &format!("etcd is not serving: {reason}: {message}")))
        }
        Ok(_) => Err(not_ready(controller, "etcd is not a voting member yet")),
        Err(error) => Err(not_ready(controller, error)),
    }
}

fn not_ready(controller: &Controller, cause: &str) -> Problem {
    let instance = controller.instance().unwrap_or_default();
    let hint = Code::ControllerUnhealthy.step().replace("INSTANCE", instance);
    Problem::new(Code::ControllerUnhealthy, format!("{controller}: {cause}"), hint)
}

fn no_instance(controller: &Controller) -> Problem {
    let group = &controller.group.name;
    if controller.group.size.desired == 0 {
        let message = format!("group {group} has a desired capacity of 0");
        return Problem::new(Code::ControllerMissing, message, "run `control-plane resume`");
    }
    let cause = controller.launch_failure.as_ref().map(|failure| format!(": {failure}")).unwrap_or_default();
    Problem::new(
        Code::ControllerMissing,
        format!("group {group} has not launched an instance{cause}"),
        activities(group),
    )
}

pub(super) fn activities(group: &str) -> String {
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
