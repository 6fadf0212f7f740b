//! S1, S2: a bootstrap requires proof that no data exists. S3, S7, S15: a restore requires that no newer data survives.

use crate::choices::{Scene, cases, scenes_of};
use crate::planned::{assert_reports, claim};
use crate::situations::EPOCH_STARTS;
use crate::worlds::{
    self, add_peer, add_replacements, ago, empty_state, know_lineage, lineage, lineage_summary, live_lineage,
    member_state, node, peer_state_mut, replacement, replacement_node, snapshot, store_view_mut,
};
use e2d_core::base::id::{Epoch, LineageId, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::decision::action::Action;
use e2d_core::observe::{
    DataDir, Gate, OtherBackups, Process, Seen, SnapshotInfo, StorePollError, StoreView, UnreadableSnapshot, Version,
    World,
};
use e2d_core::plan;
use e2d_core::state::bootstrap_vote::BootstrapVote;
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{Claim, ClaimKind, Lineage, LineageState, Source, StoredMember};
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{EtcdState, KvHash, NodeState, Progress, StoreState};
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::time::Duration;

/// Returns the lineage object if the node plans to create it with a first claim.
fn first_claim(world: &World) -> Option<Box<Lineage>> {
    match plan::plan(world).node {
        Some(Action::WriteLineage { replaces: None, lineage }) if lineage.state == LineageState::Forming => {
            Some(lineage)
        }
        _ => None,
    }
}

/// Returns whether a stored member is permanently gone, is sealed under this `seq` of the lineage object, or reports an
/// empty disk from its own address.
fn is_accounted_for(world: &World, member: &StoredMember, seq: u64) -> bool {
    let Some(old) = member.node else { return false };
    let mine = world.identity.as_ref().is_some_and(|identity| identity.former.contains(&old));
    let here = world.me.peer_url == member.peer_url
        && (world.node() != Some(old) || (!member.started && world.state.phase == Phase::Empty));
    let is_proof = |(node, state): (NodeId, &NodeState)| {
        let empty = !member.started && state.phase == Phase::Empty && !state.has_data;
        let is_at_address = (node != old || empty) && state.peer_url == member.peer_url;
        let sealed = node == old && state.phase == Phase::Sealed && state.seal == Some(seq);
        state.former.contains(&old) || is_at_address || sealed
    };
    let terminated = member.instance.as_ref().is_some_and(|instance| world.ended.contains_key(instance));
    mine || here || terminated || world.peer_states().any(is_proof)
}

/// Returns the candidates for initial member: this node, and the reachable peers that report being available.
fn available_nodes(world: &World) -> BTreeSet<NodeId> {
    world.peer_states().filter(|(_, state)| state.is_available()).map(|(node, _)| node).chain(world.node()).collect()
}

proptest! {
    #![proptest_config(cases(8_000))]

    /// S2: checks each part of the proof independently of the planner.
    #[test]
    fn bootstrap_requires_proof_that_no_data_exists(scene in scenes_of(EPOCH_STARTS)) {
        let Scene(world) = &scene;
        let Some(claim) = first_claim(world).filter(|claim| claim.claim.kind != ClaimKind::Restore) else { return Ok(()) };
        prop_assert!(world.policy.has_store && world.trouble.is_none() && !world.store_is_outdated);
        let Some(Seen { value: view, at }) = &world.store else { return Err(TestCaseError::fail("the store was never seen")) };
        prop_assert!(world.now.since(*at) <= world.policy.store_ttl, "the last poll of the store is stale");
        prop_assert!(view.lineage.is_none());
        match claim.claim.source {
            None => prop_assert_eq!((view.archives.len(), view.others), (0, OtherBackups::Nothing)),
            Some(source) => {
                let of_no_epoch = view.archives.iter().all(|snapshot| snapshot.epoch == Epoch(0));
                prop_assert!(of_no_epoch && view.others <= OtherBackups::Old);
                let imported = view.archives.iter().find(|snapshot| snapshot.id == source.archive && snapshot.verified);
                prop_assert_eq!(imported.map(|snapshot| (snapshot.lineage, snapshot.revision)), Some((claim.lineage, source.revision)));
                prop_assert_eq!((source.epoch, source.bump), (Epoch(0), world.policy.bump));
            }
        }
        prop_assert!(world.recall.lineage.is_none() && world.copies.is_empty(), "a lineage is known");
        prop_assert_eq!((world.state.phase, &world.data), (Phase::Empty, &Some(DataDir::Empty)));
        for (node, peer) in world.live_peers() {
            let Some(state) = &peer.word else { return Err(TestCaseError::fail(format!("{node} has not reported its state"))) };
            prop_assert!(!state.has_data && state.phase == Phase::Empty && state.place.is_none() && state.known.is_none());
        }
        let initial_members: BTreeSet<NodeId> = claim.claim.founders.iter().map(|initial_member| initial_member.node).collect();
        prop_assert_eq!(initial_members.len(), world.policy.size);
        prop_assert!(initial_members.is_subset(&available_nodes(world)) && world.node().is_some_and(|me| initial_members.contains(&me)));
        let urls: BTreeSet<&str> = claim.claim.founders.iter().map(|initial_member| initial_member.peer_url.as_str()).collect();
        prop_assert_eq!(urls.len(), world.policy.size, "two initial members share an address");
        let kind = if claim.claim.source.is_none() { ClaimKind::Birth } else { ClaimKind::Import };
        prop_assert_eq!((claim.epoch, claim.claim.kind, claim.members.len()), (Epoch(1), kind, 0));
    }

    /// S1: every write of the lineage object is conditional on the version that this node read itself.
    #[test]
    fn lineage_write_is_conditional_on_the_version_read(scene in scenes_of(EPOCH_STARTS)) {
        let Scene(world) = &scene;
        let Some(Action::WriteLineage { replaces: Some(version), lineage }) = plan::plan(world).node else { return Ok(()) };
        let Some((stored, read)) = world.stored_lineage() else { return Err(TestCaseError::fail("the store was not read")) };
        prop_assert_eq!((&version, lineage.seq), (read, stored.seq.saturating_add(1)));
        prop_assert!(lineage.nonce != stored.nonce, "two writes must never be equal");
        let decided_by = world.lineage().map(|copy| copy.nonce);
        prop_assert_eq!(Some(stored.nonce), decided_by, "the decision is based on a different copy than the one being replaced");
    }

    /// S1, S3, S7: a new epoch is claimed only when every stored member of the old one is accounted for.
    #[test]
    fn new_epoch_requires_proof_for_every_member(scene in scenes_of(EPOCH_STARTS)) {
        let Scene(world) = &scene;
        let (Some(claim), Some(old)) = (claim(world), world.lineage()) else { return Ok(()) };
        if world.policy.follows == Some(old.lineage) && world.store_view().is_some_and(|view| view.lineage.is_none()) {
            // The `--lineage` tests cover this case.
            return Ok(());
        }
        prop_assert_eq!(claim.epoch, old.epoch.next());
        // The members were accounted for when the epoch was paused.
        if old.state == LineageState::Paused {
            prop_assert!(matches!(old.ending.as_ref().map(|request| request.next), Some(AfterPause::Restore(_))));
            return Ok(());
        }
        let held = world.peer_states().find(|(_, state)| {
            state.has_epoch_data(old.lineage, old.epoch) && !(state.phase == Phase::Sealed && state.seal == Some(old.seq))
        });
        prop_assert!(held.is_none(), "{held:?} holds data of the epoch");
        let unheard = world.live_peers().find(|(_, peer)| peer.word.is_none());
        prop_assert!(unheard.is_none(), "{unheard:?} has not reported its state");
        let needed = if claim.claim.kind == ClaimKind::Birth { world.policy.size } else { world.policy.size / 2 + 1 };
        prop_assert!(claim.claim.founders.len() >= needed && !claim.claim.evidence.is_empty());
        if old.state == LineageState::Live {
            let proofs = claim.claim.evidence.iter().filter(|line| line.starts_with("member ")).count();
            prop_assert!(!old.members.is_empty() && proofs == old.members.len());
            for (member, evidence) in old.members.iter().zip(&claim.claim.evidence) {
                prop_assert!(evidence.contains(&member.member.to_string()), "{evidence}");
                prop_assert!(is_accounted_for(world, member, old.seq), "not gone: {evidence}");
            }
            let source = claim.claim.source.map(|source| source.archive);
            let view = world.store_view().map_or_default(|view| view.archives.as_slice());
            let restored = view.iter().find(|snapshot| Some(snapshot.id) == source);
            let verified = view.iter().any(|snapshot| snapshot.verified && snapshot.epoch <= old.epoch);
            let reports_unverified = claim.claim.evidence.iter().any(|line| line.contains("using an unverified snapshot"));
            prop_assert!(restored.is_some_and(|snapshot| snapshot.verified == verified && snapshot.epoch <= old.epoch));
            prop_assert_eq!(reports_unverified, !verified);
        }
    }
}

/// Returns three empty nodes with an empty backup store.
fn ready() -> World {
    let mut world = worlds::empty_node(3, true);
    worlds::see_store(&mut world, None, vec![]);
    for n in [2, 3] {
        add_peer(&mut world, n, empty_state(n, node(n)), Duration::from_secs(30));
    }
    world
}

/// S2: any missing or failed precondition blocks the bootstrap.
#[test]
fn bootstrap_waits_for_each_precondition() {
    type Change = fn(&mut World);
    assert!(first_claim(&ready()).is_some());
    let changes: &[(&str, Change)] = &[
        ("(StorePending)", |world| world.store = None),
        ("unreachable: no route", |world| world.observe_store(Err(StorePollError::Unreachable("no route".to_owned())))),
        ("denied: 403", |world| world.observe_store(Err(StorePollError::Denied("403".to_owned())))),
        ("a file", |world| world.observe_store(Err(StorePollError::Malformed("the folder is a file".to_owned())))),
        ("(StorePending)", |world| world.store.as_mut().unwrap().at = ago(46)),
        ("(StorePending)", |world| world.store_is_outdated = true),
        ("(OrphanedBackups)", |world| world.store.as_mut().unwrap().value.others = OtherBackups::Ours),
        ("(ImportRequired)", |world| world.store.as_mut().unwrap().value.others = OtherBackups::Old),
        ("(OrphanedBackups)", |world| {
            let from = live_lineage(3);
            world.store.as_mut().unwrap().value.archives.push(snapshot(&from, 3, node(1), false));
        }),
        ("(NotEnoughNodes): 2 of 3", |world| world.forget_peer(node(3))),
        ("(NotEnoughNodes): 2 of 3", |world| world.peers.get_mut(&node(3)).unwrap().alive = false),
        ("(PeerStatePending)", |world| world.peers.get_mut(&node(3)).unwrap().word = None),
        ("(PeerHasData)", |world| peer_state_mut(world, 3).has_data = true),
        ("(PeerHasData)", |world| {
            let other = live_lineage(3);
            peer_state_mut(world, 3).known = Some(lineage_summary(&other));
        }),
        ("(LineageMissing)", |world| {
            world.identity.as_mut().unwrap().node = node(9);
            world.recall.lineage = Some(live_lineage(3));
        }),
        ("(DataDirPending)", |world| world.data = None),
        ("(DataDirInaccessible)", |world| world.data = Some(DataDir::Unseen("/data: input/output error".to_owned()))),
        ("(DataCorrupt)", |world| world.data = Some(DataDir::Unreadable("a torn record".to_owned()))),
    ];
    for (expected, change) in changes {
        let mut world = ready();
        change(&mut world);
        let report = plan::plan(&world).report.to_string();
        assert!(claim(&world).is_none(), "{expected}: {report}");
        assert!(report.contains(expected), "{expected}: {report}");
    }
}

/// S1: nodes that see the same peers choose the same initial members, round-robin across zones.
#[test]
fn all_nodes_choose_the_same_initial_members() {
    let zones = ["c", "c", "a", "b", "b"];
    let states: Vec<NodeState> =
        (1..=5).map(|n| NodeState { zone: Some(zones[n - 1].to_owned()), ..empty_state(n, node(n)) }).collect();
    let chosen = |me: usize| {
        let mut world = ready();
        world.peers.clear();
        world.identity.as_mut().unwrap().node = node(me);
        (world.me.peer_url, world.me.zone) = (worlds::url(me), Some(zones[me - 1].to_owned()));
        for n in (1..=5).filter(|n| *n != me) {
            add_peer(&mut world, n, states[n - 1].clone(), Duration::from_secs(30));
        }
        first_claim(&world).map(|lineage| lineage.claim.founders)
    };
    let initial_members = chosen(1).unwrap();
    let nodes: Vec<NodeId> = initial_members.iter().map(|member| member.node).collect();
    assert_eq!(nodes, [node(1), node(3), node(4)], "one node per zone, in ID order");
    assert_eq!(chosen(3).as_ref(), Some(&initial_members));
    assert_eq!(chosen(4).as_ref(), Some(&initial_members));
    assert_eq!(chosen(2), None, "a spare does not claim");
}

/// Two nodes at one address are the same machine or a misconfiguration, so they count as one initial member.
#[test]
fn initial_members_need_distinct_addresses() {
    let mut world = ready();
    peer_state_mut(&mut world, 3).peer_url = worlds::url(2);
    assert_reports(&world, "(NotEnoughNodes): 2 of 3");
}

/// S2: data of unknown origin must not be quarantined, so its node cannot be an initial member.
#[test]
fn node_with_unknown_data_is_not_an_initial_member() {
    let (mut world, _) = all_gone();
    assert_eq!(claim(&world).unwrap().claim.founders.len(), 3);
    peer_state_mut(&mut world, 43).has_data = true;
    let initial_members: Vec<NodeId> = claim(&world).unwrap().claim.founders.iter().map(|member| member.node).collect();
    assert_eq!(initial_members, [node(41), node(42)], "after the timeout, the restore starts with a majority");
}

/// The first eligible node claims immediately. Each later one waits longer, in case the earlier ones do nothing.
#[test]
fn bootstrap_claims_are_staggered() {
    let second = |steady: u64, first: StoreState| {
        let mut world = ready();
        world.identity.as_mut().unwrap().node = node(9);
        peer_state_mut(&mut world, 2).store = first;
        world.peers.values_mut().for_each(|peer| peer.steady_since = world.now - Duration::from_millis(steady));
        first_claim(&world).is_some()
    };
    assert!(!second(900, StoreState::Absent), "two other nodes that see an empty store go first");
    assert!(second(1_000, StoreState::Absent));
    assert!(!second(400, StoreState::Unknown));
    assert!(second(500, StoreState::Unknown), "a node that cannot reach the store is skipped");
}

/// S1 without a store: an initial member starts only after it has seen the vote of every node in the proposal.
#[test]
fn bootstrap_by_vote_waits_for_every_vote() {
    let mut world = ready();
    (world.policy.has_store, world.store) = (false, None);
    let founders: BTreeSet<NodeId> = (1..=3).map(node).collect();
    let vote = BootstrapVote { round: 1, founders };
    let Some(Action::Remember(state)) = plan::plan(&world).node else {
        panic!("the node with the lowest ID must propose")
    };
    assert_eq!(state.vows, std::slice::from_ref(&vote));
    world.on_state_saved(*state);
    let cast = |world: &mut World, n: usize, vote: &BootstrapVote| {
        peer_state_mut(world, n).vow = Some(vote.clone());
    };
    assert!(plan::plan(&world).node.is_none());
    cast(&mut world, 2, &vote);
    assert!(plan::plan(&world).node.is_none(), "one vote is missing");
    cast(&mut world, 3, &BootstrapVote { round: 2, ..vote.clone() });
    assert!(!matches!(plan::plan(&world).node, Some(Action::Recall(_))), "a vote for another proposal does not count");
    cast(&mut world, 3, &vote);
    let Some(Action::Recall(saved)) = plan::plan(&world).node else { panic!("all nodes have voted") };
    let bootstrapped = saved.lineage.unwrap();
    assert_eq!((bootstrapped.lineage, bootstrapped.claim.nonce), vote.bootstrap_ids());
    assert_eq!((bootstrapped.state, bootstrapped.members.len()), (LineageState::Live, 3));
}

/// Returns a world in which all three members of an epoch are proved gone, and the store has two snapshots.
fn all_gone() -> (World, Lineage) {
    let old = live_lineage(3);
    let snapshots = vec![snapshot(&old, 20, node(1), true), snapshot(&old, 30, node(2), true)];
    let mut world = replacement_node(&old, 1, snapshots);
    add_replacements(&mut world, &old, [2, 3], Duration::from_secs(30));
    (world, old)
}

/// Replaces the lineage object on the node and in the store, which keeps its snapshots.
fn replace_lineage(world: &mut World, lineage: &Lineage) {
    let snapshots = store_view_mut(world).archives.clone();
    know_lineage(world, lineage, snapshots);
}

/// S7, S15, S9: all initial members restore the newest verified snapshot. The revision is bumped once for each epoch
/// since it was taken.
#[test]
fn restore_claim_names_the_newest_verified_snapshot() {
    let (mut world, old) = all_gone();
    let source = claim(&world).unwrap().claim.source.unwrap();
    assert_eq!((source.archive, source.bump), (snapshot(&old, 30, node(2), true).id, 1_000_000_000));
    // If the next epoch has no snapshot of its own, the bump covers both epochs.
    let later = Lineage { epoch: Epoch(2), ..old.clone() };
    replace_lineage(&mut world, &later);
    assert_eq!(claim(&world).unwrap().claim.source.unwrap().bump, 2_000_000_000);
    // A higher revision from an older epoch is ignored once the newer epoch has its own snapshot.
    let own = snapshot(&later, 21, node(1), true);
    world.store.as_mut().unwrap().value.archives.push(own);
    let chosen: SnapshotId = claim(&world).unwrap().claim.source.unwrap().archive;
    assert_eq!(chosen, own.id, "the newer epoch wins despite its lower revision");
    // Another cluster's snapshot is ignored too.
    let foreign = Lineage { lineage: LineageId(0xb0b), ..later.clone() };
    world.store.as_mut().unwrap().value.archives.push(snapshot(&foreign, 99, node(1), true));
    assert_eq!(claim(&world).unwrap().claim.source.unwrap().archive, own.id);
    world.store.as_mut().unwrap().value.archives.clear();
    assert_reports(&world, "(NoSnapshot)");
}

/// S2, S3, S15: a snapshot that this node cannot open may be the newest, and an operator or another node may have its
/// key, so no older one is restored instead. It does not block the restore if it is older than the chosen one, or
/// another cluster's.
#[test]
fn unreadable_newer_snapshot_blocks_the_restore() {
    let (mut world, old) = all_gone();
    let unreadable = |lineage, epoch, revision| UnreadableSnapshot {
        lineage,
        epoch: Epoch(epoch),
        revision: Revision(revision),
        why: "no key".to_owned(),
    };
    let ours = Some(old.lineage);
    for (snapshot, waits) in [
        (unreadable(ours, 1, 31), true),
        (unreadable(None, 1, 31), true),
        (unreadable(ours, 1, 30), false),
        (unreadable(Some(LineageId(0xb0b)), 1, 31), false),
        (unreadable(ours, 2, 31), false),
    ] {
        world.store.as_mut().unwrap().value.closed = vec![snapshot.clone()];
        assert_eq!(claim(&world).is_none(), waits, "{snapshot:?}");
        assert_eq!(plan::plan(&world).report.to_string().contains("(SnapshotUnreadable)"), waits, "{snapshot:?}");
    }
    let view = &mut world.store.as_mut().unwrap().value;
    (view.archives, view.closed) = (vec![], vec![unreadable(ours, 1, 1)]);
    assert_reports(&world, "(SnapshotUnreadable)");
}

/// S16: an epoch that ends without a snapshot of its own falls back to its restore source or an older snapshot. It
/// never uses one that a node of the previous epoch wrote or verified later.
#[test]
fn restore_ignores_snapshots_newer_than_the_previous_source() {
    let restores = |lineage: &Lineage, snapshots: Vec<SnapshotInfo>| {
        let (mut world, _) = all_gone();
        know_lineage(&mut world, lineage, snapshots);
        claim(&world).map(|claimed| claimed.claim.source.unwrap().archive)
    };
    let first = live_lineage(3);
    let base = snapshot(&first, 30, node(2), true);
    let source = Source { archive: base.id, epoch: first.epoch, revision: base.revision, bump: 1 };
    let second = Lineage {
        epoch: Epoch(2),
        claim: Claim { kind: ClaimKind::Restore, source: Some(source), ..first.claim.clone() },
        ..first.clone()
    };
    let (late, older) = (snapshot(&first, 31, node(3), true), snapshot(&first, 29, node(3), true));
    assert_eq!(restores(&second, vec![late, base, older]), Some(base.id));
    assert_eq!(restores(&second, vec![late, older]), Some(older.id));
    assert_eq!(restores(&second, vec![late]), None);

    // The limit still applies two epochs later.
    let taken = snapshot(&second, 50, node(2), true);
    let source = Source { archive: taken.id, epoch: second.epoch, revision: taken.revision, bump: 1 };
    let claim_of_third = Claim { kind: ClaimKind::Restore, source: Some(source), ..second.claim.clone() };
    let third = Lineage { state: LineageState::Live, ..second.next_epoch(Nonce(7), claim_of_third) };
    assert_eq!(restores(&third, vec![taken, late, base, older]), Some(taken.id));
    assert_eq!(restores(&third, vec![late, base, older]), Some(base.id));
    assert_eq!(restores(&third, vec![late, older]), Some(older.id));
}

/// S3: an unreachable member is not proved gone, and a reachable node with the epoch's data blocks a restore.
#[test]
fn restore_waits_for_nodes_that_may_have_data() {
    let (mut unreachable, _) = all_gone();
    unreachable.forget_peer(node(43));
    let report = plan::plan(&unreachable).report.to_string();
    assert!(
        claim(&unreachable).is_none() && report.contains("(MemberLossUnconfirmed)") && report.contains("10.0.0.3"),
        "{report}"
    );

    let (mut held, old) = all_gone();
    let unrelated = NodeState {
        name: format!("host-{}", node(9)),
        peer_url: worlds::url(9),
        progress: None,
        ..member_state(&old, 2)
    };
    add_peer(&mut held, 9, unrelated, Duration::from_secs(30));
    assert_reports(&held, "(PeerHasData)");

    let (mut no_members, mut old) = all_gone();
    old.members.clear();
    replace_lineage(&mut no_members, &old);
    assert!(claim(&no_members).is_none(), "an empty member list proves nothing");
}

/// S3: a member has no data of the epoch if it was stored before its first start, is at its own address, and has
/// reported an empty disk for a while. Any other member may have data.
#[test]
fn member_that_never_started_does_not_block_a_restore() {
    let (_, mut old) = all_gone();
    old.members.iter_mut().zip([51, 52, 53]).for_each(|(member, n)| member.node = Some(node(n)));
    let restores = |old: &Lineage, me: NodeId, listening_seconds: u64, third: NodeState| {
        let (mut world, _) = all_gone();
        (world.identity.as_mut().unwrap().node, world.listening_since) = (me, ago(listening_seconds));
        replace_lineage(&mut world, old);
        world.forget_peer(node(43));
        add_peer(&mut world, 3, third, Duration::from_secs(30));
        claim(&world).map(|claimed| claimed.claim.evidence.join("; "))
    };
    let another = replacement(&old, 3);
    let joining = NodeState { name: worlds::name(node(53)), ..another.clone() };
    assert_eq!(
        restores(&old, node(41), 30, joining.clone()),
        None,
        "the peer has started before, so its empty disk proves nothing"
    );
    assert_eq!(
        restores(&old, node(51), 30, another.clone()),
        None,
        "this node has started before, so it must retire its ID first"
    );

    old.members.iter_mut().for_each(|member| member.started = false);
    let proof = |n: usize| format!("node {} has reported for 30 s that it never ran in this epoch", node(n));
    let evidence = restores(&old, node(41), 30, joining.clone()).unwrap();
    assert!(evidence.contains(&proof(53)), "{evidence}");
    let assert_blocks = |change: &dyn Fn(&mut NodeState)| {
        let mut empty_peer = joining.clone();
        change(&mut empty_peer);
        assert_eq!(restores(&old, node(41), 30, empty_peer.clone()), None, "{empty_peer:?}");
    };
    assert_blocks(&|empty_peer| empty_peer.has_data = true);
    assert_blocks(&|empty_peer| empty_peer.phase = Phase::Joining);
    assert_blocks(&|empty_peer| empty_peer.peer_url = worlds::url(9));

    let evidence = restores(&old, node(51), 30, another.clone()).unwrap();
    assert!(evidence.contains(&proof(51)), "{evidence}");
    assert_eq!(restores(&old, node(51), 9, another), None, "this node has only just joined gossip");
}

/// Returns a restore of epoch 2 that has made no progress for a minute.
fn stuck() -> (World, Lineage) {
    let stuck = lineage(3, 2, LineageState::Forming, ClaimKind::Restore);
    let mut world = ready();
    know_lineage(&mut world, &stuck, vec![]);
    for peer in world.peers.values_mut() {
        peer.word.as_mut().unwrap().store = StoreState::Lineage(stuck.lineage);
        peer.steady_since = ago(60);
    }
    (world, stuck)
}

/// S13: a restore has no fixed timeout, because its duration depends on the data. An initial member that is restoring
/// or has just finished counts as progress; one that shows no change for minutes does not.
#[test]
fn claim_is_kept_while_the_restore_makes_progress() {
    let replaced = |change: &dyn Fn(&mut World)| {
        let (mut world, _) = stuck();
        change(&mut world);
        claim(&world).is_some()
    };
    let peer = |change: &dyn Fn(&mut NodeState)| replaced(&|world| change(peer_state_mut(world, 3)));
    let gated = |serves: bool, hash: Option<KvHash>| {
        peer(&|state| {
            let progress = Some(Progress { serves, ..Progress::default() });
            (state.etcd, state.progress, state.hash) = (EtcdState::Gated, progress, hash);
        })
    };
    assert!(replaced(&|_| {}));
    assert!(!replaced(&|world| world.progressed_at = Some(ago(29))), "this node has only just finished");
    assert!(!peer(&|state| state.restored_bytes = Some(0)), "the peer is restoring");
    assert!(!peer(&|state| state.etcd = EtcdState::Gated), "the peer's etcd is loading");
    assert!(!gated(true, None), "the peer is hashing its keyspace");
    let hash = KvHash { revision: Revision(1), compacted: Revision(1), hash: 1 };
    assert!(gated(true, Some(hash)) && gated(false, None), "the peer has no work left, so it shows no progress");
    let minutes = |minutes: u64| {
        replaced(&|world| {
            let peer = world.peers.get_mut(&node(3)).unwrap();
            peer.word.as_mut().unwrap().restored_bytes = Some(9);
            (peer.steady_since, world.lineage_since) = (ago(minutes * 60), ago(minutes * 60));
            world.peers.get_mut(&node(2)).unwrap().steady_since = ago(minutes * 60);
        })
    };
    assert!(!minutes(4) && minutes(6), "a restore without progress for 5 minutes counts as hung");
}

/// S20: a stalled claim is not replaced while a reachable peer has not reported its state.
#[test]
fn stalled_claim_is_replaced_only_after_all_peers_report() {
    let (world, stuck) = stuck();
    let next = claim(&world).unwrap();
    assert_eq!(
        (next.epoch, next.claim.source),
        (Epoch(3), stuck.claim.source),
        "the next epoch retries the same restore point"
    );
    let mut unheard = world.clone();
    unheard.peers.get_mut(&node(3)).unwrap().word = None;
    assert!(claim(&unheard).is_none() && plan::plan(&unheard).report.to_string().contains("(PeerStatePending)"));
    let mut young = world;
    young.lineage_since = ago(29);
    assert!(claim(&young).is_none(), "the initial members may still finish the restore");
}

/// S13: only the node whose store differs from the others' exits. Nodes that share a store continue.
#[test]
fn only_the_node_with_a_different_store_exits() {
    let (mut world, old) = all_gone();
    let wanted = claim(&world);
    assert!(wanted.is_some());
    let other = NodeState { store: StoreState::Differs(old.lineage), ..empty_state(9, node(9)) };
    add_peer(&mut world, 9, other, Duration::from_secs(30));
    world.peers.get_mut(&node(9)).unwrap().alive = false;
    assert_eq!(claim(&world), wanted, "other nodes share this node's store");
    for peer in world.peers.values_mut().filter(|peer| peer.alive) {
        peer.word.as_mut().unwrap().store = StoreState::Absent;
    }
    assert!(matches!(plan::plan(&world).node, Some(Action::Refuse { .. })), "no live peer shares this node's store");
}

/// S13, S14: deleting a running cluster's lineage object, or its whole store, makes no node exit, because the leader
/// rewrites the object. A node whose store keeps lacking it still exits.
#[test]
fn deleted_lineage_object_makes_no_node_exit() {
    let live = live_lineage(3);
    let mut world = worlds::empty_node(3, true);
    world.me.peer_url = worlds::url(9);
    world.identity.as_mut().unwrap().node = node(44);
    world.recall.lineage = Some(live.clone());
    for n in 1..=3 {
        add_peer(&mut world, n, member_state(&live, n), Duration::from_hours(1));
    }
    let refuses = |world: &World| matches!(plan::plan(world).node, Some(Action::Refuse { .. }));
    let poll = |world: &mut World, lineage: Option<&Lineage>| {
        let lineage = lineage.map(|lineage| (lineage.clone(), Version("v".to_owned())));
        world.observe_store(Ok(StoreView { lineage, ..StoreView::default() }));
    };
    poll(&mut world, Some(&live));
    assert!(!refuses(&world));
    for _ in 0..6 {
        world.now = world.now + Duration::from_secs(10);
        poll(&mut world, None);
        let heard = world.now;
        world.peers.values_mut().for_each(|peer| peer.heard_at = Some(heard));
        assert!(!refuses(&world), "{}", plan::plan(&world).report);
    }
    poll(&mut world, Some(&live));
    for _ in 0..8 {
        assert!(!refuses(&world));
        world.now = world.now + Duration::from_secs(10);
        poll(&mut world, None);
    }
    assert!(refuses(&world), "this node has a different store and must exit: {}", plan::plan(&world).report);
}

/// S13: a gated initial member that cannot reach the other members' etcd delays a restore by five seconds at most.
#[test]
fn lagging_initial_member_delays_a_restore_only_briefly() {
    let forming = lineage(3, 2, LineageState::Forming, ClaimKind::Restore);
    let mut world = worlds::leader(&forming);
    (world.state.phase, world.state.opened) = (Phase::Founding, false);
    world.data = Some(worlds::disk(&world.state.place.unwrap()));
    world.etcd.process = Process::Running { gate: Gate::Gated, since: ago(60) };
    let hash = KvHash { revision: Revision(50), compacted: Revision(0), hash: 7 };
    (world.etcd.hash, world.etcd.marked) = (Some(hash), Some(true));
    let gated =
        |n, hash| NodeState { phase: Phase::Founding, etcd: EtcdState::Gated, hash, ..member_state(&forming, n) };
    add_peer(&mut world, 2, gated(2, Some(hash)), Duration::from_secs(20));
    add_peer(&mut world, 3, gated(3, None), Duration::from_secs(4));
    world.lineage_since = ago(60);
    let live = |world: &World| matches!(plan::plan(world).node, Some(Action::WriteLineage { .. }));
    assert!(!live(&world), "the third member may only be slow: {}", plan::plan(&world).report);
    world.peers.get_mut(&node(3)).unwrap().steady_since = ago(5);
    assert!(live(&world), "{}", plan::plan(&world).report);
    peer_state_mut(&mut world, 2).hash = None;
    assert!(!live(&world), "one of three is no majority");
}

/// S13: a node that failed to restore is left out of the next claim, as long as enough others remain.
#[test]
fn failed_initial_member_is_left_out_of_the_next_claim() {
    let (mut world, stuck) = stuck();
    let chosen = |world: &World| -> Vec<NodeId> {
        claim(world).unwrap().claim.founders.into_iter().map(|member| member.node).collect()
    };
    peer_state_mut(&mut world, 3).failed = Some(stuck.claim.nonce);
    assert_eq!(chosen(&world), [node(1), node(2)]);
    peer_state_mut(&mut world, 2).failed = Some(stuck.claim.nonce);
    assert_eq!(claim(&world), None, "too few are left, so all retry without using up another epoch");
    world.peers.values_mut().for_each(|peer| peer.word.as_mut().unwrap().failed = Some(Nonce(7)));
    assert_eq!(chosen(&world), [node(1), node(2), node(3)], "the failures belong to another claim");
}

/// A seal counts only for the version of the lineage object under which it was made.
#[test]
fn seal_counts_only_for_its_lineage_object_version() {
    let sealed = |seal: u64| {
        let (mut world, old) = all_gone();
        let mut state = member_state(&old, 3);
        (state.phase, state.seal) = (Phase::Sealed, Some(seal));
        (state.etcd, state.progress) = (EtcdState::Stopped, None);
        world.forget_peer(node(43));
        add_peer(&mut world, 3, state, Duration::from_secs(30));
        (claim(&world).ok_or_else(|| plan::plan(&world).report.to_string()), old)
    };
    let seq = sealed(0).1.seq;
    assert_eq!(sealed(seq).0.err(), None);
    assert!(sealed(seq - 1).0.is_err() && sealed(seq + 1).0.is_err());
}
