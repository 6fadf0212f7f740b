//! Plans deletions. Prunes only what this crate applied and is no longer configured, and user data only on request.

use super::{Action, Change, Retention, Scope};
use crate::inventory::{self, PART_OF, owned_fields};
use crate::object::{ADDON_LABEL, is_system_namespace};
use crate::{Id, Object, Observed};
use serde_json::json;
use std::cmp::Reverse;
use std::collections::BTreeSet;

pub(super) fn changes(observed: &Observed) -> Vec<Change> {
    let desired: BTreeSet<Id> = observed.desired.ids().map(|(_, id)| id).collect();
    let deletes_data = observed.scope == Scope::PruneData;
    let mut changes = Vec::new();
    // Releases go first: their uninstall hooks may need the add-ons.
    for (id, _) in observed.releases.iter().filter(|(id, release)| release.is_ours() && !desired.contains(id)) {
        let may_delete = deletes_data || observed.stateless_releases.contains(id);
        let action = if may_delete { Action::Uninstall } else { Action::Keep { reason: Retention::UserData } };
        changes.push(Change::of_release(id.clone(), action));
    }
    let mut stale: Vec<&Object> = observed.members.iter().filter(|member| !desired.contains(&member.id)).collect();
    stale.sort_by_key(|object| Reverse(object.phase()));
    for object in stale {
        let actions = plan_member(object, &desired, deletes_data);
        changes.extend(actions.into_iter().map(|action| Change::of(object, action)));
    }
    changes
}

/// Plans what to do with a live object that has the inventory's label but is no longer configured.
///
/// The object is deleted, unless it is a system namespace, is the namespace or CRD of a `desired` object, or may hold
/// user data and `deletes_data` is false. Returns no actions if it is already terminating, or was not applied by this
/// crate.
fn plan_member(object: &Object, desired: &BTreeSet<Id>, deletes_data: bool) -> Vec<Action> {
    let metadata = &object.body["metadata"];
    let is_terminating = !metadata["deletionTimestamp"].is_null();
    let managed_fields = match owned_fields(&object.body) {
        Some(managed_fields) if !is_terminating => managed_fields,
        _ => return Vec::new(),
    };

    let is_namespace = object.id.kind == "Namespace";
    // Server-side apply of a bare Namespace removes every field that this crate set, except for `labels`.
    let reset_namespace = |labels| {
        let metadata = json!({"name": object.id.name, "uid": metadata["uid"], "labels": labels});
        let body = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
        Action::Reset(Object::new(&object.addon, body))
    };
    if is_namespace && is_system_namespace(&object.id.name) {
        // Removing the add-on labels drops the namespace from the inventory.
        return vec![reset_namespace(json!({}))];
    }

    let is_in_use = desired.iter().any(|id| object.contains(id));
    let reason = if is_in_use {
        Retention::InUse
    } else if object.id.may_hold_data() && !deletes_data {
        Retention::UserData
    } else {
        return vec![Action::Delete(object.clone())];
    };

    // The annotations of a kept namespace would still grant IAM roles. Its labels stay, for a later prune.
    let mut actions = vec![Action::Keep { reason }];
    let owns_annotations = managed_fields["f:metadata"]["f:annotations"].is_object();
    if is_namespace && owns_annotations {
        actions.push(reset_namespace(json!({ADDON_LABEL: object.addon, PART_OF: inventory::id()})));
    }
    actions
}
