//! Planning is deterministic for every world, and a hold blocks exactly the documented actions.

use crate::choices::{Scene, cases, scenes};
use crate::worlds::{self, live_lineage};
use e2d_core::base::id::{Epoch, Nonce};
use e2d_core::decision::action::{Action, Kind, StopReason};
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{Gate, Hold, World};
use e2d_core::plan::{self, Verdict};
use e2d_core::state::lineage::LineageState;
use e2d_core::state::local_state::Phase;
use proptest::prelude::*;
use std::time::Duration;

/// Returns whether a hold forbids the action: it changes the cluster or discards data.
fn changes_the_cluster(action: &Action) -> bool {
    match action.kind() {
        Kind::Restore
        | Kind::Quarantine
        | Kind::AddLearner
        | Kind::Promote
        | Kind::Remove
        | Kind::TransferLeadership
        | Kind::Disarm
        | Kind::Import
        | Kind::Compact
        | Kind::Defragment
        | Kind::LiftAlarm
        | Kind::Prune => true,
        _ => match action {
            Action::Upgrade(_) => true,
            Action::Stop { why } => matches!(why, StopReason::Differs | StopReason::Hung | StopReason::Upgrade(_)),
            Action::WriteLineage { lineage, .. } => lineage.state == LineageState::Forming,
            Action::Remember(state) => match state.phase {
                Phase::Abandoned => true,
                Phase::Empty => !state.vows.is_empty(),
                Phase::Founding => state.start == 0 && !state.ran,
                Phase::Joining | Phase::Member | Phase::Sealed => false,
            },
            _ => false,
        },
    }
}

/// Counters read from disk or from the store may be at their maximum, and planning must still work.
#[test]
fn counters_at_their_maximum_do_not_break_the_plan() {
    let mut lineage = live_lineage(3);
    (lineage.seq, lineage.epoch) = (u64::MAX, Epoch(u64::MAX));
    let mut world = worlds::node_with_data(&lineage, Phase::Member);
    world.state.start = u64::MAX;
    assert!(matches!(plan::plan(&world).node, Some(Action::Remember(state)) if state.start == u64::MAX));
    assert_eq!((lineage.next(Nonce(1)).seq, lineage.epoch.next()), (u64::MAX, Epoch(u64::MAX)));
}

proptest! {
    #![proptest_config(cases(600))]

    #[test]
    fn planning_is_deterministic_and_never_panics(scene in scenes()) {
        let Scene(world) = &scene;
        let plan = plan::plan(world);
        prop_assert_eq!(&plan, &plan::plan(&world.clone()));
        let actions = plan.report.lines.iter().filter(|line| matches!(line.verdict, Verdict::Act(_))).count();
        prop_assert_eq!(actions, plan.actions().count());
        let for_all = plan.members.is_some() || plan.backup.is_some();
        prop_assert!(!for_all || (plan.node.is_none() && world.runs() == Some(Gate::Open)));
        prop_assert!(!plan.look_every.is_zero());
        let decoded = e2d_core::state::node_state::NodeState::decode(&plan.word.encode());
        prop_assert_eq!(decoded, Ok(plan.word));
    }

    /// A hold turns an action that changes the cluster into a wait. It affects neither other actions nor a pause,
    /// restore or recovery that an operator requested.
    #[test]
    fn hold_blocks_only_actions_that_change_the_cluster(scene in scenes()) {
        let free = World { hold: None, ..scene.0.clone() };
        let hold = Hold { reason: "the network is being rebuilt".to_owned(), remaining: Duration::from_mins(1) };
        let held = World { hold: Some(hold.clone()), ..scene.0 };
        let (before, after) = (plan::plan(&free), plan::plan(&held));
        let waits = Verdict::Wait(Reason::Held(hold.reason));
        let request = free.lineage().and_then(|lineage| lineage.ending.as_ref());
        let is_stopped = |action: &Action| changes_the_cluster(action) && request.is_none_or(|request| request.automatic);
        let planned = before.node.as_ref().or(before.members.as_ref());
        if let Some(action) = planned.filter(|action| is_stopped(action)) {
            prop_assert!(after.node.is_none() && after.members.is_none(), "{action} is not blocked by the hold");
            prop_assert!(after.report.lines.iter().any(|line| line.verdict == waits));
        } else {
            let backup = before.backup.filter(|action| !is_stopped(action));
            prop_assert_eq!((before.node, before.members, backup), (after.node, after.members, after.backup));
        }
    }

    #[test]
    fn failed_action_is_retried_with_bounded_backoff(count in 0u32..200, scene in scenes()) {
        let free = World { failures: [].into(), ..scene.0 };
        let Some(action) = plan::plan(&free).node else { return Ok(()) };
        let delay = plan::backoff(action.kind(), count);
        prop_assert!(delay >= Duration::from_millis(50) && delay <= Duration::from_mins(5));
        let mut failed = free.clone();
        (0..count).for_each(|_| failed.on_action_failed(action.kind(), "it did not work".to_owned()));
        if action.kind() == Kind::WriteLineage {
            failed.store_is_outdated = free.store_is_outdated;
        }
        if count > 0 {
            prop_assert_eq!(plan::plan(&failed).node, None);
        }
    }
}
