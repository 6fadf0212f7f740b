//! Hashes the sources that a suite's result depends on.
//!
//! Of the documentation, only the code blocks of the pages that Rust code names count, because tests execute those. The
//! tests that compare prose with the product are in the default tier, so CI runs them on every commit.

use super::areas;
use super::record::RESULTS;
use super::table::Suite;
use crate::checkout::Checkout;
use crate::markdown;
use crate::program::{self, git};
use crate::workspace::Workspace;
use anyhow::{Context, Result};
use camino::{Utf8Path, Utf8PathBuf};
use std::collections::{BTreeMap, BTreeSet};

/// The recorded results, from which the benchmarks page is generated.
const BENCHMARK_RESULTS: &str = "docs/reference/benchmarks";
const ID_DIGITS: usize = 12;

/// One state of the repository's files.
pub(super) struct Sources {
    pub(super) root: Utf8PathBuf,
    cache: Utf8PathBuf,
    /// The git tree with all files.
    pub(super) tree: String,
    /// The checked-out commit, followed by `-dirty` if more than the results differ from it.
    pub(super) commit: String,
    /// The hash of all inputs.
    pub(super) build: String,
    /// The hash of all files but the results, prose included.
    pub(super) files: String,
    inputs: Vec<Input>,
}

struct Input {
    /// The file whose area the input is in.
    file: String,
    content: String,
}

impl Sources {
    /// Includes uncommitted changes and untracked files.
    pub(super) fn of_working_tree(workspace: &Workspace) -> Result<Self> {
        let root = &workspace.root;
        let scratch = tempfile::tempdir()?;
        let index = scratch.path().join("index");
        let with_index = |arguments: &[&str]| program::read(git(root, arguments).env("GIT_INDEX_FILE", &index));

        // Starting from the commit keeps the files that are tracked although git ignores them.
        with_index(&["read-tree", "HEAD"]).context("suites need a git checkout with a commit")?;
        with_index(&["add", "--all"])?;
        Self::of_tree(workspace, with_index(&["write-tree"])?.trim())
    }

    pub(super) fn of_tree(workspace: &Workspace, tree: &str) -> Result<Self> {
        let root = &workspace.root;
        let listing = program::read(&mut git(root, &["ls-tree", "-r", "-z", tree]))?;
        let entries = listing.split_terminator('\0').filter_map(|entry| entry.split_once('\t'));
        let mut files: BTreeMap<&str, &str> = entries.map(|(object, path)| (path, object)).collect();
        files.retain(|path, _| !Utf8Path::new(path).starts_with(RESULTS));

        let inputs = [source_files(root, tree, &files)?, named_pages(root, tree, &files)?];
        let inputs: Vec<Input> = inputs.into_iter().flatten().collect();

        Ok(Self {
            root: root.clone(),
            cache: workspace.cache.clone(),
            tree: tree.into(),
            commit: describe_commit(root, tree)?,
            build: hash(root, inputs.iter().flat_map(Input::words))?,
            files: hash(root, files.iter().flat_map(|(path, object)| [*path, *object]))?,
            inputs,
        })
    }

    /// Returns the hash of the inputs that a suite covers, and of its selection of tests.
    pub(super) fn area(&self, suite: &Suite) -> Result<String> {
        let covered = self.inputs.iter().filter(|input| areas::covers(suite, &input.file));
        hash(&self.root, covered.flat_map(Input::words).chain([suite.filter().as_str()]))
    }

    /// Returns the path of the log of a suite's latest run on this machine.
    pub(super) fn log(&self, suite: &Suite) -> Utf8PathBuf {
        self.cache.join("results").join(suite.name).with_extension("log")
    }

    pub(super) fn check_out(&self, workspace: &Workspace) -> Result<Checkout> {
        Checkout::of(workspace, &self.tree, &self.commit)
    }
}

impl Input {
    fn words(&self) -> [&str; 2] {
        [&self.file, &self.content]
    }
}

