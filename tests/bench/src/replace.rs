//! T2: time until a failed member's replacement serves a linearizable read.

use crate::machines::{MACHINES, MEMBERS};
use crate::member;
use crate::plain::Plain;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, SETTLE_TIME, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::timeline;
use crate::wait::{sleep, until};
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::time::Instant;

/// Default number of runs with the replacement at the same address, and at another address.
const RUNS: (usize, usize) = (10, 4);
/// Data set sizes in MB.
const DATA_SETS: [u64; 2] = [10, 100];
/// Maximum replacement time with proof that the member is gone, in seconds.
const GOAL: f64 = 4.0;
/// Maximum replacement time without such proof, in seconds beyond the health check timeout.
const GOAL_OTHER_ADDRESS: f64 = 5.0;
/// How long a member must be unreachable to be replaced without such proof.
const HEALTH_CHECK_TIMEOUT_SECS: u32 = 10;

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = format!(
        "Member replacement: time from the loss of one of three machines and its disk (or the start of \
        its replacement, if later) until the replacement is a voter and serves a linearizable read. The \
        same-address case uses default settings; the other uses a spare node and --health-check-timeout \
        {HEALTH_CHECK_TIMEOUT_SECS}s. The baseline runs member remove, member add --learner, start and promote back to back. The \
        failed member rotates and includes the leader."
    );
    record.goal = format!(
        "≤ 4 s (p95) on the same address; elsewhere ≤ timeout + 5 s = {} s",
        f64::from(HEALTH_CHECK_TIMEOUT_SECS) + GOAL_OTHER_ADDRESS
    );
    record.data_set = "10 MB and 100 MB in values of 64 KiB that do not compress".into();
    record.checked = "the dead member is removed, its replacement has a new ID and serves linearizable reads, the \
        cluster ID is unchanged, and the revision never decreases"
        .into();
    for megabytes in DATA_SETS {
        measure_baseline(run, record, megabytes).await?;
        measure_same_address(run, record, megabytes).await?;
        measure_other_address(run, record, megabytes).await?;
    }
    Ok(())
}

async fn measure_baseline(run: &Run, record: &mut Record, megabytes: u64) -> Result<()> {
    let runs = run.runs.unwrap_or(RUNS.0);
    let mut series = Series::new(&format!("plain etcd by hand, {megabytes} MB (baseline)"), "s");
    let mut cluster = Plain::new(&run.network, &run.binaries)?;
    cluster.start_all()?;
    let mut before = cluster.wait_healthy().await?;
    member::load(&cluster.machines.address(1), megabytes).await?;
    for (turn, victim) in (1..=runs).zip(MEMBERS.into_iter().cycle()) {
        sleep(SETTLE_TIME).await?;
        let survivor = survivor(&MEMBERS, victim)?;
        cluster.machines.power_off(victim)?;
        cluster.machines.wipe(victim)?;
        // An operator adds the member before starting it, so the baseline is timed from the first command.
        let start = Instant::now();
        cluster.replace(victim, survivor).await?;
        let at = wait_for_replacement(&cluster.machines.address(victim), &before.voters).await?;
        let note = if before.leader == victim { "the leader died" } else { "" };
        let after = cluster.wait_healthy().await?;
        ensure!(after.revision >= before.revision, "the revision went back to {}", after.revision);
        before = after;
        series.add(seconds_between(start, at), note);
        run.log(&format!("{turn}/{runs}: {}: {:.3} s {note}", series.name, seconds_between(start, at)));
    }
    cluster.machines.mark_passed();
    record.series.push(series);
    Ok(())
}

