//! Identifies a build by the sources that it is made from.
//!
//! The ID covers every file but the recorded results and the documentation. Of the documentation, it covers the code
//! blocks of the pages that Rust code names, because tests execute those. The tests that compare prose with the product
//! are in the default tier, so CI runs them on every commit.

use super::results::RECORDED_RESULTS;
use crate::markdown;
use crate::program;
use anyhow::{Context, Result};
use camino::Utf8Path;
use std::collections::BTreeSet;
use std::process::Command;

/// The recorded results, from which the benchmarks page is generated.
const BENCHMARK_RESULTS: &str = "docs/reference/benchmarks/";
pub(super) const ID_DIGITS: usize = 12;

/// One state of the repository's files.
#[derive(Debug)]
pub(crate) struct Sources {
    /// The ID of their build.
    pub(crate) id: String,
    /// A hash of the Markdown files, whose prose the ID leaves out.
    pub(super) pages: String,
    /// The git tree with all files.
    pub(super) tree: String,
    /// The checked-out commit, if there is one.
    pub(super) head: Option<String>,
}

impl Sources {
    /// Includes uncommitted changes and untracked files.
    pub(crate) fn of_working_tree(root: &Utf8Path) -> Result<Self> {
        let scratch = tempfile::tempdir()?;
        let index = scratch.path().join("index");
        let with_index = |arguments: &[&str]| program::read(git(root, arguments).env("GIT_INDEX_FILE", &index));

        // Starting from the commit keeps the files that are tracked although git ignores them.
        if head(root).is_some() {
            with_index(&["read-tree", "HEAD"])?;
        }
        with_index(&["add", "--all"])
            .context("cannot identify the build: suites need a checkout in which `git add --all` works")?;
        Self::of_tree(root, with_index(&["write-tree"])?.trim())
    }

    pub(crate) fn of_head(root: &Utf8Path) -> Result<Self> {
        Self::of_tree(root, program::read(&mut git(root, &["rev-parse", "HEAD^{tree}"]))?.trim())
    }

    fn of_tree(root: &Utf8Path, tree: &str) -> Result<Self> {
        let named_pages = named_pages(root, tree)?;

        let mut manifest = Vec::new();
        let mut pages = Vec::new();
        for entry in program::read(&mut git(root, &["ls-tree", "-r", "-z", tree]))?.split_terminator('\0') {
            let (_, path) = entry.split_once('\t').with_context(|| format!("git ls-tree printed {entry:?}"))?;
            if named_pages.contains(path) {
                let page = program::read(&mut git(root, &["cat-file", "blob", &format!("{tree}:{path}")]))?;
                manifest.push(format!("{path}\n{}", code_blocks(&page)));
            } else if is_source(path) {
                manifest.push(entry.to_owned());
            }
            pages.extend(is_page(path).then(|| entry.to_owned()));
        }

        Ok(Self { id: hash(root, &manifest)?, pages: hash(root, &pages)?, tree: tree.into(), head: head(root) })
    }
}

fn hash(root: &Utf8Path, entries: &[String]) -> Result<String> {
    let file = tempfile::NamedTempFile::new()?;
    fs_err::write(&file, entries.join("\0"))?;

    let hash = program::read(git(root, &["hash-object", "--no-filters"]).arg(file.path()))?;
    Ok(hash.chars().take(ID_DIGITS).collect())
}

pub(super) fn git(directory: &Utf8Path, arguments: &[&str]) -> Command {
    let mut git = Command::new("git");
    git.current_dir(directory).args(arguments);
    program::leave_git_hook(&mut git);
    git
}

fn head(root: &Utf8Path) -> Option<String> {
    let commit = program::read(&mut git(root, &["rev-parse", "--verify", "HEAD"])).ok()?;
    Some(commit.trim().into())
}

fn is_source(path: &str) -> bool {
    let is_result =
        [BENCHMARK_RESULTS, RECORDED_RESULTS].iter().any(|results| Utf8Path::new(path).starts_with(results));
    !is_result && !is_page(path)
}

