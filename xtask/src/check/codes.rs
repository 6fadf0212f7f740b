//! Checks that the troubleshooting page has a row for every reason code, and for nothing else.
//!
//! Reason codes are the variants of `enum Code` in files named `code.rs`.

use super::Finding;
use super::tree::Tree;
use std::collections::BTreeSet;

const PAGE: &str = "docs/troubleshooting.md";

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let documented: BTreeSet<&str> = tree.file(PAGE).into_iter().flat_map(|page| rows(&page.text)).collect();
    let mut declared = BTreeSet::new();
    let mut findings = Vec::new();
    for file in tree.rust_files().filter(|file| file.path.file_name() == Some("code.rs")) {
        let codes: BTreeSet<&str> = variants(&file.text).collect();
        if codes.is_empty() {
            findings.push(Finding::new(file.path.as_str(), "found no variants of `enum Code`"));
        }
        let missing = codes.difference(&documented);
        findings.extend(missing.map(|code| Finding::new(file.path.as_str(), format!("{code} has no row in {PAGE}"))));
        declared.extend(codes);
    }
    let stale = documented.difference(&declared);
    findings.extend(stale.map(|code| Finding::new(PAGE, format!("{code} is not a reason code"))));
    findings
}

fn variants(source: &str) -> impl Iterator<Item = &str> {
    let lines = source.lines().map(str::trim).skip_while(|line| !line.ends_with("enum Code {"));
    lines.take_while(|line| *line != "}").filter_map(|line| Some(line.split_once(',')?.0)).filter(|name| is_code(name))
}

fn rows(page: &str) -> impl Iterator<Item = &str> {
    page.lines().filter_map(|line| Some(line.strip_prefix("| `")?.split_once("` |")?.0)).filter(|name| is_code(name))
}

fn is_code(name: &str) -> bool {
    name.starts_with(char::is_uppercase) && name.chars().all(char::is_alphanumeric)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_stale_rows_are_reported() {
        let tree = Tree::of(&[
            ("a/code.rs", "pub enum Code {\n    /// Lost,\n    QuorumLost,\n    Held,\n}\nenum Other {\n    No,\n}\n"),
            ("b/code.rs", "struct Code;\n"),
            (PAGE, "| `QuorumLost` | see `Held` |\n| `Removed` | x |\n| `healthy` | x |\n"),
        ]);
        let findings: Vec<String> = check(&tree).iter().map(ToString::to_string).collect();
        let expected = [
            "a/code.rs: Held has no row in docs/troubleshooting.md",
            "b/code.rs: found no variants of `enum Code`",
            "docs/troubleshooting.md: Removed is not a reason code",
        ];
        assert_eq!(findings, expected);
    }
}
