//! Access to the node's disk, shared by the daemon and offline `e2d status`.

pub(crate) mod defrag_leftovers;
pub(crate) mod files;
pub(crate) mod mount;
pub mod retention;
pub(crate) mod scratch;

use crate::config::store::Location;
use camino::{Utf8DirEntry, Utf8Path, Utf8PathBuf};
use e2d_etcd::datadir::{self, Contents, InspectError};

/// etcd's database, in the data directory.
pub(crate) const DATABASE: &str = "member/snap/db";

/// The temporary database of a restore, in the state directory.
pub const RESTORED_DATABASE: &str = "restore.db";

/// The working directory of a temporary etcd, in the state directory.
pub(crate) const SCRATCH: &str = "scratch";

/// Explains why a data directory belongs to another application or user, if it does.
pub(crate) fn foreign_owner(contents: &Contents) -> Option<String> {
    match contents {
        Contents::Foreign { names } => {
            Some(format!("found entries that are in the wrong place or not etcd's: {}", names.join(", ")))
        }
        Contents::OtherOwner { path, uid } => {
            let me = rustix::process::getuid().as_raw();
            Some(format!("{path} is owned by uid {uid}, but e2d runs as uid {me}"))
        }
        _ => None,
    }
}

/// Finds the data directory that was probably meant: the one whose `member` directory this is, or one directly inside.
pub(crate) fn nearby_data_dir(given: &Utf8Path) -> Option<Utf8PathBuf> {
    let given = given.canonicalize_utf8().ok()?;
    if given.file_name() == Some("member") && given.join("wal").is_dir() {
        return given.parent().map(Utf8Path::to_owned);
    }

    let children = given.read_dir_utf8().ok()?.flatten().map(Utf8DirEntry::into_path);
    let mut data_dirs: Vec<_> = children.filter(|child| child.join("member/wal").is_dir()).collect();
    data_dirs.pop().filter(|_| data_dirs.is_empty())
}

/// Inspects a data directory, ignoring a backup store inside it.
pub(crate) fn inspect(data_dir: &Utf8Path, store: &Location) -> Result<Contents, InspectError> {
    let store = store_dir(store).and_then(|dir| camino::absolute_utf8(dir).ok());
    datadir::inspect_with_store(data_dir, None, store.as_deref())
}

/// Returns the directory of a `file://` backup store.
pub fn store_dir(store: &Location) -> Option<&Utf8Path> {
    match store {
        Location::None | Location::S3(_) | Location::Cloud(_) => None,
        Location::Directory(dir) => Some(dir),
    }
}
