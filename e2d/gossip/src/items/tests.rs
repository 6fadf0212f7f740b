//! Tests item ordering against a model with the full history, and the store's limits.

use super::*;
use proptest::prelude::*;

const NOW: Moment = Moment(1_000_000_000);

fn head(origin: u64, topic: u8, bump: u32, boot: u64, counter: u64) -> Head {
    Head { origin: NodeId(origin), topic, version: Version { bump, boot: BootId(boot), counter } }
}

fn merge(items: &mut Items, head: Head) -> MergeResult {
    items.merge(head, &head.version.counter.to_be_bytes(), false, Duration::ZERO, NOW)
}

fn accepted(ended: Option<u64>) -> MergeResult {
    MergeResult::Accepted { notify: true, ended: ended.map(BootId) }
}

/// Generates one process's items, with consecutive counters and occasional increases of its bump (generation number).
fn process(origin: u64, boot: u64) -> impl Strategy<Value = Vec<Head>> {
    prop::collection::vec((0u8..3, 0u32..2), 0..6).prop_map(move |items| {
        let mut bump = boot as u32 % 3;
        let publish = |(counter, (topic, rise)): (usize, (u8, u32))| {
            bump += rise;
            head(origin, topic, bump, boot, counter as u64 + 1)
        };
        items.into_iter().enumerate().map(publish).collect()
    })
}

fn history() -> impl Strategy<Value = Vec<Head>> {
    let processes = [(1, 11), (1, 12), (1, 13), (2, 21), (2, 22)].map(|(origin, boot)| process(origin, boot));
    Vec::from(processes).prop_map(|items| items.concat())
}

/// Returns the items that the store should converge to: for each node, the last item per topic of its newest process,
/// which has the highest `(bump, boot)`.
fn model(history: &[Head]) -> Vec<Head> {
    let mut current: BTreeMap<NodeId, (u32, BootId)> = BTreeMap::new();
    for item in history {
        let rank = (item.version.bump, item.version.boot);
        let highest = current.entry(item.origin).or_insert(rank);
        *highest = rank.max(*highest);
    }
    let mut last: BTreeMap<Key, Head> = BTreeMap::new();
    for item in history.iter().filter(|item| current[&item.origin].1 == item.version.boot) {
        let latest = last.entry((item.origin, item.topic)).or_insert(*item);
        if item.version.counter > latest.version.counter {
            *latest = *item;
        }
    }
    last.into_values().collect()
}

proptest! {
    #[test]
    fn store_converges_in_any_delivery_order(history in history(), order in any::<prop::sample::Index>(), seed in any::<u64>()) {
        let mut shuffled = history.clone();
        for at in (1..shuffled.len()).rev() {
            shuffled.swap(at, (seed.rotate_left(at as u32) ^ order.index(97) as u64) as usize % (at + 1));
        }
        let mut items = Items::default();
        // Deliver everything twice, as anti-entropy would re-offer items that were rejected under an earlier process.
        for item in shuffled.iter().chain(&shuffled) {
            merge(&mut items, *item);
        }
        let heads: Vec<Head> = items.heads(u64::MAX).collect();
        prop_assert_eq!(&heads, &model(&history));

        let mut hashes = BucketHashes::default();
        for head in &heads {
            hashes.toggle(head);
        }
        prop_assert_eq!(&hashes, items.hashes());
        prop_assert_eq!(items.bytes, heads.len() * 8);
        for item in &history {
            let is_last = heads.contains(item);
            let result = merge(&mut items, *item);
            prop_assert_eq!(result == MergeResult::Duplicate, is_last, "{:?} again: {:?}", item, result);
        }
    }

    /// The counters of accepted items increase within a process, and another process's item is accepted only if that
    /// process outranks the previous one.
    #[test]
    fn stale_items_are_never_reported(history in history(), picks in prop::collection::vec(any::<prop::sample::Index>(), 0..60)) {
        let mut items = Items::default();
        let mut ranks: BTreeMap<BootId, u32> = BTreeMap::new();
        let mut reported: BTreeMap<Key, (BootId, u64)> = BTreeMap::new();
        for pick in picks.iter().filter(|_| !history.is_empty()) {
            let item = history[pick.index(history.len())];
            let Version { bump, boot, counter } = item.version;
            let rank = ranks.entry(boot).or_default();
            *rank = bump.max(*rank);
            let MergeResult::Accepted { notify: true, ended } = merge(&mut items, item) else { continue };
            if let Some((former, last)) = reported.get(&(item.origin, item.topic)) {
                let is_later = if boot == *former { counter > *last } else { (ranks[&boot], boot) > (ranks[former], *former) };
                prop_assert!(is_later, "{:?} was reported after item {} of {}", item, last, former);
            }
            reported.retain(|(origin, _), _| ended.is_none() || *origin != item.origin);
            reported.insert((item.origin, item.topic), (boot, counter));
        }
    }

    #[test]
    fn bucket_hashes_differ_exactly_when_item_versions_differ(history in history(), other in history()) {
        let of = |items: &[Head]| {
            let mut hashes = BucketHashes::default();
            for head in model(items) {
                hashes.toggle(&head);
            }
            hashes
        };
        let (left, right) = (of(&history), of(&other));
        let differing = left.differing(&right);
        prop_assert_eq!(differing == 0, model(&history) == model(&other));
        prop_assert_eq!(BucketHashes::from_bytes(&left.to_bytes()), Some(left));
    }
}

