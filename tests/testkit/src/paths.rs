//! Locates the repository's files and binaries at run time.
//!
//! A suite runs from a frozen copy of both. A path that is fixed at compile time would lead back to the working tree.

use crate::Parts;
use camino::{Utf8Path, Utf8PathBuf};

/// The variable for the root of the frozen sources.
const SOURCE: &str = "E2D_TEST_SOURCE";

/// Returns the absolute path of a file or directory of the repository, such as `deploy/systemd`.
#[must_use]
pub fn repository_path(path: &str) -> Utf8PathBuf {
    let working_tree = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
    let root = std::env::var(SOURCE).unwrap_or_else(|_| working_tree.into());
    Utf8Path::new(&root).join(path)
}

/// Returns the path of `e2d` or `control-plane`, in the directory of [`Parts::e2d`].
///
/// # Panics
///
/// If e2d is not built.
#[must_use]
pub fn binary_under_test(name: &str) -> Utf8PathBuf {
    Parts::e2d().expect("e2d is not built").with_file_name(name)
}

/// Maps a test executable such as `target/debug/build/PACKAGE/1f/out/netns-1f` to `target/debug/NAME`.
pub(crate) fn beside_test(test: &Utf8Path, name: &str) -> Option<Utf8PathBuf> {
    let build = test.ancestors().nth(4).filter(|dir| dir.file_name() == Some("build"))?;
    Some(build.parent()?.join(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binary_is_found_in_the_target_directory() {
        assert_eq!(beside_test("/t/debug/build/a/1f/out/netns-1f".into(), "e2d"), Some("/t/debug/e2d".into()));
        assert_eq!(beside_test("/t/debug/netns".into(), "e2d"), None);
    }
}
