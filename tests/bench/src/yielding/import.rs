//! T24: what an agent costs etcd's clients during and after a bulk import, on a slow disk with little memory.

use super::hardware::Hardware;
use super::load::with_puts;
use crate::data::{self, Data};
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::Run;
use crate::supervised::{Store, Supervised};
use crate::wait::{settle, until};
use anyhow::{Result, ensure};
use std::time::Instant;

const RUNS: usize = 3;
const IMPORT_MB: u64 = 1000;
const MEMORY_GIB: u64 = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Agent {
    Absent,
    Running,
    /// It is stopped for the import, and started again after it.
    Restarted,
}

const CASES: [(Agent, &str); 3] = [
    (Agent::Absent, "no agent (baseline)"),
    (Agent::Running, "a running agent"),
    (Agent::Restarted, "an agent that starts again after the import"),
];

struct Samples {
    slowest_put: Series,
    import_time: Series,
    backup_time: Series,
    failed_puts: usize,
}

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "An agent and its etcd share 2 GiB of memory, and a disk like a default gp3 volume. A client imports data \
        as fast as it can, in transactions of 500 kB. Another makes 200 puts a second, until the backups have the import."
        .into();
    record.goal = "no failed write".into();
    record.data_set = format!("{IMPORT_MB} MB of {}", data::DESCRIPTION);
    record.checked = "the backups reach the import's last revision, in the same epoch".into();

    let mut samples = CASES.map(|(_, name)| Samples::new(name));
    for _ in 0..run.runs.unwrap_or(RUNS) {
        for ((agent, _), samples) in CASES.into_iter().zip(&mut samples) {
            Box::pin(import(run, agent, samples)).await?;
        }
    }

    for ((agent, name), samples) in CASES.into_iter().zip(samples) {
        record.series.extend([samples.slowest_put, samples.import_time]);
        if agent != Agent::Absent {
            record.series.push(samples.backup_time);
            let failed_puts = Some(samples.failed_puts as f64);
            record.verdicts.push(Verdict::at_most(&format!("{name}: no failed put"), failed_puts, 0.0, "puts"));
        }
    }
    Ok(())
}

async fn import(run: &Run, agent: Agent, samples: &mut Samples) -> Result<()> {
    // Declared first, so that the processes are killed before their disk is removed.
    let _hardware;
    let mut cluster = Supervised::with_size(1, &run.network, &run.binaries, Store::Directory, &["--drill-interval=0"])?;
    _hardware = Hardware::attach(&mut cluster.machines, 1, MEMORY_GIB)?;
    Box::pin(prepare(&mut cluster, agent)).await?;

    let address = cluster.machines.address(1);
    let work = async {
        let started = Instant::now();
        Data::write(&address, IMPORT_MB).await?;
        samples.import_time.add(started.elapsed().as_secs_f64(), "");

        if agent != Agent::Absent {
            samples.backup_time.add(Box::pin(seconds_until_backed_up(&mut cluster, agent)).await?, "");
        }
        Ok(())
    };
    let ((), puts) = Box::pin(with_puts(&address, work)).await?;

    let slowest_ms = puts.latencies.worst().unwrap_or_default();
    samples.slowest_put.add(slowest_ms, "");
    samples.failed_puts += puts.failed;
    run.log(&format!("{}: {slowest_ms:.0} ms; {} failed", samples.slowest_put.name, puts.failed));
    cluster.mark_passed()
}

/// Starts an empty etcd, and lets the agent back it up.
async fn prepare(cluster: &mut Supervised<'_>, agent: Agent) -> Result<()> {
    cluster.start_plain_etcd()?;
    cluster.wait_healthy(&[1]).await?;

    if agent != Agent::Absent {
        cluster.start_all()?;
        let client = member::client(&cluster.machines.address(1)).await?;
        cluster.wait_backed_up(member::put(&client, "first".into(), Vec::new()).await?).await?;
    }
    if agent == Agent::Restarted {
        cluster.stop_all()?;
    }
    settle().await
}

async fn seconds_until_backed_up(cluster: &mut Supervised<'_>, agent: Agent) -> Result<f64> {
    let started = Instant::now();
    let imported = member::client(&cluster.machines.address(1)).await?.status().await?.revision;
    if agent == Agent::Restarted {
        cluster.start_all()?;
    }

    cluster.wait_backed_up(imported.0).await?;
    let seconds = started.elapsed().as_secs_f64();

    let (status, _) = until("the agent's status", async || cluster.status(1).await).await?;
    let epoch = status.lineage.map(|lineage| lineage.epoch);
    ensure!(epoch == Some(1), "the import ended the epoch: {epoch:?}");
    Ok(seconds)
}

impl Samples {
    fn new(name: &str) -> Self {
        let series = |what: &str, unit| Series::new(&format!("{name}: {what}"), unit);
        Self {
            slowest_put: series("slowest put", "ms"),
            import_time: series("import", "s"),
            backup_time: series("from the import's end until the backups have it", "s"),
            failed_puts: 0,
        }
    }
}
