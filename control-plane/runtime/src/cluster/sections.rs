//! Finds the sections of the cluster file that have a field, for one that is written at the wrong level.

use super::ClusterFile;
use serde_json::Value;

/// A field that many sections have, such as `name`, says nothing about what was meant.
const MAX_PLACES: usize = 4;

pub(super) fn place_of(field: &str) -> Option<String> {
    let schema = schemars::schema_for!(ClusterFile).to_value();
    let paths = paths_with(field, &schema, &schema, "");

    let places: Vec<String> = paths
        .iter()
        .map(|path| path.strip_prefix('.').map_or("at the top level".to_owned(), |path| format!("in `{path}`")))
        .collect();
    (1..=MAX_PLACES).contains(&places.len()).then(|| places.join(" or "))
}

/// Searches `schema`, which describes the value at `path`. The cluster file has no recursive type.
fn paths_with(field: &str, root: &Value, schema: &Value, path: &str) -> Vec<String> {
    // An optional field is any of its type and null.
    let reference = schema["$ref"].as_str().or(schema["anyOf"][0]["$ref"].as_str());
    if let Some(definition) = reference.and_then(|reference| root.pointer(reference.trim_start_matches('#'))) {
        return paths_with(field, root, definition, path);
    }
    if let Some(items) = schema.get("items") {
        return paths_with(field, root, items, &format!("{path}[]"));
    }

    let mut paths = Vec::new();
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        if name == field {
            paths.push(path.to_owned());
        }
        paths.extend(paths_with(field, root, property, &format!("{path}.{name}")));
    }
    paths
}
