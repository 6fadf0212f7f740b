//! T4: RPO when all machines and disks fail at a random time.

use crate::data::{self, next_random};
use crate::machines::Binaries;
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::wait::{sleep, until};
use anyhow::{Result, ensure};
use e2d_testkit::{Ack, lost_writes};
use std::time::{Duration, Instant};

/// Default number of crashes with a directory store, and with an S3 store.
const CRASHES: (usize, usize) = (160, 40);
/// Number of runs that pause the cluster first.
const PAUSES: usize = 10;
/// Number of crashes after which the cluster is replaced by a newly bootstrapped one.
const CRASHES_PER_CLUSTER: usize = 20;
/// Maximum RPO at p99, in seconds.
const GOAL: f64 = 2.0;
const WRITE_INTERVAL: Duration = Duration::from_millis(10);
/// The crash happens at a random time in this window, which is three times the default delta interval.
const CRASH_WINDOW: Duration = Duration::from_secs(3);
/// Prefix of the keys that all runs write.
const KEY_PREFIX: &str = "bench/lives/";

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "RPO: a client writes every {} ms. At a random time within {} s all machines and disks fail, and \
        empty machines restore from the backup store. The loss is the time between the last restored \
        write and the last acknowledged one. Each run starts once the first snapshot is verified, a few \
        seconds after bootstrap; until then there is no backup. The pause case runs `e2d pause --yes` \
        first, and `e2d resume` on the empty machines.",
        WRITE_INTERVAL.as_millis(),
        CRASH_WINDOW.as_secs()
    );
    record.goal = "≤ 2 s of writes at p99 of 200 crashes; 0 after a pause".into();
    record.data_set = "three nodes, initially empty".into();
    record.checked =
        "restored writes have no gaps, data from earlier runs is intact, and the revision never decreases".into();
    let crashes = run.runs.map_or(CRASHES, |runs| (runs, runs.div_ceil(4)));
    let mut all = Series::new("lost, all crashes", "s");
    for (store, count, name) in
        [(Store::Directory, crashes.0, "directory store"), (Store::Bucket, crashes.1, "S3 store")]
    {
        let mut series = Series::new(&format!("lost, {name}"), "s");
        run_cycles(run, &run.binaries, store, count, Shutdown::Crash, &mut series).await?;
        all.samples.extend(series.samples.iter().cloned());
        record.series.push(series);
    }
    let mut paused = Series::new("lost after a pause", "s");
    run_cycles(
        run,
        &run.binaries,
        Store::Directory,
        run.runs.unwrap_or(PAUSES).min(PAUSES),
        Shutdown::Pause,
        &mut paused,
    )
    .await?;
    record.verdicts = vec![
        Verdict::at_most(&format!("{} crashes: p99 ≤ 2 s", all.samples.len()), all.p99(), GOAL, "s"),
        Verdict::at_most("after a pause: nothing", paused.worst(), 0.0, "s"),
    ];
    record.series.push(paused);
    Ok(())
}

/// Whether the cluster is paused before its machines are powered off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shutdown {
    Crash,
    Pause,
}

/// Destroys and restores clusters `count` times, and adds the seconds of writes lost each time to `series`.
pub(crate) async fn run_cycles(
    run: &Run,
    binaries: &Binaries,
    store: Store,
    count: usize,
    shutdown: Shutdown,
    series: &mut Series,
) -> Result<()> {
    let mut state = count as u64;
    while series.samples.len() < count {
        let mut cluster = Supervised::new(&run.network, binaries, store, &[])?;
        cluster.start_all()?;
        cluster.wait_healthy(&cluster.members()).await?;
        let mut kept = 0;
        for _ in 0..CRASHES_PER_CLUSTER.min(count - series.samples.len()) {
            let turn = series.samples.len() + 1;
            let moment = CRASH_WINDOW.mul_f64(next_random(&mut state) as f64 / u64::MAX as f64);
            let lost = run_cycle(&mut cluster, turn, moment, shutdown, &mut kept).await?;
            series.add(lost, "");
            run.log(&format!("{turn}/{count}: {}: {lost:.3} s", series.name));
        }
        cluster.mark_passed()?;
    }
    Ok(())
}

