//! Converts the flags of a cluster file, which are YAML scalars or lists, to text.

use serde_json::{Map, Value};

/// Flags or e2d settings as the cluster file spells them. Names may have leading dashes.
pub(crate) type FlagMap = Map<String, Value>;

/// Lists each flag's name, without leading dashes, and its items. Skips values that validation refuses.
pub(crate) fn entries(flags: &FlagMap) -> impl Iterator<Item = (&str, Vec<String>)> {
    flags.iter().filter_map(|(key, value)| Some((name(key), items(value)?)))
}

pub(super) fn name(key: &str) -> &str {
    key.trim_start_matches('-')
}

/// Returns the text of a scalar, or of each scalar in a list. Returns `None` for any other value.
pub(super) fn items(value: &Value) -> Option<Vec<String>> {
    let scalar = |value: &Value| match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    };
    match value {
        Value::Array(values) => values.iter().map(scalar).collect(),
        value => scalar(value).map(|text| vec![text]),
    }
}
