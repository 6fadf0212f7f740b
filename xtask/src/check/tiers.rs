//! Checks that the nextest configuration selects tests by module, so that renaming a test cannot change its tier.

use super::Finding;
use super::tree::Tree;

const FILE: &str = ".config/nextest.toml";

pub(super) fn check(tree: &Tree) -> Vec<Finding> {
    let Some(config) = tree.file(FILE) else {
        return vec![Finding::new(FILE, "is missing")];
    };

    let patterns = config.text.split("test(").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    let names = patterns.filter(|pattern| !pattern.starts_with('/'));
    names
        .map(|name| Finding::new(FILE, format!("selects {name} by name; move it to a module such as `slow`")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_that_is_selected_by_name_is_reported() {
        let tree = Tree::of(&[(FILE, "test(a::named) + test(/^smoke::/)")]);
        assert_eq!(check(&tree), [Finding::new(FILE, "selects a::named by name; move it to a module such as `slow`")]);
    }
}
