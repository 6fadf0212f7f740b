//! Keeps the DNS server's Node records current with kube's watcher.
//!
//! Only metadata and addresses are deserialized. The records are replaced only by a complete list, so they outlast an
//! outage of the API server.

use crate::code::Code;
use crate::support::kube_client;
use anyhow::{Result, anyhow, bail};
use camino::Utf8Path;
use control_plane_dns::{Nodes, Zones};
use futures_util::TryStreamExt as _;
use k8s_openapi::api::core::v1::{self, NodeAddress};
use kube::api::{ApiResource, NotUsed, Object};
use kube::client::Body;
use kube::runtime::watcher::{self, Event};
use kube::{Api, Client, ResourceExt as _};
use serde::Deserialize;
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::watch::Sender;

const LOG_TARGET: &str = "control_plane::daemons::node_watch";

/// A page is held in memory, and a Node's metadata takes several kilobytes.
const PAGE_SIZE: u32 = 100;
/// The client's 20 s read timeout must fall between this and the watcher's idle timeout, which is 5 s longer. Only the
/// read timeout reports a hung API server as an error.
const WATCH_SECONDS: u32 = 17;
const WATCH_DELAY: Duration = Duration::from_millis(200);
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

type Node = Object<Option<NotUsed>, Status>;

#[derive(Clone, Debug, Default, Deserialize)]
struct Status {
    addresses: Option<Vec<NodeAddress>>,
}

/// Runs until it is dropped. A repeated error is logged once.
pub async fn run(kubeconfig: &Utf8Path, zones: &Sender<Zones>) -> Infallible {
    let mut last_error = String::new();
    loop {
        let Err(error) = sync(kubeconfig, zones, &mut last_error).await;
        zones.send_modify(|zones| zones.nodes.iter_mut().for_each(Nodes::mark_stale));
        let error = format!("{error:#}");
        if error != last_error {
            let effect = if zones.borrow().nodes.is_some() { "the last known records" } else { "SERVFAIL" };
            tracing::warn!(
                target: LOG_TARGET,
                reason = %Code::NodeWatchFailed,
                %error,
                "cannot watch Nodes; retrying, and answering with {effect}"
            );
            last_error = error;
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// Returns at the first error instead of letting the watcher retry. The next attempt has a new client, which picks up a
/// renewed certificate, and a new list, which replaces the stale records.
async fn sync(kubeconfig: &Utf8Path, zones: &Sender<Zones>, last_error: &mut String) -> Result<Infallible> {
    let client = delay_watches(kube_client::connect(kubeconfig).await?);
    let api = Api::<Node>::all_with(client, &ApiResource::erase::<v1::Node>(&()));
    let config = watcher::Config::default().page_size(PAGE_SIZE).timeout(WATCH_SECONDS);
    let (mut events, mut listed) = (Box::pin(watcher::watcher(api, config)), Nodes::default());
    let update = |change: &dyn Fn(&mut Nodes)| zones.send_modify(|zones| zones.nodes.iter_mut().for_each(change));
    while let Some(event) = events.try_next().await.map_err(describe)? {
        match event {
            Event::Init => listed = Nodes::default(),
            Event::InitApply(node) => insert(&mut listed, &node),
            Event::InitDone => {
                let count = listed.count();
                zones.send_modify(|zones| zones.nodes = Some(std::mem::take(&mut listed)));
                tracing::info!(target: LOG_TARGET, "synced Nodes: {count}");
                last_error.clear();
            }
            Event::Apply(node) => update(&|nodes| insert(nodes, &node)),
            Event::Delete(node) => update(&|nodes| nodes.remove(&node.name_any())),
        }
    }
    bail!("the watcher stopped")
}

fn insert(nodes: &mut Nodes, node: &Node) {
    let addresses = node.status.iter().flat_map(|status| status.addresses.iter().flatten());
    let internal = addresses.filter(|entry| entry.type_ == "InternalIP");
    nodes.set(&node.name_any(), internal.filter_map(|entry| entry.address.parse().ok()).collect());
}

/// Prevents a busy loop: a server that is shutting down closes watches at once, and the watcher reopens them at once.
fn delay_watches(client: Client) -> Client {
    let send = move |request: http::Request<Body>| {
        let client = client.clone();
        async move {
            if request.uri().query().is_some_and(|query| query.contains("watch=true")) {
                tokio::time::sleep(WATCH_DELAY).await;
            }
            client.send(request).await
        }
    };
    Client::new(tower::service_fn(send), "default")
}

fn describe(error: watcher::Error) -> anyhow::Error {
    use watcher::Error::{InitialListFailed, WatchError, WatchFailed, WatchStartFailed};
    match error {
        InitialListFailed(error) | WatchStartFailed(error) | WatchFailed(error) => {
            anyhow!(kube_client::describe(&error))
        }
        WatchError(status) => anyhow!("{status}"),
        watcher::Error::NoResourceVersion => anyhow!("the response has no resource version"),
    }
}
