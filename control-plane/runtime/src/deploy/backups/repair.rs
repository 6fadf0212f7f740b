//! Makes a restored cluster on AWS run Pods again: registers its machines, moves its volumes, and reapplies the
//! deployed add-ons.
//!
//! Every step starts from an observation, so a rerun does only what is left.

use super::nodes::{self, Machine, Reboots, Role, Step};
use super::{NextSteps, Waits, volumes};
use crate::code::Code;
use crate::deploy::deployed::Target;
use crate::deploy::maintenance::{Clients, World};
use crate::deploy::operation::Lock;
use crate::deploy::{addon_pods, addon_record, rotation};
use crate::support::progress::{self, Progress};
use anyhow::{Result, bail};
use control_plane_aws::{AwsError, ErrorKind};
use e2d_terminal::exit::Exit;
use e2d_terminal::output;
use jiff::Timestamp;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_secs(2);
const APPLY_THE_FILE: &str = "check `control-plane addons plan`, and run `control-plane up`";

/// Describes what [`Repair::run`] does.
pub(super) async fn preview(target: &Target) -> Vec<String> {
    let machines = "reboot the machines that have no Node in the restored data, controllers one at a time";
    let addons = match addon_record::read(target).await {
        Ok(Some(applied)) => format!(
            "reapply the add-ons, charts and `extra_secrets` as deployed at {:.0}, including removals, but without later \
             edits of the cluster file",
            applied.at()
        ),
        Ok(None) => "leave the add-ons as restored: no `control-plane up` has recorded them yet".into(),
        Err(error) => format!("leave the add-ons as restored: {error:#}"),
    };
    let volumes = "move EBS volumes to the Nodes of their restored Pods, once they are unmounted";
    vec![machines.into(), volumes.into(), addons]
}

pub(super) struct Repair<'a> {
    pub(super) clients: &'a Clients,
    pub(super) lock: Option<&'a Lock>,
    /// When the restore was requested.
    pub(super) requested_at: Timestamp,
    pub(super) waits: Waits,
}

enum Registration {
    Waiting(String),
    /// Holds the steps for workers that did not register.
    Finished(Vec<String>),
    /// Holds the reboots that are left.
    Denied(Vec<String>),
}

