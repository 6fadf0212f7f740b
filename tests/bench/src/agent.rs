//! T18: what `e2d agent` loses, how fast it fails over, and what it costs etcd, its machine and the S3 bill.

pub(crate) mod cost;
mod failures;
pub(crate) mod load;

use crate::member;
use crate::record::{Record, Series};
use crate::run::Run;
use crate::supervised::{Store, Supervised};
use anyhow::Result;
use std::time::Duration;

/// The dimensions of the measurements.
struct Scale {
    crashes: usize,
    runs: usize,
    databases_mb: &'static [u64],
    load_window: Duration,
    /// `e2d run` slows its polling for six minutes after a change.
    cost_warm_up: Duration,
    cost_window: Duration,
}

const FULL: Scale = Scale {
    crashes: 100,
    runs: 10,
    databases_mb: &[200, 2000],
    load_window: Duration::from_secs(20),
    cost_warm_up: Duration::from_mins(6),
    cost_window: Duration::from_mins(10),
};

const TRIAL: Scale = Scale {
    crashes: 2,
    runs: 1,
    databases_mb: &[20],
    load_window: Duration::from_secs(2),
    cost_warm_up: Duration::from_secs(15),
    cost_window: Duration::from_mins(1),
};

pub(crate) async fn measure(run: &Run, record: &mut Record, is_trial: bool) -> Result<()> {
    record.what = "Each machine runs plain etcd and an agent, at default settings, with a bucket on versitygw. The \
        baseline is `e2d run`, except for throughput. Writes lost: all processes are killed at a random time. \
        Failover: from killing the writer until a later write is in the bucket, with healthy standbys. \
        Throughput: 32 clients put 1 kB \
        values. Memory: the peak of a single node, during a restart and a snapshot, under 1 kB puts, or while it catches up on 512 KiB values. Cost: the \
        requests at 20 writes a second and those of an hourly snapshot, at S3's prices for 30 days; no backup is \
        old enough to be pruned."
        .into();
    record.goal =
        "≤ 2 s lost at p99; failover ≤ 20 s; throughput ≥ 0.95 ×; ≤ 64 MB, or 128 in a transfer; ≤ $16 a month".into();
    record.data_set = format!("initially empty; for memory, {}", crate::data::DESCRIPTION);
    record.checked = "the backups have no gap, and reach the last write unless all processes were killed".into();

    let mut scale = if is_trial { TRIAL } else { FULL };
    if let Some(runs) = run.runs {
        scale.crashes = runs;
        scale.runs = runs;
    }

    Box::pin(load::memory_while_catching_up(run, record, &scale)).await?;
    Box::pin(load::memory_under_writes(run, record, &scale)).await?;
    Box::pin(load::memory_by_size(run, record, &scale)).await?;
    Box::pin(failures::failover(run, record, 1, scale.databases_mb.last().copied().unwrap_or_default())).await?;
    Box::pin(load::throughput(run, record, &scale)).await?;

    // These take an hour, and mostly wait.
    Box::pin(failures::failover(run, record, scale.runs, 0)).await?;
    Box::pin(failures::writes_lost(run, record, &scale)).await?;
    Box::pin(cost::measure(run, record, &scale)).await
}

/// The command that takes the backups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Daemon {
    Run,
    Agent,
}

impl Daemon {
    /// Creates a cluster in which e2d has yet to start.
    async fn prepare(self, run: &Run, size: u8) -> Result<Supervised<'_>> {
        let mut cluster = Supervised::with_size(size, &run.network, &run.binaries, Store::Bucket, &[])?;
        cluster.machines.environment.push(("AWS_EC2_METADATA_DISABLED", "true".into()));

        if self == Self::Agent {
            cluster.start_plain_etcd()?;
            cluster.wait_healthy(&cluster.members()).await?;
        }
        Ok(cluster)
    }

    async fn start(self, run: &Run, size: u8) -> Result<Supervised<'_>> {
        let mut cluster = self.prepare(run, size).await?;
        cluster.start_all()?;
        catch_up(&cluster).await?;
        Ok(cluster)
    }
}

/// Writes a key, and waits until the backups have it.
async fn catch_up(cluster: &Supervised<'_>) -> Result<()> {
    cluster.wait_healthy(&cluster.members()).await?;

    let client = member::client(&cluster.machines.address(1)).await?;
    cluster.wait_backed_up(member::put(&client, "bench/latest".into(), vec![]).await?).await
}

/// Returns the machine whose e2d writes the deltas.
async fn backup_writer(cluster: &Supervised<'_>) -> Result<u8> {
    for n in cluster.members() {
        if matches!(cluster.status(n).await?.role.as_str(), "writer" | "leader") {
            return Ok(n);
        }
    }
    anyhow::bail!("no node writes backups")
}

/// Samples the baseline and the agent in turn, and records both series. Returns the agent's.
async fn compare(
    run: &Run,
    record: &mut Record,
    (name, unit): (&str, &str),
    runs: usize,
    mut sample: impl AsyncFnMut(Daemon) -> Result<f64>,
) -> Result<Series> {
    let mut baseline = Series::new(&format!("{name}: `e2d run` (baseline)"), unit);
    let mut agent = Series::new(&format!("{name}: agent"), unit);

    for _ in 0..runs {
        baseline.add(Box::pin(sample(Daemon::Run)).await?, "");
        agent.add(Box::pin(sample(Daemon::Agent)).await?, "");
        run.log(&format!("{name}: {:.2} {unit}, baseline {:.2}", agent.latest(), baseline.latest()));
    }

    record.series.extend([baseline, agent.clone()]);
    Ok(agent)
}
