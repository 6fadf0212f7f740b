//! Helpers of the tests of the agent's store.

mod epochs;
mod keys;
mod losses;
mod owners;

use anyhow::{Result, bail, ensure};
use e2d_testkit::LogGate;
use e2d_tests_etcd::PlainCluster;
use serde_json::Value;

const NO_DRILLS: &str = "--drill-interval=0";

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// Runs agent 1 until it has a snapshot, and then a delta that sets `key` to `value`. Returns that revision.
fn back_up(cluster: &mut PlainCluster, flags: &[&str], value: &str) -> Result<i64> {
    cluster.start_agent(1, &[&[NO_DRILLS], flags].concat())?;
    cluster.wait_healthy(1)?;

    let revision = cluster.put("key", value)?;
    cluster.stop_agent(1)?;
    Ok(revision)
}

fn empty_etcd(cluster: &mut PlainCluster) -> Result<()> {
    cluster.destroy_members()?;
    cluster.start_members(&[])
}

fn assert_refused(result: Result<Value>, text: &str) -> Result<()> {
    let error = match result {
        Ok(output) => bail!("expected {text}, but got {output}"),
        Err(error) => format!("{error:#}"),
    };
    ensure!(error.contains(text), "expected {text}: {error}");
    Ok(())
}

fn log_gate() -> LogGate {
    LogGate::new().allow("ContinuityLost", "the test replaces etcd's data")
}

/// Returns the name and checksum of every file in a directory.
fn checksums(directory: &camino::Utf8Path) -> Result<String> {
    let mut shell = std::process::Command::new("sh");
    e2d_testkit::run_command(shell.current_dir(directory).args(["-c", "find . -type f -exec cksum {} + | sort"]))
}
