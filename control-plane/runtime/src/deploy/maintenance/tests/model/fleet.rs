//! The model's node groups and load balancer. It panics if a roll takes away a worker that the others cannot replace.
//!
//! There is no termination handler, so a hook ends only by `CompleteHooks` or by its timeout.

use super::{BROKEN, Model, node};
use crate::deploy::maintenance::step::{Action, Removal};
use crate::deploy::maintenance::world::{Controller, Node, NodeGroup};
use control_plane_aws::{Group, GroupInstance, Size};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The launch template version whose workers join, but fail the load balancer's health check.
pub(crate) const NO_INGRESS: &str = "no-ingress";
/// Ticks from a launch until the Node is Ready, and until the target is healthy.
const JOIN_TICKS: i64 = 2;
const HEALTHY_TICKS: i64 = 4;
const DEREGISTRATION_TICKS: i64 = 2;
const HOOK_TICKS: i64 = 40;

#[derive(Clone, Default)]
pub(crate) struct Fleet {
    /// The workers that a task has terminated by ID, in order.
    pub(crate) terminated: Vec<String>,
    pub(crate) expired_hooks: usize,
    /// The zones that the groups launch in, the one with the fewest workers first. The default is only `a`.
    pub(crate) zones: Vec<&'static str>,
    /// The most workers that EC2 runs for one group.
    pub(crate) quota: Option<usize>,
    /// The number of serving, schedulable workers that a drain must leave.
    pub(crate) min_capacity: Option<usize>,
    /// The Nodes of each drain.
    pub(crate) drains: Vec<Vec<String>>,
    /// The Nodes that the scheduler could have preferred for an evicted Pod.
    pub(crate) destinations: BTreeSet<String>,
    pub(super) undrained_losses: Vec<String>,
    zone_of: BTreeMap<String, &'static str>,
    /// The zones that must always have a worker.
    volume_zones: Vec<&'static str>,
    /// When each worker was launched, or last changed its lifecycle state.
    since: BTreeMap<String, i64>,
    /// The size that each group was created with.
    sizes: BTreeMap<String, Size>,
    /// The version that held groups get when they are released.
    latest: String,
}

impl Model {
    /// Adds node groups behind a load balancer, and waits for their workers.
    pub(crate) fn with_node_groups(mut self, sizes: &[(&str, Size)]) -> Self {
        for &(name, size) in sizes {
            self.world.agents.push(Group { name: name.into(), size, ..Group::default() });
            self.world.node_groups.push(NodeGroup {
                name: name.into(),
                group: name.into(),
                runs_traefik: true,
                ..NodeGroup::default()
            });
            self.fleet.sizes.insert(name.into(), size);
        }
        self.deploy_workers("1");
        let largest = sizes.iter().map(|(_, size)| size.desired).max().unwrap_or_default();
        (0..largest).for_each(|_| self.tick());
        self.settle();
        self
    }

    /// Updates the node groups as `up` does, which also resets their limits.
    pub(crate) fn deploy_workers(&mut self, version: &str) {
        for node_group in &mut self.world.node_groups {
            let Size { min, max, .. } = self.fleet.sizes[&node_group.group];
            let group = self.world.agents.iter_mut().find(|group| group.name == node_group.group).unwrap();
            group.size = Size { min, max, desired: group.size.desired.clamp(min, max) };
            group.template_version = Some(version.into());
            (node_group.template_version, node_group.max_size, node_group.is_held) = (version.into(), Some(max), false);
        }
    }

    /// Changes a group's limits in the cluster file, and runs `up`.
    pub(crate) fn deploy_limits(&mut self, group: &str, size: Size) {
        self.fleet.sizes.insert(group.into(), size);

        let version = self.group(group).template_version.clone().unwrap();
        self.deploy_workers(&version);
    }

    /// Deploys a new minor version, which the node groups do not launch until they are released.
    pub(crate) fn upgrade(&mut self, version: &str) {
        self.deploy(version);
        self.fleet.latest = version.into();
        self.world.node_groups.iter_mut().for_each(|node_group| node_group.is_held = true);
    }

