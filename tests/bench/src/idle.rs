//! T9: CPU and memory use of e2d in an idle cluster.

use crate::machines::{MEMBERS, Machines};
use crate::plain::Plain;
use crate::record::{Record, Series, Verdict};
use crate::run::Run;
use crate::supervised::{Store, Supervised};
use crate::usage;
use crate::wait::sleep;
use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Time for a cluster to become idle before the measurement starts.
const WARM_UP: Duration = Duration::from_secs(20);
/// Length of the measurement under e2d.
const SPAN: Duration = Duration::from_mins(2);
/// Length of the baseline measurement of plain etcd.
const SPAN_PLAIN: Duration = Duration::from_mins(1);
/// Maximum resident memory, in MB (10^6 bytes).
const GOAL_MEMORY_MB: f64 = 30.0;
/// Maximum CPU use, in percent of one core.
const GOAL_CPU_PERCENT: f64 = 0.3;

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "Idle overhead: three nodes with a directory store and no clients. After a {} s warm-up, the CPU \
        time and resident memory of each e2d process are read from /proc over {} s. etcd's CPU use is \
        listed under e2d and, over {} s, without it. --runs has no effect.",
        WARM_UP.as_secs(),
        SPAN.as_secs(),
        SPAN_PLAIN.as_secs()
    );
    record.goal = "≤ 30 MB resident, ≤ 0.3 % of a core".into();
    record.data_set = "empty".into();
    record.checked = "the cluster is healthy before and after, with the same leader and processes".into();
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &[])?;
    cluster.start_all()?;
    let before = cluster.wait_healthy(&MEMBERS).await?;
    sleep(WARM_UP).await?;
    let mut pids = BTreeMap::new();
    for n in MEMBERS {
        pids.insert(n, cluster.machines.process(n).context("no process")?.pid());
    }
    let etcds = etcd_pids(&cluster.machines)?;
    run.log(&format!("measuring for {} s", SPAN.as_secs()));
    let start = Instant::now();
    let (own, servers) = (cpu_times(pids.values())?, cpu_times(etcds.values())?);
    sleep(SPAN).await?;
    let took = start.elapsed().as_secs_f64();
    let (own_after, servers_after) = (cpu_times(pids.values())?, cpu_times(etcds.values())?);
    let mut memory = Series::new("e2d, resident memory", "MB");
    let mut core = Series::new("e2d, share of a core", "%");
    let mut server = Series::new("etcd under e2d, share of a core", "%");
    let note = |n: u8| if before.leader == n { "beside the leader" } else { "" };
    for (n, pid) in &pids {
        memory.add(usage::resident_mb(*pid)?, note(*n));
    }
    for (n, (after, before)) in MEMBERS.into_iter().zip(own_after.iter().zip(&own)) {
        core.add(percent(after - before, took), note(n));
    }
    for (n, (after, before)) in MEMBERS.into_iter().zip(servers_after.iter().zip(&servers)) {
        server.add(percent(after - before, took), note(n));
    }
    let after = cluster.wait_healthy(&MEMBERS).await?;
    ensure!(after.leader == before.leader, "the leader changed: the cluster was not idle");
    cluster.machines.mark_passed();
    drop(cluster);
    run.log(&format!("e2d: {:?} %, {:?} MB; etcd under it: {:?} %", values(&core), values(&memory), values(&server)));
    let baseline = measure_baseline(run).await?;
    record.verdicts = vec![
        Verdict::at_most("each e2d: ≤ 30 MB resident", memory.worst(), GOAL_MEMORY_MB, "MB"),
        Verdict::at_most("each e2d: ≤ 0.3 % of a core", core.worst(), GOAL_CPU_PERCENT, "%"),
    ];
    record.series = vec![memory, core, server, baseline];
    Ok(())
}

fn values(series: &Series) -> Vec<f64> {
    series.samples.iter().map(|sample| sample.value).collect()
}

fn percent(cpu_seconds: f64, seconds: f64) -> f64 {
    cpu_seconds / seconds * 100.0
}

/// Measures the CPU use of idle etcd without e2d.
async fn measure_baseline(run: &Run) -> Result<Series> {
    let mut series = Series::new("plain etcd, share of a core", "%");
    let mut cluster = Plain::new(&run.network, &run.binaries)?;
    cluster.start_all()?;
    cluster.wait_healthy().await?;
    sleep(WARM_UP).await?;
    let mut pids = Vec::new();
    for n in MEMBERS {
        pids.push(cluster.machines.process(n).context("no process")?.pid());
    }
    run.log(&format!("measuring plain etcd for {} s", SPAN_PLAIN.as_secs()));
    let start = Instant::now();
    let before = cpu_times(pids.iter())?;
    sleep(SPAN_PLAIN).await?;
    let took = start.elapsed().as_secs_f64();
    for (after, before) in cpu_times(pids.iter())?.iter().zip(&before) {
        series.add(percent(after - before, took), "");
    }
    cluster.machines.mark_passed();
    run.log(&format!("plain etcd: {:?} %", values(&series)));
    Ok(series)
}

/// Returns the PID of etcd on each member's machine.
fn etcd_pids(machines: &Machines<'_>) -> Result<BTreeMap<u8, u32>> {
    let mut found = BTreeMap::new();
    for n in MEMBERS {
        let [pid] = machines.other_pids(n)?[..] else { anyhow::bail!("n{n} does not run exactly one etcd") };
        found.insert(n, pid);
    }
    Ok(found)
}

/// Returns the CPU time of each process, in seconds.
fn cpu_times<'a>(pids: impl Iterator<Item = &'a u32>) -> Result<Vec<f64>> {
    pids.map(|pid| Ok(usage::cpu_seconds(*pid)?)).collect()
}
