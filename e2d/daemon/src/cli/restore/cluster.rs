//! `e2d restore --cluster`: rolls back the whole cluster.
//!
//! The local daemon writes the request to the backup store. All nodes then stop, save a final snapshot and restore (see
//! [`crate::cli::cluster_request`]).

use super::preview::Preview;
use super::{RestoreArgs, auth};
use crate::cli::code::CoreCode;
use crate::cli::exit::Failure;
use crate::cli::output::{note, print};
use crate::cli::snapshot::Catalog;
use crate::cli::{cluster_request, rpc};
use crate::config::SiteConfig;
use crate::proto::end_request::Will;
use crate::proto::{EndRequest, StatusReply};
use e2d_core::state::lineage::StoredMember;

#[derive(Debug, thiserror::Error)]
#[error("{store} has no lineage object, so there is no cluster to roll back")]
struct NoLineageError {
    store: String,
}

/// Runs `e2d restore --cluster`: asks the local daemon to roll the whole cluster back to a backup.
///
/// Without `--yes`, the request is a dry run: this prints a preview and succeeds. With `--yes`, the daemon records the
/// request, the nodes carry it out, and this waits until the cluster serves clients again.
pub(super) async fn restore(args: &RestoreArgs, site: &SiteConfig, catalog: &Catalog) -> Result<(), Failure> {
    let Some(lineage) = catalog.lineage()? else {
        let hint = "run `e2d status` on a node for the next step, or use `e2d restore --into DIR`";
        return Err(Failure::failed_with_hint(NoLineageError { store: catalog.store.describe() }, hint)
            .reason(CoreCode::LineageMissing));
    };

    let source = args.source(catalog).await?;
    let turns_auth_off = auth::check(catalog, site, &source.listed.archive, args.allow_auth_rollback).await?;
    let socket = args.store.site.socket_path(site);
    let daemon_status = rpc::status(&socket).await?;

    let request = EndRequest {
        will: Will::Restore.into(),
        lost: args.lost.iter().map(ToString::to_string).collect(),
        archive: source.listed.archive.id.to_string(),
        revision: source.revision.0,
        dry_run: !args.yes,
        force: false,
    };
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

/// Describes a member's state, as seen by the local node.
fn describe(member: &StoredMember, reply: &StatusReply) -> String {
    let node = member.node.map(|node| node.to_string()).unwrap_or_default();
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
