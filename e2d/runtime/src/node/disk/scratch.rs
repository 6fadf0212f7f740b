//! Where a daemon keeps its temporary copies of the database.

use crate::code::Code;
use crate::config::{Schedule, SiteConfig};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_etcd::{datadir, durable};
use serde::{Deserialize, Serialize};

/// e2d's private directory in `--scratch-dir`, which other programs may use too.
pub(crate) const SUBDIRECTORY: &str = "e2d";
/// The working directory of a drill, in the scratch directory.
pub(crate) const DRILL_DIR: &str = "drill";

/// Holds the [`Settings`], in the state directory.
const FILE: &str = "scratch.json";

/// What a daemon last started with, so that commands use and check the same disk without its flags.
#[derive(Serialize, Deserialize)]
pub(crate) struct Settings {
    /// `--scratch-dir`.
    pub(crate) dir: Option<Utf8PathBuf>,
    pub(crate) has_drills: bool,
}

impl Settings {
    /// Failures are only logged, because a full disk must not prevent startup.
    pub(crate) fn save(site: &SiteConfig, schedule: &Schedule, state_dir: &Utf8Path) {
        let settings = Self { dir: configured(site), has_drills: !schedule.drill_interval.is_zero() };
        let Ok(bytes) = serde_json::to_vec(&settings) else { return };

        let path = state_dir.join(FILE);
        let is_current = std::fs::read(&path).is_ok_and(|saved| saved == bytes);
        if !is_current && let Err(error) = durable::write(&path, &bytes) {
            tracing::warn!(%error, reason = %Code::LocalWriteFailed, "failed to save the scratch settings");
        }
    }

    /// Returns `None` if no daemon of this release has run here, or if the caller may not read its state.
    pub(crate) fn load(site: &SiteConfig) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(datadir::state_dir(&site.data_dir).join(FILE)).ok()?).ok()
    }
}

pub(crate) fn of_daemon(site: &SiteConfig, state_dir: &Utf8Path) -> Utf8PathBuf {
    configured(site).map_or_else(|| state_dir.to_owned(), |dir| dir.join(SUBDIRECTORY))
}

/// The path is absolute, because a temporary etcd and a command have other working directories.
fn configured(site: &SiteConfig) -> Option<Utf8PathBuf> {
    site.scratch_dir.as_ref().map(|dir| camino::absolute_utf8(dir).unwrap_or_else(|_| dir.clone()))
}

/// Returns a command's settings with the daemon's `--scratch-dir`, unless they have their own. A directory that is in
/// another mount namespace is left out.
pub(crate) fn inherit(site: &SiteConfig) -> SiteConfig {
    let of_daemon = || Settings::load(site)?.dir.filter(|dir| dir.is_dir());
    SiteConfig { scratch_dir: site.scratch_dir.clone().or_else(of_daemon), ..site.clone() }
}

/// Returns the size up to which a drill needs no second copy of the database. The temporary etcd's own compaction takes
/// new pages before it frees any, so a larger one is compacted beforehand.
pub(crate) fn fitting_bytes(quota_bytes: u64) -> u64 {
    quota_bytes / 4 * 3
}
