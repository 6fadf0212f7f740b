//! Validates `audit_rules`. Pure.
//!
//! The API server ignores an unknown field in a rule, so a misspelled `users` would apply the rule to every request.

use crate::support::input::unknown;
use serde_json::{Map, Value};

const LEVELS: [&str; 4] = ["None", "Metadata", "Request", "RequestResponse"];
const STAGES: [&str; 4] = ["RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"];
/// The fields of a `PolicyRule` in `audit.k8s.io/v1`.
const RULE_FIELDS: [&str; 9] = [
    "level",
    "namespaces",
    "nonResourceURLs",
    "omitManagedFields",
    "omitStages",
    "resources",
    "userGroups",
    "users",
    "verbs",
];
/// The fields of an item of `resources`.
const RESOURCE_FIELDS: [&str; 3] = ["group", "resourceNames", "resources"];

pub(super) fn problems(rules: &[Map<String, Value>]) -> Vec<String> {
    let mut messages = Vec::new();
    for (index, rule) in rules.iter().enumerate() {
        let path = format!("audit_rules[{index}]");
        if !rule.get("level").and_then(Value::as_str).is_some_and(|level| LEVELS.contains(&level)) {
            messages.push(format!("{path}.level must be one of: {}", LEVELS.join(", ")));
        }
        messages.extend(field_problems(&path, rule, &RULE_FIELDS));
        for (at, item) in rule.get("resources").and_then(Value::as_array).into_iter().flatten().enumerate() {
            let path = format!("{path}.resources[{at}]");
            match item.as_object() {
                Some(fields) => messages.extend(field_problems(&path, fields, &RESOURCE_FIELDS)),
                None => messages.push(format!("{path} must be a mapping, such as {{group: \"\", resources: [pods]}}")),
            }
        }
    }
    messages
}

fn field_problems(path: &str, fields: &Map<String, Value>, known: &[&str]) -> Vec<String> {
    let problem = |(name, value): (&String, &Value)| match name.as_str() {
        name if !known.contains(&name) => Some(format!("{path}: {}", unknown("field", name, known))),
        "group" | "level" | "omitManagedFields" => None,
        name => (!value.is_array()).then(|| format!("{path}.{name} must be a list")),
    };
    fields.iter().filter_map(problem).collect()
}

/// Finds well-formed rules that the API server refuses at startup.
pub(super) fn warnings(rules: &[Map<String, Value>]) -> Vec<String> {
    let warning = |(index, rule)| Some(format!("audit_rules[{index}].{}", refusal(rule)?));
    rules.iter().enumerate().filter_map(warning).collect()
}

fn refusal(rule: &Map<String, Value>) -> Option<String> {
    let list = |name: &str| items(rule.get(name));
    let texts = |name: &str| list(name).iter().map(|item| item.as_str().unwrap_or_default());

    if texts("omitStages").any(|stage| !STAGES.contains(&stage)) {
        return Some(format!("omitStages may list only: {}", STAGES.join(", ")));
    }

    let selects_resources = !list("resources").is_empty() || !list("namespaces").is_empty();
    if selects_resources && !list("nonResourceURLs").is_empty() {
        return Some("nonResourceURLs cannot be combined with `resources` or `namespaces`; split the rule".into());
    }

    let is_path = |url: &str| url.starts_with('/') && !url.strip_suffix('*').unwrap_or(url).contains('*');
    if texts("nonResourceURLs").any(|url| url != "*" && !is_path(url)) {
        return Some("nonResourceURLs must start with `/`, and may have a `*` only at the end".into());
    }

    for (index, item) in list("resources").iter().enumerate() {
        if item["group"].as_str().is_some_and(|group| group.contains('/')) {
            return Some(format!("resources[{index}].group must be an API group without a version"));
        }
        if items(item.get("resources")).is_empty() && !items(item.get("resourceNames")).is_empty() {
            return Some(format!("resources[{index}].resourceNames requires `resources`"));
        }
    }

    None
}

fn items(list: Option<&Value>) -> &[Value] {
    list.and_then(Value::as_array).map_or(&[], Vec::as_slice)
}
