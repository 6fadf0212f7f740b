//! Where e2d looks for etcd and its tools, unless `--etcd-bin-dir` has them.
//!
//! An unpacked bundle runs its own etcd. Otherwise `PATH` comes first, so that installing e2d or the `e2d-etcd` package
//! never changes which etcd a host runs.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

/// Where the `e2d-etcd` package installs its binaries.
const PACKAGE_DIR: &str = "/usr/lib/e2d/etcd";

/// The file that distinguishes a bundle from a directory such as `/usr/bin`, which may also have both e2d and etcd.
const BUNDLE_MARKER: &str = "etcd.THIRD-PARTY-NOTICES";

/// Returns the directories to search, in the format of `PATH`.
pub fn search_path() -> OsString {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let executable = std::env::current_exe().ok();
    let own_dir = executable.as_deref().and_then(Path::parent);

    // Joining fails only if e2d's own directory has a colon in its name.
    std::env::join_paths(directories(&path, own_dir)).unwrap_or(path)
}

fn directories(path: &OsStr, own_dir: Option<&Path>) -> Vec<PathBuf> {
    let mut directories: Vec<PathBuf> = std::env::split_paths(path).collect();

    if let Some(own_dir) = own_dir
        && own_dir.join(BUNDLE_MARKER).is_file()
    {
        directories.insert(0, own_dir.to_owned());
    }

    for fallback in own_dir.into_iter().chain([Path::new(PACKAGE_DIR)]) {
        if !directories.iter().any(|listed| listed == fallback) {
            directories.push(fallback.to_owned());
        }
    }
    directories
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_bundle_comes_before_path() {
        let own = tempfile::tempdir().unwrap();
        let on_path = Path::new("/usr/local/bin");
        let package = Path::new(PACKAGE_DIR);
        let order = || directories(on_path.as_os_str(), Some(own.path()));

        std::fs::write(own.path().join("etcd"), "").unwrap();
        assert_eq!(order(), [on_path, own.path(), package]);

        std::fs::write(own.path().join(BUNDLE_MARKER), "").unwrap();
        assert_eq!(order(), [own.path(), on_path, package]);
    }
}
