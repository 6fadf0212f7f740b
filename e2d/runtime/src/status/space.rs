//! Compares free disk space with what e2d's own work needs, for the planner, the status, the metrics and `doctor`.

use super::degraded::Degraded;
use super::metrics::PublishedState;
use crate::config::store::Location;
use crate::config::{AgentConfig, RunConfig, Schedule, SiteConfig};
use crate::node::disk::DATABASE;
use crate::node::disk::scratch::{self, DRILL_DIR, fitting_bytes};
use crate::proto::StatusReply;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::code::Code;
use e2d_core::plan::drill;
use e2d_core::state::node_state::DatabaseSize;
use e2d_etcd::{datadir, durable};
use indicatif::BinaryBytes;
use std::os::unix::fs::MetadataExt as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

const INTERVAL: Duration = Duration::from_secs(5);
/// Backups leave a tenth of a file system free, up to this much.
const MAX_RESERVE_BYTES: u64 = 1 << 30;
/// A defragmentation leaves only the space of two WAL files, because it may be all that ends a NOSPACE alarm.
const MAX_DEFRAG_RESERVE_BYTES: u64 = 128 << 20;
/// The version that is assumed where etcd's own is unknown.
const USUAL_MINOR: u16 = 6;
/// What etcd keeps beside its database: six WAL files of 64 MB, and its log.
const WAL_BYTES: u64 = 512 << 20;

/// Work that needs disk space in proportion to the database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Work {
    Snapshot,
    Drill,
    Defragmentation,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Database {
    pub(crate) file_bytes: u64,
    pub(crate) used_bytes: u64,
    pub(crate) etcd_minor: Option<u16>,
    /// Whether a drill compacts it into a second file.
    pub(crate) is_near_quota: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct FileSystem {
    pub(crate) device: u64,
    pub(crate) size_bytes: u64,
    pub(crate) free_bytes: u64,
}

/// The free space that one kind of work needs, and what it finds.
#[derive(Clone, Debug)]
pub(crate) struct Need {
    pub(crate) work: Work,
    pub(crate) dir: Utf8PathBuf,
    pub(crate) needed_bytes: u64,
    pub(crate) file_system: FileSystem,
}

/// The directory of each kind of work that a daemon does.
#[derive(Debug, Default)]
pub(crate) struct Disks(Vec<(Work, Utf8PathBuf)>);

impl Work {
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Snapshot => "snapshot",
            Self::Drill => "drill",
            Self::Defragmentation => "defragmentation",
        }
    }

    /// Compares what this work needs with the space that is free in `dir` now, if that can be measured.
    pub(crate) fn measure(self, dir: &Utf8Path, database: Database) -> Option<Need> {
        let file_system = FileSystem::of(dir)?;
        let needed_bytes = self.needed_bytes(database, file_system.size_bytes);
        Some(Need { work: self, dir: dir.to_owned(), needed_bytes, file_system })
    }

    fn needed_bytes(self, database: Database, file_system_bytes: u64) -> u64 {
        let Database { file_bytes, used_bytes, etcd_minor, is_near_quota } = database;
        let reserved_bytes = MAX_RESERVE_BYTES.min(file_system_bytes / 10);

        match self {
            // The verification's copy has the keys without their values.
            Self::Snapshot => reserved_bytes.saturating_add(file_bytes / 4),
            Self::Drill => {
                let copy_bytes = if is_near_quota { used_bytes } else { 0 };
                let written_bytes = file_bytes.saturating_add(copy_bytes);
                drill::disk_bytes(file_bytes, etcd_minor).max(reserved_bytes.saturating_add(written_bytes))
            }
            Self::Defragmentation => reserved_bytes.min(MAX_DEFRAG_RESERVE_BYTES).saturating_add(used_bytes),
        }
    }
}

