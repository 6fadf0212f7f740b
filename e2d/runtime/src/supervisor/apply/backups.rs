//! Applies the backup actions through the engine, and cancels them when the node stops.

use super::Executor;
use crate::engine::drill::Drilled;
use crate::supervisor::event::Outcome;
use e2d_core::base::id::SnapshotId;
use e2d_core::observe::World;
use e2d_support::error::chain;

impl Executor {
    pub(super) async fn snapshot(&self, world: &World) -> Outcome {
        let _snapshot_lock = self.snapshot_lock.lock().await;

        // An open snapshot stream would delay etcd's shutdown, which takes its own snapshot if one is needed.
        let snapshot = async { self.context.engine()?.snapshot(self, world).await };
        match self.until_stopping(Box::pin(snapshot)).await {
            Ok(receipt) => Outcome::SnapshotTaken(Box::new(receipt)),
            Err(error) => Outcome::Failed(error),
        }
    }

    pub(super) async fn verify_stored(&self, snapshot: SnapshotId, world: &World) -> Outcome {
        let verification = async { self.context.engine()?.verify_stored(snapshot, world).await };
        match verification.await {
            Ok(()) => Outcome::Done,
            Err(error) => Outcome::Failed(error),
        }
    }

    pub(super) async fn prune(&self, world: &World) -> Outcome {
        let pruning = async { self.context.engine()?.prune(world).await };
        match pruning.await {
            Ok(()) => Outcome::Done,
            Err(error) => Outcome::Failed(chain(&*error)),
        }
    }

    pub(super) async fn drill(&self, snapshot: SnapshotId, world: &World) -> Outcome {
        let drill = async { self.context.engine()?.drill(self, &self.context.binaries, snapshot, world).await };
        match self.until_stopping(drill).await {
            Ok(Drilled { message, passed }) => Outcome::Drilled { message, passed },
            Err(error) => Outcome::Failed(error),
        }
    }

    async fn until_stopping<T>(&self, action: impl Future<Output = Result<T, String>>) -> Result<T, String> {
        tokio::select! {
            result = action => result,
            () = self.cancel.cancelled() => Err("this node is stopping".to_owned()),
        }
    }
}
