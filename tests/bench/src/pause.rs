//! T7: time to pause and resume a cluster, and a check that nothing is lost.

use crate::data::{self, Data};
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, SETTLE_TIME, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::wait::{sleep, until};
use anyhow::{Result, ensure};
use e2d_testkit::check_no_loss;
use std::time::{Duration, Instant};

/// Default number of runs per case.
const RUNS: usize = 7;
/// Database size.
const MEGABYTES: u64 = 256;
/// Maximum seconds until the first write, and until there are three voters: T6's allowance for a restore of this size,
/// plus 10 s.
const GOALS: (f64, f64) = (15.0 * 0.256 + 10.0, 25.0 * 0.256 + 10.0);
const WRITE_INTERVAL: Duration = Duration::from_millis(10);

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "Pause and resume: three nodes with a directory store are paused with `e2d pause --yes` under 100 \
        writes a second, then stopped. They restart with their disks or with empty ones, and `e2d \
        resume` is retried until accepted. Times run from the restart to the first acknowledged write \
        and to three voters. The duration of the pause command is listed too."
        .into();
    record.goal = "nothing lost; back ≤ T6 + 10 s".into();
    record.data_set = format!("{MEGABYTES} MB of {}", data::DESCRIPTION);
    record.checked = "all objects and acknowledged writes are present, and the revision never decreases".into();
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &[])?;
    cluster.start_all()?;
    cluster.wait_healthy(&cluster.members()).await?;
    let data = Data::write(&cluster.machines.address(1), MEGABYTES).await?;
    run.log(&format!("{MEGABYTES} MB written"));
    let mut pauses = Series::new("pause", "s");
    let runs = run.runs.unwrap_or(RUNS);
    for (name, wiped) in [("with their disks", false), ("without their disks", true)] {
        let mut write = Series::new(&format!("{name}: first write"), "s");
        let mut voters = Series::new(&format!("{name}: three voters"), "s");
        for turn in 1..=runs {
            sleep(SETTLE_TIME).await?;
            let took = run_once(&mut cluster, data, &format!("bench/pause/{wiped}/{turn:03}/"), wiped).await?;
            pauses.add(took.pause, name);
            write.add(took.write, "");
            voters.add(took.voters, "");
            run.log(&format!(
                "{turn}/{runs}: {name}: paused in {:.2} s, {:.2} s, {:.2} s",
                took.pause, took.write, took.voters
            ));
        }
        record.verdicts.extend([
            Verdict::at_most(&format!("{name}, first write: p95 ≤ {:.1} s", GOALS.0), write.p95(), GOALS.0, "s"),
            Verdict::at_most(&format!("{name}, three voters: p95 ≤ {:.1} s", GOALS.1), voters.p95(), GOALS.1, "s"),
        ]);
        record.series.extend([write, voters]);
    }
    record.series.push(pauses);
    cluster.mark_passed()
}

/// Durations in seconds.
struct Timings {
    pause: f64,
    write: f64,
    voters: f64,
}

async fn run_once(cluster: &mut Supervised<'_>, data: Data, prefix: &str, wiped: bool) -> Result<Timings> {
    let members = cluster.members();
    let addresses = cluster.machines.addresses(&members);
    let writer = member::start_writer(&addresses[0], WRITE_INTERVAL, member::numbered(prefix.to_owned())).await?;
    sleep(SETTLE_TIME / 3).await?;
    let start = Instant::now();
    cluster.run_e2d(2, &["pause", "--yes"]).await?;
    let pause = seconds_between(start, Instant::now());
    let acks = writer.finish()?;
    cluster.machines.power_off_all(&members)?;
    if wiped {
        members.iter().try_for_each(|n| cluster.machines.wipe(*n))?;
    }
    let start = Instant::now();
    cluster.start_all()?;
    until("a node to accept the resume request", async || cluster.run_e2d(2, &["resume", "--no-wait"]).await).await?;
    let write = seconds_between(start, member::first_write(&addresses).await?);
    let after = cluster.wait_healthy(&members).await?;
    let voters = seconds_between(start, Instant::now());
    check_no_loss(&acks, prefix, member::keys(&addresses[0], prefix).await?)?;
    ensure!(acks.iter().all(|ack| ack.revision < after.revision), "the revision went back to {}", after.revision);
    data.check(&addresses[0]).await?;
    Ok(Timings { pause, write, voters })
}
