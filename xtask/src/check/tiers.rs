//! Checks that the tests named in the nextest configuration exist, so that a rename cannot silently change a tier.

use super::Finding;
use super::tree::Tree;

const FILE: &str = ".config/nextest.toml";

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let Some(config) = tree.file(FILE) else {
        return vec![Finding::new(FILE, "is missing")];
    };
    let patterns = config.text.split("test(").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    let names = patterns.filter(|pattern| !pattern.starts_with('/')).filter_map(|path| path.rsplit("::").next());
    let missing = names.filter(|name| {
        let declaration = format!("fn {name}");
        !tree.rust_files().any(|file| file.text.contains(&declaration))
    });
    missing.map(|name| Finding::new(FILE, format!("no test is named {name}"))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_renamed_test_is_reported() {
        let tree = Tree::of(&[(FILE, "test(a::kept) + test(a::old) + test(/^smoke::/)"), ("a.rs", "fn kept() {}")]);
        assert_eq!(check(&tree), [Finding::new(FILE, "no test is named old")]);
    }
}
