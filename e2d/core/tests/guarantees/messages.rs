//! S21: every wait and action has a readable message that includes its values.

use crate::choices::{Scene, cases, scenes};
use crate::worlds::{self, addr, lineage, live_lineage, membership, node, url};
use e2d_core::base::id::{ClusterId, Digest, Epoch, LineageId, MemberId, Revision, SnapshotId};
use e2d_core::decision::action::{Action, Cluster, Launch, Refusal, StopReason};
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{Gate, UnreadableSnapshot, Version};
use e2d_core::plan::{self, Verdict};
use e2d_core::state::auth::AuthVeto;
use e2d_core::state::bootstrap_vote::BootstrapVote;
use e2d_core::state::lineage::{ClaimKind, LineageState};
use e2d_core::state::local_state::{Identity, Phase, SavedClusterState, State};
use e2d_core::state::node_state::DatabaseSize;
use proptest::prelude::*;
use std::time::Duration;

/// Fragments that indicate `Debug` output or a formatting mistake in a message.
const FORBIDDEN_FRAGMENTS: [&str; 14] = [
    "Some(",
    "None",
    "Ok(",
    "Err(",
    "::",
    "{",
    "}",
    "\"",
    "[]",
    "()",
    "  ",
    "18446744073709551615 raft entries",
    "NodeId",
    "Epoch(",
];

fn check_readable(text: &str) -> Result<(), String> {
    let junk: Vec<&&str> = FORBIDDEN_FRAGMENTS.iter().filter(|junk| text.contains(**junk)).collect();
    let words = text.split_whitespace().count();
    let trimmed = text.trim() == text && !text.ends_with([',', ':', ';']);
    if junk.is_empty() && words >= 2 && trimmed {
        Ok(())
    } else {
        Err(format!("unreadable message ({junk:?}): {text:?}"))
    }
}

proptest! {
    #![proptest_config(cases(800))]

    #[test]
    fn every_report_line_is_readable(scene in scenes()) {
        let Scene(world) = &scene;
        for line in plan::plan(world).report.lines {
            let text = match &line.verdict {
                Verdict::Idle => return Err(TestCaseError::fail("an idle decision must have no report line")),
                Verdict::Wait(reason) => reason.to_string(),
                Verdict::Act(action) => action.to_string(),
            };
            if let Err(why) = check_readable(&text) {
                return Err(TestCaseError::fail(why));
            }
        }
    }
}

