//! Finds the etcd versions that are installed side by side, and selects the one to run.

use super::{FindError, Installed, Program, Programs, RestorePrograms};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_core::base::version::Release;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The maximum number of version subdirectories that are used. It is bounded because the list of versions is gossiped.
const MAX_VERSIONS: usize = 16;

/// The etcd versions installed on this host: the default one, and one for each subdirectory of the versions directory.
#[derive(Debug)]
pub struct Alternatives {
    default: Arc<Installed>,
    versions_dir: Utf8PathBuf,
    path: OsString,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    found: BTreeMap<Utf8PathBuf, Arc<Installed>>,
    selected: Option<Release>,
}

impl Alternatives {
    /// Finds the default etcd as [`Installed::find`] does, and the others in `versions_dir`, which need not exist.
    pub async fn find(bin_dir: Option<&Utf8Path>, versions_dir: &Utf8Path, path: &OsStr) -> Result<Self, FindError> {
        let default = Arc::new(Installed::find(bin_dir, path).await?);
        let this =
            Self { default, versions_dir: versions_dir.to_owned(), path: path.to_owned(), state: Mutex::default() };
        this.scan().await;
        Ok(this)
    }

    /// Lists the installed releases, the default first. Only new or changed binaries are executed.
    pub async fn scan(&self) -> Vec<Release> {
        let entries = self.versions_dir.read_dir_utf8().into_iter().flatten().flatten();
        let mut directories: Vec<_> =
            entries.map(camino::Utf8DirEntry::into_path).filter(|path| path.join("etcd").is_file()).collect();
        directories.sort();
        let mut found = BTreeMap::new();
        for directory in directories.into_iter().rev().take(MAX_VERSIONS) {
            match self.check(&directory).await {
                Ok(installed) => drop(found.insert(directory, installed)),
                Err(error) => tracing::debug!(%error, "ignoring etcd binary"),
            }
        }
        self.state().found = found;
        // A broken default binary keeps its last version here, and is reported when it is started.
        let _ = self.default.etcd().await;
        self.all().iter().map(|installed| installed.last_checked().version.into()).collect()
    }

    async fn check(&self, directory: &Utf8Path) -> Result<Arc<Installed>, FindError> {
        let known = self.state().found.get(directory).cloned();
        let Some(known) = known else { return Installed::find(Some(directory), &self.path).await.map(Arc::new) };
        match known.etcd().await {
            Err(error) if !error.is_transient() => Err(error),
            _ => Ok(known),
        }
    }

    #[must_use]
    pub fn get(&self, release: Release) -> Option<Arc<Installed>> {
        self.all().into_iter().find(|installed| Release::from(installed.last_checked().version) == release)
    }

    /// Selects the release that the other methods use; `None` selects the default.
    pub fn select(&self, release: Option<Release>) {
        self.state().selected = release;
    }

    /// Returns the selected etcd binary with the version from its last check.
    #[must_use]
    pub fn last_checked(&self) -> Program {
        self.selected().last_checked()
    }

    /// Returns the selected etcd binary, checking its version again if its file has changed.
    pub async fn etcd(&self) -> Result<Program, FindError> {
        self.selected().etcd().await
    }

    /// Returns the installed etcd binary with the highest version.
    pub async fn newest(&self) -> Result<Program, FindError> {
        let newest = self.all().into_iter().max_by_key(|installed| installed.last_checked().version);
        newest.as_ref().unwrap_or(&self.default).etcd().await
    }

    /// Returns the restore tools for the selected etcd binary.
    pub async fn restore(&self) -> Result<RestorePrograms, FindError> {
        self.selected().restore().await
    }

    /// Returns the binaries closest to the cluster's version, for commands that run without the daemon.
    pub async fn closest(self, wanted: Option<Release>) -> Programs {
        let installed = self.scan().await;
        self.select(wanted.and_then(|wanted| e2d_core::protocol::upgrade::closest(&installed, wanted)));
        Programs { etcd: self.last_checked(), restore: self.restore().await }
    }

    fn selected(&self) -> Arc<Installed> {
        let selected = self.state().selected;
        selected.and_then(|release| self.get(release)).unwrap_or_else(|| self.default.clone())
    }

    fn all(&self) -> Vec<Arc<Installed>> {
        std::iter::once(&self.default).chain(self.state().found.values()).cloned().collect()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
