//! How soon the backups resume after a rollback and after a crash.

use super::{Builds, series_pair, wait_green, write};
use crate::data::Data;
use crate::record::{Record, Series, Verdict};
use crate::run::{Run, seconds_between};
use crate::supervised::{Store, Supervised};
use crate::wait::{run_command, until};
use anyhow::{Context, Result, ensure};
use e2d_backup::delta;
use e2d_backup::store::{DirectoryStore, RootPolicy};
use std::process::Command;
use std::time::Instant;

const ROLLBACK_MEGABYTES: u64 = 256;
const ROLLBACK_GOAL_SECONDS: f64 = 30.0;
const CRASH_MEGABYTES: u64 = 2000;
const CRASH_GOAL_SECONDS: f64 = 20.0;
const NAME: &str = "etcd-0.etcd.test";

pub(super) async fn rollback(run: &Run, record: &mut Record) -> Result<()> {
    let mut cluster = Supervised::with_size(1, &run.network, &run.binaries, Store::Directory, &[])?;
    cluster.start_all()?;
    wait_green(&cluster, 1).await?;
    Data::write(&cluster.machines.address(1), ROLLBACK_MEGABYTES).await?;

    let mut snapshot = Series::new(&format!("snapshot of {ROLLBACK_MEGABYTES} MB"), "s");
    let mut healing = Series::new("rollback: start to proved backups", "s");
    let (disk, image) = (cluster.machines.data_dir(1), cluster.machines.dir().join("image"));
    for _ in 0..run.runs.unwrap_or(2) {
        wait_green(&cluster, 1).await?;
        let save = async || {
            let started = Instant::now();
            cluster.run_e2d(1, &["snapshot", "save"]).await?;
            Ok(seconds_between(started, Instant::now()))
        };
        snapshot.add(until("a snapshot", save).await?.0, "");

        // etcd is idle, so its files do not change during the copy.
        wait_green(&cluster, 1).await?;
        let mut copy = Command::new("cp");
        copy.args(["-a", disk.as_str(), image.as_str()]);
        run_command(copy).await?;
        for _ in 0..2 {
            wait_green(&cluster, 1).await?;
        }

        cluster.machines.power_off(1)?;
        cluster.machines.wipe(1)?;
        fs_err::rename(&image, &disk)?;
        let started = Instant::now();
        cluster.start_all()?;
        wait_green(&cluster, 1).await?;
        healing.add(seconds_between(started, Instant::now()), "");
        run.log(&format!("{}: {:.1} s", healing.name, healing.latest()));
    }

    let bound = ROLLBACK_GOAL_SECONDS + snapshot.median().context("no runs")?;
    record.verdicts.push(Verdict::at_most("rollback: ≤ 30 s + a snapshot", healing.worst(), bound, "s"));
    record.series.extend([snapshot, healing]);
    cluster.mark_passed()
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Writer {
    Node,
    NamedNode,
    Agent,
}

pub(super) async fn first_delta(run: &Run, builds: Builds<'_>, record: &mut Record) -> Result<()> {
    for (writer, name) in
        [(Writer::Node, "a node"), (Writer::NamedNode, "a node with a name"), (Writer::Agent, "an agent")]
    {
        let mut cluster = prepare(run, builds, writer).await?;
        let mut alone = series_pair(&format!("first delta of {name}"), "s");
        let mut with_standby = series_pair("first delta of an agent with a standby", "s");

        for (build, binaries) in builds.into_iter().enumerate() {
            cluster.stop_all()?;
            cluster.binaries = binaries;
            cluster.start_all()?;
            wait_green(&cluster, 1).await?;
            alone[build].add(crash_and_restart(&mut cluster, writer).await?, "");
            wait_green(&cluster, 1).await?;

            if writer == Writer::Agent {
                with_standby[build].add(crash_beside_standby(&mut cluster).await?, "");
            }
        }

        for [previous, current] in [alone, with_standby].into_iter().filter(|pair| !pair[0].samples.is_empty()) {
            run.log(&format!("{}: {:.1} s, previously {:.1} s", current.name, current.latest(), previous.latest()));
            let goal = format!("{}: ≤ {CRASH_GOAL_SECONDS} s at 2 GB", current.name.replace(": this build", ""));
            record.verdicts.push(Verdict::at_most(&goal, current.worst(), CRASH_GOAL_SECONDS, "s"));
            record.series.extend([previous, current]);
        }
        cluster.mark_passed()?;
    }
    Ok(())
}

/// Returns one member with its data, whose backups the previous release writes.
async fn prepare<'a>(run: &'a Run, builds: Builds<'a>, writer: Writer) -> Result<Supervised<'a>> {
    let options: &[&str] = match writer {
        Writer::NamedNode => &["--advertise-host", NAME, "--gossip-pool=bench"],
        Writer::Node | Writer::Agent => &[],
    };
    let mut cluster = Supervised::with_size(1, &run.network, builds[0], Store::Directory, options)?;
    match writer {
        Writer::NamedNode => cluster.add_host_name(1, NAME)?,
        Writer::Agent => cluster.start_plain_etcd()?,
        Writer::Node => {}
    }

    cluster.start_all()?;
    wait_green(&cluster, 1).await?;
    Data::write(&cluster.machines.address(1), CRASH_MEGABYTES).await?;
    wait_green(&cluster, 1).await?;
    until("a snapshot", async || cluster.run_e2d(1, &["snapshot", "save"]).await).await?;
    Ok(cluster)
}

/// Returns the seconds from the restart of machine 1's e2d until a later write is in a delta.
async fn crash_and_restart(cluster: &mut Supervised<'_>, writer: Writer) -> Result<f64> {
    if writer == Writer::Agent {
        cluster.machines.process(1).context("no agent")?.kill()?;
    } else {
        cluster.machines.power_off(1)?;
    }

    let started = Instant::now();
    cluster.start(1)?;
    let revision = write(cluster).await?;

    let store = DirectoryStore::new(cluster.store_dir(), RootPolicy::MustExist);
    let has_delta = async || {
        let last = delta::all_deltas(&store).await?.last().map_or(0, |name| name.last.0);
        ensure!(last >= revision, "the deltas end at revision {last}");
        Ok(())
    };
    Ok(seconds_between(started, until("a delta", has_delta).await?.1))
}

async fn crash_beside_standby(cluster: &mut Supervised<'_>) -> Result<f64> {
    cluster.start(2)?;
    wait_green(cluster, 2).await?;
    let seconds = crash_and_restart(cluster, Writer::Agent).await?;

    cluster.machines.power_off(2)?;
    wait_green(cluster, 1).await?;
    Ok(seconds)
}
