//! T5: the cost of a snapshot, and its effect on client latency.

use crate::data::{self, Data};
use crate::machines::Programs;
use crate::member;
use crate::patience::{patiently, rest, settle, typed, until};
use crate::record::{Record, Series, Verdict, figures};
use crate::run::{Run, SETTLED};
use crate::supervised::{Store, Supervised};
use crate::usage;
use crate::writer::{Writer, numbered};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d::admin::v1::{SaveSnapshotReply, SaveSnapshotRequest};
use e2d_etcd::durable::size_bytes;
use std::time::{Duration, Instant};

/// Default number of runs per database size.
const RUNS: usize = 7;
/// Database sizes in MB.
const SIZES: [u64; 2] = [256, 1000];
/// Maximum ratio of e2d's wall and CPU time to the baseline's.
const GOAL_COST: f64 = 1.1;
/// Maximum resident memory of e2d, in MB (10^6 bytes).
const GOAL_MEMORY_MB: f64 = 64.0;
/// Maximum ratio of put p99 during a snapshot to put p99 without one.
const GOAL_WRITES: f64 = 1.5;
/// Interval between writes while put latency is measured.
const EVERY: Duration = Duration::from_millis(5);
/// Interval between writes while the hourly upload volume is measured.
const EVERY_OF_AN_HOUR: Duration = Duration::from_millis(10);
/// Length of the sample from which the hourly upload volume is extrapolated.
const PART_OF_AN_HOUR: Duration = Duration::from_mins(1);

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "Snapshot: three nodes with a directory store; the leader takes it, and {} small writes a second. Runs alternate \
        between etcdctl snapshot save followed by zstd -1, and `e2d snapshot save` until the upload \
        completes. Read-back verification, which only e2d does, is listed separately. CPU time excludes \
        etcd. Put p99 covers the snapshot, or the {} s before it. The hourly upload is one snapshot plus \
        the deltas of 100 writes of 5 kB a second, extrapolated from {} s.",
        1000 / EVERY.as_millis(),
        SETTLED.as_secs(),
        PART_OF_AN_HOUR.as_secs()
    );
    record.goal = "≤ 1.1 × by hand in wall and CPU time; ≤ 64 MB at any size; put p99 during a snapshot ≤ 1.5 ×".into();
    record.data_set = format!("{} MB and {} MB of {}", SIZES[0], SIZES[1], data::ABOUT);
    record.checked = "the snapshot is read back and contains all earlier keys and revisions".into();
    for megabytes in SIZES {
        Box::pin(size(run, record, megabytes)).await?;
    }
    Ok(())
}

/// Samples for one method of taking a snapshot.
struct Way {
    wall: Series,
    processor: Series,
    writes: Series,
}

impl Way {
    fn new(name: &str) -> Self {
        let series = |what: &str, unit| Series::new(&format!("{name}: {what}"), unit);
        Self { wall: series("wall", "s"), processor: series("CPU", "s"), writes: series("put p99", "ms") }
    }

    fn add(&mut self, cost: Cost) {
        self.wall.add(cost.wall, "");
        self.processor.add(cost.processor, "");
    }
}

/// Wall and CPU time, in seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cost {
    pub(crate) wall: f64,
    processor: f64,
}

