//! `e2d recover`: rebuilds the cluster after permanent quorum loss.

use super::cluster_request::{self, WaitArgs};
use super::exit::Failure;
use super::member_names::MemberRef;
use super::output::note;
use super::site::SiteArgs;
use clap::Args;
use e2d_runtime::proto::end_request::Will;
use e2d_runtime::proto::{EndRequest, Peer, StatusReply};
use e2d_terminal::conventions::{Flags as _, dry_run_by_default};

/// Arguments of `e2d recover`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Rebuilds the cluster from the surviving disks or the backup store, whichever is more recent. \
    Without --yes, lists the surviving data and changes nothing.\n\n\
    An unreachable member may have writes that no other member has. Restart it instead, if you can.\n\n\
    Examples:\n  e2d recover\n  e2d recover --lost etcd-2 --lost etcd-3 --yes")]
#[command(arg = dry_run_by_default())]
pub struct RecoverArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Declare this member permanently lost, by name or ID (repeatable). Not needed if e2d has confirmed the loss
    #[arg(long, value_name = "MEMBER")]
    pub lost: Vec<MemberRef>,
    /// Quarantine this node's older data, even if the backups lack its writes (for RestoreAbandoned and FencedWithWrites)
    #[expect(clippy::doc_markdown, reason = "backticks would appear in the help")]
    #[arg(long, conflicts_with = "lost")]
    pub quarantine: bool,
    /// Recover the cluster instead of doing a dry run
    #[arg(yes_flag())]
    pub yes: bool,
    #[command(flatten)]
    pub watching: WaitArgs,
}

impl RecoverArgs {
    /// Lists the surviving data, then recovers the cluster or does a dry run.
    pub fn execute(&self) -> Result<(), Failure> {
        let lost = MemberRef::resolve_all(&self.lost, &self.site)?.iter().map(ToString::to_string).collect();
        let kind = if self.quarantine { Will::Quarantine } else { Will::Recover };
        let request = EndRequest { will: kind.into(), lost, dry_run: !self.yes, ..EndRequest::default() };
        cluster_request::run(&self.site, request, &self.watching, |status| {
            for line in survivors(status) {
                note(&line);
            }
        })
    }
}

/// Describes each possible data source of the recovery: this node, its peers and the backup store.
fn survivors(status: &StatusReply) -> Vec<String> {
    let StatusReply { name, etcd, term, index, revision, .. } = status;
    let own = format!("this node: {name}, etcd {etcd}, term {term}, index {index}, revision {revision}");
    let peer = |peer: &Peer| {
        let Peer { name, node, phase, etcd, term, index, revision, .. } = peer;
        let name = if name.is_empty() { node } else { name };
        match (peer.alive, phase.as_str()) {
            (false, _) => format!("unreachable: {name}"),
            (true, "empty") => format!("reachable: {name}, no data"),
            (true, _) => format!("reachable: {name}, etcd {etcd}, term {term}, index {index}, revision {revision}"),
        }
    };
    let store = status.store.as_ref().map(|store| match store.newest_epoch {
        0 => "backup store: no verified snapshot".to_owned(),
        epoch => format!("backup store: restorable to revision {} of epoch {epoch}", store.reaches_revision),
    });
    std::iter::once(own).chain(status.peers.iter().map(peer)).chain(store).chain(comparison(status)).collect()
}

/// Compares the most recent disk with the backup store. A stopped etcd reports no revision.
fn comparison(status: &StatusReply) -> Option<String> {
    let disks = status.peers.iter().filter(|peer| peer.alive).map(|peer| peer.revision);
    let disk = disks.chain([status.revision]).max().filter(|revision| *revision > 0)?;
    let epoch = status.lineage.as_ref()?.epoch;
    let store = status.store.as_ref().filter(|store| store.newest_epoch == epoch)?.reaches_revision;
    let older = if disk < store { "the most recent disk" } else { "the backup store" };
    Some(match disk.abs_diff(store) {
        0 => "the most recent disk and the backup store are at the same revision".to_owned(),
        1 => format!("{older} is 1 revision behind; recovery uses the more recent source"),
        behind => format!("{older} is {behind} revisions behind; recovery uses the more recent source"),
    })
}
