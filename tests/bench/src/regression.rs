//! T13: a snapshot, and a scale to zero and back, compared with the previous release in the same run.

use crate::data::{self, Data};
use crate::machines::Binaries;
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, SETTLE_TIME, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::wait::{run_command, sleep, until};
use anyhow::{Context, Result, ensure};
use std::process::Command;
use std::time::{Duration, Instant};

const RUNS: usize = 7;
const MEGABYTES: u64 = 256;
/// The largest acceptable ratio of the medians.
const GOAL: f64 = 1.05;
const EXPORT_GOAL: f64 = 1.25;
const DISCONNECT_TIME: Duration = Duration::from_millis(50);
const STEPS: [&str; 3] = ["snapshot", "graceful shutdown", "restore on new machines"];

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    let previous = run.previous.as_ref().context("T13 needs --previous, the e2d binary of the previous release")?;
    record.what = "Three nodes with a directory store alternate between this build and the previous release. Each run \
        times `e2d snapshot save`, then the exit of all nodes after SIGTERM, and then the first acknowledged write on \
        three empty machines with the same addresses and new machine IDs. Last, both builds export a snapshot with \
        deltas that rewrite half of its objects."
        .into();
    record.goal = format!("snapshot, and shutdown plus restore: ≤ {GOAL} × the previous release");
    record.data_set = format!("{MEGABYTES} MB of {}", data::DESCRIPTION);
    record.checked = "all objects and the last write before the shutdown are present".into();
    record.command = format!("{} --previous PATH", record.command);
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &[])?;
    cluster.replace_machines()?;
    cluster.start_all()?;
    cluster.wait_healthy(&cluster.members()).await?;
    let data = Data::write(&cluster.machines.address(1), MEGABYTES).await?;
    let builds = [("previous release", previous), ("this build", &run.binaries)];
    let mut series = builds.map(|(name, _)| STEPS.map(|step| Series::new(&format!("{name}: {step}"), "s")));
    let runs = run.runs.unwrap_or(RUNS);
    for turn in 0..runs {
        // Neither build always goes first.
        for build in [turn % 2, 1 - turn % 2] {
            let (name, binaries) = builds[build];
            let took = run_once(&mut cluster, binaries, data, &format!("bench/regression/{turn}/{build}")).await?;
            series[build].iter_mut().zip(took).for_each(|(series, seconds)| series.add(seconds, ""));
            run.log(&format!("{}/{runs}: {name}: {took:.2?} s", turn + 1));
        }
    }
    let ratio = |steps: std::ops::Range<usize>| {
        let total = |build: usize| series[build][steps.clone()].iter().map(Series::median).sum::<Option<f64>>();
        Some(total(1)? / total(0)?)
    };
    for (what, steps) in [("snapshot", 0..1), ("shutdown and restore", 1..3)] {
        record.verdicts.push(Verdict::at_most(
            &format!("{what}: ≤ {GOAL} × the previous release"),
            ratio(steps),
            GOAL,
            "×",
        ));
    }
    record.series.extend(series.into_iter().flatten());

    Box::pin(measure_export(&mut cluster, builds, runs, record)).await?;
    cluster.mark_passed()
}

/// Rewrites half of the objects, and times `snapshot export --with-deltas`. This build also compacts the result.
async fn measure_export(
    cluster: &mut Supervised<'_>,
    builds: [(&str, &Binaries); 2],
    runs: usize,
    record: &mut Record,
) -> Result<()> {
    let members = cluster.members();
    cluster.wait_backed_up(cluster.wait_healthy(&members).await?.revision).await?;
    Data::write(&cluster.machines.address(1), MEGABYTES / 2).await?;
    cluster.wait_backed_up(cluster.wait_healthy(&members).await?.revision).await?;
    cluster.stop_all()?;

    let file = cluster.machines.dir().join("export.db");
    let mut series = builds.map(|(name, _)| Series::new(&format!("{name}: export with deltas"), "s"));
    for build in (0..runs).flat_map(|turn| [turn % 2, 1 - turn % 2]) {
        let mut export = Command::new(builds[build].1.e2d.as_str());
        export.args(["snapshot", "export", "--with-deltas", "--to", file.as_str()]);
        cluster.add_store(&mut export);

        let start = Instant::now();
        run_command(export).await?;
        series[build].add(seconds_between(start, Instant::now()), "");
        fs_err::remove_file(&file)?;
    }

    let goal = format!("export with deltas: ≤ {EXPORT_GOAL} × the previous release");
    record.verdicts.push(Verdict::at_most(&goal, series[1].ratio_to(&series[0]), EXPORT_GOAL, "×"));
    record.series.extend(series);
    Ok(())
}

/// Returns the seconds of each of [`STEPS`].
async fn run_once<'a>(cluster: &mut Supervised<'a>, binaries: &'a Binaries, data: Data, key: &str) -> Result<[f64; 3]> {
    let members = cluster.members();
    let addresses = cluster.machines.addresses(&members);
    cluster.wait_backed_up(cluster.wait_healthy(&members).await?.revision).await?;
    cluster.machines.power_off_all(&members)?;
    cluster.binaries = binaries;
    cluster.start_all()?;
    cluster.wait_healthy(&members).await?;
    sleep(SETTLE_TIME).await?;
    let client = member::client(&addresses[0]).await?;
    let snapshot = until("a snapshot", async || {
        let leader = cluster.wait_healthy(&members).await?.leader;
        let start = Instant::now();
        cluster.run_e2d(leader, &["snapshot", "save"]).await?;
        Ok(seconds_between(start, Instant::now()))
    });
    let (snapshot, _) = snapshot.await?;
    sleep(SETTLE_TIME).await?;
    member::put(&client, key.to_owned(), vec![]).await?;

    // etcd waits 5 s for a client that does not answer, and this one cannot while the shutdown blocks its runtime.
    drop(client);
    sleep(DISCONNECT_TIME).await?;

    let start = Instant::now();
    cluster.stop_all()?;
    let shutdown = seconds_between(start, Instant::now());

    members.iter().try_for_each(|n| cluster.machines.wipe(*n))?;
    cluster.replace_machines()?;
    let start = Instant::now();
    cluster.start_all()?;
    let restore = seconds_between(start, member::first_write(&addresses).await?);
    cluster.wait_healthy(&members).await?;
    ensure!(data::count(&member::client(&addresses[0]).await?, key).await? == 1, "{key} is lost");
    data.check(&addresses[0]).await?;
    Ok([snapshot, shutdown, restore])
}
