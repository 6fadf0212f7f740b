//! T8: write pause during a graceful leadership transfer.

use crate::machines::MEMBERS;
use crate::member;
use crate::plain::Plain;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, SETTLE_TIME};
use crate::supervised::{Store, Supervised};
use crate::wait::{sleep, until};
use anyhow::{Context, Result, ensure};
use e2d_testkit::{Writer, check_no_loss, longest_gap};
use std::time::Duration;

/// Default number of runs per transfer method.
const RUNS: usize = 15;
/// Maximum gap between acknowledgements, in milliseconds.
const GOAL: f64 = 200.0;
/// Interval between the starts of two writes. A write does not wait for the previous one.
const WRITE_INTERVAL: Duration = Duration::from_millis(5);
/// How long the client writes before the transfer, and again after it.
const WRITE_MARGIN: Duration = Duration::from_secs(2);

/// What triggers the leadership transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trigger {
    Sigterm,
    StepDown,
}

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "Leadership transfer: the longest gap between acknowledgements for a client that writes to a \
        follower every 5 ms, from 2 s before the transfer to 2 s after. The leader's e2d receives \
        SIGTERM or `e2d step-down`. The baseline is move-leader on plain etcd."
        .into();
    record.goal = "≤ 200 ms".into();
    record.data_set = "initially empty".into();
    record.checked = "all acknowledged writes are present, the leader has changed, and e2d exits with code 0".into();
    let runs = run.runs.unwrap_or(RUNS);
    Box::pin(measure_baseline(run, record, runs)).await?;
    for (trigger, name) in [(Trigger::Sigterm, "e2d, SIGTERM"), (Trigger::StepDown, "e2d step-down")] {
        Box::pin(measure_e2d(run, record, runs, trigger, name)).await?;
    }
    Ok(())
}

async fn measure_baseline(run: &Run, record: &mut Record, runs: usize) -> Result<()> {
    let mut series = Series::new("plain etcd, move-leader (baseline)", "ms");
    let mut cluster = Plain::new(&run.network, &run.binaries)?;
    cluster.start_all()?;
    for turn in 1..=runs {
        let before = cluster.wait_healthy().await?;
        let (follower, transferee) = followers(before.leader, turn);
        let transferee = member::client(&cluster.machines.address(transferee)).await?.status().await?.member;
        let leader = member::client(&cluster.machines.address(before.leader)).await?;
        let address = cluster.machines.address(follower);
        let writer = member::start_writer(&address, WRITE_INTERVAL, member::numbered(prefix(turn))).await?;
        sleep(WRITE_MARGIN).await?;
        leader.move_leader(transferee).await?;
        sleep(WRITE_MARGIN).await?;
        let gap = longest_gap_ms(writer, &address, turn).await?;
        ensure!(cluster.wait_healthy().await?.leader != before.leader, "the leader did not change");
        series.add(gap, "");
        run.log(&format!("{turn}/{runs}: {}: {gap:.1} ms", series.name));
    }
    cluster.machines.mark_passed();
    record.series.push(series);
    Ok(())
}

async fn measure_e2d(run: &Run, record: &mut Record, runs: usize, trigger: Trigger, name: &str) -> Result<()> {
    let mut series = Series::new(name, "ms");
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &[])?;
    cluster.start_all()?;
    for turn in 1..=runs {
        let before = cluster.wait_healthy(&MEMBERS).await?;
        // A member that has just joined is not yet eligible as the transferee.
        sleep(SETTLE_TIME).await?;
        let (follower, _) = followers(before.leader, turn);
        let address = cluster.machines.address(follower);
        let writer = member::start_writer(&address, WRITE_INTERVAL, member::numbered(prefix(turn))).await?;
        sleep(WRITE_MARGIN).await?;
        match trigger {
            Trigger::Sigterm => {
                cluster.machines.process(before.leader).context("no process")?.terminate()?;
                let leader = before.leader;
                let (status, _) = until("e2d to exit", async || {
                    cluster.machines.process(leader).context("no process")?.exit_status()?.context("still running")
                })
                .await?;
                ensure!(status.success(), "e2d exited with {status}");
            }
            Trigger::StepDown => cluster.run_e2d(before.leader, &["step-down"]).await?,
        }
        sleep(WRITE_MARGIN).await?;
        let gap = longest_gap_ms(writer, &address, turn).await?;
        if trigger == Trigger::Sigterm {
            cluster.start(before.leader)?;
        }
        ensure!(cluster.wait_healthy(&MEMBERS).await?.leader != before.leader, "the leader did not change");
        series.add(gap, "");
        run.log(&format!("{turn}/{runs}: {name}: {gap:.1} ms"));
    }
    cluster.machines.mark_passed();
    record.verdicts.push(Verdict::at_most(&format!("{name}: p95 ≤ 200 ms"), series.p95(), GOAL, "ms"));
    record.series.push(series);
    Ok(())
}

/// Returns the two followers, in an order that alternates with `turn`.
fn followers(leader: u8, turn: usize) -> (u8, u8) {
    let others: Vec<u8> = MEMBERS.into_iter().filter(|n| *n != leader).collect();
    (others[turn % 2], others[(turn + 1) % 2])
}

/// Returns the key prefix of one run.
fn prefix(turn: usize) -> String {
    format!("bench/hand-over/{turn:03}/")
}

/// Stops the writer and returns the longest time between two acknowledgements, in milliseconds.
async fn longest_gap_ms(writer: Writer, address: &str, turn: usize) -> Result<f64> {
    let acks = writer.finish()?;
    check_no_loss(&acks, &prefix(turn), member::keys(address, &prefix(turn)).await?)?;
    ensure!(acks.len() > 1, "only {} writes were acknowledged", acks.len());
    Ok(longest_gap(acks.iter().map(|ack| ack.at)).as_secs_f64() * 1000.0)
}
