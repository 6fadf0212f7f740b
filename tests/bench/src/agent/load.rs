//! etcd's throughput beside the agents, and the agent's memory.

use super::{Daemon, Scale, catch_up, compare};
use crate::data::{self, Data};
use crate::machines::MEMBERS;
use crate::record::{Record, Series, Verdict, format_number};
use crate::run::Run;
use crate::supervised::Supervised;
use crate::wait::{settle, sleep};
use crate::{interrupt, member, usage};
use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use std::time::{Duration, Instant};

const CLIENTS: u64 = 32;
const KEYS: u64 = 10_000;
const VALUE_BYTES: usize = 1000;
const WRITES_PER_SECOND: u32 = 5000;
const LARGE_VALUE_BYTES: usize = 512 << 10;
const MEMORY_GOAL_MB: f64 = 64.0;
const TRANSFER_GOAL_MB: f64 = 128.0;
const CATCH_UP_GOAL_MB: f64 = 96.0;

pub(super) async fn throughput(run: &Run, record: &mut Record, scale: &Scale) -> Result<()> {
    let mut baseline = Series::new("throughput: `etcdctl watch` (baseline)", "puts/s");
    let mut agents = Series::new("throughput: three agents", "puts/s");

    for _ in 0..scale.runs {
        baseline.add(Box::pin(throughput_with_watch(run, scale.load_window)).await?, "");

        let mut cluster = Daemon::Agent.start(run, 3).await?;
        agents.add(saturate(&cluster, scale.load_window).await?, "");
        catch_up(&cluster).await?;
        cluster.mark_passed()?;

        run.log(&format!("throughput: {:.0} puts/s, baseline {:.0}", agents.latest(), baseline.latest()));
    }

    let ratio = agents.ratio_to(&baseline).context("no runs")?;
    record.verdicts.push(at_least("throughput ≥ 0.95 × baseline", ratio, 0.95, "×"));
    record.series.extend([baseline, agents]);
    Ok(())
}

