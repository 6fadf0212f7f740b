//! S10: only a member that has caught up may vote.
//!
//! A promoted learner must be running and nearly level with the leader. Only initial members vote before they have run.
//! Not checked: commit latency after a promotion.

use crate::raft::Op;
use crate::sim::Sim;

/// How many log entries a learner may lag behind the leader when it is promoted.
const MAX_LAG: usize = 500;

/// The lag in entries that is always allowed, even if it exceeds 10 % of a short log. It covers writes that arrive
/// while the learner's progress is reported.
const MIN_ALLOWED_LAG: usize = 10;

/// Checks that a learner has caught up when its promotion is proposed.
pub fn on_proposal(sim: &mut Sim, leader: usize, op: &Op) {
    let Op::Promote(member) = op else { return };
    let applied = |h: usize| sim.hosts[h].volume.data.as_ref().map_or(0, |disk| disk.applied.index);
    let running = (0..sim.hosts.len()).filter(|h| sim.hosts[*h].running_member() == Some(*member)).map(applied).max();
    // A learner's last known index counts for 5 s after it was last heard, because no node can know yet that it is
    // down.
    let presence = sim.ledger.presence.get(member);
    let recently = presence.is_some_and(|presence| sim.queue.now().since(presence.heard).as_secs() < 5);
    let last = sim.ledger.last_run.get(member).filter(|_| recently).map(|(_, applied)| *applied);
    let learner = running.max(last);
    let leader_index = applied(leader);
    let near = (leader_index * 9 / 10).min(leader_index.saturating_sub(MIN_ALLOWED_LAG));
    if learner.is_none_or(|index| index < near || index + MAX_LAG < leader_index) {
        let why = format!("member {member} is promoted with {learner:?} of {leader_index} entries applied");
        sim.breach("S10", &why);
    }
}

/// Checks that every voter other than an initial member has run.
pub fn check(sim: &mut Sim) {
    let mut broken = None;
    for host in &sim.hosts {
        let Some(disk) = host.volume.data.as_ref().filter(|_| host.etcd.is_some()) else { continue };
        let mut slots = disk.applied.members.iter();
        let early = slots.find(|(id, slot)| slot.voter && slot.name.is_empty() && !disk.base.members.contains_key(id));
        broken = broken.or(early.map(|(id, _)| *id));
    }
    if let Some(member) = broken {
        sim.breach("S10", &format!("member {member} is a voter but has never run"));
    }
}
