//! The report of `control-plane status`. Pure.

mod features;

use crate::code::Code;
use crate::deploy::disks::{self, ReleasedDisk};
use crate::deploy::maintenance::{Controller, EtcdState, Problem, World, api_targets, health, sizes_to_restore};
use crate::deploy::operation::{Activity, Holder, Phase, Record, Snapshot};
use crate::deploy::rotation::RotationStatus;
use control_plane_aws::Size;
use control_plane_stack::FeatureOutputs;
use e2d_terminal::output::Table;
use e2d_terminal::version;
use features::FeatureStatus;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;

/// Field names are a stable interface.
#[derive(Debug, Serialize)]
pub struct Status {
    #[serde(flatten)]
    summary: Summary,
    /// The version and commit of this binary.
    version: &'static str,
    commit: &'static str,
    pub state: &'static str,
    /// Whether booting controllers are the only reason why the cluster is not healthy.
    booting: bool,
    controllers: Vec<ControllerStatus>,
    #[serde(flatten)]
    features: FeatureStatus,
    /// Groups of workers outside the stack.
    agent_groups: Vec<AgentStatus>,
    final_snapshot: Option<Snapshot>,
    pub problems: Vec<Problem>,
}

/// The fields that do not come from the controllers.
#[derive(Debug, Default, Serialize)]
pub struct Summary {
    pub cluster: String,
    pub endpoint: String,
    pub stack_status: String,
    pub locked_by: Option<Holder>,
    /// `None` if they could not be listed.
    pub released_disks: Option<Vec<ReleasedDisk>>,
    pub rotation: Option<RotationStatus>,
    #[serde(skip)]
    pub admin_ca_problems: Vec<Problem>,
    #[serde(skip)]
    pub outputs: FeatureOutputs,
}

#[derive(Debug, Serialize)]
struct ControllerStatus {
    zone: String,
    address: IpAddr,
    group: String,
    instance: Option<String>,
    booting: bool,
    etcd: &'static str,
    /// `None` unless the API server is ready.
    kubernetes_version: Option<String>,
    node_ready: Option<bool>,
    outdated: bool,
    /// `None` unless e2d responds.
    e2d_version: Option<String>,
    /// Also `None` before 0.2.0.
    e2d_commit: Option<String>,
}

#[derive(Debug, Serialize)]
struct AgentStatus {
    name: String,
    size: Size,
    instances: usize,
    size_after_resume: Option<Size>,
}

impl Status {
    /// Builds the report from the observed cluster and the `record` of any roll or pause. A paused cluster whose
    /// controllers are scaled to 0 is not checked for health.
    pub fn new(summary: Summary, world: &World, record: &Record) -> Self {
        let is_paused = record.activity(&world.groups()) == Activity::Paused;
        let is_stopped = is_paused && world.is_scaled_to_zero();
        let pause = record.pause.clone().unwrap_or_default();

        let mut problems: Vec<Problem> = unfinished(world, record).err().into_iter().collect();
        if !is_stopped {
            problems.extend(controller_problems(world));
            problems.extend(world.controllers.iter().filter_map(|one| health::ec2(one).err()));
            problems.extend(api_targets::problems(world));
            problems.extend(features::problems(world));
            problems.extend(summary.admin_ca_problems.iter().cloned());
        }

        let has_ready_api_server = !world.api_versions().is_empty();
        let state = match record.pause.as_ref().map(|pause| pause.phase) {
            Some(Phase::Draining | Phase::Stopping) => "pausing",
            Some(Phase::Resuming) => "resuming",
            _ if is_stopped => "paused",
            _ if !has_ready_api_server => "unavailable",
            _ if record.roll.is_some() => "rolling",
            _ if problems.is_empty() => "healthy",
            _ => "degraded",
        };

        let sizes_after_resume = sizes_to_restore(world, &pause);
        // Groups of workers outside the stack. `FeatureStatus` reports the stack's own.
        let external_groups =
            world.agents.iter().filter(|group| !world.is_node_group(group)).map(|group| AgentStatus {
                name: group.name.clone(),
                size: group.size,
                instances: group.instances.len(),
                size_after_resume: sizes_after_resume.get(&group.name).copied(),
            });

        Self {
            features: FeatureStatus::new(&summary.outputs, world, &sizes_after_resume),
            summary,
            version: version::NUMBER,
            commit: version::commit(),
            state,
            booting: !problems.is_empty() && problems.iter().all(|problem| problem.code == Code::ControllerBooting),
            controllers: world.controllers.iter().map(|controller| ControllerStatus::new(world, controller)).collect(),
            agent_groups: external_groups.collect(),
            final_snapshot: if is_paused { pause.snapshot } else { None },
            problems,
        }
    }
}