impl Database {
    /// Estimates the database from its file alone.
    pub(crate) fn on_disk(data_dir: &Utf8Path) -> Self {
        let file_bytes = data_dir.join(DATABASE).metadata().map_or(0, |file| file.len());
        DatabaseSize { file_bytes, used_bytes: file_bytes, quota_bytes: 0 }.into()
    }

    pub(crate) fn of(status: &StatusReply) -> Option<Self> {
        let database = status.database.as_ref()?;
        let etcd_minor = status.etcd_version.split('.').nth(1).and_then(|minor| minor.parse().ok());
        let size = DatabaseSize {
            file_bytes: database.bytes,
            used_bytes: database.used_bytes,
            quota_bytes: database.quota_bytes,
        };
        Some(Self { etcd_minor, ..size.into() })
    }
}

impl From<DatabaseSize> for Database {
    fn from(DatabaseSize { file_bytes, used_bytes, quota_bytes }: DatabaseSize) -> Self {
        let is_near_quota = quota_bytes > 0 && file_bytes > fitting_bytes(quota_bytes);
        Self { file_bytes, used_bytes, etcd_minor: Some(USUAL_MINOR), is_near_quota }
    }
}

/// Returns the free space that a drill in `dir` needs, or 0 if that is unknown. A drill with etcd 3.4 can need more, as
/// [`drill::disk_bytes`] says.
#[must_use]
pub fn drill_bytes(dir: &Utf8Path, size: Option<DatabaseSize>) -> u64 {
    size.and_then(|size| Work::Drill.measure(dir, size.into())).map_or(0, |need| need.needed_bytes)
}

impl FileSystem {
    /// A directory that does not exist yet will be on the file system of its nearest ancestor.
    fn of(dir: &Utf8Path) -> Option<Self> {
        let dir = camino::absolute_utf8(dir).ok()?;
        let (dir, metadata) = dir.ancestors().find_map(|dir| Some((dir, dir.metadata().ok()?)))?;

        let found = rustix::fs::statvfs(dir.as_std_path()).ok()?;
        let bytes = |blocks: u64| blocks.saturating_mul(found.f_frsize);
        let file_system =
            Self { device: metadata.dev(), size_bytes: bytes(found.f_blocks), free_bytes: bytes(found.f_bavail) };

        // Some file systems, such as ramfs, have no size.
        (file_system.size_bytes > 0).then_some(file_system)
    }
}

impl Need {
    pub(crate) fn is_met(&self) -> bool {
        self.file_system.free_bytes >= self.needed_bytes
    }

    pub(crate) fn describe(&self) -> String {
        let (needed, free) = (BinaryBytes(self.needed_bytes), BinaryBytes(self.file_system.free_bytes));
        format!("the next {} needs {needed} of free space in {}, which has {free}", self.work.label(), self.dir)
    }

    /// Returns the size of a file system that holds the work, and etcd's data if that is on `data_device`.
    pub(crate) fn volume_bytes(&self, database: Database, data_device: u64) -> u64 {
        let has_data = self.file_system.device == data_device;
        self.needed_bytes.saturating_add(if has_data { database.file_bytes + WAL_BYTES } else { 0 })
    }
}

impl Disks {
    pub(crate) fn of_node(config: &RunConfig) -> Self {
        let mut disks = Self::of_backups(&config.site, &config.snapshots);
        disks.0.push((Work::Defragmentation, config.site.data_dir.clone()));
        disks
    }

    /// An agent does not know etcd's disk, and never defragments.
    pub(crate) fn of_agent(config: &AgentConfig) -> Self {
        Self::of_backups(&config.site, &config.snapshots)
    }

    /// Returns these disks as the daemon on this machine uses them, for a command that lacks its settings.
    pub(crate) fn like_daemon(mut self, site: &SiteConfig) -> Self {
        let has_drills = scratch::Settings::load(site).is_none_or(|daemon| daemon.has_drills);
        self.0.retain(|(work, _)| has_drills || *work != Work::Drill);

        let scratch_dir = scratch::of_daemon(&scratch::inherit(site), &datadir::state_dir(&site.data_dir));
        for (_, dir) in self.0.iter_mut().filter(|(work, _)| *work != Work::Defragmentation) {
            dir.clone_from(&scratch_dir);
        }
        self
    }

