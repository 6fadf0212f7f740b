//! Checks that the released crates gain no public item by accident, and expose no internal type.

#[cfg(test)]
mod tests;

use super::Finding;
use crate::api::compare::{self, Addition, Changes};
use crate::api::rustdoc::Crates;
use crate::workspace::Workspace;
use anyhow::{Context as _, Result};
use camino::Utf8Path;
use std::collections::{BTreeMap, BTreeSet};

/// Not in `tests/api`, where each edit would void the pass of every suite.
const LIST: &str = "xtask/src/api/additions.toml";

/// Numbers that other crates construct, and that cannot need a second field.
const CLOSED_BY_DESIGN: [&str; 2] = ["e2d_core::state::branches::BranchId", "e2d_core::state::checksum::Checksum"];

/// The reason for each path that may be new.
type Listed = BTreeMap<String, String>;

/// `directory` holds rustdoc's JSON files.
pub(super) fn check(workspace: &Workspace, directory: &Utf8Path) -> Result<Vec<Finding>> {
    let package = crate::api::package(workspace)?;
    let crates = Crates::read(directory, package, workspace)?;

    let mut releases = Vec::new();
    for entry in fs_err::read_dir(package.dir().join("src"))? {
        releases.push(fs_err::read_to_string(entry?.path())?);
    }

    let list = fs_err::read_to_string(workspace.root.join(LIST))?;
    let listed = toml::from_str(&list).with_context(|| format!("cannot parse {LIST}"))?;
    Ok(findings(&compare::changes(&crates, &releases)?, &listed))
}

fn findings(changes: &Changes, listed: &Listed) -> Vec<Finding> {
    let mut findings = Vec::new();

    for path in outermost_unlisted(&changes.additions, listed) {
        let message = format!(
            "new public item in a released crate: make it private, move it to an internal crate, \
             or list it in {LIST} as \"{path}\" = \"REASON\""
        );
        findings.push(Finding::new(path, message));
    }

    let closed_types = changes.additions.iter().filter(|addition| addition.is_closed_type);
    for closed in closed_types.filter(|closed| !CLOSED_BY_DESIGN.contains(&closed.paths[0].as_str())) {
        let message = "new type that could never gain a variant or field, even if listed: \
                       mark it `#[non_exhaustive]`, make it private, or move it to an internal crate";
        findings.push(Finding::new(&closed.paths[0], message));
    }

    for leak in &changes.leaks {
        let message = format!(
            "its signature has the internal type {}: make the item private, or convert to a released type",
            leak.internal
        );
        findings.push(Finding::new(&leak.path, message));
    }

    for (entry, reason) in listed {
        if !changes.additions.iter().any(|addition| covers(entry, addition)) {
            findings.push(Finding::new(LIST, format!("{entry} matches no new public item: remove the entry")));
        } else if reason.trim().is_empty() {
            findings.push(Finding::new(LIST, format!("{entry} has no reason: say who needs it")));
        }
    }
    findings
}

/// Returns the paths of the unlisted additions, without the contents of an unlisted module or type.
fn outermost_unlisted<'a>(additions: &'a [Addition], listed: &Listed) -> Vec<&'a str> {
    let unlisted = additions.iter().filter(|addition| !listed.keys().any(|entry| covers(entry, addition)));
    let paths: BTreeSet<&str> = unlisted.map(|addition| addition.paths[0].as_str()).collect();

    paths.iter().copied().filter(|path| !paths.iter().any(|outer| is_inside(path, outer))).collect()
}

fn covers(entry: &str, addition: &Addition) -> bool {
    addition.paths.iter().any(|path| path == entry || is_inside(path, entry))
}

fn is_inside(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer).is_some_and(|rest| rest.starts_with("::"))
}
