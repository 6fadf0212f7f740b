//! Decides which components the watchdog restarts. Pure: no IO and no clock.

#[cfg(test)]
mod tests;

use std::net::SocketAddr;
use std::time::Duration;

/// Longer than an etcd restart, an election or a typical defragmentation. Short enough for a kubelet to renew its
/// Lease elsewhere within the node monitor grace period of 50 s.
const KILL_AFTER: Duration = Duration::from_secs(15);

/// A lineage and epoch, as text. Every restore, import or quorum recovery changes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Epoch(pub(super) String);

/// The result of probing the local API server.
#[derive(Clone, Copy, Debug)]
pub(super) enum ApiServer {
    /// It reports no problem with etcd.
    Responding,
    /// Its etcd check fails. `ready_peer` is an API server that its clients could use instead.
    WithoutEtcd { ready_peer: Option<SocketAddr> },
    /// It does not accept connections.
    Down,
    /// The probe timed out.
    Unknown,
}

pub(super) struct Observed {
    pub(super) api_server: ApiServer,
    /// `None` unless e2d reports that etcd serves clients.
    pub(super) epoch: Option<Epoch>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Action {
    KillApiServer { peer: SocketAddr, outage: Duration },
    RestartStaleComponents(Epoch),
    RecordEpoch(Epoch),
}

/// What the watchdog remembers between polls.
#[derive(Default)]
pub(super) struct State {
    /// The epoch in which the controller manager and the scheduler started.
    pub(super) epoch: Option<Epoch>,
    /// When the API server began to be without etcd while another API server was ready.
    pub(super) stranded_since: Option<Duration>,
}

impl State {
    /// Returns the actions for one poll at monotonic time `now`. Apply them in order, and stop at a failure.
    pub(super) fn plan(&mut self, observed: &Observed, now: Duration) -> Vec<Action> {
        let mut actions = Vec::from_iter(self.api_server(observed.api_server, now));
        if let Some(epoch) = observed.epoch.as_ref().filter(|epoch| self.epoch.as_ref() != Some(epoch)) {
            if self.epoch.is_some() {
                actions.push(Action::RestartStaleComponents(epoch.clone()));
            }
            actions.push(Action::RecordEpoch(epoch.clone()));
        }
        actions
    }

    fn api_server(&mut self, observed: ApiServer, now: Duration) -> Option<Action> {
        match observed {
            ApiServer::WithoutEtcd { ready_peer: Some(peer) } => {
                let outage = now.saturating_sub(*self.stranded_since.get_or_insert(now));
                (outage >= KILL_AFTER).then_some(Action::KillApiServer { peer, outage })
            }
            ApiServer::Unknown => None,
            // Without a ready peer, clients have nowhere to go, and this server's caches are better than nothing.
            ApiServer::WithoutEtcd { ready_peer: None } | ApiServer::Responding | ApiServer::Down => {
                self.stranded_since = None;
                None
            }
        }
    }
}
