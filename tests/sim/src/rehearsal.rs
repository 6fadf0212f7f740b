//! A restore rehearsal: empty hosts in a duplicate network, with the members' addresses and the same backup store.
//!
//! The rehearsal must not change the lineage while a member can answer its challenge (S1). If none can, it may take
//! over. Two clusters then exist, and the run checks only that the old one is fenced and keeps its data (S6, S16).

use crate::faults::Fault;
use crate::faults::schedule::Drawn;
use crate::host::Host;
use crate::setup::StoreSharing;
use crate::sim::{Event, Sim};
use crate::store::Access;
use e2d_core::decision::action::Action;
use e2d_core::operator::RequestKind;
use e2d_core::protocol::{branches, liveness};
use e2d_core::state::lineage::{Lineage, LineageState};
use rand::RngExt;
use std::time::Duration;

/// Returns the faults of the scenario. The seed selects whether the cluster is idle, and whether it loses the store.
pub(crate) fn faults(sim: &mut Sim) -> Drawn {
    let at = sim.millis(40_000, 50_000);
    let later = at + Duration::from_mins(1);
    let store = |when, access| (0..sim.setup.hosts).map(|h| (when, Fault::Store(h, access))).collect::<Drawn>();
    let mut drawn = vec![(at, Fault::Rehearse), (later + Duration::from_secs(40), Fault::Heal)];
    match sim.setup.seed % 4 {
        0 => {}
        1 => {
            drawn
                .extend([(at.saturating_sub(Duration::from_secs(10)), Fault::Idle(true)), (later, Fault::Idle(false))]);
        }
        2 => drawn.extend([store(at, Access::Down), store(later, Access::Open)].concat()),
        // A member's answer to the challenge still counts during a later store outage.
        _ => drawn.extend([store(at + Duration::from_secs(25), Access::Down), store(later, Access::Open)].concat()),
    }
    drawn
}

/// Starts a duplicate host for each member. The rehearsal's operator may also try `e2d recover` on them.
pub(crate) fn start(sim: &mut Sim) {
    let is_first = sim.hosts.len() == sim.setup.hosts && sim.setup.sharing == StoreSharing::Shared;
    let Some(lineage) = sim.stores[0].lineage().filter(|lineage| is_first && lineage.state == LineageState::Live)
    else {
        return;
    };
    let is_member = |h: &usize| lineage.members.iter().any(|member| member.peer_url == sim.hosts[*h].peer_url);
    for original in (0..sim.setup.hosts).filter(is_member).collect::<Vec<_>>() {
        let (h, delay) = (sim.hosts.len(), sim.millis(0, 4_000));
        sim.hosts.push(Host {
            is_duplicate: true,
            peer_url: sim.hosts[original].peer_url.clone(),
            ..Host::new(original)
        });
        sim.queue.after(delay, Event::Fault(Fault::PowerOn(h)));
        if sim.rng.random_bool(0.2) {
            sim.queue.after(delay + Duration::from_secs(3), Event::Fault(Fault::Request(h, RequestKind::Recover, 12)));
        }
    }
}

/// Removes the hosts of a rehearsal that has not taken over.
pub(crate) fn end(sim: &mut Sim) {
    for h in (0..sim.hosts.len()).filter(|h| sim.hosts[*h].is_duplicate && !sim.ledger.taken_over).collect::<Vec<_>>() {
        sim.power_off(h);
        sim.hosts[h].gone = true;
    }
}

/// Tracks since when each member could have answered or extended a challenge. Runs once per heartbeat.
pub(crate) fn update_answerable(sim: &mut Sim) {
    let now = sim.queue.now();
    for host in &mut sim.hosts {
        let is_member = |process: &crate::host::Process| {
            let (world, state) = (&process.world, &host.volume.state);
            let is_current = |lineage: &Lineage| {
                is_challenged(lineage) && state.place.is_some_and(|membership| membership.claim == lineage.claim.nonce)
            };
            state.home.as_ref() == Some(&host.peer_url) && world.lineage().is_some_and(is_current)
        };
        let is_able = host.runs()
            && !host.is_fenced_copy()
            && host.access == Access::Open
            && host.process.as_ref().is_some_and(is_member);
        host.answerable_since = is_able.then(|| host.answerable_since.unwrap_or(now));
    }
}

/// Checks a rehearsal host's decision to write the lineage object.
pub(crate) fn on_action_start(sim: &mut Sim, h: usize, action: &Action) {
    if !sim.hosts[h].is_duplicate || sim.ledger.taken_over || !matches!(action, Action::WriteLineage { .. }) {
        return;
    }
    // A copy of the disks that has become the live history keeps its member list up to date.
    let keeps_epoch = matches!(action, Action::WriteLineage { lineage, .. } if lineage.state == LineageState::Live);
    let own = sim.hosts[h].process.as_ref().and_then(|process| branches::own(&process.world));
    if keeps_epoch && own.is_some() {
        return;
    }

    let known = sim.hosts[h].volume.recall.lineage.as_ref();
    let Some(lineage) = known.filter(|lineage| is_challenged(lineage)) else { return };
    let now = sim.queue.now();
    let can_answer = |host: &Host| {
        let is_listed = host.volume.node().and_then(|node| lineage.stored_member(node)).is_some_and(|member| {
            member.peer_url == host.peer_url
                && host.volume.data.as_ref().is_some_and(|disk| disk.member == member.member)
        });
        is_listed && host.answerable_since.is_some_and(|since| now.since(since) >= liveness::TIMEOUT)
    };
    if let Some(member) = sim.hosts.iter().position(can_answer) {
        sim.breach("S1", &format!("host{h} in a duplicate network ends the epoch, although host{member} can answer"));
    }
}

fn is_challenged(lineage: &Lineage) -> bool {
    matches!(lineage.state, LineageState::Live | LineageState::Pausing)
}
