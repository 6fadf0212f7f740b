//! Freezes a build: a copy of the sources, with the tests of `cargo nextest archive` unpacked in its `target`.
//!
//! Builds are in `builds/ID` in the cache directory. Each takes several gigabytes, so only the newest are kept.

use super::sources::{Sources, git};
use crate::parts::{self, Lock, Part};
use crate::program::{self, cargo};
use crate::workspace::{Workspace, is_ci};
use crate::{build, out};
use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::cmp::Reverse;
use std::fs::File;

/// Holds the hash of the build's pages. Written last, so it marks a build as complete. Each run holds a shared lock on it.
const MARKER: &str = "target/frozen";
const KEPT_BUILDS: usize = 2;

pub(super) struct Frozen {
    pub(super) id: String,
    pub(super) workspace: Workspace,
    /// Keeps other processes from deleting the build.
    _in_use: File,
}

impl Frozen {
    /// Opens the build of the working tree, and first compiles and freezes it if it does not exist.
    pub(super) fn of(workspace: &Workspace, sources: &Sources) -> Result<Self> {
        let builds = builds(workspace);
        let _lock = Lock::acquire(&builds)?;

        let directory = builds.join(&sources.id);
        if !directory.join(MARKER).exists() {
            prune(&builds, KEPT_BUILDS - 1)?;
            freeze(workspace, sources, &directory)?;
            out::note(&format!("froze build {}; you can edit the working tree again", sources.id));
        }
        Self::open(workspace, &sources.id)
    }

    pub(super) fn open(workspace: &Workspace, id: &str) -> Result<Self> {
        let directory = builds(workspace).join(id);
        ensure!(exists(workspace, id), "build {id} is not frozen here; leave out --build to test the working tree");

        let in_use = File::open(directory.join(MARKER)).with_context(|| format!("cannot open build {id}"))?;
        in_use.lock_shared()?;

        Ok(Self { id: id.into(), workspace: Workspace::frozen_at(&directory)?, _in_use: in_use })
    }

    /// Returns the commit that was checked out when the build was frozen.
    pub(super) fn commit(&self) -> String {
        let commit = program::read(&mut git(&self.workspace.root, &["rev-parse", "--short=12", "HEAD"]));
        commit.map_or_else(|_| "unknown".into(), |commit| commit.trim().into())
    }
}

fn builds(workspace: &Workspace) -> Utf8PathBuf {
    workspace.cache.join("builds")
}

pub(super) fn exists(workspace: &Workspace, id: &str) -> bool {
    builds(workspace).join(id).join(MARKER).exists()
}

/// Makes the next run freeze the build again if its Markdown files differ from those of `sources`.
pub(super) fn discard_if_pages_differ(workspace: &Workspace, sources: &Sources) -> Result<()> {
    let builds = builds(workspace);
    let _lock = Lock::acquire(&builds)?;
    discard_with_other_pages(&builds.join(&sources.id), &sources.pages)
}

fn discard_with_other_pages(directory: &Utf8Path, pages: &str) -> Result<()> {
    let path = directory.join(MARKER);
    let Ok(marker) = File::open(&path) else { return Ok(()) };
    if fs_err::read_to_string(&path)? == pages {
        return Ok(());
    }

    if marker.try_lock().is_err() {
        out::note("warning: another run is using the frozen build, so it keeps its earlier Markdown files");
        return Ok(());
    }
    Ok(fs_err::remove_file(path)?)
}

fn freeze(workspace: &Workspace, sources: &Sources, directory: &Utf8Path) -> Result<()> {
    parts::ensure(workspace, &[Part::Protoc, Part::CargoNextest])?;

    // Cargo goes by modification times. After `mv file.bak file`, or in a target directory that checkouts share, it
    // would keep the binaries of other sources.
    program::run(cargo().args(["clean", "--quiet", "--workspace"]))?;
    build::tests()?;
    // Doctests cannot be archived, so they must pass before the build exists.
    program::run(cargo().args(["test", "--quiet", "--workspace", "--doc"]))?;

    copy_sources(&workspace.root, sources, directory)?;
    let archive = directory.join("tests.tar.zst");
    let mut pack = parts::nextest(workspace);
    pack.args(["archive", "--workspace", "--tests", "--zstd-level=-1", "--archive-file", archive.as_str()]);
    program::run(pack.args(is_ci().then_some("--locked")))?;
    ensure_unchanged(workspace, sources)?;

    let mut unpack = parts::nextest(workspace);
    unpack.args(["list", "--list-type=binaries-only", "--archive-file", archive.as_str()]);
    program::read(unpack.args(["--extract-to", directory.as_str(), "--workspace-remap", directory.as_str()]))?;
    fs_err::remove_file(archive)?;

    Ok(fs_err::write(directory.join(MARKER), &sources.pages)?)
}

