//! `e2d doctor`.

mod agent;
pub(super) mod settings;

use super::RunArgs;
use super::code::Code;
use super::exit::Failure;
use super::output::{Format, json, print};
use super::rpc;
use super::snapshot::until_interrupted;
use clap::Args;
use e2d_runtime::config;
use e2d_runtime::diagnostics::doctor::{self, Check, Status};
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::doctor::CheckReport;

pub const HELP: &str = "Accepts the flags, environment variables and configuration file of `e2d run`. Run it as \
    the daemon's user, before or after the first start. It writes and removes a probe object in the backup store and a \
    temporary file on the data disk. Exits with 1 if a check fails, or if this node's cluster is unavailable.\n\n\
    If no backup store is set, it checks that of the running daemon. It warns if the daemon has another store or \
    replica than these settings.\n\n\
    To check `e2d agent`, pass its --data-dir, configuration file or environment variables.\n\n\
    Example:\n  e2d doctor --config /etc/e2d/e2d.toml";

/// Arguments of `doctor`.
#[derive(Debug, Clone, Args)]
pub struct DoctorArgs {
    #[arg(output_flag())]
    pub output: Format,
    #[command(flatten)]
    pub run: RunArgs,
}

#[derive(Debug, thiserror::Error)]
#[error("failed checks: {}", .0.join(", "))]
struct ChecksFailedError(Vec<String>);

impl DoctorArgs {
    /// Runs all checks and prints the results.
    pub fn execute(&self) -> Result<(), Failure> {
        until_interrupted(async {
            let mut checks = settings::misspelled(&self.run.raw_config(false, std::env::vars_os()));
            checks.extend(match Box::pin(agent::check(&self.run)).await? {
                Some(checks) => checks,
                None => Box::pin(self.check_supervisor()).await?,
            });

            print(&match self.output {
                Format::Json => json(&serde_json::json!({ "checks": checks }))?,
                Format::Table => checks.iter().map(text).collect(),
            })?;
            let failed: Vec<_> =
                checks.into_iter().filter(|check| check.status == Status::Fail).map(|check| check.name).collect();
            if failed.is_empty() {
                Ok(())
            } else {
                Err(Failure::failed(ChecksFailedError(failed)).reason(Code::ChecksFailed))
            }
        })
    }

    async fn check_supervisor(&self) -> Result<Vec<Check>, Failure> {
        let mut config = config::RunConfig::for_this_host(self.run.draft()?)?;
        let is_store_named = self.run.is_store_named()?;

        let status = rpc::try_status(&config.site.socket()).await;
        let mut checks = settings::align(&mut config, is_store_named, status.as_ref().ok());
        checks.extend(Box::pin(doctor::run(&config, &status)).await);
        Ok(checks)
    }
}

fn text(Check { name, status, detail, fix }: &Check) -> String {
    let status = match status {
        Status::Ok => "ok",
        Status::Warn => "WARN",
        Status::Fail => "FAIL",
    };
    CheckReport { status, name, detail: Some(detail), advice: fix.as_deref().map(|fix| ("fix", fix)) }.to_string()
}
