//! Reads and durably writes the node's state files.

use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::protocol::hold::HoldRequest;
use e2d_core::state::local_state::{self, DecodeError, Identity, SavedClusterState, State};
use e2d_etcd::durable;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io;

/// The contents of the state files.
#[derive(Debug)]
pub(crate) struct StateFiles {
    /// The node's identity, or `None` on a new disk.
    pub(crate) identity: Option<Identity>,
    /// The node's role in its lineage.
    pub(crate) state: State,
    /// What the node has recorded about its peers.
    pub(crate) recall: SavedClusterState,
    /// The latest hold or release.
    pub(crate) hold: Option<HoldRequest>,
}

/// Why a state file cannot be loaded. The file is left unchanged.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    #[error("failed to read {path}")]
    Read { path: Utf8PathBuf, source: io::Error },
    #[error("failed to decode {path}")]
    Decode { path: Utf8PathBuf, source: DecodeError },
    #[error("{path} exists, but the {missing} file is missing")]
    Incomplete { path: Utf8PathBuf, missing: &'static str },
}

const IDENTITY: &str = "identity";
const STATE: &str = "state";
const SEEN: &str = "seen";
const HOLD: &str = "hold";

impl FileError {
    /// Returns whether this is an I/O error that may be transient.
    pub(crate) fn is_transient(&self) -> bool {
        matches!(self, Self::Read { source, .. } if durable::is_transient(source))
    }
}

/// Loads all state files. A new node has none. An identity without a state means that initialization was interrupted,
/// which is harmless.
pub(crate) fn load(state_dir: &Utf8Path) -> Result<StateFiles, FileError> {
    let identity: Option<Identity> = read(state_dir, IDENTITY)?;
    let state: Option<State> = read(state_dir, STATE)?;
    if identity.is_none() && state.as_ref().is_some_and(|state| *state != State::default()) {
        return Err(FileError::Incomplete { path: state_dir.join(STATE), missing: IDENTITY });
    }
    let (recall, hold) = (read(state_dir, SEEN)?.unwrap_or_default(), read_as(state_dir, HOLD, HoldRequest::decode)?);
    Ok(StateFiles { identity, state: state.unwrap_or_default(), recall, hold })
}

fn read<T: DeserializeOwned>(state_dir: &Utf8Path, name: &str) -> Result<Option<T>, FileError> {
    read_as(state_dir, name, local_state::decode)
}

fn read_as<T>(
    state_dir: &Utf8Path,
    name: &str,
    decode: impl FnOnce(&[u8]) -> Result<T, DecodeError>,
) -> Result<Option<T>, FileError> {
    let path = state_dir.join(name);
    let bytes = match std::fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(FileError::Read { path, source }),
    };
    decode(&bytes).map(Some).map_err(|source| FileError::Decode { path, source })
}

fn write<T: Serialize>(state_dir: &Utf8Path, name: &str, content: &T) -> io::Result<()> {
    durable::private_dir(state_dir)?;
    durable::write(&state_dir.join(name), &local_state::encode(content))
}

/// Persists a new identity, then an empty state. A crash in between leaves the old state, whose data is already
/// quarantined, so the node resets its identity again.
pub(crate) fn write_identity(state_dir: &Utf8Path, identity: &Identity) -> io::Result<()> {
    write(state_dir, IDENTITY, identity)?;
    write(state_dir, STATE, &State::default())
}

pub(crate) fn write_state(state_dir: &Utf8Path, state: &State) -> io::Result<()> {
    write(state_dir, STATE, state)
}

/// Persists what this node has recorded about its peers.
pub(crate) fn write_cluster_state(state_dir: &Utf8Path, state: &SavedClusterState) -> io::Result<()> {
    write(state_dir, SEEN, state)
}

/// Persists a hold or release.
pub(crate) fn write_hold(state_dir: &Utf8Path, hold: &HoldRequest) -> io::Result<()> {
    durable::private_dir(state_dir)?;
    durable::write(&state_dir.join(HOLD), &hold.encode())
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::NodeId;

    fn temporary_state_dir() -> (tempfile::TempDir, Utf8PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let state_dir = Utf8Path::from_path(dir.path()).unwrap().join("e2d");
        (dir, state_dir)
    }

    /// S19: only the owner can read state files.
    #[test]
    fn state_files_round_trip_and_are_private() {
        use std::os::unix::fs::PermissionsExt as _;
        let (_dir, state_dir) = temporary_state_dir();
        assert!(load(&state_dir).unwrap().identity.is_none());
        let identity = Identity { node: NodeId(7), machine: "m".into(), mounted: false, former: vec![] };
        write_identity(&state_dir, &identity).unwrap();
        let state = State { start: 3, ..State::default() };
        write_state(&state_dir, &state).unwrap();
        write_cluster_state(&state_dir, &SavedClusterState::default()).unwrap();
        let files = load(&state_dir).unwrap();
        assert_eq!((files.identity, files.state), (Some(identity), state));
        let mode = |path: &Utf8Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&state_dir), mode(&state_dir.join(STATE))), (0o700, 0o600));
    }

    /// S22: a damaged or newer file is an error that names the file.
    #[test]
    fn unusable_file_is_named_in_the_error() {
        let (_dir, state_dir) = temporary_state_dir();
        write_state(&state_dir, &State { start: 1, ..State::default() }).unwrap();
        assert!(load(&state_dir).unwrap_err().to_string().contains("identity file is missing"));
        std::fs::write(state_dir.join(IDENTITY), b"{\"format\":9}").unwrap();
        assert_eq!(load(&state_dir).unwrap_err().to_string(), format!("failed to decode {state_dir}/identity"));
    }
}
