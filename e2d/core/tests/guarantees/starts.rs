//! S3, S7, S11, S16, S17: when etcd may start, and on which data.

use crate::choices::{Scene, cases, scenes_of};
use crate::planned::{assert_reports, launch, retires_id};
use crate::situations::ETCD_STARTS;
use crate::worlds::{
    self, ago, healthy_leader, know_lineage, lineage, live_lineage, member_state, node, one_unreachable, serving_reply,
};
use e2d_core::base::id::{Epoch, LineageId, NodeId};
use e2d_core::decision::action::{Action, Launch, Refusal, StopReason};
use e2d_core::observe::{DataDir, ExitCause, Gate, Process, World};
use e2d_core::operator;
use e2d_core::plan;
use e2d_core::protocol::startup_check::{self, StartupOutcome, StartupReply};
use e2d_core::state::lineage::{ClaimKind, Lineage, LineageState};
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{EtcdState, NodeState};
use proptest::prelude::*;
use std::time::Duration;

/// Returns every epoch of a lineage that this node has seen, from any source.
fn epochs_known(world: &World, lineage: e2d_core::base::id::LineageId) -> Vec<Epoch> {
    let copies =
        world.recall.lineage.iter().chain(world.copies.values()).chain(world.stored_lineage().map(|(copy, _)| copy));
    let answers = world.interview.iter().flat_map(|check| {
        check.answers.values().filter(|reply| reply.start == check.start).filter_map(|reply| reply.known)
    });
    let reply = answers.filter(|known| known.lineage == lineage).map(|known| known.epoch);
    copies.filter(|copy| copy.lineage == lineage).map(|copy| copy.epoch).chain(reply).collect()
}

