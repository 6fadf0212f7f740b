//! Compares a live object with the result of a server-side dry run.

use crate::object::text;
use crate::patch::is_named;
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt;

/// Fields that the server maintains.
const IGNORED: [&str; 4] = [".metadata.generation", ".metadata.managedFields", ".metadata.resourceVersion", ".status"];

/// A changed field. All values of a Secret are redacted.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FieldChange {
    /// Path, such as `.spec.template.spec.containers[coredns].image`.
    pub path: String,
    /// Current value; null if the field is added.
    pub before: Value,
    /// New value; null if the field is removed.
    pub after: Value,
}

impl fmt::Display for FieldChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} -> {}", self.path, self.before, self.after)
    }
}

pub(crate) fn diff(before: &Value, after: &Value) -> Vec<FieldChange> {
    let mut changes = Vec::new();
    compare("", before, after, &mut changes);
    // Annotations too: kubectl copies the data into last-applied-configuration.
    if after["kind"] == "Secret" {
        let values = changes.iter_mut().flat_map(|change| [&mut change.before, &mut change.after]);
        for value in values.filter(|value| !value.is_null()) {
            *value = "[redacted]".into();
        }
    }
    changes
}

fn compare(path: &str, before: &Value, after: &Value, changes: &mut Vec<FieldChange>) {
    match (before, after) {
        _ if before == after || IGNORED.contains(&path) => {}
        (Value::Object(old), Value::Object(new)) => {
            for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
                compare(&format!("{path}.{key}"), &before[key], &after[key], changes);
            }
        }
        (Value::Array(old), Value::Array(new)) if is_named(old) && names(old).eq(names(new)) => {
            for (old, new) in old.iter().zip(new) {
                compare(&format!("{path}[{}]", text(&old["name"])), old, new, changes);
            }
        }
        _ => changes.push(FieldChange { path: path.into(), before: before.clone(), after: after.clone() }),
    }
}

fn names(items: &[Value]) -> impl Iterator<Item = &Value> {
    items.iter().map(|item| &item["name"])
}
