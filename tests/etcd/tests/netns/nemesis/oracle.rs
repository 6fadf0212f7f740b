//! Whenever a status is green, restores a copy of the store and compares it with etcd. Only etcdctl reads the keys.

use super::clients::PREFIX;
use super::site::Site;
use anyhow::{Context as _, Result, bail, ensure};
use camino::Utf8Path;
use e2d_testkit::{EtcdVersion, Network, Parts, Process, copy, run_command, wait_for, without_e2d_variables};
use e2d_tests_etcd::WAIT_TIMEOUT;
use serde_json::Value;
use std::process::Command;
use std::time::{Duration, Instant};

/// How long a status may stay green after another site has taken over: two polls of the store, on a busy machine.
const DETECTION_TIME: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// What one look at a site has found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    NotGreen,
    /// A restore is etcd's history, as far as the status says.
    Lagging,
    /// All machines are green, and a restore has all of etcd's writes.
    Complete,
}

/// Checks these sites for a while.
pub(super) fn watch(sites: &[&Site], duration: Duration) -> Result<()> {
    let end = Instant::now() + duration;
    while Instant::now() < end {
        sites.iter().try_for_each(|site| check(site).map(drop))?;
        std::thread::sleep(POLL_INTERVAL * 4);
    }
    Ok(())
}

/// Checks a site until its backups are complete.
pub(super) fn wait_until_restorable(site: &Site) -> Result<()> {
    let deadline = Instant::now() + WAIT_TIMEOUT;
    while check(site)? != Verdict::Complete {
        ensure!(Instant::now() < deadline, "the backups have not healed:\n{}", site.describe());
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Fails if a restore is wrong for longer than the site needs to notice another writer.
fn check(site: &Site) -> Result<Verdict> {
    let started = Instant::now();
    loop {
        let green = site.green_statuses();
        let Some(reported) = green.iter().map(|status| status["store"]["reaches_revision"].as_i64()).max() else {
            return Ok(Verdict::NotGreen);
        };

        // An epoch has no backups until its first snapshot, and its status says so.
        let Some(reported) = reported else { return Ok(Verdict::Lagging) };
        let is_overdue = started.elapsed() > DETECTION_TIME;
        match compare(site, reported, &Parts::e2d()?) {
            Ok(true) if green.len() == site.cluster().all().count() => return Ok(Verdict::Complete),
            Ok(_) => return Ok(Verdict::Lagging),
            Err(error) if is_overdue => bail!("the status is green, but {error:#}\n{}", site.describe()),
            Err(_) => std::thread::sleep(POLL_INTERVAL),
        }
    }
}

/// Checks that another release restores etcd's keys from a site's complete backups, or else refuses the store.
pub(super) fn check_restore_by(site: &Site, e2d: &Utf8Path) -> Result<()> {
    match compare(site, 0, e2d) {
        Ok(is_complete) => ensure!(is_complete, "{e2d} restores an earlier revision"),
        Err(error) if site.has_forked()? => ensure!(format!("{error:#}").contains("upgrade e2d"), "{error:#}"),
        Err(error) => return Err(error.context(format!("with {e2d}"))),
    }
    Ok(())
}

/// Returns whether the restore has etcd's latest revision.
fn compare(site: &Site, reported: i64, e2d: &Utf8Path) -> Result<bool> {
    let dir = site.cluster().dir().join("oracle");
    if dir.exists() {
        fs_err::remove_dir_all(&dir)?;
    }
    fs_err::create_dir(&dir)?;
    copy(&site.store, &dir.join("store"))?;

    let revision = restore(&dir, e2d).context("the restore fails")?;
    ensure!(revision >= reported, "a restore ends at revision {revision}, and not at {reported}");

    let live = site.cluster().etcdctl(&["get", PREFIX, "--prefix", "-w", "json", "--rev", &revision.to_string()]);
    let live: Value = serde_json::from_str(&live.with_context(|| format!("etcd lacks revision {revision}"))?)?;
    let restored = read_restored(site, &dir)?;
    ensure!(restored["kvs"] == live["kvs"], "a restore of revision {revision} has {restored}\nand etcd has {live}");

    Ok(live["header"]["revision"] == revision)
}

/// Restores `store` into `restored`, and returns the revision of the last backup.
fn restore(dir: &Utf8Path, e2d: &Utf8Path) -> Result<i64> {
    let mut e2d = without_e2d_variables(Command::new(e2d));
    e2d.args(["restore", "--yes", "--output=json", "--snapshot-url", &format!("file://{dir}/store/")]);
    e2d.args(["--into", dir.join("restored").as_str()]);
    e2d.env("E2D_ETCD_BIN_DIR", Parts::locate()?.etcd(EtcdVersion::DEFAULT)?);

    let report: Value = serde_json::from_str(&run_command(&mut e2d)?)?;
    report["revision"].as_i64().with_context(|| format!("no revision in {report}"))
}

fn read_restored(site: &Site, dir: &Utf8Path) -> Result<Value> {
    let (hub, binaries) = (site.cluster().network().node(Network::HUB), Parts::locate()?.etcd(EtcdVersion::DEFAULT)?);

    let mut etcd = hub.command(binaries.join("etcd"));
    etcd.args(["--data-dir", dir.join("restored").as_str(), "--heartbeat-interval=10", "--election-timeout=100"]);
    let _etcd = Process::spawn("restored", &mut etcd, &dir.join("etcd.log"))?;

    let keys = wait_for(WAIT_TIMEOUT, "the restored etcd to serve", || {
        // etcdctl backs off for a second after a refused connection.
        hub.inside(|| std::net::TcpStream::connect("127.0.0.1:2379"))??;
        run_command(hub.command(binaries.join("etcdctl")).args(["get", PREFIX, "--prefix", "-w", "json"]))
    })?;
    Ok(serde_json::from_str(&keys)?)
}
