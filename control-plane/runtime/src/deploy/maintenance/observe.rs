//! Reads the world from AWS, the API servers and e2d.

use super::api_targets::ApiTargets;
use super::e2d::E2d;
use super::world::{Controller, NodeGroup, World};
use super::{health, node_groups, nodes};
use crate::code::Code;
use crate::deploy::deployed::{Admin, Deployed};
use crate::deploy::service_balancers::{self, ServiceTargets};
use crate::node::controller::SharedSecrets;
use anyhow::{Context as _, Result};
use control_plane_aws::{Interface, Launch, Partial};
use futures_util::future::try_join_all;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::Mutex;

/// How long after its launch a machine that is not ready counts as booting.
const BOOT_SECONDS: i64 = 600;
/// The most values that an EC2 filter accepts.
const LOOKUP_BATCH_SIZE: usize = 200;

/// The clients of a deployed cluster.
pub struct Clients {
    pub(crate) deployed: Deployed,
    pub admin: Admin,
    /// The secrets as they were when the clients' certificates were issued.
    pub secrets: SharedSecrets,
    pub(super) e2d: E2d,
    /// Read once, because the template is large and changes only under the lock.
    pub(super) node_groups: Mutex<Vec<NodeGroup>>,
    /// Set once AWS has denied a change of the API load balancer's targets. A roll then goes on as if there were none.
    pub(super) ignores_api_targets: AtomicBool,
}

impl Clients {
    /// Issues client certificates. Does not contact the controllers.
    pub async fn new(deployed: &Deployed) -> Result<Self> {
        let secrets = deployed.target.secrets().await?;
        let admin = Admin::new(&deployed.outputs, &secrets).await?;
        let node_groups = Mutex::new(Box::pin(node_groups::read(deployed)).await?);
        Ok(Self {
            deployed: deployed.clone(),
            admin,
            e2d: E2d::new(&deployed.outputs, &secrets)?,
            ignores_api_targets: AtomicBool::new(false),
            node_groups,
            secrets,
        })
    }

    /// Observes the cluster. Fails if an AWS request fails, but records an unreachable controller, or an EC2 outage in
    /// its zone, in the result.
    pub async fn observe(&self) -> Result<World> {
        let Deployed { target, outputs, .. } = &self.deployed;
        let agents = Box::pin(target.aws.groups_tagged(&target.names.agent_tags())).await?;
        let mut controllers = Box::pin(self.describe_controllers()).await?;
        try_join_all(controllers.iter_mut().map(|controller| self.probe(controller))).await?;
        let nodes = match controllers.iter().find(|controller| controller.api.is_ok()) {
            Some(ready) => nodes::list(&self.admin.client_at(ready.address)?).await.map_err(|error| error.to_string()),
            None => Err("no API server is ready".into()),
        };
        let mut world = World {
            controllers,
            agents,
            node_groups: self.node_groups.lock().await.clone(),
            booting_workers: BTreeSet::new(),
            targets: None,
            api_targets: self.api_targets().await,
            service_targets: Ok(Vec::new()),
            nodes,
            target_version: outputs.kubernetes_version.clone(),
        };
        Box::pin(self.describe_workers(&mut world)).await?;
        Ok(world)
    }

    /// Takes a request for each port of each Service, so it is not part of every observation.
    pub(super) async fn service_targets(&self, world: &World) -> Result<Vec<ServiceTargets>> {
        if !service_balancers::is_deployed(&self.deployed.outputs) {
            return Ok(Vec::new());
        }

        let ready = world.controllers.iter().find(|one| one.api.is_ok()).context("no API server is ready")?;
        service_balancers::targets(&self.deployed.target.aws, &self.admin.client_at(ready.address)?, None).await
    }

    async fn api_targets(&self) -> Option<Result<ApiTargets, String>> {
        let balancer = self.deployed.features.api_load_balancer.as_ref()?;
        if self.ignores_api_targets.load(Ordering::Relaxed) {
            return None;
        }

        let targets = ApiTargets::read(&self.deployed.target.aws, balancer).await;
        Some(targets.map_err(|error| error.to_string()))
    }

