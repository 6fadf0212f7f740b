//! `control-plane roll`, `pause` and `resume`.

use super::print;
use super::target::{Confirm, TargetArgs, timeout};
use anyhow::Result;
use clap::Args;
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::cloudformation::{Layer, StackClient};
use control_plane_runtime::deploy::deployed::{Deployed, Target};
use control_plane_runtime::deploy::emptied;
use control_plane_runtime::deploy::maintenance::{
    Clients, Controller, RollOptions, Scope, Task, Worker, World, roll_order, workers_to_replace,
};
use control_plane_runtime::deploy::operation::{Lock, Record};
use control_plane_runtime::deploy::service_balancers;
use control_plane_runtime::deploy::{addon_pods, replica, signing_key};
use control_plane_runtime::error::Coded;
use control_plane_runtime::support::progress;
use control_plane_stack::MaxSurge;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::{Exit, Failure};
use e2d_terminal::output::{self, Table};
use std::time::Duration;

#[derive(Debug, Args)]
struct Common {
    #[command(flatten)]
    target: TargetArgs,
    /// Time to wait for each step
    #[arg(long, value_name = "DURATION", default_value = "20m", value_parser = timeout)]
    timeout: Duration,
}

/// Arguments of `roll`.
#[derive(Debug, Args)]
#[command(after_help = "Replaces the instances that do not run the configuration deployed by `control-plane up`: \
    first the controllers, then the workers of the node groups. Rerun the command to continue an interrupted roll.\n\n\
    Examples:\n  control-plane roll --dry-run\n  control-plane up --yes && control-plane roll --yes\n  \
    control-plane roll --node-group web --force")]
#[expect(clippy::struct_excessive_bools, reason = "command-line flags")]
pub struct RollArgs {
    #[command(flatten)]
    common: Common,
    #[command(flatten)]
    confirm: Confirm,
    /// Print the plan and check the preconditions without changing anything
    #[arg(dry_run_flag())]
    dry_run: bool,
    /// Also replace instances that are up to date
    #[arg(long)]
    force: bool,
    /// Replace only controllers
    #[arg(long, conflicts_with = "node_groups")]
    controllers: bool,
    /// Replace only the workers of this node group; can be repeated
    #[arg(long = "node-group", value_name = "NAME")]
    node_groups: Vec<String>,
    /// Replace this many workers of each node group at once, instead of its `max_surge`
    #[arg(long, value_name = "N[%]", conflicts_with = "controllers")]
    max_surge: Option<MaxSurge>,
    /// Delete Pods instead of evicting them, which bypasses disruption budgets
    #[arg(long)]
    disable_eviction: bool,
    /// Time for which the cluster must stay healthy after replacing each controller
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = timeout)]
    soak: Duration,
}

/// Arguments of `pause`.
#[derive(Debug, Args)]
#[command(
    after_help = "Stops all workloads, saves every acknowledged write in a verified snapshot, and terminates all \
    instances. Rerun the command to finish an interrupted pause, or cancel it with `control-plane resume`.\n\n\
    Example:\n  control-plane pause --yes"
)]
pub struct PauseArgs {
    #[command(flatten)]
    common: Common,
    #[command(flatten)]
    confirm: Confirm,
    /// Print the groups that would be scaled to zero without changing anything
    #[arg(dry_run_flag())]
    dry_run: bool,
    /// Pause even if a lifecycle rule of the bucket can expire or archive the backups
    #[arg(long)]
    force: bool,
}

/// Arguments of `resume`.
#[derive(Debug, Args)]
#[command(after_help = "Starts the controllers, waits for the API, and restores the sizes of the node groups. Then \
    waits until the workers of those in `node_groups` and the add-ons are ready. An add-on that stays unready is \
    only a warning. Also cancels an unfinished pause.\n\nExample:\n  control-plane resume")]
pub struct ResumeArgs {
    #[command(flatten)]
    common: Common,
    /// Resume despite unsupported version skew, or if etcd serves other data than the pause saved
    #[arg(long)]
    force: bool,
    /// Do not wait for the add-ons to become ready
    #[arg(long)]
    no_wait_addons: bool,
    /// Accepted for scripts that pass it to every command.
    #[arg(yes_flag(), hide = true)]
    _yes: bool,
}