async fn measure_same_address(run: &Run, record: &mut Record, megabytes: u64) -> Result<()> {
    let runs = run.runs.unwrap_or(RUNS.0);
    let mut series = Series::new(&format!("e2d, same address, {megabytes} MB"), "s");
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &[])?;
    cluster.start_all()?;
    let mut before = cluster.wait_healthy(&MEMBERS).await?;
    member::load(&cluster.machines.address(1), megabytes).await?;
    for (turn, victim) in (1..=runs).zip(MEMBERS.into_iter().cycle()) {
        sleep(SETTLE_TIME).await?;
        cluster.machines.power_off(victim)?;
        cluster.machines.wipe(victim)?;
        let (start, clock) = (Instant::now(), jiff::Timestamp::now());
        cluster.start(victim)?;
        let at = wait_for_replacement(&cluster.machines.address(victim), &before.voters).await?;
        let note = if before.leader == victim { "the leader died" } else { "" };
        let after = cluster.wait_healthy(&MEMBERS).await?;
        ensure!(after.revision >= before.revision, "the revision went back to {}", after.revision);
        before = after;
        series.add(seconds_between(start, at), note);
        if megabytes == DATA_SETS[1] && series.newest_is_largest() {
            record.timeline = timeline::since(&cluster.machines, clock);
        }
        run.log(&format!("{turn}/{runs}: {}: {:.3} s {note}", series.name, seconds_between(start, at)));
    }
    cluster.machines.mark_passed();
    record.verdicts.push(Verdict::at_most(&format!("{}: p95 ≤ 4 s", series.name), series.p95(), GOAL, "s"));
    record.series.push(series);
    Ok(())
}

async fn measure_other_address(run: &Run, record: &mut Record, megabytes: u64) -> Result<()> {
    let runs = run.runs.unwrap_or(RUNS.1);
    let mut series = Series::new(&format!("e2d, another address, {megabytes} MB"), "s");
    let options = ["--health-check-timeout", &format!("{HEALTH_CHECK_TIMEOUT_SECS}s")];
    let mut cluster = Supervised::new(&run.network, &run.binaries, Store::Directory, &options)?;
    cluster.start_all()?;
    let mut members = MEMBERS.to_vec();
    let mut spare = MACHINES;
    let mut before = cluster.wait_healthy(&members).await?;
    member::load(&cluster.machines.address(1), megabytes).await?;
    for turn in 1..=runs {
        cluster.start(spare)?;
        cluster.wait_for_peer(&members, spare).await?;
        sleep(SETTLE_TIME).await?;
        let slot = turn % members.len();
        let victim = members[slot];
        let start = cluster.machines.power_off(victim)?;
        let at = wait_for_replacement(&cluster.machines.address(spare), &before.voters).await?;
        let note = if before.leader == victim { "the leader died" } else { "" };
        members[slot] = spare;
        let after = cluster.wait_healthy(&members).await?;
        ensure!(after.revision >= before.revision, "the revision went back to {}", after.revision);
        before = after;
        cluster.machines.wipe(victim)?;
        spare = victim;
        series.add(seconds_between(start, at), note);
        run.log(&format!("{turn}/{runs}: {}: {:.3} s {note}", series.name, seconds_between(start, at)));
    }
    cluster.machines.mark_passed();
    let bound = f64::from(HEALTH_CHECK_TIMEOUT_SECS) + GOAL_OTHER_ADDRESS;
    record.verdicts.push(Verdict::at_most(&format!("{}: p95 ≤ timeout + 5 s", series.name), series.p95(), bound, "s"));
    record.series.push(series);
    Ok(())
}

/// Returns a member's machine other than `victim`.
fn survivor(members: &[u8], victim: u8) -> Result<u8> {
    members.iter().copied().find(|n| *n != victim).context("no surviving member")
}

/// Returns when the replacement at `address` first served a linearizable read as one of three voters.
async fn wait_for_replacement(address: &str, before: &BTreeSet<u64>) -> Result<Instant> {
    let client = member::client(address).await?;
    let listed = until("the replacement to serve", async || {
        client.revision(e2d_etcd::client::Consistency::Linearizable).await?;
        let members = client.members(e2d_etcd::client::Consistency::Linearizable).await?;
        let voters = member::voters(&members);
        ensure!(members.len() == 3 && voters.len() == 3, "{} members, {} voters", members.len(), voters.len());
        ensure!(voters.difference(before).count() == 1, "no new voter");
        Ok(())
    });
    Ok(listed.await?.1)
}
