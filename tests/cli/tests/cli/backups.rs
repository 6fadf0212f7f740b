//! `e2d snapshot` without a daemon.

use crate::restores::lineage;
use crate::scratch;
use crate::shelf::{LINEAGE, Shelf, short, snapshot};
use e2d_backup::archive::Part;
use e2d_backup::keys::{FileKey, Keys};
use e2d_core::id::{Digest, Epoch, LineageId};
use e2d_core::lineage::{Lineage, LineageState};
use e2d_testkit::{EtcdVersion, Parts};
use e2d_tests_cli::{Ended, Run};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

fn e2d(base: &Path, shelf: &Shelf, arguments: &[&str]) -> Ended {
    Run::new(base, ["snapshot"].iter().chain(arguments)).variable("E2D_SNAPSHOT_URL", shelf.url()).end()
}

fn json(base: &Path, shelf: &Shelf, arguments: &[&str]) -> Value {
    let ended = e2d(base, shelf, &[arguments, &["--output", "json"]].concat());
    assert_eq!(ended.code, 0, "{ended:#?}");
    serde_json::from_str(&ended.stdout).unwrap()
}

fn names(folder: &Path) -> Vec<String> {
    let mut names: Vec<String> =
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn list_shows_every_object_with_its_state() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    assert_eq!(json(folder.path(), &shelf, &["list"]), Value::Array(vec![]));
    let good = shelf.verified(1, 1);
    let unread = shelf.write(LINEAGE, 1, 2);
    let damaged = shelf.verified(1, 3);
    shelf.spoil(&damaged);
    shelf.verify(&damaged);
    let half = shelf.write(LINEAGE, 1, 4);
    fs::remove_file(shelf.file(half.name(), Part::Manifest)).unwrap();
    let newer = shelf.write(LINEAGE, 1, 5);
    fs::write(shelf.file(newer.name(), Part::Manifest), "{\"format\": 9}").unwrap();
    let garbled = shelf.write(LINEAGE, 1, 6);
    fs::write(shelf.file(garbled.name(), Part::Manifest), "{").unwrap();
    // Symlinks stand in for any error that makes a single object unreadable.
    let (closed, hidden) = (shelf.verified(1, 7), shelf.verified(1, 8));
    for file in [shelf.file(closed.name(), Part::Manifest), shelf.file(hidden.name(), Part::Check)] {
        fs::remove_file(&file).unwrap();
        std::os::unix::fs::symlink("elsewhere", file).unwrap();
    }
    fs::write(shelf.folder.join("etcd.snapshot.LATEST"), "etcd.snapshot.1").unwrap();
    fs::write(shelf.folder.join("archives/stranger"), "").unwrap();

    let ended = e2d(folder.path(), &shelf, &["list"]);
    assert_eq!((ended.code, ended.stderr.as_str()), (0, ""), "{ended:#?}");
    // Only an unbreakable path may exceed the width.
    assert!(ended.stdout.lines().all(|line| line.len() <= 120 || !line.trim().contains(' ')), "{ended:#?}");
    let rows = ended.rows();
    let line = |part: &str| rows.lines().find(|line| line.contains(part)).unwrap_or_else(|| panic!("{ended:#?}"));
    assert!(line(&short(&good)).ends_with("  verified"), "{ended:#?}");
    assert!(line(&short(&unread)).ends_with("  not verified"), "{ended:#?}");
    assert!(line(&short(&damaged)).contains("damaged: "), "{ended:#?}");
    assert!(line("incomplete").contains(&half.name().to_string()), "{ended:#?}");
    assert!(line("format 9").contains("unreadable"), "{ended:#?}");
    assert!(line(&closed.name().key(Part::Manifest).to_string()).contains("unreadable: "), "{ended:#?}");
    assert!(line(&short(&hidden)).contains("not verified: file://"), "{ended:#?}");
    assert!(line(&short(&hidden)).contains(".check: unexpected response or content"), "{ended:#?}");
    assert!(line(&garbled.name().to_string()).starts_with('-'), "{ended:#?}");
    assert!(line("Go e2d backup").contains("etcd.snapshot.LATEST"), "{ended:#?}");
    assert!(line("unknown object").contains("archives/stranger"), "{ended:#?}");

    let listed = json(folder.path(), &shelf, &["list"]);
    let states: Vec<&str> = listed.as_array().unwrap().iter().map(|row| row["state"].as_str().unwrap()).collect();
    for state in ["verified", "not verified", "damaged", "unreadable", "incomplete", "of the program before"] {
        assert!(states.contains(&state), "{state}: {states:?}");
    }
    assert_eq!(json(folder.path(), &shelf, &["show", "newest"])["id"], good.id.to_string());
}

