//! Builds the command that undoes a burst.

use super::{Query, event};
use crate::change::{Action, Cause, Change};
use crate::name::CRDS;
use crate::{Name, Window};
use std::collections::BTreeSet;

/// Returns whether a burst's command must select the change. A cascade is found from its start, but shows its scope.
pub(super) fn is_selected(change: &Change<'_>, window: Window) -> bool {
    matches!(change.action, Action::Deleted) || change.moment.revision <= window.until
}

/// Returns the flags that undo a burst. `later` has its consequences and recreations after its window.
pub(super) fn flags(inside: &[&Change<'_>], later: &[&Change<'_>], programs: &BTreeSet<String>) -> Vec<String> {
    let names_of = |wanted: &str, changes: &[&Change<'_>]| -> BTreeSet<Name> {
        changes.iter().filter(|change| event(change) == wanted).map(|change| change.name.clone()).collect()
    };
    let deleted = names_of("deleted", inside);
    let created = &names_of("created", inside) | &names_of("created", later);

    // A newer CRD is kept, and would prune the restored objects to its own schema.
    let has_newer_crd = created.intersection(&deleted).any(|name| name.resource == CRDS);

    let mut flags = Vec::new();
    if has_newer_crd || !names_of("changed", inside).is_empty() {
        flags.push("--revert".into());
        flags.extend(programs.iter().flat_map(|manager| ["--ignore-manager".into(), manager.clone()]));
    }
    if !names_of("created", inside).is_empty() {
        flags.push("--delete-created".into());
    }
    if !created.is_disjoint(&deleted) {
        flags.push("--replace".into());
    }
    flags
}

pub(super) fn command(changes: &[&Change<'_>], window: Window, flags: Vec<String>, query: &Query<'_>) -> String {
    let names: BTreeSet<&Name> = changes.iter().map(|change| change.name).collect();
    let scopes: BTreeSet<Option<&String>> = names.iter().map(|name| name.scope()).collect();

    let mut filter = query.filter.clone();
    if let [Some(namespace)] = Vec::from_iter(scopes)[..] {
        filter.namespace = Some(namespace.clone());
    }
    let needs_kinds = changes.iter().all(|change| !matches!(change.cause, Cause::Request(_)));
    if needs_kinds && filter.patterns.is_empty() {
        let resources: BTreeSet<&str> = names.iter().map(|name| name.resource.as_str()).collect();
        filter.patterns = resources.into_iter().filter_map(|resource| resource.parse().ok()).collect();
    }

    let mut arguments = match Vec::from_iter(names)[..] {
        [only] => only.arguments(),
        _ => filter.arguments(),
    };
    arguments.extend(window.arguments());
    arguments.extend(flags);
    query.commands.control_plane("undo", &arguments, &[]).trim_matches('`').into()
}
