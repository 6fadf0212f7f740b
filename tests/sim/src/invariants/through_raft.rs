//! S8: e2d changes a keyspace only through raft.
//!
//! Members that applied the same log must have the same keys. Not checked: an edit that all members make identically,
//! and clusters that lost committed entries to an undetectable rollback.

use crate::acts::data::hash;
use crate::sim::Sim;
use e2d_core::id::{ClusterId, MemberId};
use std::collections::BTreeMap;

/// Compares the members that run.
pub fn check(sim: &mut Sim) {
    let mut seen: BTreeMap<(ClusterId, usize, u64), (MemberId, u32)> = BTreeMap::new();
    let mut broken = None;
    for host in sim.hosts.iter().filter(|host| host.speaks().is_some()) {
        let disk = host.volume.data.as_ref().filter(|disk| !sim.ledger.forgiven.contains(&disk.cluster));
        let Some(disk) = disk else { continue };
        let Some(last) = disk.applied.index.checked_sub(1).and_then(|last| disk.log.get(last)) else { continue };
        let hash = hash(&disk.applied.keys);
        let (other, first) = *seen.entry((disk.cluster, disk.applied.index, last.term)).or_insert((disk.member, hash));
        if first != hash {
            broken = Some((disk.member, other));
        }
    }
    if let Some((a, b)) = broken {
        sim.breach("S8", &format!("members {a} and {b} have applied the same log and hold different keys"));
    }
}
