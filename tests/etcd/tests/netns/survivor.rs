//! Recovery from one surviving disk keeps every acknowledged write that is on that disk or in a delta (S3).

use crate::log_gate;
use crate::steps::run_suggested_fix;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_etcd::{Cluster, Setup, WAIT_TIMEOUT};

/// Starts a cluster in which each node has taken a snapshot, so that a new leader takes none. Returns the leader.
fn start(name: &str) -> Result<(Cluster, u8)> {
    let mut cluster = Setup::new(name, 3).snapshot_interval("1h").health_check_timeout("5m").build()?;
    cluster.set_all_flags(&["--quorum-loss-policy", "auto"]);
    cluster.start_all()?;
    cluster.wait_healthy("after bootstrap")?;
    for n in cluster.all() {
        wait_for(WAIT_TIMEOUT, "a leadership transfer", || {
            cluster.run_e2d(n, &["take-over"])?;
            ensure!(cluster.leader()? == n, "n{n} is not the leader");
            Ok(())
        })?;
        cluster.wait_serving("under each leader")?;
        wait_for(WAIT_TIMEOUT, "a snapshot", || cluster.run_e2d(n, &["snapshot", "save"]))?;
    }
    let leader = cluster.leader()?;
    Ok((cluster, leader))
}

/// Waits until the deltas reach this revision, and returns their files, oldest first.
fn deltas_up_to(cluster: &Cluster, revision: i64) -> Result<Vec<std::path::PathBuf>> {
    wait_for(WAIT_TIMEOUT, &format!("a delta with revision {revision}"), || {
        let epoch = fs_err::read_dir(cluster.dir().join("store/segments"))?.next().context("no deltas")??;
        let stream = fs_err::read_dir(epoch.path())?.next().context("no deltas")??;
        let mut files = fs_err::read_dir(stream.path())?.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
        files.sort();
        ensure!(files.iter().any(|file| file.to_string_lossy().contains(&format!("/{revision:020}-"))), "{files:?}");
        Ok(files)
    })
}

/// Partitions the leader with six uncommitted puts. The others then acknowledge and back up three writes, one in each
/// delta.
fn diverge(cluster: &mut Cluster, leader: u8) -> Result<Vec<std::path::PathBuf>> {
    cluster.strand_leader(leader, 6)?;
    cluster.power_off(leader)?;
    let mut deltas = Vec::new();
    for _ in 0..3 {
        cluster.wait_serving("without the old leader")?;
        deltas = deltas_up_to(cluster, cluster.latest_revision())?;
    }
    Ok(deltas)
}

fn lose_the_others(cluster: &mut Cluster, survivor: u8) -> Result<()> {
    for n in cluster.all().filter(|n| *n != survivor) {
        cluster.destroy(n)?;
    }
    Ok(cluster.network().heal_all()?)
}

#[test]
fn uncommitted_writes_do_not_replace_acknowledged_ones() -> Result<()> {
    let (mut cluster, leader) = start("stranded")?;
    diverge(&mut cluster, leader)?;
    lose_the_others(&mut cluster, leader)?;
    cluster.start_all()?;
    cluster.wait_healthy("after the recovery")?;
    cluster.assert_no_loss("although they were in a delta")?;
    let failed = cluster.etcdctl(&["get", "failed/", "--prefix", "--keys-only"])?;
    ensure!(failed.trim().is_empty(), "failed writes appeared: {failed}");
    ensure!(cluster.log(leader)?.contains("contradicts the deltas"), "the survivor had no uncommitted writes");
    cluster.finish(&log_gate())
}

#[test]
fn conflict_after_a_delta_gap_waits_for_an_operator() -> Result<()> {
    let (mut cluster, leader) = start("stranded_gap")?;
    let deltas = diverge(&mut cluster, leader)?;
    lose_the_others(&mut cluster, leader)?;
    fs_err::remove_file(&deltas[deltas.len() - 2])?;
    cluster.start_all()?;
    cluster.wait_for_reason(leader, "BackupsConflict")?;
    let status = cluster.status(leader)?;
    let restorable = status["recovery"]["revision"].as_i64().context("no revision to restore")?;
    run_suggested_fix(&cluster, leader, &status)?;
    cluster.allow_loss_above(restorable);
    cluster.wait_healthy("after the restore")?;
    cluster.assert_no_loss("before the gap")?;
    cluster.finish(&log_gate())
}

/// Deltas are re-encoded from watch events, so they must compare equal to etcd's own records of every kind.
#[test]
fn a_survivor_that_agrees_with_the_deltas_keeps_its_later_writes() -> Result<()> {
    let (mut cluster, leader) = start("agreeing")?;
    let granted = cluster.etcdctl(&["lease", "grant", "600"])?;
    let lease = granted.split_whitespace().nth(1).context("no lease ID")?;
    for command in [
        &["put", "a/1", ""][..],
        &["put", "a/2", "x"],
        &["put", "b/1", "x", "--lease", lease],
        &["put", "b/2", "x", "--lease", lease],
        &["del", "a/", "--prefix"],
        &["lease", "revoke", lease],
    ] {
        cluster.etcdctl(command)?;
    }
    deltas_up_to(&cluster, cluster.header()?.1)?;
    // With every e2d frozen, these writes reach no delta.
    cluster.all().try_for_each(|n| cluster.e2d(n)?.freeze())?;
    cluster.wait_serving("without backups")?;
    cluster.power_off(leader)?;
    lose_the_others(&mut cluster, leader)?;
    cluster.start_all()?;
    cluster.wait_healthy("after the recovery")?;
    cluster.assert_no_loss("although the surviving disk had them")?;
    ensure!(
        cluster.log(leader)?.contains("compare final snapshot"),
        "the survivor's data was not compared with the deltas"
    );
    cluster.finish(&log_gate())
}
