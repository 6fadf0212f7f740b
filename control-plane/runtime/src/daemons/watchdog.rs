//! Restarts the components of this controller that do not recover from etcd events on their own.
//!
//! * An API server without etcd keeps its connections open, so kubelets never fail over and their Nodes go `NotReady`.
//! * A controller manager or scheduler that outlives a restore remembers objects newer than the restored ones. The
//!   `EndpointSlice` controller then waits forever for its cache to catch up.
//!
//! The watchdog needs no credentials, never touches e2d or etcd, and never starts a stopped unit.

pub mod observe;
pub(crate) mod plan;

use crate::code::Code;
use crate::node::systemd::{self, UnitError};
use crate::support::progress::Progress;
use camino::Utf8Path;
use e2d_support::error::chain;
use plan::{Action, Epoch, State};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

const LOG_TARGET: &str = "control_plane::daemons::watchdog";

pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The units to restart after a restore.
pub(crate) const STALE_AFTER_RESTORE: [&str; 2] = ["kube-controller-manager", "kube-scheduler"];
/// Holds [`State::epoch`]. Like the components' memory, it survives a restart of the watchdog but not a reboot.
const EPOCH_FILE: &str = "/run/kube-watchdog/epoch";

/// Watches the local API server and e2d until the process is stopped. A failed action is retried at the next poll.
pub async fn run(api_server: SocketAddr, peers: &[SocketAddr], ca: &Utf8Path) {
    let recorded = std::fs::read_to_string(EPOCH_FILE).ok().filter(|text| !text.is_empty());
    let mut state = State { epoch: recorded.map(Epoch), ..State::default() };
    let started = Instant::now();
    systemd::notify_ready();
    loop {
        let observed = observe::controller(api_server, peers, ca).await;
        for action in state.plan(&observed, started.elapsed()) {
            if let Err(error) = apply(action, &mut state).await {
                tracing::warn!(
                    target: LOG_TARGET,
                    reason = %error.code(),
                    error = %chain(&error),
                    "cannot restart a component; retrying"
                );
                break;
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Performs one planned watchdog action and updates `state`. Fails only if a unit cannot be killed or restarted.
async fn apply(action: Action, state: &mut State) -> Result<(), UnitError> {
    match action {
        Action::KillApiServer { peer, outage } => {
            tracing::warn!(
                target: LOG_TARGET,
                reason = %Code::ApiServerWithoutEtcd,
                outage_s = outage.as_secs(),
                ready_peer = %peer,
                "kube-apiserver has no etcd; killing it so that its clients fail over. Next: `e2d status`"
            );

            // A graceful shutdown would wait for the requests that hang on etcd.
            systemd::kill("kube-apiserver").await?;
            state.stranded_since = None;
        }
        Action::RestartStaleComponents(Epoch(epoch)) => {
            let units = STALE_AFTER_RESTORE.join(" and ");
            tracing::info!(
                target: LOG_TARGET,
                reason = %Code::EtcdEpochChanged,
                epoch,
                units,
                "etcd serves a new epoch; restarting units"
            );

            // After an etcd restore, their caches are newer than the data. `try-restart` starts no stopped unit.
            for unit in STALE_AFTER_RESTORE {
                systemd::systemctl("try-restart", unit).await?;
            }
        }
        Action::RecordEpoch(epoch) => {
            // The file matters only after a restart of the watchdog, so a failed write is not fatal.
            if let Err(error) = fs_err::write(EPOCH_FILE, &epoch.0) {
                tracing::warn!(
                    target: LOG_TARGET,
                    reason = %Code::SystemError,
                    error = %chain(&error),
                    "cannot record the epoch"
                );
            }
            state.epoch = Some(epoch);
        }
    }

    Ok(())
}

/// Waits until the local etcd serves clients. There is no timeout, because a pause can last for days.
///
/// The API server binds its port before it connects to etcd. Started too early, it would make clients hang in the TLS
/// handshake, whereas a refused connection sends them to the next address.
pub async fn wait_for_etcd(ca: &Utf8Path) {
    let mut progress = Progress::start();
    while !observe::is_etcd_serving(ca).await {
        progress.warn(Code::ApiServerWithoutEtcd, "waiting for the local etcd to serve clients; see `e2d status`");
        tokio::time::sleep(POLL_INTERVAL / 4).await;
    }
}
