//! S4, S5: an operator's removal request is refused if it would break quorum or the member is alive.

use crate::choices::{Scene, cases, scenes};
use crate::worlds::{self, ago, healthy_leader, lineage};
use e2d_core::base::id::MemberId;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::safety;
use e2d_core::observe::{Gate, Hold, Member, World};
use e2d_core::operator::{self, RequestRefusedError};
use e2d_core::state::lineage::{ClaimKind, LineageState};
use proptest::prelude::*;
use std::time::Duration;

fn ids(world: &World) -> Vec<MemberId> {
    let me = world.state.place.unwrap().member;
    world.members().unwrap().iter().map(|member| member.id).filter(|id| *id != me).collect()
}

/// Makes a member unreachable for both etcd and gossip, but too briefly for an automatic removal.
fn make_unreachable(world: &mut World, member: MemberId) {
    world.etcd.heard.insert(member, ago(4));
    let node = world.members().unwrap().iter().find(|listed| listed.id == member).unwrap().node().unwrap();
    world.peers.get_mut(&node).unwrap().alive = false;
}

#[test]
fn operator_can_remove_an_unreachable_member_without_proof_of_loss() {
    let mut world = healthy_leader(3);
    let dead = ids(&world)[0];
    make_unreachable(&mut world, dead);
    assert!(
        matches!(e2d_core::plan::evict::consider(&world), e2d_core::plan::Verdict::Wait(_)),
        "the member is not removed automatically"
    );
    let evidence = operator::remove(&world, dead, "an operator (uid 0)").unwrap();
    assert_eq!(evidence.subject().member, dead);
    assert!(evidence.because().contains("requested by an operator (uid 0)"), "{}", evidence.because());
    // A hold does not block an operator's request.
    world.hold = Some(Hold { reason: "maintenance".into(), remaining: Duration::from_secs(9) });
    assert!(operator::remove(&world, dead, "an operator").is_ok());
}

#[test]
fn removing_a_live_member_is_refused() {
    let mut world = healthy_leader(3);
    let (one, me) = (ids(&world)[0], world.state.place.unwrap().member);
    for member in [one, me] {
        let refused = operator::remove(&world, member, "an operator").unwrap_err();
        assert_eq!(refused, RequestRefusedError::Unsafe(Reason::Alive(member)));
    }
    // Only gossip reaches the member: its peer port is blocked, and the operator may know more than e2d.
    world.etcd.heard.insert(one, ago(4));
    assert!(operator::remove(&world, one, "an operator").is_ok());
}

#[test]
fn removal_needs_quorum_and_a_current_stored_member_list() {
    let mut world = healthy_leader(3);
    let [one, other] = ids(&world)[..] else { panic!() };
    make_unreachable(&mut world, one);
    make_unreachable(&mut world, other);
    let at_risk = Reason::QuorumAtRisk { member: one, present: 1, voters: 2 };
    assert_eq!(operator::remove(&world, one, "an operator").unwrap_err(), RequestRefusedError::Unsafe(at_risk));
    let mut world = healthy_leader(3);
    make_unreachable(&mut world, one);
    world.recall.lineage.as_mut().unwrap().members.retain(|recorded| recorded.member == one);
    let lags = Reason::RecordLags { member: one };
    assert_eq!(operator::remove(&world, one, "an operator").unwrap_err(), RequestRefusedError::Unsafe(lags));
}

/// Otherwise `e2d step-down` would report that there is nothing to do.
#[test]
fn leader_without_a_member_list_does_not_name_itself_as_another_leader() {
    let mut world = healthy_leader(3);
    world.etcd.members = None;

    let refused = operator::choose_transfer_target(&world).unwrap_err();
    assert_eq!(refused, RequestRefusedError::NotLeading { leader: None });
}

