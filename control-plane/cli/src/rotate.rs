//! `control-plane rotate` and `control-plane revoke-admins`.

use super::print;
use super::target::{Confirm, TargetArgs, timeout};
use super::up::KubeconfigPaths;
use anyhow::Result;
use clap::{Args, Subcommand};
use control_plane_runtime::code::Code;
use control_plane_runtime::deploy::deployed::Target;
use control_plane_runtime::deploy::operation::Lock;
use control_plane_runtime::deploy::rotation::{self, Credential, Options, Phase, Rotation, Selection};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::exit::Failure;
use e2d_terminal::output;
use std::collections::BTreeSet;
use std::time::Duration;

/// Subcommands of `rotate`.
#[derive(Debug, Subcommand)]
pub enum RotateCommand {
    /// Make the cluster accept new credentials, and then use them
    Start(StartArgs),
    /// Make the cluster refuse the old credentials
    Finish(FinishArgs),
}

#[derive(Debug, Args)]
struct Common {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    confirm: Confirm,
    /// Print the steps and check the preconditions without changing anything
    #[arg(dry_run_flag())]
    dry_run: bool,
    /// Continue although a Secret or a Node depends on an old credential, or the replica is unreachable
    #[arg(long)]
    force: bool,
    /// Delete Pods instead of evicting them, which bypasses disruption budgets
    #[arg(long)]
    disable_eviction: bool,
    #[command(flatten)]
    kubeconfigs: KubeconfigPaths,
    /// Time for which the cluster must stay healthy after replacing each controller
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = timeout)]
    soak: Duration,
    /// Time to wait for each step
    #[arg(long, value_name = "DURATION", default_value = "20m", value_parser = timeout)]
    timeout: Duration,
}

/// Arguments of `rotate start`.
#[derive(Debug, Args)]
#[command(after_help = "Replaces the controllers twice, and for the Kubernetes CA the workers once. The old \
    credentials are accepted until `control-plane rotate finish`. Rerun the command to continue after an \
    interruption.\n\n\
    Examples:\n  control-plane rotate start --dry-run\n  control-plane rotate start --only encryption-key,etcd-ca\n  \
    control-plane rotate start --trust-only --yes")]
pub struct StartArgs {
    #[command(flatten)]
    common: Common,
    /// Credentials to replace [default: all, or those of the rotation in progress]
    #[arg(long, value_name = "NAME,...", value_enum, value_delimiter = ',')]
    only: Vec<Credential>,
    /// Stop before the new credentials are used, to hand out the new kubeconfigs first
    #[arg(long)]
    trust_only: bool,
    /// Give up the rotation in progress, and begin one with other new credentials
    #[arg(long)]
    restart: bool,
}

/// Arguments of `rotate finish`.
#[derive(Debug, Args)]
#[command(
    after_help = "Refuses while a Secret or a Node depends on an old credential. Otherwise replaces the workers, \
    if the rotation affects them, and then the controllers. Rerun the command to continue after an interruption.\n\n\
    Examples:\n  control-plane rotate finish --dry-run\n  control-plane rotate finish --yes"
)]
pub struct FinishArgs {
    #[command(flatten)]
    common: Common,
}

/// Arguments of `revoke-admins`.
#[derive(Debug, Args)]
#[command(after_help = "Replaces the CA that signs admin certificates, and waits until every controller refuses the \
    old ones. No machine is replaced, and IAM and OIDC users keep their access.\n\n\
    Example:\n  control-plane revoke-admins --yes")]
pub struct RevokeAdminsArgs {
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    confirm: Confirm,
    /// Check that the cluster has an admin CA without changing anything
    #[arg(dry_run_flag())]
    dry_run: bool,
    #[command(flatten)]
    kubeconfigs: KubeconfigPaths,
    /// Time to wait for the controllers
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = timeout)]
    timeout: Duration,
}

impl RotateCommand {
    pub(super) fn run(self) -> Result<(), Failure> {
        match self {
            Self::Start(args) => args.common.target.run(async |target| Box::pin(args.start(&target)).await),
            Self::Finish(args) => args.common.target.run(async |target| Box::pin(args.finish(&target)).await),
        }
    }
}