#[test]
fn show_prints_the_snapshot_as_text_and_json() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let archive = shelf.verified(1, 1);
    let shown = e2d(folder.path(), &shelf, &["show", &short(&archive)]);
    insta::assert_snapshot!("snapshot_show", shown.shown(folder.path()));
    let json = json(folder.path(), &shelf, &["show"]);
    assert_eq!((&json["manifest"]["revision"], &json["check"]["revision"]), (&14.into(), &14.into()));
    assert_eq!((&json["state"], &json["id"]), (&"verified".into(), &archive.id.to_string().into()));
}

#[test]
fn unknown_or_ambiguous_snapshot_lists_the_candidates() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let ended = e2d(folder.path(), &shelf, &["show"]);
    assert!(ended.failed(1, "NoVerifiedSnapshot") && ended.stderr.contains("e2d snapshot save"), "{ended:#?}");
    let archive = shelf.write(LINEAGE, 1, 1);
    let ended = e2d(folder.path(), &shelf, &["export", "newest", "--to", "out.db"]);
    assert!(ended.failed(1, "NoVerifiedSnapshot"), "{ended:#?}");
    shelf.verify(&archive);
    for verb in [&["show", "000000"][..], &["verify", "000000"], &["export", "000000", "--to", "out.db"]] {
        let ended = e2d(folder.path(), &shelf, verb);
        assert_eq!((ended.code, ended.stdout.as_str()), (1, ""), "{ended:#?}");
        assert!(ended.failed(1, "SnapshotNotFound"), "{ended:#?}");
        assert!(ended.stderr.contains("begins with 000000") && ended.stderr.contains(&short(&archive)), "{ended:#?}");
    }
    let other = shelf.write(LineageId(7), 1, 2);
    let ended = e2d(folder.path(), &shelf, &["show"]);
    assert!(ended.failed(1, "SnapshotAmbiguous") && ended.stderr.contains("2 clusters"), "{ended:#?}");
    assert!(ended.stderr.contains(&short(&other)), "{ended:#?}");
    assert_eq!(names(folder.path()), ["store"]);
}

/// S15: verification detects corruption. When it runs on a node, it records the result, so that no restore uses the
/// snapshot.
#[test]
fn verify_detects_corruption_and_records_it_on_a_node() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let archive = shelf.write(LINEAGE, 1, 1);
    let ended = e2d(folder.path(), &shelf, &["verify"]);
    assert!(
        ended.code == 0 && ended.stdout.contains("  verified: ") && ended.stdout.contains("revision 14"),
        "{ended:#?}"
    );
    assert!(ended.stderr.contains("not recorded"), "{ended:#?}");
    assert_eq!(json(folder.path(), &shelf, &["list"])[0]["state"], "not verified");

    fs::create_dir_all(folder.path().join("data/e2d")).unwrap();
    let identity = r#"{"format":1,"node":"00000000000000ab","machine":"m","mounted":false}"#;
    fs::write(folder.path().join("data/e2d/identity"), identity).unwrap();
    let ended = e2d(folder.path(), &shelf, &["verify", "newest"]);
    assert_eq!((ended.code, ended.stderr.as_str()), (0, ""), "{ended:#?}");
    assert_eq!(json(folder.path(), &shelf, &["list"])[0]["check"]["by"], "00000000000000ab");

    shelf.spoil(&archive);
    let ended = e2d(folder.path(), &shelf, &["verify", &short(&archive)]);
    assert!(ended.failed(1, "SnapshotDamaged") && ended.stdout.contains("damaged: "), "{ended:#?}");
    assert_eq!(json(folder.path(), &shelf, &["list"])[0]["state"], "damaged");
    let ended = e2d(folder.path(), &shelf, &["export", &short(&archive), "--to", "out.db"]);
    assert!(ended.failed(1, "SnapshotDamaged"), "{ended:#?}");
    assert_eq!(names(&folder.path().join("data/e2d")), ["identity"], "the scratch file is gone");
}