/// Lists the problems of the controllers and backups, without those that follow from a boot or from quorum loss.
fn controller_problems(world: &World) -> Vec<Problem> {
    let is_booting = world.controllers.iter().any(|controller| is_booting(world, controller));
    let quorum = health::quorum(world).err();
    let expects_no_leader = quorum.is_some() || (is_booting && world.api_versions().is_empty());

    let mut problems: Vec<Problem> = quorum.into_iter().collect();
    for controller in &world.controllers {
        // While one controller boots, the others are expected to report that a peer is down.
        let result = health::controller(world, controller).and_then(|()| health::e2d(controller, is_booting));
        problems.extend(result.err());
    }

    // Only the etcd leader knows the state of the backups.
    if !expects_no_leader {
        problems.extend(health::backups(world).err());
    }
    problems
}

fn is_booting(world: &World, controller: &Controller) -> bool {
    health::controller(world, controller).is_err_and(|problem| problem.code == Code::ControllerBooting)
}

/// Checks that no roll, pause or resume has steps left.
pub(crate) fn unfinished(world: &World, record: &Record) -> Result<(), Problem> {
    let (code, message, command) = match &record.pause {
        _ if record.roll.is_some() => (Code::RollUnfinished, "a roll has not finished", "roll"),
        Some(pause) if pause.phase == Phase::Resuming => (Code::ClusterPaused, "a resume has not finished", "resume"),
        Some(pause) if pause.phase != Phase::Paused => (Code::ClusterPaused, "a pause has not finished", "pause"),
        Some(pause) if !world.is_scaled_to_zero() && !sizes_to_restore(world, pause).is_empty() => {
            (Code::ClusterPaused, "the controllers were started, but the node groups are still paused", "resume")
        }
        _ => return Ok(()),
    };
    Err(Problem::new(code, message, format!("run `control-plane {command}`, unless it is running")))
}

impl ControllerStatus {
    /// Summarizes one controller for the report. `controller.etcd` is e2d's status, or an error if e2d did not reply.
    fn new(world: &World, controller: &Controller) -> Self {
        let etcd = match (&controller.etcd, controller.state()) {
            _ if controller.instance().is_none() => "stopped",
            (Err(_), _) => "unreachable",
            (Ok(etcd), _) if etcd.is_leader => "leader",
            (_, EtcdState::Serving) => "follower",
            (_, EtcdState::NotServing) => "unavailable",
            (_, EtcdState::Pausing) => "pausing",
            (_, EtcdState::Paused(_)) => "paused",
        };

        let e2d = controller.etcd.as_ref().ok();
        Self {
            zone: controller.zone.clone(),
            address: controller.address,
            group: controller.group.name.clone(),
            instance: controller.instance().map(str::to_owned),
            booting: is_booting(world, controller),
            etcd,
            kubernetes_version: controller.api.clone().ok(),
            node_ready: world.node_of(controller).map(|node| node.is_ready),
            outdated: controller.group.is_outdated(),
            e2d_version: e2d.map(|e2d| e2d.version.clone()).filter(|version| !version.is_empty()),
            e2d_commit: e2d.map(|e2d| e2d.commit.clone()).filter(|commit| !commit.is_empty()),
        }
    }

    fn e2d_release(&self) -> Option<String> {
        Some(version::describe(self.e2d_version.as_ref()?, self.e2d_commit.as_deref().unwrap_or_default()))
    }

    fn row(&self) -> [String; 7] {
        let config = self.instance.as_ref().map_or("", |_| if self.outdated { "outdated" } else { "current" });
        [
            self.zone.clone(),
            self.address.to_string(),
            self.instance.clone().unwrap_or_default(),
            if self.booting && matches!(self.etcd, "unreachable" | "unavailable") { "booting" } else { self.etcd }
                .into(),
            self.kubernetes_version.clone().unwrap_or_default(),
            self.node_ready.map_or("", |ready| if ready { "Ready" } else { "NotReady" }).into(),
            config.into(),
        ]
    }
}

