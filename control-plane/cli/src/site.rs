//! Arguments shared by the commands that work on the data of a cluster on AWS or, with `--local`, of a local one.

use super::target::TargetArgs;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use clap::Args;
use control_plane_runtime::deploy::backups::{AwsSite, LocalSite, Site};
use control_plane_runtime::local::state_dir::StateDir;
use e2d_terminal::exit::Failure;

/// Selects a cluster on AWS, or a local one.
#[derive(Debug, Args)]
#[command(next_help_heading = "Cluster selection")]
pub(super) struct SiteArgs {
    #[command(flatten)]
    pub(super) target: TargetArgs,
    /// Use the control plane of `control-plane local` instead of a cluster on AWS
    #[arg(long, conflicts_with_all = ["file", "cluster"])]
    local: bool,
    /// State directory of the local control plane
    #[arg(long, value_name = "DIR", requires = "local")]
    state_dir: Option<Utf8PathBuf>,
}

impl SiteArgs {
    /// Returns the flags that select the same cluster in another command.
    pub(super) fn flags(&self) -> Vec<String> {
        if !self.local {
            return self.target.flags();
        }

        let mut flags = vec!["--local".into()];
        if let Some(directory) = &self.state_dir {
            flags.extend(["--state-dir".into(), directory.to_string()]);
        }
        flags
    }

    pub(super) fn selects_cluster(&self) -> bool {
        self.local || self.target.selects_cluster()
    }

    /// Runs the function for the selected kind of cluster. `command` is the command's name, for hints.
    pub(super) fn run(
        &self,
        command: &str,
        on_local: impl AsyncFnOnce(LocalSite<'_>) -> Result<()>,
        on_aws: impl AsyncFnOnce(&AwsSite) -> Result<()>,
    ) -> Result<(), Failure> {
        if self.local {
            let directory = self.state_dir.clone().unwrap_or_else(default_directory);
            let directory = StateDir(camino::absolute_utf8(directory).map_err(Failure::failed)?);
            return super::runtime()?.block_on(on_local(LocalSite(&directory))).map_err(super::failed);
        }

        let mut is_found = false;
        let mut outcome = self.target.run(async |target| {
            let site = Box::pin(AwsSite::load(&target)).await?;
            is_found = true;
            on_aws(&site).await
        });
        if !is_found && let Err(failure) = &mut outcome {
            suggest_local(failure, command);
        }
        outcome
    }
}

/// A command that works on either kind of cluster.
pub(super) trait SiteCommand {
    /// The command's name, for hints.
    const NAME: &str;

    fn site(&self) -> &SiteArgs;

    async fn run_on(&self, site: &impl Site) -> Result<()>;

    fn run(&self) -> Result<(), Failure> {
        self.site().run(
            Self::NAME,
            async |site| Box::pin(self.run_on(&site)).await,
            async |site| Box::pin(self.run_on(site)).await,
        )
    }
}

/// Adds `--local` to the hint of a failure, if there is a local control plane.
fn suggest_local(failure: &mut Failure, command: &str) {
    if let Failure::Other { complaints, .. } = failure
        && let Some(report) = complaints.last_mut()
        && let Some(flag) = local_state_dir_flag()
    {
        let local = format!(
            "for your local control plane, run `control-plane {command} --local{flag}` with the same arguments"
        );
        report.hint = Some(match &report.hint {
            Some(hint) => format!("{local}; for AWS: {hint}"),
            None => local,
        });
    }
}

/// The state directory to use without `--state-dir`.
pub(super) fn default_directory() -> Utf8PathBuf {
    let env_path = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty()).map(Utf8PathBuf::from);
    let state = env_path("XDG_STATE_HOME").or_else(|| env_path("HOME").map(|home| home.join(".local/state")));
    state.unwrap_or_default().join("control-plane")
}

/// Finds a local control plane by `KUBECONFIG` or in the default directory, and returns the flag that selects it.
fn local_state_dir_flag() -> Option<String> {
    let kubeconfig = std::env::var("KUBECONFIG").ok().and_then(|path| camino::absolute_utf8(path).ok());
    let default = default_directory();
    let found = kubeconfig.as_deref().and_then(Utf8Path::parent).into_iter().chain([default.as_path()]);
    let found = found.map(|path| StateDir(path.into())).find(|dir| dir.options().is_ok())?;
    Some(if found.0 == default { String::new() } else { format!(" --state-dir {}", found.0) })
}
