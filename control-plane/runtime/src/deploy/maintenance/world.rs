//! A deployed cluster as plain data.

use super::api_targets::ApiTargets;
use crate::code::Code;
use crate::deploy::operation::Snapshot;
use crate::deploy::service_balancers::ServiceTargets;
use control_plane_aws::{Group, GroupInstance, Interface, Launch};
use control_plane_stack::MaxSurge;
use jiff::Timestamp;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;

#[derive(Clone, Debug)]
pub struct World {
    pub controllers: Vec<Controller>,
    /// The Auto Scaling groups of all workers, in the stack or not.
    pub agents: Vec<Group>,
    pub node_groups: Vec<NodeGroup>,
    /// Workers that are not ready, but were launched so recently that this is normal.
    pub(crate) booting_workers: BTreeSet<String>,
    /// The state of the load balancer's targets, by instance. `None` without a load balancer.
    pub(crate) targets: Option<Result<BTreeMap<String, String>, String>>,
    /// `None` if the API has no load balancer.
    pub(crate) api_targets: Option<Result<ApiTargets, String>>,
    /// The target groups of Services. Only a roll reads them.
    pub(crate) service_targets: Result<Vec<ServiceTargets>, String>,
    pub(crate) nodes: Result<Vec<Node>, String>,
    /// The Kubernetes version that new controllers install.
    pub target_version: String,
}

#[derive(Clone, Debug)]
pub struct Controller {
    pub zone: String,
    pub(crate) address: IpAddr,
    pub group: Group,
    pub(crate) interface: Interface,
    pub(crate) launch: Option<Launch>,
    /// Whether the instance was launched so recently that it may still be booting.
    pub(crate) is_new: bool,
    /// Why EC2 cannot describe the instance or the interface. Then `launch` is missing, or `interface` has only its ID.
    pub(crate) lookup_failure: Option<String>,
    /// Why the group failed to launch an instance.
    pub(crate) launch_failure: Option<String>,
    /// The version of the API server, if it is ready.
    pub api: Result<String, String>,
    pub(crate) etcd: Result<Etcd, String>,
}

/// What the stack declares about one of its node groups.
#[derive(Clone, Debug, Default)]
pub struct NodeGroup {
    /// The name in the cluster file.
    pub name: String,
    /// The name of the Auto Scaling group.
    pub group: String,
    pub(crate) template_version: String,
    /// The maximum size in the template.
    pub(crate) max_size: Option<i32>,
    /// From the cluster file, not the stack.
    pub(crate) max_surge: Option<MaxSurge>,
    /// Whether `up` last ran during a pause, and so has not applied the size limits of the cluster file.
    pub has_paused_limits: bool,
    /// Whether its workers run Traefik, without which they never pass the load balancer's health check.
    pub(crate) runs_traefik: bool,
    /// Whether `up` has kept the group on its old launch template version until the controllers are upgraded.
    pub is_held: bool,
    /// Why the group failed to launch an instance.
    pub(crate) launch_failure: Option<String>,
}

/// An instance of a node group that is starting or in service.
#[derive(Clone, Copy, Debug)]
pub struct Worker<'a> {
    pub node_group: &'a NodeGroup,
    pub instance: &'a GroupInstance,
    pub node: Option<&'a Node>,
    /// Whether it predates the configuration of the last `up`.
    pub is_outdated: bool,
}

/// The status of one e2d node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Etcd {
    pub(crate) state: EtcdState,
    pub(crate) lineage: String,
    pub(crate) is_leader: bool,
    /// e2d's reason code and message, unless it is healthy.
    pub(crate) condition: Option<(String, String)>,
    /// Why the backups are not current and verified. Only the leader knows.
    pub(crate) backup_problem: Option<String>,
    /// The reason for an operator's hold.
    pub(crate) hold: Option<String>,
    /// The version of e2d.
    pub(crate) version: String,
    /// The commit of e2d; empty before 0.2.0.
    pub(crate) commit: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum EtcdState {
    /// Starting, joining, restoring or failing.
    #[default]
    NotServing,
    /// A voter that serves clients.
    Serving,
    Pausing,
    Paused(Snapshot),
}

/// A Kubernetes Node.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent properties of a Node")]
pub struct Node {
    pub(crate) name: String,
    pub(crate) instance: Option<String>,
    pub(crate) zone: Option<String>,
    pub(crate) addresses: Vec<IpAddr>,
    pub version: String,
    pub(crate) is_ready: bool,
    /// Whether it has the role label, which `boot` sets once all components are ready.
    pub(crate) is_controller: bool,
    /// Whether a persistent volume is attached.
    pub(crate) has_volumes: bool,
    pub(crate) is_cordoned: bool,
    /// Whether `roll` or `pause` cordoned it.
    pub(crate) is_drained: bool,
    /// Whether `roll` has tainted it, so that the scheduler prefers other Nodes.
    pub(crate) is_tainted: bool,
    /// Whether `roll` has taken it out of the load balancers of Services.
    pub(crate) is_excluded: bool,
    /// Whether anyone has.
    pub(crate) has_exclusion_label: bool,
    pub(crate) created_at: Option<Timestamp>,
    /// Identifies the secrets that a controller has booted with. Earlier releases don't report it.
    pub(crate) secrets_digest: Option<String>,
}