    /// Attaches a volume to each worker. After a drain, it is attached elsewhere only when a worker next joins.
    pub(crate) fn attach_volumes(&mut self) {
        self.nodes.iter_mut().for_each(|node| node.has_volumes = node.zone.is_some());
        self.fleet.volume_zones = self.fleet.zone_of.values().copied().collect();
        self.tick();
    }

    /// Returns whether the action was for a node group, and needs no further handling.
    pub(super) fn apply_to_fleet(&mut self, action: &Action) -> bool {
        match action {
            Action::Drain { nodes, removal: Removal::Evict } if self.fleet.since.contains_key(&nodes[0]) => {
                self.evict(nodes);
            }
            Action::Terminate(id) if self.fleet.since.contains_key(id) => {
                self.assert_replaceable(id);
                self.assert_deregistered(id);
                assert!(self.nodes.iter().all(|node| node.name != *id || node.is_drained), "{id} was not drained");
                let group = self.group_with(id);
                assert!(group.size.desired > group.size.min, "{id} cannot be terminated with a decrement");
                group.size.desired -= 1;
                let instance = group.instances.iter_mut().find(|one| one.id == *id).unwrap();
                assert!(!instance.is_terminating(), "{id} was terminated twice");
                instance.lifecycle = "Terminating".into();
                self.fleet.since.insert(id.clone(), self.now);
                self.fleet.terminated.push(id.clone());
            }
            Action::Protect { group, instances } => {
                // Auto Scaling refuses the whole request otherwise.
                let named = self.world.workers().filter(|worker| instances.contains(&worker.instance.id));
                if named.filter(|worker| worker.instance.lifecycle == "InService").count() == instances.len() {
                    let all = self.group(group).instances.iter_mut();
                    all.for_each(|one| one.protected |= instances.contains(&one.id));
                }
            }
            Action::CompleteHooks { group, instances } if self.fleet.sizes.contains_key(group) => {
                assert!(instances.iter().all(|id| self.target(id).is_none()), "{instances:?} are still registered");
                self.group(group).instances.retain(|one| !instances.contains(&one.id));
            }
            Action::ReleaseNodeGroups => {
                let is_upgraded = |one: &Controller| one.is_serving() && !one.group.is_outdated();
                assert!(self.world.controllers.iter().all(is_upgraded), "a kubelet could be newer than an API server");
                self.deploy_workers(&self.fleet.latest.clone());
            }
            _ => return false,
        }
        true
    }

    fn evict(&mut self, names: &[String]) {
        let capacity_before = self.usable_nodes().count();
        for name in names {
            self.assert_replaceable(name);
            let node = self.nodes.iter_mut().find(|node| node.name == *name).unwrap();
            (node.is_drained, node.is_cordoned) = (true, true);
            node.has_volumes = false;
        }

        let capacity = self.usable_nodes().count();
        let needed = self.fleet.min_capacity.unwrap_or_default().min(capacity_before);
        assert!(capacity >= needed, "{capacity} workers are left for Pods");

        let preferred: Vec<String> =
            self.usable_nodes().filter(|node| !node.is_tainted).map(|node| node.name.clone()).collect();
        self.fleet.destinations.extend(preferred);
        self.fleet.drains.push(names.to_vec());
    }

