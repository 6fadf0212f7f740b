//! T23: what a snapshot and a restore drill cost etcd's clients, on the disk and with the memory of a default controller.

mod hardware;
pub(crate) mod import;
mod load;

use crate::data::{self, Data};
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::Run;
use crate::supervised::{Store, Supervised};
use crate::wait::{run_command, settle, sleep, until};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8Path;
use e2d_etcd::durable::free_bytes;
use hardware::Hardware;
use load::with_puts;
use std::time::{Duration, Instant};

const RUNS: usize = 10;
const DATABASE_MB: u64 = 1000;
const TRIAL_DATABASE_MB: u64 = 50;
/// The baseline reads this much of etcd's snapshot stream, at this many bytes a second.
const BASELINE_BYTES: usize = 400_000_000;
const BASELINE_RATE: f64 = 30e6;
const GOAL_LATENCY: f64 = 2.0;
const GOAL_SCRATCH_SPACE: f64 = 1.25;
const SPACE_POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy)]
struct Case {
    name: &'static str,
    size: u8,
    has_agents: bool,
    memory_gib: u64,
}

const CASES: [Case; 3] = [
    Case { name: "one node", size: 1, has_agents: false, memory_gib: 8 },
    Case { name: "three nodes", size: 3, has_agents: false, memory_gib: 8 },
    Case { name: "an agent", size: 1, has_agents: true, memory_gib: 2 },
];

/// The samples of one kind of work.
struct Samples {
    p99: Series,
    time: Series,
    failed_puts: usize,
}

pub(crate) async fn measure(run: &Run, record: &mut Record, is_trial: bool, only: Option<&str>) -> Result<()> {
    let megabytes = if is_trial { TRIAL_DATABASE_MB } else { DATABASE_MB };
    record.what = "Each machine has a disk like a default gp3 volume: 125 MiB/s, with a queue of 64 requests of 256 KiB and a readahead of 128 KiB. A node \
        has 8 GiB of memory; an agent and its etcd share 2 GiB. The store is on another disk. The member on the machine that \
        does the work takes 200 puts a second, whose latency counts from when they were due. The leader takes the \
        snapshot, and a follower runs `e2d snapshot verify --drill`. The baseline reads etcd's snapshot stream at 30 MB/s, \
        and stores nothing."
        .into();
    record.goal =
        "put p99 ≤ 2 × the baseline's in nine runs of ten; no failed put; a drill's space ≤ 1.25 × the database".into();
    record.data_set = format!("{megabytes} MB of {}", data::DESCRIPTION);
    record.checked = "each snapshot is verified, and each drill matches the cluster".into();

    let cases: Vec<Case> = CASES.into_iter().filter(|case| only.is_none_or(|name| name == case.name)).collect();
    ensure!(!cases.is_empty(), "the cases are {:?}", CASES.map(|case| case.name));
    for case in cases {
        Box::pin(measure_case(run, record, case, megabytes)).await.context(case.name)?;
    }
    Ok(())
}

async fn measure_case(run: &Run, record: &mut Record, case: Case, megabytes: u64) -> Result<()> {
    // Declared first, so that the processes are killed before their disks are removed.
    let mut hardware = Vec::new();
    let mut cluster =
        Supervised::with_size(case.size, &run.network, &run.binaries, Store::Directory, &["--drill-interval=0"])?;
    for n in cluster.members() {
        hardware.push(Hardware::attach(&mut cluster.machines, n, case.memory_gib)?);
    }
    Box::pin(fill(&mut cluster, case, megabytes)).await?;
    hardware.iter().try_for_each(Hardware::use_default_readahead)?;

    let [mut baseline, mut snapshot, mut drill] =
        ["paced stream (baseline)", "snapshot", "drill"].map(|work| Samples::new(&format!("{}, {work}", case.name)));
    let mut space = Series::new(&format!("{}, drill: scratch space", case.name), "× the database");

    for _ in 0..run.runs.unwrap_or(RUNS) {
        let leader = cluster.wait_healthy(&cluster.members()).await?.leader;
        let follower = leader % case.size + 1;
        let address = |n| cluster.machines.address(n);

        baseline.take(run, &address(leader), read_stream(&address(leader))).await?;
        snapshot.take(run, &address(leader), run_on(&cluster, leader, &["snapshot", "save"])).await?;

        let database_bytes = member::client(&address(follower)).await?.status().await?.database_bytes;
        let data_dir = cluster.machines.data_dir(follower);
        let work = with_peak_space(&data_dir, run_on(&cluster, follower, &["snapshot", "verify", "--drill"]));
        let used_bytes = drill.take(run, &address(follower), work).await?;
        space.add(used_bytes as f64 / database_bytes as f64, "");
    }

    for (work, samples) in [("snapshot", &snapshot), ("drill", &drill)] {
        let ratio = samples.p99.p90().zip(baseline.p99.median()).map(|(own, baseline)| own / baseline);
        let goal = format!("{}, {work}: put p99 ≤ {GOAL_LATENCY} × the baseline's in nine runs of ten", case.name);
        record.verdicts.push(Verdict::at_most(&goal, ratio, GOAL_LATENCY, "×"));
    }
    let failed_puts = (snapshot.failed_puts + drill.failed_puts) as f64;
    record.verdicts.push(Verdict::at_most(&format!("{}: no failed put", case.name), Some(failed_puts), 0.0, "puts"));
    let goal = format!("{}: a drill's space ≤ {GOAL_SCRATCH_SPACE} × the database", case.name);
    record.verdicts.push(Verdict::at_most(&goal, space.worst(), GOAL_SCRATCH_SPACE, "×"));

    record.series.extend([baseline.p99, snapshot.p99, drill.p99, snapshot.time, drill.time, space]);
    cluster.mark_passed()
}

