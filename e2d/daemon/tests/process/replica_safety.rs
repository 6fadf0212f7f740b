//! A replica is neither overlooked, overwritten nor reported as current when it is not (S2, S23).

use crate::fixture::{Cluster, WAIT_TIMEOUT};
use crate::lost_backups::allowing;
use crate::replicas::{FAST, put, set_key, wait_replicated};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, wait_for_text};

fn url(cluster: &Cluster, directory: &str) -> String {
    format!("file://{}/", cluster.path(directory))
}

/// Starts a node whose replica has the key `k`.
fn replicated(test: &str) -> Result<Cluster> {
    let mut cluster = Cluster::new(test, EtcdVersion::V3_6, 1)?;
    fs_err::create_dir(cluster.path("replica"))?;
    cluster.set_env("E2D_SNAPSHOT_REPLICA_URL", &url(&cluster, "replica"));
    cluster.serve_with(&FAST)?;
    wait_replicated(&cluster, 1)?;
    wait_replicated(&cluster, put(&cluster, "k", "first")?)?;
    Ok(cluster)
}

fn in_replica(cluster: &Cluster, flags: &str) -> Result<String> {
    Ok(cluster.sh(0, &format!("e2d keys get k --snapshot-url file://replica {flags}"))?.trim().to_owned())
}

#[test]
fn a_full_or_unreadable_replica_blocks_only_an_empty_bootstrap() -> Result<()> {
    let mut cluster = replicated("replica-blocks")?;
    cluster.destroy(0)?;
    cluster.sh(0, "mv replica unmounted")?;
    cluster.start_all()?;
    assert_eq!(cluster.value(0, "k")?, "first", "a restore needs no replica");

    cluster.destroy(0)?;
    cluster.sh(0, "rm -r store && mkdir store")?;
    cluster.start(0)?;
    cluster.wait_health(0, "unavailable: BootstrapBlocked")?;

    cluster.sh(0, "mv unmounted replica")?;
    let status = cluster.wait_status(0, "advice", |status| status["advice"].to_string().contains("--restore-from"))?;
    ensure!(cluster.sh(0, "! e2d doctor")?.contains("--restore-from"));
    let flags = status["advice"][0].as_str().and_then(|advice| advice.split('`').nth(1)).context("no flags")?;
    cluster.stop(0)?;
    cluster.serve_with(&flags.split(' ').collect::<Vec<_>>())?;
    assert_eq!(cluster.value(0, "k")?, "first");
    ensure!(!cluster.log(0)?.contains("RestoreFromIgnored"));

    cluster.stop(0)?;
    cluster.serve_with(&["--restore-from", &url(&cluster, "other"), "--snapshot-replica-url=none"])?;
    wait_for_text(WAIT_TIMEOUT, "RestoreFromIgnored", || cluster.log(0))?;
    cluster.wait_health(0, "degraded: RestoreFromIgnored")?;
    cluster.finish(&allowing(&["ReplicaFailed", "RestoreFromIgnored"]))
}

#[test]
fn a_rolled_back_store_waits_and_its_advice_restores_the_replica() -> Result<()> {
    let mut cluster = replicated("replica-ahead")?;
    cluster.sh(0, "cp -a store earlier")?;
    wait_replicated(&cluster, put(&cluster, "k", "second")?)?;
    cluster.destroy(0)?;
    cluster.sh(0, "rm -r store && mv earlier store")?;
    ensure!(cluster.sh(0, "! e2d doctor")?.contains("--restore-from"));

    cluster.start(0)?;
    cluster.wait_health(0, "unavailable: SnapshotDamaged")?;
    let status = cluster.status(0)?;
    let flags = status["advice"][0].as_str().and_then(|advice| advice.split('`').nth(3)).context("no flags")?;

    // The replica's marker is not needed either.
    cluster.destroy(0)?;
    cluster.sh(0, "rm -r store replica/replica && mkdir store")?;
    cluster.serve_with(&flags.split(' ').collect::<Vec<_>>())?;
    assert_eq!(cluster.value(0, "k")?, "second");
    cluster.finish(&allowing(&["SnapshotDamaged"]))
}

#[test]
fn a_replica_that_loses_its_last_delta_after_a_shutdown_shows_the_gap() -> Result<()> {
    let mut cluster = replicated("replica-tail")?;
    cluster.stop(0)?;
    cluster.sh(0, "rm -r replica/segments")?;

    let restore = "e2d restore --snapshot-url file://replica --into copy --yes";
    let refusal = cluster.sh(0, &format!("! {restore} 2>&1"))?;
    ensure!(refusal.contains("a backup is missing"), "{refusal}");

    cluster.sh(0, &format!("! e2d doctor && e2d snapshot copy && {restore}"))?;
    cluster.finish(&allowing(&[]))
}

/// An older release leaves such a replica in an immutable bucket.
#[test]
fn a_replica_whose_marker_is_stuck_in_an_earlier_epoch_restores_the_later_one() -> Result<()> {
    let mut cluster = replicated("replica-stuck")?;
    cluster.sh(0, "cp replica/replica first-epoch")?;
    cluster.destroy(0)?;
    cluster.serve_with(&FAST)?;
    wait_replicated(&cluster, put(&cluster, "k", "second")?)?;
    cluster.stop(0)?;
    cluster.destroy(0)?;
    cluster.sh(0, "cp first-epoch replica/replica && rm -r store && mkdir store")?;

    assert_eq!(in_replica(&cluster, "")?, "second");
    cluster.serve_with(&["--restore-from", &url(&cluster, "replica"), "--snapshot-replica-url=none"])?;
    assert_eq!(cluster.value(0, "k")?, "second");
    cluster.finish(&allowing(&[]))
}

