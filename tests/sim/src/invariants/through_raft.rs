//! S8: e2d changes a keyspace only through raft.
//!
//! Members that applied the same log must have the same keys. After an undetectable rollback, two logs can differ at the
//! same term and index; `converges` then requires the hash comparison to repair that. Not checked: an edit that all
//! members make identically.

use crate::actions::data::hash;
use crate::raft::Disk;
use crate::sim::Sim;
use e2d_core::base::id::ClusterId;
use std::collections::BTreeMap;

/// Compares the keyspaces of running members that have applied the same log.
pub fn check(sim: &mut Sim) {
    let mut seen: BTreeMap<(ClusterId, usize, u64), (&Disk, u32)> = BTreeMap::new();
    let mut broken = None;
    for host in sim.hosts.iter().filter(|host| host.running_member().is_some() && !host.is_duplicate) {
        let Some(disk) = host.volume.data.as_deref() else { continue };
        let index = disk.applied.index;
        let Some(last) = index.checked_sub(1).and_then(|last| disk.log.get(last)) else { continue };
        let hash = hash(&disk.applied.keys);
        let (other, first) = *seen.entry((disk.cluster, index, last.term)).or_insert((disk, hash));
        let has_forked = || sim.ledger.exempt.contains(&disk.cluster) && disk.log[..index] != other.log[..index];
        if first != hash && !has_forked() {
            broken = Some((disk.member, other.member));
        }
    }
    if let Some((a, b)) = broken {
        sim.breach("S8", &format!("members {a} and {b} have applied the same log and hold different keys"));
    }
}
