//! S11: a raft identity never runs from two disks, or from a rolled-back one.
//!
//! When etcd starts, its data must be the original for that ID, no reachable host may use the ID, and the log must be
//! as long as the peers remember. Duplicates must also stop once they are detectable. Not checked, because
//! undetectable: a rollback that no answering peer remembers, and a copy whose original is unreachable.

use crate::sim::Sim;
use e2d_core::base::id::MemberId;
use e2d_core::base::quorum;
use e2d_core::state::lineage::{Lineage, LineageState};
use std::collections::BTreeMap;

/// Checks that a starting etcd has the original, current data of its member ID, and that no reachable host uses that
/// ID.
pub fn on_etcd_start(sim: &mut Sim, h: usize) {
    let Some(disk) = &sim.hosts[h].volume.data else { return };
    let (member, serial, length) = (disk.member, disk.serial, disk.log.len());
    let twin = (0..sim.hosts.len()).find(|&other| {
        let heard = sim.gossip_connected(h, other) && sim.is_settled(h, other);
        other != h && heard && sim.hosts[other].running_member() == Some(member) && !are_hidden_by_dns(sim, h, other)
    });
    if let Some(twin) = twin {
        sim.breach("S11", &format!("member {member} runs on host{twin}, and is started on host{h}"));
    }
    match sim.ledger.last_run.get(&member).copied() {
        Some((first, _)) if first != serial && !is_rollback_undetectable(sim, h) && !is_copy_of_deleted_pod(sim, h) => {
            sim.breach("S11", &format!("member {member} runs from a different disk on host{h}"));
        }
        Some((_, longest)) if length < longest && peers_remember_longer_log(sim, h, length) => {
            sim.breach("S11", &format!("member {member} on host{h} has {length} entries and had {longest}"));
        }
        _ => {
            sim.ledger.last_run.insert(member, (serial, length));
        }
    }
}

/// Checks the decision to start etcd: no reply to the startup check may report a longer log than this disk has.
pub fn on_start_decision(sim: &mut Sim, h: usize) {
    let (Some(process), Some(disk)) = (&sim.hosts[h].process, &sim.hosts[h].volume.data) else { return };
    let (member, length) = (disk.member, disk.log.len());
    let answers = process.world.interview.iter().flat_map(|check| check.answers.values());
    let reported = answers.filter_map(|reply| reply.heard).map(|heard| heard.index).max();
    if reported.is_some_and(|reported| reported > length as u64) {
        sim.breach("S11", &format!("member {member} on host{h} has {length} entries; peers saw {reported:?}"));
    }
}

/// Returns whether a single node's rollback to before etcd's first start is undetectable. There is no peer, and the
/// lineage object is either deleted or still in the `forming` state.
fn is_rollback_undetectable(sim: &Sim, h: usize) -> bool {
    let forms = |lineage: &Lineage| lineage.state == LineageState::Forming;
    sim.hosts[h].volume.rolled_back && sim.setup.hosts == 1 && sim.store(h).lineage().is_none_or(forms)
}

/// A Pod that was copied before its first start creates its own data. [`super::confirmed_names`] checks that start.
fn is_copy_of_deleted_pod(sim: &Sim, h: usize) -> bool {
    let node = sim.hosts[h].volume.node();
    let mut copies = sim.hosts.iter().filter(|host| host.volume.node() == node);
    copies.clone().count() > 1 && copies.any(|host| host.is_force_deleted)
}

/// Returns whether a majority of reachable peers remember a longer log for this node. A rollback is detectable only if
/// a peer that replies remembers it.
fn peers_remember_longer_log(sim: &Sim, h: usize, length: usize) -> bool {
    let Some(node) = sim.hosts[h].volume.node() else { return false };
    let remembers = |other: &usize| {
        let more = sim.hosts[*other].volume.recall.heard.get(&node).is_some_and(|heard| heard.index > length as u64);
        let reachable =
            sim.hosts[*other].process.is_some() && sim.gossip_connected(h, *other) && sim.is_settled(h, *other);
        *other != h && more && reachable
    };
    (0..sim.hosts.len()).filter(remembers).count() >= quorum::majority(super::resizing::size(sim))
}

/// Records each running member's applied index, and checks that no member ID runs on two hosts. It does not record the
/// log length, because a leader may legitimately truncate a log.
pub fn check(sim: &mut Sim) {
    let mut running: BTreeMap<MemberId, usize> = BTreeMap::new();
    let mut twins = None;
    for (h, host) in sim.hosts.iter().enumerate() {
        let (Some(_), Some(disk)) = (&host.etcd, &host.volume.data) else { continue };
        if !host.is_duplicate {
            sim.ledger.last_run.insert(disk.member, (disk.serial, disk.applied.index));
        }
        let Some(member) = host.running_member() else { continue };
        if let Some(other) = running.insert(member, h) {
            if are_hidden_by_dns(sim, h, other) {
                sim.ledger.twins_hidden_at = sim.queue.now();
            }
            let since = sim.hosts[other].etcd_changed.max(host.etcd_changed).max(sim.ledger.twins_hidden_at);
            let long = sim.queue.now().since(since).as_secs() >= 20;
            let heard = sim.gossip_connected(h, other)
                && sim.is_settled(h, other)
                && sim.queue.now().since(host.changed).as_secs() >= 20;
            twins = twins.or((long && heard).then_some((member, other, h)));
        }
    }
    if let Some((member, a, b)) = twins {
        sim.breach("S11", &format!("member {member} runs on both host{a} and host{b}"));
    }
}

/// Returns whether a Pod and its copy cannot have met: DNS need not list the other, and no peer is in contact with both.
/// If both serve, [`super::confirmed_names`] still requires that they meet in the store.
fn are_hidden_by_dns(sim: &Sim, a: usize, b: usize) -> bool {
    let knows = |h: usize, other: usize| {
        let gossip = sim.hosts[h].process.as_ref().and_then(|process| process.gossip.as_ref());
        gossip.is_some_and(|gossip| gossip.live_processes().any(|node| Some(node) == sim.hosts[other].volume.node()))
    };
    let is_common_peer = |h: usize| {
        let reaches = |twin: usize| h != twin && sim.gossip_connected(h, twin) && knows(twin, h);
        reaches(a) && reaches(b)
    };

    sim.setup.uses_names() && !knows(a, b) && !knows(b, a) && !(0..sim.hosts.len()).any(is_common_peer)
}
