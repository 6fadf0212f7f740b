//! T5: the cost of a snapshot, and its effect on client latency.

use crate::data::{self, Data};
use crate::machines::{Binaries, Cpu};
use crate::member;
use crate::record::{Record, Series, Verdict, format_number};
use crate::run::{Run, SETTLE_TIME, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::usage;
use crate::wait::{run_command, settle, sleep, until, with_timeout};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use e2d::proto::{SaveSnapshotReply, SaveSnapshotRequest};
use e2d_etcd::durable::size_bytes;
use std::time::{Duration, Instant};

/// Default number of runs per database size.
const RUNS: usize = 7;
/// Database sizes in MB.
const SIZES: [u64; 2] = [256, 1000];
/// Maximum ratio of e2d's wall and CPU time to the baseline's.
const GOAL_COST: f64 = 1.1;
/// Maximum ratio of a verified snapshot's wall time to the baseline's, for values that compress 2:1.
const GOALS_VERIFIED: [(Cpu, f64); 2] = [(Cpu::Native, 0.75), (Cpu::WithoutSha, 1.0)];
/// Maximum resident memory of e2d, in MB (10^6 bytes).
const GOAL_MEMORY_MB: f64 = 64.0;
/// Maximum ratio of put p99 during a snapshot to put p99 without one.
const GOAL_PUT_LATENCY: f64 = 1.5;
/// Interval between writes while put latency is measured.
const WRITE_INTERVAL: Duration = Duration::from_millis(5);
/// Interval between writes while the hourly upload volume is measured.
const UPLOAD_WRITE_INTERVAL: Duration = Duration::from_millis(10);
/// Length of the sample from which the hourly upload volume is extrapolated.
const UPLOAD_SAMPLE_TIME: Duration = Duration::from_mins(1);

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "Snapshot: three nodes with a directory store; the leader takes it, once beside {} small writes a second for \
        the put p99, and once idle for the times, because e2d yields to writers. Runs alternate \
        between etcdctl snapshot save followed by zstd -1, and `e2d snapshot save` until the upload \
        completes. Read-back verification, which only e2d does, is listed separately. CPU time excludes \
        etcd. Put p99 covers the snapshot, or the {} s before it. The hourly upload is one snapshot plus \
        the deltas of 100 writes of 5 kB a second, extrapolated from {} s. The 2:1 cases use one idle node and random hex \
        values. `OPENSSL_ia32cap` and `GODEBUG` mask the SHA extensions.",
        1000 / WRITE_INTERVAL.as_millis(),
        SETTLE_TIME.as_secs(),
        UPLOAD_SAMPLE_TIME.as_secs()
    );
    record.goal = "≤ 1.1 × by hand in wall and CPU time; ≤ 64 MB at any size; put p99 during a snapshot ≤ 1.5 ×; \
        verified at 2:1 ≤ 0.75 × by hand, or 1 × without SHA extensions"
        .into();
    record.data_set = format!("{} MB and {} MB of {}", SIZES[0], SIZES[1], data::DESCRIPTION);
    record.checked = "the snapshot is read back and contains all earlier keys and revisions".into();
    for megabytes in SIZES {
        Box::pin(measure_size(run, record, megabytes)).await?;
    }
    for (cpu, goal) in GOALS_VERIFIED {
        Box::pin(measure_hashing(run, record, cpu, goal)).await?;
    }
    Ok(())
}

/// Times verified snapshots of values that compress poorly, and so leave more bytes to hash.
async fn measure_hashing(run: &Run, record: &mut Record, cpu: Cpu, goal: f64) -> Result<()> {
    let mut cluster = Supervised::with_size(1, &run.network, &run.binaries, Store::Directory, &["--drill-interval=0"])?;
    cluster.machines.set_cpu(cpu);
    cluster.start_all()?;
    cluster.wait_healthy(&[1]).await?;
    let data = Data::write_values(&cluster.machines.address(1), SIZES[0], data::hex_value).await?;
    cluster.wait_backed_up(cluster.wait_healthy(&[1]).await?.revision).await?;
    cluster.run_e2d(1, &["snapshot", "save"]).await?;
    let case = format!("{} MB at 2:1{}", SIZES[0], cpu.label());
    let [mut baseline, mut own, mut verified] =
        [format!("by hand, {case} (baseline)"), format!("e2d, {case}"), format!("e2d with read-back, {case}")]
            .map(|name| Samples::new(&name));
    for _ in 0..run.runs.unwrap_or(RUNS) {
        settle().await?;
        baseline.add(take_baseline_snapshot(&cluster, 1, &run.binaries).await?);
        settle().await?;
        let taken = Box::pin(take_snapshot(&mut cluster, 1, data)).await?;
        own.add(taken.stored);
        verified.add(taken.verified);
    }
    let ratio = verified.wall.ratio_to(&baseline.wall);
    record.verdicts.push(Verdict::at_most(&format!("{case}: verified ≤ {goal} × by hand"), ratio, goal, "×"));
    record.series.extend([baseline.wall, own.wall, verified.wall, baseline.cpu, verified.cpu]);
    cluster.mark_passed()
}

