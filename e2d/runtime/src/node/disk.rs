//! Access to the node's disk, shared by the daemon and offline `e2d status`.

pub(crate) mod defrag_leftovers;
pub(crate) mod files;
pub(crate) mod mount;
pub mod retention;
pub(crate) mod scratch;

use crate::config::store::Location;
use camino::Utf8Path;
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
