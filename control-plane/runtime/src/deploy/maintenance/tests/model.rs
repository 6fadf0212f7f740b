//! A model of Auto Scaling, e2d and Kubernetes under write load. It panics on an unsafe action.
//!
//! Termination hooks never run here, so only a quorum or a final snapshot preserves a write.

mod autoscaler;
mod balancer;
mod fleet;
mod service;

use crate::deploy::maintenance::Task;
use crate::deploy::maintenance::step::{Action, Removal, Step};
use crate::deploy::maintenance::world::{Controller, Etcd, EtcdState, Node, Problem, World};
use crate::deploy::operation::{Phase, Record, Snapshot};
use autoscaler::Autoscaler;
use balancer::Balancer;
use control_plane_aws::{Group, GroupInstance, Interface, Launch, Size};
use fleet::Fleet;
use std::collections::BTreeSet;

pub(super) use autoscaler::CACHE_TICKS;
pub(super) use fleet::NO_INGRESS;

pub(super) const AGENTS: Size = Size { min: 1, max: 9, desired: 2 };
/// The launch template version whose instances never boot.
pub(super) const BROKEN: &str = "broken";
const BOOT_TICKS: i64 = 3;
pub(super) const MAX_STEPS: usize = 300;

#[derive(Clone)]
pub(super) struct Model {
    pub(super) world: World,
    pub(super) record: Record,
    /// The zones of terminated controllers, in order.
    pub(super) terminated: Vec<String>,
    pub(super) fleet: Fleet,
    pub(super) balancer: Option<Balancer>,
    pub(super) service: Option<service::Service>,
    autoscaler: Option<Autoscaler>,
    nodes: Vec<Node>,
    etcd: EtcdState,
    paused_at: i64,
    now: i64,
}

impl Model {
    /// Creates a healthy cluster whose last controller is the oldest.
    pub(super) fn new(size: u8) -> Self {
        let controller = |index: u8| Controller {
            zone: index.to_string(),
            address: [10, 0, 0, index].into(),
            group: Group {
                name: format!("controller-{index}"),
                size: Size { max: 1, ..Size::ZERO },
                ..Group::default()
            },
            interface: Interface { available: true, ..Interface::default() },
            launch: None,
            is_new: false,
            lookup_failure: None,
            launch_failure: None,
            api: Err(String::new()),
            etcd: Err(String::new()),
        };
        let world = World {
            controllers: (0..size).map(controller).collect(),
            agents: ["batch", "web"].map(|name| Group { name: name.into(), size: AGENTS, ..Group::default() }).into(),
            node_groups: Vec::new(),
            booting_workers: BTreeSet::new(),
            targets: None,
            api_targets: None,
            service_targets: Ok(Vec::new()),
            nodes: Ok(Vec::new()),
            target_version: "1.35.0".into(),
        };
        let record = Record { started: true, ..Record::default() };
        let mut model = Self {
            world,
            record,
            terminated: vec![],
            fleet: Fleet::default(),
            balancer: None,
            service: None,
            autoscaler: None,
            nodes: vec![],
            etcd: EtcdState::Serving,
            paused_at: 0,
            now: 0,
        };
        for index in (0..size.into()).rev() {
            model.world.controllers[index].group.size.desired = 1;
            model.settle();
        }
        model.world.agents[0].instances[0].protected = true;
        model
    }

    /// Deploys a launch template version, as `up` does.
    pub(super) fn deploy(&mut self, version: &str) {
        self.world.controllers.iter_mut().for_each(|one| one.group.template_version = Some(version.into()));
    }

    pub(super) fn start_controllers_by_hand(&mut self) {
        self.settle();
        self.world.controllers.iter_mut().for_each(|one| one.group.size.desired = 1);
        self.settle();
    }

    pub(super) fn settle(&mut self) {
        (0..10).for_each(|_| self.tick());
    }

    /// Runs a task. Fails with the planner's refusal, or with the wait that it is stuck on.
    pub(super) fn run(&mut self, task: Task<'_>) -> Result<(), Problem> {
        self.run_for(task, MAX_STEPS).map_err(|problem| problem.expect("the task never stops acting"))
    }

    /// Returns the state after a kill at each step, both immediately and once everything in flight has finished.
    pub(super) fn killed_at_every_step(&self, task: Task<'_>) -> Vec<Self> {
        let killed = (0..MAX_STEPS).map_while(|steps| {
            let mut model = self.clone();
            model.run_for(task, steps).err()?;
            let mut later = model.clone();
            later.settle();
            Some([model, later])
        });
        let states: Vec<Self> = killed.flatten().collect();
        assert!((10..2 * MAX_STEPS).contains(&states.len()), "{} states", states.len());
        states
    }