proptest! {
    #![proptest_config(cases(8_000))]

    /// S16: etcd does not start in an epoch while a later one is known.
    #[test]
    fn no_start_while_a_newer_epoch_is_known(scene in scenes_of(ETCD_STARTS)) {
        let Scene(world) = &scene;
        let Some(Launch { place: membership, .. }) = launch(world) else { return Ok(()) };
        let fresh = world.promised == Some(membership.claim) || world.state.phase == Phase::Joining;
        let newer = epochs_known(world, membership.lineage).into_iter().find(|epoch| *epoch > membership.epoch);
        // An initial or joining member relies on its saved lineage object. A restarting member also queries its peers.
        let written = world.lineage().is_some_and(|copy| copy.lineage == membership.lineage && copy.epoch > membership.epoch);
        prop_assert!(!written, "etcd starts in epoch {}, although a later one is saved on disk", membership.epoch);
        prop_assert!(fresh || newer.is_none(), "etcd starts in epoch {}, although epoch {newer:?} is known", membership.epoch);
    }

    /// S11: etcd starts only after a startup check without objection. The exception is an initial member's first start,
    /// before which no member has run.
    #[test]
    fn etcd_starts_only_after_a_clear_startup_check(scene in scenes_of(ETCD_STARTS)) {
        let Scene(world) = &scene;
        let Some(launch) = launch(world) else { return Ok(()) };
        let (term, index) = match &world.data {
            Some(DataDir::Member(data)) => {
                prop_assert_eq!((data.cluster, data.member), (launch.place.cluster, launch.place.member));
                (data.term, data.index)
            }
            other => {
                prop_assert_eq!(other, &Some(DataDir::Empty));
                (0, 0)
            }
        };
        if world.promised == Some(launch.place.claim) {
            return Ok(());
        }
        let Some(check) = &world.interview else { return Err(TestCaseError::fail("no startup check was sent")) };
        prop_assert_eq!(check.start, world.state.start, "the replies belong to another start");
        let finding = startup_check::evaluate(world, &launch.place, term, index, check);
        prop_assert_eq!(finding, StartupOutcome::Clear);
    }

    /// e2d records a start of etcd on disk before it happens, and starts the member that it recorded.
    #[test]
    fn start_is_persisted_before_it_happens(scene in scenes_of(ETCD_STARTS)) {
        let Scene(world) = &scene;
        let Some(launch) = launch(world) else { return Ok(()) };
        let first = world.data == Some(DataDir::Empty);
        prop_assert!(!first || (world.state.ran && world.state.start > 0), "the start is not recorded, so a later data loss would go undetected");
        prop_assert!(world.runs().is_none());
        prop_assert_eq!(world.state.place, Some(launch.place));
        prop_assert!(launch.gate == Gate::Gated || world.state.opened, "etcd opens to clients before that is recorded on disk");
        prop_assert!(world.state.phase != Phase::Abandoned && world.state.phase != Phase::Sealed);
    }

    /// S7, S8: an initial member of a restore starts only on restored data, and stays closed to clients until the epoch
    /// is live.
    #[test]
    fn initial_member_of_a_restore_never_starts_empty(scene in scenes_of(ETCD_STARTS)) {
        let Scene(world) = &scene;
        let (Some(launch), Some(lineage)) = (launch(world), world.lineage()) else { return Ok(()) };
        let is_initial_member = lineage.claim.nonce == launch.place.claim && world.state.phase == Phase::Founding;
        if is_initial_member && lineage.claim.kind != ClaimKind::Birth {
            prop_assert!(matches!(world.data, Some(DataDir::Member(_))));
            prop_assert!(launch.gate == Gate::Gated || lineage.state == LineageState::Live);
        }
        // Without a store, a lineage is live from the start, so a forming one with local data cannot occur.
        let may_form = world.policy.has_store || world.data == Some(DataDir::Empty);
        if is_initial_member && lineage.claim.kind == ClaimKind::Birth && may_form {
            prop_assert_ne!(lineage.state, LineageState::Forming, "a bootstrap starts no etcd before the epoch is live");
        }
    }

    /// S1, S8: a disk is marked as open to clients only in a live epoch.
    #[test]
    fn forming_epoch_stays_closed_to_clients(scene in scenes_of(ETCD_STARTS)) {
        let Scene(world) = &scene;
        let Some(Action::Remember(state)) = plan::plan(world).node else { return Ok(()) };
        if state.phase == Phase::Founding && state.opened && !world.state.opened {
            prop_assert_eq!(world.lineage().map(|lineage| lineage.state), Some(LineageState::Live));
        }
    }

    /// S6, S7: only the snapshot that the claim names is restored, and only into an empty directory.
    #[test]
    fn a_restore_fills_an_empty_directory(scene in scenes_of(ETCD_STARTS)) {
        let Scene(world) = &scene;
        let Some(Action::Restore { source, launch }) = plan::plan(world).node else { return Ok(()) };
        prop_assert_eq!((&world.data, world.state.phase), (&Some(DataDir::Empty), Phase::Founding));
        let claimed = world.lineage().map(|lineage| (lineage.claim.nonce, lineage.claim.source));
        prop_assert_eq!(claimed, Some((launch.place.claim, Some(source))));
        prop_assert!(launch.gate == Gate::Gated);
    }
}

/// S7, S13: an initial member that arrives after all other members of its restore are gone retires its ID and its
/// restored data. Its etcd never ran, and it must not block the next restore.
#[test]
fn late_initial_member_retires_once_the_others_are_gone() {
    let mut lineage = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    lineage.members[0].started = false;
    let retires = |gone: &[usize], ran: bool, data: DataDir| {
        let mut world = worlds::node_with_data(&lineage, Phase::Founding);
        world.state.ran = ran;
        world.data = Some(data);
        for &n in gone {
            worlds::add_peer(&mut world, n, worlds::empty_state(n, node(n + 40)), Duration::from_secs(9));
        }
        retires_id(&world)
    };
    let restored = || worlds::disk(&worlds::membership(&lineage, 1));
    assert!(retires(&[2, 3], false, DataDir::Empty) && retires(&[2, 3], false, restored()));
    assert!(!retires(&[2], false, DataDir::Empty), "node 3 may have newer data");
    assert!(!retires(&[2, 3], true, restored()), "etcd may have sent raft messages");
}

