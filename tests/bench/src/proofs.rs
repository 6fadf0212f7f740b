//! T21: what checksums and branches cost beside the previous release, and how soon the backups resume.

mod idle;
mod load;
mod restarts;

use crate::machines::Binaries;
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::Run;
use crate::supervised::Supervised;
use crate::wait::until;
use anyhow::{Context, Result, ensure};

/// The largest acceptable ratio to the previous release.
const GOAL: f64 = 1.05;

/// The previous release, and this build.
type Builds<'a> = [&'a Binaries; 2];

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    let previous = run.previous.as_ref().context("T21 needs --previous, the e2d binary of the previous release")?;
    let builds = [previous, &run.binaries];

    record.what = "The runs alternate between this build and the previous release. Throughput: 32 clients put 1 kB \
        values to three nodes. Writes lost: as in T4. Memory: one node's, after a restart with small keys, and its \
        peak during a snapshot. Rollback: one node's disk returns to an earlier image, and the time ends when its \
        status is healthy. First delta: one member's machine loses power, or its agent is killed, and the time \
        runs from the restart until a new write is in a delta. Idle: a cluster of each build runs beside the other \
        steps with a bucket on versitygw, and both are measured at the end, at S3's prices for 30 days."
        .into();
    record.goal =
        "≤ 1.05 × the previous release; ≤ 32 bytes a key; rollback ≤ 30 s + a snapshot; first delta ≤ 20 s".into();
    record.data_set = format!("initially empty; for the rollback and the first delta, {}", crate::data::DESCRIPTION);
    record.checked = "the backups reach the last write, and restored writes have no gaps".into();
    record.command = format!("{} --previous PATH", record.command);

    // An idle node polls its store less often after some minutes.
    let networks = idle::networks()?;
    let idle = idle::start(&networks, builds).await?;

    Box::pin(load::throughput(run, builds, record)).await?;
    Box::pin(load::memory(run, builds, record)).await?;
    Box::pin(restarts::rollback(run, record)).await?;
    Box::pin(restarts::first_delta(run, builds, record)).await?;
    Box::pin(load::writes_lost(run, builds, record)).await?;
    idle::measure(idle, record).await
}

fn series_pair(name: &str, unit: &str) -> [Series; 2] {
    ["previous release", "this build"].map(|build| Series::new(&format!("{name}: {build}"), unit))
}

/// Lists the builds of several runs. Neither always goes first.
fn turns(runs: usize) -> impl Iterator<Item = usize> {
    (0..runs).flat_map(|turn| [turn % 2, 1 - turn % 2])
}

/// Records a figure that is better when it is lower.
fn compare(record: &mut Record, what: &str, [previous, current]: [Series; 2]) {
    let goal = format!("{what}: ≤ {GOAL} × the previous release");
    record.verdicts.push(Verdict::at_most(&goal, current.ratio_to(&previous), GOAL, "×"));
    record.series.extend([previous, current]);
}

/// Writes a key once etcd serves, and returns its revision.
async fn write(cluster: &Supervised<'_>) -> Result<i64> {
    let client = member::client(&cluster.machines.address(1)).await?;
    Ok(until("a write", async || member::put(&client, "bench/latest".into(), vec![]).await).await?.0)
}

/// Waits until the node or agent on a machine is healthy, and its backups have a new write.
async fn wait_green(cluster: &Supervised<'_>, n: u8) -> Result<()> {
    let revision = write(cluster).await?;
    let is_green = async || {
        let status = cluster.status(n).await?;
        let health = status.health.context("no health")?;
        ensure!(health.state == "healthy", "{}", health.message);
        ensure!(status.store.is_some_and(|store| store.reaches_revision >= revision), "the backups lag");
        Ok(())
    };
    until("a healthy status", is_green).await.map(drop)
}
