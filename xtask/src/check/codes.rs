//! Checks that each binary's `codes.toml` has one row for every reason code and for nothing else, and that the
//! troubleshooting page is up to date.
//!
//! Reason codes are the variants of `enum Code` in files named `code.rs`. Those under `e2d/` are e2d's, and all others
//! control-plane's.

use super::Finding;
use super::tree::Tree;
use crate::fix::troubleshooting::{self, PAGE, TABLES, Table};
use anyhow::{Context, Result};
use std::collections::BTreeSet;

pub(super) fn check(tree: &Tree) -> Result<Vec<Finding>> {
    let read = |path: &str| tree.file(path).map(|file| file.text.clone()).with_context(|| format!("{path} is missing"));
    let (page, tables) = (read(PAGE)?, troubleshooting::tables(read)?);
    let mut findings: Vec<Finding> =
        TABLES.into_iter().zip(&tables).flat_map(|(path, table)| check_table(tree, path, table)).collect();
    if page != troubleshooting::render(&page, &tables) {
        findings.push(Finding::new(PAGE, "out of date: run `cargo xtask fix`"));
    }
    Ok(findings)
}

fn check_table(tree: &Tree, path: &str, table: &Table) -> Vec<Finding> {
    let mut documented = BTreeSet::new();
    let repeated = table.codes().filter(|code| !documented.insert(*code));
    let mut findings: Vec<Finding> = repeated.map(|code| Finding::new(path, format!("{code} has two rows"))).collect();
    let mut declared = BTreeSet::new();
    let files = tree.rust_files().filter(|file| file.path.file_name() == Some("code.rs"));
    for file in files.filter(|file| file.path.starts_with("e2d") == path.starts_with("e2d/")) {
        let codes: BTreeSet<&str> = variants(&file.text).collect();
        if codes.is_empty() {
            findings.push(Finding::new(file.path.as_str(), "found no variants of `enum Code`"));
        }
        let missing = codes.difference(&documented);
        findings.extend(missing.map(|code| Finding::new(file.path.as_str(), format!("{code} has no row in {path}"))));
        declared.extend(codes);
    }
    let stale = documented.difference(&declared);
    findings.extend(stale.map(|code| Finding::new(path, format!("{code} is not a reason code"))));
    findings
}

fn variants(source: &str) -> impl Iterator<Item = &str> {
    let lines = source.lines().map(str::trim).skip_while(|line| !line.ends_with("enum Code {"));
    lines.take_while(|line| *line != "}").filter_map(|line| Some(line.split_once(',')?.0)).filter(|name| is_code(name))
}

fn is_code(name: &str) -> bool {
    name.starts_with(char::is_uppercase) && name.chars().all(char::is_alphanumeric)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_repeated_and_stale_rows_are_reported() {
        let table = |codes: [&str; 2]| {
            let rows = codes.map(|code| format!("{{ code = '{code}', meaning = 'x', step = 'y' }}"));
            format!("[[section]]\ntitle = 'All'\nrows = [{}]\n", rows.join(", "))
        };
        let source = "pub enum Code {\n    /// Lost,\n    QuorumLost,\n    Held,\n}\nenum Other {\n    No,\n}\n";
        let tree = Tree::of(&[
            ("e2d/code.rs", source),
            ("b/code.rs", "struct Code;\n"),
            (TABLES[0], table(["QuorumLost", "Removed"]).as_str()),
            (TABLES[1], table(["Held", "Held"]).as_str()),
            (PAGE, "# Troubleshooting\n"),
        ]);
        let findings: Vec<String> = check(&tree).unwrap().iter().map(ToString::to_string).collect();
        let expected = [
            "e2d/code.rs: Held has no row in e2d/runtime/src/codes.toml",
            "e2d/runtime/src/codes.toml: Removed is not a reason code",
            "control-plane/runtime/src/codes.toml: Held has two rows",
            "b/code.rs: found no variants of `enum Code`",
            "control-plane/runtime/src/codes.toml: Held is not a reason code",
            "docs/troubleshooting.md: out of date: run `cargo xtask fix`",
        ];
        assert_eq!(findings, expected);
    }
}