/// Returns a unique index for each reason. The match is exhaustive, so a new reason fails to compile until it is added
/// to the test.
fn reason_index(reason: &Reason) -> usize {
    match reason {
        Reason::DataNotSeen => 0,
        Reason::MembersDiffer => 75,
        Reason::AlarmRaised => 76,
        Reason::StillLearner => 46,
        Reason::DataUnseen(_) => 1,
        Reason::DataUnreadable(_) => 2,
        Reason::UnexpectedData => 3,
        Reason::StoreNotSeen => 4,
        Reason::StoreTrouble(_) => 5,
        Reason::BackupsWithoutLineage => 6,
        Reason::NodesMissing { .. } => 7,
        Reason::WordsMissing(_) => 8,
        Reason::SomebodyHasData(_) => 9,
        Reason::LineageVanished => 10,
        Reason::AnothersTurn(_) => 11,
        Reason::FoundersMissing(_) => 12,
        Reason::ClaimNotInStore => 13,
        Reason::StoreNotShared { .. } => 14,
        Reason::ClaimUnderWay { .. } => 15,
        Reason::NotProvedGone(_) => 16,
        Reason::EpochHasData(_) => 17,
        Reason::NoArchive => 18,
        Reason::ArchiveClosed(_) => 74,
        Reason::LineageStands { .. } => 19,
        Reason::NewerEpochForms(_) => 20,
        Reason::NewerEpochKnown { .. } => 21,
        Reason::StoreLags { .. } => 22,
        Reason::ClaimsConflict(_) => 23,
        Reason::AnswersMissing { .. } => 24,
        Reason::DiskWentBack { .. } => 25,
        Reason::Cloned(_) => 26,
        Reason::NoInvitation => 27,
        Reason::NoSeat { .. } => 28,
        Reason::NoQuorum => 29,
        Reason::Settling => 30,
        Reason::Stopping => 31,
        Reason::HashesDiffer => 32,
        Reason::GatedMissing { .. } => 33,
        Reason::OthersReopen => 34,
        Reason::DeathNotProved { .. } => 35,
        Reason::QuorumAtRisk { .. } => 36,
        Reason::RecordLags { .. } => 37,
        Reason::AnotherUnhealthy(_) => 38,
        Reason::CatchingUp { .. } => 39,
        Reason::LearnerNotStarted { .. } => 40,
        Reason::ProgressUnknown(_) => 41,
        Reason::ListTooOld => 42,
        Reason::Backoff { .. } => 43,
        Reason::Held(_) => 44,
        Reason::ZonesPending { .. } => 72,
        Reason::SnapshotDamaged { .. } => 73,
        Reason::Elsewhere(_) => 45,
        Reason::RemovedAndAlone(_) => 47,
        Reason::ArchiveIsAhead { .. } => 48,
        Reason::Alive(_) => 49,
        Reason::StoreNotSharedBy { .. } => 50,
        Reason::VowedToOthers => 51,
        Reason::VowsConflict => 52,
        Reason::LeaderUnattended { .. } => 53,
        Reason::OtherLineageStored { .. } => 54,
        Reason::OtherClusterKnown { .. } => 55,
        Reason::EtcdLocked => 56,
        Reason::SnapshotAuth(..) => 80,
        Reason::MajorityLost { .. } => 57,
        Reason::ArchiveMissing(_) => 58,
        Reason::Keeps(_) => 59,
        Reason::Paused { .. } => 60,
        Reason::LostMayLive { .. } => 61,
        Reason::MayBeRewritten { .. } => 70,
        Reason::NothingToFollow(_) => 71,
        Reason::StopsFirst(_) => 62,
        Reason::OldBackups => 63,
        Reason::NotDefragmented { .. } => 64,
        Reason::DefragWasSlow { .. } => 65,
        Reason::SpaceIsFreed => 66,
        Reason::QuotaUsedUp { .. } => 67,
        Reason::NoDrillWithout(_) => 68,
        Reason::NoRoomToRestore { .. } => 69,
        Reason::Drained => 78,
        Reason::Resizing(_) => 79,
        Reason::Upgrade(_) => 77,
        Reason::ChallengePending { .. } => 81,
        Reason::ClusterAlive { .. } => 82,
        Reason::FencedWithWrites { .. } => 83,
        Reason::BackupsConflict { .. } => 84,
    }
}
const REASONS: usize = 85;

