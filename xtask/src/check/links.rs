//! Checks that relative links in Markdown files lead to a file, and to a heading in it.

use super::Finding;
use super::tree::{SourceFile, Tree};
use crate::markdown::{links, prose, resolve};
use camino::Utf8Path;

/// `exists` reports whether a path relative to the repository exists; the tree holds only text files.
pub(super) fn check(tree: &Tree, exists: impl Fn(&Utf8Path) -> bool) -> Vec<Finding> {
    let mut findings = Vec::new();
    for file in tree.files.iter().filter(|file| file.path.extension() == Some("md")) {
        for (number, line) in prose(&file.text) {
            for link in links(line) {
                let (relative, anchor) = link.split_once('#').unwrap_or((link, ""));
                let path = if relative.is_empty() { file.path.clone() } else { resolve(&file.path, relative) };
                let is_valid = match tree.file(path.as_str()) {
                    Some(target) => anchor.is_empty() || anchors(target).any(|found| found == anchor),
                    None => anchor.is_empty() && exists(&path),
                };
                if !is_valid {
                    findings.push(Finding::new(format!("{}:{number}", file.path), format!("broken link to {link}")));
                }
            }
        }
    }
    findings
}

/// Lists the anchors that GitHub derives from the file's headings.
fn anchors(file: &SourceFile) -> impl Iterator<Item = String> {
    prose(&file.text).filter(|(_, line)| line.starts_with('#')).map(|(_, line)| {
        let title = line.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        title.replace(|c: char| !c.is_alphanumeric() && !matches!(c, '-' | '_'), "")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_files_and_headings_are_reported() {
        let tree = Tree::of(&[
            ("README.md", "# Run `e2d`, once\n```\n# comment [x](none.md)\n```\n"),
            (
                "docs/a.md",
                "[a](../README.md#run-e2d-once) [b](a.png) [c](https://etcd.io)\n[d](../README.md#comment) [e](b.md)",
            ),
        ]);
        let found: Vec<String> = check(&tree, |path| path == "docs/a.png").iter().map(Finding::to_string).collect();
        assert_eq!(found, ["docs/a.md:2: broken link to ../README.md#comment", "docs/a.md:2: broken link to b.md"]);
    }
}