/// Starts the cluster, and waits until it has the data and no snapshot is in progress.
async fn fill(cluster: &mut Supervised<'_>, case: Case, megabytes: u64) -> Result<()> {
    if case.has_agents {
        cluster.start_plain_etcd()?;
    } else {
        cluster.start_all()?;
    }

    let leader = cluster.wait_healthy(&cluster.members()).await?.leader;
    Data::write(&cluster.machines.address(leader), megabytes).await?;

    // T24 measures an agent beside the load.
    if case.has_agents {
        cluster.start_all()?;
    }

    let healthy = cluster.wait_healthy(&cluster.members()).await?;
    cluster.wait_backed_up(healthy.revision).await?;
    until("a snapshot", async || run_on(cluster, healthy.leader, &["snapshot", "save"]).await).await.map(drop)
}

impl Samples {
    fn new(name: &str) -> Self {
        let series = |what: &str, unit| Series::new(&format!("{name}: {what}"), unit);
        Self { p99: series("put p99", "ms"), time: series("time", "s"), failed_puts: 0 }
    }

    /// Measures the puts to the member at `address` while `work` runs.
    async fn take<T>(&mut self, run: &Run, address: &str, work: impl Future<Output = Result<T>>) -> Result<T> {
        settle().await?;
        let started = Instant::now();
        let (result, puts) = Box::pin(with_puts(address, work)).await?;

        let slowest = format!("the slowest took {:.0} ms", puts.latencies.worst().unwrap_or_default());
        self.p99.add(puts.latencies.p99().context("nothing was written meanwhile")?, &slowest);
        self.time.add(started.elapsed().as_secs_f64(), "");
        self.failed_puts += puts.failed;

        run.log(&format!("{}: {:.1} ms, in {:.1} s; {slowest}", self.p99.name, self.p99.latest(), self.time.latest()));
        Ok(result)
    }
}

/// Runs an e2d command on a machine, so that it shares that machine's memory.
async fn run_on(cluster: &Supervised<'_>, n: u8, arguments: &[&str]) -> Result<()> {
    let mut e2d = cluster.machines.command(n, &cluster.binaries.e2d);
    e2d.args(arguments).args(["--data-dir", cluster.machines.data_dir(n).as_str()]);
    e2d.env("E2D_ETCD_BIN_DIR", &cluster.binaries.etcd);
    run_command(e2d).await
}

async fn read_stream(address: &str) -> Result<()> {
    let mut stream = member::client(address).await?.snapshot().await?;
    let started = tokio::time::Instant::now();

    let mut read_bytes = 0;
    while read_bytes < BASELINE_BYTES
        && let Some(chunk) = stream.next().await?
    {
        read_bytes += chunk.bytes.len();
        tokio::time::sleep_until(started + Duration::from_secs_f64(read_bytes as f64 / BASELINE_RATE)).await;
    }
    Ok(())
}

/// Returns the most space that was taken from the file system of `dir` while `work` ran.
async fn with_peak_space(dir: &Utf8Path, work: impl Future<Output = Result<()>>) -> Result<u64> {
    let before = free_bytes(dir)?;
    let mut least = before;

    let mut work = std::pin::pin!(work);
    loop {
        tokio::select! {
            done = &mut work => return done.map(|()| before - least),
            slept = sleep(SPACE_POLL_INTERVAL) => slept?,
        }
        least = least.min(free_bytes(dir)?);
    }
}
