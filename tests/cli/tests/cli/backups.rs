//! `e2d snapshot` without a daemon.

use crate::restores::{lineage, other_notes};
use crate::store_fixture::{LINEAGE, StoreFixture, etcd_snapshot, short_id};
use crate::{assert_error, scratch};
use e2d_backup::keys::{FileKey, Keys};
use e2d_backup::snapshot::Part;
use e2d_core::base::id::{Digest, Epoch, LineageId};
use e2d_core::state::lineage::{Lineage, LineageState};
use e2d_testkit::{EtcdVersion, Parts, run_command, write_private};
use e2d_tests_cli::{CommandOutput, Run};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

fn e2d(store: &StoreFixture, arguments: &[&str]) -> CommandOutput {
    Run::new(store.base(), ["snapshot"].iter().chain(arguments)).env("E2D_SNAPSHOT_URL", store.url()).output()
}

fn json(store: &StoreFixture, arguments: &[&str]) -> Value {
    let output = e2d(store, &[arguments, &["--output", "json"]].concat());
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
    let store = StoreFixture::new();
    assert_eq!(json(&store, &["list"]), Value::Array(vec![]));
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

    let output = e2d(&store, &["list"]);
    assert_eq!((output.code, other_notes(&output).as_str()), (0, ""), "{output:#?}");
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

    let listed = json(&store, &["list"]);
    let states: Vec<&str> = listed.as_array().unwrap().iter().map(|row| row["state"].as_str().unwrap()).collect();
    for state in ["verified", "not verified", "damaged", "unreadable", "incomplete", "of the program before"] {
        assert!(states.contains(&state), "{state}: {states:?}");
    }
    assert_eq!(json(&store, &["show", "newest"])["id"], good.id.to_string());
    assert_eq!(json(&store, &["show", "latest"])["id"], good.id.to_string());
}

#[test]
fn show_prints_the_snapshot_as_text_and_json() {
    let store = StoreFixture::new();
    let snapshot = store.write_verified(1, 1);
    let shown = e2d(&store, &["show", &short_id(&snapshot)]);
    insta::assert_snapshot!("snapshot_show", shown.render(store.base()));
    let json = json(&store, &["show"]);
    assert_eq!((&json["manifest"]["revision"], &json["check"]["revision"]), (&14.into(), &14.into()));
    assert_eq!((&json["state"], &json["id"]), (&"verified".into(), &snapshot.id.to_string().into()));
}

#[test]
fn unknown_or_ambiguous_snapshot_lists_the_candidates() {
    let store = StoreFixture::new();
    let output = e2d(&store, &["show"]);
    assert_error(&output, 1, "NoVerifiedSnapshot", "e2d snapshot save");
    let snapshot = store.write(LINEAGE, 1, 1);
    let output = e2d(&store, &["export", "newest", "--to", "out.db"]);
    assert!(output.failed(1, "NoVerifiedSnapshot"), "{output:#?}");
    store.verify(&snapshot);
    for command in [&["show", "000000"][..], &["verify", "000000"], &["export", "000000", "--to", "out.db"]] {
        let output = e2d(&store, command);
        assert_eq!((output.code, output.stdout.as_str()), (1, ""), "{output:#?}");
        assert_error(&output, 1, "SnapshotNotFound", "begins with 000000");
        assert!(output.stderr.contains(&short_id(&snapshot)), "{output:#?}");
    }
    let other = store.write(LineageId(7), 1, 2);
    let output = e2d(&store, &["show"]);
    assert_error(&output, 1, "SnapshotAmbiguous", "2 clusters");
    assert!(output.stderr.contains(&short_id(&other)), "{output:#?}");
    assert_eq!(file_names(store.base()), ["store"]);
}

