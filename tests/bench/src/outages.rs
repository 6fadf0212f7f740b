//! T16: how long writes, shutdowns and backups take when several processes fail or stop together.

use crate::machines::MEMBERS;
use crate::member;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, SETTLE_TIME, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::wait::{sleep, until};
use anyhow::{Context, Result, ensure};
use e2d_backup::delta;
use e2d_backup::store::{DirectoryStore, RootPolicy};
use e2d_core::base::id::Revision;
use e2d_testkit::check_no_loss;
use std::time::{Duration, Instant};

const RUNS: usize = 5;
const RESTART_DELAY: Duration = Duration::from_secs(1);
const WRITE_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Clone, Copy)]
enum Outage {
    TwoKilled,
    AllStopped(Clients),
    LeaderUnsupervised,
}

/// What the leader's clients do during a shutdown. etcd waits 7 s for a watch, and for a write that has no quorum left.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Clients {
    Finished,
    Writing,
    WritingAndWatching,
}

/// Each outage with its name, and its goal in seconds.
const OUTAGES: [(Outage, &str, f64); 5] = [
    (Outage::TwoKilled, "write gap with two members killed", 3.5),
    (Outage::AllStopped(Clients::Finished), "all nodes stopped", 2.0),
    (Outage::AllStopped(Clients::Writing), "all nodes stopped, with writes in flight", 9.0),
    (Outage::AllStopped(Clients::WritingAndWatching), "all nodes stopped, with a watch", 9.0),
    (Outage::LeaderUnsupervised, "backup gap with the leader's e2d killed", 15.0),
];

pub(crate) async fn measure(run: &Run, record: &mut Record) -> Result<()> {
    record.what = "Three nodes with a directory store. Two of them are killed and restart after 1 s, until the first \
        acknowledged write. All get SIGTERM, until the last has exited: just after a client's last write, during its \
        writes, and also with a watch on the leader. The leader's e2d is killed, until the store has a later write."
        .into();
    record.goal = "median ≤ 3.5 s; ≤ 2 s, or 9 s with an open request; ≤ 15 s".into();
    record.data_set = "initially empty".into();
    record.checked = "after each shutdown, empty disks restore every acknowledged write".into();
    if run.previous.is_some() {
        record.command = format!("{} --previous PATH", record.command);
    }

    let previous = run.previous.iter().map(|binaries| (true, binaries));
    for (is_baseline, binaries) in previous.chain([(false, &run.binaries)]) {
        let build = if is_baseline { "previous release" } else { "this build" };
        let mut cluster = Supervised::new(&run.network, binaries, Store::Directory, &[])?;
        cluster.start_all()?;

        for (outage, name, goal) in OUTAGES {
            let mut series = Series::new(&format!("{build}: {name}"), "s");
            for turn in 0..run.runs.unwrap_or(RUNS) {
                let seconds = Box::pin(run_once(&mut cluster, outage, turn)).await?;
                series.add(seconds, "");
                run.log(&format!("{}: {seconds:.2} s", series.name));
            }
            if !is_baseline {
                record.verdicts.push(Verdict::at_most(&format!("{name}: ≤ {goal} s"), series.median(), goal, "s"));
            }
            record.series.push(series);
        }
        cluster.mark_passed()?;
    }
    Ok(())
}

async fn run_once(cluster: &mut Supervised<'_>, outage: Outage, turn: usize) -> Result<f64> {
    cluster.wait_backed_up(cluster.wait_healthy(&MEMBERS).await?.revision).await?;
    sleep(SETTLE_TIME).await?;
    let leader = cluster.wait_healthy(&MEMBERS).await?.leader;

    match outage {
        Outage::TwoKilled => kill_two(cluster, MEMBERS[turn % MEMBERS.len()]).await,
        Outage::AllStopped(clients) => stop_all(cluster, leader, clients, turn).await,
        Outage::LeaderUnsupervised => kill_supervisor(cluster, leader).await,
    }
}

async fn kill_two(cluster: &mut Supervised<'_>, survivor: u8) -> Result<f64> {
    let victims: Vec<u8> = MEMBERS.into_iter().filter(|n| *n != survivor).collect();
    let killed_at = cluster.machines.power_off_all(&victims)?;

    sleep(RESTART_DELAY.saturating_sub(killed_at.elapsed())).await?;
    victims.iter().try_for_each(|n| cluster.start(*n))?;
    Ok(seconds_between(killed_at, member::first_write(&cluster.machines.addresses(&MEMBERS)).await?))
}

async fn stop_all(cluster: &mut Supervised<'_>, leader: u8, clients: Clients, turn: usize) -> Result<f64> {
    let address = cluster.machines.address(leader);
    let prefix = format!("bench/stop/{clients:?}/{turn}/");
    let mut watch = None;
    if clients == Clients::WritingAndWatching {
        let mut client = etcd_client::Client::connect([format!("http://{address}:2379")], None).await?;
        watch = Some(client.watch("unchanged", None).await?);
    }
    let writer = member::start_writer(&address, WRITE_INTERVAL, member::numbered(prefix.clone())).await?;
    sleep(SETTLE_TIME).await?;

    let mut time_shutdown = || -> Result<f64> {
        let started = Instant::now();
        cluster.stop_all()?;
        Ok(seconds_between(started, Instant::now()))
    };
    let (acks, seconds) = if clients == Clients::Finished {
        (writer.finish()?, time_shutdown()?)
    } else {
        let seconds = time_shutdown()?;
        (writer.finish()?, seconds)
    };
    drop(watch);

    MEMBERS.into_iter().try_for_each(|n| cluster.machines.wipe(n))?;
    cluster.start_all()?;
    cluster.wait_healthy(&MEMBERS).await?;
    check_no_loss(&acks, &prefix, member::keys(&address, &prefix).await?)?;
    Ok(seconds)
}

async fn kill_supervisor(cluster: &mut Supervised<'_>, leader: u8) -> Result<f64> {
    let client = member::client(&cluster.machines.address(leader)).await?;
    let store = DirectoryStore::new(cluster.store_dir(), RootPolicy::MustExist);

    let killed_at = Instant::now();
    cluster.machines.process(leader).context("no process")?.kill()?;
    let revision = Revision(member::put(&client, "bench/unsupervised".to_owned(), vec![]).await?);
    let ((), stored_at) = until("the write's delta", async || {
        ensure!(delta::all_deltas(&store).await?.iter().any(|name| name.last >= revision), "not stored");
        Ok(())
    })
    .await?;

    cluster.start(leader)?;
    Ok(seconds_between(killed_at, stored_at))
}
