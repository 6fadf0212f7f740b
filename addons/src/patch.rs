//! Applies the operator's patches: JSON merge patch (RFC 7386), with lists of named items merged by name.

use crate::error::Result;
use crate::{Error, Id, Object, Patch};
use serde_json::{Value, json};

pub(crate) fn apply(objects: &mut [Object], patch: &Patch) -> Result<()> {
    let Some(object) = objects.iter_mut().find(|object| object.id.to_string() == patch.object) else {
        return Err(Error::invalid(format!("addons.patches: no enabled add-on has the object {:?}", patch.object)));
    };
    let version = object.body["apiVersion"].clone();
    merge(&mut object.body, &json!(patch.merge));
    let problem = if object.id.kind == "Secret" {
        "Secrets cannot be patched"
    } else if Id::of(&object.body) != object.id || object.body["apiVersion"] != version {
        "apiVersion, kind, namespace and name cannot be changed"
    } else if object.body["metadata"].get("labels").is_some_and(|labels| !labels.is_object()) {
        "metadata.labels must be a map"
    } else {
        return Ok(());
    };
    Err(Error::invalid(problem).context("addons.patches").at(&object.addon, &object.id))
}

pub(crate) fn is_named(items: &[Value]) -> bool {
    !items.is_empty() && items.iter().all(|item| item["name"].is_string())
}

/// Applies `patch` to `target` as a JSON merge patch (RFC 7386): objects merge recursively, null removes a field, and
/// any other value replaces the target.
///
/// Unlike in the RFC, two non-empty lists whose items all have a `name` merge by name, so that a patch can change one
/// container without repeating the others.
fn merge(target: &mut Value, patch: &Value) {
    if patch.is_object() && !target.is_object() {
        *target = json!({});
    }

    match (target, patch) {
        (Value::Object(fields), Value::Object(changes)) => {
            for (key, change) in changes {
                if change.is_null() {
                    fields.remove(key);
                } else {
                    merge(fields.entry(key).or_insert(Value::Null), change);
                }
            }
        }
        (Value::Array(items), Value::Array(changes)) if is_named(items) && is_named(changes) => {
            for change in changes {
                match items.iter_mut().find(|item| item["name"] == change["name"]) {
                    Some(item) => merge(item, change),
                    None => items.push(change.clone()),
                }
            }
        }
        (target, _) => target.clone_from(patch),
    }
}
