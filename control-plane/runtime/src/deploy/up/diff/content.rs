//! The value of a setting, and how a difference between two values is shown.

use super::template::{items, text};
use serde::Serialize;
use serde_json::Value;

/// Longer values are summarized.
const MAX_VALUE_CHARS: usize = 300;
/// Longer lists are shown as added and removed lines.
const MAX_LIST_CHARS: usize = 60;
/// Fields that identify an object in a list.
const ITEM_KEYS: [&str; 8] =
    ["name", "path", "Key", "Id", "PolicyName", "ResourceType", "DeviceName", "LifecycleHookName"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Content {
    Value(String),
    List(Vec<String>),
    /// A list that is always shown as added and removed lines.
    Lines(Vec<String>),
    /// A file or a script. Only its size is shown, because a user's file could hold a secret.
    File(String),
    Secret(String),
}

/// A difference as it may be printed: either the two values, or the lines that differ.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Difference {
    /// `None` if the setting is new.
    pub(super) old: Option<String>,
    /// `None` if the setting is removed.
    pub(super) new: Option<String>,
    pub(super) removed: Vec<String>,
    pub(super) added: Vec<String>,
}

impl Content {
    fn lines(&self) -> &[String] {
        match self {
            Self::List(lines) | Self::Lines(lines) => lines,
            _ => &[],
        }
    }

    fn needs_lines(&self) -> bool {
        match self {
            Self::List(items) => items.join(", ").len() > MAX_LIST_CHARS,
            other => matches!(other, Self::Lines(_)),
        }
    }

    fn summary(&self) -> String {
        match self {
            Self::Value(text) if text.len() <= MAX_VALUE_CHARS && !text.contains('\n') => redact(text),
            Self::Value(text) | Self::File(text) => match text.lines().count() {
                1 => format!("(1 line, {} bytes)", text.len()),
                count => format!("({count} lines, {} bytes)", text.len()),
            },
            Self::List(items) | Self::Lines(items) => format!("[{}]", redact(&items.join(", "))),
            Self::Secret(_) => "(hidden)".into(),
        }
    }
}

impl Difference {
    pub(super) fn rearranged() -> Self {
        let (old, new) = ("(the same values)".into(), "(in another order or form)".into());
        Self { old: Some(old), new: Some(new), ..Self::default() }
    }

    pub(super) fn between(old: Option<&Content>, new: Option<&Content>) -> Self {
        let sides = [old, new].into_iter().flatten();
        if sides.clone().any(Content::needs_lines) && sides.clone().all(|side| !side.lines().is_empty()) {
            let [before, after] = [old, new].map(|side| side.map_or_default(Content::lines));
            let only_in = |lines: &[String], other: &[String]| -> Vec<String> {
                lines.iter().filter(|line| !other.contains(line)).map(|line| redact(line)).collect()
            };
            let (removed, added) = (only_in(before, after), only_in(after, before));
            if !removed.is_empty() || !added.is_empty() {
                return Self { old: None, new: None, removed, added };
            }
            // The order of a list can matter: the first issuer signs, and the first instance type is preferred.
            if matches!(new, Some(Content::Lines(_))) {
                return Self::rearranged();
            }
        }
        Self { old: old.map(Content::summary), new: new.map(Content::summary), ..Self::default() }
    }
}

/// Lists the values in a JSON document by their paths, such as `Tags[Name]` or `components.scheduler.flags.v`.
pub(super) fn flatten(path: &str, value: &Value, into: &mut Vec<(String, Content)>) {
    match value {
        // In the settings of a component, these override a generated value.
        empty if path.starts_with("components.") && items(empty).is_empty() => {
            into.push((path.into(), Content::Value(empty.to_string())));
        }
        Value::Null => {}
        Value::Object(object) => {
            for (key, value) in object {
                flatten(&if path.is_empty() { key.clone() } else { format!("{path}.{key}") }, value, into);
            }
        }
        Value::Array(list) => flatten_list(path, list, into),
        scalar => into.push((path.into(), Content::Value(text(scalar)))),
    }
}

