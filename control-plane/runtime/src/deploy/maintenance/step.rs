//! The planners' output.

use super::world::{Node, Problem, World};
use crate::deploy::operation::Record;
use control_plane_aws::Size;
use std::fmt;
use std::net::IpAddr;

/// The next step, or the reason to wait.
pub(super) type Plan = Result<Step, Problem>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Apply(Action),
    /// Store the record before the actions that depend on it.
    Save(Record),
    /// Store the record once the planner has returned this step for the whole soak time.
    Soak(Record),
    /// Store the record and succeed without planning again.
    Finish(Record),
    /// Stop, because waiting cannot help.
    Refuse(Problem),
    /// Store the record, then stop.
    Abort(Record, Problem),
}

impl Step {
    /// Whether the next step may be planned from this step's observation, which is reused at most once. That halves the
    /// requests to Auto Scaling while a batch of workers is terminated, which would otherwise be throttled.
    pub(super) fn keeps_observation(&self, world: &World, is_reused: bool) -> bool {
        // A worker that is not Ready is terminated without a drain, but it could become Ready while the record is saved.
        let all_are_ready = world.workers().all(|worker| worker.ready_node().is_some());

        matches!(self, Self::Save(_)) && all_are_ready && !is_reused
    }
}

/// A change to AWS, Kubernetes or e2d. Each is safe to repeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Drain { nodes: Vec<String>, removal: Removal },
    Uncordon(Vec<String>),
    Taint(Vec<String>),
    Exclude(Vec<String>),
    DeleteNodes(Vec<String>),
    Terminate(String),
    SetCapacity { group: String, desired: i32 },
    CancelLaunches { group: String, size: Size, cause: String },
    Resize { group: String, size: Size },
    Protect { group: String, instances: Vec<String> },
    Unprotect { group: String, instances: Vec<String> },
    CompleteHooks { group: String, instances: Vec<String> },
    ReleaseNodeGroups,
    RegisterTarget { target_group: String, address: IpAddr },
    DeregisterTarget { target_group: String, address: IpAddr },
    PauseEtcd { through: IpAddr, force: bool, dry_run: bool },
    ResumeEtcd { through: IpAddr },
}

/// How a drain removes Pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Removal {
    /// Respect disruption budgets, and fail if a Pod stays.
    Evict,
    /// Bypass disruption budgets, and continue if a Pod stays.
    Delete,
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Drain { nodes, .. } => write!(f, "draining Node {}", summarize(nodes)),
            Self::Uncordon(nodes) => write!(f, "uncordoning Node {}", summarize(nodes)),
            Self::Taint(nodes) => write!(f, "tainting outdated Node {}", summarize(nodes)),
            Self::Exclude(nodes) => write!(f, "removing Node {} from the load balancers of Services", summarize(nodes)),
            Self::DeleteNodes(nodes) => write!(f, "deleting Node {}", summarize(nodes)),
            Self::Terminate(instance) => write!(f, "terminating {instance}"),
            Self::SetCapacity { group, desired } => write!(f, "scaling {group} to {desired}"),
            Self::CancelLaunches { group, size: Size { desired, .. }, cause } => {
                write!(f, "continuing with the {desired} workers that {group} could launch: {cause}")
            }
            Self::Resize { group, size } => write!(f, "scaling {group} to {size}"),
            Self::Protect { instances, .. } => write!(f, "protecting {} from scale-in", summarize(instances)),
            Self::Unprotect { instances, .. } => {
                write!(f, "removing scale-in protection from {}", summarize(instances))
            }
            Self::CompleteHooks { instances, .. } => {
                write!(f, "completing the termination hook of {}", summarize(instances))
            }
            Self::ReleaseNodeGroups => f.write_str("updating the node groups to their new launch template versions"),
            Self::RegisterTarget { address, .. } => write!(f, "registering {address} with the API load balancer"),
            Self::DeregisterTarget { address, .. } => write!(f, "deregistering {address} from the API load balancer"),
            Self::PauseEtcd { dry_run: true, .. } => f.write_str("checking that etcd can be paused"),
            Self::PauseEtcd { .. } => f.write_str("pausing etcd"),
            Self::ResumeEtcd { .. } => f.write_str("resuming etcd"),
        }
    }
}

impl Action {
    /// Returns whether the action has already been applied for the same machine. Each replacement resizes and
    /// protects a group in the same way, so what came before the last termination does not count.
    pub(super) fn repeats(&self, applied: &[Self]) -> bool {
        let last_termination = applied.iter().rposition(|action| matches!(action, Self::Terminate(_)));
        let is_resize = matches!(self, Self::Resize { .. } | Self::SetCapacity { .. } | Self::CancelLaunches { .. });
        let is_protection = matches!(self, Self::Protect { .. } | Self::Unprotect { .. });

        let start = last_termination.filter(|_| is_resize || is_protection).unwrap_or_default();
        applied[start..].contains(self)
    }

    pub(super) fn drain(node: &Node, removal: Removal) -> Self {
        Self::Drain { nodes: vec![node.name.clone()], removal }
    }
}

/// Joins the first few items and counts the rest.
pub(crate) fn summarize(items: &[String]) -> String {
    abridge(items, 3)
}

/// Like [`summarize`], for items that are too long to share a line.
pub(super) fn first_and_count(items: &[String]) -> String {
    abridge(items, 1)
}

fn abridge(items: &[String], shown: usize) -> String {
    match items.split_at_checked(shown) {
        Some((first, rest)) if !rest.is_empty() => format!("{} and {} more", first.join(", "), rest.len()),
        _ => items.join(", "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_replacement_resizes_the_group_anew() {
        let grow = Action::SetCapacity { group: "web".into(), desired: 4 };
        let applied = [grow.clone(), Action::Terminate("i-1".into()), Action::Terminate("i-2".into())];

        assert!(grow.repeats(&applied[..1]));
        assert!(!grow.repeats(&applied));
        assert!(applied[1].repeats(&applied));
    }
}
