//! Mutations that make a generated world unusual or contradictory.

use crate::choices::Choices;
use crate::worlds::{
    LINEAGE, NOW, addr, empty_state, lineage, lineage_summary, live_lineage, member_state, node, operator_request,
    snapshot, url,
};
use e2d_core::base::id::{BootId, LineageId, MemberId, NodeId, Nonce};
use e2d_core::decision::action::Kind;
use e2d_core::observe::{
    DataDir, ExitCause, Failure, Gate, Hold, Member, OtherBackups, Process, Seen, StorePollError, World,
};
use e2d_core::protocol::startup_check::{StartupCheck, StartupReply};
use e2d_core::state::bootstrap_vote::BootstrapVote;
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{ClaimKind, LineageState};
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{EtcdState, StoreState};
use std::time::Duration;

const PHASES: [Phase; 6] =
    [Phase::Empty, Phase::Founding, Phase::Joining, Phase::Member, Phase::Sealed, Phase::Abandoned];
const STATES: [LineageState; 4] =
    [LineageState::Forming, LineageState::Live, LineageState::Pausing, LineageState::Paused];
const KINDS: [Kind; 6] = [Kind::Remember, Kind::Start, Kind::WriteLineage, Kind::Remove, Kind::Recall, Kind::Restore];

/// Applies one random mutation.
pub(crate) fn mutate(choices: &mut Choices<'_>, world: &mut World) {
    match choices.pick(10) {
        0 => own_disk(choices, world),
        1 => own_lineage(choices, world),
        2 | 3 => store(choices, world),
        4 | 5 => peer(choices, world),
        6 | 7 => etcd(choices, world),
        8 => start(choices, world),
        _ => misc(choices, world),
    }
}

fn own_disk(choices: &mut Choices<'_>, world: &mut World) {
    let own_membership = world.state.place;
    match choices.pick(9) {
        0 => world.state.phase = choices.one_of(&PHASES),
        1 => world.state.ran = !world.state.ran,
        2 => world.state.opened = !world.state.opened,
        3 => {
            let later =
                crate::worlds::membership(&lineage(world.policy.size, 2, LineageState::Live, ClaimKind::Restore), 1);
            world.state.place = own_membership.map(|_| later);
        }
        4 => world.state.place = None,
        5 => world.state.start = choices.one_of(&[0, 1, 5, u64::MAX]),
        6 => world.me.mounted = true,
        7 => world.identity = None,
        _ => {
            let data = [
                None,
                Some(DataDir::Empty),
                Some(DataDir::Unreadable("the file db is cut short".to_owned())),
                Some(DataDir::Unseen("/data: input/output error".to_owned())),
                Some(DataDir::ForeignOwner("/data belongs to uid 7".to_owned())),
                own_membership.map(|own_membership| crate::worlds::disk(&own_membership)),
            ];
            world.data = choices.one_of(&data);
        }
    }
}

fn own_lineage(choices: &mut Choices<'_>, world: &mut World) {
    let size = world.policy.size;
    match choices.pick(12) {
        // An operator has requested a pause, restore or recovery, and the store shows it.
        10 | 11 => {
            let source = lineage(size, 2, LineageState::Live, ClaimKind::Restore).claim.source;
            let next = [Some(AfterPause::Rest), Some(AfterPause::GoOn), source.map(AfterPause::Restore)];
            let request = choices.one_of(&next).map(operator_request);
            let state = choices.one_of(&[LineageState::Pausing, LineageState::Paused]);
            let phase = choices.chance(60).then_some(Phase::Sealed).filter(|_| world.state.phase == Phase::Member);
            world.state.phase = phase.unwrap_or(world.state.phase);
            let stored = world.store.as_mut().and_then(|seen| seen.value.lineage.as_mut()).map(|(lineage, _)| lineage);
            world.recall.lineage.iter_mut().chain(stored).for_each(|lineage| {
                (lineage.state, lineage.ending) = (state, request.clone());
            });
        }
        0 => world.recall.lineage = None,
        1 => world.recall.members.clear(),
        2 => world.recall.heard.clear(),
        3 => world.lineage_since = NOW - choices.age(),
        4 => {
            let copy = lineage(size, 3, choices.one_of(&STATES), ClaimKind::Restore);
            world.copies.insert(node(2), copy);
        }
        5 => {
            // The lineage object's `seq` is at its maximum.
            let stored = world.store.as_mut().and_then(|seen| seen.value.lineage.as_mut()).map(|(lineage, _)| lineage);
            world.recall.lineage.iter_mut().chain(stored).for_each(|lineage| lineage.seq = u64::MAX);
        }
        n => {
            let Some(lineage) = &mut world.recall.lineage else { return };
            match n {
                // Gossip delivered a newer lineage object before this node polled the store.
                9 => (lineage.seq, lineage.nonce) = (lineage.seq.saturating_add(1), Nonce(8)),
                6 => lineage.state = choices.one_of(&STATES),
                7 => lineage.members.truncate(choices.pick(2)),
                _ => (lineage.lineage, lineage.claim.nonce, lineage.nonce) = (LineageId(5), Nonce(5), Nonce(6)),
            }
        }
    }
}