/// Appends a JSON array to `into` as pairs of path and value, for comparison with another template.
///
/// IAM statements, audit rules and lists of scalars each become one entry. Other items are flattened recursively under
/// `path[label]`. The label is the item's name if all have one, so that an insertion does not shift the rest.
fn flatten_list(path: &str, list: &[Value], into: &mut Vec<(String, Content)>) {
    // The field that identifies the items, if all of them have it.
    let id_field = ITEM_KEYS.into_iter().find(|id_field| list.iter().all(|item| item[id_field].is_string()));
    if list.is_empty() {
        return;
    }

    if path.ends_with(".Statement") {
        into.push((path.into(), Content::Lines(list.iter().flat_map(permissions).collect())));
    } else if path == "audit_rules" {
        into.push((path.into(), Content::Lines(list.iter().map(text).collect())));
    } else if let Some(values) = list.iter().map(single_value).collect() {
        into.push((path.into(), Content::List(values)));
    } else {
        for (index, item) in list.iter().enumerate() {
            let label = match id_field {
                Some(id_field) => text(&item[id_field]),
                None => index.to_string(),
            };
            let path = format!("{path}[{label}]");

            // The identifying field is already in the path.
            let mut item = item.clone();
            if let (Some(object), Some(id_field)) = (item.as_object_mut(), id_field) {
                object.remove(id_field);
            }

            // Show an AWS tag as `Tags[Name]`, not as `Tags[Name].Value`.
            let is_tag = id_field == Some("Key") && item["Value"].is_string();
            if is_tag {
                let value = text(&item["Value"]);
                item = match &item["PropagateAtLaunch"] {
                    Value::Null | Value::Bool(false) => value.into(),
                    other => format!("{value} (PropagateAtLaunch: {other})").into(),
                };
            }

            flatten(&path, &item, into);
        }
    }
}

/// Returns a scalar, or the scalar in an object with one field, such as `{"InstanceType": "t3.large"}`.
fn single_value(item: &Value) -> Option<String> {
    let value = item.as_object().filter(|object| object.len() == 1).and_then(|object| object.values().next());
    Some(value.unwrap_or(item)).filter(|value| !value.is_object() && !value.is_array()).map(text)
}

/// Expands an IAM policy statement to one line per action and resource.
fn permissions(statement: &Value) -> Vec<String> {
    let rest = statement.as_object().into_iter().flatten();
    let rest = rest.filter(|(key, _)| !["Effect", "Action", "Resource"].contains(&key.as_str()));
    let rest: Vec<String> = rest.map(|(key, value)| format!(", {key} {value}")).collect();
    let each = |key: &str, prefix: &str| -> Vec<String> {
        let values: Vec<_> = items(&statement[key]).iter().map(|value| format!("{prefix}{}", text(value))).collect();
        if values.is_empty() { vec![String::new()] } else { values }
    };
    let mut lines = Vec::new();
    for action in each("Action", " ") {
        for resource in each("Resource", " on ") {
            lines.push(format!("{}{action}{resource}{}", text(&statement["Effect"]), rest.concat()));
        }
    }
    lines
}

/// Hides the credentials and the query of each URL.
fn redact(text: &str) -> String {
    let redact_word = |word: &str| {
        let Some((scheme, rest)) = word.split_once("://") else { return word.to_owned() };
        let (rest, query) = rest.split_once('?').map_or((rest, ""), |(rest, _)| (rest, "?(hidden)"));
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (login, host) = host.rsplit_once('@').map_or(("", host), |(_, host)| ("(hidden)@", host));
        format!("{scheme}://{login}{host}{path}{query}")
    };
    text.split(' ').map(redact_word).collect::<Vec<_>>().join(" ")
}
