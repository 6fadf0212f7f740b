//! Stores each node's latest published item per topic.
//!
//! Only the origin node creates an item, and a per-process counter orders its items. Processes of one node are ordered
//! by (bump, boot), where the bump is a generation number. A new process picks a bump above any that its peers
//! remember, so it wins without a clock or durable state. The highest pair seen is the node's *current process*. Items
//! from older processes are rejected, and a new current process drops the previous one's items on all topics. Stores
//! that receive the same items therefore converge in any delivery order.
//!
//! Limits: [`MAX_ORIGINS`] nodes, [`MAX_TOPICS`] topics per node, [`MAX_ITEM_BYTES`] per body and [`MAX_STORE_BYTES`]
//! in total. Items expire when no peer has seen their node alive for [`DEAD_ITEM_TTL`]. That age is sent with the item, so
//! replicas cannot keep each other alive.

pub(crate) mod digest;

use bytes::Bytes;
use digest::BucketHashes;
use e2d_core::base::id::{BootId, NodeId};
use e2d_core::base::time::Moment;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The maximum number of nodes whose items are stored.
pub const MAX_ORIGINS: usize = 2048;
/// The maximum number of topics per node.
pub const MAX_TOPICS: usize = 8;
/// The maximum body size of an item, request or response.
pub const MAX_ITEM_BYTES: usize = 64 * 1024;
/// The maximum total size of all item bodies.
pub(crate) const MAX_STORE_BYTES: usize = 16 * 1024 * 1024;
/// How long the items that a node published are kept after it is marked down.
pub(crate) const DEAD_ITEM_TTL: Duration = Duration::from_mins(10);

/// A value that one node published on one topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item {
    /// The publishing node.
    pub origin: NodeId,
    /// The publishing process.
    pub boot: BootId,
    /// The caller defines what each topic means.
    pub topic: u8,
    /// Increases with each item that the process publishes.
    pub counter: u64,
    pub body: Bytes,
    /// Whether the item came from its origin, rather than being relayed by a trusted peer.
    pub direct: bool,
}

/// Orders the items of one node and topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Version {
    pub(crate) bump: u32,
    pub(crate) boot: BootId,
    pub(crate) counter: u64,
}

impl Version {
    pub(crate) fn supersedes(&self, other: &Self) -> bool {
        if self.boot == other.boot {
            (self.counter, self.bump) > (other.counter, other.bump)
        } else {
            (self.bump, self.boot) > (other.bump, other.boot)
        }
    }
}

/// An item's origin node and topic.
pub(crate) type Key = (NodeId, u8);

/// An item's key and version, without its body.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Head {
    pub(crate) origin: NodeId,
    pub(crate) topic: u8,
    pub(crate) version: Version,
}

#[derive(Clone)]
pub(crate) struct Entry {
    pub(crate) version: Version,
    pub(crate) body: Bytes,
    pub(crate) direct: bool,
}