/// Returns each reason, with the values that its message must include.
#[expect(clippy::too_many_lines, reason = "one entry per reason")]
fn reasons() -> Vec<(Reason, Vec<String>)> {
    let (member, epoch) = (MemberId(0xabc), Epoch(7));
    let a = node(1);
    let detail = || "so it says 42".to_owned();
    let text = |items: &[&dyn ToString]| items.iter().map(|item| item.to_string()).collect::<Vec<_>>();
    vec![
        (
            Reason::Upgrade(e2d_core::state::rollout::Condition {
                code: e2d_core::base::code::Code::UpgradeHalted,
                message: detail(),
            }),
            vec![detail()],
        ),
        (Reason::DataNotSeen, vec![]),
        (Reason::DataUnseen(detail()), vec![detail()]),
        (Reason::DataUnreadable(detail()), vec![detail()]),
        (Reason::UnexpectedData, vec![]),
        (
            Reason::OtherClusterKnown { disk: ClusterId(0xd15c), known: ClusterId(0x6e0f) },
            text(&[&ClusterId(0xd15c), &ClusterId(0x6e0f)]),
        ),
        (Reason::StoreNotSeen, vec![]),
        (Reason::from(&e2d_core::observe::StorePollError::Malformed(detail())), vec![detail()]),
        (Reason::BackupsWithoutLineage, vec![]),
        (Reason::OldBackups, vec![]),
        (Reason::NodesMissing { present: 2, needed: 3 }, text(&[&2, &3])),
        (Reason::WordsMissing(vec![a, node(2)]), text(&[&a, &node(2)])),
        (Reason::SomebodyHasData(a), text(&[&a])),
        (Reason::LineageVanished, vec![]),
        (Reason::AnothersTurn(a), text(&[&a])),
        (Reason::FoundersMissing(vec![a, node(2)]), text(&[&a, &node(2)])),
        (Reason::ClaimNotInStore, vec![]),
        (Reason::StoreNotShared { node: a, theirs: LineageId(9) }, text(&[&a, &LineageId(9)])),
        (Reason::LeaderUnattended { leader: member, node: a }, text(&[&member, &a])),
        (
            Reason::OtherLineageStored { ours: LineageId(9), theirs: LineageId(8) },
            text(&[&LineageId(9), &LineageId(8)]),
        ),
        (Reason::VowedToOthers, vec![]),
        (Reason::VowsConflict, vec![]),
        (Reason::StoreNotSharedBy { node: a, ours: LineageId(9) }, text(&[&a, &LineageId(9)])),
        (Reason::ClaimUnderWay { epoch, patience: Duration::from_secs(12) }, text(&[&epoch, &12])),
        (Reason::NotProvedGone(vec![detail(), "another".to_owned()]), vec![detail(), "another".to_owned()]),
        (Reason::EpochHasData(a), text(&[&a])),
        (Reason::NoArchive, vec![]),
        (Reason::MajorityLost { remaining: Duration::from_secs(7) }, text(&[&7])),
        (Reason::ArchiveMissing(SnapshotId(Digest([7; 32]))), vec!["0707".to_owned()]),
        (Reason::Keeps(a), text(&[&a])),
        (Reason::StopsFirst(a), text(&[&a])),
        (Reason::Paused { epoch, by: detail() }, text(&[&epoch, &detail()])),
        (Reason::LostMayLive { remaining: Duration::from_secs(7) }, text(&[&7])),
        (Reason::MayBeRewritten { remaining: Duration::from_secs(7) }, text(&[&7])),
        (Reason::NothingToFollow(LineageId(7)), text(&[&LineageId(7)])),
        (
            Reason::ArchiveClosed(UnreadableSnapshot { lineage: None, epoch, revision: Revision(31), why: detail() }),
            text(&[&epoch, &31, &detail()]),
        ),
        (Reason::MembersDiffer, vec![]),
        (Reason::AlarmRaised, vec![]),
        (Reason::LineageStands { epoch, state: LineageState::Paused }, text(&[&epoch, &"paused"])),
        (Reason::NewerEpochForms(epoch), text(&[&epoch])),
        (Reason::NewerEpochKnown { witness: a, epoch, state: LineageState::Forming }, text(&[&a, &epoch, &"forming"])),
        (Reason::StoreLags { stored: 4, known: 6 }, text(&[&4, &6])),
        (Reason::ClaimsConflict(epoch), text(&[&epoch])),
        (Reason::AnswersMissing { silent: vec![a], away: vec![node(2)], needed: 2 }, text(&[&a, &node(2), &2])),
        (Reason::DiskWentBack { witness: a }, text(&[&a])),
        (Reason::Cloned(detail()), vec![detail()]),
        (Reason::NoInvitation, vec![]),
        (Reason::NoSeat { members: 3 }, text(&[&3])),
        (Reason::NoQuorum, vec![]),
        (Reason::EtcdLocked, vec![]),
        (Reason::SnapshotAuth(SnapshotId(Digest([7; 32])), AuthVeto::Rollback), vec!["0707".to_owned()]),
        (Reason::Settling, vec![]),
        (Reason::StillLearner, vec![]),
        (Reason::Stopping, vec![]),
        (Reason::HashesDiffer, vec![]),
        (Reason::GatedMissing { present: 1, needed: 2 }, text(&[&1, &2])),
        (Reason::OthersReopen, vec![]),
        (Reason::DeathNotProved { member, missing: detail() }, text(&[&member, &detail()])),
        (Reason::QuorumAtRisk { member, present: 1, voters: 2 }, text(&[&member, &1, &2])),
        (Reason::RecordLags { member }, text(&[&member])),
        (Reason::AnotherUnhealthy(member), text(&[&member])),
        (Reason::CatchingUp { member, behind: 812 }, text(&[&member, &812])),
        (Reason::LearnerNotStarted { member, node: Some(a) }, text(&[&member, &a])),
        (Reason::LearnerNotStarted { member, node: None }, text(&[&member])),
        (Reason::ProgressUnknown(member), text(&[&member])),
        (Reason::ListTooOld, vec![]),
        (Reason::NoDrillWithout(member), text(&[&member])),
        (Reason::NoRoomToRestore { needed_bytes: 300 << 20, free_bytes: 77 << 20 }, text(&[&300, &77])),
        (Reason::Backoff { message: detail(), remaining: Duration::from_millis(1_500) }, text(&[&detail(), &"1.5"])),
        (Reason::Held(detail()), vec![detail()]),
        (Reason::ZonesPending { covered: 2, wanted: 3, remaining: Duration::from_secs(47) }, text(&[&2, &3, &47])),
        (
            Reason::SnapshotDamaged {
                snapshot: SnapshotId(Digest([7; 32])),
                wanted: (Epoch(2), Revision(91)),
                left: Some((Epoch(2), Revision(52))),
            },
            text(&[&91, &52, &39]),
        ),
        (Reason::Elsewhere(detail()), vec![detail()]),
        (
            Reason::ArchiveIsAhead { archive: SnapshotId(Digest([7; 32])), further: 91, index: 52 },
            vec!["0707".to_owned(), "91".to_owned(), "52".to_owned()],
        ),
        (Reason::RemovedAndAlone(MemberId(7)), vec!["0000000000000007".to_owned()]),
        (Reason::Alive(member), text(&[&member])),
        (Reason::NotDefragmented { member, because: detail() }, text(&[&member, &detail()])),
        (Reason::DefragWasSlow { member, took: Duration::from_secs(7) }, text(&[&member, &7])),
        (Reason::ChallengePending { epoch, remaining: Duration::from_secs(12) }, text(&[&epoch, &12])),
        (Reason::ClusterAlive { epoch, evidence: detail() }, text(&[&epoch, &detail()])),
        (
            Reason::FencedWithWrites {
                ours: epoch,
                newer: Epoch(8),
                revision: Some(Revision(91)),
                restored: Some(Revision(52)),
            },
            text(&[&epoch, &8, &91, &52]),
        ),
        (
            Reason::BackupsConflict {
                snapshot: SnapshotId(Digest([7; 32])),
                revision: Revision(52),
                last_delta: Revision(91),
                left: Some(Revision(48)),
            },
            text(&[&"0707", &52, &91, &48]),
        ),
        (Reason::Drained, vec![]),
        (Reason::Resizing(detail()), vec![detail()]),
        (Reason::SpaceIsFreed, vec![]),
        (
            Reason::QuotaUsedUp {
                member,
                space: DatabaseSize { file_bytes: 91_500_000, used_bytes: 0, quota_bytes: 95_000_000 },
            },
            text(&[&member, &91, &95]),
        ),
    ]
}

