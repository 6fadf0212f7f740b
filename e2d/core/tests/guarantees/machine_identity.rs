//! S1, S3, S11, S13: which machine a recorded address identifies, and which node may report for it.

use crate::planned::{claims, removal};
use crate::worlds::{
    self, add_peer, empty_state, know_lineage, leader, live_lineage, member_state, membership, node, replacement_node,
    serving_reply, snapshot, url,
};
use e2d_core::decision::action::Action;
use e2d_core::decision::safety;
use e2d_core::observe::World;
use e2d_core::plan::{self, stored_members};
use e2d_core::state::lineage::Lineage;
use e2d_core::state::local_state::Phase;
use e2d_core::state::node_state::{EtcdState, NodeState};
use std::time::Duration;

const HOUR: Duration = Duration::from_hours(1);

/// Returns an empty node with this machine ID and peer URL. Its store lists a single member at the same URL, on the
/// machine `recorded`.
fn at_single_member_address(machine: &str, peer_url: &str, recorded: &str) -> World {
    let mut live = live_lineage(1);
    (live.members[0].peer_url, live.members[0].machine) = (peer_url.to_owned(), Some(recorded.to_owned()));
    let mut world = replacement_node(&live, 1, vec![snapshot(&live, 70, node(1), true)]);
    (world.me.peer_url, world.me.machine) = (peer_url.to_owned(), machine.to_owned());
    world
}

/// S1, S3: every machine has a loopback address, so a new node at one proves the old member gone only on the same
/// machine.
#[test]
fn loopback_address_proves_replacement_only_on_the_same_machine() {
    let claims_after_challenge = |world: &World| claims(&worlds::after_unanswered_challenge(world));
    for at in ["http://127.0.0.1:2380", "http://[::1]:2380", "http://localhost:2380"] {
        assert!(claims(&at_single_member_address("m1", at, "m1")), "{at}");
        assert!(
            !claims_after_challenge(&at_single_member_address("m2", at, "m1")),
            "{at}: the member may still be serving on its own machine"
        );
        assert!(!claims_after_challenge(&at_single_member_address("", at, "")), "{at}: the machine ID is unknown");
    }
    let replaced = at_single_member_address("m2", &url(1), "m1");
    assert!(claims_after_challenge(&replaced) && !claims(&replaced), "a routable address needs a challenge");
}

/// S13, S17: members that run without e2d cannot answer the startup check, and do not block the others from starting.
#[test]
fn partly_adopted_cluster_restarts() {
    let restarts = |size: usize, under_e2d: usize, answers: usize| {
        let mut live = live_lineage(size);
        live.members.iter_mut().skip(under_e2d).for_each(|member| member.node = None);
        let mut world = worlds::node_with_data(&live, Phase::Member);
        world.recall.members.clone_from(&live.members);
        (world.state.start, world.raised) = (4, Some(4));
        world.on_startup_check_sent(4);
        for n in (2..).take(answers) {
            world.observe_startup_reply(node(n), serving_reply(4));
        }
        world.now = world.now + Duration::from_secs(3);
        matches!(plan::plan(&world).node, Some(Action::Start(_)))
    };
    assert!(restarts(3, 1, 0), "no other member runs e2d");
    assert!(restarts(5, 2, 1) && !restarts(5, 2, 0), "the only other member that runs e2d must answer");
    assert!(restarts(5, 4, 2) && !restarts(5, 4, 1), "a majority is enough");
}

/// S3: proof that a disk is lost must refer to the machine that it was last on, not the one that it started on.
#[test]
fn stored_member_follows_its_disk_to_another_machine() {
    let live = live_lineage(3);
    let mut world = leader(&live);
    let mut state = member_state(&live, 2);
    (state.machine, state.mounted) = ("new".to_owned(), true);
    add_peer(&mut world, 2, state.clone(), HOUR);
    let recorded = |world: &World| {
        let members = stored_members::build(world, world.members().unwrap());
        members.into_iter().find(|member| member.node == Some(node(2))).unwrap()
    };
    assert_eq!((recorded(&world).machine.as_deref(), recorded(&world).mounted), (Some("new"), true));
    world.recall.members = stored_members::build(&world, world.members().unwrap());
    let plan = plan::plan(&world);
    assert!(
        matches!(plan.members, Some(Action::WriteLineage { .. })),
        "the new machine is written to the lineage object: {}",
        plan.report
    );
    state.etcd = EtcdState::Stopped;
    add_peer(&mut world, 2, state, HOUR);
    assert_eq!(
        recorded(&world).machine.as_deref(),
        Some("machine2"),
        "the stored machine is kept while the member's etcd is stopped"
    );
}

