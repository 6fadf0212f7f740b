//! Disseminates items by push, with anti-entropy to repair losses.
//!
//! In a small cluster, an update goes to every live peer. In a large one it goes to a few random peers, who forward
//! it on first receipt, reaching nearly all nodes in a few hops. Anti-entropy periodically compares with one peer:
//! the root hash, then bucket hashes, then item heads. Each side then pushes and pulls the differences.

use super::Engine;
use crate::counters::Rejection;
use crate::event::{Event, Refusal};
use crate::identity::Peer;
use crate::items::digest::{BUCKETS, BucketHashes};
use crate::items::{Head, Items, Key, MergeResult, Version};
use crate::packet::{MAX_DATAGRAM_PAYLOAD, MAX_FRAME_PAYLOAD};
use crate::timers::Timer;
use crate::wire::{Blob, Digest, Heads, ItemBatch, Message, WireItem};
use bytes::Bytes;
use e2d_core::base::id::NodeId;
use e2d_core::base::time::Moment;
use rand::RngExt as _;
use std::collections::BTreeMap;
use std::time::Duration;

/// How many peers an item is forwarded to in a large cluster. About e^-4 (2 %) of the nodes miss it, and get it through
/// anti-entropy.
const FANOUT: usize = 4;

/// The anti-entropy interval in a small cluster with recent activity.
const ACTIVE_SYNC_INTERVAL: Duration = Duration::from_millis(400);
/// The anti-entropy interval in an idle small cluster, where only a fault could have left a difference.
const IDLE_SYNC_INTERVAL: Duration = Duration::from_secs(5);
/// The anti-entropy interval in a large cluster, where updates may still be propagating.
const LARGE_SYNC_INTERVAL: Duration = Duration::from_secs(1);
/// A cluster is idle after this long without activity. By then, every pair of nodes has synced many times.
const IDLE_AFTER: Duration = Duration::from_secs(10);

/// An upper bound on an item's encoded size without its body: two IDs, three numbers, an age and a length.
const ITEM_OVERHEAD: usize = 48;

/// An upper bound on the encoded size of an item's head: its key and version, without the body.
const HEAD_BYTES: usize = 40;

/// A batch that needs more datagrams than this is sent over TCP.
const MAX_DATAGRAMS: usize = 4;

/// The maximum number of item batches sent to one peer at once. The next anti-entropy round covers the rest.
const MAX_FRAMES: usize = 16;

impl Engine {
    pub(super) fn publish(&mut self, topic: u8, body: Bytes) {
        if !self.check_body_size(&body) {
            return;
        }
        let Peer { node: origin, boot, .. } = self.me.peer;
        if !self.items.can_use_topic(origin, topic) {
            return self.events.push(Event::Refused(Refusal::TooManyTopics { topic }));
        }
        self.publish_count += 1;
        self.last_activity = self.now;
        let version = Version { bump: self.me.bump, boot, counter: self.publish_count };
        self.items.publish(Head { origin, topic, version }, body);
        self.disseminate(&[(origin, topic)], None);
    }

    /// Pushes updated items to every peer of a small cluster, or to a random few of a large one. Skips `sender`, the
    /// node that they came from.
    pub(super) fn disseminate(&mut self, keys: &[Key], sender: Option<NodeId>) {
        if keys.is_empty() {
            return;
        }
        let to: Vec<Peer> = if self.is_small() { self.swim.live().collect() } else { self.random_live_peers(FANOUT) };
        let to: Vec<Peer> = to.into_iter().filter(|peer| Some(peer.node) != sender).collect();
        self.push(&to, keys, true);
    }

    fn random_live_peers(&mut self, wanted: usize) -> Vec<Peer> {
        let live = self.swim.live_count();
        let mut chosen = rand::seq::index::sample(&mut self.rng, live, wanted.min(live)).into_vec();
        chosen.sort_unstable();
        let mut members = self.swim.live().enumerate();
        chosen.into_iter().filter_map(|wanted| members.find(|(at, _)| *at == wanted).map(|(_, peer)| peer)).collect()
    }

