//! `e2d restore` without a daemon. The `netns` tests check that etcd serves the restored data.

use crate::scratch;
use crate::shelf::{LINEAGE, Shelf, short};
use camino::Utf8PathBuf;
use e2d_core::id::{ArchiveId, Digest, Epoch, LineageId, MemberId, NodeId, Nonce, Revision};
use e2d_core::layout::Layout;
use e2d_core::lineage::{Claim, ClaimKind, FORMAT, Founder, Lineage, LineageState, Recorded, Source};
use e2d_testkit::{EtcdVersion, Parts};
use e2d_tests_cli::{Ended, Run};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

fn programs() -> Utf8PathBuf {
    Parts::locate().unwrap().etcd(EtcdVersion::DEFAULT).unwrap()
}

fn restore(base: &Path, shelf: &Shelf, arguments: &[&str]) -> Ended {
    let run = Run::new(base, ["restore"].iter().chain(arguments)).variable("E2D_SNAPSHOT_URL", shelf.url());
    run.variable("E2D_ETCD_BIN_DIR", programs()).end()
}

fn json(ended: &Ended) -> Value {
    serde_json::from_str(&ended.stdout).unwrap_or_else(|error| panic!("{error}: {ended:#?}"))
}

/// The plan is printed with or without `--dry-run`.
#[test]
fn nothing_is_restored_without_yes() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let archive = shelf.verified(1, 1);
    let into = folder.path().join("into");
    let ended = restore(folder.path(), &shelf, &["--into", "into"]);
    assert!(ended.failed(1, "ConfirmationRequired"), "{ended:#?}");
    let dry = restore(folder.path(), &shelf, &["--into", "into", "--dry-run"]);
    assert_eq!((dry.code, dry.stderr.as_str(), &dry.stdout), (0, "", &ended.stdout), "{dry:#?}");
    assert!(dry.stdout.contains(&archive.id.to_string()) && dry.stdout.contains("1000000014"), "{dry:#?}");
    assert!(dry.stdout.contains("does not exist"), "{dry:#?}");
    assert!(!into.exists());
}

/// S6: a non-empty destination keeps its contents and its mode.
#[test]
fn restore_refuses_a_non_empty_directory() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    shelf.verified(1, 1);
    let into = folder.path().join("into");
    fs::create_dir(&into).unwrap();
    fs::set_permissions(&into, fs::Permissions::from_mode(0o755)).unwrap();
    fs::write(into.join("mine"), "mine").unwrap();
    let ended = restore(folder.path(), &shelf, &["--into", "into", "--yes"]);
    assert!(ended.failed(1, "DestinationExists") && ended.stderr.contains("contains mine"), "{ended:#?}");
    assert_eq!(fs::read_dir(&into).unwrap().count(), 1);
    assert_eq!(fs::metadata(&into).unwrap().permissions().mode() & 0o777, 0o755, "its rights were changed");
    let ended = restore(folder.path(), &shelf, &["--into", "into/mine", "--yes"]);
    assert!(ended.failed(1, "RestoreFailed") && ended.stderr.contains("cannot read directory"), "{ended:#?}");
}

/// S9: a restore uses the requested snapshot, bumps its revision, and creates the directory with mode 0700.
#[test]
fn restore_into_a_directory_uses_the_requested_snapshot() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let older = shelf.verified(1, 1);
    let newer = shelf.verified(2, 2);
    let id = |arguments: &[&str]| {
        let ended = restore(folder.path(), &shelf, &[arguments, &["--dry-run", "--output", "json"]].concat());
        assert_eq!(ended.code, 0, "{ended:#?}");
        json(&ended)
    };
    assert_eq!(id(&["--into", "a"])["archive"], newer.id.to_string());
    assert_eq!(id(&["--into", "a", "--at", "2026-11-22T10:00:00Z"])["archive"], newer.id.to_string());
    assert_eq!(id(&["--into", "a", "--revision", "14"])["archive"], newer.id.to_string());
    let back = id(&[&short(&older), "--into", "a"]);
    assert_eq!(back["archive"], older.id.to_string());
    assert!(back["lost"].to_string().contains(&newer.id.to_string()), "what is newer is lost: {back:#}");

    let ended = restore(folder.path(), &shelf, &["--into", "deep/a", "--yes", "--output", "json"]);
    assert_eq!((ended.code, ended.stderr.as_str()), (0, ""), "{ended:#?}");
    assert_eq!(json(&ended)["done"], true);
    let into = folder.path().join("deep/a");
    assert_eq!(fs::metadata(&into).unwrap().permissions().mode() & 0o777, 0o700);
    let names: Vec<_> = fs::read_dir(&into).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(names, ["member"], "a copy of the database, or a scratch folder, was left");
}