    async fn describe_workers(&self, world: &mut World) -> Result<()> {
        let aws = &self.deployed.target.aws;
        // The tags do not select a group if the cluster file has changed them since the last `up`.
        let untagged = world.node_groups.iter().filter(|one| world.group_of(one).is_err());
        let untagged: Vec<String> = untagged.map(|one| one.group.clone()).collect();
        world.agents.extend(aws.groups(&untagged).await?);
        if let Some(load_balancer) = &self.deployed.features.load_balancer {
            let targets = aws.target_health(&load_balancer.target_group_arn).await;
            world.targets = Some(targets.map_err(|error| error.to_string()));
        }
        let is_short: Vec<bool> = world.node_groups.iter().map(|one| health::capacity(world, one).is_err()).collect();
        for (node_group, is_short) in world.node_groups.iter_mut().zip(is_short) {
            if is_short && world.agents.iter().any(|group| group.name == node_group.group) {
                node_group.launch_failure = aws.launch_failure(&node_group.group).await?;
            }
        }
        let not_ready = world.workers().filter(|worker| health::worker(world, worker).is_err());
        let not_ready: Vec<String> = not_ready.map(|worker| worker.instance.id.clone()).collect();
        for batch in not_ready.chunks(LOOKUP_BATCH_SIZE) {
            let launches = aws.lookup_launches(batch).await?;
            world.booting_workers.extend(batch.iter().filter(|id| is_new(&launches, id)).cloned());
        }
        Ok(())
    }

    /// Reads each controller's Auto Scaling group, ENI and instance from AWS. `api`, `etcd` and `launch_failure` are
    /// placeholders, which [`Self::probe`] fills in.
    ///
    /// Fails if a group or ENI was deleted. A lookup that EC2 cannot answer, as in a zone outage, is recorded in
    /// `lookup_failure` instead.
    async fn describe_controllers(&self) -> Result<Vec<Controller>> {
        let aws = &self.deployed.target.aws;
        let slots = &self.deployed.outputs.controllers;
        let (group_names, interface_ids): (Vec<_>, Vec<_>) =
            slots.iter().map(|slot| (slot.group.clone(), slot.network_interface_id.clone())).unzip();

        let groups = aws.groups(&group_names).await?;
        let instances: Vec<String> = groups.iter().filter_map(|group| Some(group.active()?.id.clone())).collect();
        let (interfaces, launches) =
            tokio::try_join!(aws.lookup_interfaces(&interface_ids), aws.lookup_launches(&instances))?;

        let deleted_error = |resource: &str| {
            Code::StackResourceMissing
                .error(format!("{resource} of stack {} no longer exists", self.deployed.stack.name))
                .hint("recreate the stack with `control-plane down` and `control-plane up`, which restores the backups")
        };
        let describe = |slot: &control_plane_stack::Controller| {
            let group =
                groups.iter().find(|group| group.name == slot.group).ok_or_else(|| deleted_error(&slot.group))?;

            // An ENI whose lookup failed gets a placeholder, so that it is not reported as deleted.
            let id = &slot.network_interface_id;
            let placeholder =
                interfaces.unresolved.get(id).map(|_| Interface { id: id.clone(), ..Interface::default() });
            let interface = interfaces.found.iter().find(|interface| interface.id == *id).cloned().or(placeholder);
            let failure = interfaces.unresolved.get(id).or_else(|| launches.unresolved.get(&group.active()?.id));

            let instance = group.active();
            let launch = launches.found.iter().find(|launch| instance.is_some_and(|one| one.id == launch.instance));
            Ok(Controller {
                zone: slot.zone.clone(),
                address: slot.address,
                group: group.clone(),
                interface: interface.ok_or_else(|| deleted_error(id))?,
                launch: launch.cloned(),
                is_new: instance.is_some_and(|one| is_new(&launches, &one.id)),
                lookup_failure: failure.map(ToString::to_string),
                launch_failure: None,
                api: Err("no instance".into()),
                etcd: Err("no instance".into()),
            })
        };

        slots.iter().map(describe).collect()
    }

    async fn probe(&self, controller: &mut Controller) -> Result<()> {
        if controller.instance().is_some() {
            let (api, etcd) = tokio::join!(self.api_version(controller.address), self.e2d.status(controller.address));
            (controller.api, controller.etcd) = (api, etcd.map_err(|error| error.to_string()));
        } else if controller.group.size.desired > 0 {
            controller.launch_failure = self.deployed.target.aws.launch_failure(&controller.group.name).await?;
        }
        Ok(())
    }

    async fn api_version(&self, controller: IpAddr) -> Result<String, String> {
        self.admin.probe(controller).await?;
        let client = self.admin.client_at(controller).map_err(|error| error.to_string())?;
        Ok(client.apiserver_version().await.map_err(|error| error.to_string())?.git_version)
    }
}

/// Returns whether an instance may still be booting. EC2 can take a moment to list a new one.
fn is_new(launches: &Partial<Launch>, instance: &str) -> bool {
    match launches.found.iter().find(|launch| launch.instance == instance) {
        Some(launch) => Timestamp::now().as_second() - launch.time < BOOT_SECONDS,
        None => !launches.unresolved.contains_key(instance),
    }
}
