//! T4: RPO when all machines and disks fail at a random time.

use crate::data::{self, noise};
use crate::member;
use crate::patience::{rest, until};
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds};
use crate::supervised::{Store, Supervised};
use crate::writer::{Ack, Writer, numbered};
use anyhow::{Result, bail, ensure};
use etcd_client::GetOptions;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// Default number of crashes with a directory store, and with an S3 store.
const DEATHS: (usize, usize) = (160, 40);
/// Number of runs that pause the cluster first.
const PAUSES: usize = 10;
/// Number of crashes after which the cluster is replaced by a newly bootstrapped one.
const LIVES: usize = 20;
/// Maximum RPO at p99, in seconds.
const GOAL: f64 = 2.0;
const EVERY: Duration = Duration::from_millis(10);
/// The crash happens at a random time in this window, which is three times the default delta interval.
const WITHIN: Duration = Duration::from_secs(3);
/// Prefix of the keys that all runs write.
const FOLDER: &str = "bench/lives/";

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "RPO: a client writes every {} ms. At a random time within {} s all machines and disks fail, and \
        empty machines restore from the backup store. The loss is the time between the last restored \
        write and the last acknowledged one. Each run starts once the first snapshot is verified, a few \
        seconds after bootstrap; until then there is no backup. The pause case runs `e2d pause --yes` \
        first, and `e2d resume` on the empty machines.",
        EVERY.as_millis(),
        WITHIN.as_secs()
    );
    record.goal = "≤ 2 s of writes at p99 of 200 deaths; 0 after a pause".into();
    record.data_set = "three nodes, initially empty".into();
    record.checked =
        "restored writes have no gaps, data from earlier runs is intact, and the revision never decreases".into();
    let deaths = run.runs.map_or(DEATHS, |runs| (runs, runs.div_ceil(4)));
    let mut all = Series::new("lost, all deaths", "s");
    for (store, count, name) in [(Store::Folder, deaths.0, "a folder"), (Store::Bucket, deaths.1, "a bucket")] {
        let mut series = Series::new(&format!("lost, store in {name}"), "s");
        lives(run, store, count, End::Death, &mut series).await?;
        all.samples.extend(series.samples.iter().cloned());
        record.series.push(series);
    }
    let mut paused = Series::new("lost after a pause", "s");
    lives(run, Store::Folder, run.runs.unwrap_or(PAUSES).min(PAUSES), End::Pause, &mut paused).await?;
    record.verdicts = vec![
        Verdict::at_most(&format!("{} deaths: p99 ≤ 2 s", all.samples.len()), all.p99(), GOAL, "s"),
        Verdict::at_most("after a pause: nothing", paused.worst(), 0.0, "s"),
    ];
    record.series.push(paused);
    Ok(())
}

/// Whether the cluster is paused before its machines are powered off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Death,
    Pause,
}

/// Destroys and restores clusters `count` times, and adds the seconds of writes lost each time to `series`.
async fn lives(run: &Run, store: Store, count: usize, end: End, series: &mut Series) -> Result<()> {
    let mut state = count as u64;
    while series.samples.len() < count {
        let mut cluster = Supervised::new(&run.network, &run.programs, store, &[])?;
        cluster.start_all()?;
        cluster.whole(&cluster.seats()).await?;
        let mut kept = 0;
        for _ in 0..LIVES.min(count - series.samples.len()) {
            let turn = series.samples.len() + 1;
            let moment = WITHIN.mul_f64(noise(&mut state) as f64 / u64::MAX as f64);
            let lost = live(&mut cluster, turn, moment, end, &mut kept).await?;
            series.add(lost, "");
            run.say(&format!("{turn}/{count}: {}: {lost:.3} s", series.name));
        }
        cluster.well()?;
    }
    Ok(())
}

/// Writes, destroys the cluster and restores it. Returns the seconds of writes lost. `kept` counts the surviving writes
/// of earlier cycles.
async fn live(cluster: &mut Supervised<'_>, turn: usize, moment: Duration, end: End, kept: &mut u64) -> Result<f64> {
    let seats = cluster.seats();
    let through = cluster.machines.address(seats[turn % seats.len()]);
    let prefix = format!("{FOLDER}{turn:04}/");
    let born = member::client(&through).await?.status().await?.revision.0;
    let writer = Writer::start(&through, EVERY, numbered(prefix.clone())).await?;
    cluster.recorded(born + 1).await?;
    rest(moment).await?;
    if end == End::Pause {
        cluster.verb(seats[0], &["pause", "--yes"]).await?;
    }
    let died = cluster.machines.power_off_all(&seats)?;
    let acks = writer.finish().await?;
    seats.iter().try_for_each(|n| cluster.machines.wipe(*n))?;
    cluster.start_all()?;
    if end == End::Pause {
        until("somebody to take the order", async || cluster.verb(seats[0], &["resume", "--no-wait"]).await).await?;
    }
    let after = cluster.whole(&seats).await?;
    ensure!(acks.iter().all(|ack| ack.revision < after.revision), "the revision went back to {}", after.revision);
    let client = member::client(&through).await?;
    let keys = GetOptions::new().with_prefix().with_keys_only();
    let there = client.raw().get(prefix.clone(), Some(keys)).await?;
    let number = |key: &[u8]| std::str::from_utf8(key).ok()?.strip_prefix(&prefix)?.parse().ok();
    let there: BTreeSet<u64> = there.kvs().iter().filter_map(|found| number(found.key())).collect();
    *kept += there.len() as u64;
    let all = data::count(&client, FOLDER).await?;
    ensure!(all == *kept, "{all} writes of all lives are there, and {kept} were");
    lost(&acks, &there, died)
}

/// Returns the seconds of acknowledged writes that the restore lost. `acks` must be sorted by revision.
fn lost(acks: &[Ack], there: &BTreeSet<u64>, died: Instant) -> Result<f64> {
    let Some(first) = acks.first() else { return Ok(0.0) };
    // This is 0 if the crash came right after the epoch's first snapshot, which predates these writes.
    let kept = acks.iter().rposition(|ack| there.contains(&ack.number)).map_or(0, |newest| newest + 1);
    if let Some(missing) = acks[..kept].iter().find(|ack| !there.contains(&ack.number)) {
        bail!("write {} is missing, and a later one is there", missing.number);
    }
    // An acknowledgement in flight may arrive shortly after the crash.
    let last = acks.iter().map(|ack| ack.at).max().unwrap_or(died).min(died);
    let since = kept.checked_sub(1).map_or(first.begun, |newest| acks[newest].at);
    Ok(if kept == acks.len() { 0.0 } else { seconds(since, last) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loss_is_measured_from_the_last_restored_write() {
        let begun = Instant::now();
        let at = |ms| begun + Duration::from_millis(ms);
        let ack = |number| Ack { number, revision: number.cast_signed(), begun, at: at(number * 100) };
        let acks: Vec<Ack> = (1..=10).map(ack).collect();
        let lost = |there: &[u64], died| lost(&acks, &there.iter().copied().collect(), at(died));
        assert_eq!(lost(&[1, 2, 3, 4, 5, 6, 7], 5000).unwrap().to_string(), "0.3");
        assert_eq!(lost(&[1, 2, 3, 4, 5, 6, 7], 900).unwrap().to_string(), "0.2");
        assert_eq!(lost(&(1..=10).collect::<Vec<_>>(), 5000).unwrap().to_string(), "0");
        assert!(lost(&[1, 2, 4], 5000).unwrap_err().to_string().contains("write 3 is missing"));
        assert_eq!(lost(&[], 5000).unwrap().to_string(), "1");
    }
}
