//! Checks the GitHub workflows: actionlint accepts them, they use the pinned Rust, and they run every suite.

use super::tree::{SourceFile, Tree};
use super::{Finding, run_tool};
use crate::parts::{self, Part};
use crate::suites::Suite;
use crate::workspace::Workspace;
use anyhow::Result;
use std::process::Command;

const SUITES_WORKFLOW: &str = ".github/workflows/suites.yml";

pub(super) fn check(workspace: &Workspace, tree: &Tree) -> Result<Vec<Finding>> {
    let mut actionlint = Command::new(parts::install(workspace, Part::Actionlint)?.path);
    run_tool(actionlint.args(workflows(tree).map(|file| &file.path)).current_dir(&workspace.root))?;

    Ok([outdated_images(tree), missing_suites(tree)].concat())
}

fn workflows(tree: &Tree) -> impl Iterator<Item = &SourceFile> {
    tree.files.iter().filter(|file| file.path.starts_with(".github/workflows"))
}

fn outdated_images(tree: &Tree) -> Vec<Finding> {
    let toolchain = tree.file("rust-toolchain.toml").map_or("", |file| &file.text);

    let mut findings = Vec::new();
    for file in workflows(tree) {
        for tag in file.text.lines().filter_map(|line| line.trim().strip_prefix("image: rust:")) {
            let (version, _) = tag.split_once('-').unwrap_or((tag, ""));
            if !toolchain.contains(&format!("\"{version}\"")) {
                findings.push(Finding::new(file.path.as_str(), format!("rust:{tag} differs from rust-toolchain.toml")));
            }
        }
    }
    findings
}

/// Reports the suites that are not an item of the workflow's matrix.
fn missing_suites(tree: &Tree) -> Vec<Finding> {
    let workflow = tree.file(SUITES_WORKFLOW).map_or("", |file| &file.text);
    let items: Vec<&str> = workflow.lines().filter_map(|line| line.trim().strip_prefix("- ")).collect();

    let missing = Suite::all().filter(|suite| !items.contains(&suite.name));
    missing.map(|suite| Finding::new(SUITES_WORKFLOW, format!("the matrix lacks suite {}", suite.name))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_with_another_rust_is_reported() {
        let findings = outdated_images(&Tree::of(&[
            ("rust-toolchain.toml", "channel = \"1.2.0\""),
            (".github/workflows/new.yml", "  image: rust:1.2.0-bookworm"),
            (".github/workflows/old.yml", "  image: rust:1.1.0-bookworm"),
        ]));

        let locations: Vec<&str> = findings.iter().map(|finding| finding.location.as_str()).collect();
        assert_eq!(locations, [".github/workflows/old.yml"]);
    }

    #[test]
    fn a_suite_outside_the_matrix_is_reported() {
        let others = Suite::all().filter(|suite| suite.name != "undo");
        let matrix: Vec<String> = others.map(|suite| format!("  - {}", suite.name)).collect();

        let findings = missing_suites(&Tree::of(&[(SUITES_WORKFLOW, &matrix.join("\n"))]));

        assert_eq!(findings, [Finding::new(SUITES_WORKFLOW, "the matrix lacks suite undo")]);
    }
}