#[test]
fn follower_refuses_requests_and_names_the_leader() {
    let mut world = healthy_leader(3);
    let one = ids(&world)[0];
    world.etcd.status.as_mut().unwrap().value.leader = Some(one);
    let refused = operator::remove(&world, one, "an operator").unwrap_err();
    assert!(matches!(&refused, RequestRefusedError::NotLeading { leader: Some((id, _)) } if *id == one));
    assert!(refused.to_string().contains(&one.to_string()), "{refused}");
    assert!(matches!(operator::check_snapshot(&world), Err(RequestRefusedError::NotLeading { .. })));
    assert!(matches!(operator::choose_transfer_target(&world), Err(RequestRefusedError::NotLeading { .. })));
    let unknown = operator::remove(&healthy_leader(3), MemberId(99), "an operator").unwrap_err();
    assert_eq!(unknown, RequestRefusedError::NoMember(MemberId(99)));
}

/// S16: a snapshot is taken only in the epoch that the store shows as live.
#[test]
fn snapshot_request_requires_the_current_epoch() {
    let now = lineage(3, 2, LineageState::Live, ClaimKind::Birth);
    let mut world = worlds::leader(&now);
    assert_eq!(operator::check_snapshot(&world), Ok(()));
    for other in [None, Some(lineage(3, 3, LineageState::Live, ClaimKind::Birth))] {
        worlds::see_store(&mut world, other.as_ref(), vec![]);
        assert_eq!(operator::check_snapshot(&world), Err(RequestRefusedError::NotCurrent));
    }
    world.policy.has_store = false;
    assert_eq!(operator::check_snapshot(&world), Err(RequestRefusedError::NoStore));
}

#[test]
fn leadership_goes_to_the_voter_with_the_highest_index() {
    let mut world = healthy_leader(3);
    let members: Vec<Member> = world.members().unwrap().to_vec();
    let [one, other] = ids(&world)[..] else { panic!() };
    let node = |id| members.iter().find(|member: &&Member| member.id == id).unwrap().node().unwrap();
    for (id, index) in [(one, 70), (other, 50)] {
        let state = world.peers.get_mut(&node(id)).unwrap().word.as_mut().unwrap();
        state.progress = Some(e2d_core::state::node_state::Progress { index, serves: true, ..Default::default() });
    }
    assert_eq!(operator::choose_transfer_target(&world), Ok(one));
    make_unreachable(&mut world, one);
    assert_eq!(operator::choose_transfer_target(&world), Ok(other));
    make_unreachable(&mut world, other);
    assert_eq!(operator::choose_transfer_target(&world), Err(RequestRefusedError::HeirsAway));
    assert_eq!(operator::choose_transfer_target(&healthy_leader(1)), Err(RequestRefusedError::NoHeir));
}

proptest! {
    #![proptest_config(cases(600))]

    /// S4, S5: an operator's removal never breaks quorum, removes two members at once, or removes a different member
    /// than the one named.
    #[test]
    fn removal_request_never_breaks_quorum(scene in scenes(), nth in 0usize..6) {
        let Scene(world) = &scene;
        let Some(members) = world.members() else { return Ok(()) };
        let Some(member) = members.get(nth % members.len()) else { return Ok(()) };
        let Ok(evidence) = operator::remove(world, member.id, "an operator") else { return Ok(()) };
        prop_assert_eq!(evidence.subject().member, member.id);
        prop_assert!(world.leads() && world.runs() == Some(Gate::Open));
        prop_assert!(world.state.place.is_none_or(|membership| membership.member != member.id));
        let rest: Vec<&Member> = members.iter().filter(|m| !m.learner && m.id != member.id).collect();
        let present = rest.iter().filter(|m| safety::is_present(world, m)).count();
        prop_assert!(2 * present > rest.len(), "only {present} of the {} remaining voters are reachable", rest.len());
        if safety::is_present(world, member) {
            let others = members.iter().filter(|m| m.id != member.id).all(|m| safety::is_present(world, m));
            prop_assert!(others, "a reachable member is removed while another is unreachable");
        }
    }
}
