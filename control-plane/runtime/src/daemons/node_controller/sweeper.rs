//! Polls Nodes and EC2, and applies the plan of [`cleanup`].

use super::cleanup::{self, History};
use super::{node, removal};
use crate::code::Code;
use crate::support::progress::Progress;
use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::PostParams;
use kube::{Api, Client};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_secs(5);
/// Stores [`History::locations`]. Unlike a Node annotation, no kubelet can write it.
const CONFIG_MAP: &str = "node-controller";

/// Runs until cancelled.
pub(super) async fn run(client: &Client, ec2: &e2d_ec2::Client, own_id: &str) {
    let mut absent_since = BTreeMap::new();
    let mut progress = Progress::start();

    loop {
        // A failure restarts the count of how long each instance has been absent.
        absent_since = sweep(client, ec2, own_id, absent_since).await.unwrap_or_else(|error| {
            progress.warn(Code::of(&error), &format!("cannot check for terminated instances: {error:#}"));
            BTreeMap::new()
        });
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Removes the Nodes whose EC2 instances are terminated, or have been missing for long enough.
///
/// `absent_since` has the time at which each instance ID went missing. Returns its value for the next sweep; an empty
/// map restarts all timers. The account and region in which each instance was seen are saved in a `ConfigMap`, because
/// absence proves nothing anywhere else.
async fn sweep(
    client: &Client,
    ec2: &e2d_ec2::Client,
    own_id: &str,
    absent_since: BTreeMap<String, Instant>,
) -> Result<BTreeMap<String, Instant>> {
    let config_maps = Api::<ConfigMap>::namespaced(client.clone(), "kube-system");
    let map_error = || Code::ApiRequestFailed.error(format!("cannot access ConfigMap kube-system/{CONFIG_MAP}"));
    let mut config_map = config_maps.get_opt(CONFIG_MAP).await.with_context(map_error)?.unwrap_or_default();
    let mut history = History { locations: config_map.data.take().unwrap_or_default(), absent_since };

    let nodes = node::list_with_heartbeats(client).await?;
    // The instances whose Nodes are not alive, or whose account and region are not recorded yet.
    let mut ids = cleanup::query(&nodes, &history);
    if ids.is_empty() {
        return Ok(BTreeMap::new());
    }

    // Finding this controller's instance proves that the lookup reached the right account and region.
    ids.push(own_id.into());
    let lookup = ec2.lookup(&ids).await.map_err(|error| Code::NodeInstanceLookupFailed.error(error.to_string()))?;
    if let Some(error) = lookup.unresolved.get(own_id) {
        return Err(Code::NodeInstanceLookupFailed.error(error.to_string()).into());
    }

    // If some lookups failed, as in a zone outage, absence proves nothing. Only the state `terminated` counts.
    let is_partial = !lookup.unresolved.is_empty();
    if is_partial {
        history.absent_since.clear();
    }

    let plan = cleanup::plan(&nodes, &lookup.found, own_id, &history, Instant::now()).ok_or_else(|| {
        let message = format!("EC2 does not list this instance, {own_id}, as running; check the account and region");
        Code::NodeInstanceLookupFailed.error(message)
    })?;
    removal::advance(client, &plan.delete).await;

    if plan.history.locations != history.locations {
        config_map.metadata.name = Some(CONFIG_MAP.into());
        config_map.data = Some(plan.history.locations);
        let written = match config_map.metadata.resource_version {
            Some(_) => config_maps.replace(CONFIG_MAP, &PostParams::default(), &config_map).await,
            None => config_maps.create(&PostParams::default(), &config_map).await,
        };
        written.with_context(map_error)?;
    }

    Ok(if is_partial { BTreeMap::new() } else { plan.history.absent_since })
}
