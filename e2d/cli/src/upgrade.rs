//! `e2d upgrade`: requests a rolling change of the etcd version, and follows it.

use super::cluster_request::WaitArgs;
use super::exit::{Exit, Failure};
use super::output::{Format, Table, json, print};
use super::progress::Progress;
use super::rpc;
use super::site::SiteArgs;
use super::snapshot::until_interrupted;
use camino::Utf8Path;
use clap::Args;
use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::version::Requested;
use e2d_runtime::admin::{self, AdminCallError};
use e2d_runtime::proto::{UpgradeReply, UpgradeRequest, UpgradeStatusRequest};
use e2d_runtime::status::code::Code;
use e2d_terminal::conventions::{Flags as _, dry_run_by_default};
use std::time::Duration;

/// Arguments of `e2d upgrade`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Saves and verifies a snapshot, then restarts one member at a time on the new version, the \
    leader last. First unpack the etcd release in --etcd-versions-dir (default /opt/e2d/etcd) on every node. The \
    upgrade continues if this command is interrupted; repeat the command to follow or resume it. Without --yes, prints \
    the plan and changes nothing.\n\nExamples:\n  e2d upgrade\n  e2d upgrade 3.6 --yes\n  e2d upgrade --abort --yes")]
#[command(arg = dry_run_by_default())]
pub struct UpgradeArgs {
    #[command(flatten)]
    site: SiteArgs,
    /// etcd version to upgrade or downgrade to, such as 3.6 or 3.6.16; omit it to list each node's versions
    #[arg(value_name = "VERSION", group = "change")]
    to: Option<Requested>,
    /// Roll back an unfinished upgrade
    #[arg(long, group = "change")]
    abort: bool,
    /// Change the version instead of doing a dry run
    #[arg(yes_flag(), requires = "change")]
    yes: bool,
    #[command(flatten)]
    watching: WaitArgs,
}

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct UnfinishedError(String);

impl UpgradeArgs {
    /// Lists the versions, does a dry run, or changes the version.
    pub fn execute(&self) -> Result<(), Failure> {
        let socket = rpc::socket(&self.site)?;
        if self.to.is_none() && !self.abort {
            let reply = rpc::block_on(async { status(&socket).await.map_err(rpc::failure) })?;
            return self.show(&reply, &summary(&reply));
        }
        let version = self.to.map_or_default(|version| version.to_string());
        let request = UpgradeRequest { version, abort: self.abort, dry_run: !self.yes };
        let reply = rpc::call(&self.site, async |mut client| client.upgrade(request).await)?;
        if !self.yes {
            return self.show(&reply, &preview(&reply, self.abort));
        }
        let waits = reply.in_progress && !self.watching.no_wait;
        let reply = if waits { until_interrupted(follow(&socket, &reply, self.watching.timeout))? } else { reply };
        self.show(&reply, &summary(&reply))
    }

    fn show(&self, reply: &UpgradeReply, lines: &[String]) -> Result<(), Failure> {
        if matches!(self.watching.output, Format::Json) {
            return print(&json(reply)?);
        }
        let mut table = Table::new(&["NODE", "RUNNING", "CLUSTER VERSION", "INSTALLED"]);
        for node in &reply.nodes {
            let cells = [&node.name, &node.running, &node.cluster_version, &node.installed.join(", ")];
            table.row(cells.map(|cell| if cell.is_empty() { "-".to_owned() } else { cell.clone() }));
        }
        print(&format!("{}\n{}\n", table.text(), lines.join("\n")))
    }
}

async fn status(socket: &Utf8Path) -> Result<UpgradeReply, AdminCallError> {
    Ok(admin::connect(socket).await?.upgrade_status(UpgradeStatusRequest {}).await?.into_inner())
}

/// Reports progress until the accepted rollout ends. A restart of the local daemon does not end it.
async fn follow(socket: &Utf8Path, accepted: &UpgradeReply, timeout: Duration) -> Result<UpgradeReply, Failure> {
    let mut progress = Progress::start();
    let version = &accepted.version;
    loop {
        let step = match status(socket).await {
            Err(error) => format!("waiting for the local daemon: {error}"),
            Ok(reply) if reply.seq < accepted.seq => "request accepted".to_owned(),
            Ok(reply) if reply.version != *version => {
                let error = UnfinishedError(format!("the target changed from etcd {version} to {}", reply.version));
                return Err(
                    Failure::failed_with_hint(error, "see `e2d upgrade` and `e2d why`").reason(Code::RequestSuperseded)
                );
            }
            Ok(reply) if !reply.in_progress => return Ok(reply),
            Ok(reply) => current_step(reply)?,
        };
        if !progress.wait_to_poll(&step, &step, timeout).await {
            progress.report(&step, &step);
            let error = UnfinishedError(format!("timed out after {} s: {step}", timeout.as_secs()));
            let hint = format!("the upgrade continues; follow it with `e2d upgrade {version} --yes`");
            return Err(Failure::with_hint(Exit::TryAgain, error, hint).reason(Code::RequestTimedOut));
        }
    }
}

fn current_step(reply: UpgradeReply) -> Result<String, Failure> {
    let (version, condition) = (reply.version, reply.condition.unwrap_or_default());
    if condition.reason == CoreCode::UpgradeHalted.to_string() {
        let hint = format!("run `e2d upgrade --abort --yes`, or fix the cause and run `e2d upgrade {version} --yes`");
        return Err(Failure::failed_with_hint(UnfinishedError(condition.message), hint).reason(condition.reason));
    }
    let done = reply.nodes.iter().filter(|node| node.running == version).count();
    Ok(format!("[{done} on {version}] {}", condition.message))
}

fn summary(reply: &UpgradeReply) -> Vec<String> {
    let UpgradeReply { version, from, snapshot, .. } = reply;
    let mut lines = vec![match (reply.in_progress, version.is_empty()) {
        (true, _) => format!("moving from etcd {from} to {version}; follow it with `e2d upgrade {version} --yes`"),
        (false, true) => "no version is set; each node runs the etcd in --etcd-bin-dir or PATH".to_owned(),
        (false, false) => format!("the cluster is set to etcd {version}"),
    }];
    lines.extend(reply.condition.iter().map(|of| format!("{}: {}", of.reason, of.message)));
    lines.extend((!snapshot.is_empty()).then(|| format!("pre-upgrade snapshot: {snapshot}")));
    lines
}

fn preview(reply: &UpgradeReply, aborts: bool) -> Vec<String> {
    let UpgradeReply { version, from, in_progress, .. } = reply;
    let members = reply.nodes.iter().filter(|node| !node.running.is_empty()).count();
    let restart = format!("would move from etcd {from} to {version}, restarting one member at a time");
    let unchanged = format!("all members already run etcd {version}; would keep the cluster on it");
    let lines = [
        (*in_progress && !aborts && reply.snapshot.is_empty(), "would save and verify a snapshot"),
        (*in_progress, restart.as_str()),
        (!in_progress, unchanged.as_str()),
        (*in_progress && members == 1, "warning: the only member is unavailable while it restarts"),
        (from.starts_with("3.4.") && version.starts_with("3.5."), "warning: etcd 3.5 cannot be downgraded to 3.4"),
        (true, "dry run: nothing was changed; add --yes to proceed"),
    ];
    lines.into_iter().filter(|(applies, _)| *applies).map(|(_, line)| line.to_owned()).collect()
}
