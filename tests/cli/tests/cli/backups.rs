//! `e2d snapshot` without a daemon.

use crate::restores::lineage;
use crate::scratch;
use crate::store_fixture::{LINEAGE, StoreFixture, etcd_snapshot, short_id};
use e2d_backup::keys::{FileKey, Keys};
use e2d_backup::snapshot::Part;
use e2d_core::base::id::{Digest, Epoch, LineageId};
use e2d_core::state::lineage::{Lineage, LineageState};
use e2d_testkit::{EtcdVersion, Parts};
use e2d_tests_cli::{CommandOutput, Run};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

fn e2d(base: &Path, store: &StoreFixture, arguments: &[&str]) -> CommandOutput {
    Run::new(base, ["snapshot"].iter().chain(arguments)).env("E2D_SNAPSHOT_URL", store.url()).output()
}

fn json(base: &Path, store: &StoreFixture, arguments: &[&str]) -> Value {
    let output = e2d(base, store, &[arguments, &["--output", "json"]].concat());
    assert_eq!(output.code, 0, "{output:#?}");
    serde_json::from_str(&output.stdout).unwrap()
}

fn file_names(dir: &Path) -> Vec<String> {
    let mut names: Vec<String> =
        fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn list_shows_every_object_with_its_state() {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    assert_eq!(json(dir.path(), &store, &["list"]), Value::Array(vec![]));
    let good = store.write_verified(1, 1);
    let unverified = store.write(LINEAGE, 1, 2);
    let damaged = store.write_verified(1, 3);
    store.corrupt(&damaged);
    store.verify(&damaged);
    let incomplete = store.write(LINEAGE, 1, 4);
    fs::remove_file(store.file(incomplete.name(), Part::Manifest)).unwrap();
    let newer = store.write(LINEAGE, 1, 5);
    fs::write(store.file(newer.name(), Part::Manifest), "{\"format\": 9}").unwrap();
    let garbled = store.write(LINEAGE, 1, 6);
    fs::write(store.file(garbled.name(), Part::Manifest), "{").unwrap();
    // Symlinks stand in for any error that makes a single object unreadable.
    let (unreadable_manifest, unreadable_check) = (store.write_verified(1, 7), store.write_verified(1, 8));
    for file in
        [store.file(unreadable_manifest.name(), Part::Manifest), store.file(unreadable_check.name(), Part::Check)]
    {
        fs::remove_file(&file).unwrap();
        std::os::unix::fs::symlink("elsewhere", file).unwrap();
    }
    fs::write(store.dir.join("etcd.snapshot.LATEST"), "etcd.snapshot.1").unwrap();
    fs::write(store.dir.join("archives/stranger"), "").unwrap();

    let output = e2d(dir.path(), &store, &["list"]);
    assert_eq!((output.code, output.stderr.as_str()), (0, ""), "{output:#?}");
    // Only an unbreakable path may exceed the width.
    assert!(output.stdout.lines().all(|line| line.len() <= 120 || !line.trim().contains(' ')), "{output:#?}");
    let rows = output.rows();
    let line = |part: &str| rows.lines().find(|line| line.contains(part)).unwrap_or_else(|| panic!("{output:#?}"));
    assert!(line(&short_id(&good)).ends_with("  verified"), "{output:#?}");
    assert!(line(&short_id(&unverified)).ends_with("  not verified"), "{output:#?}");
    assert!(line(&short_id(&damaged)).contains("damaged: "), "{output:#?}");
    assert!(line("incomplete").contains(&incomplete.name().to_string()), "{output:#?}");
    assert!(line("format 9").contains("unreadable"), "{output:#?}");
    assert!(line(&unreadable_manifest.name().key(Part::Manifest).to_string()).contains("unreadable: "), "{output:#?}");
    assert!(line(&short_id(&unreadable_check)).contains("not verified: file://"), "{output:#?}");
    assert!(line(&short_id(&unreadable_check)).contains(".check: unexpected response or content"), "{output:#?}");
    assert!(line(&garbled.name().to_string()).starts_with('-'), "{output:#?}");
    assert!(line("Go e2d backup").contains("etcd.snapshot.LATEST"), "{output:#?}");
    assert!(line("unknown object").contains("archives/stranger"), "{output:#?}");

    let listed = json(dir.path(), &store, &["list"]);
    let states: Vec<&str> = listed.as_array().unwrap().iter().map(|row| row["state"].as_str().unwrap()).collect();
    for state in ["verified", "not verified", "damaged", "unreadable", "incomplete", "of the program before"] {
        assert!(states.contains(&state), "{state}: {states:?}");
    }
    assert_eq!(json(dir.path(), &store, &["show", "newest"])["id"], good.id.to_string());
}

#[test]
fn show_prints_the_snapshot_as_text_and_json() {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    let snapshot = store.write_verified(1, 1);
    let shown = e2d(dir.path(), &store, &["show", &short_id(&snapshot)]);
    insta::assert_snapshot!("snapshot_show", shown.render(dir.path()));
    let json = json(dir.path(), &store, &["show"]);
    assert_eq!((&json["manifest"]["revision"], &json["check"]["revision"]), (&14.into(), &14.into()));
    assert_eq!((&json["state"], &json["id"]), (&"verified".into(), &snapshot.id.to_string().into()));
}

#[test]
fn unknown_or_ambiguous_snapshot_lists_the_candidates() {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    let output = e2d(dir.path(), &store, &["show"]);
    assert!(output.failed(1, "NoVerifiedSnapshot") && output.stderr.contains("e2d snapshot save"), "{output:#?}");
    let snapshot = store.write(LINEAGE, 1, 1);
    let output = e2d(dir.path(), &store, &["export", "newest", "--to", "out.db"]);
    assert!(output.failed(1, "NoVerifiedSnapshot"), "{output:#?}");
    store.verify(&snapshot);
    for command in [&["show", "000000"][..], &["verify", "000000"], &["export", "000000", "--to", "out.db"]] {
        let output = e2d(dir.path(), &store, command);
        assert_eq!((output.code, output.stdout.as_str()), (1, ""), "{output:#?}");
        assert!(output.failed(1, "SnapshotNotFound"), "{output:#?}");
        assert!(
            output.stderr.contains("begins with 000000") && output.stderr.contains(&short_id(&snapshot)),
            "{output:#?}"
        );
    }
    let other = store.write(LineageId(7), 1, 2);
    let output = e2d(dir.path(), &store, &["show"]);
    assert!(output.failed(1, "SnapshotAmbiguous") && output.stderr.contains("2 clusters"), "{output:#?}");
    assert!(output.stderr.contains(&short_id(&other)), "{output:#?}");
    assert_eq!(file_names(dir.path()), ["store"]);
}

/// S15: verification detects corruption. When it runs on a node, it records the result, so that no restore uses the
/// snapshot.
#[test]
fn verify_detects_corruption_and_records_it_on_a_node() {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    let snapshot = store.write(LINEAGE, 1, 1);
    let output = e2d(dir.path(), &store, &["verify"]);
    assert!(
        output.code == 0 && output.stdout.contains("  verified: ") && output.stdout.contains("revision 14"),
        "{output:#?}"
    );
    assert!(output.stderr.contains("not recorded"), "{output:#?}");
    assert_eq!(json(dir.path(), &store, &["list"])[0]["state"], "not verified");

    fs::create_dir_all(dir.path().join("data/e2d")).unwrap();
    let identity = r#"{"format":1,"node":"00000000000000ab","machine":"m","mounted":false}"#;
    fs::write(dir.path().join("data/e2d/identity"), identity).unwrap();
    let output = e2d(dir.path(), &store, &["verify", "newest"]);
    assert_eq!((output.code, output.stderr.as_str()), (0, ""), "{output:#?}");
    assert_eq!(json(dir.path(), &store, &["list"])[0]["check"]["by"], "00000000000000ab");

    store.corrupt(&snapshot);
    let output = e2d(dir.path(), &store, &["verify", &short_id(&snapshot)]);
    assert!(output.failed(1, "SnapshotDamaged") && output.stdout.contains("damaged: "), "{output:#?}");
    assert_eq!(json(dir.path(), &store, &["list"])[0]["state"], "damaged");
    let output = e2d(dir.path(), &store, &["export", &short_id(&snapshot), "--to", "out.db"]);
    assert!(output.failed(1, "SnapshotDamaged"), "{output:#?}");
    assert_eq!(file_names(&dir.path().join("data/e2d")), ["identity"], "the scratch file is gone");
}

/// Without a cluster, the drill still restores the backup, reports that it compared nothing, and leaves no temporary
/// files.
#[test]
fn restore_drill_runs_without_a_cluster() {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    store.write_verified(1, 1);
    let etcd_dir = Parts::locate().unwrap().etcd(EtcdVersion::DEFAULT).unwrap();
    let temporary = dir.path().join("tmp");
    fs::create_dir(&temporary).unwrap();
    let drill = |more: &[&str]| {
        let arguments = [&["snapshot", "verify", "--drill"], more].concat();
        let run = Run::new(dir.path(), arguments).env("E2D_SNAPSHOT_URL", store.url());
        run.env("E2D_ETCD_BIN_DIR", &etcd_dir).env("TMPDIR", temporary.to_str().unwrap()).output()
    };
    let output = drill(&[]);
    assert!(output.code == 0 && output.stdout.contains("restore drill reached revision 14 in "), "{output:#?}");
    assert!(output.stdout.contains("not compared with a cluster: no local etcd"), "{output:#?}");
    let report: Value = serde_json::from_str(&drill(&["--output", "json"]).stdout).unwrap();
    assert!(report["drill"]["result"] == "equal" && report["drill"]["uncompared"].is_string(), "{report:#}");
    assert!(json(dir.path(), &store, &["show"])["check"]["drill"].is_null(), "it is as due as it was");
    assert_eq!(file_names(&temporary), Vec::<String>::new(), "a copy of the database is left");
}

/// S19 S22: an export is either complete and mode 0600, or absent. Existing files are kept.
#[test]
fn export_is_atomic_and_never_overwrites() {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    let verified = store.write_verified(1, 1);
    let to = dir.path().join("out.db");
    let output = e2d(dir.path(), &store, &["export", "newest", "--to", "out.db"]);
    assert_eq!((output.code, output.stderr.as_str()), (0, ""), "{output:#?}");
    assert!(fs::read(&to).unwrap() == etcd_snapshot(), "not the snapshot that was taken");
    assert_eq!(fs::metadata(&to).unwrap().permissions().mode() & 0o777, 0o600);

    fs::write(&to, "mine").unwrap();
    let output = e2d(dir.path(), &store, &["export", "newest", "--to", "out.db"]);
    assert!(output.failed(1, "DestinationExists"), "{output:#?}");
    assert_eq!(fs::read(&to).unwrap(), b"mine");
    std::os::unix::fs::symlink("nowhere", dir.path().join("link.db")).unwrap();
    assert_eq!(e2d(dir.path(), &store, &["export", "newest", "--to", "link.db"]).code, 1);
    fs::remove_file(dir.path().join("link.db")).unwrap();

    // The snapshot is corrupted after its verification.
    store.corrupt(&verified);
    for target in ["new.db", "no/such/folder/new.db"] {
        let output = e2d(dir.path(), &store, &["export", "newest", "--to", target]);
        assert_eq!((output.code, output.stdout.as_str()), (1, ""), "{output:#?}");
        assert!(output.failed(1, "ExportFailed"), "{output:#?}");
    }
    assert_eq!(file_names(dir.path()), ["out.db", "store"]);
}

/// The tools of every covered etcd version accept the exported file as a snapshot.
#[test]
fn etcd_tools_accept_an_export() -> anyhow::Result<()> {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    store.write_verified(1, 1);
    assert_eq!(e2d(dir.path(), &store, &["export", "--to", "out.db"]).code, 0);
    let parts = Parts::locate()?;
    for version in EtcdVersion::covered()? {
        let tool = if version == EtcdVersion::V3_4 { "etcdctl" } else { "etcdutl" };
        let run = |arguments: &[&str]| -> anyhow::Result<String> {
            let mut command = Command::new(parts.etcd(version)?.join(tool));
            let output = command.env("ETCDCTL_API", "3").current_dir(dir.path()).args(arguments).output()?;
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
    let dir = scratch();
    let none = Run::new(dir.path(), ["snapshot", "list", "--snapshot-url", "none"]).output();
    assert!(none.failed(78, "StoreNotConfigured"), "{none:#?}");
    let gone = Run::new(dir.path(), ["snapshot", "list", "--snapshot-url", "file://gone/"]).output();
    assert!(gone.failed(75, "StoreUnreachable") && gone.stdout.is_empty(), "{gone:#?}");
    assert!(!dir.path().join("gone").exists());
    fs::write(dir.path().join("file"), "").unwrap();
    let file = Run::new(dir.path(), ["snapshot", "list", "--snapshot-url", "file://file/"]).output();
    assert!(file.code != 0 && file.stdout.is_empty(), "{file:#?}");
    let wrong = Run::new(dir.path(), ["snapshot", "list", "--snapshot-url", "s3://b/p/"]).output();
    assert!(wrong.failed(78, "ConfigInvalid") && wrong.stderr.contains("snapshot-url = \"s3://b/p/\""), "{wrong:#?}");
}

/// S15 S22: `rewrap` moves every snapshot's data key to a new master key, and reports those whose old master key is
/// still needed but is not configured.
#[test]
fn rewrap_rotates_the_master_key() {
    let dir = scratch();
    let key = |byte: u8| {
        let path = dir.path().join(format!("{byte}.key"));
        fs::write(&path, Digest(std::array::from_fn(|n| byte + n as u8)).to_string()).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        path.into_os_string().into_string().unwrap()
    };
    let master =
        |byte: u8| Keys::new(vec![Arc::new(FileKey::new(&std::array::from_fn::<u8, 32, _>(|n| byte + n as u8)))]);
    let mut store = StoreFixture::new(dir.path());
    store.write(LINEAGE, 1, 1);
    for (nonce, byte) in [(2, 10), (3, 20)] {
        store = store.with_keys(master(byte));
        store.write(LINEAGE, 1, nonce);
    }
    let rewrap = |files: &[u8]| {
        let files: Vec<String> = files.iter().map(|byte| key(*byte)).collect();
        e2d(dir.path(), &store, &["rewrap", "--snapshot-key-file", &files.join(",")])
    };
    let expected = "1 keys wrapped by file-";
    let partial = rewrap(&[30, 20]);
    assert!(
        partial.failed(1, "RewrapIncomplete")
            && partial.stdout.starts_with(expected)
            && partial.stderr.contains("which is not configured"),
        "{partial:#?}"
    );
    let complete = rewrap(&[30, 10]);
    assert!(complete.code == 0 && complete.stdout.starts_with(expected), "{complete:#?}");
    assert!(complete.stdout.ends_with(", 1 already current, 1 snapshots not encrypted\n"), "{complete:#?}");
    let passphrase = dir.path().join("passphrase");
    fs::write(&passphrase, "correct horse battery staple\n").unwrap();
    fs::set_permissions(&passphrase, fs::Permissions::from_mode(0o600)).unwrap();
    let both = ["rewrap", "--snapshot-key-file", &key(30), "--snapshot-passphrase-file", passphrase.to_str().unwrap()];
    let same = e2d(dir.path(), &store, &both);
    assert!(same.stdout.starts_with("0 keys wrapped by file-"), "{same:#?}");
    let other = e2d(dir.path(), &store, &[&both[..], &["--snapshot-encryption", "passphrase"]].concat());
    assert!(
        other.code == 0 && other.stdout.starts_with("2 keys wrapped by passphrase, 0 already current"),
        "{other:#?}"
    );
    let none = e2d(dir.path(), &store, &["rewrap"]);
    assert!(none.failed(78, "MasterKeyRequired") && none.stderr.contains("new.key,old.key"), "{none:#?}");
}

/// S14: `prune` lists what it would delete, and deletes it only with `--yes`. It refuses to run without the lineage
/// object.
#[test]
fn prune_requires_confirmation_and_a_lineage_object() {
    let dir = scratch();
    let store = StoreFixture::new(dir.path());
    let snapshots: Vec<_> = (1..=5).map(|epoch| store.write_verified(epoch, 1)).collect();
    let output = e2d(dir.path(), &store, &["prune"]);
    assert!(output.failed(1, "LineageMissing"), "{output:#?}");
    let lineage = Lineage { epoch: Epoch(5), ..lineage(LineageState::Live) };
    fs::write(store.dir.join("lineage"), lineage.encode("")).unwrap();
    let arguments = ["prune", "--snapshot-retention-time", "1s"];
    let shown = e2d(dir.path(), &store, &arguments);
    assert!(shown.failed(1, "ConfirmationRequired"), "{shown:#?}");
    let dry = e2d(dir.path(), &store, &[&arguments[..], &["--dry-run"]].concat());
    assert_eq!((dry.code, &dry.stdout), (0, &shown.stdout));
    assert_eq!(json(dir.path(), &store, &["list"]).as_array().unwrap().len(), snapshots.len());
    let done = json(dir.path(), &store, &[&arguments[..], &["--yes"]].concat());
    let left = json(dir.path(), &store, &["list"]).as_array().unwrap().len();
    assert_eq!(
        (done["archives"].as_array().unwrap().len(), left, done["done"].as_bool()),
        (2, 3, Some(true)),
        "{done:#}"
    );
}