impl StartArgs {
    async fn start(&self, target: &Target) -> Result<()> {
        let selection = Selection { only: self.only.iter().copied().collect(), restart: self.restart };
        let last = if self.trust_only { Phase::Trust } else { Phase::Issue };

        let record = target.operations().read().await?.record;
        let planned = Box::pin(rotation::to_start(target, &record, &selection)).await?;
        if planned.phase() > last {
            let phase = planned.phase();
            let next = phase.command().line();
            return print(&format!("the next step of the rotation is in the phase `{phase}`\nNext: {next}\n"));
        }

        print(&rotation::preview(&planned, last))?;
        if self.common.dry_run {
            return self.common.check_dependents(target, &planned).await;
        }
        self.common.confirm.ask(&format!("Rotate these credentials of {}?", target.describe()))?;

        // A person gets the time to hand out what the phase `trust` writes. The lock is not held meanwhile.
        let asks_again = !self.common.confirm.yes && planned.phase() == Phase::Trust && planned.needs_distribution();
        if asks_again && last == Phase::Issue {
            self.advance(target, &selection, Phase::Trust).await?;
            print(&rotation::summary(&planned, Phase::Trust, &target.name))?;

            self.common.confirm.ask("Continue, and switch to the new credentials?")?;
            self.advance(target, &Selection { only: BTreeSet::new(), restart: false }, last).await?;
        } else {
            self.advance(target, &selection, last).await?;
        }
        print(&rotation::summary(&planned, last, &target.name))
    }

    async fn advance(&self, target: &Target, selection: &Selection, last: Phase) -> Result<()> {
        let work = async |lock: &Lock| {
            // The lock's previous holder may have changed the cluster since the preview.
            let planned = Box::pin(rotation::to_start(target, &lock.record(), selection)).await?;
            Box::pin(rotation::begin(target, lock, planned)).await?;
            self.common.advance(target, lock, last).await
        };
        Box::pin(target.operations().locked("rotate start", work)).await
    }
}

impl FinishArgs {
    async fn finish(&self, target: &Target) -> Result<()> {
        let record = target.operations().read().await?.record;
        let Some(planned) = Box::pin(rotation::to_finish(target, &record)).await? else {
            return print(&format!("cluster {} has no rotation in progress\n", target.name));
        };

        print(&rotation::preview(&planned, Phase::Drop))?;
        self.common.check_dependents(target, &planned).await?;
        if self.common.dry_run {
            return Ok(());
        }
        self.common.confirm.ask(&format!("Make {} refuse the old credentials?", target.describe()))?;

        let work = async |lock: &Lock| {
            Box::pin(rotation::to_finish(target, &lock.record())).await?;
            self.common.advance(target, lock, Phase::Drop).await
        };
        Box::pin(target.operations().locked("rotate finish", work)).await?;
        print(&rotation::summary(&planned, Phase::Drop, &target.name))
    }
}

impl Common {
    async fn check_dependents(&self, target: &Target, planned: &Rotation) -> Result<()> {
        // A forced run prints its warnings when it reaches the check.
        if self.force && !self.dry_run {
            return Ok(());
        }

        match Box::pin(rotation::check_dependents(target, planned)).await {
            Err(error) if self.force && Code::of(&error) == Code::CredentialInUse => {
                print(&format!("\nwarning: {error}\n"))
            }
            result => result,
        }
    }

    async fn advance(&self, target: &Target, lock: &Lock, last: Phase) -> Result<()> {
        let Self { timeout, soak, disable_eviction, force, .. } = *self;
        let (admin_kubeconfig, iam_kubeconfig) = self.kubeconfigs.of(target);
        let options = Options { timeout, soak, disable_eviction, force, admin_kubeconfig, iam_kubeconfig };

        // The hints of a failed roll name only `control-plane roll`.
        Box::pin(rotation::advance(target, lock, last, &options)).await.inspect_err(|_| {
            if let Some(rotation) = lock.record().rotation {
                output::note(&format!("the rotation is unfinished; `{}` continues it", rotation.next_command_line()));
            }
        })
    }
}

impl RevokeAdminsArgs {
    pub(super) fn run(self) -> Result<(), Failure> {
        self.target.run(async |target| {
            Box::pin(rotation::check_revocable(&target)).await?;
            if self.dry_run {
                return print(&format!("would revoke every admin certificate of {}\n", target.describe()));
            }
            self.confirm.ask(&format!("Revoke every admin certificate of {}?", target.describe()))?;

            let (admin_kubeconfig, iam_kubeconfig) = self.kubeconfigs.of(&target);
            let options = Options { timeout: self.timeout, admin_kubeconfig, iam_kubeconfig, ..Options::default() };
            let work = async |lock: &Lock| Box::pin(rotation::revoke_admins(&target, lock, &options)).await;
            print(&Box::pin(target.operations().locked("revoke-admins", work)).await?)
        })
    }
}
