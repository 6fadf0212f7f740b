//! Generators of realistic worlds for the property tests.

use crate::choices::Choices;
use crate::defrag_and_nospace::large_databases;
use crate::worlds::{
    LINEAGE, NOW, add_peer, addr, ago, disk, empty_node, empty_state, initial_member, invitation_for, know_lineage,
    leader, lineage, lineage_summary, live_lineage, make_follower, member_state, membership, name, node,
    node_with_data, see_store, snapshot, url,
};
use crate::{environment, noise};
use e2d_core::base::id::{BootId, ClusterId, Epoch, LineageId, MemberId, Nonce, Revision};
use e2d_core::observe::{DataDir, DiskData, ExitCause, Gate, Member, Process, Seen, Status, World};
use e2d_core::protocol::startup_check::{StartupCheck, StartupReply};
use e2d_core::state::epoch_end::{AfterPause, EpochEndRequest};
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState, Pinned, Source};
use e2d_core::state::local_state::{Identity, Membership, PeerPosition, Phase, SavedClusterState, State};
use e2d_core::state::node_state::{EtcdState, KvHash, LineageSummary, LogTail, NodeState, Progress, StoreState};
use std::time::Duration;

/// Generates a realistic world for the given cluster size.
pub(crate) type Situation = fn(&mut Choices<'_>, usize) -> World;

pub(crate) const ALL: &[Situation] = &[
    empty_nodes,
    bootstrap_claimed,
    bootstrap_live,
    restoring,
    leading,
    leading,
    leading_with_a_learner,
    large_databases,
    restarting,
    joining,
    all_gone,
    all_gone,
    newer_epoch,
    leaving,
    unadopted,
    epoch_ending,
];
/// Situations in which an epoch may start.
pub(crate) const EPOCH_STARTS: &[Situation] = &[empty_nodes, all_gone, bootstrap_claimed, restoring];
pub(crate) const MEMBERSHIP_CHANGES: &[Situation] = &[leading, leading_with_a_learner];
/// Situations in which data may be quarantined.
pub(crate) const QUARANTINES: &[Situation] = &[leaving, newer_epoch, restoring];
/// Situations in which etcd may start.
pub(crate) const ETCD_STARTS: &[Situation] = &[bootstrap_live, restoring, restarting, newer_epoch];

/// Generates a world from random numbers: one of `situations`, followed by mutations that may contradict it.
pub(crate) fn generate(situations: &[Situation], numbers: &[u16]) -> World {
    let choices = &mut Choices::new(numbers);
    let size = choices.one_of(&[3, 3, 3, 1, 5]);
    let situation = choices.pick(situations.len());
    let mut world = situations[situation](choices, size);
    for _ in 0..choices.one_of(&[0, 0, 1, 1, 2, 3, 5]) {
        noise::mutate(choices, &mut world);
    }
    for _ in 0..choices.one_of(&[0, 0, 0, 1, 2, 3]) {
        environment::mutate(choices, &mut world);
    }
    world
}

fn empty_nodes(choices: &mut Choices<'_>, size: usize) -> World {
    match choices.pick(10) {
        1..=4 => return crate::imports::old_backups(choices, size),
        5 => return crate::lost_lineage::lost_lineage(choices, size),
        _ => {}
    }
    let mut world = empty_node(size, !choices.chance(30));
    if world.policy.has_store {
        see_store(&mut world, None, vec![]);
    }
    let others = size + choices.pick(2);
    for n in 2..=others {
        add_peer(&mut world, n, empty_state(n, node(n)), Duration::from_secs(30));
    }
    world
}

fn bootstrap_claimed(choices: &mut Choices<'_>, size: usize) -> World {
    let lineage = lineage(size, 1, LineageState::Forming, ClaimKind::Birth);
    let lineage = Lineage { members: vec![], ..lineage };
    let mut world = node_with_data(&lineage, Phase::Founding);
    (world.data, world.state.ran, world.state.start) = (Some(DataDir::Empty), false, 0);
    world.promised = Some(lineage.claim.nonce);
    if choices.chance(40) {
        (world.state, world.promised) = (State::default(), None);
    }
    world.lineage_since = NOW - choices.age();
    for n in 2..=size {
        let mut state = NodeState {
            known: Some(lineage_summary(&lineage)),
            store: StoreState::Lineage(LINEAGE),
            ..empty_state(n, node(n))
        };
        if choices.chance(70) {
            (state.phase, state.place) = (Phase::Founding, Some(membership(&lineage, n)));
        }
        add_peer(&mut world, n, state, choices.age());
    }
    world
}

fn bootstrap_live(choices: &mut Choices<'_>, size: usize) -> World {
    let lineage = live_lineage(size);
    let mut world = node_with_data(&lineage, Phase::Founding);
    (world.data, world.state.ran, world.state.start) = (Some(DataDir::Empty), false, 0);
    world.promised = Some(lineage.claim.nonce);
    if choices.chance(50) {
        (world.state.ran, world.state.start, world.state.opened) = (true, 1, true);
    }
    if choices.chance(30) {
        world.etcd.process = Process::Running { gate: Gate::Open, since: ago(2) };
        world.data = Some(disk(&membership(&lineage, 1)));
        world.etcd.status = Some(Seen { value: Status::default(), at: NOW });
    }
    for n in 2..=size {
        let mut state = member_state(&lineage, n);
        (state.phase, state.has_data, state.etcd, state.progress) = (Phase::Founding, false, EtcdState::Stopped, None);
        add_peer(&mut world, n, state, choices.age());
    }
    world
}

fn restoring(choices: &mut Choices<'_>, size: usize) -> World {
    let state = if choices.chance(30) { LineageState::Live } else { LineageState::Forming };
    let mut lineage = lineage(size, 2, state, ClaimKind::Restore);
    if choices.chance(50) {
        // This node arrives after the others are already serving.
        lineage.members.iter_mut().filter(|member| member.node == Some(node(1))).for_each(|late| late.started = false);
    }
    let mut world = node_with_data(&lineage, Phase::Founding);
    world.promised = Some(lineage.claim.nonce);
    let hash = KvHash { revision: Revision(50), compacted: Revision(0), hash: 77 };
    match choices.pick(5) {
        0 => {
            let ran = choices.chance(50);
            (world.data, world.state.ran, world.state.start) = (Some(DataDir::Empty), ran, u64::from(ran));
            world.state.opened = ran && state == LineageState::Live && choices.chance(50);
        }
        1 => {}
        2 => world.state.ran = false,
        _ => {
            world.etcd.process = Process::Running { gate: Gate::Gated, since: ago(9) };
            let leader = choices.chance(70).then_some(membership(&lineage, 1).member);
            let status = Status { leader, term: 3, index: 900, revision: Revision(50), learner: false };
            world.etcd.status = Some(Seen { value: status, at: NOW });
            (world.etcd.read_at, world.etcd.hash) = (Some(NOW), Some(hash));
            world.etcd.marked = choices.one_of(&[Some(true), Some(true), Some(false), Some(false), None]);
        }
    }
    world.lineage_since = NOW - choices.age();
    if choices.chance(50) {
        (world.state.start, world.raised) = (4, Some(4));
        let mut check = startup_check(choices, &lineage, size);
        if world.data == Some(DataDir::Empty) {
            // This node's etcd has not run yet.
            check.answers.values_mut().for_each(|peer_state| peer_state.heard = None);
        }
        world.interview = Some(check);
    }
    for n in 2..=size {
        let mut peer_state = member_state(&lineage, n);
        peer_state.phase = Phase::Founding;
        (peer_state.etcd, peer_state.hash) = (EtcdState::Gated, Some(hash));
        if choices.chance(30) {
            (peer_state.etcd, peer_state.hash, peer_state.progress) = (EtcdState::Stopped, None, None);
        }
        add_peer(&mut world, n, peer_state, choices.age());
    }
    world
}

/// A pause, restore or recovery has been requested, and some members have sealed their disks.
fn epoch_ending(choices: &mut Choices<'_>, size: usize) -> World {
    let state = choices.one_of(&[LineageState::Pausing, LineageState::Paused]);
    let mut lineage = lineage(size, 1, state, ClaimKind::Birth);
    let final_snapshot = snapshot(&lineage, 80, node(2), true);
    let source = Source {
        archive: final_snapshot.id,
        epoch: final_snapshot.epoch,
        revision: final_snapshot.revision,
        bump: 1_000_000_000,
    };
    let next = choices.one_of(&[AfterPause::Rest, AfterPause::GoOn, AfterPause::Restore(source)]);
    lineage.ending =
        Some(EpochEndRequest { next, lost: vec![], by: "somebody".to_owned(), automatic: choices.chance(50) });
    let pinned = Pinned { archive: final_snapshot.id, epoch: final_snapshot.epoch, revision: final_snapshot.revision };
    lineage.pinned = (state == LineageState::Paused).then_some(pinned);
    let voters: Vec<MemberId> = lineage.members.iter().map(|member| member.member).collect();
    let mut world = if choices.chance(20) {
        let mut world = empty_node(size, true);
        world.recall.lineage = Some(lineage.clone());
        world
    } else {
        let mut world = node_with_data(&lineage, Phase::Sealed);
        world.state.seal = Some(lineage.seq);
        if let Some(DataDir::Member(data)) = &mut world.data {
            data.voters.clone_from(&voters);
            data.electors.clone_from(&voters);
        }
        world
    };
    see_store(&mut world, Some(&lineage), vec![final_snapshot]);
    for n in 2..=size {
        let mut peer_state = member_state(&lineage, n);
        (peer_state.etcd, peer_state.progress) = (EtcdState::Stopped, None);
        if choices.chance(80) {
            (peer_state.phase, peer_state.seal) = (Phase::Sealed, Some(lineage.seq));
            let (voters, electors) = (voters.clone(), voters.clone());
            peer_state.log = Some(LogTail { term: 3, index: choices.one_of(&[899, 900, 901]), voters, electors });
        }
        add_peer(&mut world, n, peer_state, choices.age());
    }
    world
}

/// A leader with up to two failing members.
fn leading(choices: &mut Choices<'_>, size: usize) -> World {
    let epoch = 1 + choices.pick(2) as u64;
    let lineage = lineage(size, epoch, LineageState::Live, ClaimKind::Birth);
    let mut world = leader(&lineage);
    if choices.chance(20) {
        world.archived = None;
    }
    if choices.chance(35) {
        // A member's data has diverged, now or earlier, and etcd may have raised its CORRUPT alarm.
        let diverged = lineage.initial_member_id(&initial_member(1 + choices.pick(size)));
        world.etcd.accord.strays.extend(choices.chance(70).then_some(diverged));
        let agreement = &mut world.etcd.accord;
        (agreement.alarm, agreement.is_split) = (choices.chance(70), choices.chance(20));
        agreement.is_whole = agreement.strays.is_empty() && !agreement.is_split && choices.chance(70);
    }
    let failing = choices.one_of(&[0, 1, 1, 1, 2]);
    for n in (2..=size).rev().take(failing) {
        let id = lineage.initial_member_id(&initial_member(n));
        let silence = choices.one_of(&[2, 5, 200, 301, 400, 400]);
        if choices.chance(10) {
            world.etcd.heard.remove(&id);
        } else {
            world.etcd.heard.insert(id, ago(silence));
        }
        if let Some(peer) = world.peers.get_mut(&node(n)) {
            peer.alive = choices.chance(15);
            peer.heard_at = Some(ago(choices.one_of(&[5, 200, 301, 400, 400])));
            peer.steady_since = ago(choices.one_of(&[2, 250, 390]));
        }
        match choices.pick(5) {
            0 => add_peer(&mut world, n, empty_state(n, node(n + 40)), Duration::from_secs(9)),
            1 => {
                let former = vec![node(n)];
                add_peer(&mut world, n, NodeState { former, ..empty_state(n, node(n + 40)) }, Duration::from_secs(9));
            }
            2 => world.forget_peer(node(n)),
            _ => {}
        }
    }
    if choices.chance(25) {
        world.pruned_at = None;
        see_store(&mut world, Some(&lineage), vec![snapshot(&lineage, 80, node(1), true)]);
        if size > 1 && choices.chance(50) {
            make_follower(&mut world, &lineage);
        }
    }
    world
}

/// A leader with a vacant member slot, and the node that is joining to fill it.
fn leading_with_a_learner(choices: &mut Choices<'_>, size: usize) -> World {
    let mut lineage = live_lineage(size);
    let mut world = leader(&lineage);
    let (slot, joining_node) = (size.max(2), node(size + 40));
    let lost = lineage.initial_member_id(&initial_member(slot));
    if size > 1 {
        lineage.members.retain(|member| member.member != lost);
        world.etcd.heard.remove(&lost);
        world.forget_peer(node(slot));
        world.recall.heard.remove(&node(slot));
        world.recall.addresses.remove(&node(slot));
    }
    let mut listed: Vec<Member> = world.members().unwrap_or_default().to_vec();
    listed.retain(|member| size == 1 || member.id != lost);
    let mut state = NodeState {
        known: Some(lineage_summary(&lineage)),
        store: StoreState::Lineage(LINEAGE),
        ..empty_state(slot, joining_node)
    };
    let learner = MemberId(0x1ea2);
    let progress = choices.pick(4);
    if progress > 0 {
        let started = progress > 1;
        let name = if started { state.name.clone() } else { String::new() };
        listed.push(Member { id: learner, name, peer_url: url(slot), more_urls: vec![], learner: true });
        world.sponsored.insert(learner, (joining_node, NOW - choices.age()));
        if started {
            world.etcd.heard.insert(learner, NOW);
            state.phase = Phase::Joining;
            state.place = Some(Membership { member: learner, ..membership(&lineage, 1) });
            (state.has_data, state.etcd) = (true, EtcdState::Open);
            let index = choices.one_of(&[Some(900), Some(890), Some(3), None]);
            state.progress = index.map(|index| Progress { term: 3, index, ..Progress::default() });
        }
    }
    if choices.chance(20) {
        // The cluster size has been raised, and a spare is available.
        world.policy.size += 2;
        let known = Some(lineage_summary(&lineage));
        add_peer(&mut world, size + 1, NodeState { known, ..empty_state(size + 1, node(size + 1)) }, choices.age());
    }
    if size > 2 && choices.chance(20) {
        world.etcd.heard.insert(lineage.initial_member_id(&initial_member(2)), NOW - choices.age());
    }
    add_peer(&mut world, slot, state, choices.age());
    world.etcd.members = Some(Seen { value: listed, at: NOW });
    let members = e2d_core::plan::stored_members::build(&world, world.members().unwrap_or_default());
    world.recall.members.clone_from(&members);
    if choices.chance(85) {
        lineage.members = members;
    }
    know_lineage(&mut world, &lineage, vec![]);
    if progress > 1 {
        let heard = PeerPosition { start: 0, boot: None, term: 3, index: 900 };
        world.recall.heard.insert(joining_node, heard);
        world.recall.addresses.insert(joining_node, addr(slot).to_string());
    }
    world
}

/// A member with its data, before or during its startup check.
fn restarting(choices: &mut Choices<'_>, size: usize) -> World {
    let lineage = live_lineage(size);
    let mut world =
        node_with_data(&lineage, choices.one_of(&[Phase::Member, Phase::Member, Phase::Founding, Phase::Joining]));
    world.recall.members.clone_from(&lineage.members);
    world.state.start = 4;
    let exits = [
        None,
        None,
        Some(ExitCause::Stopped),
        Some(ExitCause::Removed),
        Some(ExitCause::Corrupt("a checksum is wrong".to_owned())),
        Some(ExitCause::Failed("address in use".to_owned())),
        Some(ExitCause::NewerData("written by 9.9".to_owned())),
    ];
    if let Some(cause) = choices.one_of(&exits) {
        world.etcd.process = Process::Exited { cause, at: ago(3) };
    }
    if choices.chance(20) {
        world.data = Some(DataDir::Unreadable("a torn record".to_owned()));
    }
    // The startup check begins only after the start counter is incremented.
    if choices.chance(80) {
        world.raised = Some(4);
        world.interview = choices.chance(80).then(|| startup_check(choices, &lineage, size));
    }
    for n in 2..=size {
        add_peer(&mut world, n, member_state(&lineage, n), choices.age());
    }
    world
}

/// Returns the peers' replies to the startup check for start 4, or outdated ones for start 3.
fn startup_check(choices: &mut Choices<'_>, lineage: &Lineage, size: usize) -> StartupCheck {
    let start = choices.one_of(&[4, 4, 4, 4, 3]);
    let (since, grown) = (NOW - choices.age(), NOW - choices.age());
    let mut check = StartupCheck { start, since, grown, answers: [].into(), heard: [].into() };
    for n in 2..=size {
        if choices.chance(75) {
            check.answers.insert(node(n), StartupReply { start, ..startup_reply(choices, lineage) });
            check.heard.insert(node(n), NOW - choices.age());
        }
    }
    check
}

fn startup_reply(choices: &mut Choices<'_>, lineage: &Lineage) -> StartupReply {
    let heard = PeerPosition { start: 3, boot: Some(BootId(9)), term: 3, index: 900 };
    let mut reply = StartupReply {
        start: 4,
        known: Some(lineage_summary(lineage)),
        removed: choices.chance(10),
        serves: choices.chance(60),
        heard: Some(heard),
        away: choices.chance(10),
        index: choices.one_of(&[900, 900, 0]),
    };
    if choices.chance(15) {
        reply.heard = Some(PeerPosition { index: 1_000, ..heard });
    }
    if choices.chance(15) {
        let state = choices.one_of(&[LineageState::Forming, LineageState::Live]);
        reply.known = Some(LineageSummary { epoch: lineage.epoch.next(), state, ..lineage_summary(lineage) });
    }
    reply
}

/// An empty node next to a running cluster.
fn joining(choices: &mut Choices<'_>, size: usize) -> World {
    let lineage = live_lineage(size);
    let mut world = empty_node(size, true);
    world.me.peer_url = url(9);
    world.identity = world.identity.map(|identity| Identity { node: node(9), ..identity });
    know_lineage(&mut world, &lineage, vec![]);
    let learner_membership = Membership { member: MemberId(0x1ea2), archive: None, ..membership(&lineage, 1) };
    for n in 1..=size {
        let mut state = member_state(&lineage, n);
        if n == 1 && choices.chance(70) {
            state.invitation = Some(invitation_for(&lineage, 9, learner_membership.member));
        }
        add_peer(&mut world, n, state, Duration::from_mins(1));
    }
    if choices.chance(50) {
        let phase = Phase::Joining;
        world.state =
            State { phase, place: Some(learner_membership), start: 1, ran: true, opened: true, ..State::default() };
        world.raised = choices.chance(70).then_some(1);
        world.interview = choices.chance(70).then(|| {
            let mut asked = startup_check(choices, &lineage, size + 1);
            asked.start = 1;
            for state in asked.answers.values_mut() {
                // Most peers have never heard from this node before.
                state.heard = state.heard.filter(|_| choices.chance(20));
                state.start = 1;
            }
            asked
        });
    }
    world
}

/// Every machine came back with an empty disk.
fn all_gone(choices: &mut Choices<'_>, size: usize) -> World {
    let epoch = 1 + choices.pick(2) as u64;
    let lineage = lineage(size, epoch, LineageState::Live, ClaimKind::Birth);
    let mut world = empty_node(size, !choices.chance(10));
    world.identity = world.identity.map(|identity| Identity { node: node(41), former: vec![node(1)], ..identity });
    world.recall.lineage = Some(lineage.clone());
    let revisions = (20..).take(choices.pick(3));
    // The first snapshot is always verified.
    let is_verified = |revision, choices: &mut Choices<'_>| revision == 20 || !choices.chance(30);
    let snapshots =
        revisions.map(|revision| snapshot(&lineage, revision, node(1), is_verified(revision, choices))).collect();
    if world.policy.has_store {
        see_store(&mut world, Some(&lineage), snapshots);
    }
    for n in 2..=size {
        let former = if choices.chance(50) { vec![node(n)] } else { vec![] };
        let state = NodeState {
            former,
            known: Some(lineage_summary(&lineage)),
            store: StoreState::Lineage(LINEAGE),
            ..empty_state(n, node(n + 40))
        };
        add_peer(&mut world, n, state, Duration::from_secs(30));
        if choices.chance(10) {
            let mut sealed = member_state(&lineage, n);
            (sealed.phase, sealed.seal) = (Phase::Sealed, Some(lineage.seq));
            (sealed.etcd, sealed.progress) = (EtcdState::Stopped, None);
            add_peer(&mut world, n, sealed, Duration::from_secs(30));
        }
    }
    match choices.pick(8) {
        // A node that is not in the stored member list has data of the epoch, on a separate machine.
        0 => {
            let (name, peer_url) = (name(node(9)), url(9));
            add_peer(&mut world, 9, NodeState { name, peer_url, ..member_state(&lineage, 2) }, choices.age());
        }
        // A node that has not gossiped its state yet.
        1 => {
            add_peer(&mut world, 9, empty_state(9, node(9)), choices.age());
            world.peers.values_mut().filter(|peer| peer.addr == addr(9)).for_each(|peer| peer.word = None);
        }
        _ => {}
    }
    world
}

/// A node whose epoch has been superseded.
fn newer_epoch(choices: &mut Choices<'_>, size: usize) -> World {
    let old = live_lineage(size);
    let state = choices.one_of(&[LineageState::Forming, LineageState::Live]);
    let new = lineage(size, 2, state, ClaimKind::Restore);
    let phase = choices.one_of(&[Phase::Member, Phase::Member, Phase::Founding, Phase::Sealed]);
    let mut world = if choices.chance(40) { leader(&old) } else { node_with_data(&old, phase) };
    match choices.pick(3) {
        0 => world.recall.lineage = Some(new.clone()),
        1 => world.copies.insert(node(2), new.clone()).map_or((), drop),
        _ => {}
    }
    see_store(&mut world, Some(&new), vec![]);
    world
}

/// A node that has retired its ID, or is about to.
fn leaving(choices: &mut Choices<'_>, size: usize) -> World {
    let lineage = live_lineage(size);
    let mut world = leader(&lineage);
    if !choices.chance(30) {
        world.etcd = e2d_core::observe::Etcd::default();
    }
    world.state.phase = choices.one_of(&[Phase::Abandoned, Phase::Abandoned, Phase::Member, Phase::Sealed]);
    world.state.seal = choices.one_of(&[None, Some(lineage.seq), Some(lineage.seq - 1)]);
    if choices.chance(50) {
        world.data = Some(DataDir::Empty);
    }
    if choices.chance(30) {
        world.clone_at = Some(addr(77));
    }
    if choices.chance(20) {
        world.me.peer_url = url(77);
    }
    world
}

/// A node with etcd data but no lineage, which e2d has yet to adopt.
fn unadopted(choices: &mut Choices<'_>, size: usize) -> World {
    let lineage = live_lineage(size);
    let mut world = leader(&lineage);
    world.recall = SavedClusterState::default();
    see_store(&mut world, None, vec![]);
    if choices.chance(50) {
        world.state = State::default();
        world.etcd = e2d_core::observe::Etcd::default();
        let (cluster, member) = (ClusterId(0xabc), MemberId(0xdef));
        let data = DiskData {
            cluster,
            member,
            term: 5,
            index: 50,
            last_term: 5,
            voters: vec![member],
            electors: vec![member],
        };
        world.data = Some(DataDir::Member(data));
        if choices.chance(30) {
            world.identity = None;
        }
    } else {
        let unnamed = Membership { lineage: LineageId(0), epoch: Epoch(0), claim: Nonce(0), ..membership(&lineage, 1) };
        world.state.place = Some(unnamed);
    }
    world
}