impl RollArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        self.common.target.run(async |target| Box::pin(self.roll(&target)).await)
    }

    /// Runs `control-plane roll`: lists the selected instances that need replacing, asks for confirmation, and replaces
    /// them. Also continues a roll that was interrupted.
    ///
    /// A dry run changes nothing, and fails if the roll would be refused or would have to wait.
    async fn roll(&self, target: &Target) -> Result<()> {
        let (scope, selection) = match &self.node_groups[..] {
            [] if self.controllers => (Scope::Controllers, "controllers".to_owned()),
            [] => (Scope::All, "controllers and workers".to_owned()),
            names => (Scope::NodeGroups(names), format!("workers in {}", names.join(", "))),
        };
        let options = RollOptions {
            force: self.force,
            disable_eviction: self.disable_eviction,
            max_surge: self.max_surge,
            scope,
        };
        let task = Task::Roll { options, soak: self.soak };

        // `record` is the saved progress of operations. Its `roll` is set while a roll is unfinished.
        let (world, mut record) = observe(&self.common.load(target).await?).await?;
        check_node_groups(&world, &self.node_groups)?;
        // A refusal is an error. A blocker is a condition that the roll would wait for first.
        let blocker = task.preflight(&world, &record)?;
        let controllers = roll_order(&world, &record, options);
        let workers = workers_to_replace(&world, &record, options);

        if !controllers.is_empty() {
            // With a mismatched service account key, a new controller would look healthy but sign invalid tokens.
            signing_key::check(target).await?;
            // New controllers may encrypt Secrets with a rotated key, without which the replica is unreadable.
            if !self.dry_run {
                sync_replica_secrets(target).await;
            }
        }

        let has_instances = !controllers.is_empty() || !workers.is_empty();
        if has_instances {
            print(&roll_plan(&world, &record, &controllers, &workers))?;
            note_surges(&world, &record, &workers, options);
        }
        if !controllers.is_empty() && world.controllers.len() == 1 {
            output::note("the API will be unavailable until the only controller has been replaced");
        }

        // Even a node group without workers may have to be moved to its new launch template version.
        let has_deferred_update =
            world.node_groups.iter().any(|node_group| node_group.is_held && scope.has(node_group));
        let has_work = has_instances || has_deferred_update || record.roll.is_some() || blocker.is_some();
        if has_work {
            if self.dry_run {
                if !has_instances {
                    print("no instances need replacing, but the roll is not complete; run `control-plane roll`\n")?;
                }
                return blocker.map_or(Ok(()), |problem| Err(problem.into()));
            }

            if has_instances {
                self.confirm.ask(&format!("Replace these instances of {}?", target.describe()))?;
            }
            record = self.common.execute(target, "roll", task).await?;
        }

        if record.roll.is_some() {
            output::note("an earlier roll of other instances has not finished; run `control-plane roll`");
        }
        let selection = if world.node_groups.is_empty() { "controllers" } else { &selection };
        print(&format!(
            "all {selection} of cluster {} run the configuration of the last `control-plane up`\n",
            target.name
        ))
    }
}

/// Copies the secrets to the replica. A failure is only a warning.
async fn sync_replica_secrets(target: &Target) {
    let path = target.names.secrets_path();
    if let Err(error) = Box::pin(replica::sync_secrets(&target.aws, &path, &target.secret_store())).await {
        output::note(&replica::sync_warning(&error));
    }
}

fn check_node_groups(world: &World, selected: &[String]) -> Result<()> {
    let known: Vec<&str> = world.node_groups.iter().map(|node_group| node_group.name.as_str()).collect();
    let Some(name) = selected.iter().find(|name| !known.contains(&name.as_str())) else { return Ok(()) };
    let hint = match known[..] {
        [] => "add `node_groups` to the cluster file and run `control-plane up`".to_owned(),
        _ => format!("choose from {}", known.join(", ")),
    };
    let error = Coded::new(Code::StackResourceMissing, format!("--node-group: the cluster has no node group {name:?}"));
    Err(error.hint(hint).exit(Exit::BadConfiguration).into())
}

impl PauseArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let task = Task::Pause { force: self.force };
        self.common.target.run(async |target| {
            let deployed = Deployed::load(&target).await?;
            let (world, record) = observe(&deployed).await?;
            let blocker = task.preflight(&world, &record)?;

            let mut table = Table::new(&["GROUP TO STOP", "SIZE"]);
            for group in world.agents.iter().chain(&world.groups()) {
                table.row([group.name.clone(), group.size.to_string()]);
            }
            print(&table.text())?;
            if let Some(note) = service_balancers::cost_note(&deployed).await {
                output::note(&note);
            }
            if self.dry_run {
                return blocker.map_or(Ok(()), |problem| Err(problem.into()));
            }

            self.confirm.ask(&format!("Stop all workloads and instances of {}?", target.describe()))?;
            let snapshot = self.common.execute(&target, "pause", task).await?.pause.and_then(|pause| pause.snapshot);
            let saved = snapshot.map(|one| format!(" at revision {}\nfinal snapshot: {}", one.revision, one.id));
            print(&format!(
                "cluster {} is paused{}\nNext: control-plane resume\n",
                target.name,
                saved.unwrap_or_default()
            ))
        })
    }
}