    /// Sends the items with these keys to each peer in `to`. `is_hot` marks new updates, which a large cluster
    /// forwards.
    pub(super) fn push(&mut self, to: &[Peer], keys: &[Key], is_hot: bool) {
        let payloads = pack(&self.items, keys, is_hot, self.now);
        for peer in to {
            for payload in &payloads {
                self.send(*peer, payload.clone());
            }
        }
    }

    pub(super) fn receive_items(&mut self, from: Peer, batch: &ItemBatch<'_>) {
        let mut updated = Vec::new();
        for item in &batch.words {
            if item.head.origin == self.me.peer.node {
                self.handle_own_item(&item.head);
            } else if self.merge_item(from, item) {
                updated.push((item.head.origin, item.head.topic));
            }
        }
        if batch.hot && !self.is_small() {
            self.disseminate(&updated, Some(from.node));
        }
    }

    /// Merges an item, the value that a node has published on a topic, into the local store, and queues the resulting
    /// events for the application. `from` is the peer that sent it: its publisher (`direct`) or a relay.
    ///
    /// Returns `true` if the item was stored, so that the caller can forward it.
    fn merge_item(&mut self, from: Peer, item: &WireItem<'_>) -> bool {
        let Head { origin, topic, version } = item.head;
        let direct = from.node == origin && from.boot == version.boot;
        let gone_for = Duration::from_secs(item.gone_for_secs.into());

        match self.items.merge(item.head, item.body.0, direct, gone_for, self.now) {
            MergeResult::Accepted { notify: should_notify, ended } => {
                // The publisher has restarted, and the items of its previous process were dropped.
                if let Some(boot) = ended {
                    self.events.push(Event::ItemsEnded { origin, boot });
                }
                if should_notify {
                    let body = Bytes::copy_from_slice(item.body.0);
                    let Version { boot, counter, .. } = version;
                    self.events.push(Event::Item { origin, boot, topic, counter, body, direct });
                }
                true
            }
            // The publisher is alive, but another process with its node ID has a higher bump (generation number). Tell
            // the publisher which value to exceed.
            MergeResult::Superseded(_) if direct && self.limiter.allow(self.now, (from.addr, from.boot)) => {
                let identity = crate::identity::Identity { peer: from, bump: version.bump };
                self.send_hello_reply(identity, None, None);
                false
            }
            MergeResult::Rejected => {
                self.counters.reject(Rejection::Full);
                false
            }
            MergeResult::Duplicate | MergeResult::Stale | MergeResult::Superseded(_) => false,
        }
    }

    /// Handles a received item that has this node's ID. If another process published it, raises this process's bump
    /// (generation number) to supersede that process.
    fn handle_own_item(&mut self, head: &Head) {
        if head.version.boot != self.me.peer.boot {
            self.raise_bump_above(head.version.bump);
        }
    }

    pub(super) fn set_digest_timer(&mut self) {
        let pause = match (self.is_small(), self.now.since(self.last_activity) < IDLE_AFTER) {
            (true, true) => ACTIVE_SYNC_INTERVAL,
            (true, false) => IDLE_SYNC_INTERVAL,
            (false, _) => LARGE_SYNC_INTERVAL,
        };
        let pause = self.jitter(pause);
        self.timers.set(self.now + pause, Timer::Digest);
    }

    pub(super) fn sync_with_next_peer(&mut self) {
        self.sync_count = self.sync_count.wrapping_add(1);
        let peer = if self.is_small() {
            let turn = self.sync_count.checked_rem(self.swim.live_count());
            turn.and_then(|turn| self.peers.live().nth(turn)).map(|row| row.identity.peer)
        } else {
            self.random_live_peers(1).first().copied()
        };
        if let Some(peer) = peer {
            self.sync_with(peer);
        }
    }

    pub(super) fn sync_with(&mut self, peer: Peer) {
        let digest = Digest { items: self.items.hashes().root(), live: self.peers.live_hash(self.me) };
        self.send(peer, Message::Digest(digest).encode());
    }

    pub(super) fn receive_digest(&mut self, from: Peer, digest: Digest) {
        if digest.live != self.peers.live_hash(self.me) {
            self.send_members(from);
        }
        if digest.items == self.items.hashes().root() {
            return;
        }
        let max_heads = MAX_DATAGRAM_PAYLOAD / HEAD_BYTES;
        let heads: Vec<Head> = self.items.heads(u64::MAX).take(max_heads + 1).collect();
        let response = if heads.len() <= max_heads {
            Message::Heads(Heads { mask: u64::MAX, heads }).encode()
        } else {
            Message::BucketHashes(Blob(&self.items.hashes().to_bytes())).encode()
        };
        self.send(from, response);
    }