/// S15: verification detects corruption. When it runs on a node, it records the result, so that no restore uses the
/// snapshot.
#[test]
fn verify_detects_corruption_and_records_it_on_a_node() {
    let store = StoreFixture::new();
    let snapshot = store.write(LINEAGE, 1, 1);
    let output = e2d(&store, &["verify"]);
    assert!(
        output.code == 0 && output.stdout.contains("  verified: ") && output.stdout.contains("revision 14"),
        "{output:#?}"
    );
    assert!(output.stderr.contains("not recorded"), "{output:#?}");
    assert_eq!(json(&store, &["list"])[0]["state"], "not verified");

    fs::create_dir_all(store.base().join("data/e2d")).unwrap();
    let identity = r#"{"format":1,"node":"00000000000000ab","machine":"m","mounted":false}"#;
    fs::write(store.base().join("data/e2d/identity"), identity).unwrap();
    let output = e2d(&store, &["verify", "latest"]);
    assert_eq!((output.code, other_notes(&output).as_str()), (0, ""), "{output:#?}");
    assert_eq!(json(&store, &["list"])[0]["check"]["by"], "00000000000000ab");

    store.corrupt(&snapshot);
    let output = e2d(&store, &["verify", &short_id(&snapshot)]);
    assert!(output.failed(1, "SnapshotDamaged") && output.stdout.contains("damaged: "), "{output:#?}");
    assert_eq!(json(&store, &["list"])[0]["state"], "damaged");
    let output = e2d(&store, &["export", &short_id(&snapshot), "--to", "out.db"]);
    assert!(output.failed(1, "SnapshotDamaged"), "{output:#?}");
    assert_eq!(file_names(&store.base().join("data/e2d")), ["identity"], "the scratch file is gone");
}

/// Without a cluster, the drill still restores the backup, reports that it compared nothing, and leaves no temporary
/// files.
#[test]
fn restore_drill_runs_without_a_cluster() {
    let store = StoreFixture::new();
    store.write_verified(1, 1);
    let etcd_dir = Parts::locate().unwrap().etcd(EtcdVersion::DEFAULT).unwrap();
    let temporary = store.base().join("tmp");
    fs::create_dir(&temporary).unwrap();
    let drill = |more: &[&str]| {
        let arguments = [&["snapshot", "verify", "--drill"], more].concat();
        let run = Run::new(store.base(), arguments).env("E2D_SNAPSHOT_URL", store.url());
        run.env("E2D_ETCD_BIN_DIR", &etcd_dir).env("TMPDIR", temporary.to_str().unwrap()).output()
    };
    let output = drill(&[]);
    assert!(output.code == 0 && output.stdout.contains("restore drill reached revision 14 in "), "{output:#?}");
    assert!(output.stdout.contains("not compared with a cluster: no local etcd"), "{output:#?}");
    let report: Value = serde_json::from_str(&drill(&["--output", "json"]).stdout).unwrap();
    assert!(report["drill"]["result"] == "equal" && report["drill"]["uncompared"].is_string(), "{report:#}");
    assert!(json(&store, &["show"])["check"]["drill"].is_null(), "it is as due as it was");
    assert_eq!(file_names(&temporary), Vec::<String>::new(), "a copy of the database is left");
}

/// S19 S22: an export is either complete and mode 0600, or absent. Existing files are kept.
#[test]
fn export_is_atomic_and_never_overwrites() {
    let store = StoreFixture::new();
    let verified = store.write_verified(1, 1);
    let to = store.base().join("out.db");
    let output = e2d(&store, &["export", "newest", "--to", "out.db"]);
    assert_eq!((output.code, other_notes(&output).as_str()), (0, ""), "{output:#?}");
    assert!(fs::read(&to).unwrap() == etcd_snapshot(), "not the snapshot that was taken");
    assert_eq!(fs::metadata(&to).unwrap().permissions().mode() & 0o777, 0o600);

    fs::write(&to, "mine").unwrap();
    let output = e2d(&store, &["export", "newest", "--to", "out.db"]);
    assert!(output.failed(1, "DestinationExists"), "{output:#?}");
    assert_eq!(fs::read(&to).unwrap(), b"mine");

    let into_directory = e2d(&store, &["export", "newest", "--to", "./"]);
    assert_error(&into_directory, 1, "DestinationExists", "--to ./snapshot.db");

    std::os::unix::fs::symlink("nowhere", store.base().join("link.db")).unwrap();
    assert_eq!(e2d(&store, &["export", "newest", "--to", "link.db"]).code, 1);
    fs::remove_file(store.base().join("link.db")).unwrap();

    // The snapshot is corrupted after its verification.
    store.corrupt(&verified);
    for target in ["new.db", "no/such/folder/new.db"] {
        let output = e2d(&store, &["export", "newest", "--to", target]);
        assert_eq!((output.code, output.stdout.as_str()), (1, ""), "{output:#?}");
        assert!(output.failed(1, "ExportFailed"), "{output:#?}");
    }
    assert_eq!(file_names(store.base()), ["out.db", "store"]);
}

