//! Helpers of the slow tests of the agent's store.

mod access;
mod epochs;
mod failover;
mod keys;
mod losses;
mod owners;
mod space;

use super::{NO_DRILLS, back_up, checksums, log_gate};
use anyhow::{Result, bail, ensure};
use e2d_tests_etcd::PlainCluster;
use serde_json::Value;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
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
