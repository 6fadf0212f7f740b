//! Checks that no file is named `mod.rs`, and that each starts with a module comment.

use super::Finding;
use super::tree::Tree;

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = Vec::new();
    for file in tree.rust_files() {
        if file.path.file_name() == Some("mod.rs") {
            let dir = file.path.parent().unwrap_or(&file.path);
            findings.push(Finding::new(file.path.as_str(), format!("rename it to {dir}.rs")));
        }
        if !file.text.starts_with("//! ") {
            findings.push(Finding::new(file.path.as_str(), "has no module comment; start it with `//!`"));
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mod_rs_and_a_missing_module_comment_are_reported() {
        let tree = Tree::of(&[
            ("a/src/lib.rs", "//! Good.\n"),
            ("a/src/plan/mod.rs", "//! Misnamed.\n"),
            ("a/src/silent.rs", "use std::fmt;\n//! Late.\n"),
            ("README.md", "no module\n"),
        ]);
        let findings: Vec<String> = check(&tree).iter().map(ToString::to_string).collect();
        assert_eq!(
            findings,
            [
                "a/src/plan/mod.rs: rename it to a/src/plan.rs",
                "a/src/silent.rs: has no module comment; start it with `//!`"
            ]
        );
    }
}
