//! Reading and pruning epochs whose revisions overlap, and a change of writer within one epoch.

use super::{NO_DRILLS, assert_refused, back_up, empty_etcd, log_gate, words};
use crate::oracle::State;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, run_command};
use e2d_tests_etcd::{PlainCluster, Setup};
use serde_json::Value;
use std::process::Command;
use std::time::{Duration, Instant};

fn value_at(cluster: &PlainCluster, point: &str) -> Result<String> {
    let mut get = cluster.e2d_command(1)?;
    Ok(run_command(get.args(["keys", "get", "key"]).args(words(point)).args(cluster.store_flags()))?.trim().to_owned())
}

/// Writes epochs 1 and 2, in which revision 2 sets `key` to `old` and `new`. Returns a time between them.
fn two_epochs(name: &str) -> Result<(PlainCluster, jiff::Timestamp)> {
    let mut cluster = Setup::new(name, 1).plain()?;
    ensure!(back_up(&mut cluster, &[], "old")? == 2);
    cluster.put("/registry/configmaps/default/early", "{}")?;
    ensure!(back_up(&mut cluster, &[], "end")? == 4);

    // A delta's time is rounded up to a second.
    std::thread::sleep(Duration::from_millis(1100));
    let between = jiff::Timestamp::now();
    empty_etcd(&mut cluster)?;
    ensure!(back_up(&mut cluster, &[], "new")? == 2);
    Ok((cluster, between))
}

#[test]
fn readers_never_mix_epochs_with_the_same_revisions() -> Result<()> {
    let (cluster, between) = two_epochs("agent_readers")?;
    let e2d = |line: &str| cluster.via_store(&words(line));

    // The last delta's time is rounded up, so `--at now` includes it only from the next second.
    std::thread::sleep(Duration::from_secs(1));
    for (point, value) in
        [("--at now", "new"), ("--revision 4", "end"), ("--revision 2 --epoch 1", "old"), ("--epoch 1", "end")]
    {
        ensure!(value_at(&cluster, point)? == value, "{point}");
    }
    for command in ["keys list", "snapshot export --to never.db", "restore --into never --yes"] {
        assert_refused(e2d(&format!("{command} --revision 2")), "RevisionAmbiguous")?;
        assert_refused(e2d(&format!("{command} --epoch 9")), "EpochUnavailable")?;
    }
    assert_refused(e2d(&format!("keys list --at {between}")), "`--revision 4`")?;
    assert_refused(e2d("keys log key --revision 3"), "EpochUnavailable")?;
    assert_refused(e2d("keys log key --since 1h --epoch latest"), "HistoryUnavailable")?;
    ensure!(e2d("keys log key")?["to_revision"] == 2 && e2d("keys log key --epoch 1")?["to_revision"] == 4);
    ensure!(e2d("keys diff key --revision 3")?["keys"][0]["change"] == "changed");
    ensure!(e2d("keys usage")?["revision"] == 2);

    let exported = e2d(&format!("snapshot export --at {between} --to old.db"))?;
    ensure!(exported["epoch"] == 1 && exported["revision"] == 4, "{exported}");
    ensure!(e2d("snapshot export --with-deltas --to new.db")?["latest_revision"] == 2);
    let restored = e2d("restore --into copy --yes")?;
    ensure!(restored["epoch"] == 2 && restored["after"].to_string().contains("1000000004"), "{restored}");
    e2d("snapshot verify --drill")?;

    assert_eq!(State::of_export(&cluster, "old.db")?.revision, 4);
    assert_eq!(State::of_export(&cluster, "new.db")?.revision, 2);
    assert_eq!(State::of_data_dir(&cluster, &cluster.base.dir().join("copy"), &[])?.revision, 1_000_000_004);

    let mut history = Command::new(Parts::e2d()?.with_file_name("control-plane"));
    history.args(["history", "--epoch", "1"]).args(cluster.store_flags());
    ensure!(run_command(&mut history)?.contains("early"));

    fs_err::remove_file(cluster.base.dir().join("store/lineage"))?;
    assert_refused(e2d("keys list --revision 2"), "RevisionAmbiguous")?;
    cluster.finish(&log_gate())
}

#[test]
fn keys_of_an_ended_epoch_are_restored_and_that_can_be_undone() -> Result<()> {
    let (mut cluster, _) = two_epochs("agent_old_keys")?;
    cluster.start_agent(1, &[NO_DRILLS, "--allow-writes"])?;
    cluster.wait_healthy(1)?;

    let restored = cluster.via_agent(1, &words("keys restore key --revision 2 --epoch 1 --overwrite --yes"))?;
    cluster.wait_for_backup_of("key", "old")?;

    let undo = restored["undo"].as_str().context("no undo command")?;
    run_command(cluster.e2d_command(1)?.args(&words(undo)[1..]).arg("--yes"))?;
    cluster.wait_for_backup_of("key", "new")?;
    cluster.finish(&log_gate())
}