/// S11: an initial member whose data is lost retires its node ID, unless its etcd never wrote anything.
#[test]
fn initial_member_with_missing_data_retires_its_id() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Founding);
    world.data = Some(DataDir::Empty);
    assert!(retires_id(&world));
    world.promised = Some(lineage.claim.nonce);
    assert!(!retires_id(&world), "this process committed to the claim, and has not started etcd yet");
    (world.promised, world.launched) = (None, Some(lineage.claim.nonce));
    assert!(!retires_id(&world), "etcd exited before it wrote anything");
    world.launched = Some(e2d_core::base::id::Nonce(1));
    assert!(retires_id(&world), "the last start was for another claim");
}

/// S16: etcd is not started on data whose cluster ID differs from the persisted one, in any phase.
#[test]
fn data_of_another_cluster_is_refused() {
    for phase in [Phase::Founding, Phase::Joining, Phase::Member] {
        let lineage = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
        let mut world = worlds::node_with_data(&lineage, phase);
        world.promised = Some(lineage.claim.nonce);
        let older = live_lineage(3);
        world.data = Some(worlds::disk(&worlds::membership(&older, 1)));
        let plan = plan::plan(&world);
        assert!(matches!(plan.node, Some(Action::Refuse { .. })), "{phase:?}: {}", plan.report);
    }
}

/// S6, S22: an etcd that exited because its data is from a newer version is not restarted, in any phase.
#[test]
fn etcd_is_not_restarted_after_rejecting_newer_data() {
    let lineage = live_lineage(3);
    for phase in [Phase::Founding, Phase::Joining, Phase::Member] {
        let mut world = worlds::node_with_data(&lineage, phase);
        world.promised = Some(lineage.claim.nonce);
        let data = world.data.clone();
        let cause = ExitCause::NewerData("server version is lower".to_owned());
        world.on_etcd_exited(Process::Exited { cause, at: ago(1) });
        world.data = data;
        let plan = plan::plan(&world);
        assert!(matches!(plan.node, Some(Action::Refuse { .. })), "{phase:?}: {}", plan.report);
    }
}

/// S3, S17: an adopted cluster may list its members by hostname, which does not show whether this disk has moved. A
/// move is detected from the peer URL that the disk has saved.
#[test]
fn hostname_in_the_member_list_is_not_a_moved_disk() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    world.recall.members.clone_from(&lineage.members);
    let here = world.me.peer_url.clone();
    let waits = |world: &World| plan::plan(world).report.to_string().contains("(DiskMoved)");
    for (list, home, elsewhere) in [
        ("https://etcd-1.internal:2380", None, false),
        ("https://etcd-1.internal:2380", Some(here.as_str()), false),
        ("http://10.0.0.99:2380", Some(here.as_str()), false),
        ("http://10.0.0.99:2380", None, true),
        (here.as_str(), Some("http://10.0.0.99:2380"), true),
    ] {
        list.clone_into(&mut world.recall.members[0].peer_url);
        world.state.home = home.map(str::to_owned);
        let report = plan::plan(&world).report.to_string();
        assert_eq!(report.contains("10.0.0.99"), elsewhere, "{list} {home:?}: {report}");
    }
    assert!(waits(&world) || plan::plan(&world).report.to_string().contains("10.0.0.99"));
}

