//! `control-plane roll`, `pause` and `resume`.

use super::target::{Confirm, TargetArgs, timeout};
use crate::code::Code;
use crate::deploy::deployed::{Deployed, Target};
use crate::deploy::maintenance::{Clients, Controller, RollOptions, Task, World, roll_order};
use crate::deploy::operation::{Lock, Record};
use crate::error::Reported;
use anyhow::Result;
use clap::Args;
use e2d_terminal::exit::Failure;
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
#[command(after_help = "Replaces the controllers that do not run the configuration deployed by `control-plane up`, \
    oldest first. Rerun the command to continue an interrupted roll.\n\n\
    Examples:\n  control-plane roll --dry-run\n  control-plane up --yes && control-plane roll --yes")]
pub struct RollArgs {
    #[command(flatten)]
    common: Common,
    #[command(flatten)]
    confirm: Confirm,
    /// Print the plan and check the preconditions without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Also replace controllers that are up to date
    #[arg(long)]
    force: bool,
    /// Delete Pods instead of evicting them, which bypasses disruption budgets
    #[arg(long)]
    disable_eviction: bool,
    /// Time for which the cluster must stay healthy after each replacement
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
    #[arg(long)]
    dry_run: bool,
    /// Pause even if a lifecycle rule of the bucket can expire or archive the backups
    #[arg(long)]
    force: bool,
}

/// Arguments of `resume`.
#[derive(Debug, Args)]
#[command(after_help = "Starts the controllers, waits for the API, and restores the sizes of the agent groups. Also \
    cancels an unfinished pause.\n\nExample:\n  control-plane resume")]
pub struct ResumeArgs {
    #[command(flatten)]
    common: Common,
    /// Resume despite unsupported version skew, or if etcd serves other data than the pause saved
    #[arg(long)]
    force: bool,
    /// Accepted for scripts that pass it to every command.
    #[arg(long = "yes", short = 'y', hide = true)]
    _yes: bool,
}

impl RollArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let options = RollOptions { force: self.force, disable_eviction: self.disable_eviction };
        let task = Task::Roll { options, soak: self.soak };
        self.common.target.run(async |target| {
            let (world, record) = observe(&target).await?;
            let blocker = task.preflight(&world, &record)?;
            let order = roll_order(&world, &record, self.force);
            if !order.is_empty() {
                print(&roll_table(&world, &record, &order))?;
                if world.controllers.len() == 1 {
                    output::note("the API will be unavailable until the only controller has been replaced");
                }
                if self.dry_run {
                    return blocker.map_or(Ok(()), |problem| Err(problem.into()));
                }
                self.confirm.ask(&format!("Replace these controllers of {}?", target.describe()))?;
            }
            if !self.dry_run && (!order.is_empty() || record.roll.is_some()) {
                self.common.execute(&target, "roll", task).await?;
            }
            print(&format!(
                "all controllers of cluster {} run the configuration of the last `control-plane up`\n",
                target.name
            ))
        })
    }
}

impl PauseArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        let task = Task::Pause { force: self.force };
        self.common.target.run(async |target| {
            let (world, record) = observe(&target).await?;
            let blocker = task.preflight(&world, &record)?;
            let mut table = Table::new(&["GROUP TO STOP", "SIZE"]);
            for group in world.agents.iter().chain(&world.groups()) {
                table.row([group.name.clone(), group.size.to_string()]);
            }
            print(&table.text())?;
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
            self.common.execute(&target, "resume", Task::Resume { force: self.force }).await?;
            print(&format!("cluster {} is running; workers may take a few minutes to join\n", target.name))
        })
    }
}

impl Common {
    /// Runs a task under the lock, and returns the final record.
    async fn execute(&self, target: &Target, command: &str, task: Task) -> Result<Record> {
        // Without a stack there may be no bucket for the lock.
        Deployed::load(target).await?;
        let work = async |lock: &Lock| {
            // The lock's previous holder may have changed the stack, or left an update running.
            let deployed = Deployed::load(target).await?;
            if deployed.stack.status.ends_with("_IN_PROGRESS") {
                let message = format!("stack {} is {}", deployed.stack.name, deployed.stack.status);
                let hint = "rerun the interrupted `control-plane up` or `down` first";
                return Err(Code::OperationInProgress.error(message).hint(hint).into());
            }
            task.run(&Clients::new(&deployed).await?, lock, self.timeout).await?;
            Ok(lock.record())
        };
        Box::pin(target.operations().locked(command, work)).await
    }
}

async fn observe(target: &Target) -> Result<(World, Record)> {
    let world = Clients::new(&Deployed::load(target).await?).await?.observe().await?;
    Ok((world, target.operations().read().await?.record))
}

fn roll_table(world: &World, record: &Record, order: &[&Controller]) -> String {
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

fn print(text: &str) -> Result<()> {
    Ok(output::print(text).map_err(Reported)?)
}