#[test]
fn every_reason_message_is_readable_and_has_its_values() {
    let mut seen = [false; REASONS];
    for (reason, values) in reasons() {
        let text = reason.to_string();
        check_readable(&text).unwrap();
        for value in values {
            assert!(text.contains(&value), "{value:?} is not in {text:?}");
        }
        seen[reason_index(&reason)] = true;
    }
    let missing: Vec<usize> = (0..REASONS).filter(|number| !seen[*number]).collect();
    assert!(missing.is_empty(), "no test case for the reasons {missing:?}");
}

/// Returns each action, with the values that its message must include. Actions that carry `Evidence` are left to the
/// property test above, because only the planner can construct them.
fn actions() -> Vec<(Action, Vec<String>)> {
    let live = lineage(3, 2, LineageState::Live, ClaimKind::Restore);
    let claim = lineage(3, 2, LineageState::Forming, ClaimKind::Restore);
    let here = membership(&live, 1);
    let source = live.claim.source.unwrap();
    let snapshot = SnapshotId(Digest([7; 32]));
    let launch = |gate: Gate| Launch {
        name: "host-a".to_owned(),
        place: here,
        cluster: Cluster::New,
        members: live.initial_cluster(),
        token: live.token(),
        gate,
        compares: false,
    };
    let state = |phase: Phase| State { phase, place: Some(here), start: 5, ..State::default() };
    let because = State { because: Some("its data is of epoch 1".to_owned()), ..state(Phase::Abandoned) };
    let vote = BootstrapVote { round: 4, founders: (1..=3).map(node).collect() };
    let voted = State { vows: vec![vote], ..State::default() };
    let identity = Identity { node: node(1), machine: "m".to_owned(), mounted: false, former: vec![] };
    let saved = SavedClusterState { lineage: Some(live.clone()), ..SavedClusterState::default() };
    let remember = |state: State| Action::Remember(Box::new(state));
    let stop = |why: StopReason| Action::Stop { why };
    let refuse = |why: Refusal| Action::Refuse { why };
    let detail = || "so it says 42".to_owned();
    let text = |items: &[&dyn ToString]| items.iter().map(|item| item.to_string()).collect::<Vec<_>>();
    let names =
        |of: &e2d_core::state::lineage::Lineage| of.members.iter().map(|member| member.member.to_string()).collect();
    vec![
        (Action::Identify(identity), text(&[&node(1)])),
        (remember(state(Phase::Founding)), text(&[&"initial member", &"epoch 2", &"start 5"])),
        (remember(state(Phase::Joining)), text(&[&"joining member", &"epoch 2", &"start 5"])),
        (remember(state(Phase::Member)), text(&[&"member", &"epoch 2", &"start 5"])),
        (remember(state(Phase::Sealed)), text(&[&"paused member", &"epoch 2"])),
        (remember(because), text(&[&"its data is of epoch 1"])),
        (remember(voted), text(&[&node(1), &node(3), &"round 4"])),
        (Action::Recall(Box::new(saved)), text(&[&"epoch 2", &"live", &live.seq])),
        (Action::Recall(Box::default()), vec![]),
        (Action::Interview { start: 5 }, text(&[&"start 5"])),
        (
            Action::WriteLineage { replaces: Some(Version("v".to_owned())), lineage: Box::new(claim.clone()) },
            text(&[&"epoch 2", &"restore", &node(1), &node(3), &claim.seq, &"told so"]),
        ),
        (Action::WriteLineage { replaces: None, lineage: Box::new(live.clone()) }, names(&live)),
        (
            Action::Restore { source, launch: Box::new(launch(Gate::Gated)) },
            text(&[&source.archive, &source.revision, &source.bump, &"epoch 2"]),
        ),
        (Action::Start(Box::new(launch(Gate::Open))), text(&[&"host-a", &here.member, &"epoch 2", &"open to clients"])),
        (Action::Start(Box::new(launch(Gate::Gated))), text(&[&"closed to clients"])),
        (stop(StopReason::Fenced { ours: Epoch(1), known: Epoch(2) }), text(&[&"epoch 1", &"epoch 2"])),
        (stop(StopReason::Fenced { ours: Epoch(2), known: Epoch(2) }), text(&[&"another cluster in epoch 2"])),
        (stop(StopReason::Abandoned), vec![]),
        (stop(StopReason::Differs), vec![]),
        (Action::Disarm, vec![]),
        (Action::OpenGate, vec![]),
        (stop(StopReason::Reopen), vec![]),
        (stop(StopReason::Shutdown), vec![]),
        (stop(StopReason::Cloned(addr(9))), text(&[&addr(9)])),
        (Action::MarkRestored { archive: snapshot }, text(&[&snapshot])),
        (Action::AddLearner { node: node(1), peer_url: url(1) }, text(&[&node(1), &url(1)])),
        (Action::Promote { member: MemberId(0xabc) }, text(&[&MemberId(0xabc)])),
        (Action::Archive, vec![]),
        (Action::Compact { to: Revision(71) }, text(&[&71])),
        (Action::Defragment { member: MemberId(0xabc), url: url(1), heir: None }, text(&[&MemberId(0xabc), &url(1)])),
        (
            Action::Defragment { member: MemberId(0xabc), url: url(1), heir: Some(MemberId(0xdef)) },
            text(&[&MemberId(0xabc), &MemberId(0xdef)]),
        ),
        (Action::LiftAlarm { members: vec![MemberId(0xabc), MemberId(7)] }, text(&[&MemberId(0xabc), &MemberId(7)])),
        (Action::Conserve, vec![]),
        (Action::ReadBack { archive: snapshot }, text(&[&snapshot])),
        (Action::CompareDeltas { snapshot, after: Revision(71), listed: Revision(72) }, text(&[&snapshot, &71])),
        (Action::Import, vec![]),
        (Action::Drill { archive: snapshot }, text(&[&snapshot])),
        (stop(StopReason::Sealing(Epoch(2))), text(&[&"epoch 2"])),
        (refuse(Refusal::OtherLineage { disk: "aa".to_owned(), store: "bb".to_owned() }), text(&[&"aa", &"bb"])),
        (refuse(Refusal::NewerData(detail())), vec![detail()]),
        (refuse(Refusal::ForeignOwner(detail())), vec![detail()]),
        (refuse(Refusal::ForeignStore(detail())), vec![detail()]),
        (refuse(Refusal::StoreNotShared(detail())), vec![detail()]),
        (refuse(Refusal::DataMismatch(detail())), vec![detail()]),
    ]
}

#[test]
fn every_action_message_is_readable_and_has_its_values() {
    for (action, values) in actions() {
        let text = action.to_string();
        check_readable(&text).unwrap();
        for value in values {
            assert!(text.contains(&value), "{value:?} is not in {text:?}");
        }
    }
}

/// A report puts the decision's name before its verdict. An empty report reads "nothing to do".
#[test]
fn a_report_names_its_decisions() {
    let lineage = live_lineage(3);
    let leader = worlds::leader(&lineage);
    assert_eq!(plan::plan(&leader).report.to_string(), "nothing to do");
    let blind = e2d_core::observe::World { data: None, ..leader };
    assert_eq!(
        plan::plan(&blind).report.to_string(),
        "disk: waiting (DataDirPending): the data directory has not been inspected yet"
    );
}