/// Without a cluster, the drill still restores the backup, reports that it compared nothing, and leaves no temporary
/// files.
#[test]
fn restore_drill_runs_without_a_cluster() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    shelf.verified(1, 1);
    let programs = Parts::locate().unwrap().etcd(EtcdVersion::DEFAULT).unwrap();
    let temporary = folder.path().join("tmp");
    fs::create_dir(&temporary).unwrap();
    let drill = |more: &[&str]| {
        let words = [&["snapshot", "verify", "--drill"], more].concat();
        let run = Run::new(folder.path(), words).variable("E2D_SNAPSHOT_URL", shelf.url());
        run.variable("E2D_ETCD_BIN_DIR", &programs).variable("TMPDIR", temporary.to_str().unwrap()).end()
    };
    let ended = drill(&[]);
    assert!(ended.code == 0 && ended.stdout.contains("restore drill reached revision 14 in "), "{ended:#?}");
    assert!(ended.stdout.contains("not compared with a cluster: no local etcd"), "{ended:#?}");
    let told: Value = serde_json::from_str(&drill(&["--output", "json"]).stdout).unwrap();
    assert!(told["drill"]["result"] == "equal" && told["drill"]["uncompared"].is_string(), "{told:#}");
    assert!(json(folder.path(), &shelf, &["show"])["check"]["drill"].is_null(), "it is as due as it was");
    assert_eq!(names(&temporary), Vec::<String>::new(), "a copy of the database is left");
}

/// S19 S22: an export is either complete and mode 0600, or absent. Existing files are kept.
#[test]
fn export_is_atomic_and_never_overwrites() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let archive = shelf.verified(1, 1);
    let to = folder.path().join("out.db");
    let ended = e2d(folder.path(), &shelf, &["export", "newest", "--to", "out.db"]);
    assert_eq!((ended.code, ended.stderr.as_str()), (0, ""), "{ended:#?}");
    assert!(fs::read(&to).unwrap() == snapshot(), "not the snapshot that was taken");
    assert_eq!(fs::metadata(&to).unwrap().permissions().mode() & 0o777, 0o600);

    fs::write(&to, "mine").unwrap();
    let ended = e2d(folder.path(), &shelf, &["export", "newest", "--to", "out.db"]);
    assert!(ended.failed(1, "DestinationExists"), "{ended:#?}");
    assert_eq!(fs::read(&to).unwrap(), b"mine");
    std::os::unix::fs::symlink("nowhere", folder.path().join("link.db")).unwrap();
    assert_eq!(e2d(folder.path(), &shelf, &["export", "newest", "--to", "link.db"]).code, 1);
    fs::remove_file(folder.path().join("link.db")).unwrap();

    // The snapshot is corrupted after its verification.
    shelf.spoil(&archive);
    for target in ["new.db", "no/such/folder/new.db"] {
        let ended = e2d(folder.path(), &shelf, &["export", "newest", "--to", target]);
        assert_eq!((ended.code, ended.stdout.as_str()), (1, ""), "{ended:#?}");
        assert!(ended.failed(1, "ExportFailed"), "{ended:#?}");
    }
    assert_eq!(names(folder.path()), ["out.db", "store"]);
}

/// The tools of every covered etcd version accept the exported file as a snapshot.
#[test]
fn etcd_tools_accept_an_export() -> anyhow::Result<()> {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    shelf.verified(1, 1);
    assert_eq!(e2d(folder.path(), &shelf, &["export", "--to", "out.db"]).code, 0);
    let parts = Parts::locate()?;
    for version in EtcdVersion::covered()? {
        let tool = if version == EtcdVersion::V3_4 { "etcdctl" } else { "etcdutl" };
        let run = |arguments: &[&str]| -> anyhow::Result<String> {
            let mut command = Command::new(parts.etcd(version)?.join(tool));
            let output = command.env("ETCDCTL_API", "3").current_dir(folder.path()).args(arguments).output()?;
            assert!(output.status.success(), "{version}: {}", String::from_utf8_lossy(&output.stderr));
            Ok(String::from_utf8(output.stdout)?)
        };
        let status: Value = serde_json::from_str(&run(&["snapshot", "status", "out.db", "-w", "json"])?)?;
        assert_eq!(status["revision"], 14, "{version}");
        run(&["snapshot", "restore", "out.db", "--data-dir", &format!("restored-{version}")])?;
    }
    Ok(())
}

/// S2: an unreadable store is not treated as empty.
#[test]
fn missing_store_is_an_error_not_an_empty_list() {
    let folder = scratch();
    let none = Run::new(folder.path(), ["snapshot", "list", "--snapshot-url", "none"]).end();
    assert!(none.failed(78, "StoreNotConfigured"), "{none:#?}");
    let gone = Run::new(folder.path(), ["snapshot", "list", "--snapshot-url", "file://gone/"]).end();
    assert!(gone.failed(75, "StoreUnreachable") && gone.stdout.is_empty(), "{gone:#?}");
    assert!(!folder.path().join("gone").exists());
    fs::write(folder.path().join("file"), "").unwrap();
    let file = Run::new(folder.path(), ["snapshot", "list", "--snapshot-url", "file://file/"]).end();
    assert!(file.code != 0 && file.stdout.is_empty(), "{file:#?}");
    let wrong = Run::new(folder.path(), ["snapshot", "list", "--snapshot-url", "s3://b/p/"]).end();
    assert!(wrong.failed(78, "ConfigInvalid") && wrong.stderr.contains("snapshot-url = \"s3://b/p/\""), "{wrong:#?}");
}