/// S13: without a store, a spare that remembers a cluster whose members are all gone switches to the cluster
/// bootstrapped after it, and to no other.
#[test]
fn spare_without_a_store_switches_to_the_succeeding_lineage() {
    let dead = live_lineage(3);
    let bootstrapped = Lineage { lineage: LineageId(0xb0b), ..live_lineage(3) };
    let mut world = worlds::empty_node(3, false);
    world.identity.as_mut().unwrap().node = node(9);
    world.me.peer_url = worlds::url(9);
    world.recall.lineage = Some(dead);
    for n in 1..=3 {
        let state = NodeState { former: vec![node(n)], ..member_state(&bootstrapped, n) };
        let successor = NodeId(0x40 + n as u64);
        worlds::add_peer(&mut world, n, state, Duration::from_secs(30));
        let peer = world.peers.remove(&node(n)).unwrap();
        world.peers.insert(successor, peer);
        world.observe_lineage_copy(successor, bootstrapped.clone());
    }
    let learns = |world: &World| match plan::plan(world).node {
        Some(Action::Recall(saved)) => saved.lineage,
        _ => None,
    };
    assert_eq!(learns(&world), Some(bootstrapped));
    let mut unproved = world.clone();
    unproved.peers.values_mut().for_each(|peer| peer.word.as_mut().unwrap().former.clear());
    unproved.peers.remove(&NodeId(0x41));
    assert_eq!(learns(&unproved), None, "one disk of the old cluster may return");
    world.peers.values_mut().for_each(|peer| peer.word.as_mut().unwrap().progress = None);
    assert_eq!(learns(&world), None, "no member of the new cluster has quorum");
}

/// S20: a node that is unsure of its own state makes no membership change.
#[test]
fn leader_that_cannot_read_its_disk_changes_no_member() {
    let (world, _) = one_unreachable(4_000, 4_000);
    assert!(plan::plan(&world).members.is_some());
    for data in [None, Some(DataDir::Unseen("/data: input/output error".to_owned()))] {
        let blind = World { data, ..world.clone() };
        assert!(plan::plan(&blind).members.is_none());
    }
    let mut elsewhere = world;
    elsewhere.state.phase = Phase::Empty;
    elsewhere.peers.values_mut().filter_map(|peer| peer.word.as_mut()).for_each(|state| state.progress = None);
    let plan = plan::plan(&elsewhere);
    assert_eq!(
        (plan.members, plan.report.lines.len()),
        (None, 0),
        "the local state does not show this node as a member"
    );
}

/// S16: a member of an older epoch stops etcd once it knows a newer one, and quarantines its data once that is live.
#[test]
fn a_newer_epoch_fences_an_older_disk() {
    let mut world = healthy_leader(3);
    let next = |state| Lineage { seq: 9, ..lineage(3, 2, state, ClaimKind::Restore) };
    know_lineage(&mut world, &next(LineageState::Forming), vec![]);
    let plan = plan::plan(&world);
    assert!(matches!(plan.node, Some(Action::Stop { .. })) && plan.members.is_none(), "{}", plan.report);
    world.on_etcd_exited(e2d_core::observe::Process::Absent);
    assert_reports(&world, "fence: waiting (EpochForming)");
    know_lineage(&mut world, &next(LineageState::Live), vec![]);
    let Some(Action::Remember(state)) = plan::plan(&world).node else { panic!("expected the node ID to be retired") };
    assert_eq!(state.because.as_deref(), Some("local data is from epoch 1, but epoch 2 is live"));
    world.on_state_saved(*state);
    let Some(Action::Quarantine(evidence)) = plan::plan(&world).node else {
        panic!("expected the data to be quarantined")
    };
    assert!(evidence.because().contains("epoch 2 is live"), "{evidence}");
}

/// S22: etcd is not started on data from a newer etcd version, and the data is not touched. An etcd that already runs
/// on it keeps running.
#[test]
fn data_of_a_newer_etcd_blocks_the_start() {
    let lineage = live_lineage(3);
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    world.data = Some(DataDir::NewerData("its cluster ran etcd 3.6, and the etcd here is 3.4".to_owned()));
    let refused = matches!(plan::plan(&world).node, Some(Action::Refuse { why: Refusal::NewerData(_) }));
    assert!(refused, "{}", plan::plan(&world).report);
    world.on_etcd_started(Process::Running { gate: Gate::Open, since: world.now });
    assert!(!matches!(
        plan::plan(&world).node,
        Some(Action::Refuse { .. } | Action::Quarantine(_) | Action::Stop { .. })
    ));
}

