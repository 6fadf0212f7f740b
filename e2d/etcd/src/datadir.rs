//! Inspects a data directory without starting etcd.
//!
//! [`inspect`] is read-only and never panics on malformed data. It reads the member's identity and raft position from
//! the WAL. It does not check the database; etcd detects and logs database corruption itself. See [`quarantine`] for
//! moving data out of the way. All calls block, and inspection reads the whole WAL, as etcd does on startup.

pub mod disk;
pub mod quarantine;
mod snapshot;
mod volume;
mod wal;

pub use wal::Torn;

use crate::durable;
use crate::version::{EtcdVersion, Minor};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::{ClusterId, MemberId};
use rustix::fs::{AtFlags, CWD, StatxAttributes, StatxFlags};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::io;
use std::os::unix::fs::MetadataExt;
use wal::WalError;

#[doc(hidden)]
pub use crate::compat::datadir::*;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub term: u64,
    pub index: u64,
}

/// The last raft hard state that was written to the WAL.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HardState {
    pub term: u64,
    /// The member that this one voted for in `term`.
    pub vote: Option<MemberId>,
    /// The last persisted commit index. A running etcd may have known a higher one.
    pub commit: u64,
}

/// The state of a data directory, from absent or empty to intact or corrupt member data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Contents {
    /// The directory does not exist.
    Absent,
    /// No WAL and no database. The directory may still hold `e2d/`, a backup store, unrelated files and etcd's own
    /// subdirectories.
    Empty,
    /// A database without a WAL or raft snapshot.
    ///
    /// An interrupted first start leaves this, because etcd creates the WAL last; no vote or entry has then ever
    /// existed. A lost WAL, for example on an unmounted disk, looks the same. To tell them apart, the caller must know
    /// whether etcd has ever run here.
    Unlogged { database_bytes: u64 },
    /// A member's data, with a readable WAL.
    Member(MemberData),
    /// A member's data that is corrupt or incomplete. etcd must not be started on it.
    Damaged(Damage),
    /// The path appears to be a mistake: it is not an etcd data directory.
    Foreign {
        /// Up to eight of the entries that suggest a wrong path.
        names: Vec<String>,
    },
    /// The directory or its `member/` is not owned by this process's user. Root may own the directory itself, if this
    /// process's group can write to it.
    OtherOwner { path: Utf8PathBuf, uid: u32 },
}

/// A member's identity and raft state, read from its data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberData {
    pub cluster: ClusterId,
    pub member: MemberId,
    /// The position of the last raft entry.
    pub last: Position,
    pub hard_state: HardState,
    /// The position of the newest intact raft snapshot.
    pub snapshot: Option<Position>,
    /// The voters as of the last entry, including uncommitted membership changes. Empty if unknown.
    pub voters: Vec<MemberId>,
    /// The voters as of the commit index. etcd starts with this configuration.
    pub electors: Vec<MemberId>,
    /// The last cluster version (major, minor) set in the WAL, if that entry is still there.
    pub cluster_version: Option<(u16, u16)>,
    /// The size of the database. `None` if it is missing: the WAL is then complete, and etcd rebuilds the database from
    /// it.
    pub database_bytes: Option<u64>,
    /// Set if the WAL ends in a torn record.
    pub torn: Option<Torn>,
}

impl MemberData {
    /// Returns whether the data was written by a newer minor version than `program`. etcd detects this only after it
    /// has written to the database. etcd 3.4 does not detect data from 3.6 or 3.7 at all, and serves it.
    ///
    /// `false` can also mean that the version is no longer in the WAL, but only in the database.
    #[must_use]
    pub fn is_newer_than(&self, program: EtcdVersion) -> bool {
        let known = match program.minor {
            Minor::V3_4 => (3, 4),
            Minor::V3_5 => (3, 5),
            Minor::V3_6 => (3, 6),
            Minor::V3_7 => (3, 7),
        };
        self.cluster_version.is_some_and(|cluster_version| cluster_version > known)
    }
}

