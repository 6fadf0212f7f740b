//! Answers peers that check, before starting etcd, whether their disk was rolled back.

use super::Reconciler;
use crate::code::Code;
use crate::node::disk::files;
use e2d_core::plan::Track;
use e2d_core::protocol::startup_check::{self, StartupRequest};

impl Reconciler {
    /// Answers the queued checks, unless an action may be writing the same file.
    pub(super) async fn answer_startup_checks(&mut self) {
        if self.is_idle(Track::Node) {
            for incoming in std::mem::take(&mut self.startup_checks).into_values() {
                self.answer_startup_check(incoming).await;
            }
        }
    }

    /// Answers a peer that asks, before it starts etcd, whether its disk was rolled back.
    ///
    /// The peer's start counter is saved to disk first, so that its reuse is detected even after this node restarts.
    /// There is no answer if that write fails, or if the request is malformed or names a node other than its sender.
    async fn answer_startup_check(&mut self, incoming: e2d_gossip::IncomingRequest) {
        let Ok(check) = serde_json::from_slice::<StartupRequest>(&incoming.body) else { return };
        if check.node != incoming.from.node {
            return;
        }

        let (reply, cluster_state) = startup_check::answer_request(&self.world, &check);
        // A repeated check is already persisted, so it needs no write.
        if cluster_state == self.world.recall {
            self.gossip.answer(&incoming, &reply).await;
            return;
        }

        let state_dir = self.context.state_dir.clone();
        let content = cluster_state.clone();
        let written = tokio::task::spawn_blocking(move || files::write_cluster_state(&state_dir, &content)).await;

        match written {
            Ok(Ok(())) => {
                self.world.recall = cluster_state;
                self.gossip.answer(&incoming, &reply).await;
            }
            Ok(Err(error)) => tracing::warn!(
                %error,
                reason = %Code::LocalWriteFailed,
                "failed to persist a peer's startup check; not answering"
            ),
            Err(error) => tracing::warn!(
                %error,
                reason = %Code::InternalError,
                "failed to answer a peer's startup check"
            ),
        }
    }
}