fn store(choices: &mut Choices<'_>, world: &mut World) {
    let size = world.policy.size;
    match choices.pick(10) {
        0 => world.store = None,
        1 => world.store_is_outdated = true,
        2 => {
            let value = StorePollError::Denied("403".to_owned());
            world.trouble = Some(Seen { value, at: NOW - choices.age() });
        }
        3 => {
            let value = StorePollError::Unreachable("no route".to_owned());
            (world.store, world.trouble) = (None, Some(Seen { value, at: NOW }));
        }
        4 => (world.policy.has_store, world.store, world.trouble) = (false, None, None),
        n => {
            let at = NOW - choices.age();
            let Some(seen) = &mut world.store else { return };
            let stored = seen.value.lineage.as_mut();
            match n {
                5 => seen.at = at,
                6 => seen.value.others = choices.one_of(&[OtherBackups::Ours, OtherBackups::Old]),
                7 => {
                    let from = live_lineage(size);
                    let verified = choices.chance(70);
                    seen.value.archives.push(snapshot(&from, 30, node(choices.pick(3)), verified));
                }
                8 => seen.value.lineage = None,
                _ => stored.map_or((), |(stored, _)| match choices.pick(3) {
                    0 => stored.lineage = LineageId(0xbad),
                    1 => (stored.seq, stored.nonce) = (stored.seq.saturating_add(1), Nonce(9)),
                    _ => stored.state = choices.one_of(&STATES),
                }),
            }
        }
    }
}

fn peer(choices: &mut Choices<'_>, world: &mut World) {
    let (size, known_lineage) = (world.policy.size, world.lineage().cloned());
    let which = choices.pick(world.peers.len().max(1));
    let ids: Vec<NodeId> = world.peers.keys().copied().collect();
    let Some(id) = ids.get(which).copied() else { return };
    let (age, own) = (choices.age(), world.node());
    let Some(peer) = world.peers.get_mut(&id) else { return };
    match choices.pick(16) {
        0 => peer.word = None,
        1 => peer.alive = false,
        2 => peer.heard_at = None,
        3 => peer.heard_at = Some(NOW - age),
        4 => peer.steady_since = NOW - age,
        5 => peer.addr = addr(99),
        6 => world.forget_peer(id),
        7 => {
            let unrelated = empty_state(7, node(7));
            crate::worlds::add_peer(world, 7, unrelated, age);
        }
        8 => {
            let live = live_lineage(size);
            peer.word = Some(member_state(&live, 1 + which));
        }
        n => {
            let Some(state) = &mut peer.word else { return };
            match n {
                9 => state.phase = choices.one_of(&PHASES),
                10 => state.has_data = !state.has_data,
                11 => state.etcd = choices.one_of(&[EtcdState::Stopped, EtcdState::Gated, EtcdState::Open]),
                12 => state.store = choices.one_of(&[StoreState::Unknown, StoreState::Lineage(LineageId(0xbad))]),
                13 => state.failed = known_lineage.map(|lineage| lineage.claim.nonce),
                14 => {
                    state.known = Some(lineage_summary(&lineage(size, 2, choices.one_of(&STATES), ClaimKind::Restore)));
                }
                _ => {
                    let founders = ids.into_iter().chain(own).take(size).collect();
                    state.vow = Some(BootstrapVote { round: choices.one_of(&[1, 2, u64::MAX]), founders });
                }
            }
        }
    }
}