struct Origin {
    /// The highest bump (generation number) seen for the node's current process, which `boot` identifies.
    bump: u32,
    boot: BootId,
    /// When the node's items expire. `None` while the node is alive.
    drop_at: Option<Moment>,
    topics: BTreeMap<u8, Entry>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum MergeResult {
    /// The item was stored. `notify` is set if the caller should get an event. `ended` is the previous process, if its
    /// items were dropped.
    Accepted { notify: bool, ended: Option<BootId> },
    /// The same version is already stored.
    Duplicate,
    /// A newer item of the same process is already stored.
    Stale,
    /// The item is from a process that a newer one of the same node has superseded. Holds the newer one's generation.
    Superseded(u32),
    /// A limit is reached, or the item's node has been down for too long.
    Rejected,
}

/// The latest gossiped value of every node, including this one, on each topic.
#[derive(Default)]
pub(crate) struct Items {
    origins: BTreeMap<NodeId, Origin>,
    bytes: usize,
    hashes: BucketHashes,
}

impl Items {
    /// Stores a received item, the value that a node (its origin) has published on a topic, unless it is outdated, a
    /// duplicate or over a limit.
    ///
    /// `boot` identifies one process of the node. Processes are ordered by `bump`, a generation number, and one
    /// process's items by `counter`. `direct` means that the origin itself sent the item. `gone_for` is how long the
    /// sender has considered the origin down.
    pub(crate) fn merge(
        &mut self,
        head: Head,
        body: &[u8],
        direct: bool,
        gone_for: Duration,
        now: Moment,
    ) -> MergeResult {
        let Version { bump, boot, counter } = head.version;
        let origin = self.origins.get(&head.origin);
        if let Some(current) = origin
            && current.boot != boot
            && (current.bump, current.boot) > (bump, boot)
        {
            return MergeResult::Superseded(current.bump);
        }

        let accepts_new_origin = gone_for < DEAD_ITEM_TTL && self.origins.len() < MAX_ORIGINS;
        if origin.is_none() && !accepts_new_origin {
            return MergeResult::Rejected;
        }

        // An item from a new process ends the node's previous process, whose items then no longer count.
        let replaced_process = origin.map(|origin| origin.boot).filter(|current_boot| *current_boot != boot);
        let stored = match origin {
            Some(origin) if replaced_process.is_none() => origin.topics.get(&head.topic),
            _ => None,
        };

        // The same counter means the same item, even if the bump differs. A relayed item is accepted once more when
        // its origin sends it directly.
        let is_same_item = stored.is_some_and(|entry| entry.version.counter == counter);
        let confirms_relayed = is_same_item && direct && stored.is_some_and(|entry| !entry.direct);
        match stored {
            Some(entry) if entry.version == head.version && !confirms_relayed => return MergeResult::Duplicate,
            Some(entry) if entry.version != head.version && !head.version.supersedes(&entry.version) => {
                return MergeResult::Stale;
            }
            _ if !self.has_capacity(&head, body.len(), replaced_process.is_some()) => return MergeResult::Rejected,
            _ => {}
        }

        let was_direct = is_same_item && stored.is_some_and(|entry| entry.direct);
        let dropped_items = replaced_process.is_some() && self.drop_items(head.origin);
        // The expiry applies only to an origin that was unknown, and is cancelled once SWIM reports it alive.
        let drop_at = now + DEAD_ITEM_TTL.saturating_sub(gone_for);
        self.put(head, Bytes::copy_from_slice(body), direct || was_direct, Some(drop_at));

        // The application needs no event for an item that was merely republished with a higher bump.
        let notify = !is_same_item || confirms_relayed;
        let ended = if dropped_items { replaced_process } else { None };
        MergeResult::Accepted { notify, ended }
    }

    fn put(&mut self, head: Head, body: Bytes, direct: bool, drop_at: Option<Moment>) {
        let Head { origin, topic, version } = head;
        let Version { bump, boot, .. } = version;
        let new = || Origin { bump, boot, drop_at, topics: BTreeMap::new() };
        let stored = self.origins.entry(origin).or_insert_with(new);
        stored.bump = if stored.boot == boot { stored.bump.max(bump) } else { bump };
        stored.boot = boot;
        self.bytes += body.len();
        self.hashes.toggle(&head);
        if let Some(old) = stored.topics.insert(topic, Entry { version, body, direct }) {
            self.bytes -= old.body.len();
            self.hashes.toggle(&Head { origin, topic, version: old.version });
        }
    }

    /// Returns whether a body of `len` bytes fits within the limits. Set `drops_others` if the origin's other items will
    /// be dropped first.
    fn has_capacity(&self, head: &Head, len: usize, drops_others: bool) -> bool {
        let topics = self.origins.get(&head.origin).map(|origin| &origin.topics);
        let replaced = |(topic, _): &(&u8, &Entry)| drops_others || **topic == head.topic;
        let freed: usize = topics.into_iter().flatten().filter(replaced).map(|(_, entry)| entry.body.len()).sum();
        let kept = topics.into_iter().flatten().filter(|item| !replaced(item)).count();
        len <= MAX_ITEM_BYTES && kept < MAX_TOPICS && self.bytes - freed + len <= MAX_STORE_BYTES
    }

    /// Returns whether the item with this key and version would replace the stored one.
    pub(crate) fn is_newer(&self, head: &Head) -> bool {
        let Some(origin) = self.origins.get(&head.origin) else { return true };
        let Version { bump, boot, .. } = head.version;
        if origin.boot == boot {
            origin.topics.get(&head.topic).is_none_or(|entry| head.version.supersedes(&entry.version))
        } else {
            (bump, boot) > (origin.bump, origin.boot)
        }
    }

    /// Returns whether `origin` may publish on `topic` without exceeding the topic limit.
    pub(crate) fn can_use_topic(&self, origin: NodeId, topic: u8) -> bool {
        let topics = self.origins.get(&origin).map(|origin| &origin.topics);
        topics.is_none_or(|topics| topics.contains_key(&topic) || topics.len() < MAX_TOPICS)
    }

    /// Stores an item of this node. The store's size limit applies only to other nodes' items.
    pub(crate) fn publish(&mut self, head: Head, body: Bytes) {
        self.put(head, body, true, None);
    }

