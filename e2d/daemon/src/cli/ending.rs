//! The verbs that order something of the whole cluster: `pause`, `resume`, `recover`; `restore --cluster` uses the same ways.
//!
//! The order is written into the store by the node that is asked, and carried out by all. What is printed meanwhile is what that node sees.

use super::client::SiteArgs;
use super::exit::Failure;
use super::output::{Format, json, note, print};
use super::snapshot::until_interrupted;
use super::{ask, order};
use crate::admin::v1::end_request::Will;
use crate::admin::v1::{EndReply, EndRequest, Lineage, Peer, StatusReply};
use crate::admin::{self, AskError};
use crate::run::journal::gist;
use camino::Utf8Path;
use clap::Args;
use e2d_core::id::MemberId;
use std::time::Duration;

/// How often the node is asked how far it is.
const ASK_EVERY: Duration = Duration::from_millis(500);

/// Arguments of `pause`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "All members stop, and everything that was ever acknowledged is in one archive, which nothing deletes. After that \
    the machines may go, disks and all. Shows what it would do, and changes nothing without --yes.\n\n\
    Example:\n  e2d pause --yes"
)]
pub struct PauseArgs {
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub site: SiteArgs,
    /// Really do it
    #[arg(long)]
    pub yes: bool,
    /// Pause even if a lifecycle rule of the bucket can expire or archive the backups
    #[arg(long)]
    pub force: bool,
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub watching: Watching,
}

/// Arguments of `resume`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Where a majority of the disks is there, they go on as they are; else all is restored from the archive of the pause. It \
    takes any other order back as well, for as long as that is not carried out.\n\nExample:\n  e2d resume"
)]
pub struct ResumeArgs {
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub site: SiteArgs,
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub watching: Watching,
}

/// Arguments of `recover`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "For a cluster that has lost its majority for good. Shows who is left and what it would do, and changes nothing without \
    --yes. A member that is only away may hold writes that nobody else has: bring it back instead, if you can.\n\n\
    Example:\n  e2d recover --lost 8e9e05c52164694d --lost 2b7f6aa0c6f1e0d3 --yes"
)]
pub struct RecoverArgs {
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub site: SiteArgs,
    /// A member that is gone for good, on your word; may be repeated. Those that are proved gone need none
    #[arg(long, value_name = "MEMBER")]
    pub lost: Vec<MemberId>,
    /// Really do it
    #[arg(long)]
    pub yes: bool,
    #[expect(missing_docs, reason = "a comment here would become the verb's help")]
    #[command(flatten)]
    pub watching: Watching,
}

/// How an order is followed.
#[derive(Debug, Clone, Args)]
pub struct Watching {
    /// Do not wait until it is carried out
    #[arg(long)]
    pub no_wait: bool,
    /// How to print
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
    pub output: Format,
}

/// An order came to another end.
#[derive(Debug, thiserror::Error)]
#[error("epoch {epoch} is {state}: somebody ordered something else")]
struct Overruled {
    epoch: u64,
    state: String,
}

impl PauseArgs {
    /// Pauses the cluster, or shows what that would do.
    pub fn carry_out(&self) -> Result<(), Failure> {
        let request =
            EndRequest { will: Will::Pause.into(), dry_run: !self.yes, force: self.force, ..EndRequest::default() };
        carry_out(&self.site, request, &self.watching)
    }
}

impl ResumeArgs {
    /// Lets the cluster go on.
    pub fn carry_out(&self) -> Result<(), Failure> {
        carry_out(&self.site, EndRequest { will: Will::Resume.into(), ..EndRequest::default() }, &self.watching)
    }
}

impl RecoverArgs {
    /// Recovers the cluster, or shows who is left.
    pub fn carry_out(&self) -> Result<(), Failure> {
        let lost = self.lost.iter().map(ToString::to_string).collect();
        let request = EndRequest { will: Will::Recover.into(), lost, dry_run: !self.yes, ..EndRequest::default() };
        carry_out(&self.site, request, &self.watching)
    }
}

fn carry_out(site: &SiteArgs, request: EndRequest, watching: &Watching) -> Result<(), Failure> {
    let socket = site.socket(&site.site(std::env::vars_os())?);
    until_interrupted(async {
        let before = ask::status(&socket).await?;
        let will = request.will();
        if will == Will::Recover {
            for line in survivors(&before) {
                note(&line);
            }
        }
        let reply = order(&socket, request).await?;
        if reply.ordered && !watching.no_wait {
            return follow(&socket, will, reply.seq, watching.output).await;
        }
        print(&match (watching.output, reply.ordered) {
            (Format::Json, _) => json(&reply)?,
            (Format::Table, true) => format!("ordered: {}\n`e2d status` shows how far it is\n", reply.what),
            (Format::Table, false) => format!("it would {}\nnothing was changed; to do it, add --yes\n", reply.what),
        })
    })
}