fn etcd(choices: &mut Choices<'_>, world: &mut World) {
    let at = NOW - choices.age();
    let which = choices.pick(world.policy.size);
    match choices.pick(13) {
        0 => world.etcd.status = None,
        1 => world.etcd.read_at = None,
        2 => world.etcd.members = None,
        3 if choices.chance(50) => world.etcd.listening_since = None,
        3 => world.etcd.heard.clear(),
        4 => world.etcd.process = Process::Running { gate: Gate::Open, since: at },
        5 => world.etcd.process = Process::Running { gate: Gate::Gated, since: at },
        6 => world.etcd.process = Process::Exited { cause: ExitCause::Removed, at },
        7 => world.etcd.process = Process::Absent,
        8 => {
            if let Some(id) = world.etcd.heard.keys().copied().nth(which) {
                world.etcd.heard.insert(id, at);
            }
        }
        9 => world.sponsored.clear(),
        n => {
            let Some(members) = world.etcd.members.as_mut().map(|seen| &mut seen.value) else { return };
            match n {
                10 => {
                    let (id, name, peer_url) = (MemberId(0x57), "plain".to_owned(), url(57));
                    members.push(Member { id, name, peer_url, more_urls: vec![], learner: false });
                }
                11 => members.truncate(which),
                _ => {
                    if let Some(last) = members.last_mut() {
                        last.learner = !last.learner;
                    }
                }
            }
        }
    }
}

fn start(choices: &mut Choices<'_>, world: &mut World) {
    let size = world.policy.size;
    match choices.pick(6) {
        0 => world.interview = None,
        1 => world.raised = None,
        2 => world.promised = None,
        3 => world.launched = world.state.place.map(|membership| membership.claim),
        4 => world.state.start = 4,
        _ => {
            let lineage = lineage(size, choices.one_of(&[1, 2]), choices.one_of(&STATES), ClaimKind::Birth);
            let reply = StartupReply {
                start: world.state.start,
                known: choices.chance(70).then_some(lineage_summary(&lineage)),
                removed: choices.chance(30),
                serves: choices.chance(50),
                heard: None,
                away: choices.chance(10),
                index: choices.one_of(&[0, 900, 2_000]),
            };
            let fresh = StartupCheck {
                start: world.state.start,
                since: NOW - choices.age(),
                grown: NOW,
                answers: [].into(),
                heard: [].into(),
            };
            let check = world.interview.get_or_insert(fresh);
            check.answers.insert(node(2 + choices.pick(size)), reply);
        }
    }
}

fn misc(choices: &mut Choices<'_>, world: &mut World) {
    match choices.pick(6) {
        0 => world.stopping = true,
        1 => world.clone_at = Some(addr(66)),
        2 => {
            let message = "it did not work".to_owned();
            let failure = Failure { count: 1 + choices.pick(4) as u32, at: NOW - choices.age(), message };
            world.failures.insert(choices.one_of(&KINDS), failure);
        }
        3 => {
            let remaining = Duration::from_mins(1);
            world.hold = Some(Hold { reason: "the network is being rebuilt".to_owned(), remaining });
        }
        4 => {
            let me = world.node();
            let founders = (2..=world.policy.size).map(node).chain(me).collect();
            world.state.vows = vec![BootstrapVote { round: choices.one_of(&[1, 3]), founders }];
        }
        _ => {
            world.me.boot = BootId(0xb002);
            world.recall.lineage = world.recall.lineage.take().filter(|lineage| lineage.lineage == LINEAGE);
        }
    }
}
