//! Reruns of `restore` at each stage of a restore.

use super::*;
use e2d_core::base::id::{Digest, NodeId, Nonce};
use e2d_core::state::epoch_end::EpochEndRequest;
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::{Claim, ClaimKind, FORMAT};

const POINT: Point = Point { revision: Revision(40), snapshot: None };
const SOON: SignedDuration = SignedDuration::from_mins(10);
const LATER: SignedDuration = SignedDuration::from_hours(48);

fn relative() -> Selector {
    Selector::At("5 minutes ago".into())
}

/// A restore of epoch 1 to [`POINT`].
fn record() -> Record {
    Record {
        selector: relative(),
        point: POINT,
        lineage: LineageId(1),
        epoch: Epoch(1),
        confirmed_at: Timestamp::UNIX_EPOCH,
        undo: Selector::Snapshot("abcdef".into()),
        replaces: None,
    }
}

fn source(revision: i64) -> Source {
    Source { archive: SnapshotId(Digest([7; 32])), epoch: Epoch(1), revision: Revision(revision), bump: 1000 }
}

fn lineage(epoch: u64, state: LineageState, restored: Option<i64>, request: Option<AfterPause>) -> Lineage {
    let claim = Claim {
        nonce: Nonce(1),
        by: NodeId(1),
        kind: if restored.is_some() { ClaimKind::Restore } else { ClaimKind::Birth },
        founders: Vec::new(),
        source: restored.map(source),
        evidence: Vec::new(),
        adopted: None,
    };
    Lineage {
        format: FORMAT,
        lineage: LineageId(1),
        seq: 1,
        nonce: Nonce(1),
        epoch: Epoch(epoch),
        state,
        claim,
        members: Vec::new(),
        ending: request.map(|next| EpochEndRequest { next, lost: Vec::new(), by: "root".into(), automatic: false }),
        pinned: None,
        history: Vec::new(),
        layout: Layout::default(),
        etcd: None,
    }
}

fn live(epoch: u64, restored: Option<i64>) -> Lineage {
    lineage(epoch, LineageState::Live, restored, None)
}

/// The lineage object from the request until the restored epoch is live.
fn stages() -> [Lineage; 4] {
    let request = Some(AfterPause::Restore(source(40)));
    [
        lineage(1, LineageState::Pausing, None, request),
        lineage(1, LineageState::Paused, None, request),
        lineage(2, LineageState::Forming, Some(40), request),
        live(2, Some(40)),
    ]
}

fn rerun(selector: Option<&Selector>, lineage: &Lineage, after: SignedDuration) -> Result<Plan, Refusal> {
    plan(selector, Some(&record()), lineage, Timestamp::UNIX_EPOCH + after)
}

#[test]
fn a_first_run_needs_a_restore_point() {
    let first = |selector| plan(selector, None, &live(1, None), Timestamp::UNIX_EPOCH);
    let selector = relative();
    assert_eq!(first(Some(&selector)), Ok(Plan::Start { selector: relative(), resolved: None }));
    assert_eq!(first(None), Err(Refusal::NoPoint));
}

#[test]
fn a_rerun_never_requests_a_restore_twice() {
    for lineage in stages() {
        assert_eq!(rerun(Some(&relative()), &lineage, SOON), Ok(Plan::Finish(record())), "{}", lineage.state);
        assert_eq!(rerun(None, &lineage, LATER), Ok(Plan::Finish(record())), "{}", lineage.state);
    }
    let expected = [Stage::Restoring, Stage::Restoring, Stage::Restoring, Stage::Restored];
    assert_eq!(stages().map(|lineage| record().stage(&lineage)), expected);
}

#[test]
fn a_point_that_was_not_requested_is_reused_only_while_it_is_recent() {
    let start = |resolved| Ok(Plan::Start { selector: relative(), resolved });
    assert_eq!(rerun(Some(&relative()), &live(1, None), SOON), start(Some(POINT)));
    assert_eq!(rerun(None, &live(1, None), SOON), start(Some(POINT)));
    assert_eq!(rerun(Some(&relative()), &live(1, None), LATER), start(None));
    assert_eq!(rerun(None, &live(1, None), LATER), Err(Refusal::NoPoint));
}

#[test]
fn the_arguments_of_an_old_or_superseded_restore_are_refused() {
    let other_lineage = Lineage { lineage: LineageId(2), ..live(1, None) };
    for (lineage, after) in [(live(2, Some(40)), LATER), (live(2, Some(55)), SOON), (other_lineage, SOON)] {
        assert_eq!(rerun(Some(&relative()), &lineage, after), Err(Refusal::Ambiguous(Box::new(record()))));
        assert_eq!(rerun(None, &lineage, after), Ok(Plan::Finish(record())));
    }
}

#[test]
fn other_arguments_replace_an_unfinished_restore() {
    let selector = Selector::Revision(30);
    for lineage in stages() {
        let expected = Plan::Start { selector: selector.clone(), resolved: None };
        assert_eq!(rerun(Some(&selector), &lineage, SOON), Ok(expected));
    }
}

#[test]
fn a_replaced_restore_from_the_same_snapshot_does_not_count() {
    let point = Point { revision: Revision(30), snapshot: Some(source(40).archive) };
    let record = Record { point, replaces: Some(source(40)), ..record() };
    let expected = [Stage::NotRequested, Stage::NotRequested, Stage::Superseded, Stage::Superseded];
    assert_eq!(stages().map(|lineage| record.stage(&lineage)), expected);
    assert_eq!(record.stage(&live(2, Some(30))), Stage::Restored);
}

#[test]
fn an_earlier_restore_of_the_same_point_does_not_count() {
    assert_eq!(Record { epoch: Epoch(2), ..record() }.stage(&live(2, Some(40))), Stage::NotRequested);
}

#[test]
fn a_chosen_snapshot_matches_even_if_verification_raised_its_revision() {
    let point = Point { snapshot: Some(source(42).archive), ..POINT };
    assert_eq!(Record { point, ..record() }.stage(&live(2, Some(42))), Stage::Restored);
    assert_eq!(point.selector(), Selector::Snapshot("07".repeat(32)));
}

#[test]
fn a_pause_is_never_replaced() {
    for state in [LineageState::Pausing, LineageState::Paused] {
        assert_eq!(
            rerun(Some(&relative()), &lineage(1, state, None, Some(AfterPause::Rest)), SOON),
            Err(Refusal::Paused)
        );
    }
}

#[test]
fn the_stored_record_keeps_its_format() {
    let stored = serde_json::json!({
        "selector": {"at": "5 minutes ago"},
        "point": {"revision": 40, "snapshot": null},
        "lineage": "00000000000000000000000000000001",
        "epoch": 1,
        "confirmed_at": "1970-01-01T00:00:00Z",
        "undo": {"snapshot": "abcdef"},
    });
    assert_eq!(serde_json::from_value::<Record>(stored).unwrap(), record());
}