/// A reason to wait or to stop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    #[serde(rename = "reason")]
    pub(crate) code: Code,
    pub(crate) message: String,
    /// What to do if the problem persists.
    pub(crate) hint: String,
    /// The code to fail with. It differs from `code` for a normal state, such as booting.
    #[serde(skip)]
    pub failure: Code,
    /// One message for each machine, if the wait is for several.
    #[serde(skip)]
    pub(crate) machines: Vec<String>,
}

impl Problem {
    pub(crate) fn new(code: Code, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { code, message: message.into(), hint: hint.into(), failure: code, machines: Vec::new() }
    }

    /// Fails with the first problem, preferring any other to `ControllerBooting`. `machines` lists all, if several.
    pub(super) fn of_machines(problems: impl IntoIterator<Item = Self>) -> Result<(), Self> {
        let problems: Vec<Self> = problems.into_iter().collect();
        let machines = problems.iter().filter(|_| problems.len() > 1).map(|one| one.message.clone()).collect();
        let first = problems.into_iter().min_by_key(|problem| problem.code == Code::ControllerBooting);
        first.map_or(Ok(()), |first| Err(Self { machines, ..first }))
    }
}

impl From<Problem> for anyhow::Error {
    fn from(problem: Problem) -> Self {
        problem.failure.error(problem.message).hint(problem.hint).into()
    }
}

impl World {
    pub fn groups(&self) -> Vec<Group> {
        self.controllers.iter().map(|controller| controller.group.clone()).collect()
    }

    /// Iterates over the Nodes, or over nothing if they could not be listed.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().flatten()
    }

    pub(crate) fn node_of(&self, controller: &Controller) -> Option<&Node> {
        self.node_on(controller.instance()?)
    }

    pub(super) fn node_on(&self, instance: &str) -> Option<&Node> {
        self.nodes().find(|node| node.instance.as_deref() == Some(instance))
    }

    /// Finds the Auto Scaling group of a node group.
    pub(crate) fn group_of(&self, node_group: &NodeGroup) -> Result<&Group, Problem> {
        self.agents.iter().find(|group| group.name == node_group.group).ok_or_else(|| {
            let message = format!("group {} of node group {} does not exist", node_group.group, node_group.name);
            let hint = "remove the node group from the cluster file, run `control-plane up`, and add it again";
            Problem::new(Code::StackResourceMissing, message, hint)
        })
    }

    /// Returns whether a node group belongs to the stack.
    pub fn is_node_group(&self, group: &Group) -> bool {
        self.node_groups.iter().any(|node_group| node_group.group == group.name)
    }

    pub fn workers_of<'a>(&'a self, node_group: &'a NodeGroup) -> Vec<Worker<'a>> {
        let Ok(group) = self.group_of(node_group) else { return Vec::new() };
        let counts = |one: &&GroupInstance| one.lifecycle == "InService" || one.lifecycle.starts_with("Pending");
        let worker = |instance: &'a GroupInstance| Worker {
            node_group,
            instance,
            node: self.node_on(&instance.id),
            is_outdated: node_group.is_held || instance.template_version != group.template_version,
        };
        group.instances.iter().filter(counts).map(worker).collect()
    }

    /// Iterates over the workers of all node groups.
    pub(crate) fn workers(&self) -> impl Iterator<Item = Worker<'_>> {
        self.node_groups.iter().flat_map(|node_group| self.workers_of(node_group))
    }

    /// Lists the Nodes of former controllers, whose address now belongs to another instance.
    pub(super) fn replaced_nodes(&self) -> Vec<String> {
        let succeeds = |controller: &Controller, node: &Node| {
            node.addresses.contains(&controller.address)
                && controller.instance().zip(node.instance.as_deref()).is_some_and(|(current, own)| current != own)
        };
        let replaced = self.nodes().filter(|node| self.controllers.iter().any(|controller| succeeds(controller, node)));
        replaced.map(|node| node.name.clone()).collect()
    }

    /// Returns the versions of the ready API servers, by zone.
    pub(crate) fn api_versions(&self) -> BTreeMap<String, String> {
        let version = |controller: &Controller| Some((controller.zone.clone(), controller.api.clone().ok()?));
        self.controllers.iter().filter_map(version).collect()
    }

    /// Finds a controller whose etcd is in `state`.
    pub(super) fn find(&self, state: &EtcdState) -> Option<&Controller> {
        self.controllers.iter().find(|controller| controller.state() == state)
    }

    pub(crate) fn is_scaled_to_zero(&self) -> bool {
        self.controllers.iter().all(|controller| controller.group.size.desired == 0)
    }
}

impl Controller {
    /// Returns the ID of the instance, unless it is terminating.
    pub fn instance(&self) -> Option<&str> {
        self.group.active().map(|instance| instance.id.as_str())
    }

    pub(crate) fn state(&self) -> &EtcdState {
        self.etcd.as_ref().map_or(&EtcdState::NotServing, |etcd| &etcd.state)
    }

    pub(crate) fn is_serving(&self) -> bool {
        self.api.is_ok() && *self.state() == EtcdState::Serving
    }
}

impl fmt::Display for Controller {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in {}", self.instance().unwrap_or("the controller"), self.zone)
    }
}

impl<'a> Worker<'a> {
    pub(super) fn zone(&self) -> Option<&'a String> {
        self.node?.zone.as_ref()
    }

    pub(crate) fn ready_node(&self) -> Option<&'a Node> {
        self.node.filter(|node| node.is_ready)
    }
}

impl fmt::Display for Worker<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in node group {}", self.instance.id, self.node_group.name)
    }
}
