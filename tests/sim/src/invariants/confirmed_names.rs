//! S31: a node acts under a name only once its peers have confirmed it, and force-deleted Pods are not overruled.
//!
//! The exceptions of S1 and S11 for force-deleted Pods are recognized here.

use crate::dns;
use crate::host::Host;
use crate::sim::Sim;
use e2d_core::base::id::NodeId;
use e2d_core::base::quorum;
use e2d_core::decision::action::{Action, Launch};
use e2d_core::protocol::liveness;
use e2d_core::state::lineage::{Lineage, LineageState};
use e2d_core::state::local_state::Phase;
use std::time::Duration;

/// How long a node may rely on an answer, in steps of a tenth of a second.
const ANSWER_STEPS: u32 = 100;

/// The copy registers, the original polls, and the copy polls. Each can take 5 s.
const FENCING_TIME: Duration = Duration::from_secs(16);

/// A member and its copy must find each other through the store, whatever the network does.
pub fn check(sim: &mut Sim) {
    let Some(twins @ [a, b]) = serving_twins(sim) else {
        sim.ledger.twins_serve_since = None;
        return;
    };
    let both_have_clients = twins.iter().all(|h| !sim.hosts[*h].is_duplicate);
    sim.ledger.has_two_histories |= both_have_clients && sim.leader_for(a) != sim.leader_for(b);

    let now = sim.queue.now();
    let share_store = sim.setup.has_store && twins.iter().all(|h| sim.hosts[*h].answerable_since.is_some());
    sim.ledger.twins_serve_since = share_store.then(|| sim.ledger.twins_serve_since.unwrap_or(now));

    if sim.ledger.twins_serve_since.is_some_and(|since| now.since(since) >= FENCING_TIME) {
        sim.breach("S11", &format!("host{a} and host{b} serve as one member, although both reach the store"));
    }
}

fn serving_twins(sim: &Sim) -> Option<[usize; 2]> {
    let mut pairs = (sim.setup.hosts..sim.hosts.len()).flat_map(|copy| (0..copy).map(move |other| [other, copy]));

    pairs.find(|twins| {
        let [a, b] = twins.map(|h| &sim.hosts[h]);
        let is_one_member = a.running_member() == b.running_member() && a.peer_url == b.peer_url;
        is_one_member && twins.iter().all(|h| sim.serving(*h).is_some())
    })
}

pub fn on_action_start(sim: &mut Sim, h: usize, action: &Action) {
    match action {
        Action::AddLearner { node, peer_url } => check_learner(sim, h, *node, peer_url),
        Action::Start(launch) => {
            check_join(sim, h, launch);
            check_namesake(sim, h);
        }
        Action::WriteLineage { lineage, .. } => check_new_epoch(sim, h, lineage),
        _ => {}
    }
}

fn check_learner(sim: &mut Sim, h: usize, node: NodeId, peer_url: &str) {
    let peer = sim.hosts[h].process.as_ref().and_then(|process| process.world.peers.get(&node));
    let address = peer.map(|peer| peer.addr);

    let mut recent = (0..=ANSWER_STEPS).map(|steps| sim.queue.now() - Duration::from_millis(100) * steps);
    if !recent.any(|at| dns::answer_at(sim, h, dns::name_of(peer_url), at) == address) {
        sim.breach("S31", &format!("host{h} adds node {node} at {peer_url}, which does not resolve to it"));
    }
}

/// A joining etcd can take the member ID of another name that resolves to its own address.
fn check_join(sim: &mut Sim, h: usize, launch: &Launch) {
    let host = &sim.hosts[h];
    let is_confusing =
        |url: &&String| **url != host.peer_url && dns::lookup(sim, h, dns::name_of(url)) == Some(host.addr);

    let is_join = host.volume.state.phase == Phase::Joining && host.volume.data.is_none();
    if is_join && let Some(url) = launch.members.iter().map(|(_, url)| url).find(is_confusing) {
        let what = format!("host{h} joins while {url} resolves to its own address");
        sim.breach("S11", &what);
    }
}

/// A member's copy may start only if one of the peers that answered it cannot reach the original.
fn check_namesake(sim: &mut Sim, h: usize) {
    let host = &sim.hosts[h];
    let is_namesake = |(other, theirs): &(usize, &Host)| {
        let is_nearby = theirs.up && theirs.is_duplicate == host.is_duplicate;
        *other != h && is_nearby && theirs.peer_url == host.peer_url && theirs.volume.node() == host.volume.node()
    };
    let Some((namesake, _)) = sim.hosts.iter().enumerate().find(is_namesake) else { return };

    let sees_namesake = |other: usize| {
        let both_run_e2d = sim.hosts[other].process.is_some() && sim.hosts[namesake].process.is_some();
        both_run_e2d && sim.gossip_connected(other, namesake) && sim.is_settled(other, namesake)
    };
    let answers =
        host.process.iter().flat_map(|process| &process.world.interview).flat_map(|check| check.answers.keys());
    let mut responders = answers
        .filter_map(|node| sim.hosts.iter().position(|host| host.up && host.volume.node() == Some(*node)))
        .peekable();

    let is_detectable = responders.peek().is_some() && responders.all(sees_namesake) && sim.network.loss == 0;
    if is_detectable && sim.hosts[namesake].etcd.is_some() {
        sim.breach("S31", &format!("host{h} starts as the member that its peers see on host{namesake}"));
    }

    let is_sole_voter = sim.hosts[h].volume.data.as_ref().is_some_and(|disk| disk.applied.voters().len() == 1);
    let reaches_a_peer = (0..sim.hosts.len()).any(|other| other != namesake && sim.raft_connected(namesake, other));
    let deleted = [h, namesake].into_iter().find(|twin| sim.hosts[*twin].is_force_deleted);
    sim.ledger.overtaken_originals.extend(deleted.filter(|_| is_sole_voter || reaches_a_peer));
}

/// While force-deleted Pods have quorum, a new epoch may start only if none of them could answer a challenge.
fn check_new_epoch(sim: &mut Sim, h: usize, lineage: &Lineage) {
    let Some(previous) = lineage.history.last().filter(|_| lineage.state == LineageState::Forming) else { return };
    let runs_previous = |host: &&Host| {
        let disk = host.volume.data.as_ref().filter(|disk| disk.cluster == previous.cluster_id);
        let is_voter = disk.is_some_and(|disk| disk.applied.is_voter(disk.member));
        host.is_force_deleted && host.etcd.is_some() && is_voter
    };
    let deleted: Vec<&Host> = sim.hosts.iter().filter(runs_previous).collect();

    let voters = deleted.iter().filter_map(|host| host.volume.data.as_ref()).map(|disk| disk.applied.voters().len());
    if !voters.min().is_some_and(|voters| quorum::reached(deleted.len(), voters)) {
        return;
    }

    let now = sim.queue.now();
    let can_answer = |host: &&Host| host.answerable_since.is_some_and(|since| now.since(since) >= liveness::TIMEOUT);
    if sim.setup.has_store && deleted.iter().any(can_answer) {
        sim.breach("S1", &format!("host{h} ends the epoch, although its force-deleted Pods can answer"));
    } else {
        sim.ledger.taken_over = true;
    }
}
