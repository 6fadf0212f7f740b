//! T1: time from starting three empty nodes to the first write.

use crate::machines::MEMBERS;
use crate::member;
use crate::plain::Plain;
use crate::record::{Record, Series, Verdict, format_number};
use crate::run::{Run, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::timeline;
use crate::wait::until;
use anyhow::{Result, ensure};
use std::time::Instant;

/// Default number of runs per cluster kind.
const RUNS: usize = 12;
/// Maximum time that e2d may add to the baseline, in seconds.
const GOAL_OVERHEAD: f64 = 0.5;

/// The kind of cluster to bootstrap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Plain,
    Supervised(Store),
}

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "Bootstrap: time from starting three nodes with empty disks to the first acknowledged write, \
        retried continuously on all three. Runs alternate between e2d with a directory store, e2d \
        without a store, and plain etcd with a static member list."
        .into();
    record.goal = "≤ baseline + 0.5 s".into();
    record.data_set = "empty".into();
    record.checked = "one cluster with three voters and one leader; the write is readable on every member".into();
    let runs = run.runs.unwrap_or(RUNS);
    let mut baseline = Series::new("plain etcd, static (baseline)", "s");
    let mut with_store = Series::new("e2d, directory store", "s");
    let mut without_store = Series::new("e2d, no store", "s");
    let mut kinds = [Kind::Plain, Kind::Supervised(Store::Directory), Kind::Supervised(Store::Disabled)];
    for turn in 1..=runs {
        for kind in kinds {
            let (took, log_lines) = run_once(run, kind).await?;
            let series = match kind {
                Kind::Plain => &mut baseline,
                Kind::Supervised(Store::Directory) => &mut with_store,
                Kind::Supervised(_) => &mut without_store,
            };
            series.add(took, "");
            if kind == Kind::Supervised(Store::Directory) && series.newest_is_largest() {
                record.timeline = log_lines;
            }
        }
        kinds.rotate_left(1);
        run.log(&format!(
            "{turn}/{runs}: baseline {:.3} s, e2d {:.3} s, without a store {:.3} s",
            baseline.latest(),
            with_store.latest(),
            without_store.latest()
        ));
    }
    for series in [&with_store, &without_store] {
        record.verdicts.push(compare_with_baseline(&baseline, series));
    }
    record.series = vec![baseline, with_store, without_store];
    Ok(())
}

/// Compares the median with the baseline's.
fn compare_with_baseline(baseline: &Series, series: &Series) -> Verdict {
    let added = series.median().zip(baseline.median()).map(|(own, baseline)| own - baseline);
    let mut verdict =
        Verdict::at_most(&format!("{}: median ≤ baseline + 0.5 s", series.name), added, GOAL_OVERHEAD, "s");
    if let (Some(added), Some(own), Some(baseline)) = (added, series.p95(), baseline.p95()) {
        verdict.measured = format!(
            "baseline {} {} s (p95: {} s)",
            sign(added),
            format_number(added.abs()),
            format_number(own - baseline)
        );
    }
    verdict
}

fn sign(value: f64) -> char {
    if value < 0.0 { '−' } else { '+' }
}

async fn run_once(run: &Run, kind: Kind) -> Result<(f64, Vec<String>)> {
    let clock = jiff::Timestamp::now();
    let start;
    let at;
    let mut log_lines = Vec::new();
    match kind {
        Kind::Plain => {
            let mut plain = Plain::new(&run.network, &run.binaries)?;
            let addresses = plain.machines.addresses(&MEMBERS);
            start = Instant::now();
            plain.start_all()?;
            at = member::first_write(&addresses).await?;
            plain.wait_healthy().await?;
            check_first_write(&addresses).await?;
            plain.machines.mark_passed();
        }
        Kind::Supervised(store) => {
            let mut cluster = Supervised::new(&run.network, &run.binaries, store, &[])?;
            let addresses = cluster.machines.addresses(&MEMBERS);
            start = Instant::now();
            cluster.start_all()?;
            at = member::first_write(&addresses).await?;
            cluster.wait_healthy(&MEMBERS).await?;
            check_first_write(&addresses).await?;
            log_lines = timeline::since(&cluster.machines, clock);
            cluster.machines.mark_passed();
        }
    }
    Ok((seconds_between(start, at), log_lines))
}

/// Checks that the first write is readable on every member.
async fn check_first_write(addresses: &[String]) -> Result<()> {
    for address in addresses {
        let client = member::client(address).await?;
        until("the first write to be read", async || {
            let answer = client.raw().get("bench/first", None).await?;
            ensure!(answer.kvs().len() == 1, "the first write is missing on {address}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}
