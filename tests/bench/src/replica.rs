//! T15: the lag and the cost of a backup replica.

use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, SETTLE_TIME, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::wait::{sleep, with_timeout};
use anyhow::{Context, Result};
use e2d_backup::delta;
use e2d_backup::store::{DirectoryStore, RootPolicy};
use e2d_testkit::ProxyAction;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

const RUNS: usize = 5;
/// Two of the replica's default intervals.
const WINDOW: Duration = Duration::from_mins(1);
const WRITE_INTERVAL: Duration = Duration::from_millis(5);
const POLL_INTERVAL: Duration = Duration::from_millis(250);
pub(crate) const HOURS_PER_MONTH: f64 = 720.0;
/// S3's prices per request, in units of $0.0000001.
pub(crate) const WRITE_PRICE: u64 = 50;
pub(crate) const READ_PRICE: u64 = 4;

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what =
        "Replica: runs alternate between three nodes with and without a replica, at default settings and 200 \
        small writes a second for a minute. Both buckets are on versitygw. A write's lag ends when the replica's \
        bucket has its delta. The cost is that of the additional requests to both buckets at S3's prices, \
        extrapolated to 30 days. It counts the requests for a snapshot every 15 minutes, as an upper bound for the \
        hourly snapshot and the comparisons in between."
            .into();
    record.goal = "lag p99 ≤ 60 s; ≤ $2 a month in requests; put p99 ≤ 1.1 × without a replica".into();
    record.data_set = "three nodes, initially empty".into();
    record.checked = "the replica's deltas reach the last acknowledged revision".into();
    let [mut without, mut with] = ["no replica (baseline)", "replica"].map(|name| Samples {
        latency: Series::new(&format!("{name}: put p99"), "ms"),
        cost: Series::new(&format!("{name}: requests, except uploads to the primary"), "$ a month"),
    });
    let mut lag = Series::new("replica: lag p99", "s");
    for _ in 0..run.runs.unwrap_or(RUNS) {
        Box::pin(run_once(run, &mut without, None)).await?;
        Box::pin(run_once(run, &mut with, Some(&mut lag))).await?;
    }
    let cost = with.cost.median().zip(without.cost.median()).map(|(with, without)| with - without);
    record.verdicts = vec![
        Verdict::at_most("lag p99 ≤ 60 s", lag.worst(), 60.0, "s"),
        Verdict::at_most("requests ≤ $2 a month", cost, 2.0, "$"),
        Verdict::at_most("put p99 ≤ 1.1 × without a replica", with.latency.ratio_to(&without.latency), 1.1, "×"),
    ];
    record.series = vec![lag, without.latency, with.latency, without.cost, with.cost];
    Ok(())
}

struct Samples {
    latency: Series,
    cost: Series,
}

/// The cluster has a replica if `lag` is given.
async fn run_once(run: &Run, samples: &mut Samples, lag: Option<&mut Series>) -> Result<()> {
    let option = lag.is_some().then_some("--snapshot-replica-url=s3://replica/");
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Bucket, option.as_slice())?;
    let bucket = cluster.machines.dir().join("replica");
    fs_err::create_dir(&bucket)?;
    let (proxy, spent) = (cluster.proxy_s3()?, Arc::new(AtomicU64::new(0)));
    let meter = spent.clone();
    proxy.set_handler(move |request| {
        let is_listing = request.uri().query().is_some_and(|query| query.contains("list-type"));
        if request.method().is_safe() {
            meter.fetch_add(if is_listing { WRITE_PRICE } else { READ_PRICE }, Relaxed);
        } else if request.uri().path().starts_with("/replica") {
            meter.fetch_add(WRITE_PRICE, Relaxed);
        }
        ProxyAction::Pass
    });
    let take_dollars = || spent.swap(0, Relaxed) as f64 / 1e7;
    cluster.start_all()?;
    let healthy = cluster.wait_healthy(&cluster.members()).await?;
    cluster.wait_backed_up(healthy.revision).await?;
    sleep(SETTLE_TIME).await?;

    take_dollars();
    let address = cluster.machines.address(healthy.leader);
    let writer = member::start_writer(&address, WRITE_INTERVAL, member::numbered("bench/put/".into())).await?;
    let (store, start, mut seen) = (DirectoryStore::new(bucket, RootPolicy::MustExist), Instant::now(), Vec::new());
    let mut poll = async || {
        sleep(POLL_INTERVAL).await?;
        let revision = delta::all_deltas(&store).await?.last().map_or(0, |name| name.last.0);
        seen.push((revision, Instant::now()));
        anyhow::Ok(revision)
    };
    while start.elapsed() < WINDOW {
        poll().await?;
    }
    let (acks, per_hour) = (writer.finish()?, take_dollars() * 3600.0 / WINDOW.as_secs_f64());
    let p99 = |values: &mut dyn Iterator<Item = f64>| {
        let mut series = Series::new("", "");
        values.for_each(|value| series.add(value, ""));
        series.p99().context("nothing was written")
    };
    samples.latency.add(p99(&mut acks.iter().map(|ack| seconds_between(ack.sent_at, ack.at) * 1000.0))?, "");
    if let Some(lag) = lag {
        let last = acks.last().context("nothing was written")?.revision;
        let caught_up = async {
            while poll().await? < last {}
            Ok(())
        };
        with_timeout("the replica", caught_up).await?;
        let copied_at = |revision| seen[seen.partition_point(|(seen, _)| *seen < revision)].1;
        lag.add(p99(&mut acks.iter().map(|ack| seconds_between(ack.at, copied_at(ack.revision))))?, "");
    }
    take_dollars();
    cluster.run_e2d(healthy.leader, &["snapshot", "save"]).await?;
    sleep(SETTLE_TIME / 2).await?;
    samples.cost.add((per_hour + 4.0 * take_dollars()) * HOURS_PER_MONTH, "");
    run.log(&format!("{}: {:.2} ms; ${:.2}", samples.latency.name, samples.latency.latest(), samples.cost.latest()));
    cluster.mark_passed()
}
