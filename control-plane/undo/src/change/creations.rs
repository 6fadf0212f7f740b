//! Tells the objects that a person created from those that controllers create.

use super::{Action, Cause, Change, OWN_MANAGERS, Visitor, is_own, is_transient};
use crate::backups::Moment;
use crate::document::{self, is_kubernetes};
use crate::name::{Name, SYSTEM_NAMESPACE};
use crate::timeline::graph::Graph;
use crate::timeline::{MAX_BACKUP_DELAY, Version};
use anyhow::Result;

const PROVISIONED_BY: &str = "pv.kubernetes.io/provisioned-by";

pub(super) fn for_each<'a>(graph: &Graph<'a>, each: Visitor<'a, '_>) -> Result<()> {
    for (name, moment) in &graph.timeline.creations {
        if let Some(version) = graph.timeline.at(name, moment.revision) {
            let cause = classify(graph, name, version, *moment)?;
            each(Change { name, moment: *moment, action: Action::Created, cause });
        }
    }
    Ok(())
}

fn classify(graph: &Graph<'_>, name: &Name, version: &Version, moment: Moment) -> Result<Cause> {
    let is_bare_pod = name.resource == "pods" && version.has_no_parent();
    if (is_transient(name) && !is_bare_pod) || is_own(name) || name.helm_release().is_some() {
        return Ok(Cause::Routine);
    }

    let managers = graph.timeline.document(name, version.span).map(|object| document::creators(&object));
    let managers = managers.unwrap_or_default();
    let are_all = |is_one: fn(&str) -> bool| !managers.is_empty() && managers.iter().all(|manager| is_one(manager));
    if name.is_namespace_default() || are_all(is_kubernetes) {
        return Ok(Cause::System);
    }

    // kube-controller-manager creates an account for each controller. An object without fields has no manager.
    let is_system_account = name.resource == "serviceaccounts" && name.namespace.as_deref() == Some(SYSTEM_NAMESPACE);
    if (is_system_account || name.resource == "nodes") && managers.is_empty() {
        return Ok(Cause::Routine);
    }

    let object = graph.timeline.object(name, version)?;
    let belongs_to_a_machine = object.owner.as_ref().is_some_and(|owner| matches!(owner.kind.as_str(), "Node" | "Pod"));
    let is_by_controller =
        object.is_controlled || belongs_to_a_machine || object.annotations.contains_key(PROVISIONED_BY);
    if is_by_controller || are_all(|manager| OWN_MANAGERS.contains(&manager)) {
        return Ok(Cause::Routine);
    }

    let is_older = object.created.is_some_and(|created| moment.time.duration_since(created) > MAX_BACKUP_DELAY);
    Ok(if is_older {
        Cause::Doubtful("it is older than its backup, so an undo may have restored it")
    } else {
        Cause::Request(moment)
    })
}
