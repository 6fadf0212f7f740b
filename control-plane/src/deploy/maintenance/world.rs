//! A deployed cluster as plain data.

use crate::code::Code;
use crate::deploy::operation::Snapshot;
use control_plane_aws::{Group, Interface, Launch};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;

#[derive(Clone, Debug)]
pub(crate) struct World {
    pub(crate) controllers: Vec<Controller>,
    pub(crate) agents: Vec<Group>,
    pub(crate) nodes: Result<Vec<Node>, String>,
    /// The Kubernetes version that new controllers install.
    pub(crate) target_version: String,
}

#[derive(Clone, Debug)]
pub(crate) struct Controller {
    pub(crate) zone: String,
    pub(crate) address: IpAddr,
    pub(crate) group: Group,
    pub(crate) interface: Interface,
    pub(crate) launch: Option<Launch>,
    /// Why EC2 cannot describe the instance or the interface. Then `launch` is missing, or `interface` has only its ID.
    pub(crate) lookup_failure: Option<String>,
    /// Why the group failed to launch an instance.
    pub(crate) launch_failure: Option<String>,
    /// The version of the API server, if it is ready.
    pub(crate) api: Result<String, String>,
    pub(crate) etcd: Result<Etcd, String>,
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
pub(crate) struct Node {
    pub(crate) name: String,
    pub(crate) instance: Option<String>,
    pub(crate) addresses: Vec<IpAddr>,
    pub(crate) version: String,
    pub(crate) is_ready: bool,
    /// Whether it has the role label, which `boot` sets once all components are ready.
    pub(crate) is_controller: bool,
    /// Whether `roll` or `pause` cordoned it.
    pub(crate) is_drained: bool,
}

/// A reason to wait or to stop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Problem {
    #[serde(rename = "reason")]
    pub(crate) code: Code,
    pub(crate) message: String,
    /// What to do if the problem persists.
    pub(crate) hint: String,
}

impl Problem {
    pub(crate) fn new(code: Code, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { code, message: message.into(), hint: hint.into() }
    }
}

impl From<Problem> for anyhow::Error {
    fn from(problem: Problem) -> Self {
        problem.code.error(problem.message).hint(problem.hint).into()
    }
}

impl World {
    pub(crate) fn groups(&self) -> Vec<Group> {
        self.controllers.iter().map(|controller| controller.group.clone()).collect()
    }

    /// Iterates over the Nodes, or over nothing if they could not be listed.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().flatten()
    }

    pub(crate) fn node_of(&self, controller: &Controller) -> Option<&Node> {
        let instance = controller.instance()?;
        self.nodes().find(|node| node.instance.as_deref() == Some(instance))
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
    pub(crate) fn instance(&self) -> Option<&str> {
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