/// The tools of every covered etcd version accept the exported file as a snapshot.
#[test]
fn etcd_tools_accept_an_export() -> anyhow::Result<()> {
    let store = StoreFixture::new();
    store.write_verified(1, 1);
    assert_eq!(e2d(&store, &["export", "--to", "out.db"]).code, 0);
    let parts = Parts::locate()?;
    for version in EtcdVersion::covered()? {
        let tool = if version == EtcdVersion::V3_4 { "etcdctl" } else { "etcdutl" };
        let run = |arguments: &[&str]| -> anyhow::Result<String> {
            let mut command = Command::new(parts.etcd(version)?.join(tool));
            run_command(command.env("ETCDCTL_API", "3").current_dir(store.base()).args(arguments))
        };
        let status: Value = serde_json::from_str(&run(&["snapshot", "status", "out.db", "-w", "json"])?)?;
        assert_eq!(status["revision"], 14, "{version}");
        run(&["snapshot", "restore", "out.db", "--data-dir", &format!("restored-{version}")])?;
    }
    Ok(())
}

#[test]
fn export_of_any_point_without_the_key_asks_for_the_key() {
    let key = FileKey::new(&std::array::from_fn::<u8, 32, _>(|n| n as u8));
    let store = StoreFixture::new().with_keys(Keys::new(vec![Arc::new(key)]));
    store.write_verified(1, 1);

    for point in [&["latest"][..], &["--at", "now"], &["--at", "1 minute ago"], &["--revision", "14"]] {
        let output = e2d(&store, &[&["export", "--to", "out.db"], point].concat());

        assert_error(&output, 1, "NoVerifiedSnapshot", "--snapshot-key-file");
    }
}

#[test]
fn a_key_file_given_as_a_passphrase_is_answered_with_its_flag() {
    let secret = Digest(std::array::from_fn(|n| n as u8));
    let store = StoreFixture::new().with_keys(Keys::new(vec![Arc::new(FileKey::new(&secret.0))]));
    store.write_verified(1, 1);
    write_private(store.base().join("backup.key"), secret.to_string()).unwrap();

    for (command, reason) in
        [("snapshot export --to out.db", "NoVerifiedSnapshot"), ("keys get key", "HistoryUnavailable")]
    {
        let line = format!("{command} --snapshot-passphrase-file backup.key");
        let output = Run::new(store.base(), line.split(' ')).env("E2D_SNAPSHOT_URL", store.url()).output();

        assert_error(&output, 1, reason, "a key file, so pass that with --snapshot-key-file;");
    }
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
    assert_error(&wrong, 78, "ConfigInvalid", "snapshot-url = \"s3://b/p/\"");
}

