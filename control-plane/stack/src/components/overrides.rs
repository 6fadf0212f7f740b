//! Selects the cluster file's `downloads` for an architecture. The key `ARCH/NAME` takes precedence over `NAME`.

use super::{Architecture, Download, Role, names};
use crate::Error;
use std::collections::BTreeMap;

type Overrides = BTreeMap<String, Download>;

/// Returns the key in `downloads` that overrides a component on one architecture only.
#[must_use]
pub fn override_key(architecture: Architecture, name: &str) -> String {
    format!("{architecture}/{name}")
}

/// Returns the component that a key overrides.
pub(super) fn component(key: &str) -> &str {
    match key.split_once('/') {
        Some(("amd64" | "arm64", name)) => name,
        _ => key,
    }
}

pub(super) fn find<'a>(overrides: &'a Overrides, architecture: Architecture, name: &str) -> Option<&'a Download> {
    overrides.get(&override_key(architecture, name)).or_else(|| overrides.get(name))
}

/// Refuses an override without an architecture whose URL names the wrong one, as after a change of `instance_type`.
pub fn check_override_urls(overrides: &Overrides, architecture: Architecture, role: Role) -> Result<(), Error> {
    let other = architecture.other();
    for (name, Download { url, .. }) in unqualified(overrides, architecture, role) {
        if mentions(url, other) && !mentions(url, architecture) {
            return Err(Error::Invalid(format!(
                "`downloads.{name}.url` names {other}, but the machines are {architecture}; {}",
                remedy(name, architecture)
            )));
        }
    }
    Ok(())
}

/// Refuses an override that workers of `architecture` would share with controllers of the other one.
pub(crate) fn check_not_shared(overrides: &Overrides, architecture: Architecture) -> Result<(), Error> {
    let Some((name, _)) = unqualified(overrides, architecture, Role::Worker).pop() else { return Ok(()) };
    Err(Error::Invalid(format!(
        "`downloads.{name}` applies to all machines, but the cluster has both amd64 and arm64 ones; {}",
        remedy(name, architecture)
    )))
}

/// Lists the overrides that a machine would use, although their keys have no architecture.
fn unqualified(overrides: &Overrides, architecture: Architecture, role: Role) -> Vec<(&'static str, &Download)> {
    let mut names = names(role);
    names.retain(|name| !overrides.contains_key(&override_key(architecture, name)));
    names.into_iter().filter_map(|name| Some((name, overrides.get(name)?))).collect()
}

/// Looks only at the file and its directory, which is where publishers put the architecture.
fn mentions(url: &str, architecture: Architecture) -> bool {
    let spellings = match architecture {
        Architecture::Amd64 => ["amd64", "x86_64"],
        Architecture::Arm64 => ["arm64", "aarch64"],
    };
    let path = url.splitn(4, '/').nth(3).unwrap_or_default();
    path.rsplit('/').take(2).any(|segment| spellings.iter().any(|spelling| segment.contains(spelling)))
}

fn remedy(name: &str, architecture: Architecture) -> String {
    format!(
        "rename it to `{}`, or add `{}`",
        override_key(architecture.other(), name),
        override_key(architecture, name)
    )
}
