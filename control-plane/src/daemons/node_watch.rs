//! Keeps the DNS server's Node records current with a list and a watch.
//!
//! Only names and addresses are deserialized. The records are replaced only by a complete list, so they outlast an
//! outage of the API server.

use crate::code::Code;
use crate::support::kube_client;
use anyhow::{Result, anyhow};
use camino::Utf8Path;
use control_plane_dns::{Nodes, Zones};
use e2d_terminal::output;
use futures_util::StreamExt;
use k8s_openapi::api::core::v1::NodeAddress;
use kube::Client;
use kube::api::{ListParams, ObjectList, Request, WatchEvent, WatchParams};
use serde::Deserialize;
use std::convert::Infallible;
use std::net::IpAddr;
use std::time::Duration;
use tokio::sync::watch::Sender;

const PATH: &str = "/api/v1/nodes";
/// A page is held in memory, and a Node with its image list takes tens of kilobytes.
const PAGE_SIZE: u32 = 100;
/// Below the client's read timeout, which then detects a hung API server.
const WATCH_SECONDS: u32 = 15;
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone, Deserialize)]
struct Node {
    metadata: Metadata,
    #[serde(default)]
    status: Status,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Metadata {
    name: String,
    resource_version: String,
}

#[derive(Clone, Default, Deserialize)]
struct Status {
    addresses: Option<Vec<NodeAddress>>,
}

impl Node {
    fn internal_addresses(&self) -> Vec<IpAddr> {
        let internal = self.status.addresses.iter().flatten().filter(|entry| entry.type_ == "InternalIP");
        internal.filter_map(|entry| entry.address.parse().ok()).collect()
    }
}

/// Runs until it is dropped. A repeated error is logged once.
pub(crate) async fn run(kubeconfig: &Utf8Path, zones: &Sender<Zones>) -> Infallible {
    let mut last_error = String::new();
    loop {
        let Err(error) = sync(kubeconfig, zones, &mut last_error).await;
        zones.send_modify(|zones| zones.nodes.iter_mut().for_each(Nodes::mark_stale));
        let error = error.downcast_ref().map_or_else(|| format!("{error:#}"), kube_client::describe);
        if error != last_error {
            let effect = if zones.borrow().nodes.is_some() { "the last known records" } else { "SERVFAIL" };
            output::note(&format!(
                "{}: cannot watch Nodes: {error}; retrying, and answering with {effect}",
                Code::NodeWatchFailed
            ));
            last_error = error;
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// Each attempt has a new client, which picks up a renewed certificate.
async fn sync(kubeconfig: &Utf8Path, zones: &Sender<Zones>, last_error: &mut String) -> Result<Infallible> {
    let client = kube_client::connect(kubeconfig).await?;
    let (nodes, mut version) = list(&client).await?;
    let message = format!("synced Nodes: {}", nodes.count());
    zones.send_modify(|zones| zones.nodes = Some(nodes));
    output::note(&message);
    last_error.clear();
    loop {
        // A server that is shutting down closes watches at once.
        let earliest = tokio::time::sleep(RETRY_INTERVAL);
        version = watch(&client, version, zones).await?;
        earliest.await;
    }
}

/// Returns all Nodes and the list's resource version.
async fn list(client: &Client) -> Result<(Nodes, String)> {
    let (mut nodes, mut params) = (Nodes::default(), ListParams::default().limit(PAGE_SIZE));
    loop {
        let page: ObjectList<Node> = client.request(Request::new(PATH).list(&params)?).await?;
        for node in page.items {
            nodes.set(&node.metadata.name, node.internal_addresses());
        }
        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok((nodes, page.metadata.resource_version.unwrap_or_default()));
        }
    }
}

/// Applies events until the server closes the watch, and returns the resource version to resume from.
async fn watch(client: &Client, mut version: String, zones: &Sender<Zones>) -> Result<String> {
    let request = Request::new(PATH).watch(&WatchParams::default().timeout(WATCH_SECONDS), &version)?;
    let mut events = Box::pin(client.request_events::<Node>(request).await?);
    let update = |change: &dyn Fn(&mut Nodes)| zones.send_modify(|zones| zones.nodes.iter_mut().for_each(change));
    while let Some(event) = events.next().await {
        version = match event? {
            WatchEvent::Added(node) | WatchEvent::Modified(node) => {
                update(&|nodes| nodes.set(&node.metadata.name, node.internal_addresses()));
                node.metadata.resource_version
            }
            WatchEvent::Deleted(node) => {
                update(&|nodes| nodes.remove(&node.metadata.name));
                node.metadata.resource_version
            }
            WatchEvent::Bookmark(bookmark) => bookmark.metadata.resource_version,
            WatchEvent::Error(status) => return Err(anyhow!("{status}")),
        };
    }
    Ok(version)
}