    fn of_backups(site: &SiteConfig, schedule: &Schedule) -> Self {
        let scratch_dir = scratch::of_daemon(site, &datadir::state_dir(&site.data_dir));
        let has_store = site.store != Location::None;
        let has_drills = has_store && !schedule.drill_interval.is_zero();

        let works = [has_store.then_some(Work::Snapshot), has_drills.then_some(Work::Drill)];
        Self(works.into_iter().flatten().map(|work| (work, scratch_dir.clone())).collect())
    }

    /// The space of a running drill counts as free. Leaves out a directory whose file system cannot be measured.
    pub(crate) fn needs(&self, database: Database) -> Vec<Need> {
        let drill = self.running_drill(database);

        let mut needs: Vec<Need> = self.0.iter().filter_map(|(work, dir)| work.measure(dir, database)).collect();
        for Need { file_system, .. } in &mut needs {
            if let Some((_, bytes)) = drill.filter(|(device, _)| *device == file_system.device) {
                file_system.free_bytes += bytes;
            }
        }
        needs
    }

    /// Returns the device that a drill is working on, and the space that it takes there.
    fn running_drill(&self, database: Database) -> Option<(u64, u64)> {
        // A drill on demand works there even if none are scheduled.
        let (_, scratch_dir) = self.0.iter().find(|(work, _)| *work == Work::Snapshot)?;
        let dir = scratch_dir.join(DRILL_DIR);

        // Its copy of the database has no name during the download.
        Some((dir.metadata().ok()?.dev(), durable::size_bytes(&dir).max(database.file_bytes)))
    }

    /// Returns nothing while the size of the database is unknown.
    pub(crate) fn current_needs(&self, status: &StatusReply) -> Vec<Need> {
        Database::of(status).map_or_default(|database| self.needs(database))
    }

    /// Degrades the daemon while some work would not fit. Returns when the daemon stops publishing its state.
    pub(crate) async fn watch(
        self: Arc<Self>,
        published: watch::Receiver<Arc<PublishedState>>,
        degraded: Arc<Degraded>,
    ) {
        let mut database = None;
        while published.has_changed().is_ok() {
            // The size is unknown while etcd is stopped.
            let current = published.borrow().clone();
            database = Database::of(&current.status).or(database);

            let needs = database.map_or_default(|database| self.needs(database));
            let unmet = needs.iter().filter(|need| !need.is_met());
            degraded.set(Code::InsufficientDiskSpace, unmet.map(Need::describe));
            tokio::time::sleep(INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: u64 = 1 << 30;

    #[test]
    fn needs_grow_with_the_database_and_include_the_reserve() {
        let database = Database { file_bytes: 8 * GIB, used_bytes: 6 * GIB, etcd_minor: Some(6), is_near_quota: false };
        let needed_gib = |work: Work, database| work.needed_bytes(database, 100 * GIB) / GIB;

        assert_eq!(needed_gib(Work::Snapshot, database), 3);
        assert_eq!(needed_gib(Work::Drill, database), 11);
        assert_eq!(needed_gib(Work::Drill, Database { is_near_quota: true, ..database }), 15);
        assert_eq!(Work::Defragmentation.needed_bytes(database, 100 * GIB), 6 * GIB + (128 << 20));
        assert_eq!(needed_gib(Work::Drill, Database { etcd_minor: Some(4), ..database }), 24);
    }

    #[test]
    fn a_small_database_can_be_drilled_on_a_volume_of_one_gib() {
        let database =
            Database { file_bytes: 100 << 20, used_bytes: 100 << 20, etcd_minor: Some(6), is_near_quota: false };

        assert_eq!(Work::Drill.needed_bytes(database, GIB), 381 << 20);
    }
}