/// S4, S11: a machine image was cloned while its disk was still empty. The copy takes a new node ID, but does not
/// report the old one as retired: the original may by now be a member of a lineage that the copy does not know.
#[test]
fn clone_of_an_empty_disk_does_not_retire_the_original_id() {
    let mut copy = worlds::empty_node(3, true);
    copy.clone_at = Some(worlds::addr(77));
    let Some(Action::Remember(state)) = plan::plan(&copy).node else { panic!("{}", plan::plan(&copy).report) };
    assert_eq!(state.phase, Phase::Abandoned);
    copy.on_state_saved(*state);
    let Some(Action::Identify(fresh)) = plan::plan(&copy).node else { panic!("{}", plan::plan(&copy).report) };
    assert_ne!(fresh.node, node(1));
    assert_eq!(fresh.former, [], "a retired ID would prove the original gone");
}

/// S11: a disk that was copied before e2d ran on it is one member under two node IDs. Neither starts etcd while it sees
/// the other. If both already run, the one that is not at the member's listed address stops.
#[test]
fn same_member_never_runs_on_two_machines() {
    let members = live_lineage(3);
    let twin =
        |etcd: EtcdState| NodeState { etcd, place: Some(worlds::membership(&members, 1)), ..member_state(&members, 9) };
    let stops = |world: &World| matches!(plan::plan(world).node, Some(Action::Stop { .. }));

    let mut idle = worlds::node_with_data(&members, Phase::Member);
    let asks = plan::plan(&idle);
    assert!(asks.node.is_some(), "{}", asks.report);
    worlds::add_peer(&mut idle, 9, twin(EtcdState::Stopped), Duration::from_secs(1));
    let waits = plan::plan(&idle);
    assert!(waits.node.is_none() && waits.report.to_string().contains("(DiskCloned)"), "{}", waits.report);

    for (listed, expected) in [(1, false), (9, true), (77, true)] {
        let mut world = worlds::leader(&members);
        let own = world.state.place.unwrap().member;
        let list = &mut world.etcd.members.as_mut().unwrap().value;
        list.iter_mut().filter(|member| member.id == own).for_each(|member| member.peer_url = worlds::url(listed));
        worlds::add_peer(&mut world, 9, twin(EtcdState::Stopped), Duration::from_secs(1));
        assert!(!stops(&world), "a running etcd continues while the clone's is stopped");
        worlds::add_peer(&mut world, 9, twin(EtcdState::Open), Duration::from_secs(1));
        assert_eq!(stops(&world), expected, "listed at {listed}: {}", plan::plan(&world).report);

        world.etcd.members = None;
        world.state.home = Some(worlds::url(listed));
        assert_eq!(stops(&world), expected, "saved at {listed}: {}", plan::plan(&world).report);
    }
}

/// S13: a member that has seen a clone of its disk was frozen, and removed meanwhile. Neither disk is a member any
/// more, so the node retires its ID as soon as a serving peer answers, instead of waiting forever.
#[test]
fn removed_member_that_saw_its_clone_retires_its_id() {
    let members = live_lineage(3);
    let mut world = worlds::node_with_data(&members, Phase::Member);
    world.clone_at = Some(worlds::addr(77));
    (world.raised, world.state.home) = (Some(world.state.start), None);
    world.recall.members.clear();
    let known = world.recall.lineage.as_mut().unwrap();
    known.claim.founders.retain(|initial_member| initial_member.node != node(1));
    // The member was adopted and has not published its name, so it is listed only by member ID, and no address was
    // saved for its disk.
    let own = world.state.place.unwrap().member;
    known.members.iter_mut().filter(|member| member.member == own).for_each(|member| member.node = None);
    world.interview = None;
    let listed = plan::plan(&world);
    assert_eq!(listed.node, None, "the node is still a member, or a copy of one: {}", listed.report);
    world.recall.lineage.as_mut().unwrap().members.retain(|member| member.member != own);
    let asks = plan::plan(&world);
    assert!(matches!(asks.node, Some(Action::Interview { .. })), "{}", asks.report);
    world.on_startup_check_sent(world.state.start);
    let alone = plan::plan(&world);
    assert_eq!(alone.node, None, "this disk may have the only remaining data: {}", alone.report);
    world.observe_startup_reply(node(2), serving_reply(world.state.start));
    assert!(retires_id(&world), "{}", plan::plan(&world).report);
}

