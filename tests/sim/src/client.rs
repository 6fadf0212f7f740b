//! A client that writes continuously and records every acknowledgement.

use crate::ledger::Pending;
use crate::raft::{Entry, Op};
use crate::sim::{Event, Sim};
use e2d_core::observe::Gate;
use rand::RngExt;

/// Sends one write through a random host, and schedules the next write.
pub fn write(sim: &mut Sim) {
    let pause = sim.millis(100, 600);
    sim.queue.after(pause, Event::Client);
    write_to_copy(sim);
    if sim.is_idle {
        return;
    }
    let endpoints: Vec<usize> = (0..sim.hosts.len()).filter(|h| !sim.hosts[*h].is_duplicate).collect();
    let h = endpoints[sim.rng.random_range(0..endpoints.len())];
    let open = sim.hosts[h].runs() && sim.hosts[h].etcd.as_ref().is_some_and(|etcd| etcd.gate == Gate::Open);
    // A leader that has lost quorum but not yet stepped down accepts writes that it cannot commit.
    let leads = sim.hosts[h].etcd.as_ref().is_some_and(|etcd| etcd.server.leads);
    let leader = if open { sim.leader_for(h).or(leads.then_some(h)) } else { None };
    if let Some(leader) = leader {
        propose(sim, leader);
    }
}

/// Gives a copy of the cluster a write of its own. The ledger tracks only the original's.
fn write_to_copy(sim: &mut Sim) {
    let copies = (sim.setup.hosts..sim.hosts.len()).filter(|_| sim.setup.has_other_histories());
    let Some(leader) = copies.into_iter().find_map(|h| sim.serving(h).and(sim.leader_for(h))) else { return };
    let Some(disk) = &mut sim.hosts[leader].volume.data else { return };

    sim.ledger.writes += 1;
    disk.log.push(Entry { term: disk.term, op: Op::Put(sim.ledger.writes) });
}

/// Appends a new write to a leader's log.
pub(crate) fn propose(sim: &mut Sim, leader: usize) {
    sim.ledger.writes += 1;
    let write = sim.ledger.writes;
    let Some(disk) = &mut sim.hosts[leader].volume.data else { return };
    disk.log.push(Entry { term: disk.term, op: Op::Put(write) });
    let pending = Pending { write, leader, cluster: disk.cluster, term: disk.term, index: disk.log.len() };
    sim.ledger.pending.push(pending);
}

/// Acknowledges committed writes, and drops pending writes whose leader or log entry is gone.
pub fn acknowledge(sim: &mut Sim) {
    let pending = std::mem::take(&mut sim.ledger.pending);
    for write in pending {
        let host = &sim.hosts[write.leader];
        let leads = host.runs() && host.etcd.as_ref().is_some_and(|etcd| etcd.server.leads);
        let Some(disk) = host.volume.data.as_ref().filter(|disk| leads && disk.cluster == write.cluster) else {
            continue;
        };
        let entry = disk.log.get(write.index - 1);
        if entry.is_none_or(|entry| entry.term != write.term || entry.op != Op::Put(write.write)) {
            continue;
        }
        if disk.applied.index >= write.index {
            let revision = disk.applied.keys.writes.get(&write.write).copied().unwrap_or_default();
            sim.ledger.acked.entry(write.cluster).or_default().insert(write.write, revision);
            sim.ledger.acks += 1;
        } else {
            sim.ledger.pending.push(write);
        }
    }
}