async fn size(run: &Run, record: &mut Record, megabytes: u64) -> Result<()> {
    let runs = run.runs.unwrap_or(RUNS);
    let mut cluster = Supervised::new(&run.network, &run.programs, Store::Folder, &["--drill-interval", "0"])?;
    cluster.start_all()?;
    let leader = cluster.whole(&cluster.seats()).await?.leader;
    let data = Data::write(&cluster.machines.address(leader), megabytes).await?;
    run.say(&format!("{megabytes} MB are there"));
    let mut by_hand = Way::new(&format!("by hand, {megabytes} MB (baseline)"));
    let mut own = Way::new(&format!("e2d, {megabytes} MB"));
    let mut verified = Way::new(&format!("e2d with read-back, {megabytes} MB"));
    let mut quiet = Series::new(&format!("no backup, {megabytes} MB: put p99"), "ms");
    let mut memory = Series::new(&format!("e2d, {megabytes} MB: peak resident memory"), "MB");
    let mut stored_bytes = 0;
    for turn in 1..=runs {
        settle().await?;
        let leader = cluster.whole(&cluster.seats()).await?.leader;
        let address = cluster.machines.address(leader);
        quiet.add(under_writes(&address, rest(SETTLED)).await?.1, "");
        for is_ours in [turn % 2 == 0, turn % 2 != 0] {
            settle().await?;
            if is_ours {
                let (taken, writes) = under_writes(&address, Box::pin(archive(&mut cluster, leader, data))).await?;
                own.add(taken.stored);
                own.writes.add(writes, "");
                verified.add(taken.verified);
                memory.add(taken.peak_mb, format!("{} MB before", figures(taken.before_mb)));
                stored_bytes = taken.reply.stored_bytes;
            } else {
                let (cost, writes) = under_writes(&address, type_it(&cluster, leader, &run.programs)).await?;
                by_hand.add(cost);
                by_hand.writes.add(writes, "");
            }
        }
        let last = |series: &Series| series.samples.last().map_or(0.0, |sample| sample.value);
        run.say(&format!(
            "{turn}/{runs}: {megabytes} MB: by hand {:.2} s, {:.2} s of the processor; e2d {:.2} s, {:.2} s; read back {:.2} s, \
             {:.2} s; {:.1} MB",
            last(&by_hand.wall),
            last(&by_hand.processor),
            last(&own.wall),
            last(&own.processor),
            last(&verified.wall),
            last(&verified.processor),
            last(&memory)
        ));
    }
    let times = |one: &Series, other: &Series| Some(one.median()? / other.median()?);
    let mut verdict = |what: &str, measured, bound, unit| {
        record.verdicts.push(Verdict::at_most(&format!("{megabytes} MB: {what}"), measured, bound, unit));
    };
    verdict("wall ≤ 1.1 × by hand", times(&own.wall, &by_hand.wall), GOAL_COST, "×");
    verdict("CPU ≤ 1.1 × by hand", times(&own.processor, &by_hand.processor), GOAL_COST, "×");
    verdict("memory ≤ 64 MB", memory.worst(), GOAL_MEMORY_MB, "MB");
    verdict("put p99 ≤ 1.5 × without a backup", times(&own.writes, &quiet), GOAL_WRITES, "×");
    record.series.extend([by_hand.wall, own.wall, verified.wall, by_hand.processor, own.processor, verified.processor]);
    record.series.extend([memory, quiet, own.writes, by_hand.writes]);
    if megabytes == SIZES[1] {
        let span = run.runs.map_or(PART_OF_AN_HOUR, |runs| (PART_OF_AN_HOUR / 6 * runs as u32).min(PART_OF_AN_HOUR));
        record.series.push(hour(&cluster, data, stored_bytes, span).await?);
    }
    cluster.well()
}

/// Runs `work` under write load. Returns its result and the p99 put latency in milliseconds.
async fn under_writes<T>(address: &str, work: impl Future<Output = Result<T>>) -> Result<(T, f64)> {
    let writer = Writer::start(address, EVERY, numbered("bench/put/".into())).await?;
    let done = work.await?;
    let mut times = Series::new("", "ms");
    writer.finish().await?.iter().for_each(|ack| times.add(ack.took_ms(), ""));
    Ok((done, times.p99().context("nothing was written meanwhile")?))
}

pub(crate) struct Taken {
    /// Cost until the snapshot was in the store.
    stored: Cost,
    /// Cost until the snapshot was also verified.
    pub(crate) verified: Cost,
    before_mb: f64,
    pub(crate) peak_mb: f64,
    reply: SaveSnapshotReply,
}

