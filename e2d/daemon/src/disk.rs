//! Access to the node's disk, shared by the daemon and offline `e2d status`.

pub(crate) mod files;
pub(crate) mod mount;

use crate::config::store::StoreUrl;
use camino::Utf8Path;
use e2d_etcd::datadir::{self, Contents, InspectError};

/// Inspects a data directory, ignoring a backup store inside it.
pub(crate) fn inspect(data_dir: &Utf8Path, store: &StoreUrl) -> Result<Contents, InspectError> {
    let store = store_dir(store).and_then(|dir| camino::absolute_utf8(dir).ok());
    datadir::inspect_beside(data_dir, None, store.as_deref())
}

/// Returns the directory of a `file://` backup store.
pub(crate) fn store_dir(store: &StoreUrl) -> Option<&Utf8Path> {
    match store {
        StoreUrl::None | StoreUrl::Bucket(_) => None,
        StoreUrl::Folder(dir) => Some(dir),
    }
}
