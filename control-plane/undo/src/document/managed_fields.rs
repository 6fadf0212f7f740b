//! Attributes a change to field managers, from `metadata.managedFields` before and after it.

use super::items;
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Returns the managers that changed a document, other than through its status subresource. An update that only removes
/// fields leaves no record of its manager.
pub(crate) fn managers(old: &Value, new: &Value) -> Vec<String> {
    let mut names = BTreeSet::new();
    for entry in items(&new["metadata"]["managedFields"]) {
        if entry["subresource"] == "status" {
            continue;
        }

        let has_same_time = items(&old["metadata"]["managedFields"]).iter().any(|earlier| {
            ["manager", "operation", "subresource", "time"].into_iter().all(|field| earlier[field] == entry[field])
        });
        // Times are in whole seconds, and the scale subresource records none.
        if !has_same_time || owns_changed_value(&entry["fieldsV1"], old, new) {
            names.extend(entry["manager"].as_str().map(str::to_owned));
        }
    }
    names.into_iter().collect()
}

/// Whoever changes a value becomes its only owner.
fn owns_changed_value(owned: &Value, old: &Value, new: &Value) -> bool {
    let Some(children) = owned.as_object() else { return false };
    if children.is_empty() {
        // The owner of an object need not own its fields.
        return old != new && !new.is_object();
    }

    children.iter().any(|(step, owned)| {
        let old = child(old, step).unwrap_or(&Value::Null);
        child(new, step).is_some_and(|new| owns_changed_value(owned, old, new))
    })
}

/// Follows one step of a `FieldsV1` path: to a field, to a list item by its keys, or to a member of a set.
fn child<'a>(parent: &'a Value, step: &str) -> Option<&'a Value> {
    match step.split_once(':')? {
        ("f", field) => parent.get(field),
        ("k", keys) => {
            let keys: Map<String, Value> = serde_json::from_str(keys).ok()?;
            items(parent).iter().find(|item| keys.iter().all(|(key, value)| item.get(key) == Some(value)))
        }
        ("v", member) => {
            let member: Value = serde_json::from_str(member).ok()?;
            items(parent).iter().find(|item| **item == member)
        }
        _ => None,
    }
}
