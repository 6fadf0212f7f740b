//! Reads the repository's tracked and untracked text files.

use crate::program;
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

#[derive(Debug)]
pub(super) struct SourceFile {
    /// Relative to the repository.
    pub(super) path: Utf8PathBuf,
    pub(super) text: String,
}

/// All text files of the repository.
#[derive(Debug, Default)]
pub(super) struct Tree {
    pub(super) files: Vec<SourceFile>,
}

impl Tree {
    /// Reads the tracked and untracked files. Skips ignored files and those that are not UTF-8.
    pub(super) fn read(root: &Utf8Path) -> Result<Self> {
        let mut list = Command::new("git");
        list.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]).current_dir(root);
        let mut paths: Vec<Utf8PathBuf> =
            program::read(&mut list)?.split_terminator('\0').map(Utf8PathBuf::from).collect();
        paths.sort();
        paths.dedup();
        let mut tree = Self::default();
        for path in paths {
            let Ok(bytes) = fs_err::read(root.join(&path)) else { continue }; // The file is deleted but still in the index.
            if let Ok(text) = String::from_utf8(bytes) {
                tree.files.push(SourceFile { path, text });
            }
        }
        Ok(tree)
    }

    pub(super) fn rust_files(&self) -> impl Iterator<Item = &SourceFile> {
        self.files.iter().filter(|file| file.path.extension() == Some("rs"))
    }

    pub(super) fn file(&self, path: &str) -> Option<&SourceFile> {
        self.files.iter().find(|file| file.path == path)
    }

    /// Builds a tree from pairs of path and content.
    #[cfg(test)]
    pub(super) fn of(files: &[(&str, &str)]) -> Self {
        let file = |(path, text): &(&str, &str)| SourceFile { path: (*path).into(), text: (*text).into() };
        Self { files: files.iter().map(file).collect() }
    }
}
