//! Renews this controller's Lease while its kube-proxy is healthy, and reads the Leases of the others.

use super::plan::{Liveness, ROUND_INTERVAL, ROUND_TIMEOUT, Round};
use crate::code::Code;
use crate::node::probe;
use crate::node::service::Ready;
use crate::support::kube_client;
use crate::support::progress::Progress;
use anyhow::{Context, Result};
use camino::Utf8Path;
use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::Lease;
use kube::api::{ListParams, Patch, PatchParams};
use kube::{Api, ResourceExt as _};
use serde_json::json;
use std::time::Instant;
use tokio::sync::watch;

const NAME: &str = "route-failover";
const LABEL: &str = "app.kubernetes.io/name";
const KUBE_PROXY: Ready = Ready::Http { port: 10256, path: "/healthz" };

/// Sends this controller's heartbeat for route failover, and observes those of the others. Runs until cancelled.
///
/// Each round renews this controller's Lease if the local kube-proxy is healthy, and publishes the resource versions of
/// all controllers' Leases to `liveness`. A round that fails or times out only logs a warning.
pub(super) async fn run(
    kubeconfig: &Utf8Path,
    own_index: usize,
    controller_count: usize,
    liveness: watch::Sender<Liveness>,
) {
    let mut connection = None;
    let mut progress = Progress::start();

    loop {
        let at = Instant::now();
        // The probe uses plain HTTP, so it needs no CA file.
        let is_healthy = probe::is_ready(&KUBE_PROXY, Utf8Path::new("")).await;

        let exchange = async {
            // Reconnecting after an error also loads a renewed certificate.
            let leases = match connection.take() {
                Some(leases) => leases,
                None => Api::namespaced(kube_client::connect(kubeconfig).await?, "kube-system"),
            };
            if is_healthy {
                renew(&leases, own_index).await?;
            }
            let versions = versions(&leases, controller_count).await?;
            connection = Some(leases);
            anyhow::Ok(versions)
        };

        match tokio::time::timeout(ROUND_TIMEOUT, exchange).await.context("no response").flatten() {
            Ok(versions) => {
                liveness.send_modify(|liveness| liveness.record(Round { at, renewed: is_healthy, versions }));
                if !is_healthy {
                    progress.warn(Code::RouteTargetUnhealthy, "kube-proxy is not healthy at 127.0.0.1:10256");
                }
            }
            Err(error) => progress.warn(Code::RouteTargetUnhealthy, &format!("local API server: {error:#}")),
        }

        tokio::time::sleep(ROUND_INTERVAL.saturating_sub(at.elapsed())).await;
    }
}

async fn renew(leases: &Api<Lease>, own: usize) -> Result<()> {
    let name = format!("{NAME}-{own}");
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {"name": name, "labels": {LABEL: NAME}},
        "spec": {"renewTime": format!("{:.6}", Timestamp::now())},
    });
    leases.patch(&name, &PatchParams::apply(NAME).force(), &Patch::Apply(lease)).await?;
    Ok(())
}

/// Reads the resource version of each controller's Lease. A list without a resource version is a consistent read.
async fn versions(leases: &Api<Lease>, controllers: usize) -> Result<Vec<Option<String>>> {
    let list = leases.list(&ListParams::default().labels(&format!("{LABEL}={NAME}"))).await?;
    let version = |index| list.iter().find(|lease| lease.name_any() == format!("{NAME}-{index}"))?.resource_version();
    Ok((0..controllers).map(version).collect())
}
