//! Checks that imports within a crate point one way.
//!
//! A crate opts in with a table in the comment of its `lib.rs`, whose first column is headed "layer". A top-level module
//! may then import only the modules that the table lists before it. Test code is exempt.

use super::Finding;
use super::tree::{SourceFile, Tree};

const TABLE_HEADER: &str = "//! | layer | role |";
/// Holds the aliases of released names, which other modules re-export.
const COMPAT: &str = "compat";

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let mut findings = Vec::new();
    for root in tree.rust_files().filter(|file| file.path.ends_with("src/lib.rs") && file.text.contains(TABLE_HEADER)) {
        let order = listed_modules(&root.text);
        let sources = root.path.parent().unwrap_or(&root.path);
        for file in tree.rust_files().filter(|file| !file.path.iter().any(|part| part.starts_with("tests"))) {
            let Some(top) = file.path.strip_prefix(sources).ok().and_then(|path| path.iter().next()) else { continue };
            let module = top.trim_end_matches(".rs");
            if !["lib", "main", COMPAT].contains(&module) {
                findings.extend(check_file(file, module, &order));
            }
        }
    }
    findings
}

fn listed_modules(source: &str) -> Vec<&str> {
    let rows = source.lines().skip_while(|line| *line != TABLE_HEADER).take_while(|line| line.starts_with("//! |"));
    rows.filter_map(|row| row.split('|').nth(1)).flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect()
}

fn check_file(file: &SourceFile, module: &str, order: &[&str]) -> Vec<Finding> {
    let Some(position) = order.iter().position(|listed| *listed == module) else {
        return vec![Finding::new(file.path.as_str(), format!("add `{module}` to the table in lib.rs"))];
    };
    let code = file.text.split("\n#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let mut findings = Vec::new();
    for (number, line) in (1..).zip(code.lines()).filter(|(_, line)| !line.trim_start().starts_with("//")) {
        for later in imported_modules(line).filter(|name| order[position + 1..].contains(name)) {
            let message = format!("`{module}` must not import `{later}`, which lib.rs lists after it");
            findings.push(Finding::new(format!("{}:{number}", file.path), message));
        }
    }
    findings
}

/// Lists the first segment of each `crate::` path, including those in `crate::{a, b}`.
fn imported_modules(line: &str) -> impl Iterator<Item = &str> {
    let paths = line.split("crate::").skip(1).flat_map(|rest| match rest.strip_prefix('{') {
        Some(list) => list.split(',').collect(),
        None => vec![rest],
    });
    paths.filter_map(|path| path.trim().split(|c: char| !c.is_alphanumeric() && c != '_').next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_earlier_modules_may_be_imported() {
        let tree = Tree::of(&[
            ("a/src/lib.rs", "//! | layer | role |\n//! | `low`, [`mid`] | x |\n//! | `top` | `low` |\n"),
            ("a/src/low.rs", "// crate::top\nuse crate::{compat, mid};\n#[cfg(test)]\nmod tests {\nuse crate::top;"),
            ("a/src/mid/part.rs", "use crate::low::A;\nfn f() { crate::top::run() }"),
            ("a/src/mid/tests.rs", "use crate::top;"),
            ("a/src/new.rs", ""),
        ]);
        let found: Vec<String> = check(&tree).iter().map(Finding::to_string).collect();
        let expected = [
            "a/src/low.rs:2: `low` must not import `mid`, which lib.rs lists after it",
            "a/src/mid/part.rs:2: `mid` must not import `top`, which lib.rs lists after it",
            "a/src/new.rs: add `new` to the table in lib.rs",
        ];
        assert_eq!(found, expected);
    }
}
