//! `e2d resize` and `e2d drain`: change the number of members, or take one node out.

mod follow;
mod render;

use super::cluster_request::WaitArgs;
use super::code::CoreCode;
use super::exit::Failure;
use super::output::{Format, json, note, print};
use super::rpc;
use super::site::SiteArgs;
use super::snapshot::until_interrupted;
use clap::Args;
use e2d_runtime::admin::Target;
use e2d_runtime::config::mounted::is_in_chart;
use e2d_runtime::config::value;
use e2d_runtime::proto::ResizeRequest;
use e2d_runtime::proto::resize_request::Change;
use e2d_terminal::conventions::{Flags as _, dry_run_by_default};
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// Less than the timeout of a request.
const SPARE_TIMEOUT: Duration = Duration::from_secs(100);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Arguments of `e2d resize`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Adds spares as learners and promotes them, or removes members, one at a time. To grow, first \
    start e2d on the new nodes. Removed members quarantine their data and become spares. The size is kept in the \
    backup store and overrides --required-cluster-size. To revert an unfinished resize, request the previous size. \
    Without --yes, prints the plan and changes nothing.\n\nExample:\n  e2d resize 5 --yes")]
#[command(arg = dry_run_by_default())]
pub struct ResizeArgs {
    #[command(flatten)]
    site: SiteArgs,
    /// Number of voting members: 1, 3 or 5
    #[arg(value_name = "SIZE", value_parser = parse_size)]
    size: u32,
    /// Resize the cluster instead of doing a dry run
    #[arg(yes_flag())]
    yes: bool,
    #[command(flatten)]
    watching: WaitArgs,
}

/// Arguments of `e2d drain`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "A spare, if there is one, joins first. The member then transfers leadership, is removed, and \
    quarantines its data. The node stays out until --undo, or until its data directory is replaced. Without --yes, \
    prints the plan and changes nothing.\n\n\
    Examples:\n  e2d drain --yes\n  e2d drain 10.0.0.3 --yes\n  e2d drain 10.0.0.3 --undo --yes")]
#[command(arg = dry_run_by_default())]
pub struct DrainArgs {
    #[command(flatten)]
    site: SiteArgs,
    /// Name, IP address, instance ID, member ID or node ID; defaults to this node
    #[arg(value_name = "NODE")]
    node: Option<String>,
    /// Let a drained node join again, or cancel an unfinished drain
    #[arg(long)]
    undo: bool,
    /// Apply the change instead of doing a dry run
    #[arg(yes_flag())]
    yes: bool,
    #[command(flatten)]
    watching: WaitArgs,
}

fn parse_size(text: &str) -> Result<u32, String> {
    let size = value::size(text).map_err(|fault| format!("{}; expected 1, 3 or 5", fault.reason))?;
    u32::try_from(size.voters()).map_err(|error| error.to_string())
}

impl ResizeArgs {
    /// Resizes the cluster, or does a dry run.
    pub fn execute(&self) -> Result<(), Failure> {
        run(&self.site, &Change::Size(self.size), self.yes, &self.watching)
    }
}

impl DrainArgs {
    /// Drains or undrains a node, or does a dry run.
    pub fn execute(&self) -> Result<(), Failure> {
        let node = match &self.node {
            Some(node) => node.clone(),
            None => rpc::block_on(rpc::status(&rpc::socket(&self.site)?))?.node,
        };
        let change = if self.undo { Change::Undrain(node) } else { Change::Drain(node) };
        run(&self.site, &change, self.yes, &self.watching)
    }
}

fn run(site: &SiteArgs, change: &Change, yes: bool, wait_args: &WaitArgs) -> Result<(), Failure> {
    let request = || {
        let message = ResizeRequest { change: Some(change.clone()), dry_run: !yes };
        match change {
            Change::Undrain(_) => tonic::Request::new(message),
            Change::Size(_) | Change::Drain(_) => Target::Leader.request(message),
        }
    };

    // New Pods become spares only once DNS has their names.
    let waits = yes && !wait_args.no_wait;
    let spare_timeout = if waits && is_in_chart() { SPARE_TIMEOUT.min(wait_args.timeout) } else { Duration::ZERO };
    let deadline = Instant::now() + spare_timeout;

    let reply = rpc::call(site, async |mut client| {
        loop {
            match client.resize(request()).await {
                Err(status) if lacks_spares(&status) && Instant::now() < deadline => sleep(RETRY_INTERVAL).await,
                other => return other,
            }
        }
    })?;
    if let Some(warning) = render::warning(&reply) {
        note(&warning);
    }

    if waits {
        until_interrupted(follow::until_done(&rpc::socket(site)?, change, &reply, wait_args.timeout))?;
    }
    print(&match wait_args.output {
        Format::Json => json(&reply)?,
        Format::Table if waits => render::outcome(change, &reply),
        Format::Table => render::plan(change, &reply),
    })
}

fn lacks_spares(status: &tonic::Status) -> bool {
    e2d_runtime::admin::reason(status) == Some(&CoreCode::ResizeNeedsSpares.to_string())
}