/// Describes corrupt or missing etcd data.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{file}: {what}")]
pub struct Damage {
    /// The corrupt or missing file, or the directory that lacks a file.
    pub file: Utf8PathBuf,
    /// The byte offset of the corruption, or 0 if it affects the whole file.
    pub offset: u64,
    pub what: String,
    /// The cluster and member IDs, if they were read before the corruption.
    pub ids: Option<(ClusterId, MemberId)>,
}

/// An I/O error while inspecting a data directory. Nothing was changed.
#[derive(Debug, thiserror::Error)]
#[error("cannot inspect {path}")]
pub struct InspectError {
    pub path: Utf8PathBuf,
    pub source: io::Error,
}

impl InspectError {
    /// Returns whether the error indicates a failing disk or a corrupt file system. Other errors, such as a denied
    /// permission, say nothing about the data.
    #[must_use]
    pub fn is_disk_failure(&self) -> bool {
        let disk_errors = [Errno::IO, Errno::BADMSG, Errno::UCLEAN, Errno::NODATA, Errno::REMOTEIO];
        disk_errors.iter().any(|errno| self.source.raw_os_error() == Some(errno.raw_os_error()))
    }
}

/// Returns `<data-dir>/e2d`, which is e2d's state directory and etcd's working directory.
#[must_use]
pub fn state_dir(data_dir: &Utf8Path) -> Utf8PathBuf {
    data_dir.join("e2d")
}

