//! The node groups, the load balancer and the issuer in the report of `control-plane status`. Pure.

use crate::deploy::maintenance::api_targets::ApiTargets;
use crate::deploy::maintenance::{NodeGroup, Problem, Worker, World, health};
use control_plane_aws::Size;
use control_plane_stack::{FeatureOutputs, IssuerPhase};
use e2d_terminal::output::Table;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;

/// Field names are a stable interface.
#[derive(Debug, Default, Serialize)]
pub(super) struct FeatureStatus {
    node_groups: Vec<NodeGroupStatus>,
    load_balancer: Option<LoadBalancerStatus>,
    api_load_balancer: Option<LoadBalancerStatus>,
    issuer: Option<IssuerStatus>,
    #[serde(skip)]
    pub(super) has_paused_limits: bool,
}

#[derive(Debug, Serialize)]
struct NodeGroupStatus {
    name: String,
    group: String,
    size: Size,
    workers: usize,
    /// Workers with a Ready Node. `None` if the Nodes could not be listed.
    ready: Option<usize>,
    outdated: usize,
    size_after_resume: Option<Size>,
}

#[derive(Debug, Serialize)]
struct LoadBalancerStatus {
    url: String,
    /// Both counts are `None` if the targets could not be read.
    targets: Option<usize>,
    healthy_targets: Option<usize>,
}

#[derive(Debug, Serialize)]
struct IssuerStatus {
    url: String,
    phase: IssuerPhase,
}

/// Lists the problems of the workers. Booting workers are ignored, or every scale-out would degrade the cluster.
pub(super) fn problems(world: &World) -> Vec<Problem> {
    let load_balancer_error = health::targets(world).err();
    let mut problems: Vec<Problem> = health::launch_failures(world).collect();

    for worker in health::booted_workers(world) {
        // If the target health cannot be read, check only the Node, so that the error is not repeated for each worker.
        let result =
            if load_balancer_error.is_some() { health::worker_node(&worker) } else { health::worker(world, &worker) };
        problems.extend(result.err());
    }

    problems.extend(load_balancer_error);
    problems
}

impl FeatureStatus {
    /// Summarizes the node groups, the load balancer and the service account issuer. A count of Nodes or targets that
    /// could not be read is `None`, not 0. `sizes` are those that `resume` would restore, by Auto Scaling group.
    pub(super) fn new(outputs: &FeatureOutputs, world: &World, sizes: &BTreeMap<String, Size>) -> Self {
        let group_status = |node_group: &NodeGroup| {
            let workers = world.workers_of(node_group);
            let ready = match &world.nodes {
                Ok(_) => Some(workers.iter().filter_map(Worker::ready_node).count()),
                Err(_) => None,
            };

            NodeGroupStatus {
                name: node_group.name.clone(),
                group: node_group.group.clone(),
                size: world.group_of(node_group).map_or(Size::ZERO, |group| group.size),
                workers: workers.len(),
                ready,
                outdated: workers.iter().filter(|worker| worker.is_outdated).count(),
                size_after_resume: sizes.get(&node_group.group).copied(),
            }
        };

        let targets = health::targets(world).ok().flatten();
        let api_targets = ApiTargets::of(world).ok().flatten();
        Self {
            node_groups: world.node_groups.iter().map(group_status).collect(),
            load_balancer: outputs.load_balancer.as_ref().map(|load_balancer| LoadBalancerStatus {
                url: load_balancer.url.clone(),
                targets: targets.map(BTreeMap::len),
                healthy_targets: targets.map(|targets| targets.values().filter(|state| *state == "healthy").count()),
            }),
            api_load_balancer: outputs.api_load_balancer.as_ref().map(|load_balancer| LoadBalancerStatus {
                url: load_balancer.url.clone(),
                targets: api_targets.is_some().then_some(world.controllers.len()),
                healthy_targets: api_targets.map(ApiTargets::healthy_count),
            }),
            issuer: outputs.issuer().map(|issuer| IssuerStatus { url: issuer.url(), phase: issuer.phase }),
            has_paused_limits: world.node_groups.iter().any(|node_group| node_group.has_paused_limits),
        }
    }

    pub(super) fn has_outdated_workers(&self) -> bool {
        self.node_groups.iter().any(|node_group| node_group.outdated > 0)
    }

    pub(super) fn is_issuer_pending(&self) -> bool {
        self.issuer.as_ref().is_some_and(|issuer| issuer.phase != IssuerPhase::Active)
    }

    pub(super) fn write_header(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (label, status) in [("API NLB:", &self.api_load_balancer), ("Ingress:", &self.load_balancer)] {
            let Some(LoadBalancerStatus { url, targets, healthy_targets }) = status else { continue };
            match healthy_targets.zip(*targets) {
                Some((healthy, all)) => writeln!(f, "{label:<11}{url} ({healthy} of {all} targets healthy)"),
                None => writeln!(f, "{label:<11}{url}"),
            }?;
        }
        let Some(IssuerStatus { url, phase }) = &self.issuer else { return Ok(()) };
        let phase = match phase {
            IssuerPhase::Accepted => "accepted; the controllers do not sign with it yet",
            IssuerPhase::Signing => "signing; the add-ons do not use it yet",
            IssuerPhase::Active => "active",
        };
        writeln!(f, "Issuer:    {url} ({phase})")
    }

    pub(super) fn write_node_groups(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.node_groups.is_empty() {
            return Ok(());
        }
        let mut table = Table::new(&["NODE GROUP", "SIZE", "WORKERS", "READY", "OUTDATED", "AFTER RESUME"]);
        for NodeGroupStatus { name, size, workers, ready, outdated, size_after_resume, .. } in &self.node_groups {
            table.row([
                name.clone(),
                size.to_string(),
                workers.to_string(),
                ready.map_or_default(|ready| ready.to_string()),
                outdated.to_string(),
                size_after_resume.map_or_default(|size| size.to_string()),
            ]);
        }
        write!(f, "\n{}", table.text())
    }
}
