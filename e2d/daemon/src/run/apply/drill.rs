//! Restores a backup for practice, and tells all nodes what came of it.

use super::Executor;
use crate::drill::{Folder, Held, drill};
use crate::restore::Backup;
use crate::run::describe::chain;
use crate::run::event::Outcome;
use e2d_backup::archive::{Drill, DrillResult, record_drill};
use e2d_backup::catalogue;
use e2d_core::id::{ArchiveId, Nonce};
use e2d_core::observe::World;
use std::error::Error;
use std::time::Duration;

/// How long it may take: a store that gives a byte now and then would hold it up for ever.
const WITHIN: Duration = Duration::from_hours(6);

impl Executor {
    /// Gives way to a stop at once; what was restored is removed in any case.
    pub(super) async fn drill(&self, archive: ArchiveId, world: &World) -> Outcome {
        tokio::select! {
            done = tokio::time::timeout(WITHIN, self.try_drill(archive, world)) => match done {
                Ok(Ok(said)) => Outcome::Drilled(said),
                Ok(Err(error)) => Outcome::Failed(chain(&*error)),
                Err(_) => Outcome::Failed(format!("not done within {} hours", WITHIN.as_secs() / 3600)),
            },
            () = self.hurry.cancelled() => Outcome::Failed("this node is stopping".to_owned()),
        }
    }

    /// Returns what came of it, in a sentence.
    async fn try_drill(&self, id: ArchiveId, world: &World) -> Result<String, Box<dyn Error + Send + Sync>> {
        let store = self.context.store.as_ref().ok_or("there is no store")?;
        let by = world.node().ok_or("this disk has no identity")?;
        let (etcd, programs) = (self.context.programs.etcd().await?, self.context.programs.restore().await?);
        let keys = &self.context.archive_keys;
        let contents = catalogue::read(store, keys).await?;
        let listed = contents.find(id).ok_or("the archive is not in the store any more")?;
        // As of now: the cluster may have dropped what it held when this was planned.
        let (archive, revision) = (&listed.archive, contents.reaches(listed));
        let held = Held::by(&self.client().await?, revision).await?;
        let folder = Folder::new(&self.context.home)?;
        let backup = Backup { store, keys, archive, revision };
        let result = drill(backup, &etcd, &programs, Some(&held), &folder).await;
        folder.clear().await;
        let result = result?;
        let name = archive.name();
        let said = match &result {
            DrillResult::Equal(took) => {
                tracing::info!(archive = %name, %revision, ms = took.total_ms(), "a backup was restored for practice, and holds what the cluster held");
                format!("it holds what the cluster held, and took {} ms", took.total_ms())
            }
            DrillResult::Failed { reason } => {
                tracing::error!(archive = %name, %revision, reason, "a backup failed when it was restored for practice, and counts no more");
                format!("the backup failed: {reason}")
            }
        };
        let drill = Drill { ended_at: jiff::Timestamp::now(), by, revision, result };
        record_drill(&**store, archive, &drill, Nonce(rand::random())).await?;
        Ok(said)
    }
}