/// Fails if the working tree is no longer what a compilation began with.
pub(super) fn ensure_unchanged(workspace: &Workspace, sources: &Sources) -> Result<()> {
    let now = Sources::of_working_tree(&workspace.root)?;
    ensure!(now.id == sources.id, "the sources were edited while they were compiled; run the command again");
    // The binaries report their commit.
    ensure!(now.head == sources.head, "a commit was made while the sources were compiled; run the command again");
    Ok(())
}

/// Clones the repository, because parts and tests read its history, and checks out the files of `sources`.
fn copy_sources(root: &Utf8Path, sources: &Sources, directory: &Utf8Path) -> Result<()> {
    program::read(&mut git(root, &["clone", "--quiet", "--no-checkout", ".", directory.as_str()]))?;

    // A clone may lack the objects of uncommitted files.
    let objects = program::read(&mut git(root, &["rev-parse", "--path-format=absolute", "--git-path", "objects"]))?;
    let mut checkout = git(directory, &["read-tree", "--reset", "-u", &sources.tree]);
    program::read(checkout.env("GIT_ALTERNATE_OBJECT_DIRECTORIES", objects.trim())).map(drop)
}

/// Deletes incomplete builds, and all but the `keep` newest of the others. A build that is in use stays.
fn prune(builds: &Utf8Path, keep: usize) -> Result<()> {
    let mut complete = Vec::new();
    for entry in builds.read_dir_utf8()? {
        let directory = entry?.into_path();
        match File::open(directory.join(MARKER)) {
            Ok(marker) => complete.push((Reverse(marker.metadata()?.modified()?), marker, directory)),
            Err(_) if directory.is_dir() => fs_err::remove_dir_all(directory)?,
            Err(_) => {}
        }
    }

    complete.sort_by_key(|(age, ..)| *age);
    for (_, marker, directory) in complete.into_iter().skip(keep) {
        if marker.try_lock().is_ok() {
            fs_err::remove_file(directory.join(MARKER))?;
            fs_err::remove_dir_all(directory)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::{Duration, UNIX_EPOCH};

    fn frozen_at(builds: &Utf8Path, name: &str, seconds: u64) -> File {
        fs_err::create_dir_all(builds.join(name).join("target")).unwrap();
        let marker = File::create(builds.join(name).join(MARKER)).unwrap();
        marker.set_modified(UNIX_EPOCH + Duration::from_secs(seconds)).unwrap();
        marker
    }

    #[test]
    fn pruning_keeps_the_newest_build_and_those_in_use() {
        let directory = tempfile::tempdir().unwrap();
        let builds = Utf8Path::from_path(directory.path()).unwrap();
        let in_use = frozen_at(builds, "in-use", 1);
        in_use.lock_shared().unwrap();
        frozen_at(builds, "old", 2);
        frozen_at(builds, "newest", 3);
        fs_err::create_dir(builds.join("incomplete")).unwrap();

        prune(builds, 1).unwrap();

        let kept = ["in-use", "old", "newest", "incomplete"].into_iter().filter(|name| builds.join(name).exists());
        assert_eq!(kept.collect::<Vec<_>>(), ["in-use", "newest"]);
    }

    #[test]
    fn a_build_with_other_pages_is_discarded_unless_it_is_in_use() {
        let directory = tempfile::tempdir().unwrap();
        let builds = Utf8Path::from_path(directory.path()).unwrap();
        let (marker, build) = (frozen_at(builds, "a", 1), builds.join("a"));
        fs_err::write(build.join(MARKER), "frozen").unwrap();
        let is_kept_with = |pages| {
            discard_with_other_pages(&build, pages).unwrap();
            build.join(MARKER).exists()
        };

        assert!(is_kept_with("frozen"), "the pages are the same");

        marker.lock_shared().unwrap();
        assert!(is_kept_with("edited"), "the build is in use");

        marker.unlock().unwrap();
        assert!(!is_kept_with("edited"));
    }

    #[test]
    fn frozen_sources_have_uncommitted_files_and_miss_later_edits() {
        let directory = tempfile::tempdir().unwrap();
        let scratch = Utf8Path::from_path(directory.path()).unwrap();
        let (root, copy) = (scratch.join("root"), scratch.join("copy"));
        program::read(&mut git(scratch, &["init", "root"])).unwrap();
        fs_err::write(root.join("a.rs"), r#"include_str!("README.md")"#).unwrap();
        fs_err::write(root.join("run.sh"), "frozen").unwrap();

        let sources = Sources::of_working_tree(&root).unwrap();
        fs_err::write(root.join("run.sh"), "edited").unwrap();
        copy_sources(&root, &sources, &copy).unwrap();

        assert_eq!(fs_err::read_to_string(copy.join("run.sh")).unwrap(), "frozen");
    }
}