/// S15 S22: `rewrap` moves every snapshot's data key to a new master key, and reports those whose old master key is
/// still needed but is not configured.
#[test]
fn rewrap_rotates_the_master_key() {
    let master =
        |byte: u8| Keys::new(vec![Arc::new(FileKey::new(&std::array::from_fn::<u8, 32, _>(|n| byte + n as u8)))]);
    let mut store = StoreFixture::new();
    store.write(LINEAGE, 1, 1);
    for (nonce, byte) in [(2, 10), (3, 20)] {
        store = store.with_keys(master(byte));
        store.write(LINEAGE, 1, nonce);
    }
    let key = |byte: u8| {
        let path = store.base().join(format!("{byte}.key"));
        write_private(&path, Digest(std::array::from_fn(|n| byte + n as u8)).to_string()).unwrap();
        path.into_os_string().into_string().unwrap()
    };
    let rewrap = |files: &[u8]| {
        let files: Vec<String> = files.iter().map(|byte| key(*byte)).collect();
        e2d(&store, &["rewrap", "--snapshot-key-file", &files.join(",")])
    };
    let expected = "1 keys wrapped by file-";
    let partial = rewrap(&[30, 20]);
    assert_error(&partial, 1, "RewrapIncomplete", "which is not configured");
    assert!(partial.stdout.starts_with(expected), "{partial:#?}");
    let complete = rewrap(&[30, 10]);
    assert!(complete.code == 0 && complete.stdout.starts_with(expected), "{complete:#?}");
    assert!(complete.stdout.ends_with(", 1 already current, 1 snapshots not encrypted\n"), "{complete:#?}");
    assert!(complete.stderr.contains(&format!("needs the key file {}", key(30))), "{complete:#?}");
    let wrong_order = rewrap(&[30, 40]);
    assert!(wrong_order.code == 0 && wrong_order.stderr.contains("list the new one first"), "{wrong_order:#?}");
    let passphrase = store.base().join("passphrase");
    write_private(&passphrase, "correct horse battery staple\n").unwrap();
    let both = ["rewrap", "--snapshot-key-file", &key(30), "--snapshot-passphrase-file", passphrase.to_str().unwrap()];
    let same = e2d(&store, &both);
    assert!(same.stdout.starts_with("0 keys wrapped by file-"), "{same:#?}");
    let other = e2d(&store, &[&both[..], &["--snapshot-encryption", "passphrase"]].concat());
    assert!(
        other.code == 0 && other.stdout.starts_with("2 keys wrapped by passphrase, 0 already current"),
        "{other:#?}"
    );
    assert!(other.stderr.contains("needs the passphrase in "), "{other:#?}");
    let none = e2d(&store, &["rewrap"]);
    assert_error(&none, 78, "MasterKeyRequired", "new.key,old.key");
}

/// S14: `prune` lists what it would delete, and deletes it only with `--yes`. It refuses to run without the lineage
/// object.
#[test]
fn prune_requires_confirmation_and_a_lineage_object() {
    let store = StoreFixture::new();
    let snapshots: Vec<_> = (1..=5).map(|epoch| store.write_verified(epoch, 1)).collect();
    let output = e2d(&store, &["prune"]);
    assert!(output.failed(1, "LineageMissing"), "{output:#?}");
    let lineage = Lineage { epoch: Epoch(5), ..lineage(LineageState::Live) };
    fs::write(store.dir.join("lineage"), lineage.encode("")).unwrap();
    let arguments = ["prune", "--snapshot-retention-time", "1s"];
    let shown = e2d(&store, &arguments);
    assert!(shown.failed(1, "ConfirmationRequired"), "{shown:#?}");
    let dry = e2d(&store, &[&arguments[..], &["--dry-run"]].concat());
    assert_eq!((dry.code, &dry.stdout), (0, &shown.stdout));
    assert_eq!(json(&store, &["list"]).as_array().unwrap().len(), snapshots.len());
    let done = json(&store, &[&arguments[..], &["--yes"]].concat());
    let left = json(&store, &["list"]).as_array().unwrap().len();
    assert_eq!(
        (done["archives"].as_array().unwrap().len(), left, done["done"].as_bool()),
        (2, 3, Some(true)),
        "{done:#}"
    );
}

#[test]
fn a_renamed_object_of_a_store_is_not_sent_to_etcdutl() {
    let dir = scratch();
    fs::write(dir.path().join("snapshot.db"), [0x28, 0xb5, 0x2f, 0xfd, 0]).unwrap();

    let output = Run::new(dir.path(), ["snapshot", "verify", "snapshot.db"]).output();

    assert!(output.stderr.contains("etcdutl cannot read it"), "{output:#?}");
    assert!(!output.stderr.contains("etcdutl snapshot"), "{output:#?}");
}
