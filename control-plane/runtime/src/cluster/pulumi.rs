//! Converts a stack file of the Pulumi module (`Pulumi.k8s-controllers.yaml`) to a cluster file.
//!
//! The same fields appear there under `config`, prefixed with the stack name. Pulumi's own keys are ignored.

use serde_json::{Map, Value};

/// Pulumi config keys and the cluster file fields that replace them.
const RENAMED: [(&str, &str); 3] =
    [("aws:region", "region"), ("ami:id_override", "ami_id"), ("ami:name_prefix_override", "ami_name_prefix")];
/// Pulumi's own top-level keys besides `config`, which configure secret encryption and access.
const PULUMI_KEYS: [&str; 4] = ["encryptionsalt", "encryptedkey", "secretsprovider", "environment"];
/// The prefix of the stack's own config keys.
const STACK_PREFIX: &str = "k8s-controllers:";

/// Converts a Pulumi stack file to the cluster file format: the keys under `config` move to the top level, and are
/// renamed or lose their prefix.
///
/// Returns `None` if `tree` has no `config` mapping, and so is not a stack file. Fails on an unknown key or an
/// encrypted value.
pub(super) fn convert(tree: Value) -> Result<Option<Value>, String> {
    let Value::Object(mut top) = tree else { return Ok(None) };
    let Some(Value::Object(config)) = top.remove("config") else { return Ok(None) };
    if let Some(key) = top.keys().find(|key| !PULUMI_KEYS.contains(&key.as_str())) {
        return Err(format!("unexpected top-level key `{key}`; move it under `config` as `{STACK_PREFIX}{key}`"));
    }

    let mut file = Map::new();
    for (key, value) in config {
        let value = parse_string_value(&key, value);
        if let Some(path) = find_encrypted(&value, &key) {
            return Err(format!(
                "`{path}` is encrypted by Pulumi; replace it with the output of `pulumi config get --path '{path}'`"
            ));
        }

        let renamed = RENAMED.into_iter().find_map(|(old, new)| (old == key).then_some(new));
        match (renamed, key.strip_prefix(STACK_PREFIX)) {
            (Some(name), _) | (None, Some(name)) => {
                file.insert(name.to_owned(), without_nulls(value));
            }
            // AWS is the only provider, so the cluster file has no such field.
            (None, None) if key == "thunder:provider" && value == "aws" => {}
            (None, None) => {
                return Err(format!("unknown key `{key}` under `config`; expected the prefix `{STACK_PREFIX}`"));
            }
        }
    }

    Ok(Some(Value::Object(file)))
}

/// Parses the structured and numeric values that `pulumi config set` stores as strings. Returns other values unchanged.
fn parse_string_value(key: &str, value: Value) -> Value {
    let text = value
        .as_str()
        .filter(|_| ["k8s-controllers:clusters", "k8s-controllers:e2d_snapshot_retention_time"].contains(&key));
    text.and_then(|text| serde_json::from_str(text).ok()).unwrap_or(value)
}

/// Returns the path, in Pulumi's syntax, of the first encrypted (`{secure: ...}`) value.
fn find_encrypted(value: &Value, path: &str) -> Option<String> {
    match value {
        Value::Object(map) if map.len() == 1 && map.contains_key("secure") => Some(path.to_owned()),
        Value::Object(map) => map.iter().find_map(|(key, value)| find_encrypted(value, &format!("{path}.{key}"))),
        Value::Array(values) => {
            (0..).zip(values).find_map(|(at, value)| find_encrypted(value, &format!("{path}[{at}]")))
        }
        _ => None,
    }
}

/// The key of a chart's Helm values. Nulls under it are kept, because in Helm a null removes a default.
const HELM_VALUES_KEY: &str = "values";

/// Removes null fields, which in the Pulumi module select the default.
fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(map) => {
            let given = map.into_iter().filter(|(_, value)| !value.is_null());
            let clean = |(key, value)| if key == HELM_VALUES_KEY { (key, value) } else { (key, without_nulls(value)) };
            Value::Object(given.map(clean).collect())
        }
        Value::Array(values) => Value::Array(values.into_iter().map(without_nulls).collect()),
        value => value,
    }
}
