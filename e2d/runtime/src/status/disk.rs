//! Reads a node's state files without its daemon. Never writes.

use crate::code::Code;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::state::local_state::{self, DecodeError, Identity, SavedClusterState};
use e2d_terminal::exit::{Exit, Failure};
use serde::de::DeserializeOwned;
use std::io;

#[derive(Debug, thiserror::Error)]
enum DiskError {
    #[error("cannot read {path}")]
    Read { path: Utf8PathBuf, source: io::Error },
    #[error("cannot decode {path}")]
    Decode { path: Utf8PathBuf, source: DecodeError },
}

/// Reads the saved member list and lineage; empty if the node never ran.
pub fn recall(data_dir: &Utf8Path) -> Result<SavedClusterState, Failure> {
    Ok(read(data_dir, "seen")?.unwrap_or_default())
}

/// Reads the node's identity, if it has one.
pub fn identity(data_dir: &Utf8Path) -> Result<Option<Identity>, Failure> {
    read(data_dir, "identity")
}

/// Reports an I/O error on a state file.
pub fn unreadable(path: Utf8PathBuf, source: io::Error) -> Failure {
    let hint = "run this command as root or as the daemon's user";
    Failure::failed_with_hint(DiskError::Read { path, source }, hint).reason(Code::StateFileUnreadable)
}

fn read<T: DeserializeOwned>(data_dir: &Utf8Path, name: &str) -> Result<Option<T>, Failure> {
    let path = e2d_etcd::datadir::state_dir(data_dir).join(name);
    let bytes = match std::fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
            return Ok(None);
        }
        Err(source) => return Err(unreadable(path, source)),
    };
    local_state::decode(&bytes).map(Some).map_err(|source| {
        let hint = "the file is corrupt or was written by another version of e2d; it was not modified";
        Failure::with_hint(Exit::BadConfiguration, DiskError::Decode { path, source }, hint)
            .reason(Code::StateFileUnreadable)
    })
}
