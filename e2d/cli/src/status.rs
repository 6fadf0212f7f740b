//! `e2d status`: the health and state of a node and its cluster.

use super::exit::{Exit, Failure};
use super::output::{Format, json};
use super::rpc;
use super::site::{SiteArgs, is_store_named, lacks_default_store};
use clap::Args;
use e2d_runtime::admin::fetch_proof;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::proto::{Health, StatusReply};
use e2d_runtime::status::proof::Proof;
use e2d_runtime::status::watch::{self, View};
use e2d_runtime::status::{findings, fix, health, offline, render};
use e2d_terminal::conventions::Flags as _;
use jiff::Timestamp;

pub const HELP: &str = "\
The first line gives the health, with a reason code and the cause:
  healthy      etcd serves clients, and no problem is known (also a spare of such a cluster)
  degraded     etcd serves clients, but redundancy, backups or automatic repair are impaired
  unavailable  clients cannot read and write through this node, or its daemon does not respond

If the daemon is down, the status is read from the data directory and the backup store.

Exit codes:
  0   healthy; without --check, any reply from the daemon
  1   degraded (with --check), or the command failed
  2   usage error
  75  unavailable (with --check), or the daemon does not respond
  78  invalid configuration

Examples:
  e2d status
  e2d status --check
  e2d status --watch
  e2d status --output json --data-dir /var/lib/etcd/data";

/// Arguments of `e2d status`.
#[derive(Debug, Clone, Args)]
#[command(after_help = HELP)]
pub struct StatusArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Print the status again whenever it changes, until interrupted
    #[arg(long)]
    pub watch: bool,
    /// Exit with 0 if healthy, 1 if degraded, 75 if unavailable
    #[arg(long, conflicts_with = "watch")]
    pub check: bool,
    #[arg(output_flag())]
    pub output: Format,
}

#[derive(serde::Serialize)]
struct StatusJson<'a> {
    #[serde(flatten)]
    reply: &'a StatusReply,
    proof: Option<Proof>,
    findings: Vec<Health>,
}

impl StatusArgs {
    /// Prints the status once, or on every change with `--watch`.
    pub fn execute(&self) -> Result<(), Failure> {
        let view = show(&self.site, self.watch, |view| match self.output {
            Format::Json => {
                let findings = findings::list(&view.reply, Timestamp::now());
                json(&StatusJson { reply: &view.reply, proof: view.proof, findings })
            }
            Format::Table => {
                let mut reply = view.reply.clone();
                if let Some(Health { next, .. }) = &mut reply.health {
                    *next = health::select_node(next, &self.site.append_to(""));
                }
                Ok(render::status(&reply, view.proof, view.source, Timestamp::now()))
            }
        })?;
        if self.check { check(view.reply.health.unwrap_or_default()) } else { Ok(()) }
    }
}

fn check(Health { state, reason, .. }: Health) -> Result<(), Failure> {
    let exit = match state.as_str() {
        health::HEALTHY => return Ok(()),
        health::DEGRADED => Exit::Failed,
        _ => Exit::TryAgain,
    };
    Err(Failure::boxed(exit, format!("health check failed: {state}").into(), None).reason(reason))
}

/// Prints the selected node's status with `render`. Fails after printing if the daemon did not respond.
pub(super) fn show(
    args: &SiteArgs,
    repeat: bool,
    render: impl Fn(&View) -> Result<String, Failure>,
) -> Result<View, Failure> {
    let site = args.read(std::env::vars_os())?;
    let poll = async || {
        let mut view = fetch(args, &site).await?;
        if view.failure.is_none() {
            view.proof = fetch_proof(&args.socket_path(&site)).await;
        }

        // Neither an offline status nor an older daemon's reply includes health.
        if view.reply.health.is_none() {
            view.reply.health = Some(health::assess(&view.reply, Timestamp::now()));
            view.reply.fixes = fix::list(&view.reply, Timestamp::now());
        }
        for fix in view.reply.fixes.iter_mut().filter(|fix| !fix.command.is_empty()) {
            fix.command = if fix.command.contains(fix::ENV) {
                fix.command.replace(fix::ENV, &args.append_to(fix::ENV))
            } else {
                args.append_to(&fix.command)
            };
        }
        Ok::<_, Failure>(view)
    };
    rpc::block_on(watch::show(repeat, poll, render))
}

/// Asks the daemon, and falls back to the data directory and the backup store.
pub(super) async fn fetch(args: &SiteArgs, site: &SiteConfig) -> Result<View, Failure> {
    let (cause, failure) = match rpc::try_status(&args.socket_path(site)).await {
        Ok(reply) => return Ok(View { reply, proof: None, source: offline::FROM_DISK, failure: None }),
        Err(error) => (rpc::code(&error), rpc::failure(error)),
    };
    if failure.exit() != Exit::TryAgain {
        return Err(failure);
    }
    // If no store is set here and the default one does not exist, the daemon was configured with another.
    let is_store_known =
        !lacks_default_store(site) || is_store_named(&args.flags(), &std::env::vars_os().collect::<Vec<_>>())?;
    match offline::collect(site, is_store_known, cause).await {
        Some((reply, source)) => Ok(View { reply, proof: None, source, failure: Some(failure) }),
        None => Err(failure),
    }
}