/// Samples for one method of taking a snapshot.
struct Samples {
    wall: Series,
    cpu: Series,
    writes: Series,
}

impl Samples {
    fn new(name: &str) -> Self {
        let series = |what: &str, unit| Series::new(&format!("{name}: {what}"), unit);
        Self { wall: series("wall", "s"), cpu: series("CPU", "s"), writes: series("put p99", "ms") }
    }

    fn add(&mut self, cost: Cost) {
        self.wall.add(cost.wall, "");
        self.cpu.add(cost.cpu, "");
    }
}

/// Wall and CPU time, in seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cost {
    pub(crate) wall: f64,
    cpu: f64,
}

async fn measure_size(run: &Run, record: &mut Record, megabytes: u64) -> Result<()> {
    let runs = run.runs.unwrap_or(RUNS);
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &["--drill-interval", "0"])?;
    cluster.start_all()?;
    let leader = cluster.wait_healthy(&cluster.members()).await?.leader;
    let data = Data::write(&cluster.machines.address(leader), megabytes).await?;
    run.log(&format!("{megabytes} MB written"));
    let mut baseline = Samples::new(&format!("by hand, {megabytes} MB (baseline)"));
    let mut own = Samples::new(&format!("e2d, {megabytes} MB"));
    let mut verified = Samples::new(&format!("e2d with read-back, {megabytes} MB"));
    let mut quiet = Series::new(&format!("no backup, {megabytes} MB: put p99"), "ms");
    let mut memory = Series::new(&format!("e2d, {megabytes} MB: peak resident memory"), "MB");
    let mut stored_bytes = 0;
    for turn in 1..=runs {
        settle().await?;
        let leader = cluster.wait_healthy(&cluster.members()).await?.leader;
        let address = cluster.machines.address(leader);
        quiet.add(with_write_load(&address, sleep(SETTLE_TIME)).await?.1, "");
        for is_ours in [turn % 2 == 0, turn % 2 != 0] {
            settle().await?;
            if is_ours {
                let (_, writes) =
                    with_write_load(&address, Box::pin(take_snapshot(&mut cluster, leader, data))).await?;
                settle().await?;
                let taken = Box::pin(take_snapshot(&mut cluster, leader, data)).await?;
                own.add(taken.stored);
                own.writes.add(writes, "");
                verified.add(taken.verified);
                memory.add(taken.peak_mb, format!("{} MB before", format_number(taken.before_mb)));
                stored_bytes = taken.reply.stored_bytes;
            } else {
                let by_hand = || take_baseline_snapshot(&cluster, leader, &run.binaries);
                let (_, writes) = with_write_load(&address, by_hand()).await?;
                settle().await?;
                let cost = by_hand().await?;
                baseline.add(cost);
                baseline.writes.add(writes, "");
            }
        }
        run.log(&format!(
            "{turn}/{runs}: {megabytes} MB: by hand {:.2} s, {:.2} s CPU; e2d {:.2} s, {:.2} s; read back {:.2} s, \
             {:.2} s; {:.1} MB",
            baseline.wall.latest(),
            baseline.cpu.latest(),
            own.wall.latest(),
            own.cpu.latest(),
            verified.wall.latest(),
            verified.cpu.latest(),
            memory.latest()
        ));
    }
    let mut verdict = |what: &str, measured, bound, unit| {
        record.verdicts.push(Verdict::at_most(&format!("{megabytes} MB: {what}"), measured, bound, unit));
    };
    verdict("wall ≤ 1.1 × by hand", own.wall.ratio_to(&baseline.wall), GOAL_COST, "×");
    verdict("CPU ≤ 1.1 × by hand", own.cpu.ratio_to(&baseline.cpu), GOAL_COST, "×");
    verdict("memory ≤ 64 MB", memory.worst(), GOAL_MEMORY_MB, "MB");
    verdict("put p99 ≤ 1.5 × without a backup", own.writes.ratio_to(&quiet), GOAL_PUT_LATENCY, "×");
    record.series.extend([baseline.wall, own.wall, verified.wall, baseline.cpu, own.cpu, verified.cpu]);
    record.series.extend([memory, quiet, own.writes, baseline.writes]);
    if megabytes == SIZES[1] {
        let span =
            run.runs.map_or(UPLOAD_SAMPLE_TIME, |runs| (UPLOAD_SAMPLE_TIME / 6 * runs as u32).min(UPLOAD_SAMPLE_TIME));
        record.series.push(measure_hourly_upload(&cluster, data, stored_bytes, span).await?);
    }
    cluster.mark_passed()
}

/// Runs `work` under write load. Returns its result and the p99 put latency in milliseconds.
async fn with_write_load<T>(address: &str, work: impl Future<Output = Result<T>>) -> Result<(T, f64)> {
    let writer = member::start_writer(address, WRITE_INTERVAL, member::numbered("bench/put/".into())).await?;
    let done = work.await?;
    let mut times = Series::new("", "ms");
    writer.finish()?.iter().for_each(|ack| times.add(seconds_between(ack.sent_at, ack.at) * 1000.0, ""));
    Ok((done, times.p99().context("nothing was written meanwhile")?))
}

