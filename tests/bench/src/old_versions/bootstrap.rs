//! Counts the requests that a node waits for before it serves from a new store.

use super::{Bucket, LATENCY};
use crate::machines::Binaries;
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds_between};
use anyhow::Result;
use e2d_testkit::ProxyAction;
use std::sync::mpsc;
use std::time::Instant;

const RUNS: usize = 5;
const GOAL_FURTHER_REQUESTS: f64 = 2.0;

pub(super) async fn measure(run: &Run, bucket: &Bucket, previous: &Binaries, record: &mut Record) -> Result<()> {
    let builds = [previous, &run.binaries];
    let pair = |name: &str, unit| {
        ["previous release", "this build"].map(|build| Series::new(&format!("bootstrap, {name}: {build}"), unit))
    };
    let (mut chains, mut times) = (pair("requests in sequence", "requests"), pair("time to the first write", "s"));

    for turn in 0..run.runs.unwrap_or(RUNS) {
        for build in [turn % 2, 1 - turn % 2] {
            let (chain, seconds) = bootstrap(run, bucket, builds[build], &format!("new-{turn}-{build}")).await?;
            chains[build].add(f64::from(chain), "");
            times[build].add(seconds, "");
        }
    }

    let further = chains[1].median().zip(chains[0].median()).map(|(current, previous)| current - previous);
    let goal = format!("bootstrap: ≤ {GOAL_FURTHER_REQUESTS} more requests in sequence than the previous release");
    record.verdicts.push(Verdict::at_most(&goal, further, GOAL_FURTHER_REQUESTS, "requests"));
    record.series.extend(chains.into_iter().chain(times));
    Ok(())
}

/// Returns the longest chain of requests before the first write, and the seconds until then.
async fn bootstrap(run: &Run, bucket: &Bucket, binaries: &Binaries, prefix: &str) -> Result<(u32, f64)> {
    let (sender, arrivals) = mpsc::channel();
    bucket.proxy.set_handler(move |_| {
        let _ = sender.send(Instant::now());
        ProxyAction::Delay(LATENCY)
    });

    let mut cluster = bucket.machine(run, binaries, prefix)?;
    let start = Instant::now();
    cluster.start_all()?;
    let written_at = member::first_write(&cluster.machines.addresses(&[1])).await?;
    cluster.mark_passed()?;

    let before_write = arrivals.try_iter().filter(|arrived_at| *arrived_at < written_at);
    Ok((longest_chain(before_write), seconds_between(start, written_at)))
}

/// A request can have waited for another only if it arrived after that one's delay.
fn longest_chain(arrivals: impl Iterator<Item = Instant>) -> u32 {
    let (mut length, mut answered_at) = (0, None);
    for arrived_at in arrivals {
        if Some(arrived_at) >= answered_at {
            length += 1;
            answered_at = Some(arrived_at + LATENCY);
        }
    }
    length
}