fn is_page(path: &str) -> bool {
    Utf8Path::new(path).extension() == Some("md")
}

/// Returns the Markdown files whose path is a string in a Rust file, apart from a leading `../`. xtask executes none.
fn named_pages(root: &Utf8Path, tree: &str) -> Result<BTreeSet<String>> {
    let search =
        ["grep", "-h", "--only-matching", "--extended-regexp", r#""[^" ]+\.md""#, tree, "--", "*.rs", ":!xtask"];
    let strings = program::read(git(root, &["-c", "grep.lineNumber=false", "-c", "color.grep=never"]).args(search))?;
    Ok(strings.lines().map(|string| string.trim_matches('"').trim_start_matches("../").to_owned()).collect())
}

/// Returns a page's fenced code blocks, with their fences.
fn code_blocks(page: &str) -> String {
    let prose: BTreeSet<usize> = markdown::prose(page).map(|(number, _)| number).collect();
    let code = (1..).zip(page.split('\n')).filter(|(number, _)| !prose.contains(number));
    code.map(|(_, line)| line).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    const GUIDE: &str = "# Guide\nFirst:\n```sh\ne2d status\n```\n";

    /// Returns the ID of a small repository in which `path` has this text.
    fn id_with(path: &str, text: &str) -> String {
        let directory = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(directory.path()).unwrap();
        program::read(&mut git(root, &["init"])).unwrap();

        let source = r#"const GUIDE: &str = include_str!("../docs/guide.md");"#;
        for (path, text) in [("tests/a.rs", source), ("docs/guide.md", GUIDE), ("docs/other.md", GUIDE), (path, text)] {
            fs_err::create_dir_all(root.join(path).with_file_name("")).unwrap();
            fs_err::write(root.join(path), text).unwrap();
        }
        Sources::of_working_tree(root).unwrap().id
    }

    #[test]
    fn an_edit_that_no_test_executes_keeps_the_id() {
        let original = id_with("docs/guide.md", GUIDE);

        assert_eq!(id_with("docs/guide.md", &GUIDE.replace("First:", "To begin,\nrun this:")), original);
        assert_eq!(id_with("docs/other.md", &GUIDE.replace("status", "doctor")), original);
        assert_eq!(id_with("docs/new.md", GUIDE), original);
        assert_eq!(id_with("docs/reference/benchmarks/T1.json", "{}"), original);
        assert_eq!(id_with("tests/results/aaaa/unit.json", "{}"), original);
    }

    #[test]
    fn a_clean_checkout_has_the_id_of_its_commit() {
        let directory = tempfile::tempdir().unwrap();
        let root = Utf8Path::from_path(directory.path()).unwrap();
        fs_err::write(root.join(".gitignore"), "*.rs").unwrap();
        fs_err::write(root.join("ignored.rs"), r#""README.md""#).unwrap();

        let identity = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgSign=false"];
        for arguments in [&["init"][..], &["add", "--force", "."], &["commit", "--message=first"]] {
            program::read(git(root, &identity).args(arguments)).unwrap();
        }

        assert_eq!(Sources::of_working_tree(root).unwrap().id, Sources::of_head(root).unwrap().id);
    }

    #[test]
    fn an_edit_of_code_or_of_an_executed_block_changes_the_id() {
        let original = id_with("docs/guide.md", GUIDE);

        assert_ne!(id_with("docs/guide.md", &GUIDE.replace("status", "doctor")), original);
        assert_ne!(id_with("docs/guide.md", &GUIDE.replace("```sh", "```console")), original);
        assert_ne!(id_with("docs/guide.md", &GUIDE.replace('\n', "\r\n")), original);
        assert_ne!(id_with("docs/hello.yaml", ""), original);
        assert_ne!(id_with("src/untracked.rs", ""), original);
        assert_ne!(id_with("tests/results.rs", ""), original);
    }
}
