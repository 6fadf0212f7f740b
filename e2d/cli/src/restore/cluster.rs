//! `e2d restore --cluster`: rolls back the whole cluster.
//!
//! The local daemon writes the request to the backup store. All nodes then stop, save a final snapshot and restore (see
//! [`crate::cluster_request`]).

use super::preview::Preview;
use super::{RestoreArgs, auth};
use crate::code::{Code, CoreCode};
use crate::exit::Failure;
use crate::output::{note, print};
use crate::snapshot::{Catalog, store_failure};
use crate::{cluster_request, rpc};
use e2d_backup::store::StoreError;
use e2d_core::base::id::{Epoch, MemberId, Revision};
use e2d_core::decision::step::NewBranch;
use e2d_core::protocol::branches;
use e2d_core::state::branches::BranchId;
use e2d_core::state::lineage::StoredMember;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::proto::conventions::DaemonStatus as _;
use e2d_runtime::proto::end_request::Will;
use e2d_runtime::proto::{EndRequest, StatusReply};

#[derive(Debug, thiserror::Error)]
#[error("{store} has no lineage object, so there is no cluster to roll back")]
struct NoLineageError {
    store: String,
}

#[derive(Debug, thiserror::Error)]
enum RevivalError {
    #[error("branch {0} is not the live history, and the running cluster would take its own history back")]
    Serving(BranchId),
    #[error("cannot make that history the live one")]
    Store(#[source] StoreError),
}

/// Runs `e2d restore --cluster`: asks the local daemon to roll the whole cluster back to a backup.
///
/// Without `--yes`, the request is a dry run: this prints a preview and succeeds. With `--yes`, the daemon records the
/// request, the nodes carry it out, and this waits until the cluster serves clients again.
pub(super) async fn restore(
    args: &RestoreArgs,
    lost: &[MemberId],
    site: &SiteConfig,
    catalog: &Catalog,
) -> Result<(), Failure> {
    let Some(lineage) = catalog.lineage()? else {
        let hint = "run `e2d status` on a node for the next step, or use `e2d restore --into DIR`";
        return Err(Failure::failed_with_hint(NoLineageError { store: catalog.store.describe() }, hint)
            .reason(CoreCode::LineageMissing));
    };

    let source = args.source(catalog).await?;
    let turns_auth_off = auth::check(catalog, site, &source.listed.archive, args.allow_auth_rollback).await?;
    let socket = args.store.site.socket_path(site);
    let daemon_status = rpc::status(&socket).await?;
    if daemon_status.daemon().is_agent() {
        return Err(rpc::unsupported_by_agent(&export_hint(catalog, source.revision)));
    }

    let is_same_epoch = source.listed.archive.manifest.epoch == lineage.epoch;
    let is_live_history = catalog.store.selected_branch().is_none();
    if is_same_epoch && is_live_history && daemon_status.serves && daemon_status.revision == source.revision.0 {
        note(&format!(
            "the cluster is at revision {} now, so this restore brings back no earlier keys; for those, pass --at, \
             --revision or a snapshot ID",
            source.revision
        ));
    }

    let request = EndRequest {
        will: Will::Restore.into(),
        lost: lost.iter().map(ToString::to_string).collect(),
        archive: source.listed.archive.id.to_string(),
        revision: source.revision.0,
        dry_run: !args.yes,
        force: false,
    };

    // The nodes restore only from the live history.
    if let Some(revival) = revival(catalog, &daemon_status)? {
        // The daemon cannot see the snapshot yet, but it can refuse the rest of the request before the store changes.
        if let Some(live) = catalog.histories.live_snapshot {
            let trial = EndRequest { archive: live.to_string(), revision: 0, dry_run: true, ..request.clone() };
            cluster_request::submit(&socket, trial).await?;
        }

        if !args.yes {
            print(&Preview::new(args, catalog, &source, Some(&daemon_status)).render(args.output)?)?;
            note("nothing was changed; add --yes to make that history the live one, and restore it");
            return Ok(());
        }

        let begun = e2d_backup::branches::begin(&*catalog.store, &revival).await;
        begun.map_err(|error| store_failure(error, RevivalError::Store, "retry"))?;

        let displaced = revival.record.live(revival.branch.epoch, revival.branch.cluster).map_or(0, |live| live.id.0);
        note(&format!("that history is now the live one; `--branch {displaced}` selects the previous one"));
    }

    let reply = cluster_request::submit(&socket, request).await?;
    let is_recorded = reply.ordered;

    // The nodes refuse to turn etcd authentication off until --allow-auth-rollback is recorded in the backup store.
    if turns_auth_off && is_recorded {
        auth::allow(catalog, &source.listed.archive).await?;
    }

    let mut preview = Preview::new(args, catalog, &source, Some(&daemon_status));
    preview.before = vec![format!("lineage {}, epoch {}, {}", lineage.lineage, lineage.epoch, lineage.state)];
    preview.before.extend(lineage.members.iter().map(|member| describe(member, &daemon_status)));
    preview.after = vec![reply.what.clone()];
    preview.done = is_recorded;
    print(&preview.render(args.output)?)?;

    if !is_recorded {
        note("nothing was changed; add --yes to restore");
        return Ok(());
    }
    cluster_request::follow(&socket, Will::Restore, reply.seq, args.output, args.timeout).await
}

/// Says how to restore the selected point into an etcd that e2d does not run.
fn export_hint(catalog: &Catalog, revision: Revision) -> String {
    let epoch = catalog.scope.as_ref().map(|scope| scope.epoch);
    let point = point_flags(revision, catalog.store.selected_branch(), epoch);

    format!(
        "nothing was changed; export that point with `e2d snapshot export {point} --to restore.db`, and restore the \
         file with `etcdutl snapshot restore` (docs/runbooks/kubeadm-restore.md); for only some keys, use \
         `e2d keys restore PREFIX --prefix {point}`"
    )
}

/// Returns the flags that select the same point again. A branch belongs to one epoch, so it needs no `--epoch`.
fn point_flags(revision: Revision, branch: Option<BranchId>, epoch: Option<Epoch>) -> String {
    match (branch, epoch) {
        (Some(branch), _) => format!("--revision {revision} --branch {}", branch.0),
        (None, Some(epoch)) => format!("--revision {revision} --epoch {epoch}"),
        (None, None) => format!("--revision {revision}"),
    }
}

/// Returns the branch that makes the selected history live, unless it is already.
fn revival(catalog: &Catalog, status: &StatusReply) -> Result<Option<NewBranch>, Failure> {
    let record = &catalog.histories.record;
    let Some(selected) = catalog.store.selected_branch().and_then(|id| record.branches.find(id)) else {
        return Ok(None);
    };
    if record.branches.live(selected.epoch, selected.cluster) == Some(selected) {
        return Ok(None);
    }

    let is_served = status.serves || status.peers.iter().any(|peer| peer.alive && peer.serves == Some(true));
    if is_served {
        let hint = "run `e2d pause --yes`, and then repeat this command; `--into DIR` needs no pause";
        return Err(Failure::failed_with_hint(RevivalError::Serving(selected.id), hint).reason(Code::BranchUnavailable));
    }
    Ok(branches::revival(record, selected.id))
}

/// Describes a member's state, as seen by the local node.
fn describe(member: &StoredMember, reply: &StatusReply) -> String {
    let node = member.node.map_or_default(|node| node.to_string());
    let state = if node == reply.node {
        format!("this node, {}, etcd {}", reply.phase, reply.etcd)
    } else {
        match reply.peers.iter().find(|peer| peer.node == node) {
            Some(peer) if peer.alive => format!("reachable, {}, etcd {}", peer.phase, peer.etcd),
            Some(_) => "unreachable through gossip".to_owned(),
            None => "not seen in gossip".to_owned(),
        }
    };
    format!("member {} at {}; {state}", member.member, member.peer_url)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hint_selects_the_same_history_as_the_refused_command() {
        let cases = [
            (Some(BranchId(3)), Some(Epoch(2)), "--revision 7 --branch 3"),
            (Some(BranchId(3)), None, "--revision 7 --branch 3"),
            (None, Some(Epoch(2)), "--revision 7 --epoch 2"),
            (None, None, "--revision 7"),
        ];

        for (branch, epoch, expected) in cases {
            assert_eq!(point_flags(Revision(7), branch, epoch), expected);
        }
    }
}
