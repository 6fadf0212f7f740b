//! Finds the revision from which a session of the delta writer continues, and checks that etcd has that history.

use super::session::SessionEnd;
use crate::engine::Engine;
use crate::engine::live_checksums::Follower;
use e2d_backup::checksum::Checksum;
use e2d_backup::delta::{self, ChainEnd, Stream};
use e2d_backup::restorable;
use e2d_backup::store::Disposition;
use e2d_core::base::id::Revision;
use e2d_etcd::client::{Client, Consistency, Kind};
use e2d_support::error::chain;

/// Where a session's first delta starts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Start {
    /// After the last delta, even if a snapshot is further. The revisions between them could not be restored otherwise.
    LastDelta,
    /// After the last delta or snapshot, whichever is further.
    LastBackup,
    /// At the stream's revision, because the stored chain is broken.
    NewChain,
}

/// Returns the revision after which a session starts. The backups are known to reach `from`.
pub(super) async fn find_start(
    engine: &Engine,
    stream: Stream,
    from: Revision,
    start: Start,
) -> Result<ChainEnd, SessionEnd> {
    let Engine { store, keys, .. } = engine;

    // The previous writer may have uploaded more since this node last polled the store.
    let end = match delta::find_chain_end(&**store, keys, stream, from).await {
        // A new chain does not depend on the undecryptable deltas.
        Err(error) if error.is_unusable() && start == Start::NewChain => ChainEnd { revision: from, joint: None },
        Err(error) if error.is_unusable() => return Err(SessionEnd::Unreadable(from, chain(&error))),
        other => other?,
    };

    let is_only_in_snapshot = end.joint.is_none();
    if start != Start::LastDelta || !is_only_in_snapshot {
        return Ok(end);
    }

    // New changes do not depend on the earlier deltas, so damage to those must not stop them.
    match delta::find_overtaken_end(&**store, keys, stream, from).await {
        Ok(Some(overtaken)) => Ok(overtaken),
        Err(error) if error.disposition() == Disposition::Retry => Err(error.into()),
        Ok(None) | Err(_) => Ok(end),
    }
}

/// Returns the checksum of etcd's keys at the end of the stored chain, unless the last delta states another.
pub(super) async fn check_start(
    engine: &Engine,
    client: &Client,
    follower: &mut Follower,
    stream: Stream,
    ChainEnd { revision, joint }: ChainEnd,
) -> Result<Checksum, SessionEnd> {
    let stated = match joint {
        Some(_) => restorable::checksum_at(&*engine.store, &engine.keys, stream, revision).await?,
        None => None,
    };

    // A new leader may not have applied all that its predecessor has uploaded.
    let current = client.revision(Consistency::Linearizable).await?;
    if current < revision {
        return Err(SessionEnd::Diverged(revision, format!("etcd is at revision {current}, behind the stored deltas")));
    }

    match follower.start_at(client, revision).await {
        Ok(checksum) if stated.is_none_or(|stated| stated == checksum) => Ok(checksum),
        Ok(_) => Err(SessionEnd::Diverged(revision, format!("revision {revision} differs from the stored delta"))),
        Err(error) if error.kind == Kind::Compacted => {
            Err(SessionEnd::Broken(revision, "later revisions were compacted".to_owned()))
        }
        Err(error) => Err(error.into()),
    }
}
