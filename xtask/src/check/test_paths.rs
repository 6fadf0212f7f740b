//! Rejects paths that are fixed at compile time, with which a frozen build's tests would read the working tree.

use super::Finding;
use super::tree::Tree;

const MACROS: [&str; 2] = [r#"env!("CARGO_MANIFEST_DIR")"#, r#"env!("CARGO_BIN_EXE_"#];
const ADVICE: &str = "use a relative path, `e2d_testkit::repository_path` or `e2d_testkit::binary_under_test`";
/// The macro that runs at compile time, the test kit's fallback, and this file.
const EXEMPT: [&str; 3] = ["e2d/commit/src/lib.rs", "tests/testkit/src/paths.rs", file!()];

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = Vec::new();
    for file in tree.rust_files().filter(|file| !EXEMPT.contains(&file.path.as_str())) {
        for (number, line) in (1..).zip(file.text.lines()) {
            if MACROS.iter().any(|name| line.contains(name)) {
                findings.push(Finding::new(format!("{}:{number}", file.path), ADVICE));
            }
        }
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_compile_time_path_is_reported() {
        let tree = Tree::of(&[("a.rs", "env!(\"CARGO_PKG_VERSION\")\nenv!(\"CARGO_BIN_EXE_e2d\")")]);
        assert_eq!(check(&tree), [Finding::new("a.rs:2", ADVICE)]);
    }
}
