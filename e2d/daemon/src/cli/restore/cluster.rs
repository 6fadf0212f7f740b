//! A restore of the whole cluster: it goes back to an archive.
//!
//! The node that is asked writes the order into the store, and all carry it out: first they stop, and the newest state is kept as an archive as well (see
//! [`crate::cli::cluster_request`]).

use super::RestoreArgs;
use super::preview::Picture;
use crate::admin::v1::end_request::Will;
use crate::admin::v1::{EndRequest, StatusReply};
use crate::cli::exit::Failure;
use crate::cli::output::{note, print};
use crate::cli::snapshot::Shelf;
use crate::cli::{cluster_request, rpc};
use crate::config::Site;
use e2d_core::lineage::Recorded;

/// Why the cluster was not restored. Nothing was changed.
#[derive(Debug, thiserror::Error)]
#[error("{store} holds no lineage, so there is no cluster whose epoch could end")]
struct NoLineage {
    store: String,
}

pub(super) async fn restore(args: &RestoreArgs, site: &Site, shelf: &Shelf) -> Result<(), Failure> {
    let Some(lineage) = shelf.lineage()? else {
        let hint = "`e2d status` of a node says how it goes on without one; `e2d restore --into DIR` restores an archive into a folder";
        return Err(Failure::advise(NoLineage { store: shelf.store.describe() }, hint));
    };
    let source = args.source(shelf).await?;
    let socket = args.store.site.socket(site);
    let running = rpc::status(&socket).await?;
    let request = EndRequest {
        will: Will::Restore.into(),
        lost: args.lost.iter().map(ToString::to_string).collect(),
        archive: source.listed.archive.id.to_string(),
        revision: source.revision.0,
        dry_run: !args.yes,
        force: false,
    };
    let reply = cluster_request::submit(&socket, request).await?;
    let mut picture = Picture::new(shelf, &source, Some(&running));
    picture.before = vec![format!("lineage {}, epoch {}, {}", lineage.lineage, lineage.epoch, lineage.state)];
    picture.before.extend(lineage.members.iter().map(|member| stands(member, &running)));
    picture.after = vec![reply.what.clone()];
    picture.done = reply.ordered;
    print(&picture.render(args.output)?)?;
    if !reply.ordered {
        note("nothing was changed; to do it, add --yes");
        return Ok(());
    }
    cluster_request::follow(&socket, Will::Restore, reply.seq, args.output).await
}

/// Where a recorded member stands, as far as it is known here.
fn stands(member: &Recorded, reply: &StatusReply) -> String {
    let node = member.node.map(|node| node.to_string()).unwrap_or_default();
    let said = if node == reply.node {
        format!("this node, {}, etcd {}", reply.phase, reply.etcd)
    } else {
        match reply.peers.iter().find(|peer| peer.node == node) {
            Some(peer) if peer.alive => format!("gossip reaches it: {}, etcd {}", peer.phase, peer.etcd),
            Some(_) => "gossip holds it dead".to_owned(),
            None => "gossip does not know it".to_owned(),
        }
    };
    format!("member {} at {}; {said}", member.member, member.peer_url)
}
