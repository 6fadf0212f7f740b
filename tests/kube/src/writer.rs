//! Write load on the Kubernetes API, for measuring its availability.

use crate::Laptop;
use anyhow::{Context as _, Result};
use e2d_testkit::{Pace, WriteHistory, Writer};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, Patch, PatchParams};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use serde_json::json;
use std::time::Duration;

const PACE: Pace = Pace::Sequential { pause: Duration::from_millis(50), timeout: Duration::from_secs(2) };

impl Laptop {
    /// Starts a client that keeps updating one `ConfigMap`. Fails if there is no kubeconfig.
    pub fn start_writing(&self) -> Result<Writer> {
        let kubeconfig = Kubeconfig::read_from(self.state_dir().kubeconfig())?;
        Writer::start(Some(self.network.node(1)), &WriteHistory::default(), PACE, async move || {
            let config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?;
            Ok(async move |number: u64| write(&config, number).await)
        })
    }
}

/// Writes on a new connection, because a reused one would hang if its API server hangs. Returns the revision.
async fn write(config: &Config, number: u64) -> Result<i64> {
    let maps: Api<ConfigMap> = Api::default_namespaced(Client::try_from(config.clone())?);
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "turn"}, "data": {"turn": number.to_string()}});
    let written = maps.patch("turn", &PatchParams::apply("writer").force(), &Patch::Apply(map)).await?;
    Ok(written.metadata.resource_version.context("no resource version")?.parse()?)
}
