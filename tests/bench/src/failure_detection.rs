//! T3: time until both peers detect a killed or partitioned node.

use crate::machines::MEMBERS;
use crate::member::HealthyCluster;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, SETTLE_TIME, seconds_between};
use crate::supervised::{Store, Supervised, status};
use crate::wait::{sleep, until};
use anyhow::{Context, Result, ensure};
use std::process::Command;
use std::time::Instant;

/// Default number of runs per fault.
const RUNS: usize = 20;
/// Maximum detection time at p95, in seconds.
const GOAL: f64 = 3.0;
const SIMULATED_HOURS: u32 = 24;

/// How a machine fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// e2d and etcd are killed.
    Killed,
    /// All its packets are dropped.
    Partitioned,
}

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "Failure detection: time from kill -9 of a node's e2d and etcd, or from a network partition, \
        until both peers report it dead. Default settings, no packet loss; the failed node rotates. Also \
        {SIMULATED_HOURS} simulated hours of three nodes with 10 % packet loss, 5 s freezes and a 10 s eviction \
        timeout."
    );
    record.goal = "p95 ≤ 3 s; 0 live members evicted, false suspicions counted".into();
    record.data_set = "empty".into();
    record.checked = "no member is evicted, and the failed member rejoins with the same ID".into();
    let runs = run.runs.unwrap_or(RUNS);
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &[])?;
    cluster.start_all()?;
    let before = cluster.wait_healthy(&MEMBERS).await?;
    for (fault, name) in [(Fault::Killed, "killed"), (Fault::Partitioned, "partitioned")] {
        let mut series = Series::new(name, "s");
        for (turn, victim) in (1..=runs).zip(MEMBERS.into_iter().cycle()) {
            sleep(SETTLE_TIME / 3).await?;
            let took = run_once(&mut cluster, fault, victim, &before).await?;
            series.add(took, "");
            run.log(&format!("{turn}/{runs}: {name}: {took:.3} s"));
        }
        record.verdicts.push(Verdict::at_most(&format!("{name}: p95 ≤ 3 s"), series.p95(), GOAL, "s"));
        record.series.push(series);
    }
    cluster.machines.mark_passed();
    drop(cluster);
    simulate(run, record)
}

async fn run_once(cluster: &mut Supervised<'_>, fault: Fault, victim: u8, before: &HealthyCluster) -> Result<f64> {
    let others: Vec<u8> = MEMBERS.into_iter().filter(|n| *n != victim).collect();
    for n in MEMBERS {
        cluster.wait_for_peer(&others, n).await?;
    }
    let mut sockets = Vec::new();
    for n in &others {
        sockets.push(e2d::admin::connect(&cluster.socket(*n)).await?);
    }
    let start = match fault {
        Fault::Killed => cluster.machines.power_off(victim)?,
        Fault::Partitioned => {
            let start = Instant::now();
            cluster.machines.network().isolate(victim)?;
            start
        }
    };
    let ((), at) = until("both peers to report the node dead", async || {
        for socket in &mut sockets {
            let reply = status(socket).await?;
            let peer = cluster.peer(&reply, victim).context("the failed node is not listed")?;
            ensure!(!peer.alive, "{} is still alive", peer.node);
        }
        Ok(())
    })
    .await?;
    match fault {
        Fault::Killed => cluster.start(victim)?,
        Fault::Partitioned => cluster.machines.network().heal_all()?,
    }
    let after = cluster.wait_healthy(&MEMBERS).await?;
    ensure!(after.voters == before.voters, "the members changed: {:x?} to {:x?}", before.voters, after.voters);
    cluster.wait_for_peer(&others, victim).await?;
    Ok(seconds_between(start, at))
}

/// Runs the simulator's soak test and records its counts of false suspicions and evictions.
fn simulate(run: &Run, record: &mut Record) -> Result<()> {
    let simulator = run.simulator.as_ref().context("the simulator is not built; run this by cargo xtask bench")?;
    run.log(&format!("simulating {SIMULATED_HOURS} hours"));
    // Ignore the exit code: it reports an eviction, which is a missed goal here and not an error.
    let output = Command::new(simulator.as_str()).args(["--soak", &SIMULATED_HOURS.to_string()]).output()?;
    let stdout = String::from_utf8_lossy(&output.stdout);
    let counted = stdout.lines().next().unwrap_or_default().to_owned();
    run.log(&counted);
    let number =
        |before: &str| -> Option<f64> { counted.split_once(before)?.0.rsplit([' ', ',']).next()?.parse().ok() };
    let (suspicions, evictions) = (number(" false suspicions"), number(" live members removed"));
    let mut series = Series::new(&format!("false suspicions in {SIMULATED_HOURS} simulated hours"), "");
    series.add(suspicions.context("the simulator printed no count of false suspicions")?, counted.clone());
    record.series.push(series);
    record.verdicts.push(Verdict::at_most("0 live members evicted in 24 simulated hours", evictions, 0.0, "evicted"));
    Ok(())
}
