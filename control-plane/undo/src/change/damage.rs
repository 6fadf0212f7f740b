//! Finds the writes that look routine, but lost what a person had written.
//!
//! A mistake often does its damage through a controller. A new selector makes Kubernetes overwrite a Service's
//! hand-written Endpoints, and an outdated CRD makes each status update drop fields from a custom resource.

use super::{is_own, is_person, is_transient};
use crate::document::{self, quick};
use crate::name::{CRDS, Name};
use crate::timeline::Timeline;
use serde_json::Value;

/// Returns whether a write lost anything that a person had written, other than one of these programs.
pub(crate) fn is_done_by(name: &Name, old: &[u8], new: &[u8], programs: &[&str]) -> bool {
    let is_author = |manager: &str| is_person(manager) && !programs.contains(&manager);
    if holds_only_state(name) || !quick::may_be_written_by(old, &is_author) {
        return false;
    }

    // An unreadable version does not prove that nothing was lost.
    let (Ok(old), Ok(new)) = (document::parse(old), document::parse(new)) else { return true };
    // Without managers, the author of the lost value may be the program that keeps rewriting it.
    if old["metadata"]["managedFields"].is_null() {
        return false;
    }

    let controllers = controllers(&old).unwrap_or_default();
    let is_author = |manager: &str| is_author(manager) && !controllers.iter().any(|other| other == manager);
    !document::overwritten(&old, &new, &is_author).is_empty()
}

/// Returns whether a person, and not only its controller, has written some of an object's content.
pub(crate) fn has_persons_content(object: &Value) -> bool {
    let controllers = controllers(object).unwrap_or_default();
    let is_author = |manager: &str| is_person(manager) && !controllers.iter().any(|other| other == manager);
    !document::written_by(object, &is_author).is_null()
}

/// Returns the fields of `old` that a person had written, and that `new` lacks without a person's replacement.
pub(crate) fn missing_fields(name: &Name, old: &Value, new: &Value) -> Vec<String> {
    if holds_only_state(name) {
        return Vec::new();
    }
    let controllers = controllers(old).unwrap_or_default();
    document::missing(old, new, &|manager| is_person(manager) && !controllers.iter().any(|other| other == manager))
}

fn holds_only_state(name: &Name) -> bool {
    is_transient(name) || is_own(name) || name.helm_release().is_some()
}

/// Returns the managers that gave an object its owners, or `None` if it has no controlling owner.
pub(super) fn controllers(object: &Value) -> Option<Vec<String>> {
    let owners = document::items(&object["metadata"]["ownerReferences"]);
    let is_controlled = owners.iter().any(|owner| owner["controller"] == true);
    is_controlled.then(|| document::managers_of_owners(object))
}

/// Returns the object whose edit makes Kubernetes rewrite this one.
pub(crate) fn cause(name: &Name) -> Option<Name> {
    match name.resource.as_str() {
        "endpoints" => Some(name.sibling("services", &name.name)),
        // With an `aggregationRule`, a controller owns the rules.
        "clusterroles" => Some(name.clone()),
        _ => name.crd(),
    }
}

/// Returns the objects that a controller may rewrite because of an edit. Any edited object can be one of them.
pub(crate) fn exposed_to(timeline: &Timeline<'_>, edited: &Name) -> Vec<Name> {
    let mut exposed = match edited.resource.as_str() {
        "services" => vec![edited.sibling("endpoints", &edited.name)],
        CRDS => timeline.names_of(&edited.name).cloned().collect(),
        _ => Vec::new(),
    };
    exposed.push(edited.clone());
    exposed
}