    fn run_for(&mut self, task: Task<'_>, steps: usize) -> Result<(), Option<Problem>> {
        self.run_with(task, steps, |_, _| ())
    }

    /// Runs at most `steps` steps of a task, and calls `interfere` with the step's number before each.
    pub(super) fn run_with(
        &mut self,
        task: Task<'_>,
        steps: usize,
        mut interfere: impl FnMut(&mut Self, usize),
    ) -> Result<(), Option<Problem>> {
        let (mut applied, mut waiting) = (Vec::new(), None);
        let mut reusable: Option<World> = None;
        for step in 0..steps {
            let time_before = self.now;
            interfere(self, step);
            let was_disturbed = self.now != time_before;

            // As in the driver, a reused observation is one tick old. No plan can allow for a fault between an
            // observation and its action, so a fault always comes before the observation.
            let reused = reusable.take().filter(|_| !was_disturbed);
            let plan = task.plan(reused.as_ref().unwrap_or(&self.world), &self.record, &applied);
            if plan.as_ref().is_ok_and(|step| step.keeps_observation(&self.world, reused.is_some())) {
                reusable = Some(self.world.clone());
            }

            waiting = None;
            match plan {
                Ok(Step::Finish(record)) => {
                    self.record = record;
                    return Ok(());
                }
                Ok(Step::Refuse(problem)) => return Err(Some(problem)),
                Ok(Step::Abort(record, problem)) => {
                    self.record = record;
                    return Err(Some(problem));
                }
                Ok(Step::Save(record) | Step::Soak(record)) => self.record = record,
                Ok(Step::Apply(action)) => {
                    self.apply(&action);
                    applied.push(action);
                }
                Err(problem) => waiting = Some(problem),
            }
            self.tick();
        }
        Err(waiting)
    }

    pub(super) fn group(&mut self, name: &str) -> &mut Group {
        let controllers = self.world.controllers.iter_mut().map(|controller| &mut controller.group);
        controllers.chain(&mut self.world.agents).find(|group| group.name == name).unwrap()
    }

    fn apply(&mut self, action: &Action) {
        if self.apply_to_fleet(action) {
            return;
        }
        match action {
            Action::Drain { nodes, removal } => {
                for node in self.nodes.iter_mut().filter(|node| nodes.contains(&node.name)) {
                    assert!(node.is_controller || *removal == Removal::Delete, "blocked by a disruption budget");
                    node.is_drained = true;
                }
            }
            Action::Uncordon(names) => {
                for node in self.nodes.iter_mut().filter(|node| names.contains(&node.name)) {
                    (node.is_drained, node.is_cordoned) = (false, false);
                    node.is_excluded = false;
                }
            }
            Action::Taint(names) => {
                self.nodes.iter_mut().for_each(|node| node.is_tainted |= names.contains(&node.name));
            }
            Action::Exclude(names) => self.exclude(names),
            Action::DeleteNodes(names) => {
                assert!(
                    self.nodes.iter().all(|node| !node.is_ready || !names.contains(&node.name)),
                    "deleted a live Node"
                );
                self.nodes.retain(|node| !names.contains(&node.name));
            }
            Action::Terminate(id) => {
                self.assert_no_connections(id);
                assert!(self.nodes.iter().all(|node| &node.name != id || node.is_drained), "{id} was not drained");
                let controller = self.world.controllers.iter_mut().find(|one| one.instance() == Some(id)).unwrap();
                controller.group.size.desired -= 1;
            }
            Action::SetCapacity { group, desired } => self.group(group).size.desired = *desired,
            Action::Resize { group, size } | Action::CancelLaunches { group, size, .. } => {
                self.group(group).size = *size;
            }
            Action::Protect { .. } | Action::CompleteHooks { .. } | Action::ReleaseNodeGroups => {
                panic!("{action} is only for node groups")
            }
            Action::Unprotect { group, instances } => {
                self.group(group).instances.iter_mut().for_each(|one| one.protected &= !instances.contains(&one.id));
            }
            Action::RegisterTarget { address, .. } => self.register(*address),
            Action::DeregisterTarget { address, .. } => self.deregister(*address),
            Action::PauseEtcd { dry_run: true, .. } => {}
            Action::PauseEtcd { .. } => (self.etcd, self.paused_at) = (EtcdState::Pausing, self.now),
            Action::ResumeEtcd { .. } => self.etcd = EtcdState::Serving,
        }
    }

