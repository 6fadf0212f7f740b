//! Steps that several scenarios share.

use anyhow::{Context as _, Result, ensure};
use e2d_tests_etcd::Cluster;
use serde_json::Value;

/// Starts a machine, and checks that its e2d exits with `code`. Returns the log.
pub(crate) fn start_expecting_exit(cluster: &mut Cluster, n: u8, code: i32) -> Result<String> {
    cluster.start(n)?;
    let (status, log) = (cluster.wait_for_exit(n)?, cluster.log(n)?);
    ensure!(status.code() == Some(code), "n{n} exited with {status} instead of {code}: {:?}", log.lines().last());
    Ok(log)
}

/// Runs the first command that a node's `status` suggests.
pub(crate) fn run_suggested_fix(cluster: &Cluster, n: u8, status: &Value) -> Result<()> {
    let command = status["fixes"][0]["command"].as_str().context("the status suggests no command")?;
    cluster.run_runbook(n, command, &[]).map(drop)
}