    /// Sets a higher bump (generation number) on this node's items, so that they supersede those of an earlier process.
    /// Returns their keys.
    pub(crate) fn renew(&mut self, own: NodeId, bump: u32) -> Vec<Key> {
        let Some(origin) = self.origins.get_mut(&own) else { return Vec::new() };
        origin.bump = origin.bump.max(bump);
        for (topic, entry) in &mut origin.topics {
            self.hashes.toggle(&Head { origin: own, topic: *topic, version: entry.version });
            entry.version.bump = bump;
            self.hashes.toggle(&Head { origin: own, topic: *topic, version: entry.version });
        }
        origin.topics.keys().map(|topic| (own, *topic)).collect()
    }

    /// Records the process of `node` that SWIM reports as alive. An earlier process's items are dropped immediately,
    /// even before the new one publishes any. Returns the process whose items were dropped.
    pub(crate) fn set_current_process(&mut self, node: NodeId, bump: u32, boot: BootId) -> Option<BootId> {
        let Some(origin) = self.origins.get_mut(&node) else {
            if self.origins.len() < MAX_ORIGINS {
                self.origins.insert(node, Origin { bump, boot, drop_at: None, topics: BTreeMap::new() });
            }
            return None;
        };
        origin.drop_at = None;
        if origin.boot == boot {
            origin.bump = origin.bump.max(bump);
        }
        if origin.boot == boot || (bump, boot) < (origin.bump, origin.boot) {
            return None;
        }
        let ended = std::mem::replace(&mut origin.boot, boot);
        origin.bump = bump;
        self.drop_items(node).then_some(ended)
    }

    /// Returns the bump (generation number) that process `boot` must exceed for its items to be accepted. `None` if no
    /// other process of the node outranks it.
    pub(crate) fn bump_to_exceed(&self, node: NodeId, bump: u32, boot: BootId) -> Option<u32> {
        let origin = self.origins.get(&node)?;
        (origin.boot != boot && (origin.bump, origin.boot) > (bump, boot)).then_some(origin.bump)
    }

    /// Starts the expiry of a node's items, because none of its processes is alive.
    pub(crate) fn mark_down(&mut self, node: NodeId, now: Moment) {
        if let Some(origin) = self.origins.get_mut(&node) {
            origin.drop_at = origin.drop_at.or(Some(now + DEAD_ITEM_TTL));
        }
    }

    /// Drops expired items, and returns the processes that had published them.
    pub(crate) fn expire(&mut self, now: Moment) -> Vec<(NodeId, BootId)> {
        let is_expired = |origin: &Origin| origin.drop_at.is_some_and(|at| at <= now);
        let expired: Vec<_> =
            self.origins.iter().filter(|(_, o)| is_expired(o)).map(|(node, o)| (*node, o.boot)).collect();
        let mut ended = Vec::new();
        for (node, boot) in expired {
            ended.extend(self.drop_items(node).then_some((node, boot)));
            self.origins.remove(&node);
        }
        ended
    }

    /// Drops all items of a node, and returns whether there were any.
    fn drop_items(&mut self, node: NodeId) -> bool {
        let Some(origin) = self.origins.get_mut(&node) else { return false };
        let dropped = std::mem::take(&mut origin.topics);
        for (topic, entry) in &dropped {
            self.bytes -= entry.body.len();
            self.hashes.toggle(&Head { origin: node, topic: *topic, version: entry.version });
        }
        !dropped.is_empty()
    }

    pub(crate) fn get(&self, (origin, topic): Key) -> Option<&Entry> {
        self.origins.get(&origin)?.topics.get(&topic)
    }

    /// Returns how long the node has been considered down.
    pub(crate) fn gone_for(&self, node: NodeId, now: Moment) -> Duration {
        let drop_at = self.origins.get(&node).and_then(|origin| origin.drop_at);
        drop_at.map_or(Duration::ZERO, |at| DEAD_ITEM_TTL.saturating_sub(at.since(now)))
    }

    pub(crate) fn hashes(&self) -> &BucketHashes {
        &self.hashes
    }

    /// Returns the key and version of each item in the hash buckets selected by `mask`, in key order.
    pub(crate) fn heads(&self, mask: u64) -> impl Iterator<Item = Head> {
        self.origins
            .iter()
            .filter(move |(node, _)| mask & (1 << digest::bucket(**node)) != 0)
            .flat_map(|(node, origin)| origin.topics.iter().map(|(topic, entry)| (*node, *topic, entry.version)))
            .map(|(origin, topic, version)| Head { origin, topic, version })
    }

    /// Returns all items in key order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = Item> {
        self.origins
            .iter()
            .flat_map(|(node, origin)| origin.topics.iter().map(|(topic, entry)| entry.item((*node, *topic))))
    }
}

impl Entry {
    pub(crate) fn item(&self, (origin, topic): Key) -> Item {
        let Version { boot, counter, .. } = self.version;
        Item { origin, boot, topic, counter, body: self.body.clone(), direct: self.direct }
    }
}

#[cfg(test)]
mod tests;