    fn usable_nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| !node.is_cordoned && self.target(&node.name) == Some("healthy"))
    }

    fn group_with(&mut self, id: &str) -> &mut Group {
        self.world.agents.iter_mut().find(|group| group.instances.iter().any(|one| one.id == id)).unwrap()
    }

    fn target(&self, id: &str) -> Option<&str> {
        self.world.targets.as_ref()?.as_ref().ok()?.get(id).map(String::as_str)
    }

    fn assert_replaceable(&mut self, id: &str) {
        let group = self.group_with(id).clone();
        let serves = |id: &str| self.target(id) == Some("healthy");
        let others = group.instances.iter().filter(|one| one.id != id && serves(&one.id)).count();
        let by_size =
            usize::try_from(self.fleet.sizes[&group.name].desired.min(group.size.desired - 1).max(0)).unwrap();
        let needed = self.fleet.min_capacity.unwrap_or(by_size);
        assert!(!serves(id) || others >= needed, "only {others} of {needed} workers would serve without {id}");
    }

    pub(super) fn tick_fleet(&mut self) {
        let (now, mut targets, mut has_joined) = (self.now, BTreeMap::new(), false);
        for group in &mut self.world.agents {
            if !self.fleet.sizes.contains_key(&group.name) {
                continue;
            }
            let node_group = self.world.node_groups.iter_mut().find(|one| one.group == group.name).unwrap();
            node_group.launch_failure = self.fleet.scale(group, &self.nodes, now).err();
            for GroupInstance { id, lifecycle, template_version, .. } in &group.instances {
                let (age, version) = (now - self.fleet.since[id], template_version.as_deref().unwrap());
                let state = match lifecycle.as_str() {
                    "Terminating" => "draining",
                    "InService" if age < HEALTHY_TICKS || [BROKEN, NO_INGRESS].contains(&version) => "unhealthy",
                    "InService" => "healthy",
                    _ => continue,
                };
                targets.insert(id.clone(), state.to_owned());
                if lifecycle == "InService" && age == JOIN_TICKS && version != BROKEN {
                    has_joined = true;
                    self.nodes.push(Node { zone: Some(self.fleet.zone_of[id].into()), ..node(id) });
                }
            }
        }
        for zone in &self.fleet.volume_zones {
            let is_usable =
                |node: &Node| !node.is_cordoned && targets.get(&node.name).is_some_and(|one| one == "healthy");
            let host = self.nodes.iter_mut().find(|node| node.zone.as_deref() == Some(zone) && is_usable(node));
            host.expect("a volume has no worker in its zone").has_volumes |= has_joined;
        }
        self.world.targets = (!self.fleet.sizes.is_empty()).then_some(Ok(targets));
    }
}

impl Fleet {
    /// Launches one worker if the group has too few, or scales in all that it has too many.
    fn scale(&mut self, group: &mut Group, nodes: &[Node], now: i64) -> Result<(), String> {
        assert!((group.size.min..=group.size.max).contains(&group.size.desired), "{group:?}");
        let before = group.instances.len();
        group.instances.retain(|one| !one.awaits_termination_hook() || now - self.since[&one.id] < HOOK_TICKS);
        self.expired_hooks += before - group.instances.len();
        for instance in &mut group.instances {
            if instance.lifecycle == "Terminating" && now - self.since[&instance.id] >= DEREGISTRATION_TICKS {
                instance.lifecycle = "Terminating:Wait".into();
            }
        }
        let count = group.instances.iter().filter(|one| !one.is_terminating()).count();
        let desired = usize::try_from(group.size.desired).unwrap();
        if count < desired {
            if self.quota.is_some_and(|quota| count >= quota) {
                return Err("VcpuLimitExceeded".into());
            }
            let (id, template_version) = (format!("i-{}-{now:04}", group.name), group.template_version.clone());
            let workers_in = |zone: &&str| {
                group.instances.iter().filter(|one| !one.is_terminating() && self.zone_of[&one.id] == *zone).count()
            };
            let zone = self.zones.iter().copied().min_by_key(workers_in).unwrap_or("a");
            self.zone_of.insert(id.clone(), zone);
            self.since.insert(id.clone(), now);
            group.instances.push(GroupInstance {
                id,
                lifecycle: "InService".into(),
                template_version,
                protected: false,
            });
        }
        for _ in desired..count {
            self.scale_in(group, nodes, now);
        }
        Ok(())
    }

    /// Like Auto Scaling, terminates the oldest unprotected worker in the zone with the most workers, without a drain.
    fn scale_in(&mut self, group: &mut Group, nodes: &[Node], now: i64) {
        let active = || group.instances.iter().enumerate().filter(|(_, one)| !one.is_terminating());
        let zone_size = |id: &String| active().filter(|(_, one)| self.zone_of[&one.id] == self.zone_of[id]).count();
        let unprotected = active().filter(|(_, one)| !one.protected);
        let Some((index, _)) = unprotected.min_by_key(|(_, one)| Reverse(zone_size(&one.id))) else { return };

        let instance = &mut group.instances[index];
        instance.lifecycle = "Terminating".into();
        self.since.insert(instance.id.clone(), now);
        if nodes.iter().any(|node| node.name == instance.id && !node.is_drained) {
            self.undrained_losses.push(instance.id.clone());
        }
    }
}