/// Inspects a data directory, and its WAL directory if that is separate.
///
/// This is safe while etcd is running, but the result may then reflect a partial write.
pub fn inspect(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> Result<Contents, InspectError> {
    inspect_with_store(data_dir, wal_dir, None)
}

/// Like `inspect`, but does not report a backup store inside the data directory as foreign.
pub fn inspect_with_store(
    data_dir: &Utf8Path,
    wal_dir: Option<&Utf8Path>,
    store: Option<&Utf8Path>,
) -> Result<Contents, InspectError> {
    match detect_foreign(data_dir, wal_dir, store)? {
        Some(contents) => Ok(contents),
        None => read(data_dir, wal_dir),
    }
}

/// Checks whether e2d may use a path as its data directory. Call this before creating anything in it.
///
/// Returns [`Contents::OtherOwner`] if another user owns it, [`Contents::Foreign`] if its entries suggest that the path
/// is a mistake, and `None` if it is usable or does not exist. `store` is the path of a local backup store, which may
/// be inside it.
pub fn detect_foreign(
    data_dir: &Utf8Path,
    wal_dir: Option<&Utf8Path>,
    store: Option<&Utf8Path>,
) -> Result<Option<Contents>, InspectError> {
    let member = data_dir.join("member");

    // Check the owner first, because another user's directory may be unreadable.
    let state = state_dir(data_dir);
    let private = if volume::is_shared_with_own_group(data_dir) { state.as_path() } else { data_dir };
    for path in [private, &member] {
        if let Some(uid) = other_owner(path).map_err(failed(path))? {
            return Ok(Some(Contents::OtherOwner { path: path.to_owned(), uid }));
        }
    }

    let names = match names(data_dir) {
        Ok(names) => names,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(failed(data_dir)(source)),
    };

    // `member/`, a WAL or a node identity file proves that this is a data directory, so other entries are ignored.
    // Without them, the path could be any directory.
    let identity = state.join("identity");
    let has_identity = identity.try_exists().map_err(failed(&identity))?;
    let is_data_dir = has_identity || names.iter().any(|name| name == "member") || has_wal(data_dir, wal_dir)?;
    if is_data_dir {
        return Ok(None);
    }

    // Unrelated files are allowed. Only signs of a system directory, of another database, or of etcd data one level up
    // or down count as a wrong path.
    let store_entry = store.and_then(|store| top_level_entry(data_dir, store));
    let is_expected =
        |name: &String| matches!(name.as_str(), "e2d" | "lost+found") || store_entry.as_ref() == Some(name);
    let foreign: Vec<String> =
        names.into_iter().filter(|name| !is_expected(name) && suggests_wrong_path(data_dir, name)).take(8).collect();

    if foreign.is_empty() { Ok(None) } else { Ok(Some(Contents::Foreign { names: foreign })) }
}

/// Returns whether an entry shows that the path is a mistake: it marks a system directory or another database, or etcd's
/// data is one level up or down and an empty cluster would start beside it. Other entries are ignored, as by etcd.
fn suggests_wrong_path(data_dir: &Utf8Path, name: &str) -> bool {
    let path = data_dir.join(name);
    matches!(name, "passwd" | "usr" | "PG_VERSION" | "ibdata1")
        || [path.join("member/wal"), path.join("e2d/identity")].iter().any(|inner| inner.exists())
        || wal::exists(&path).unwrap_or(false)
}

/// Creates a data directory with mode 0700. One that also holds other files keeps its mode, because other users may
/// need them, and so does an `fsGroup` volume; `member/` and `e2d/` are private in any case (S19).
pub fn create(data_dir: &Utf8Path) -> io::Result<()> {
    let is_unrelated =
        |name: &String| !name.starts_with('.') && !matches!(name.as_str(), "e2d" | "member" | "lost+found");
    let has_other_files = names(data_dir).is_ok_and(|names| names.iter().any(is_unrelated));
    if !has_other_files && !volume::is_shared_with_own_group(data_dir) {
        return durable::private_dir(data_dir);
    }

    let member = data_dir.join("member");
    if member.is_dir() { durable::private_dir(&member) } else { Ok(()) }
}

/// Returns the name of the entry of `dir` that contains `path`, or `None` if `path` is outside `dir`.
fn top_level_entry(dir: &Utf8Path, path: &Utf8Path) -> Option<String> {
    let real = || Some((dir.canonicalize_utf8().ok()?, path.canonicalize_utf8().ok()?));
    let inside = match path.strip_prefix(dir) {
        Ok(inside) => inside.to_owned(),
        Err(_) => real().and_then(|(dir, path)| path.strip_prefix(dir).map(Utf8Path::to_owned).ok())?,
    };
    inside.components().next().map(|first| first.to_string())
}

fn has_wal(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> Result<bool, InspectError> {
    let log = wal_path(data_dir, wal_dir);
    wal::exists(&log).map_err(failed(&log))
}

fn wal_path(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> Utf8PathBuf {
    wal_dir.map_or_else(|| data_dir.join("member/wal"), Utf8Path::to_owned)
}

fn failed(path: &Utf8Path) -> impl FnOnce(io::Error) -> InspectError + use<> {
    let path = path.to_owned();
    move |source| InspectError { path, source }
}

/// Classifies a data directory by its WAL, raft snapshots and database file, without starting etcd. For an intact
/// member, returns its IDs and raft state. `wal_dir` is set if the WAL is outside the data directory.
///
/// Corrupt or incomplete data is `Ok(Contents::Damaged)`; `Err` means that an I/O operation failed. The database's
/// contents, the directory's owner and unrelated entries are not checked.
pub(crate) fn read(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>) -> Result<Contents, InspectError> {
    let member_dir = data_dir.join("member");
    let wal_location = wal_path(data_dir, wal_dir);
    let wal_exists = has_wal(data_dir, wal_dir)?;
    if !wal_exists && !member_dir.try_exists().map_err(failed(&member_dir))? {
        let dir_exists = data_dir.try_exists().map_err(failed(data_dir))?;
        return Ok(if dir_exists { Contents::Empty } else { Contents::Absent });
    }

    let database = member_dir.join("snap/db");
    let database_bytes = match std::fs::metadata(&database) {
        Ok(metadata) => Some(metadata.len()),
        Err(e) if e.kind() == io::ErrorKind::NotFound => None,
        Err(source) => return Err(failed(&database)(source)),
    };
    let raft_snapshot = snapshot::newest(&member_dir.join("snap")).map_err(failed(&member_dir))?;

    if !wal_exists {
        return Ok(match (raft_snapshot, database_bytes) {
            // A raft snapshot proves that this member once had a WAL.
            (Some(_), _) => {
                let what = "raft snapshots exist but the WAL is missing".to_owned();
                Contents::Damaged(Damage { file: wal_location, offset: 0, what, ids: None })
            }
            // etcd creates the WAL last, so either its first start was interrupted or the WAL is lost. Only the caller
            // can tell which.
            (None, Some(database_bytes)) => Contents::Unlogged { database_bytes },
            (None, None) => Contents::Empty,
        });
    }

    let wal = match wal::read(&wal_location) {
        Ok(wal) => wal,
        Err(WalError::Damaged { file, offset, what, ids }) => {
            return Ok(Contents::Damaged(Damage { file: wal_location.join(file), offset, what, ids }));
        }
        Err(WalError::Io { path, source }) => return Err(InspectError { path, source }),
        // The WAL was removed since the check above.
        Err(WalError::Missing) => return Ok(Contents::Empty),
    };

    // etcd can rebuild a missing database, but only by replaying the WAL from its very first entry.
    let starts_at_snapshot = wal.snapshot.index > 0;
    if starts_at_snapshot && database_bytes.is_none() {
        let ids = Some((wal.cluster, wal.member));
        let what = "the WAL starts at a raft snapshot but the database is missing".to_owned();
        return Ok(Contents::Damaged(Damage { file: database, offset: 0, what, ids }));
    }

    // These differ if the WAL ends with an uncommitted membership change. etcd starts with the committed voters.
    let latest_voters = voters(raft_snapshot.as_ref(), &wal.changes, wal.last.index);
    let committed_voters = voters(raft_snapshot.as_ref(), &wal.changes, wal.hard_state.commit);

    Ok(Contents::Member(MemberData {
        cluster: wal.cluster,
        member: wal.member,
        last: wal.last,
        hard_state: wal.hard_state,
        voters: latest_voters,
        electors: committed_voters,
        snapshot: raft_snapshot.map(|newest| newest.position),
        cluster_version: wal.cluster_version,
        database_bytes,
        torn: wal.torn,
    }))
}

/// Returns the snapshot's voters after applying the later membership changes up to index `until`.
fn voters(snapshot: Option<&snapshot::Snapshot>, changes: &[wal::VoterChange], until: u64) -> Vec<MemberId> {
    let since = snapshot.map_or(0, |snapshot| snapshot.position.index);
    let mut voters: BTreeSet<MemberId> = snapshot.into_iter().flat_map(|snapshot| &snapshot.voters).copied().collect();
    for change in changes.iter().filter(|change| change.index > since && change.index <= until) {
        if change.is_voter {
            voters.insert(change.member);
        } else {
            voters.remove(&change.member);
        }
    }
    voters.into_iter().collect()
}

/// Copies a member's data and marks every entry in the copy's WAL as committed. A single-member etcd started on the
/// copy serves every write that reached this disk, even if the member did not know that it was committed.
///
/// etcd must not be running on the data, and `into` must not exist.
pub fn copy_as_committed(data_dir: &Utf8Path, wal_dir: Option<&Utf8Path>, into: &Utf8Path) -> Result<(), InspectError> {
    let (log, snapshots) = (into.join("member/wal"), into.join("member/snap"));
    for (from, to) in [(wal_path(data_dir, wal_dir), &log), (data_dir.join("member/snap"), &snapshots)] {
        durable::private_dir(to).map_err(failed(to))?;
        for name in names(&from).map_err(failed(&from))? {
            let (source, target) = (from.join(&name), to.join(&name));
            if source.is_file() {
                std::fs::copy(&source, &target).map_err(failed(&source))?;
            }
        }
    }
    wal::commit_all(&log).map_err(|error| match error {
        WalError::Io { path, source } => InspectError { path, source },
        error => InspectError { path: log.clone(), source: io::Error::other(error) },
    })
}

/// Returns whether a directory is a mount point.
pub fn is_mount(dir: &Utf8Path) -> io::Result<bool> {
    let found = rustix::fs::statx(CWD, dir.as_std_path(), AtFlags::empty(), StatxFlags::BASIC_STATS)?;
    if found.stx_attributes_mask.contains(StatxAttributes::MOUNT_ROOT) {
        return Ok(found.stx_attributes.contains(StatxAttributes::MOUNT_ROOT));
    }
    // Before Linux 5.8, compare device numbers. That misses a bind mount of the same file system.
    Ok(std::fs::metadata(dir)?.dev() != std::fs::metadata(dir.join(".."))?.dev())
}

/// Lists the names in a directory. Non-UTF-8 names are converted lossily; neither e2d nor etcd creates any.
fn names(dir: &Utf8Path) -> io::Result<Vec<String>> {
    std::fs::read_dir(dir)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
}

/// Returns the UID of the path's owner, unless that is this process's user.
fn other_owner(path: &Utf8Path) -> io::Result<Option<u32>> {
    let uid = match std::fs::metadata(path) {
        Ok(metadata) => metadata.uid(),
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(e) => return Err(e),
    };
    Ok((uid != rustix::process::geteuid().as_raw()).then_some(uid))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dir() -> (tempfile::TempDir, Utf8PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let path = Utf8PathBuf::from_path_buf(dir.path().join("data")).unwrap();
        (dir, path)
    }

    #[test]
    fn directory_with_only_e2d_and_lost_found_is_empty() {
        let (_dir, path) = dir();
        assert_eq!(inspect(&path, None).unwrap(), Contents::Absent);
        std::fs::create_dir(&path).unwrap();
        assert_eq!(inspect(&path, None).unwrap(), Contents::Empty);
        std::fs::create_dir_all(path.join("lost+found")).unwrap();
        std::fs::create_dir_all(path.join("e2d/quarantine")).unwrap();
        assert_eq!(inspect(&path, None).unwrap(), Contents::Empty);
        std::fs::write(path.join("passwd"), b"").unwrap();
        assert_eq!(inspect(&path, None).unwrap(), Contents::Foreign { names: vec!["passwd".to_owned()] });
    }

    #[test]
    fn backup_store_in_the_data_directory_is_not_foreign() {
        let (dir, path) = dir();
        std::fs::create_dir_all(path.join("backups/deep")).unwrap();
        assert_eq!(inspect(&path, None).unwrap(), Contents::Empty);
        std::fs::create_dir_all(path.join("backups/member/wal")).unwrap();
        let foreign = Contents::Foreign { names: vec!["backups".to_owned()] };
        assert_eq!(inspect(&path, None).unwrap(), foreign);
        for store in [path.join("backups"), path.join("backups/deep"), path.join("backups/to/be/made")] {
            assert_eq!(inspect_with_store(&path, None, Some(&store)).unwrap(), Contents::Empty, "{store}");
        }
        let link = Utf8PathBuf::from_path_buf(dir.path().join("link")).unwrap();
        std::os::unix::fs::symlink(&path, &link).unwrap();
        assert_eq!(inspect_with_store(&path, None, Some(&link.join("backups"))).unwrap(), Contents::Empty);
        for store in [Utf8Path::new("/mnt/backups"), &path, &path.join("e2d/store")] {
            assert_eq!(inspect_with_store(&path, None, Some(store)).unwrap(), foreign, "{store}");
        }
    }

    #[test]
    fn interrupted_first_start_is_reported_as_empty_or_unlogged() {
        let (_dir, path) = dir();
        std::fs::create_dir_all(path.join("member/wal.tmp")).unwrap();
        std::fs::create_dir_all(path.join("member/snap")).unwrap();
        assert_eq!(inspect(&path, None).unwrap(), Contents::Empty);
        std::fs::write(path.join("member/snap/db"), b"x").unwrap();
        assert_eq!(inspect(&path, None).unwrap(), Contents::Unlogged { database_bytes: 1 });
    }

    #[test]
    fn directory_of_another_user_is_reported() {
        let (_dir, path) = dir();
        std::fs::create_dir(&path).unwrap();
        let is_root = rustix::process::geteuid().is_root();
        let (foreign, uid) = if is_root { (path.as_path(), 12_345) } else { (Utf8Path::new("/"), 0) };
        if is_root {
            std::os::unix::fs::chown(&path, Some(uid), None).unwrap();
        }
        assert_eq!(inspect(foreign, None).unwrap(), Contents::OtherOwner { path: foreign.to_owned(), uid });
    }

    #[test]
    fn is_mount_detects_only_mount_points() {
        let (_dir, path) = dir();
        std::fs::create_dir(&path).unwrap();
        assert!(!is_mount(&path).unwrap());
        assert!(is_mount(Utf8Path::new("/proc")).unwrap());
        assert!(is_mount(&path.join("absent")).is_err());
    }
}