/// S15 S22: `rewrap` moves every snapshot's data key to a new master key, and reports those whose old master key is
/// still needed but is not configured.
#[test]
fn rewrap_rotates_the_master_key() {
    let folder = scratch();
    let key = |byte: u8| {
        let path = folder.path().join(format!("{byte}.key"));
        fs::write(&path, Digest(std::array::from_fn(|n| byte + n as u8)).to_string()).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        path.into_os_string().into_string().unwrap()
    };
    let master =
        |byte: u8| Keys::new(vec![Arc::new(FileKey::new(&std::array::from_fn::<u8, 32, _>(|n| byte + n as u8)))]);
    let mut shelf = Shelf::new(folder.path());
    shelf.write(LINEAGE, 1, 1);
    for (nonce, byte) in [(2, 10), (3, 20)] {
        shelf = shelf.with_keys(master(byte));
        shelf.write(LINEAGE, 1, nonce);
    }
    let rewrap = |files: &[u8]| {
        let files: Vec<String> = files.iter().map(|byte| key(*byte)).collect();
        e2d(folder.path(), &shelf, &["rewrap", "--snapshot-key-file", &files.join(",")])
    };
    let told = "1 keys wrapped by file-";
    let half = rewrap(&[30, 20]);
    assert!(
        half.failed(1, "RewrapIncomplete")
            && half.stdout.starts_with(told)
            && half.stderr.contains("which is not configured"),
        "{half:#?}"
    );
    let whole = rewrap(&[30, 10]);
    assert!(whole.code == 0 && whole.stdout.starts_with(told), "{whole:#?}");
    assert!(whole.stdout.ends_with(", 1 already current, 1 snapshots not encrypted\n"), "{whole:#?}");
    let passphrase = folder.path().join("passphrase");
    fs::write(&passphrase, "correct horse battery staple\n").unwrap();
    fs::set_permissions(&passphrase, fs::Permissions::from_mode(0o600)).unwrap();
    let both = ["rewrap", "--snapshot-key-file", &key(30), "--snapshot-passphrase-file", passphrase.to_str().unwrap()];
    let same = e2d(folder.path(), &shelf, &both);
    assert!(same.stdout.starts_with("0 keys wrapped by file-"), "{same:#?}");
    let other = e2d(folder.path(), &shelf, &[&both[..], &["--snapshot-encryption", "passphrase"]].concat());
    assert!(
        other.code == 0 && other.stdout.starts_with("2 keys wrapped by passphrase, 0 already current"),
        "{other:#?}"
    );
    let none = e2d(folder.path(), &shelf, &["rewrap"]);
    assert!(none.failed(78, "MasterKeyRequired") && none.stderr.contains("new.key,old.key"), "{none:#?}");
}

/// S14: `prune` lists what it would delete, and deletes it only with `--yes`. It refuses to run without the lineage
/// object.
#[test]
fn prune_requires_confirmation_and_a_lineage_object() {
    let folder = scratch();
    let shelf = Shelf::new(folder.path());
    let archives: Vec<_> = (1..=5).map(|epoch| shelf.verified(epoch, 1)).collect();
    let ended = e2d(folder.path(), &shelf, &["prune"]);
    assert!(ended.failed(1, "LineageMissing"), "{ended:#?}");
    let lineage = Lineage { epoch: Epoch(5), ..lineage(LineageState::Live) };
    fs::write(shelf.folder.join("lineage"), lineage.encode("")).unwrap();
    let words = ["prune", "--snapshot-retention-time", "1s"];
    let shown = e2d(folder.path(), &shelf, &words);
    assert!(shown.failed(1, "ConfirmationRequired"), "{shown:#?}");
    let dry = e2d(folder.path(), &shelf, &[&words[..], &["--dry-run"]].concat());
    assert_eq!((dry.code, &dry.stdout), (0, &shown.stdout));
    assert_eq!(json(folder.path(), &shelf, &["list"]).as_array().unwrap().len(), archives.len());
    let done = json(folder.path(), &shelf, &[&words[..], &["--yes"]].concat());
    let left = json(folder.path(), &shelf, &["list"]).as_array().unwrap().len();
    assert_eq!(
        (done["archives"].as_array().unwrap().len(), left, done["done"].as_bool()),
        (2, 3, Some(true)),
        "{done:#}"
    );
}