    pub(super) fn receive_bucket_hashes(&mut self, from: Peer, hashes: &[u8]) -> Result<(), Rejection> {
        let theirs = BucketHashes::from_bytes(hashes).ok_or(Rejection::Malformed)?;
        let differing = self.items.hashes().differing(&theirs);
        let first = self.rng.random_range(0..BUCKETS);
        let mut response = Heads { mask: 0, heads: Vec::new() };
        for at in (0..BUCKETS).map(|n| 1 << ((first + n) % BUCKETS)).filter(|bit| differing & bit != 0) {
            let more: Vec<Head> = self.items.heads(at).collect();
            let is_first = response.mask == 0;
            if !is_first && (response.heads.len() + more.len()) * HEAD_BYTES > MAX_FRAME_PAYLOAD {
                break;
            }
            response.mask |= at;
            response.heads.extend(more);
        }
        if response.mask != 0 {
            self.send(from, Message::Heads(response).encode());
        }
        Ok(())
    }

    pub(super) fn receive_heads(&mut self, from: Peer, heads: &Heads) {
        let theirs: BTreeMap<Key, Version> = heads.heads.iter().map(|h| ((h.origin, h.topic), h.version)).collect();
        let lacks =
            |mine: &Head| theirs.get(&(mine.origin, mine.topic)).is_none_or(|version| mine.version.supersedes(version));
        let push: Vec<Key> = self.items.heads(heads.mask).filter(lacks).map(|h| (h.origin, h.topic)).collect();
        self.push(&[from], &push, false);
        let mut pull = Vec::new();
        for (key, version) in theirs {
            let (origin, topic) = key;
            if origin == self.me.peer.node {
                self.handle_own_item(&Head { origin, topic, version });
            } else if self.items.is_newer(&Head { origin, topic, version }) {
                pull.push(key);
            }
        }
        if !pull.is_empty() {
            self.send(from, Message::Pull(pull).encode());
        }
    }
}

/// Encodes the stored items with these keys into message payloads: datagram-sized if a few datagrams hold them all, and
/// otherwise sized for TCP frames. `hot` marks new updates, which receivers in a large cluster forward.
///
/// Unknown keys are skipped. So are items beyond `MAX_FRAMES` payloads, which the next anti-entropy round delivers.
fn pack(items: &Items, keys: &[Key], hot: bool, now: Moment) -> Vec<Vec<u8>> {
    let wire_items: Vec<WireItem<'_>> = keys
        .iter()
        .filter_map(|&(origin, topic)| {
            let entry = items.get((origin, topic))?;
            // Say how long the publisher has been down, so that relaying an item does not delay its expiry.
            let gone_for_secs = items.gone_for(origin, now).as_secs() as u16;
            let head = Head { origin, topic, version: entry.version };
            Some(WireItem { head, gone_for_secs, body: Blob(&entry.body) })
        })
        .collect();

    let size = |item: &WireItem<'_>| item.body.0.len() + ITEM_OVERHEAD;
    let total: usize = wire_items.iter().map(size).sum();
    let needs_tcp = total > MAX_DATAGRAMS * MAX_DATAGRAM_PAYLOAD;
    let limit = if needs_tcp { MAX_FRAME_PAYLOAD } else { MAX_DATAGRAM_PAYLOAD };

    let mut payloads = Vec::new();
    let mut rest = wire_items.as_slice();
    while !rest.is_empty() && payloads.len() < MAX_FRAMES {
        // The message tag and the `hot` flag, then the item count.
        let mut bytes = 2 + 3;
        let fitting = rest.iter().take_while(|item| {
            bytes += size(item);
            bytes <= limit
        });

        // An item that exceeds the limit gets a payload of its own.
        let (batch, later) = rest.split_at(fitting.count().max(1));
        payloads.push(Message::Items(ItemBatch { hot, words: batch.to_vec() }).encode());
        rest = later;
    }

    payloads
}
