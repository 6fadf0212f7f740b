//! Checks that the generated worlds trigger every action, so that no property passes vacuously.

use crate::choices::scenes;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::plan::{self, Verdict};
use e2d_core::state::lineage::LineageState;
use e2d_core::state::local_state::Phase;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use std::collections::BTreeMap;

const WORLDS: usize = 3_000;

/// Returns a label for the action, distinguishing cases that share a `Kind`.
fn name(action: &Action) -> String {
    match action {
        Action::Remember(state) if state.phase == Phase::Abandoned => "Remember: abandoned".to_owned(),
        Action::Remember(state) if !state.vows.is_empty() => "Remember: a vow".to_owned(),
        Action::WriteLineage { replaces: None, lineage } => format!("WriteLineage: the first, {}", lineage.state),
        Action::WriteLineage { lineage, .. } if lineage.state == LineageState::Forming => {
            "WriteLineage: a claim".to_owned()
        }
        other => format!("{:?}", other.kind()),
    }
}

/// Every kind of action and every decision must occur often enough for the properties to test it.
#[test]
fn every_action_and_decision_is_reached() {
    let mut runner = TestRunner::deterministic();
    let (mut actions, mut decisions) = (BTreeMap::<String, usize>::new(), BTreeMap::<&str, usize>::new());
    for _ in 0..WORLDS {
        let world = scenes().new_tree(&mut runner).unwrap().current().0;
        for line in plan::plan(&world).report.lines {
            if let Verdict::Act(action) = &line.verdict {
                *actions.entry(name(action)).or_default() += 1;
                *decisions.entry(line.decision).or_default() += 1;
            }
        }
    }
    let kinds = [
        Kind::Identify,
        Kind::Remember,
        Kind::Recall,
        Kind::Interview,
        Kind::WriteLineage,
        Kind::Restore,
        Kind::Start,
        Kind::Stop,
        Kind::Quarantine,
        Kind::MarkRestored,
        Kind::AddLearner,
        Kind::Promote,
        Kind::Remove,
        Kind::Disarm,
        Kind::Import,
        Kind::Compact,
        Kind::Defragment,
        Kind::LiftAlarm,
        Kind::Archive,
        Kind::Conserve,
        Kind::ReadBack,
        Kind::Prune,
        Kind::Drill,
        Kind::Refuse,
    ];
    let mut wanted: Vec<String> = kinds.iter().map(|kind| format!("{kind:?}")).collect();
    let finer = ["Remember: abandoned", "Remember: a vow", "WriteLineage: the first, forming"];
    wanted.extend(finer.map(str::to_owned));
    wanted.extend(["WriteLineage: the first, live".to_owned(), "WriteLineage: a claim".to_owned()]);
    let rare: Vec<&String> =
        wanted.iter().filter(|name| actions.get(*name).copied().unwrap_or(0) < WORLDS / 400).collect();
    assert!(rare.is_empty(), "rarely reached: {rare:?}\nof {actions:#?}");
    let names = [
        "disk", "learn", "stop", "clone", "fence", "differ", "adopt", "shared", "claim", "found", "restart", "join",
        "vows", "restore", "birth", "record", "evict", "learner", "space", "defrag", "archive", "prune", "drill",
    ];
    let unreached: Vec<&&str> = names.iter().filter(|name| !decisions.contains_key(**name)).collect();
    assert!(unreached.is_empty(), "decisions that never produced an action: {unreached:?}\nof {decisions:#?}");
}