/// S3, S13: etcd's member list may use a different URL for a machine than its e2d does. A replacement is recognised by
/// either.
#[test]
fn member_listed_by_hostname_is_replaced() {
    let mut live = live_lineage(3);
    let mut world = leader(&live);
    let by_name = |world: &mut World| {
        for (n, member) in (1..).zip(&mut world.etcd.members.as_mut().unwrap().value) {
            member.peer_url = format!("http://etcd-{n}:2380");
        }
    };
    by_name(&mut world);
    live.members = stored_members::build(&world, world.members().unwrap());
    assert!(live.members.iter().all(|member| member.peer_url.contains("10.0.0.")), "{:?}", live.members);
    let replaced = membership(&live, 3).member;
    know_lineage(&mut world, &live, vec![]);
    world.forget_peer(node(3));
    world.etcd.heard.remove(&replaced);
    let known = Some(worlds::lineage_summary(&live));
    add_peer(&mut world, 3, NodeState { known, ..empty_state(3, node(43)) }, Duration::from_secs(9));
    assert_eq!(removal(&world), Some(replaced), "{}", plan::plan(&world).report);
    // If all members are lost, the stored member list is enough to prove their loss.
    let mut empty = replacement_node(&live, 1, vec![snapshot(&live, 70, node(1), true)]);
    for n in [2, 3] {
        add_peer(&mut empty, n, NodeState { known, ..empty_state(n, node(n + 40)) }, HOUR);
    }
    assert!(claims(&empty), "{}", plan::plan(&empty).report);
}

/// S10: an invitation lists every peer URL of every member, as etcd requires.
#[test]
fn invitation_lists_all_peer_urls_of_a_member() {
    let live: Lineage = live_lineage(3);
    let mut world = leader(&live);
    let listed = &mut world.etcd.members.as_mut().unwrap().value;
    listed[1].more_urls = vec!["http://192.168.0.2:2380".to_owned()];
    (listed[2].learner, listed[2].name) = (true, String::new());
    let invitation = plan::plan(&world).word.invitation.unwrap();
    let of_second = invitation.members.iter().filter(|(name, _)| *name == worlds::name(node(2)));
    assert_eq!(
        of_second.map(|(_, url)| url.as_str()).collect::<Vec<_>>(),
        ["http://10.0.0.2:2380", "http://192.168.0.2:2380"]
    );
}

/// S6, S12: a terminated instance proves its member gone, unless the node is still reachable. A mounted volume first
/// gets time to be attached to another instance.
#[test]
fn terminated_instance_proves_an_unreachable_member_gone() {
    let mut live = live_lineage(3);
    live.members[2].instance = Some("i-3".to_owned());
    let removes = |live: &Lineage, is_heard: bool, after: Duration| {
        let mut world = leader(live);
        let member = live.initial_member_id(&worlds::initial_member(3));
        world.etcd.heard.remove(&member);
        let peer = world.peers.get_mut(&node(3)).unwrap();
        (peer.alive, peer.word.as_mut().unwrap().mounted) = (is_heard, live.members[2].mounted);
        world.recall.members = stored_members::build(&world, world.members().unwrap());
        let suspects = safety::suspect_instances(&world);
        world.observe_terminated(["i-3", "i-4"].map(str::to_owned));
        assert_eq!(
            (world.ended.len(), suspects.contains("i-3")),
            (1, !is_heard),
            "unrelated instances are not recorded"
        );
        let terminated_at = world.ended.values_mut().next().unwrap();
        *terminated_at = world.now - after;
        removal(&world) == Some(member)
    };
    assert!(removes(&live, false, Duration::ZERO));
    assert!(!removes(&live, true, Duration::ZERO));
    live.members[2].mounted = true;
    assert!(!removes(&live, false, Duration::from_mins(4)));
    assert!(removes(&live, false, Duration::from_mins(5)));
}
