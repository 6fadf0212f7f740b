//! Freezes a build: a copy of the sources, with the release binaries and the unpacked `cargo nextest archive`.
//!
//! Builds are in `builds` in the cache directory. Each takes several gigabytes, so a new one replaces those not in use.

use super::sources::Sources;
use crate::arch::Arch;
use crate::package::{BINARIES, compile_release};
use crate::parts::{self, Lock, Part};
use crate::phases::Phases;
use crate::program::{self, git};
use crate::workspace::Workspace;
use crate::{build, out, test};
use anyhow::Result;
use camino::Utf8Path;
use std::fs::File;

/// Written last, so it marks a build as complete. Each run holds a shared lock on it.
const MARKER: &str = "target/frozen";

pub(super) struct Frozen {
    pub(super) workspace: Workspace,
    /// Keeps other processes from deleting the build.
    _in_use: File,
}

impl Frozen {
    /// Opens the build of these sources, and first compiles it if it does not exist.
    pub(super) fn of(workspace: &Workspace, sources: &Sources) -> Result<Self> {
        out::note(&format!("testing build {}; later edits of the working tree do not affect this run", sources.build));
        let builds = workspace.cache.join("builds");
        let _lock = Lock::acquire(&builds)?;

        let directory = builds.join(&sources.files);
        if !directory.join(MARKER).exists() {
            delete_unused(&builds)?;
            freeze(&sources.check_out(workspace)?.workspace, sources, &directory)?;
        }

        let in_use = File::open(directory.join(MARKER))?;
        in_use.lock_shared()?;
        Ok(Self { workspace: Workspace::at(&directory, &directory.join("target"))?, _in_use: in_use })
    }
}

fn freeze(checkout: &Workspace, sources: &Sources, directory: &Utf8Path) -> Result<()> {
    parts::ensure(checkout, &[Part::Protoc, Part::CargoNextest])?;
    copy_sources(sources, directory)?;

    let mut phases = Phases::default();
    let release = phases.run("compile the release binaries", || compile_release(checkout, Arch::HOST, &BINARIES))?;
    phases.run("compile the tests", || build::tests(checkout))?;
    // Doctests cannot be archived, so they must pass before the build exists.
    let doctests = ["test", "--quiet", "--workspace", "--doc"];
    phases.run("run the doctests", || program::run(checkout.cargo().args(doctests)))?;
    phases.run("copy the tests", || copy_tests(checkout, directory))?;

    let target = directory.join("target");
    fs_err::create_dir(target.join(test::FROZEN_BINARIES))?;
    for name in BINARIES {
        fs_err::copy(release.join(name), target.join(test::FROZEN_BINARIES).join(name))?;
        // A test that looks for a debug binary must fail.
        fs_err::remove_file(target.join("debug").join(name))?;
    }

    out::note(&phases.summary());
    Ok(fs_err::write(directory.join(MARKER), "")?)
}

/// Clones the repository, because parts and tests read its history, and checks out the files of `sources`.
fn copy_sources(sources: &Sources, directory: &Utf8Path) -> Result<()> {
    program::read(&mut git(&sources.root, &["clone", "--quiet", "--no-checkout", ".", directory.as_str()]))?;

    // A clone may lack the objects of uncommitted files.
    let mut checkout = git(directory, &["read-tree", "--reset", "-u", &sources.tree]);
    program::read(checkout.env(program::GIT_OBJECTS, program::git_objects(&sources.root)?)).map(drop)
}

fn copy_tests(checkout: &Workspace, directory: &Utf8Path) -> Result<()> {
    let archive = directory.join("tests.tar.zst");
    let mut pack = parts::nextest(checkout);
    program::run(pack.args(["archive", "--workspace", "--tests", "--zstd-level=-1", "--archive-file"]).arg(&archive))?;

    let mut unpack = parts::nextest(checkout);
    unpack.args(["list", "--list-type=binaries-only", "--archive-file", archive.as_str()]);
    program::read(unpack.args(["--extract-to", directory.as_str(), "--workspace-remap", directory.as_str()]))?;
    Ok(fs_err::remove_file(archive)?)
}

fn delete_unused(builds: &Utf8Path) -> Result<()> {
    for entry in builds.read_dir_utf8()? {
        let directory = entry?.into_path();
        let is_in_use = File::open(directory.join(MARKER)).is_ok_and(|marker| marker.try_lock().is_err());

        if directory.is_dir() && !is_in_use {
            // First, so that an interrupted deletion leaves no build that looks complete.
            let _ = fs_err::remove_file(directory.join(MARKER));
            fs_err::remove_dir_all(directory)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_build_that_is_in_use_is_kept() {
        let directory = tempfile::tempdir().unwrap();
        let builds = Utf8Path::from_path(directory.path()).unwrap();
        let names = ["in-use", "unused", "incomplete"];
        for name in names {
            fs_err::create_dir_all(builds.join(name).join("target")).unwrap();
        }
        File::create(builds.join("unused").join(MARKER)).unwrap();
        let in_use = File::create(builds.join("in-use").join(MARKER)).unwrap();
        in_use.lock_shared().unwrap();

        delete_unused(builds).unwrap();

        assert_eq!(names.map(|name| builds.join(name).exists()), [true, false, false]);
    }
}
