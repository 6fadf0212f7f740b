//! Stops the API server gracefully when Auto Scaling terminates the instance, while its etcd member still serves.
//!
//! e2d receives the same notice, and delays its own drain for as long as `SERVING_FILE` exists.

use crate::code::Code;
use crate::node::controller::SERVING_FILE;
use crate::node::service::Ready;
use crate::node::{probe, systemd};
use crate::support::progress::Progress;
use anyhow::{Context, Result, ensure};
use control_plane_aws::Metadata;
use std::time::Duration;
use tokio::process::Command;

const LOG_TARGET: &str = "control_plane::daemons::termination";

/// The units to stop. Includes boot, which would otherwise restart the others. The components release their Leases
/// during the API server's shutdown delay.
const UNITS: [&str; 6] = [
    "control-plane-boot",
    "kube-route-failover",
    "kube-node-controller",
    "kube-scheduler",
    "kube-controller-manager",
    "kube-apiserver",
];
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const E2D: Ready = Ready::Http { port: 7982, path: "/readyz" };
const OUTAGE_PROBES: u32 = 4;
const STOP_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs until the instance shuts down.
pub async fn run() -> Result<()> {
    fs_err::write(SERVING_FILE, "")?;
    systemd::notify_ready();
    wait_for_notice().await;
    tracing::info!(target: LOG_TARGET, "instance is terminating; stopping the API server");
    match stop_units().await {
        Ok(()) => tracing::info!(target: LOG_TARGET, "API server stopped; e2d may now stop etcd"),
        Err(error) => {
            tracing::warn!(target: LOG_TARGET, reason = %Code::SystemctlFailed, "{error:#}; e2d may now stop etcd");
        }
    }
    fs_err::remove_file(SERVING_FILE)?;
    std::future::pending().await
}

async fn wait_for_notice() {
    let (metadata, mut progress) = (Metadata::default(), Progress::start());
    loop {
        match metadata.is_terminating().await {
            Ok(true) => return,
            Ok(false) => {}
            Err(error) => progress.warn(Code::InstanceIdentityUnavailable, &e2d_support::error::chain(&error)),
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Stops the units, and kills them if etcd is down or the stop times out. Without etcd, as after a pause, the
/// components cannot finish their requests and would hang for minutes.
async fn stop_units() -> Result<()> {
    let cause = tokio::select! {
        outcome = systemctl(&["stop"]) => return outcome,
        () = etcd_outage() => "etcd is not serving",
        () = tokio::time::sleep(STOP_TIMEOUT) => "the graceful stop timed out",
    };
    tracing::info!(target: LOG_TARGET, cause, "killing the remaining components");
    // The queued stop jobs keep systemd from restarting them.
    systemctl(&["kill", "--signal=KILL"]).await
}

/// Returns once several consecutive probes have failed, which takes longer than an election.
async fn etcd_outage() {
    let mut failures = 0;
    while failures < OUTAGE_PROBES {
        tokio::time::sleep(POLL_INTERVAL).await;
        failures = if probe::is_ready(&E2D, "".into()).await { 0 } else { failures + 1 };
    }
}

async fn systemctl(arguments: &[&str]) -> Result<()> {
    let status =
        Command::new("systemctl").args(arguments).args(UNITS).status().await.context("cannot run systemctl")?;
    ensure!(status.success(), "`systemctl {}` failed ({status})", arguments.join(" "));
    Ok(())
}