impl ResumeArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        self.common.target.run(async |target| {
            emptied::check(&target).await?;
            self.common.execute(&target, "resume", Task::Resume { force: self.force }).await?;

            let clients = Clients::new(&Deployed::load(&target).await?).await?;
            let world = clients.observe().await?;
            if !self.no_wait_addons
                && let Some(warning) = addon_pods::wait(&clients.admin, self.common.timeout).await
            {
                progress::line(&warning);
            }

            let has_others = world.agents.iter().any(|group| !world.is_node_group(group));
            let others = if has_others { "; workers outside `node_groups` may take a few minutes to join" } else { "" };
            let is_limited = world.node_groups.iter().any(|node_group| node_group.has_paused_limits);
            let next = if is_limited { "Next: control-plane up, to apply the node groups' size limits\n" } else { "" };
            print(&format!("cluster {} is running{others}\n{next}", target.name))
        })
    }
}

impl Common {
    /// Reads the stack, after following the update that an interrupted roll may have started.
    async fn load(&self, target: &Target) -> Result<Deployed> {
        let deployed = Deployed::load(target).await?;
        let status = &deployed.stack.status;
        let is_updating = status.starts_with("UPDATE_") && status.ends_with("_IN_PROGRESS");
        if !is_updating || target.operations().read().await?.record.roll.is_none() {
            return Ok(deployed);
        }
        StackClient::new(target, Layer::Controllers, self.timeout).wait_until_settled().await?;
        Deployed::load(target).await
    }

    /// Runs a task under the lock, and returns the final record.
    async fn execute(&self, target: &Target, command: &str, task: Task<'_>) -> Result<Record> {
        // Without a stack there may be no bucket for the lock.
        Deployed::load(target).await?;
        let work = async |lock: &Lock| {
            // The lock's previous holder may have changed the stack, or left an update running.
            let deployed = Deployed::load(target).await?;
            if deployed.stack.status.ends_with("_IN_PROGRESS") {
                let message = format!("stack {} is {}", deployed.stack.name, deployed.stack.status);
                let hint = "rerun the interrupted `control-plane up` or `down` first";
                return Err(Coded::new(Code::OperationInProgress, message).hint(hint).into());
            }
            task.run(&Clients::new(&deployed).await?, lock, self.timeout).await?;
            Ok(lock.record())
        };
        Box::pin(target.operations().locked(command, work)).await
    }
}

async fn observe(deployed: &Deployed) -> Result<(World, Record)> {
    let world = Clients::new(deployed).await?.observe().await?;
    Ok((world, deployed.target.operations().read().await?.record))
}

fn roll_plan(world: &World, record: &Record, controllers: &[&Controller], workers: &[Worker<'_>]) -> String {
    let controllers = (!controllers.is_empty()).then(|| controller_table(world, record, controllers));
    let workers = (!workers.is_empty()).then(|| worker_table(world, workers));
    controllers.into_iter().chain(workers).collect::<Vec<_>>().join("\n")
}

fn note_surges(world: &World, record: &Record, workers: &[Worker<'_>], options: RollOptions<'_>) {
    for node_group in &world.node_groups {
        let to_replace = workers.iter().filter(|worker| worker.node_group.name == node_group.name).count();

        // An interrupted roll has left the group larger than its own size.
        let surge = record.roll.as_ref().and_then(|roll| roll.surges.get(&node_group.group));
        let recorded_size = surge.and_then(|surge| usize::try_from(surge.desired).ok());
        let size = recorded_size.unwrap_or_else(|| world.workers_of(node_group).len());
        let limit = options.max_surge_of(node_group).map_or(1, |limit| limit.of(size));

        let at_once = limit.min(to_replace);
        if at_once > 1 {
            let name = &node_group.name;
            output::note(&format!("once a new worker of {name} is ready, up to {at_once} are replaced at once"));
        }
    }
}

fn worker_table(world: &World, workers: &[Worker<'_>]) -> String {
    let mut table = Table::new(&["NODE GROUP", "INSTANCE", "KUBERNETES", "REASON TO REPLACE"]);
    for Worker { node_group, instance, node, is_outdated } in workers {
        let running = node.map_or("unknown", |node| node.version.trim_start_matches('v'));
        let reason = if *is_outdated { "outdated launch template" } else { "--force" };
        let versions = format!("{running} -> {}", world.target_version);
        table.row([node_group.name.clone(), instance.id.clone(), versions, reason.into()]);
    }
    table.text()
}

fn controller_table(world: &World, record: &Record, order: &[&Controller]) -> String {
    let mut table = Table::new(&["ZONE", "INSTANCE", "KUBERNETES", "REASON TO REPLACE"]);
    for controller in order {
        let reason = match record.replacement() {
            _ if controller.group.is_outdated() => "outdated launch template",
            Some(current) if current.group == controller.group.name => "in progress",
            _ => "--force",
        };
        let running = controller.api.as_deref().unwrap_or("unknown").trim_start_matches('v');
        let instance = controller.instance().unwrap_or_default().into();
        table.row([controller.zone.clone(), instance, format!("{running} -> {}", world.target_version), reason.into()]);
    }
    table.text()
}
