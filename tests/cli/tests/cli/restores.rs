//! `e2d restore` without a daemon. The `netns` tests check that etcd serves the restored data.

use crate::assert_error;
use crate::store_fixture::{LINEAGE, StoreFixture, short_id};
use e2d_core::base::id::{Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision, SnapshotId};
use e2d_core::state::layout::Layout;
use e2d_core::state::lineage::{Claim, ClaimKind, FORMAT, InitialMember, Lineage, LineageState, Source, StoredMember};
use e2d_testkit::{EtcdVersion, Parts};
use e2d_tests_cli::{CommandOutput, Run};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;

fn restore(store: &StoreFixture, arguments: &[&str]) -> CommandOutput {
    let run = Run::new(store.base(), ["restore"].iter().chain(arguments)).env("E2D_SNAPSHOT_URL", store.url());
    run.env("E2D_ETCD_BIN_DIR", Parts::locate().unwrap().etcd(EtcdVersion::DEFAULT).unwrap()).output()
}

/// Returns stderr without the note that a fixture gets for its lack of a lineage object.
pub(crate) fn other_notes(output: &CommandOutput) -> String {
    output.stderr.split_inclusive('\n').filter(|line| !line.contains("no lineage object and no deltas")).collect()
}

fn json(output: &CommandOutput) -> Value {
    serde_json::from_str(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:#?}"))
}

/// The plan is printed with or without `--dry-run`.
#[test]
fn nothing_is_restored_without_yes() {
    let store = StoreFixture::new();
    let snapshot = store.write_verified(1, 1);
    let into = store.base().join("into");
    let output = restore(&store, &["--into", "into"]);
    assert!(output.failed(1, "ConfirmationRequired"), "{output:#?}");
    let dry = restore(&store, &["--into", "into", "--dry-run"]);
    assert_eq!((dry.code, other_notes(&dry).as_str(), &dry.stdout), (0, "", &output.stdout), "{dry:#?}");
    assert!(dry.stdout.contains(&snapshot.id.to_string()) && dry.stdout.contains("1000000014"), "{dry:#?}");
    assert!(dry.stdout.contains("does not exist"), "{dry:#?}");
    assert!(!into.exists());
}

/// S6: a non-empty destination keeps its contents and its mode.
#[test]
fn restore_refuses_a_non_empty_directory() {
    let store = StoreFixture::new();
    store.write_verified(1, 1);
    let into = store.base().join("into");
    fs::create_dir(&into).unwrap();
    fs::set_permissions(&into, fs::Permissions::from_mode(0o755)).unwrap();
    fs::write(into.join("mine"), "mine").unwrap();
    let output = restore(&store, &["--into", "into", "--yes"]);
    assert_error(&output, 1, "DestinationExists", "contains mine");
    assert_eq!(fs::read_dir(&into).unwrap().count(), 1);
    assert_eq!(fs::metadata(&into).unwrap().permissions().mode() & 0o777, 0o755, "the permissions were changed");
    let output = restore(&store, &["--into", "into/mine", "--yes"]);
    assert_error(&output, 1, "RestoreFailed", "cannot read directory");
}

/// S9: a restore uses the requested snapshot, bumps its revision, and creates the directory with mode 0700.
#[test]
fn restore_into_a_directory_uses_the_requested_snapshot() {
    let store = StoreFixture::new();
    let older = store.write_verified(1, 1);
    let newer = store.write_verified(2, 2);
    let id = |arguments: &[&str]| {
        let output = restore(&store, &[arguments, &["--dry-run", "--output", "json"]].concat());
        assert_eq!(output.code, 0, "{output:#?}");
        json(&output)
    };
    assert_eq!(id(&["--into", "a"])["archive"], newer.id.to_string());
    assert_eq!(id(&["--into", "a", "--at", "2026-11-22T10:00:00Z"])["archive"], newer.id.to_string());
    assert_eq!(id(&["--into", "a", "--revision", "14"])["archive"], newer.id.to_string());
    let rollback = id(&[&short_id(&older), "--into", "a"]);
    assert_eq!(rollback["archive"], older.id.to_string());
    assert!(rollback["lost"].to_string().contains(&newer.id.to_string()), "what is newer is lost: {rollback:#}");

    let output = restore(&store, &["--into", "deep/a", "--yes", "--output", "json"]);
    assert_eq!((output.code, other_notes(&output).as_str()), (0, ""), "{output:#?}");
    assert_eq!(json(&output)["done"], true);
    let into = store.base().join("deep/a");
    assert_eq!(fs::metadata(&into).unwrap().permissions().mode() & 0o777, 0o700);
    let names: Vec<_> = fs::read_dir(&into).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(names, ["member"], "a copy of the database, or a scratch directory, was left");
}

/// Each failure is reported with its reason, and leaves no destination directory.
#[test]
fn restore_fails_cleanly_without_a_usable_snapshot() {
    let store = StoreFixture::new();
    let snapshot = store.write_verified(1, 1);
    for (arguments, reason, expected) in [
        (&["--revision", "13"][..], "RestorePointUnavailable", "before revision 13"),
        (&["--at", "2026-11-22T09:00:00Z"], "RestorePointUnavailable", "before 2026-11-22T09:00:00Z"),
        (&["--at", "2999-01-01T00:00:00Z"], "RestorePointUnavailable", "in the future"),
        (&["000000"], "SnapshotNotFound", "begins with 000000"),
    ] {
        let output = restore(&store, &[arguments, &["--into", "a", "--yes"]].concat());
        assert!(output.failed(1, reason) && output.stdout.is_empty(), "{output:#?}");
        assert!(output.stderr.contains(expected) && output.stderr.contains("hint: "), "{output:#?}");
    }
    // Corruption after the verification is detected before etcd could start on the data.
    store.corrupt(&snapshot);
    let output = restore(&store, &["--into", "a", "--yes"]);
    assert_error(&output, 1, "RestoreFailed", "failed to download");
    assert!(!store.base().join("a").exists(), "something was left behind");
    let none = Run::new(store.base(), ["restore", "--into", "a", "--yes"]);
    let none = none.env("E2D_SNAPSHOT_URL", store.url()).env("PATH", "/nowhere").output();
    assert!(none.failed(78, "RestoreToolUnavailable"), "{none:#?}");
}

pub(crate) fn lineage(state: LineageState) -> Lineage {
    let initial_member =
        InitialMember { node: NodeId(0xe), name: "n-e".into(), peer_url: "http://10.0.0.1:2380".into() };
    let claim = Claim {
        nonce: Nonce(1),
        by: NodeId(0xe),
        kind: ClaimKind::Birth,
        founders: vec![initial_member],
        source: None,
        evidence: vec![],
        adopted: None,
    };
    let member = StoredMember {
        node: Some(NodeId(0xe)),
        member: MemberId(0xd),
        peer_url: "http://10.0.0.1:2380".into(),
        instance: None,
        launch: None,
        machine: None,
        mounted: false,
        learner: false,
        started: true,
    };
    Lineage {
        format: FORMAT,
        lineage: LineageId(LINEAGE.0),
        seq: 4,
        nonce: Nonce(2),
        epoch: Epoch(1),
        state,
        claim,
        members: vec![member],
        ending: None,
        pinned: None,
        history: vec![],
        layout: Layout::default(),
        etcd: None,
    }
}

/// S3: a point-in-time restore finds data that the cluster has since discarded by restoring to an earlier revision.
#[test]
fn point_in_time_restore_reaches_a_fenced_epoch() {
    let store = StoreFixture::new();
    let snapshot = store.write_verified(1, 1);
    let mut current = lineage(LineageState::Live);
    current.epoch = Epoch(2);
    let source_snapshot = SnapshotId(Digest([1; 32]));
    current.claim.source = Some(Source { archive: source_snapshot, epoch: Epoch(1), revision: Revision(13), bump: 1 });
    fs::write(store.dir.join("lineage"), current.encode("")).unwrap();
    let output = restore(&store, &["--into", "a", "--dry-run"]);
    assert_error(&output, 1, "NoVerifiedSnapshot", "taken in a fenced epoch");
    for restore_point in [["--at", "2026-11-22T10:00:00Z"], ["--revision", "14"]] {
        let arguments = [&["--into", "a", "--dry-run", "--output", "json"][..], &restore_point].concat();
        let output = restore(&store, &arguments);
        assert_eq!(json(&output)["archive"], snapshot.id.to_string(), "{output:#?}");
    }
}

/// Only the nodes restore a cluster. Without a daemon, the command does not write the lineage object.
#[test]
fn cluster_restore_requires_a_running_daemon() {
    let store = StoreFixture::new();
    store.write_verified(1, 1);
    let object = store.dir.join("lineage");
    let cluster = || restore(&store, &["--cluster", "--yes"]);
    let output = cluster();
    assert!(output.failed(1, "LineageMissing"), "{output:#?}");
    fs::write(&object, lineage(LineageState::Live).encode("")).unwrap();
    let before = fs::read(&object).unwrap();
    let output = cluster();
    assert_error(&output, 75, "DaemonDown", "hint: start e2d or its service");
    assert!(fs::read(&object).unwrap() == before, "the lineage was written");
    fs::write(&object, "{\"format\": 3}").unwrap();
    let output = cluster();
    assert_error(&output, 1, "StoreInvalid", "format 3");
}

#[test]
fn every_reader_says_why_the_store_looks_empty() {
    let store = StoreFixture::new();
    store.write_verified(1, 1);
    let base = store.dir.parent().unwrap();
    fs::create_dir(base.join("cron")).unwrap();
    fs::write(base.join("cron/monday.db"), "").unwrap();

    for (url, expected) in [
        (format!("file://{base}/"), format!("there are some in {}", store.url())),
        (format!("{}archives/", store.url()), format!("set --snapshot-url to {}\n", store.url())),
        (format!("file://{base}/cron/"), "such as monday.db".to_owned()),
    ] {
        for (line, code) in [
            ("snapshot list", 0),
            ("snapshot verify", 1),
            ("snapshot show 000000", 1),
            ("snapshot export --revision 14 --to out.db", 1),
            ("restore --into copy", 1),
            ("keys get key", 1),
        ] {
            let output = Run::new(store.base(), line.split(' ')).env("E2D_SNAPSHOT_URL", &url).output();

            assert_eq!(output.code, code, "{line}: {output:#?}");
            assert!(output.stderr.contains(&expected), "{line}: {output:#?}");
        }
    }
}

#[test]
fn snapshots_without_a_lineage_object_or_deltas_may_be_a_partial_copy() {
    let store = StoreFixture::new();
    let list = || Run::new(store.base(), ["snapshot", "list"]).env("E2D_SNAPSHOT_URL", store.url()).output();

    store.write(LINEAGE, 0, 1);
    assert_eq!(list().stderr, "", "an import is no copy");

    store.write_verified(1, 2);
    let preview = restore(&store, &["--into", "a", "--dry-run"]);
    assert!(preview.stderr.contains("a copy of only archives/"), "{preview:#?}");

    fs::write(store.dir.join("lineage"), lineage(LineageState::Live).encode("")).unwrap();
    assert_eq!(list().stderr, "");
}