/// Writes, destroys the cluster and restores it. Returns the seconds of writes lost. `kept` counts the surviving writes
/// of earlier cycles.
async fn run_cycle(
    cluster: &mut Supervised<'_>,
    turn: usize,
    moment: Duration,
    shutdown: Shutdown,
    kept: &mut u64,
) -> Result<f64> {
    let members = cluster.members();
    let address = cluster.machines.address(members[turn % members.len()]);
    let prefix = format!("{KEY_PREFIX}{turn:04}/");
    let start_revision = member::client(&address).await?.status().await?.revision.0;
    let writer = member::start_writer(&address, WRITE_INTERVAL, member::numbered(prefix.clone())).await?;
    cluster.wait_backed_up(start_revision + 1).await?;
    sleep(moment).await?;
    if shutdown == Shutdown::Pause {
        cluster.run_e2d(members[0], &["pause", "--yes"]).await?;
    }
    let crashed_at = cluster.machines.power_off_all(&members)?;
    let acks = writer.finish()?;
    members.iter().try_for_each(|n| cluster.machines.wipe(*n))?;
    cluster.start_all()?;
    if shutdown == Shutdown::Pause {
        until("a node to accept the resume request", async || {
            cluster.run_e2d(members[0], &["resume", "--no-wait"]).await
        })
        .await?;
    }
    let after = cluster.wait_healthy(&members).await?;
    ensure!(acks.iter().all(|ack| ack.revision < after.revision), "the revision went back to {}", after.revision);
    let restored = member::keys(&address, &prefix).await?;
    *kept += restored.len() as u64;
    let all = data::count(&member::client(&address).await?, KEY_PREFIX).await?;
    ensure!(all == *kept, "{all} writes of all cycles are present, expected {kept}");
    seconds_lost(&acks, &lost_writes(&acks, &prefix, restored), crashed_at)
}

/// Returns the seconds of acknowledged writes that the restore lost. `acks` and its subset `lost` must be sorted by
/// revision.
pub(crate) fn seconds_lost(acks: &[Ack], lost: &[Ack], crashed_at: Instant) -> Result<f64> {
    let Some(first_lost) = lost.first() else { return Ok(0.0) };
    // This is 0 if the crash came right after the epoch's first snapshot, which predates these writes.
    let kept = acks.len() - lost.len();
    ensure!(*first_lost == acks[kept], "write {} is missing, but a later one is present", first_lost.number);
    // An acknowledgement in flight may arrive shortly after the crash.
    let end = acks.iter().map(|ack| ack.at).max().unwrap_or(crashed_at).min(crashed_at);
    let since = kept.checked_sub(1).map_or(first_lost.sent_at, |newest| acks[newest].at);
    Ok(seconds_between(since, end))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loss_is_measured_from_the_last_restored_write() {
        let begun = Instant::now();
        let at = |ms| begun + Duration::from_millis(ms);
        let ack = |number| Ack { number, revision: number.cast_signed(), sent_at: begun, at: at(number * 100) };
        let acks: Vec<Ack> = (1..=10).map(ack).collect();
        let lost = |restored: &[u64], crashed_at| {
            let keys = restored.iter().map(|number| e2d_testkit::write_key("", *number));
            seconds_lost(&acks, &lost_writes(&acks, "", keys), at(crashed_at))
        };
        assert_eq!(lost(&[1, 2, 3, 4, 5, 6, 7], 5000).unwrap().to_string(), "0.3");
        assert_eq!(lost(&[1, 2, 3, 4, 5, 6, 7], 900).unwrap().to_string(), "0.2");
        assert_eq!(lost(&(1..=10).collect::<Vec<_>>(), 5000).unwrap().to_string(), "0");
        assert!(lost(&[1, 2, 4], 5000).unwrap_err().to_string().contains("write 3 is missing"));
        assert_eq!(lost(&[], 5000).unwrap().to_string(), "1");
    }
}
