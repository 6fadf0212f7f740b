//! `e2d hold` and `e2d release`: suspend and re-enable automatic actions.

use super::exit::Failure;
use super::output::{note, print};
use super::rpc;
use super::site::SiteArgs;
use clap::Args;
use e2d_core::protocol::hold::MAX_REASON;
use e2d_runtime::config::duration;
use e2d_runtime::proto::{HoldRequest, ReleaseRequest, StatusRequest};
use e2d_runtime::status::text::duration;
use std::time::Duration;

/// Arguments of `e2d hold`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "etcd keeps serving, and health checks and backups continue. `e2d status` reports degraded \
    until the hold expires or `e2d release` ends it.\n\n\
    Example:\n  e2d hold --reason 'network maintenance' --for 2h")]
pub struct HoldArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Reason for the hold, shown by `e2d status`
    #[arg(long, value_name = "TEXT", value_parser = parse_reason)]
    pub reason: String,
    /// Duration of the hold, such as 30m, 2h or 1d
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
    pub span: Duration,
}

/// Arguments of `e2d release`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d release")]
pub struct ReleaseArgs {
    #[command(flatten)]
    pub site: SiteArgs,
}

impl HoldArgs {
    /// Sets the hold.
    pub fn execute(&self) -> Result<(), Failure> {
        let request = HoldRequest { reason: self.reason.clone(), seconds: self.span.as_secs() };
        let reply = rpc::call(&self.site, async |mut client| client.hold(request).await)?;
        let Some(hold) = reply.hold else { return print("no hold is active\n") };
        print(&format!(
            "hold set for {}: {}\nautomatic actions are suspended on every reachable node; `e2d release` ends the hold\n",
            duration(hold.seconds),
            hold.reason
        ))
    }
}

impl ReleaseArgs {
    /// Ends the hold, if there is one.
    pub fn execute(&self) -> Result<(), Failure> {
        let reply = rpc::call(&self.site, async |mut client| client.release(ReleaseRequest {}).await)?;
        print(&match reply.released {
            None => "no hold is active\n".to_owned(),
            Some(hold) => format!("hold released with {} remaining: {}\n", duration(hold.seconds), hold.reason),
        })?;

        // The hold has ended, so a failed status request must not fail the command.
        let status = rpc::call(&self.site, async |mut client| client.status(StatusRequest {}).await);
        let is_paused = status.is_ok_and(|status| status.lineage.is_some_and(|lineage| lineage.state == "paused"));
        if is_paused {
            note("the cluster is paused, which is not a hold; `e2d resume` starts it again");
        }
        Ok(())
    }
}

pub fn parse_duration(text: &str) -> Result<Duration, String> {
    let span = duration::at_least(Duration::from_mins(1), text);
    span.map_err(|fault| format!("{}; expected a duration from 1m to 365d", fault.reason))
}

pub fn parse_reason(text: &str) -> Result<String, String> {
    match text.trim() {
        "" => Err("must not be empty".into()),
        text if text.chars().count() > MAX_REASON => Err(format!("must be at most {MAX_REASON} characters")),
        text if text.chars().any(char::is_control) => Err("must not contain control characters".into()),
        text => Ok(text.to_owned()),
    }
}
