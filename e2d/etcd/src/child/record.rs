//! The etcd process state file, `<data-dir>/e2d/child`.
//!
//! It is written before the spawn, with a random run ID that the process also receives, so an etcd started by e2d is
//! always identifiable. Format 1 is a JSON object. Readers ignore unknown keys and reject newer formats.

use super::process::{self, Identity};
use crate::durable;
use crate::launch::Gate;
use crate::version::EtcdVersion;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::id::Digest;
use e2d_support::code::Code;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::io;

/// A random ID for one start of etcd. It is set in the process's environment and written to its log.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct RunId(u128);

impl RunId {
    pub(super) fn random() -> io::Result<Self> {
        process::random().map(Self)
    }

    #[cfg(test)]
    pub(super) fn fixed(id: u128) -> Self {
        Self(id)
    }
}

impl fmt::Display for RunId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl fmt::Debug for RunId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

/// The contents of the state file: how an etcd process was started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessRecord {
    pub run: RunId,
    /// `None` until the process has been spawned.
    pub(super) identity: Option<Identity>,
    /// The digest of etcd's argument list.
    pub args: Digest,
    /// The binary's path at the time of the start. The file may have been replaced since.
    pub program: Utf8PathBuf,
    pub version: EtcdVersion,
    /// Whether the client port is open.
    pub gate: Gate,
}

const FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Stored {
    format: u32,
    run: String,
    process: Option<Identity>,
    args: Digest,
    program: Utf8PathBuf,
    version: EtcdVersion,
    gate: Gate,
}

impl ProcessRecord {
    /// Writes the state file durably.
    pub(super) fn save(&self, home: &Utf8Path) -> io::Result<()> {
        let stored = Stored {
            format: FORMAT,
            run: self.run.to_string(),
            process: self.identity,
            args: self.args,
            program: self.program.clone(),
            version: self.version,
            gate: self.gate,
        };
        durable::write(&path(home), &serde_json::to_vec(&stored)?)
    }

    /// Adds the process identity and saves the state file. A failure is only logged, because the process can still be
    /// found by the run ID in its environment.
    pub(super) fn save_identity(&mut self, identity: Identity, home: &Utf8Path) {
        self.identity = Some(identity);
        if let Err(error) = self.save(home) {
            tracing::warn!(
                reason = %Code::EtcdPidFileError,
                pid = identity.pid(),
                %error,
                "failed to update etcd process state file"
            );
        }
    }

    /// Reads the state file. Returns `None` if it is missing or invalid; a running etcd is then still detected by its
    /// command line or its database lock.
    pub(super) fn load(home: &Utf8Path) -> io::Result<Option<Self>> {
        let bytes = match fs_err::read(path(home)) {
            Ok(bytes) => bytes,
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(e) => return Err(e),
        };
        match Self::parse(&bytes) {
            Ok(record) => Ok(Some(record)),
            Err(error) => {
                tracing::warn!(
                    reason = %Code::EtcdPidFileError,
                    %home,
                    %error,
                    "ignoring invalid etcd process state file"
                );
                Ok(None)
            }
        }
    }

    fn parse(bytes: &[u8]) -> io::Result<Self> {
        let invalid = |what: String| io::Error::new(io::ErrorKind::InvalidData, what);
        let stored: Stored = serde_json::from_slice(bytes)?;
        if stored.format > FORMAT {
            return Err(invalid(format!("unsupported format {} (this version reads format {FORMAT})", stored.format)));
        }
        let run = u128::from_str_radix(&stored.run, 16).map_err(|_| invalid("invalid run ID".to_owned()))?;
        let Stored { process: identity, args, program, version, gate, .. } = stored;
        Ok(Self { run: RunId(run), identity, args, program, version, gate })
    }

    pub(super) fn remove(home: &Utf8Path) -> io::Result<()> {
        durable::remove(&path(home))
    }
}

fn path(home: &Utf8Path) -> Utf8PathBuf {
    home.join("child")
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOLDEN: &str = r#"{"format":1,"run":"00000000000000000000000000000007","process":{"pid":12,"start":34,"boot":"00000000000000000000000000000038"},"args":"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855","program":"/usr/bin/etcd","version":"3.5.35","gate":"gated"}"#;

    #[test]
    fn format_1_matches_the_golden_file() {
        let record = ProcessRecord::parse(GOLDEN.as_bytes()).unwrap();
        assert_eq!((record.run, record.gate), (RunId(7), Gate::Gated));
        assert_eq!(record.identity.unwrap().pid(), 12);
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap();
        record.save(home).unwrap();
        assert_eq!(std::fs::read_to_string(home.join("child")).unwrap(), GOLDEN);
        assert_eq!(ProcessRecord::load(home).unwrap(), Some(record));
        ProcessRecord::remove(home).unwrap();
        assert_eq!(ProcessRecord::load(home).unwrap(), None);
    }

    #[test]
    fn newer_or_corrupt_state_file_fails_to_parse_and_is_ignored() {
        assert!(
            ProcessRecord::parse(GOLDEN.replace(":1,\"run", ":2,\"run").as_bytes())
                .unwrap_err()
                .to_string()
                .contains("unsupported format")
        );
        for cut in 0..GOLDEN.len() {
            assert!(ProcessRecord::parse(&GOLDEN.as_bytes()[..cut]).is_err());
        }
        let dir = tempfile::tempdir().unwrap();
        let home = Utf8Path::from_path(dir.path()).unwrap();
        std::fs::write(path(home), "{").unwrap();
        assert_eq!(ProcessRecord::load(home).unwrap(), None, "a corrupt state file is ignored");
    }
}
