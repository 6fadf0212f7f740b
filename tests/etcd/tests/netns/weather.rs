//! Backups over an unreliable connection to S3, and from deposed leaders.

use crate::gate;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Fate, Hold, wait_for};
use e2d_tests_etcd::{Cluster, PATIENCE, Setup, Store};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How long each kind of weather lasts: several archives and segments.
const WEATHER: Duration = Duration::from_secs(3);
/// How many reads show an empty bucket at first: a second of all machines, or more.
const STALE_READS: usize = 60;

/// Two of three requests have this fate, in no step with those who ask.
fn spoil(cluster: &mut Cluster, fates: &[Fate]) -> Result<()> {
    let (asked, fates) = (AtomicUsize::new(0), fates.to_vec());
    cluster.line()?.judge(move |request| {
        let asked = asked.fetch_add(1, Ordering::Relaxed);
        let draw = asked.wrapping_mul(0x9e37_79b9) >> 8;
        match &fates[asked % fates.len()] {
            _ if draw.is_multiple_of(3) => Fate::Pass,
            // What is written is written: no store takes it and has it no more.
            Fate::Elsewhere(_) if request.method() != "GET" => Fate::Pass,
            fate => fate.clone(),
        }
    });
    Ok(())
}

/// The answer to the first write of the lineage is lost, and for a while all who look are shown an empty bucket.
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

/// Waits until all is recorded that was acknowledged until now.
fn recorded(cluster: &Cluster, what: &str) -> Result<()> {
    let newest = cluster.newest();
    wait_for(PATIENCE, &format!("revision {newest} to be recorded {what}"), || -> Result<()> {
        let recorded = cluster.recorded()?;
        ensure!(recorded >= newest, "{recorded} is the last");
        Ok(())
    })
}

/// The leader freezes with changes on their way to the bucket. Another one records them too, and goes on; then the first thaws, believes that it leads, and what
/// it had sent arrives.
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

/// S1 S2 S3 S15 S17 T4: three machines whose clocks differ by two days write backups on a line that is slow, cut off before, in the middle of and after requests, refuses for no reason,
/// gives half of an answer, or shows what was there a while ago. Nobody founds a second cluster, nobody serves less, the record goes on by itself after each, and
/// when all machines are lost, nothing is that was acknowledged two seconds before.
#[test]
fn a_bad_line_to_the_bucket_loses_nothing() -> Result<()> {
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