async fn throughput_with_watch(run: &Run, window: Duration) -> Result<f64> {
    let mut cluster = Daemon::Agent.prepare(run, 3).await?;
    let mut watch = cluster.machines.command(1, "sh".into());
    watch.args(["-c", r#"exec "$0" --endpoints "$1:2379" watch --prefix '' >/dev/null"#]);
    watch.arg(run.binaries.etcd.join("etcdctl")).arg(cluster.machines.address(1));
    cluster.machines.run(1, &mut watch)?;

    let rate = saturate(&cluster, window).await?;

    let watch = cluster.machines.process(1).context("no process")?;
    ensure!(watch.exit_status()?.is_none(), "the watch ended: {}", watch.last_line());
    cluster.mark_passed()?;
    Ok(rate)
}

/// Writes to the leader as fast as it answers, and returns the puts per second.
pub(crate) async fn saturate(cluster: &Supervised<'_>, window: Duration) -> Result<f64> {
    settle().await?;
    let leader = cluster.wait_healthy(&MEMBERS).await?.leader;
    let client = member::client(&cluster.machines.address(leader)).await?;

    let started = Instant::now();
    let write = async |offset: u64| {
        let mut puts = 0;
        while started.elapsed() < window {
            interrupt::check()?;
            let (key, value) = object(puts * CLIENTS + offset);
            member::put(&client, key, value.into()).await?;
            puts += 1;
        }
        anyhow::Ok(puts)
    };
    let puts: u64 = try_join_all((0..CLIENTS).map(&write)).await?.into_iter().sum();

    Ok(puts as f64 / started.elapsed().as_secs_f64())
}

pub(super) async fn memory_by_size(run: &Run, record: &mut Record, scale: &Scale) -> Result<()> {
    for &megabytes in scale.databases_mb {
        let mut resumed = Series::new(&format!("start to a backed-up write at {megabytes} MB: agent"), "s");
        let restart_and_snapshot = async |daemon: Daemon| {
            let mut cluster = daemon.start(run, 1).await?;
            Data::write(&cluster.machines.address(1), megabytes).await?;
            catch_up(&cluster).await?;

            // An agent that restarts must prove that etcd continues its backups.
            cluster.stop_all()?;
            let started = Instant::now();
            cluster.start_all()?;
            catch_up(&cluster).await?;
            if daemon == Daemon::Agent {
                resumed.add(started.elapsed().as_secs_f64(), "");
            }

            cluster.run_e2d(1, &["snapshot", "save"]).await?;

            finish_with_peak_mb(cluster)
        };

        let name = format!("memory at {megabytes} MB");
        let agent = compare(run, record, (&name, "MB"), 1, restart_and_snapshot).await?;
        record.series.push(resumed);
        record.verdicts.push(Verdict::at_most(&format!("{name} ≤ 128 MB"), agent.worst(), TRANSFER_GOAL_MB, "MB"));
    }
    Ok(())
}

pub(super) async fn memory_under_writes(run: &Run, record: &mut Record, scale: &Scale) -> Result<()> {
    let mut lowest_rate = f64::INFINITY;
    let write = async |daemon: Daemon| {
        let cluster = daemon.start(run, 1).await?;
        let interval = Duration::from_secs(1) / WRITES_PER_SECOND;
        let writer = member::start_writer(&cluster.machines.address(1), interval, object).await?;

        let started = Instant::now();
        sleep(scale.load_window).await?;
        let acknowledged = writer.finish()?.len();
        lowest_rate = lowest_rate.min(acknowledged as f64 / started.elapsed().as_secs_f64());

        catch_up(&cluster).await?;
        finish_with_peak_mb(cluster)
    };

    let name = "memory at 5,000 writes a second";
    let agent = compare(run, record, (name, "MB"), 1, write).await?;
    record.verdicts.extend([
        Verdict::at_most(&format!("{name} ≤ 64 MB"), agent.worst(), MEMORY_GOAL_MB, "MB"),
        at_least("etcd reached 95 % of that rate", lowest_rate, 0.95 * f64::from(WRITES_PER_SECOND), "puts/s"),
    ]);
    Ok(())
}

pub(super) async fn memory_while_catching_up(run: &Run, record: &mut Record, scale: &Scale) -> Result<()> {
    let megabytes = scale.databases_mb.first().copied().unwrap_or_default();
    let catch_up_after_a_freeze = async |daemon: Daemon| {
        let mut cluster = daemon.start(run, 1).await?;
        let client = member::client(&cluster.machines.address(1)).await?;

        cluster.machines.process(1).context("no process")?.freeze()?;
        let mut random = 1;
        for number in 0..2 * megabytes {
            let value = (0..LARGE_VALUE_BYTES / 8).flat_map(|_| data::next_random(&mut random).to_le_bytes());
            member::put(&client, data::key(number), value.collect()).await?;
        }
        cluster.machines.process(1).context("no process")?.thaw()?;

        catch_up(&cluster).await?;
        finish_with_peak_mb(cluster)
    };

    let name = "memory while catching up on 512 KiB values";
    let agent = compare(run, record, (name, "MB"), 1, catch_up_after_a_freeze).await?;
    record.verdicts.push(Verdict::at_most(&format!("{name} ≤ 96 MB"), agent.worst(), CATCH_UP_GOAL_MB, "MB"));
    Ok(())
}

fn finish_with_peak_mb(mut cluster: Supervised<'_>) -> Result<f64> {
    let peak = usage::peak_mb(cluster.machines.process(1).context("no process")?.pid())?;
    cluster.mark_passed()?;
    Ok(peak)
}

fn object(number: u64) -> (String, String) {
    let mut value = data::value(number);
    value.truncate(VALUE_BYTES);
    (data::key(number % KEYS), value)
}

fn at_least(goal: &str, measured: f64, bound: f64, unit: &str) -> Verdict {
    Verdict { goal: goal.into(), measured: format!("{} {unit}", format_number(measured)), met: measured >= bound }
}
