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
pub(crate) fn load(home: &Utf8Path) -> Result<StateFiles, FileError> {
    let identity: Option<Identity> = read(home, IDENTITY)?;
    let state: Option<State> = read(home, STATE)?;
    if identity.is_none() && state.as_ref().is_some_and(|state| *state != State::default()) {
        return Err(FileError::Incomplete { path: home.join(STATE), missing: IDENTITY });
    }
    let (recall, hold) = (read(home, SEEN)?.unwrap_or_default(), read_as(home, HOLD, HoldRequest::decode)?);
    Ok(StateFiles { identity, state: state.unwrap_or_default(), recall, hold })
}

fn read<T: DeserializeOwned>(home: &Utf8Path, name: &str) -> Result<Option<T>, FileError> {
    read_as(home, name, local_state::decode)
}

fn read_as<T>(
    home: &Utf8Path,
    name: &str,
    decode: impl FnOnce(&[u8]) -> Result<T, DecodeError>,
) -> Result<Option<T>, FileError> {
    let path = home.join(name);
    let bytes = match std::fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(FileError::Read { path, source }),
    };
    decode(&bytes).map(Some).map_err(|source| FileError::Decode { path, source })
}

fn write<T: Serialize>(home: &Utf8Path, name: &str, content: &T) -> io::Result<()> {
    durable::private_dir(home)?;
    durable::write(&home.join(name), &local_state::encode(content))
}

/// Persists a new identity, then an empty state. A crash in between leaves the old state, whose data is already
/// quarantined, so the node resets its identity again.
pub(crate) fn write_identity(home: &Utf8Path, identity: &Identity) -> io::Result<()> {
    write(home, IDENTITY, identity)?;
    write(home, STATE, &State::default())
}

pub(crate) fn write_state(home: &Utf8Path, state: &State) -> io::Result<()> {
    write(home, STATE, state)
}

/// Persists what this node has recorded about its peers.
pub(crate) fn write_recall(home: &Utf8Path, state: &SavedClusterState) -> io::Result<()> {
    write(home, SEEN, state)
}

/// Persists a hold or release.
pub(crate) fn write_hold(home: &Utf8Path, order: &HoldRequest) -> io::Result<()> {
    durable::private_dir(home)?;
    durable::write(&home.join(HOLD), &order.encode())
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::NodeId;

    fn home() -> (tempfile::TempDir, Utf8PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap().join("e2d");
        (dir, home)
    }

    /// S19: only the owner can read state files.
    #[test]
    fn state_files_round_trip_and_are_private() {
        use std::os::unix::fs::PermissionsExt as _;
        let (_dir, home) = home();
        assert!(load(&home).unwrap().identity.is_none());
        let identity = Identity { node: NodeId(7), machine: "m".into(), mounted: false, former: vec![] };
        write_identity(&home, &identity).unwrap();
        let state = State { start: 3, ..State::default() };
        write_state(&home, &state).unwrap();
        write_recall(&home, &SavedClusterState::default()).unwrap();
        let files = load(&home).unwrap();
        assert_eq!((files.identity, files.state), (Some(identity), state));
        let mode = |path: &Utf8Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&home), mode(&home.join(STATE))), (0o700, 0o600));
    }

    /// S22: a damaged or newer file is an error that names the file.
    #[test]
    fn unusable_file_is_named_in_the_error() {
        let (_dir, home) = home();
        write_state(&home, &State { start: 1, ..State::default() }).unwrap();
        assert!(load(&home).unwrap_err().to_string().contains("identity file is missing"));
        std::fs::write(home.join(IDENTITY), b"{\"format\":9}").unwrap();
        assert_eq!(load(&home).unwrap_err().to_string(), format!("failed to decode {home}/identity"));
    }
}
