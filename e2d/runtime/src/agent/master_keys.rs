//! Notices a master key file that no longer has the key with which the agent encrypts.

use crate::code::Code;
use crate::config::AgentConfig;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_agent::Problem;
use e2d_core::base::id::Digest;
use zeroize::Zeroizing;

/// The key and passphrase files of the store and its replica, and their digests at startup.
pub(super) struct KeyFiles(Vec<(Utf8PathBuf, Option<Digest>)>);

impl KeyFiles {
    pub(super) fn read(config: &AgentConfig) -> Self {
        let primary = config.site.store_access().keys;
        let replica = config.replica.as_ref().map(|replica| &replica.access.keys);

        let paths = [&primary].into_iter().chain(replica).flat_map(|keys| keys.files.iter().chain(&keys.passphrases));
        Self(paths.map(|path| (path.clone(), digest(path))).collect())
    }

    pub(super) fn check(&self) -> Option<Problem> {
        let (path, _) = self.0.iter().find(|(path, loaded)| digest(path) != *loaded)?;
        Some(Problem::new(
            Code::BackupKeyChanged,
            format!("{path} no longer has the master key that this agent loaded"),
        ))
    }
}

fn digest(path: &Utf8Path) -> Option<Digest> {
    // Reading a pipe again could block.
    if !path.is_file() {
        return None;
    }
    let bytes = Zeroizing::new(e2d_support::input::read(path).ok()?);
    Some(Digest::of(bytes.trim_ascii()))
}