pub(crate) struct SnapshotResult {
    /// Cost until the snapshot was in the store.
    stored: Cost,
    /// Cost until the snapshot was also verified.
    pub(crate) verified: Cost,
    before_mb: f64,
    pub(crate) peak_mb: f64,
    reply: SaveSnapshotReply,
}

/// Takes a snapshot on machine `n`, which must be the leader.
pub(crate) async fn take_snapshot(cluster: &mut Supervised<'_>, n: u8, data: Data) -> Result<SnapshotResult> {
    let pid = cluster.machines.process(n).context("no process")?.pid();
    let revision = member::client(&cluster.machines.address(n)).await?.status().await?.revision.0;
    let snapshots = cluster.store_dir().join("archives");
    let before = count_manifests(&snapshots)?;
    let mut admin = e2d::admin::connect_without_call_timeout(&cluster.socket(n)).await?;
    usage::reset_peak(pid)?;
    let (before_mb, cpu_before, start) = (usage::resident_mb(pid)?, usage::cpu_seconds(pid)?, Instant::now());
    let cost = || {
        Ok::<_, anyhow::Error>(Cost { wall: start.elapsed().as_secs_f64(), cpu: usage::cpu_seconds(pid)? - cpu_before })
    };
    let saving = tokio::spawn(async move { admin.save_snapshot(SaveSnapshotRequest {}).await });
    let stored = until("the snapshot to be stored", async || {
        ensure!(saving.is_finished() || count_manifests(&snapshots)? > before, "not yet");
        Ok(())
    });
    stored.await?;
    let stored = cost()?;
    let reply = with_timeout("the snapshot to be read back", async { Ok(saving.await??.into_inner()) }).await?;
    let verified = cost()?;
    ensure!(reply.revision >= revision, "the snapshot has revision {}, and etcd had {revision}", reply.revision);
    ensure!(reply.keys >= data.objects, "the snapshot has {} keys of {}", reply.keys, data.objects);
    Ok(SnapshotResult { stored, verified, before_mb, peak_mb: usage::peak_mb(pid)?, reply })
}

/// Counts complete snapshots by their manifests, which are written last.
fn count_manifests(snapshots: &Utf8Path) -> Result<usize> {
    let mut count = 0;
    for epoch in snapshots.read_dir_utf8()? {
        let names = epoch?.path().read_dir_utf8()?.flatten();
        count += names.filter(|entry| entry.path().extension() == Some("manifest")).count();
    }
    Ok(count)
}

/// Measures the baseline: `etcdctl snapshot save` followed by `zstd -1`.
async fn take_baseline_snapshot(cluster: &Supervised<'_>, n: u8, binaries: &Binaries) -> Result<Cost> {
    let file = cluster.machines.dir().join("by-hand.db");
    let endpoint = format!("http://{}:2379", cluster.machines.address(n));
    let mut shell = cluster.machines.command(n, "sh".into());
    shell.args(["-c", "\"$0\" --endpoints \"$1\" snapshot save \"$2\" && zstd -q -1 \"$2\" -o \"$2.zst\""]);
    shell.args([binaries.etcd.join("etcdctl").as_str(), &endpoint, file.as_str()]);
    let (before, start) = (usage::children_cpu_seconds()?, Instant::now());
    run_command(shell).await?;
    let wall = start.elapsed().as_secs_f64();
    fs_err::remove_file(&file)?;
    fs_err::remove_file(format!("{file}.zst"))?;
    Ok(Cost { wall, cpu: usage::children_cpu_seconds()? - before })
}

/// Extrapolates the hourly upload volume from one snapshot and the deltas written during `span`.
async fn measure_hourly_upload(
    cluster: &Supervised<'_>,
    data: Data,
    snapshot_bytes: u64,
    span: Duration,
) -> Result<Series> {
    let address = cluster.machines.address(1);
    let deltas = cluster.store_dir().join("segments");
    let before = size_bytes(&deltas);
    let change = move |n: u64| (data::key(n % data.objects), data::value(data.objects + n));
    let writer = member::start_writer(&address, UPLOAD_WRITE_INTERVAL, change).await?;
    sleep(span).await?;
    let acks = writer.finish()?;
    cluster.wait_backed_up(acks.last().context("nothing was written")?.revision).await?;
    let delta_bytes = size_bytes(&deltas) - before;
    let written_bytes = acks.len() as u64 * data::value(0).len() as u64;
    let hours = span.as_secs_f64() / 3600.0;
    let megabytes = |bytes: u64| bytes as f64 / 1e6;
    let mut series = Series::new("uploaded in an hour at 100 writes a second, 1000 MB", "MB");
    series.add(
        megabytes(snapshot_bytes) + megabytes(delta_bytes) / hours,
        format!(
            "a snapshot of {} MB, and {} MB recorded of {} MB that were written in {} s",
            format_number(megabytes(snapshot_bytes)),
            format_number(megabytes(delta_bytes)),
            format_number(megabytes(written_bytes)),
            span.as_secs()
        ),
    );
    Ok(series)
}
