//! S21: a schedule names the true cause of each wait, and the released plan has its nearest reason.

use crate::choices::{cases, scenes};
use crate::worlds::{
    self, NOW, add_peer, addr, empty_node, empty_state, invitation_for, live_lineage, member_state, node, see_store,
    set_details,
};
use e2d_core::base::id::MemberId;
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::wait::Wait;
use e2d_core::observe::World;
use e2d_core::plan::{self, Verdict};
use e2d_core::state::node_details::BootstrapVeto;
use e2d_core::state::node_state::NodeState;
use proptest::prelude::*;
use std::time::Duration;

/// Returns the only wait of a world.
pub(crate) fn wait(world: &World) -> Wait {
    let blocked = plan::schedule(world).blocked;
    assert_eq!(blocked.len(), 1, "{blocked:?}");
    blocked[0].wait.clone()
}

#[test]
fn a_bootstrap_names_the_node_that_objects() {
    let mut world = empty_node(3, true);
    see_store(&mut world, None, vec![]);
    add_peer(&mut world, 2, empty_state(2, node(2)), Duration::from_mins(1));

    set_details(&mut world, node(2), |details| details.bootstrap_veto = Some(BootstrapVeto::RestoreFrom));
    assert_eq!(wait(&world), Wait::BootstrapVetoed { peer: Some(node(2)), veto: BootstrapVeto::RestoreFrom });

    world.local_details_mut().bootstrap_veto = Some(BootstrapVeto::ReplicaInUse);
    assert_eq!(wait(&world), Wait::BootstrapVetoed { peer: None, veto: BootstrapVeto::ReplicaInUse });
    assert_eq!(wait(&world).code(), "BootstrapBlocked");
    assert_eq!(plan::bootstrap::consider(&world), Verdict::Wait(Reason::OldBackups));
}

/// S2.
#[test]
fn an_emptied_store_blocks_a_bootstrap() {
    let mut world = empty_node(1, true);
    see_store(&mut world, None, vec![]);

    world.observe_emptied_store(true);
    assert_eq!(wait(&world), Wait::StoreEmptied);
    assert_eq!(wait(&world).code(), "StoreEmptied");

    world.observe_emptied_store(false);
    assert_ne!(plan::bootstrap::consider(&world), Verdict::Wait(Reason::OldBackups));
}

#[test]
fn a_join_names_the_members_that_share_an_address() {
    let lineage = live_lineage(1);
    let mut world = worlds::replacement_node(&lineage, 2, vec![]);
    world.local_details_mut().advertises_name = true;
    world.policy.has_store = false;
    world.me.peer_url = "http://b.etcd:2380".to_owned();

    let mut invitation = invitation_for(&lineage, 2, MemberId(0x1ea2));
    invitation.node = world.node().unwrap();
    invitation.members = ["a", "b"].map(|name| (name.to_owned(), format!("http://{name}.etcd:2380"))).into();
    let leader = NodeState { invitation: Some(invitation), ..member_state(&lineage, 1) };
    add_peer(&mut world, 1, leader, Duration::from_mins(1));
    for name in ["a.etcd", "b.etcd"] {
        world.observe_name(name, [addr(2).ip()].into(), NOW);
    }

    for _ in 0..5 {
        match plan::join::consider(&world) {
            Verdict::Act(Action::Remember(state)) => world.on_state_saved(*state),
            Verdict::Act(Action::Interview { start }) => {
                world.on_startup_check_sent(start);
                world.observe_startup_reply(node(1), worlds::serving_reply(start));
            }
            _ => break,
        }
    }

    assert_eq!(wait(&world).code(), "NameUnconfirmed");
    assert!(wait(&world).to_string().contains("a.etcd and b.etcd"), "{}", wait(&world));
    assert_eq!(plan::join::consider(&world), Verdict::Wait(Reason::Settling));
}

proptest! {
    #![proptest_config(cases(500))]

    #[test]
    fn each_wait_of_the_released_plan_has_one_cause(scene in scenes()) {
        let schedule = plan::schedule(&scene.0);
        let released = schedule.plan.report.lines.iter().filter_map(|line| match &line.verdict {
            Verdict::Wait(reason) => Some((line.decision, reason.clone())),
            _ => None,
        });
        let causes = schedule.blocked.iter().map(|blocked| (blocked.decision, blocked.wait.released()));

        prop_assert_eq!(released.collect::<Vec<_>>(), causes.collect::<Vec<_>>());
    }
}