/// Each failure is reported with its reason, and leaves no destination directory.
#[test]
fn restore_fails_cleanly_without_a_usable_snapshot() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let archive = shelf.verified(1, 1);
    for (arguments, reason, said) in [
        (&["--revision", "13"][..], "RestorePointUnavailable", "before revision 13"),
        (&["--at", "2026-11-22T09:00:00Z"], "RestorePointUnavailable", "before 2026-11-22T09:00:00Z"),
        (&["--at", "2999-01-01T00:00:00Z"], "RestorePointUnavailable", "in the future"),
        (&["000000"], "SnapshotNotFound", "begins with 000000"),
    ] {
        let ended = restore(folder.path(), &shelf, &[arguments, &["--into", "a", "--yes"]].concat());
        assert!(ended.failed(1, reason) && ended.stdout.is_empty(), "{ended:#?}");
        assert!(ended.stderr.contains(said) && ended.stderr.contains("hint: "), "{ended:#?}");
    }
    // Corruption after the verification is detected before etcd could start on the data.
    shelf.spoil(&archive);
    let ended = restore(folder.path(), &shelf, &["--into", "a", "--yes"]);
    assert!(ended.failed(1, "RestoreFailed") && ended.stderr.contains("failed to download"), "{ended:#?}");
    assert!(!folder.path().join("a").exists(), "something was left behind");
    let none = Run::new(folder.path(), ["restore", "--into", "a", "--yes"]);
    let none = none.variable("E2D_SNAPSHOT_URL", shelf.url()).variable("PATH", "/nowhere").end();
    assert!(none.failed(78, "RestoreToolUnavailable"), "{none:#?}");
}

pub(crate) fn lineage(state: LineageState) -> Lineage {
    let founder = Founder { node: NodeId(0xe), name: "n-e".into(), peer_url: "http://10.0.0.1:2380".into() };
    let claim = Claim {
        nonce: Nonce(1),
        by: NodeId(0xe),
        kind: ClaimKind::Birth,
        founders: vec![founder],
        source: None,
        evidence: vec![],
        adopted: None,
    };
    let member = Recorded {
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
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let archive = shelf.verified(1, 1);
    let mut now = lineage(LineageState::Live);
    now.epoch = Epoch(2);
    let began = ArchiveId(Digest([1; 32]));
    now.claim.source = Some(Source { archive: began, epoch: Epoch(1), revision: Revision(13), bump: 1 });
    fs::write(shelf.folder.join("lineage"), now.encode("")).unwrap();
    let ended = restore(folder.path(), &shelf, &["--into", "a", "--dry-run"]);
    assert!(ended.failed(1, "NoVerifiedSnapshot") && ended.stderr.contains("taken in a fenced epoch"), "{ended:#?}");
    for then in [["--at", "2026-11-22T10:00:00Z"], ["--revision", "14"]] {
        let arguments = [&["--into", "a", "--dry-run", "--output", "json"][..], &then].concat();
        let ended = restore(folder.path(), &shelf, &arguments);
        assert_eq!(json(&ended)["archive"], archive.id.to_string(), "{ended:#?}");
    }
}

/// Only the nodes restore a cluster. Without a daemon, the command does not write the lineage object.
#[test]
fn cluster_restore_requires_a_running_daemon() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    shelf.verified(1, 1);
    let object = shelf.folder.join("lineage");
    let cluster = || restore(folder.path(), &shelf, &["--cluster", "--yes"]);
    let ended = cluster();
    assert!(ended.failed(1, "LineageMissing"), "{ended:#?}");
    fs::write(&object, lineage(LineageState::Live).encode("")).unwrap();
    let before = fs::read(&object).unwrap();
    let ended = cluster();
    assert!(ended.failed(75, "DaemonDown") && ended.stderr.contains("hint: check that e2d is running"), "{ended:#?}");
    assert!(fs::read(&object).unwrap() == before, "the lineage was written");
    fs::write(&object, "{\"format\": 2}").unwrap();
    let ended = cluster();
    assert!(ended.failed(1, "StoreInvalid") && ended.stderr.contains("format 2"), "{ended:#?}");
}
