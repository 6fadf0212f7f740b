//! Backups over an unreliable connection to S3, and from deposed leaders.

use crate::gate;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Fate, Hold, wait_for};
use e2d_tests_etcd::{Cluster, PATIENCE, Setup, Store};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How long each kind of fault lasts, which is enough for several snapshots and deltas.
const WEATHER: Duration = Duration::from_secs(3);
/// How many initial reads show an empty bucket. That covers at least a second of polling by all machines.
const STALE_READS: usize = 60;

/// Injects these faults into two of three S3 requests, chosen pseudo-randomly so that they do not align with the
/// clients' request pattern.
fn spoil(cluster: &mut Cluster, fates: &[Fate]) -> Result<()> {
    let (asked, fates) = (AtomicUsize::new(0), fates.to_vec());
    cluster.line()?.judge(move |request| {
        let asked = asked.fetch_add(1, Ordering::Relaxed);
        let draw = asked.wrapping_mul(0x9e37_79b9) >> 8;
        match &fates[asked % fates.len()] {
            _ if draw.is_multiple_of(3) => Fate::Pass,
            // Only reads are sent to the stale copy, because no store accepts a write and then loses it.
            Fate::Elsewhere(_) if request.method() != "GET" => Fate::Pass,
            fate => fate.clone(),
        }
    });
    Ok(())
}

/// Drops the reply to the first write of the lineage object, and serves the first reads from an empty bucket.
fn hide(cluster: &mut Cluster, empty: SocketAddr) -> Result<()> {
    let (writes, reads) = (AtomicUsize::new(0), AtomicUsize::new(0));
    cluster.line()?.judge(move |request| match request.method().as_str() {
        "PUT" if request.uri().path().ends_with("/lineage") && writes.fetch_add(1, Ordering::Relaxed) == 0 => {
            Fate::Unanswered
        }
        "GET" if reads.fetch_add(1, Ordering::Relaxed) < STALE_READS => Fate::Elsewhere(empty),
        _ => Fate::Pass,
    });
    Ok(())
}

/// Waits until the deltas have every write acknowledged so far.
fn recorded(cluster: &Cluster, what: &str) -> Result<()> {
    let newest = cluster.newest();
    wait_for(PATIENCE, &format!("revision {newest} to be recorded {what}"), || -> Result<()> {
        let recorded = cluster.recorded()?;
        ensure!(recorded >= newest, "{recorded} is the last");
        Ok(())
    })
}

/// Freezes the leader while one of its deltas is in flight to S3. A new leader backs up the same changes and continues.
/// The old leader then thaws, still believing that it leads, and its delta arrives.
fn two_leaders_record(cluster: &mut Cluster) -> Result<()> {
    let leader = cluster.leader()?;
    let (hold, sent) = (Arc::new(Hold::default()), Arc::new(OnceLock::new()));
    let (stop, path) = (hold.clone(), sent.clone());
    cluster.line()?.judge(move |request| {
        let is_segment = request.method() == "PUT" && request.uri().path().contains("/segments/");
        if is_segment && path.set(request.uri().path().to_owned()).is_ok() {
            return Fate::Held(stop.clone());
        }
        Fate::Pass
    });
    wait_for(PATIENCE, "changes to be on their way", || {
        ensure!(hold.is_reached());
        Ok(())
    })?;
    cluster.freeze(leader)?;
    cluster.serves("while its leader is frozen")?;
    recorded(cluster, "by another leader")?;
    let sent = sent.get().context("nothing was sent")?;
    let object = cluster.folder().join(sent.trim_start_matches('/'));
    ensure!(!object.exists(), "it has arrived before");
    cluster.thaw(leader)?;
    hold.let_go();
    wait_for(PATIENCE, "what the first had sent", || {
        ensure!(object.exists(), "{object} is not there");
        Ok(())
    })?;
    cluster.is_whole("after the thaw").map(drop)
}

/// S1 S2 S3 S15 S17 T4: three machines whose clocks differ by two days back up to an S3 endpoint that is slow, drops
/// connections before, during and after requests, returns spurious errors, truncates replies, or serves stale data. No
/// second cluster is bootstrapped, etcd keeps serving, and deltas resume after each fault. When all machines are then
/// lost, only the last two seconds of writes may be missing.
#[test]
fn unreliable_s3_connection_loses_no_backed_up_writes() -> Result<()> {
    let mut cluster = Setup::new("bad_line", 3).store(Store::Bucket).silence("30s").spares(2).build()?;
    let empty = cluster.bucket_as_it_is(4)?;
    hide(&mut cluster, empty.address())?;
    cluster.clocks()?;
    cluster.set_clock(1, 86_400)?;
    cluster.set_clock(2, -86_400)?;
    cluster.start_all()?;
    let born = cluster.is_whole("at birth")?;
    ensure!(cluster.clusters_ever()?.len() == 1, "etcd has run in {:?}", cluster.clusters_ever()?);
    cluster.start_writing();
    recorded(&cluster, "at birth")?;

    let past = cluster.bucket_as_it_is(5)?;
    for fate in [
        Fate::Late(Duration::from_secs(1)),
        Fate::Unheard,
        Fate::Halved,
        Fate::Unanswered,
        Fate::Refused(500),
        Fate::Refused(503),
        Fate::Refused(403),
        Fate::Refused(412),
        Fate::Cut(7),
        Fate::Elsewhere(past.address()),
    ] {
        spoil(&mut cluster, std::slice::from_ref(&fate))?;
        cluster.lasts(WEATHER);
        cluster.serves(&format!("with {fate:?}"))?;
        cluster.line()?.judge(|_| Fate::Pass);
        recorded(&cluster, &format!("after {fate:?}"))?;
    }
    two_leaders_record(&mut cluster)?;
    ensure!(cluster.voters()? == born && cluster.lineage()?["epoch"] == 1, "the line has cost a member");

    let (safe, before) = (cluster.last_write(), cluster.newest());
    cluster.lasts(Duration::from_secs(2));
    for n in cluster.all() {
        cluster.power_off(n)?;
        cluster.wipe(n)?;
    }
    hide(&mut cluster, empty.address())?;
    cluster.start_all()?;
    cluster.is_whole_without(&born, "after all machines were lost")?;
    let lost = cluster.lost()?;
    ensure!(lost.iter().all(|write| *write > safe), "lost {lost:?}, and {safe} was acknowledged two seconds before");
    ensure!(cluster.header()?.1 > before, "S9");
    cluster.passed(&gate().allow("SnapshotUnreadable", "some look while the past is shown"))
}