/// Gives the order.
pub(super) async fn order(socket: &Utf8Path, request: EndRequest) -> Result<EndReply, Failure> {
    let asked = async {
        let mut client = admin::connect_patiently(socket).await?;
        Ok::<_, AskError>(client.end(request).await?.into_inner())
    };
    asked.await.map_err(order::failure)
}

/// Waits until an order that was written under this `seq` is carried out, and says what is waited for meanwhile.
pub(super) async fn follow(socket: &Utf8Path, will: Will, seq: u64, output: Format) -> Result<(), Failure> {
    let pauses = will == Will::Pause;
    let mut said = String::new();
    loop {
        let status = ask::status(socket).await?;
        let lineage = status.lineage.clone().unwrap_or_default();
        let Lineage { epoch, state, .. } = &lineage;
        let is_open = status.serves && status.etcd == "open";
        let is_done = if pauses { state == "paused" } else { state == "live" && is_open };
        if lineage.seq >= seq && is_done {
            return print(&match output {
                Format::Json => json(&lineage)?,
                Format::Table => outcome(&status, &lineage, is_beside(&status, socket)),
            });
        }
        if lineage.seq >= seq && pauses && state == "live" {
            let overruled = Overruled { epoch: *epoch, state: state.clone() };
            return Err(Failure::advise(overruled, "`e2d why` on each node shows what was done"));
        }
        let what = status.waits.first().or(status.acts.first()).map(|line| format!("; {line}"));
        let line = format!("epoch {epoch} is {state}{}", what.unwrap_or_default());
        if gist(&line) != gist(&said) {
            note(&line);
        }
        said = line;
        tokio::time::sleep(ASK_EVERY).await;
    }
}

/// Whether the backups lie in the node's own data directory, as its socket does, and go with it.
fn is_beside(status: &StatusReply, socket: &Utf8Path) -> bool {
    let (Some(store), Ok(socket)) = (&status.store, camino::absolute_utf8(socket)) else { return false };
    socket.parent().is_some_and(|home| Utf8Path::new(store.url.trim_start_matches("file://")).starts_with(home))
}

fn outcome(status: &StatusReply, lineage: &Lineage, is_beside: bool) -> String {
    let Lineage { epoch, archive, revision, .. } = lineage;
    if lineage.state == "paused" {
        let may_go = if is_beside {
            "the machine may go now, but keep its disk: the backups lie on it"
        } else {
            "the machines may go now, with their disks or without"
        };
        return format!(
            "epoch {epoch} is paused: everything is in archive {archive}, revision {revision}\n\
             {may_go}; `e2d resume` lets the cluster go on\n"
        );
    }
    format!("epoch {epoch} is live and serves, at revision {}\n", status.revision)
}

/// Who is left, and how far each has come: what a recovery is chosen from.
fn survivors(status: &StatusReply) -> Vec<String> {
    let own = format!(
        "here: {}, etcd {}, term {}, index {}, revision {}",
        status.name, status.etcd, status.term, status.index, status.revision
    );
    let peer = |peer: &Peer| {
        let Peer { name, node, phase, etcd, term, index, revision, .. } = peer;
        let who = if name.is_empty() { node } else { name };
        match (peer.alive, phase.as_str()) {
            (false, _) => format!("not reached: {who}"),
            (true, "empty") => format!("here, with nothing on its disk: {who}"),
            (true, _) => format!("here: {who}, etcd {etcd}, term {term}, index {index}, revision {revision}"),
        }
    };
    let store = status.store.as_ref().map(|store| match store.newest_epoch {
        0 => "the store has no archive that was verified".to_owned(),
        epoch => format!("the store leads to revision {} of epoch {epoch}", store.reaches_revision),
    });
    std::iter::once(own).chain(status.peers.iter().map(peer)).chain(store).chain(losses(status)).collect()
}

/// What going on from the disks, or from the store, would lose of what is known here. An etcd that is stopped tells no revision.
fn losses(status: &StatusReply) -> Option<String> {
    let disks = status.peers.iter().filter(|peer| peer.alive).map(|peer| peer.revision);
    let disks = disks.chain([status.revision]).max().filter(|revision| *revision > 0)?;
    let epoch = status.lineage.as_ref()?.epoch;
    let store = status.store.as_ref().filter(|store| store.newest_epoch == epoch)?.reaches_revision;
    let (worse, behind) = if disks < store { ("the newest disk", store - disks) } else { ("the store", disks - store) };
    Some(match behind {
        0 => "going on from the disks or from the store comes to the same".to_owned(),
        _ => format!("going on from {worse} would lose {behind} revisions; e2d takes what leads further"),
    })
}