    pub(super) fn tick(&mut self) {
        self.now += 1;
        if self.etcd == EtcdState::Pausing && self.now > self.paused_at + 2 {
            self.etcd = EtcdState::Paused(Snapshot { lineage: String::new(), id: "final".into(), revision: self.now });
        }
        let has_pending_pods = self.nodes.iter().any(|node| node.is_drained && node.is_ready && !node.is_controller);
        let is_pausing = self.record.pause.as_ref().is_some_and(|pause| pause.phase != Phase::Resuming);
        for group in &mut self.world.agents {
            assert!(
                !(has_pending_pods && is_pausing) || group.size.desired == group.size.max,
                "the autoscaler can scale up"
            );
            if self.world.node_groups.iter().all(|node_group| node_group.group != group.name) {
                self.nodes.extend(scale(group, self.now).map(|id| node(&id)));
            }
        }
        self.tick_fleet();
        self.tick_autoscaler();
        (0..self.world.controllers.len()).for_each(|index| self.scale_controller(index));
        self.publish();
        self.publish_api_targets();
        self.publish_service_targets();
    }

    fn scale_controller(&mut self, index: usize) {
        let others: Vec<bool> = self
            .world
            .controllers
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != index)
            .map(|(_, one)| one.is_serving())
            .collect();
        let controller = &mut self.world.controllers[index];
        if controller.group.size.desired == 0 && controller.instance().is_some() {
            let is_redundant = !others.is_empty() && !others.contains(&false);
            assert!(is_redundant || matches!(self.etcd, EtcdState::Paused(_)), "terminating {controller} risks writes");
            self.terminated.push(controller.zone.clone());
        }
        let was_empty = controller.group.instances.is_empty();
        if let Some(instance) = scale(&mut controller.group, self.now) {
            assert!(controller.interface.available, "the interface is in use");
            controller.launch = Some(Launch { instance, time: self.now, ..Launch::default() });
        }
        controller.interface.available = was_empty && controller.group.instances.is_empty();
        if is_booted(controller, self.now) && !is_booted(controller, self.now - 1) {
            let addresses = vec![controller.address];
            self.nodes.push(Node { is_controller: true, addresses, ..node(controller.instance().unwrap()) });
            // New controllers start e2d with `--resume`.
            if matches!(self.etcd, EtcdState::Paused(_)) {
                self.etcd = EtcdState::Serving;
            }
        }
    }

    /// Derives what the API servers and e2d report.
    fn publish(&mut self) {
        let size = self.world.controllers.len();
        let booted = self.world.controllers.iter().filter(|one| is_booted(one, self.now)).count();
        let state = if self.etcd == EtcdState::Serving && booted <= size / 2 {
            EtcdState::NotServing
        } else {
            self.etcd.clone()
        };
        let serves = state == EtcdState::Serving;
        let condition = (booted < size).then(|| ("MembersMissing".into(), String::new()));
        let etcd = Etcd { state, is_leader: serves, condition, ..Etcd::default() };
        for controller in &mut self.world.controllers {
            controller.is_new = controller.launch.as_ref().is_some_and(|one| self.now <= one.time + 2 * BOOT_TICKS);
            let is_up = is_booted(controller, self.now);
            controller.etcd = if is_up { Ok(etcd.clone()) } else { Err("connection refused".into()) };
            controller.api = if is_up && serves { Ok("v1.35.0".into()) } else { Err("connection refused".into()) };
        }
        let groups = [self.world.groups(), self.world.agents.clone()].concat();
        for node in &mut self.nodes {
            node.is_ready = groups.iter().flat_map(|group| &group.instances).any(|one| one.id == node.name);
        }
        self.world.nodes = if serves { Ok(self.nodes.clone()) } else { Err("no API server".into()) };
    }
}

/// Moves a group one step towards its desired capacity, and returns the instance that it launched.
fn scale(group: &mut Group, now: i64) -> Option<String> {
    group.instances.retain(|instance| instance.lifecycle == "InService");
    let desired = usize::try_from(group.size.desired).unwrap();
    for instance in group.instances.iter_mut().skip(desired).filter(|instance| !instance.protected) {
        instance.lifecycle = "Terminating:Wait".into();
    }
    (group.instances.len() < desired).then(|| {
        let (id, template_version) = (format!("i-{}-{now}", group.name), group.template_version.clone());
        group.instances.push(GroupInstance {
            id: id.clone(),
            lifecycle: "InService".into(),
            template_version,
            protected: false,
        });
        id
    })
}

fn is_booted(controller: &Controller, now: i64) -> bool {
    controller.group.active().is_some_and(|instance| instance.template_version.as_deref() != Some(BROKEN))
        && controller.launch.as_ref().is_some_and(|launch| now >= launch.time + BOOT_TICKS)
}

fn node(instance: &str) -> Node {
    Node { name: instance.into(), instance: Some(instance.into()), version: "v1.32.0".into(), ..Node::default() }
}