/// Takes a snapshot on machine `n`, which must be the leader.
pub(crate) async fn archive(cluster: &mut Supervised<'_>, n: u8, data: Data) -> Result<Taken> {
    let pid = cluster.machines.process(n).context("no process")?.pid();
    let revision = member::client(&cluster.machines.address(n)).await?.status().await?.revision.0;
    let archives = cluster.stored().join("archives");
    let before = manifests(&archives)?;
    let mut admin = e2d::admin::connect_patiently(&cluster.socket(n)).await?;
    usage::forget_peak(pid)?;
    let (before_mb, taken, begun) = (usage::resident_mb(pid)?, usage::processor(pid)?, Instant::now());
    let cost = || {
        Ok::<_, anyhow::Error>(Cost { wall: begun.elapsed().as_secs_f64(), processor: usage::processor(pid)? - taken })
    };
    let saving = tokio::spawn(async move { admin.save_snapshot(SaveSnapshotRequest {}).await });
    let stored = until("the archive to be stored", async || {
        ensure!(saving.is_finished() || manifests(&archives)? > before, "not yet");
        Ok(())
    });
    stored.await?;
    let stored = cost()?;
    let reply = patiently("the archive to be read back", async { Ok(saving.await??.into_inner()) }).await?;
    let verified = cost()?;
    ensure!(reply.revision >= revision, "the archive has revision {}, and etcd had {revision}", reply.revision);
    ensure!(reply.keys >= data.objects, "the archive has {} keys of {}", reply.keys, data.objects);
    Ok(Taken { stored, verified, before_mb, peak_mb: usage::peak_mb(pid)?, reply })
}

/// Counts complete snapshots by their manifests, which are written last.
fn manifests(archives: &Utf8Path) -> Result<usize> {
    let mut count = 0;
    for epoch in archives.read_dir_utf8()? {
        let names = epoch?.path().read_dir_utf8()?.flatten();
        count += names.filter(|entry| entry.path().extension() == Some("manifest")).count();
    }
    Ok(count)
}

/// Measures the baseline: `etcdctl snapshot save` followed by `zstd -1`.
async fn type_it(cluster: &Supervised<'_>, n: u8, programs: &Programs) -> Result<Cost> {
    let file = cluster.machines.folder().join("by-hand.db");
    let endpoint = format!("http://{}:2379", cluster.machines.address(n));
    let mut shell = cluster.machines.command(n, "sh".into());
    shell.args(["-c", "\"$0\" --endpoints \"$1\" snapshot save \"$2\" && zstd -q -1 \"$2\" -o \"$2.zst\""]);
    shell.args([programs.etcd.join("etcdctl").as_str(), &endpoint, file.as_str()]);
    let (before, begun) = (usage::ended_children()?, Instant::now());
    typed(shell).await?;
    let wall = begun.elapsed().as_secs_f64();
    fs_err::remove_file(&file)?;
    fs_err::remove_file(format!("{file}.zst"))?;
    Ok(Cost { wall, processor: usage::ended_children()? - before })
}

/// Extrapolates the hourly upload volume from one snapshot and the deltas written during `span`.
async fn hour(cluster: &Supervised<'_>, data: Data, archive_bytes: u64, span: Duration) -> Result<Series> {
    let address = cluster.machines.address(1);
    let segments = cluster.stored().join("segments");
    let before = size_bytes(&segments);
    let change = move |n: u64| (data::key(n % data.objects), data::value(data.objects + n));
    let writer = Writer::start(&address, EVERY_OF_AN_HOUR, change).await?;
    rest(span).await?;
    let acks = writer.finish().await?;
    cluster.recorded(acks.last().context("nothing was written")?.revision).await?;
    let recorded_bytes = size_bytes(&segments) - before;
    let written_bytes = acks.len() as u64 * data::value(0).len() as u64;
    let hours = span.as_secs_f64() / 3600.0;
    let megabytes = |bytes: u64| bytes as f64 / 1e6;
    let mut series = Series::new("uploaded in an hour at 100 writes a second, 1000 MB", "MB");
    series.add(
        megabytes(archive_bytes) + megabytes(recorded_bytes) / hours,
        format!(
            "an archive of {} MB, and {} MB recorded of {} MB that were written in {} s",
            figures(megabytes(archive_bytes)),
            figures(megabytes(recorded_bytes)),
            figures(megabytes(written_bytes)),
            span.as_secs()
        ),
    );
    Ok(series)
}
