//! Feeds gossip with the addresses of discovered instances, and caches them on disk.

use super::{Shared, backoff};
use crate::code::Code;
use crate::config::discovery::Discovery;
use crate::supervisor::event::Event;
use camino::Utf8Path;
use e2d_core::state::local_state;
use e2d_etcd::durable;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// The longest interval between discovery calls. A new node announces itself to the others, so they can poll slowly.
const MAX_INTERVAL: Duration = Duration::from_mins(1);
/// How long an incomplete result is attributed to eventual consistency before it is reported.
const GRACE: Duration = Duration::from_secs(10);

/// The contents of the `discovery` file in the state directory. It is only a hint, so a damaged file is ignored.
#[derive(Default, Serialize, Deserialize)]
struct Cache {
    addresses: BTreeSet<SocketAddr>,
}

/// Polls AWS for peers forever, publishes their addresses as gossip seeds, and reports their zones.
///
/// The addresses are cached on disk, so that a restart finds its peers while AWS is down. A failed or empty result
/// keeps the previous addresses. Problems mark the node as degraded until a poll has none.
pub(super) async fn run(shared: Arc<Shared>, method: Discovery) {
    let Shared { context, session, .. } = &*shared;

    let path = context.state_dir.join("discovery");
    let cache: Cache = std::fs::read(&path).ok().and_then(|bytes| local_state::decode(&bytes).ok()).unwrap_or_default();
    context.discovered.send_replace(cache.addresses);

    let started = Instant::now();
    let mut incomplete_since: Option<Instant> = None;
    let mut unresolved = Vec::new();
    loop {
        let problems = match Box::pin(session.discover(&method)).await {
            Ok(found) => {
                let mut addresses: BTreeSet<_> = found.addresses(context.config.network.gossip()).collect();
                let unresolved_changed = !found.unresolved.keys().eq(&unresolved);
                unresolved = found.unresolved.keys().cloned().collect();
                if let Some(error) = found.unresolved.values().next() {
                    // Keep the previous addresses too: instances that EC2 cannot describe may still be running.
                    addresses.extend(context.discovered.borrow().iter());
                    if unresolved_changed {
                        tracing::info!(instances = ?unresolved, %error, "EC2 cannot describe some instances");
                    }
                }

                if !addresses.is_empty() && addresses != *context.discovered.borrow() {
                    tracing::info!(?addresses, "discovered peers");
                    context.discovered.send_replace(addresses.clone());
                    tokio::task::block_in_place(|| save(&path, addresses));
                }

                let zones = found.instances.into_iter().filter_map(|instance| instance.zone).collect();
                shared.report(Event::Zones(zones)).await;

                // EC2 is eventually consistent, so an incomplete result is reported only if it persists.
                if found.problems.is_empty() {
                    incomplete_since = None;
                } else {
                    incomplete_since.get_or_insert_with(Instant::now);
                }
                let is_persistent = incomplete_since.is_some_and(|since| since.elapsed() >= GRACE);
                if is_persistent { found.problems } else { vec![] }
            }
            Err(error) => vec![error.to_string()],
        };

        let messages = problems.iter().map(|problem| format!("peer discovery: {problem}. Next: `e2d doctor`"));
        context.degraded.set(Code::DiscoveryFailed, messages);

        tokio::time::sleep(backoff(started, MAX_INTERVAL)).await;
    }
}

fn save(path: &Utf8Path, addresses: BTreeSet<SocketAddr>) {
    if let Err(error) = durable::write(path, &local_state::encode(&Cache { addresses })) {
        tracing::warn!(%error, %path, reason = %Code::LocalWriteFailed, "failed to cache discovered peers");
    }
}
