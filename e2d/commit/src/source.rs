//! Finds the commit of a source tree.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// `git archive` replaces this file's content with the commit; see `.gitattributes`.
const STAMP: &str = "e2d/commit/exported-commit";
const DIGITS: usize = 12;

pub(crate) struct Found {
    pub(crate) commit: String,
    /// Existing files that change when the commit does.
    pub(crate) inputs: Vec<PathBuf>,
}

/// Finds the commit of the source tree at `root`, unless `given` overrides it. Fails, with the expected syntax, only if
/// `given` is invalid.
pub(crate) fn find(root: &Path, given: Option<&str>) -> Result<Found, &'static str> {
    if let Some(given) = given.map(str::trim).filter(|given| !given.is_empty()) {
        // The commit becomes part of file names and of a Debian version.
        if given.len() > 70 || !given.chars().all(|c| c.is_ascii_alphanumeric() || ".-".contains(c)) {
            return Err("a commit ID: up to 70 letters, digits, dots and hyphens");
        }
        let (id, suffix) = given.split_at(given.find('-').unwrap_or(given.len()));
        return Ok(Found { commit: abbreviate(id).unwrap_or_else(|| id.into()) + suffix, inputs: Vec::new() });
    }
    let mut inputs = vec![root.join(STAMP)];
    let commit = read_id(&root.join(STAMP)).or_else(|| from_repository(root, &mut inputs));
    inputs.retain(|path| path.is_file());
    Ok(Found { commit: commit.unwrap_or_else(|| "unknown".into()), inputs })
}

fn from_repository(root: &Path, inputs: &mut Vec<PathBuf>) -> Option<String> {
    // Only the tree's own repository counts: a tarball may have been unpacked inside another one.
    let dot_git = root.join(".git");
    let directory = match read(&dot_git) {
        Some(link) => root.join(link.strip_prefix("gitdir: ")?),
        None => dot_git,
    };
    let common = directory.join(read(&directory.join("commondir")).unwrap_or_default());
    let head = directory.join("HEAD");
    let branch = read(&head)?.strip_prefix("ref: ").map(|name| common.join(name));
    let tip = branch.unwrap_or_else(|| head.clone());
    inputs.extend([head, tip.clone(), directory.join("logs/HEAD"), directory.join("reftable/tables.list")]);
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.current_dir(root).env("GIT_DIR", &directory).env("GIT_WORK_TREE", root).env_remove("GIT_INDEX_FILE");
        let output = git.arg("--no-optional-locks").args(arguments).output().ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
    };
    // `cargo install --git` needs no git binary, so there may be none.
    let commit = git(&["rev-parse", "--verify", "HEAD"]).and_then(|id| abbreviate(&id)).or_else(|| read_id(&tip))?;
    let is_dirty = git(&["status", "--porcelain", "--untracked-files=no"]).is_some_and(|changes| !changes.is_empty());
    Some(if is_dirty { commit + "-dirty" } else { commit })
}

fn read(path: &Path) -> Option<String> {
    fs::read_to_string(path).ok().map(|text| text.trim().to_owned())
}

fn read_id(path: &Path) -> Option<String> {
    abbreviate(&read(path)?)
}

/// Returns `None` unless `id` is a full SHA-1 or SHA-256 object ID.
fn abbreviate(id: &str) -> Option<String> {
    (matches!(id.len(), 40 | 64) && id.bytes().all(|byte| byte.is_ascii_hexdigit())).then(|| id[..DIGITS].to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use tempfile::TempDir;

    fn run(directory: &Path, script: &str) -> String {
        let mut shell = Command::new("sh");
        shell.env_clear().env("PATH", std::env::var_os("PATH").unwrap()).current_dir(directory);
        let identity = "git() { command git -c user.name=test -c user.email=test@example.com \"$@\"; }";
        let output = shell.args(["-ec", &format!("{identity}; {script}")]).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Returns a repository with one commit, and that commit.
    fn repository() -> (TempDir, String) {
        let root = tempfile::tempdir().unwrap();
        let script = format!(
            "git init -q; mkdir -p e2d/commit; echo '$Format:%H$' > {STAMP}; echo '{STAMP} export-subst' > .gitattributes
             git add .; git commit -qm first; git rev-parse --short=12 HEAD"
        );
        let commit = run(root.path(), &script);
        (root, commit)
    }

    fn commit(root: &Path) -> String {
        find(root, None).unwrap().commit
    }

    #[test]
    fn only_modified_tracked_files_make_a_checkout_dirty() {
        let (root, id) = repository();
        run(root.path(), "touch .cargo-ok");
        assert_eq!(commit(root.path()), id);
        run(root.path(), "echo >> .gitattributes");
        assert_eq!(commit(root.path()), format!("{id}-dirty"));
    }

    #[test]
    fn a_new_commit_triggers_a_rebuild_in_every_kind_of_checkout() {
        for setup in ["git pack-refs --all; pwd", "git checkout -q --detach; pwd", "git worktree add -q w; cd w; pwd"] {
            let (root, id) = repository();
            let tree = PathBuf::from(run(root.path(), setup));
            let found = find(&tree, None).unwrap();
            assert_eq!(found.commit, id, "{setup}");
            let contents = || found.inputs.iter().map(|path| read(path)).collect::<Vec<_>>();
            let before = contents();
            let next = run(&tree, "git commit -qm second --allow-empty; git rev-parse --short=12 HEAD");
            assert_ne!(contents(), before, "{setup}");
            assert_eq!(commit(&tree), next, "{setup}");
        }
    }

    #[test]
    fn git_archive_keeps_its_commit_inside_another_repository() {
        let (root, id) = repository();
        run(root.path(), "git archive --prefix=src/ HEAD | tar x; git commit -qm second --allow-empty; mkdir copy");
        assert_eq!(commit(&root.path().join("src")), id);
        assert_eq!(commit(&root.path().join("copy")), "unknown");
    }

    #[test]
    fn head_is_read_directly_if_git_fails() {
        let (root, id) = repository();
        run(root.path(), "rm -r .git/objects; ! git rev-parse HEAD");
        assert_eq!(commit(root.path()), id);
    }

    #[test]
    fn commit_is_unknown_in_an_empty_repository_unless_overridden() {
        let root = tempfile::tempdir().unwrap();
        run(root.path(), "git init -q");
        let given = |text: &str| find(root.path(), Some(text)).map(|found| found.commit);
        assert_eq!(given("").unwrap(), "unknown");
        assert_eq!(given("abc1234\n").unwrap(), "abc1234");
        assert_eq!(given(&format!("{}-dirty", "ab".repeat(20))).unwrap(), "abababababab-dirty");
        assert!(given("a/b").is_err());
    }
}