/// T6: etcd's initial corruption check waits for each peer that it queries. It is enabled only if other members serve,
/// because members that start together would wait for each other.
#[test]
fn members_that_start_together_do_not_wait_for_each_other() {
    let members = live_lineage(3);
    let compares = |others: EtcdState| {
        let mut world = worlds::node_with_data(&members, Phase::Member);
        let start = world.state.start;
        world.raised = Some(start);
        world.on_startup_check_sent(start);
        let serves = others != EtcdState::Stopped;
        for n in [2, 3] {
            let state = member_state(&members, n);
            let progress = state.progress.filter(|_| serves);
            worlds::add_peer(&mut world, n, NodeState { etcd: others, progress, ..state }, Duration::from_secs(9));
            world.observe_startup_reply(node(n), StartupReply { serves, ..serving_reply(start) });
        }
        launch(&world).unwrap_or_else(|| panic!("{}", plan::plan(&world).report)).compares
    };
    assert!(compares(EtcdState::Open));
    assert!(!compares(EtcdState::Gated));
    assert!(!compares(EtcdState::Stopped));
}

/// S4, T6: while no client is served, the initial members of a restore restart together to open their client ports, and
/// leadership is not transferred to one that is about to stop. Once a member serves clients, the leader waits for any
/// other that is restarting.
#[test]
fn initial_members_restart_together_only_while_no_client_is_served() {
    let members = lineage(3, 1, LineageState::Live, ClaimKind::Restore);
    let decide_after = |seconds, others: [EtcdState; 2], is_loaded: bool| {
        let mut world = worlds::leader(&members);
        world.etcd.process = Process::Running { gate: Gate::Gated, since: ago(60) };
        for (n, etcd) in [2, 3].into_iter().zip(others) {
            let state = member_state(&members, n);
            let progress = state.progress.filter(|_| is_loaded);
            worlds::add_peer(&mut world, n, NodeState { etcd, progress, ..state }, Duration::from_secs(seconds));
        }
        let opens = plan::plan(&world).node == Some(Action::Stop { why: StopReason::Reopen });
        (opens, operator::choose_transfer_target(&world).ok())
    };
    let decide = |others, is_loaded| decide_after(3, others, is_loaded);
    let second = members.initial_member_id(&worlds::initial_member(2));
    assert_eq!(decide([EtcdState::Gated, EtcdState::Gated], true), (true, None));
    assert_eq!(
        decide([EtcdState::Open, EtcdState::Gated], false),
        (true, None),
        "a member that is loading serves no client yet"
    );
    assert!(
        !decide_after(1, [EtcdState::Open, EtcdState::Gated], false).0,
        "the peer's e2d may have just restarted while its etcd serves"
    );
    assert_eq!(decide([EtcdState::Open, EtcdState::Gated], true), (false, Some(second)));
    assert!(decide([EtcdState::Open, EtcdState::Open], true).0);
}

/// S4, S20: an unreachable initial member may already be serving clients, so the others restart one at a time.
#[test]
fn unreachable_initial_member_prevents_a_joint_restart() {
    let mut five = lineage(5, 1, LineageState::Live, ClaimKind::Restore);
    let stops = |lineage: &Lineage, is_heard: bool| {
        let mut world = worlds::leader(lineage);
        world.etcd.process = Process::Running { gate: Gate::Gated, since: ago(60) };
        for n in 2..=5 {
            let state = NodeState { etcd: EtcdState::Gated, ..member_state(lineage, n) };
            worlds::add_peer(&mut world, n, state, Duration::from_secs(1));
        }
        world.peers.get_mut(&node(5)).unwrap().alive = is_heard;
        plan::plan(&world).node.is_some()
    };
    assert!(stops(&five, true));
    assert!(!stops(&five, false));
    five.members[4].started = false;
    assert!(stops(&five, false), "a member that never ran serves no client");
}
