//! The source tree in the cache directory, in which `.ci/run` and the suites compile.
//!
//! Cargo goes by modification times, which mislead in a working tree: after `mv file.bak file`, it keeps the binaries
//! of other sources. Only git writes here, and only the files that differ, so Cargo recompiles exactly what changed.

use crate::parts::Lock;
use crate::program::{self, git};
use crate::workspace::Workspace;
use anyhow::{Result, ensure};

/// `.ci/run` uses the same three names.
const TREE: &str = "tree";
const TARGET: &str = "target-ci";
const LOCK: &str = "ci.lock";

pub(crate) struct Checkout {
    pub(crate) workspace: Workspace,
    _lock: Lock,
}

impl Checkout {
    /// Checks out a git tree of `repository`. The binaries that are built from it report `commit`.
    pub(crate) fn of(repository: &Workspace, tree: &str, commit: &str) -> Result<Self> {
        let root = repository.cache.join(TREE);
        ensure!(repository.root != root, "{root} is being tested, so it cannot hold commit {commit} too");
        let lock = Lock::of_file(&repository.cache.join(LOCK))?;

        program::read(&mut git(&repository.cache, &["init", "--quiet", TREE]))?;
        // A killed git leaves its own lock behind.
        let _ = fs_err::remove_file(root.join(".git/index.lock"));

        let objects = program::git_objects(&repository.root)?;
        program::read(git(&root, &["read-tree", "--reset", "-u", tree]).env(program::GIT_OBJECTS, &objects))?;
        program::read(&mut git(&root, &["clean", "--quiet", "-ffdx"]))?;

        let mut workspace = Workspace::at(&root, &repository.cache.join(TARGET))?;
        workspace.variables = vec![
            ("E2D_BUILD_COMMIT", commit.into()),
            // A package's version has the time of its commit.
            (program::GIT_OBJECTS, objects),
            // With the settings of `.ci/run`, each reuses what the other has compiled.
            ("CARGO_INCREMENTAL", "0".into()),
            ("CARGO_PROFILE_DEV_DEBUG", "false".into()),
        ];
        Ok(Self { workspace, _lock: lock })
    }
}