#[test]
fn status_doctor_and_the_page_describe_a_stopped_agent() -> Result<()> {
    let (mut cluster, _) = two_epochs("agent_offline")?;
    let run = |line: &str| -> Result<String> {
        let mut e2d = cluster.e2d_command(1)?;
        e2d.env("E2D_SNAPSHOT_URL", cluster.store_url()).env("E2D_DATA_DIR", cluster.agent_dir(1));
        Ok(String::from_utf8(e2d.env("E2D_ENDPOINTS", cluster.endpoint(1)).args(words(line)).output()?.stdout)?)
    };

    let status: Value = serde_json::from_str(&run("status -o json")?)?;
    ensure!(status["phase"] == "agent" && status["down"] == true, "{status}");
    ensure!(status["lineage"]["epoch"] == 2 && status["store"]["reaches_revision"] == 2, "{status}");
    let doctor = run("doctor")?;
    ensure!(doctor.contains("store owner") && doctor.contains("revision 2") && !doctor.contains("FAIL"), "{doctor}");
    run("report page.html")?;
    let page = fs_err::read_to_string(cluster.base.dir().join("page.html"))?;
    for part in ["<svg", "e2d restore --into", "systemctl status e2d-agent"] {
        ensure!(page.contains(part), "{part}");
    }

    cluster.via_store(&["doctor"])?;
    assert_refused(cluster.via_store(&words("doctor --required-cluster-size 1")), "store owner")?;

    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;
    let doctor = cluster.via_agent(1, &["doctor"])?;
    ensure!(doctor["checks"].as_array().context("no checks")?.iter().all(|check| check["status"] == "ok"), "{doctor}");
    cluster.finish(&log_gate())
}

#[test]
fn an_emptied_etcd_never_prunes_the_last_good_backups() -> Result<()> {
    let mut cluster = Setup::new("agent_retention", 1).plain()?;
    let replica = cluster.base.dir().join("replica");
    fs_err::create_dir(&replica)?;
    let replica_url = format!("file://{replica}/");
    let flags = ["--snapshot-retention-time=1s", "--snapshot-replica-url", &replica_url];

    back_up(&mut cluster, &flags, "good")?;
    for _ in 0..4 {
        empty_etcd(&mut cluster)?;
        back_up(&mut cluster, &flags, "bad")?;
    }

    // Lets every backup outlive the retention time.
    std::thread::sleep(Duration::from_secs(3));
    for url in [cluster.store_url(), &replica_url] {
        let e2d = |line| run_command(cluster.e2d_command(1)?.args(words(line)).args(["--snapshot-url", url]));
        e2d("snapshot prune --snapshot-retention-time=1s --yes")?;
        ensure!(e2d("keys get key --epoch 1")?.trim() == "good");
    }

    let e2d = |line| cluster.via_store(&words(line));
    assert_refused(e2d("snapshot prune --delete-epoch 5 --yes"), "EpochUnavailable")?;
    assert_refused(e2d("snapshot prune --delete-epoch 2"), "ConfirmationRequired")?;
    ensure!(e2d("snapshot prune --delete-epoch 2 --yes")?["segments"] == 1);
    ensure!(cluster.base.snapshot_files(2)?.is_empty());
    ensure!(e2d("snapshot export --with-deltas --epoch 1 --to good.db")?["revision"] == 2);
    assert_eq!(State::of_export(&cluster, "good.db")?.revision, 2);
    cluster.finish(&log_gate())
}

#[test]
fn a_frozen_writer_is_replaced_within_20_seconds_and_writes_nothing_when_it_wakes() -> Result<()> {
    let mut cluster = Setup::new("agent_frozen", 1).plain()?;
    cluster.start_agent(1, &[NO_DRILLS])?;
    cluster.wait_healthy(1)?;
    cluster.start_agent(2, &[NO_DRILLS])?;
    cluster.wait_healthy(2)?;

    cluster.put("key", "in the frozen batch")?;
    cluster.agent(1)?.freeze()?;
    let frozen_at = Instant::now();
    cluster.put("key", "later")?;
    cluster.wait_for_backup_of("key", "later")?;
    ensure!(frozen_at.elapsed() < Duration::from_secs(20), "{:?}", frozen_at.elapsed());

    // The new writer's snapshot may have come before its first delta.
    cluster.put("key", "in a delta")?;
    cluster.wait_for_backup_of("key", "in a delta")?;

    let deltas = cluster.base.dir().join("store/segments");
    let before = super::checksums(&deltas)?;
    cluster.agent(1)?.thaw()?;
    let status = cluster.wait_for_status(1, "a standby", |status| status["role"] == "standby")?;
    cluster.stop_agent(1)?;
    ensure!(status["lineage"]["epoch"] == 1 && super::checksums(&deltas)? == before, "{status}");
    cluster.finish(&e2d_testkit::LogGate::new())
}