#[test]
fn new_process_drops_the_items_of_the_old_one() {
    let mut items = Items::default();
    assert_eq!(merge(&mut items, head(1, 0, 0, 50, 7)), accepted(None));
    assert_eq!(merge(&mut items, head(1, 1, 0, 50, 8)), accepted(None));
    assert_eq!(merge(&mut items, head(1, 0, 1, 9, 1)), accepted(Some(50)));
    assert_eq!(merge(&mut items, head(1, 1, 0, 50, 9)), MergeResult::Superseded(1));
    assert_eq!(items.iter().count(), 1);
    assert_eq!(items.bump_to_exceed(NodeId(1), 0, BootId(50)), Some(1));
    assert_eq!(items.bump_to_exceed(NodeId(1), 0, BootId(9)), None);
}

#[test]
fn membership_change_drops_old_items_before_the_new_process_publishes() {
    let mut items = Items::default();
    merge(&mut items, head(1, 0, 3, 50, 7));
    assert_eq!(items.set_current_process(NodeId(1), 2, BootId(60)), None, "a lower bump is an older process");
    assert_eq!(items.set_current_process(NodeId(1), 4, BootId(9)), Some(BootId(50)));
    assert_eq!(items.iter().count(), 0);
    assert_eq!(merge(&mut items, head(1, 0, 3, 50, 8)), MergeResult::Superseded(4));
    assert_eq!(
        merge(&mut items, head(1, 0, 0, 9, 1)),
        accepted(None),
        "the current process's items are accepted with any bump"
    );
}

#[test]
fn relayed_item_is_reported_once_more_when_its_origin_confirms_it() {
    let mut items = Items::default();
    let item_head = head(1, 0, 0, 50, 7);
    let merge = |items: &mut Items, direct| items.merge(item_head, b"word", direct, Duration::ZERO, NOW);
    assert_eq!(merge(&mut items, false), accepted(None));
    assert_eq!(merge(&mut items, true), accepted(None));
    assert_eq!(merge(&mut items, true), MergeResult::Duplicate);
    assert_eq!(merge(&mut items, false), MergeResult::Duplicate);
    let renewed = items.merge(head(1, 0, 5, 50, 7), b"word", false, Duration::ZERO, NOW);
    assert_eq!(
        renewed,
        MergeResult::Accepted { notify: false, ended: None },
        "the same item with a higher bump causes no event"
    );
    assert!(items.iter().all(|item| item.direct), "the item is still marked as received directly");
}

#[test]
fn dead_node_items_expire_counting_the_downtime_that_the_sender_reports() {
    let mut items = Items::default();
    let receive = |items: &mut Items, origin, secs| {
        items.merge(head(origin, 0, 0, 1, 1), b"", false, Duration::from_secs(secs), Moment(0))
    };
    assert_eq!(receive(&mut items, 1, 600), MergeResult::Rejected);
    assert_eq!(receive(&mut items, 2, 599), accepted(None));
    assert_eq!(
        items.gone_for(NodeId(2), Moment(0)),
        Duration::from_secs(599),
        "the reported downtime counts even right after this node starts"
    );
    items.set_current_process(NodeId(3), 0, BootId(1));
    assert_eq!(
        receive(&mut items, 3, 599),
        accepted(None),
        "a live node's items are accepted whatever downtime is reported"
    );
    let later = Moment(0) + Duration::from_secs(1);
    assert_eq!(items.expire(later), [(NodeId(2), BootId(1))]);
    assert_eq!(items.expire(later + DEAD_ITEM_TTL * 10), []);
    items.mark_down(NodeId(3), later);
    items.mark_down(NodeId(3), later + DEAD_ITEM_TTL / 2);
    assert_eq!(items.expire(later + DEAD_ITEM_TTL), [(NodeId(3), BootId(1))]);
    assert_eq!((items.bytes, items.hashes().root(), items.origins.len()), (0, 0, 0));
}

#[test]
fn item_store_is_bounded() {
    let mut items = Items::default();
    let body = vec![0; MAX_ITEM_BYTES];
    let mut merge = |origin, topic, body: &[u8]| {
        items.merge(head(origin, topic, 0, 1, 1), body, false, Duration::ZERO, NOW) != MergeResult::Rejected
    };
    assert!(!merge(1, 0, &vec![0; MAX_ITEM_BYTES + 1]));
    assert_eq!((0..=255).filter(|topic| merge(1, *topic, b"")).count(), MAX_TOPICS);
    assert_eq!((2..5_000).filter(|origin| merge(*origin, 0, &body)).count(), MAX_STORE_BYTES / MAX_ITEM_BYTES);
    assert_eq!((2..10_000).filter(|origin| merge(*origin, 1, b"")).count(), MAX_ORIGINS - 1);
    assert_eq!((items.bytes, items.origins.len()), (MAX_STORE_BYTES, MAX_ORIGINS));
}
