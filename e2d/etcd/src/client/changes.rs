//! Watches all changes through one member.
//!
//! Changes arrive in revision order and in etcd's database record format, and a revision is never split. Some etcd
//! versions drop or repeat watch events, so consumers must check that revisions are consecutive.
//!
//! etcd builds each fragment of a response in time quadratic in its events (`sendFragments` in `v3rpc/watch.go`), so
//! fragments are requested only for a response that turned out too large to receive whole.

use super::{CallError, Client, Effect, Kind};
use e2d_core::base::id::Revision;
use etcd_client::{EventType, WatchOptions, WatchStream};
use prost::Message as _;
use std::collections::VecDeque;

/// The largest fragment that is accepted: the largest request that etcd can be configured for, plus headroom.
const MAX_FRAGMENT_BYTES: usize = 64 * 1024 * 1024;
/// The largest response that is received whole. It is in memory twice while it is decoded.
const MAX_WHOLE_BYTES: usize = 16 * 1024 * 1024;

/// A put or deletion of one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub revision: Revision,
    pub deletion: bool,
    /// The ID of the lease that the key is now attached to, or 0.
    pub lease: i64,
    /// An encoded `mvccpb.KeyValue`. For a deletion, only the key is set.
    pub record: Vec<u8>,
}

/// A watch stream of all changes in a cluster, grouped by revision.
pub struct Changes {
    client: Client,
    /// `None` until the watch is reopened at `from`.
    stream: Option<WatchStream>,
    /// The revision after the last complete response.
    from: Revision,
    fragments: bool,
    /// Whether etcd's last response rejected the watch's token.
    was_token_invalid: bool,
    /// The changes received so far for a revision that may be incomplete.
    pending: Vec<Change>,
    ready: VecDeque<Vec<Change>>,
}

impl Client {
    /// Watches all keys, starting at revision `from` inclusive, unless it has been compacted.
    ///
    /// The stream ends only with an error. [`Kind::Compacted`] means that changes since this revision are lost.
    pub async fn follow(&self, from: Revision) -> Result<Changes, CallError> {
        let (client, pending, ready) = (self.clone(), Vec::new(), VecDeque::new());
        let stream = Some(self.watch(from, false).await?);
        Ok(Changes { client, stream, from, fragments: false, was_token_invalid: false, pending, ready })
    }

    async fn watch(&self, from: Revision, fragments: bool) -> Result<WatchStream, CallError> {
        let options = WatchOptions::new().with_all_keys().with_start_revision(from.0.max(1));
        let options = if fragments { options.with_fragment() } else { options };
        let limit_bytes = if fragments { MAX_FRAGMENT_BYTES } else { MAX_WHOLE_BYTES };
        let request = || async {
            let mut watcher = self.raw.watch_client().max_decoding_message_size(limit_bytes);
            watcher.watch(b"", Some(options.clone())).await
        };
        self.send(self.read_call("watch"), request).await
    }

    /// Returns the TTL that a lease was granted with, in seconds, or `None` if the lease no longer exists.
    pub async fn lease_ttl(&self, lease: i64) -> Result<Option<i64>, CallError> {
        let request = || async { self.raw.lease_client().time_to_live(lease, None).await };
        let response = self.send(self.read_call("get lease TTL"), request).await?;
        Ok((response.ttl() >= 0).then(|| response.granted_ttl()))
    }
}

impl Changes {
    /// Waits for the next revision and returns its changes. Cancel-safe.
    pub async fn next(&mut self) -> Result<Vec<Change>, CallError> {
        loop {
            if let Some(revision) = self.ready.pop_front() {
                return Ok(revision);
            }
            self.receive().await?;
        }
    }

    /// Receives one watch response and queues its changes, or reopens the watch if it is closed.
    ///
    /// Changes collect in `pending` until their revision is complete, and then move to `ready` as one group. etcd is
    /// slow to split responses into fragments, so those are requested only to get past a response that is too large.
    async fn receive(&mut self) -> Result<(), CallError> {
        let Some(stream) = &mut self.stream else {
            self.stream = Some(Box::pin(self.client.watch(self.from, self.fragments)).await?);
            return Ok(());
        };

        let call = self.client.read_call("watch");
        let message = match stream.message().await {
            Err(error) if !self.fragments && is_too_large(&error) => {
                // The next call reopens the watch with fragmented responses.
                self.stream = None;
                self.fragments = true;
                return Ok(());
            }
            message => message.map_err(|error| call.failed(&error))?,
        };
        let Some(message) = message else { return Err(call.malformed("watch stream closed")) };

        if message.canceled() {
            let kind = if message.compact_revision() > 0 { Kind::Compacted } else { Kind::Other };
            let detail = Some(message.cancel_reason().chars().take(200).collect());
            let error =
                CallError { call: call.name, place: call.address.to_owned(), kind, effect: Effect::None, detail };
            if !error.is_token_invalid() || self.was_token_invalid {
                return Err(error);
            }

            // The token expired while the watch was being opened. The next call logs in, and opens it again.
            self.stream = None;
            self.was_token_invalid = true;
            return Ok(());
        }
        self.was_token_invalid = false;

        let message = message.0;
        let is_fragment = message.fragment;
        for event in message.events {
            let Some(mut kv) = event.kv else { return Err(call.malformed("watch event has no key")) };
            let revision = Revision(kv.mod_revision);
            let lease = kv.lease;

            let deletion = event.r#type == EventType::Delete as i32;
            // Match etcd's database format, in which a deletion has only the key.
            if deletion {
                kv.create_revision = 0;
                kv.mod_revision = 0;
                kv.version = 0;
                kv.lease = 0;
                kv.value.clear();
            }

            let starts_new_revision = self.pending.first().is_some_and(|first| first.revision != revision);
            if starts_new_revision {
                self.ready.push_back(std::mem::take(&mut self.pending));
            }
            self.pending.push(Change { revision, deletion, lease, record: kv.encode_to_vec() });
        }

        // A response ends on a revision boundary unless it is marked as a fragment.
        if !is_fragment && let Some(last) = self.pending.last() {
            // A reopened watch resumes here.
            self.from = self.from.max(Revision(last.revision.0 + 1));
            if self.fragments {
                // The oversized response is complete, so the next call reopens the watch without fragments.
                self.stream = None;
                self.fragments = false;
            }
            self.ready.push_back(std::mem::take(&mut self.pending));
        }
        Ok(())
    }
}

/// Returns whether a response exceeded tonic's receive limit or etcd's send limit.
fn is_too_large(error: &etcd_client::Error) -> bool {
    let etcd_client::Error::GRpcStatus(status) = error else { return false };
    matches!(status.code(), tonic::Code::OutOfRange | tonic::Code::ResourceExhausted)
}

impl std::fmt::Debug for Changes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Changes").field("place", &self.client.address).finish_non_exhaustive()
    }
}