impl Repair<'_> {
    pub(super) async fn run(&self) -> Result<NextSteps> {
        let Clients { deployed, admin, .. } = self.clients;
        let mut progress = Progress::start();
        let mut next = NextSteps::default();

        // The restored data may predate a rotation or a revocation. The step is repeated below, where a failure counts.
        if let Err(error) = Box::pin(rotation::remove_remnants(self.clients)).await {
            output::note(&format!("the check for old CAs and tokens has to wait for the machines: {error:#}"));
        }

        // The restored add-ons may name the addresses, roles and security groups of an earlier stack, with which the
        // machines would not become ready. A failure may be that of an admission webhook that has no Pod yet.
        let recorded = addon_record::read(&deployed.target).await;
        if let Ok(Some(applied)) = &recorded
            && let Err(error) = addon_record::reapply(deployed, admin, &applied.objects_only()).await
        {
            output::note(&format!("the add-ons have to wait for the machines: {error:#}"));
        }

        match Box::pin(self.register(&mut progress)).await? {
            Registration::Denied(steps) => return Ok(NextSteps { required: steps, ..next }),
            Registration::Finished(steps) => next.required = steps,
            Registration::Waiting(cause) => {
                let error = Code::RestorePending.error(format!("the data is restored, but timed out {cause}"));
                let hint = "see `control-plane status`; `control-plane restore` continues";
                bail!(error.hint(hint).exit(Exit::TryAgain));
            }
        }

        match Box::pin(self.move_volumes()).await {
            Ok(steps) => next.required.extend(steps),
            Err(error) => next.required.push(format!("Fix what keeps the EBS volumes from being checked: {error:#}")),
        }

        if let Err(error) = Box::pin(rotation::remove_remnants(self.clients)).await {
            next.required.push(format!("Fix what keeps old CAs and tokens from being removed: {error:#}"));
        }

        match recorded {
            Ok(Some(applied)) => {
                if let Err(error) = addon_record::reapply(deployed, admin, &applied).await {
                    next.required.push(format!("Fix what keeps the add-ons from being reapplied: {error:#}"));
                }
            }
            Ok(None) => next.advice.push(format!("The add-ons were rolled back too: {APPLY_THE_FILE}.")),
            Err(error) => next.required.push(format!("Fix the add-ons' record, or {APPLY_THE_FILE}: {error:#}")),
        }

        let remaining = self.waits.timeout.saturating_sub(progress.elapsed());
        if self.waits.for_addons
            && let Some(warning) = addon_pods::wait(admin, remaining).await
        {
            progress::line(&warning);
        }

        match Box::pin(self.clients.observe()).await {
            Ok(world) => next.advice.extend(describe_stale_nodes(&world)),
            Err(error) => output::note(&format!("cannot check the restored Nodes: {error:#}")),
        }
        Ok(next)
    }

    /// Returns `Waiting` only after the timeout.
    async fn register(&self, progress: &mut Progress) -> Result<Registration> {
        let mut reboots = Reboots::default();
        loop {
            let state = match Box::pin(self.registration_step(&mut reboots, progress.elapsed())).await {
                Err(error) if is_retryable(&error) => Registration::Waiting(format!("waiting for AWS: {error:#}")),
                state => state?,
            };

            match state {
                Registration::Waiting(cause) if progress.elapsed() < self.waits.timeout => {
                    progress.report(Code::RestorePending, &cause);
                }
                state => return Ok(state),
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    async fn registration_step(&self, reboots: &mut Reboots, now: Duration) -> Result<Registration> {
        // Before the observation, so that a slow renewal cannot make it stale.
        if let Some(lock) = self.lock {
            lock.renew().await?;
        }
        let world = Box::pin(self.clients.observe()).await?;
        let machines = machines(&world);
        let target = &self.clients.deployed.target;

        let due = match (reboots.next(&machines, now), &world.nodes) {
            (Step::Wait(ids), _) => return Ok(waiting_for(&ids)),
            // Without the Nodes, every machine looks unregistered.
            (_, Err(cause)) => return Ok(Registration::Waiting(format!("waiting for the list of Nodes: {cause}"))),
            (Step::Finish, _) => return Ok(Registration::Finished(failed_workers(&machines, &target.names.region))),
            (Step::Reboot(ids), _) => ids,
        };

        for id in &due {
            let launches = Box::pin(target.aws.launches(std::slice::from_ref(id))).await?;
            let predates_restore = launches.iter().any(|launch| launch.time <= self.requested_at.as_second());
            if !predates_restore {
                reboots.record_first_boot(id, now);
                continue;
            }

            match Box::pin(target.aws.reboot(id)).await {
                Err(error) if error.kind == ErrorKind::Denied => {
                    progress::line(&format!("warning: the machines without a Node run no Pods: {error}"));
                    return Ok(Registration::Denied(nodes::manual_reboots(&machines, &target.names.region)));
                }
                response => response?,
            }
            progress::line(&format!("rebooting {id}, so that it registers its Node"));
            reboots.record(id, now);
        }
        Ok(waiting_for(&due))
    }

    async fn move_volumes(&self) -> Result<Vec<String>> {
        let world = Box::pin(self.clients.observe()).await?;
        if let Err(cause) = &world.nodes {
            bail!("cannot list the Nodes: {cause}");
        }

        let (running, _) = running_and_stale_nodes(&world);
        Box::pin(volumes::correct(self.clients, self.lock, &running)).await
    }
}

/// The name and the instance ID of each Node.
type Nodes<'a> = Vec<(&'a str, &'a str)>;

fn running_and_stale_nodes(world: &World) -> (Nodes<'_>, Nodes<'_>) {
    let machines = machines(world);
    let nodes = world.nodes().filter_map(|node| Some((node.name.as_str(), node.instance.as_deref()?)));
    nodes.partition(|(_, instance)| machines.iter().any(|machine| machine.id == *instance))
}

fn describe_stale_nodes(world: &World) -> Option<String> {
    let (_, stale) = running_and_stale_nodes(world);
    if stale.is_empty() {
        return None;
    }

    let names: Vec<&str> = stale.iter().map(|(name, _)| *name).collect();
    Some(format!(
        "These Nodes have no instance in the cluster's groups: {}. Those of terminated instances are deleted \
         automatically.",
        names.join(", ")
    ))
}

fn machines(world: &World) -> Vec<Machine> {
    let controllers = world.controllers.iter().map(|controller| Machine {
        id: controller.instance().map_or_else(|| controller.to_string(), String::from),
        role: Role::Controller { is_serving: controller.is_serving() },
        is_registered: world.node_of(controller).is_some_and(|node| node.is_controller),
    });

    let instances = world.agents.iter().flat_map(|group| &group.instances);
    let workers = instances.filter(|one| one.lifecycle == "InService").map(|one| Machine {
        id: one.id.clone(),
        role: Role::Worker,
        is_registered: world
            .nodes()
            .any(|node| node.instance.as_ref() == Some(&one.id) || node.name.ends_with(&one.id)),
    });
    controllers.chain(workers).collect()
}

fn waiting_for(ids: &[String]) -> Registration {
    Registration::Waiting(format!("waiting for {} to start and register", ids.join(", ")))
}

fn failed_workers(machines: &[Machine], region: &str) -> Vec<String> {
    let (workers, _) = nodes::unregistered(machines);
    let command = format!("aws ec2 get-console-output --region {region} --latest --output text --instance-id");
    workers.iter().map(|id| format!("Worker {id} did not register. Read its boot log:\n      {command} {id}")).collect()
}

/// EC2 also rejects the reboot of an instance that has just begun to terminate, which the next observation omits.
fn is_retryable(error: &anyhow::Error) -> bool {
    error.downcast_ref::<AwsError>().is_some_and(|error| error.is_transient() || error.kind == ErrorKind::Other)
}