impl fmt::Display for Status {
    /// Writes the text report: a header, tables of controllers and node groups, the problems, and the next command.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Summary { cluster, endpoint, stack_status, locked_by, rotation, .. } = &self.summary;
        let state = if self.booting { "booting" } else { self.state };
        writeln!(f, "Cluster:   {cluster} is {state}\nEndpoint:  {endpoint}")?;
        self.features.write_header(f)?;
        writeln!(f, "Stack:     {stack_status}")?;

        write!(f, "Version:   {}", version::describe(self.version, self.commit))?;
        let deployed: BTreeSet<String> = self.controllers.iter().filter_map(ControllerStatus::e2d_release).collect();
        if !deployed.is_empty() {
            write!(f, "; the controllers run e2d {}", deployed.into_iter().collect::<Vec<_>>().join(" and "))?;
        }
        writeln!(f)?;

        if let Some(holder) = locked_by {
            writeln!(f, "Locked by: {holder}")?;
        }
        if let Some(rotation) = rotation {
            writeln!(f, "Rotation:  {rotation}")?;
        }
        if let Some(Snapshot { id, revision, .. }) = &self.final_snapshot {
            writeln!(f, "Snapshot:  {id} (revision {revision})")?;
        }

        let mut controllers = Table::new(&["ZONE", "ADDRESS", "INSTANCE", "ETCD", "API", "NODE", "CONFIG"]);
        for controller in &self.controllers {
            controllers.row(controller.row());
        }
        write!(f, "\n{}", controllers.text())?;

        self.features.write_node_groups(f)?;
        if !self.agent_groups.is_empty() {
            let mut agents = Table::new(&["OTHER NODE GROUP", "INSTANCES", "SIZE", "AFTER RESUME"]);
            for AgentStatus { name, size, instances, size_after_resume } in &self.agent_groups {
                let recorded = size_after_resume.map_or_default(|size| size.to_string());
                agents.row([name.clone(), instances.to_string(), size.to_string(), recorded]);
            }
            write!(f, "\n{}", agents.text())?;
        }

        let released = self.summary.released_disks.as_deref().unwrap_or_default();
        if !released.is_empty() {
            write!(f, "\n{}", disks::report::disks(released))?;
            writeln!(f, "To see which can be deleted, run `control-plane disks prune`.")?;
        }

        // Each hint is printed once. Booting is normal, and needs none.
        let mut printed_hints = BTreeSet::new();
        for Problem { code, message, hint, .. } in &self.problems {
            writeln!(f, "\n{code}: {message}")?;
            if *code != Code::ControllerBooting && printed_hints.insert(hint) {
                writeln!(f, "  hint: {hint}")?;
            }
        }

        let is_outdated = self.controllers.iter().any(|one| one.outdated) || self.features.has_outdated_workers();
        match self.state {
            "paused" => writeln!(f, "\nNext: control-plane resume"),
            // The last `up` ran during a pause, so it has not applied the node groups' size limits.
            "healthy" if self.features.has_paused_limits => writeln!(f, "\nNext: control-plane up"),
            "healthy" if is_outdated => writeln!(f, "\nNext: control-plane roll"),
            // A new service account issuer is activated in phases, which `up` advances.
            "healthy" if self.features.is_issuer_pending() => writeln!(f, "\nNext: control-plane up"),
            "healthy" | "rolling" if let Some(rotation) = rotation => writeln!(f, "\nNext: {}", rotation.next_command),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shared_hint_is_printed_once() {
        let status = Status {
            summary: Summary::default(),
            version: "",
            commit: "",
            state: "degraded",
            booting: false,
            controllers: Vec::new(),
            features: FeatureStatus::default(),
            agent_groups: Vec::new(),
            final_snapshot: None,
            problems: ["a", "b"].map(|zone| Problem::new(Code::EtcdDegraded, zone, "check")).into(),
        };
        assert!(status.to_string().ends_with("\nEtcdDegraded: a\n  hint: check\n\nEtcdDegraded: b\n"), "{status}");
    }
}