/// A replica in an immutable bucket has the current content of its marker only under `updates/`.
#[test]
fn a_command_follows_the_updates_of_an_immutable_replica() -> Result<()> {
    let mut cluster = replicated("replica-updates")?;
    cluster.stop(0)?;
    cluster.sh(0, "mv replica/replica current && echo outdated > replica/replica")?;
    in_replica(&cluster, "").unwrap_err();

    let base = cluster.sh(0, "sha256sum replica/replica | cut -c1-64")?;
    let directory = format!("replica/updates/replica/{}", base.trim());
    cluster.sh(0, &format!("mkdir -p {directory} && mv current {directory}/{}", u32::MAX))?;

    assert_eq!(in_replica(&cluster, "")?, "first");
    cluster.finish(&allowing(&[]))
}

#[test]
fn nodes_with_other_backup_settings_are_reported() -> Result<()> {
    let mut cluster = Cluster::new("settings-differ", EtcdVersion::V3_6, 3)?;
    cluster.start_with(0, &["--restore-from", &url(&cluster, "source")])?;
    (1..3).try_for_each(|n| cluster.start(n))?;
    for n in 1..3 {
        cluster.wait_health(n, "unavailable: BootstrapBlocked")?;
    }

    cluster.stop(0)?;
    fs_err::create_dir(cluster.path("replica"))?;
    cluster.start_with(0, &["--snapshot-replica-url", &url(&cluster, "replica")])?;
    for n in 0..3 {
        ensure!(cluster.wait_health(n, "degraded: BackupSettingsDiffer")?.contains("--snapshot-replica-url"));
    }
    cluster.finish(&allowing(&["BackupSettingsDiffer"]))
}

#[test]
fn a_replica_refuses_a_copy_of_its_primary_until_it_is_moved() -> Result<()> {
    let mut cluster = replicated("replica-owner")?;
    cluster.destroy(0)?;
    cluster.sh(0, "cp -a store copy")?;
    cluster.set_store_url(&url(&cluster, "copy"));
    cluster.serve_with(&FAST)?;

    let revision = put(&cluster, "k", "rehearsal")?;
    cluster.wait_backed_up(0, revision)?;
    ensure!(cluster.wait_health(0, "degraded: ReplicaRefused")?.contains("--move-primary"));
    cluster.sh(0, "e2d snapshot copy; [ $? = 78 ]")?;
    assert_eq!(in_replica(&cluster, "")?, "first");

    cluster.sh(0, "e2d snapshot copy --move-primary")?;
    wait_replicated(&cluster, revision)?;
    assert_eq!(in_replica(&cluster, "")?, "rehearsal");
    cluster.finish(&allowing(&["ReplicaRefused"]))
}

#[test]
fn a_replica_follows_each_change_of_its_key() -> Result<()> {
    const KEY: &str = "E2D_SNAPSHOT_REPLICA_KEY_FILE";
    let mut cluster = replicated("replica-keys")?;
    let restart_and_write = |cluster: &mut Cluster, value: &str| -> Result<i64> {
        cluster.stop(0)?;
        cluster.serve_with(&FAST)?;
        cluster.run_ok(0, &["snapshot", "save"])?;
        let revision = put(cluster, "k", value)?;
        wait_replicated(cluster, revision).map(|_| revision)
    };

    set_key(&mut cluster, "E2D_SNAPSHOT_KEY_FILE", "primary")?;
    let old = set_key(&mut cluster, KEY, "old")?;
    let encrypted = restart_and_write(&mut cluster, "encrypted")?;

    let new = set_key(&mut cluster, KEY, "new")?;
    cluster.set_env(KEY, &format!("{new},{old}"));
    let unset = format!("env -u {KEY} -u E2D_SNAPSHOT_REPLICA_URL");
    ensure!(cluster.sh(0, &format!("! {unset} e2d snapshot rewrap 2>&1"))?.contains("RewrapIncomplete"));
    cluster.stop(0)?;
    cluster.sh(0, "e2d snapshot rewrap")?;
    assert_eq!(in_replica(&cluster, &format!("--snapshot-key-file new.key --revision {encrypted}"))?, "encrypted");
    cluster.serve_with(&FAST)?;

    set_key(&mut cluster, KEY, "replacement")?;
    restart_and_write(&mut cluster, "replaced")?;
    assert_eq!(in_replica(&cluster, "--snapshot-key-file replacement.key")?, "replaced");
    cluster.finish(&allowing(&["ReplicaRefused", "SnapshotUnreadable"]))
}

mod slow {
    use super::*;

    #[test]
    fn an_emptied_replica_is_refilled_and_its_lag_follows_etcd() -> Result<()> {
        let mut cluster = replicated("replica-emptied")?;
        cluster.sh(0, "rm -r replica/*")?;
        wait_replicated(&cluster, put(&cluster, "k", "second")?)?;
        assert_eq!(in_replica(&cluster, "")?, "second");
        ensure!(cluster.log(0)?.contains("ReplicaFailed"));

        // No delta reaches the primary store within this interval, so the replica has all that the primary has.
        cluster.stop(0)?;
        cluster.serve_with(&["--delta-interval=1m", "--snapshot-replica-interval=1s"])?;
        cluster.wait_status(0, "a snapshot", |status| status["store"]["newest_revision"] == 3)?;
        put(&cluster, "k", "third")?;
        cluster.wait_status(0, "lag", |status| status["store"]["replica"]["lag_seconds"].as_f64() > Some(4.0))?;
        cluster.finish(&allowing(&["ReplicaFailed"]))
    }
}
