//! Explains a field of the cluster file that is at the wrong level, or has another tool's name or form.

use super::ClusterFile;
use crate::support::input::yaml::Node;
use e2d_terminal::spelling::nearest;
use serde_json::Value;

/// A field that many sections have, such as `name`, says nothing about what was meant.
const MAX_PLACES: usize = 4;

/// Fields of eksctl, kops and Kubernetes that are not spelt like ours: theirs, ours, and any further advice.
const FOREIGN_FIELDS: [(&str, &str, &str); 7] = [
    ("availabilityZones", "zones", ""),
    ("data", "string_data", ", with plain text instead of base64"),
    ("desiredCapacity", "min_size", " and `max_size`, between which the cluster autoscaler sizes the group"),
    ("machineType", "instance_types", ""),
    ("managedNodeGroups", "node_groups", ""),
    ("rootVolumeSize", "rootfs_size_gb", ""),
    ("volumeSize", "rootfs_size_gb", ""),
];

/// Says what was meant by a field that is not among the `known` ones of its section.
pub(super) fn explain_field(field: &str, known: &[&str]) -> Option<String> {
    let foreign = FOREIGN_FIELDS.into_iter().find(|(theirs, ours, _)| *theirs == field && known.contains(ours));
    if let Some((_, ours, advice)) = foreign {
        return Some(format!("use `{ours}`{advice}"));
    }

    let place = place_of(field)?;
    let meant = nearest(field, known.iter().copied()).map(|meant| format!(", or did you mean `{meant}`?"));
    Some(format!("it belongs {place}{}", meant.unwrap_or_default()))
}

/// Describes a list or mapping in a list of strings, such as a taint in the form of Kubernetes. The parser's own error
/// has neither the list's key nor its format.
pub(super) fn nested_item(file: &Node) -> Option<String> {
    let schema = schemars::schema_for!(ClusterFile).to_value();
    nested_item_in(file, &schema, &schema)
}

fn nested_item_in(node: &Node, root: &Value, schema: &Value) -> Option<String> {
    if let Some(definition) = definition_of(root, schema) {
        return nested_item_in(node, root, definition);
    }
    if let Some(items) = schema.get("items") {
        return node.items().iter().find_map(|item| nested_item_in(item, root, items));
    }

    schema["properties"].as_object()?.iter().find_map(|(name, property)| {
        let field = node.get(name)?;
        if property["items"]["type"] != "string" {
            return nested_item_in(field, root, property);
        }

        let line = field.line_of_nested_item()?;
        let description = property["description"].as_str().unwrap_or_default().replace('\n', " ");
        Some(format!("line {line} ({name}): each item must be a single value, not a list or mapping. {description}"))
    })
}

fn definition_of<'a>(root: &'a Value, schema: &Value) -> Option<&'a Value> {
    // An optional field is any of its type and null.
    let reference = schema["$ref"].as_str().or(schema["anyOf"][0]["$ref"].as_str())?;
    root.pointer(reference.trim_start_matches('#'))
}

fn place_of(field: &str) -> Option<String> {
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
    if let Some(definition) = definition_of(root, schema) {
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
