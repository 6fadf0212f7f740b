//! Where a daemon keeps its temporary copies of the database.

use crate::config::SiteConfig;
use camino::{Utf8Path, Utf8PathBuf};

/// e2d's private directory in `--scratch-dir`, which other programs may use too.
pub(crate) const SUBDIRECTORY: &str = "e2d";
/// The working directory of a drill, in the scratch directory.
pub(crate) const DRILL_DIR: &str = "drill";

pub(crate) fn of_daemon(site: &SiteConfig, state_dir: &Utf8Path) -> Utf8PathBuf {
    let Some(configured) = &site.scratch_dir else { return state_dir.to_owned() };

    // A temporary etcd has another working directory.
    camino::absolute_utf8(configured).unwrap_or_else(|_| configured.clone()).join(SUBDIRECTORY)
}

/// Returns the size up to which a drill needs no second copy of the database. The temporary etcd's own compaction takes
/// new pages before it frees any, so a larger one is compacted beforehand.
pub(crate) fn fitting_bytes(quota_bytes: u64) -> u64 {
    quota_bytes / 4 * 3
}