fn source_files(root: &Utf8Path, tree: &str, files: &BTreeMap<&str, &str>) -> Result<Vec<Input>> {
    let manifest: toml::Table = read_file(root, tree, "Cargo.toml")?.parse().context("cannot parse Cargo.toml")?;
    let version = manifest.get("workspace").and_then(|workspace| workspace.get("package")?.get("version"));
    let version_line = format!("\nversion = {}\n", version.context("Cargo.toml has no version")?);

    // Setting the version is the last edit before a release, and must not void every pass.
    let mut inputs = vec![Input { file: "e2d/daemon".into(), content: version_line.clone() }];
    for (path, object) in files {
        let is_documentation = Utf8Path::new(path).extension() == Some("md") || path.starts_with(BENCHMARK_RESULTS);
        let content = match *path {
            _ if is_documentation => continue,
            "Cargo.toml" => read_file(root, tree, path)?.replace(&version_line, "\n"),
            "Cargo.lock" => without_own_versions(&read_file(root, tree, path)?, &version_line),
            _ => (*object).into(),
        };
        inputs.push(Input { file: (*path).into(), content });
    }
    Ok(inputs)
}

/// Only the workspace's own packages have no `source`.
fn without_own_versions(lock_file: &str, version_line: &str) -> String {
    let packages = lock_file.split("[[package]]");
    packages
        .map(|text| if text.contains("\nsource = ") { text.into() } else { text.replace(version_line, "\n") })
        .collect()
}

/// Returns each page's code blocks as an input of each Rust file that has the page's path in a string.
fn named_pages(root: &Utf8Path, tree: &str, files: &BTreeMap<&str, &str>) -> Result<Vec<Input>> {
    let mut search = git(root, &["grep", "--no-line-number", "--no-column", "--no-color", "--null", "--only-matching"]);
    let matches = program::read(search.args(["--extended-regexp", r#""[^" ]+\.md""#, tree, "--", "*.rs", ":!xtask"]))?;

    let mut inputs = Vec::new();
    for (file, string) in matches.lines().filter_map(|line| line.split_once(':')?.1.split_once('\0')) {
        let page = string.trim_matches('"').trim_start_matches("../");
        if files.contains_key(page) {
            inputs.push(Input { file: file.into(), content: code_blocks(&read_file(root, tree, page)?) });
        }
    }
    Ok(inputs)
}

/// Returns a page's fenced code blocks, with their fences.
fn code_blocks(page: &str) -> String {
    let prose: BTreeSet<usize> = markdown::prose(page).map(|(number, _)| number).collect();
    let code = (1..).zip(page.split('\n')).filter(|(number, _)| !prose.contains(number));
    code.map(|(_, line)| line).collect::<Vec<_>>().join("\n")
}

fn describe_commit(root: &Utf8Path, tree: &str) -> Result<String> {
    let head = program::read(&mut git(root, &["rev-parse", "HEAD"]))?;
    let changes = program::read(&mut git(root, &["diff", "--name-only", "HEAD", tree, "--", &format!(":!{RESULTS}")]))?;

    let suffix = if changes.is_empty() { "" } else { "-dirty" };
    Ok(format!("{head:.ID_DIGITS$}{suffix}"))
}

fn read_file(root: &Utf8Path, tree: &str, path: &str) -> Result<String> {
    program::read(&mut git(root, &["cat-file", "blob", &format!("{tree}:{path}")]))
}

fn hash<'a>(root: &Utf8Path, words: impl Iterator<Item = &'a str>) -> Result<String> {
    let file = tempfile::NamedTempFile::new()?;
    fs_err::write(&file, words.collect::<Vec<_>>().join("\0"))?;

    let hash = program::read(git(root, &["hash-object", "--no-filters"]).arg(file.path()))?;
    Ok(format!("{hash:.ID_DIGITS$}"))
}
