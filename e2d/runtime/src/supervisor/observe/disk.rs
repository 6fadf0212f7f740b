//! Inspects the data directory: at startup, when etcd exits, and after actions that change it.

use crate::node::disk;
use crate::supervisor::context::Context;
use crate::supervisor::convert;
use crate::supervisor::event::{Event, VersionEvent};
use e2d_backup::database::Database;
use e2d_core::base::id::Revision;
use e2d_core::observe::DataDir;
use e2d_etcd::datadir::Contents;
use e2d_etcd::version::EtcdVersion;
use e2d_support::error::chain;
use std::fs::File;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

const RETRY_DELAY: Duration = Duration::from_secs(1);
/// How long I/O errors must persist before the data counts as damaged.
const UNREADABLE_AFTER: Duration = Duration::from_mins(1);

/// Reports the contents of the data directory, retrying until they are known.
///
/// Compatibility depends on etcd's version. A broken etcd binary delays the result, but never marks data as damaged.
pub(in crate::supervisor) async fn inspect(context: Arc<Context>, events: mpsc::Sender<Event>) {
    let mut started = context.now();
    loop {
        let now = context.now();
        let installed = context.binaries.scan().await;
        let seen = match context.binaries.newest().await {
            Ok(etcd) => inspect_once(&context, etcd.version, now.since(started) >= UNREADABLE_AFTER).await,
            Err(error) => {
                started = now;
                Some((DataDir::Unseen(format!("failed to get the etcd version: {}", chain(&error))), None))
            }
        };
        let Some((seen, on_disk)) = seen else { return };
        let _ = events.send(Event::Versions(VersionEvent::Inspected { installed, on_disk })).await;
        let revision = if matches!(seen, DataDir::Member(_)) { read_revision(&context).await } else { None };
        let _ = events.send(Event::DiskRevision(revision)).await;
        let is_known = !matches!(seen, DataDir::Unseen(_));
        if events.send(Event::Data(seen)).await.is_err() || is_known {
            return;
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// Returns the contents and their minor cluster version, or `None` if the process is exiting.
async fn inspect_once(context: &Context, etcd: EtcdVersion, is_persistent: bool) -> Option<(DataDir, Option<u16>)> {
    let (data_dir, store) = (context.data_dir.clone(), context.config.site.store.clone());
    let task = tokio::task::spawn_blocking(move || match disk::inspect(&data_dir, &store) {
        Ok(contents) => {
            let version = if let Contents::Member(data) = &contents { data.cluster_version } else { None };
            // A new cluster is at 3.0 until all members have reported their versions.
            (convert::data(contents, etcd), version.map(|(_, minor)| minor).filter(|minor| *minor > 0))
        }
        Err(error) if is_persistent && error.is_disk_failure() => (DataDir::Unreadable(chain(&error)), None),
        Err(error) => (DataDir::Unseen(chain(&error)), None),
    });
    task.await.ok()
}

/// Returns the latest revision in etcd's database. After a crash, the WAL can hold a few more.
pub(in crate::supervisor) async fn read_revision(context: &Context) -> Option<Revision> {
    let path = context.data_dir.join(disk::DATABASE);
    let read = tokio::task::spawn_blocking(move || Database::open(File::open(path).ok()?).ok()?.revisions().ok());
    read.await.ok().flatten().map(|(_, latest)| latest)
}
