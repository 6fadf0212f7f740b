//! Reads the `Thunder.common.yaml` files from which a Pulumi stack takes its environment settings.

use crate::support::input::load;
use crate::support::input::yaml::Node;
use camino::Utf8Path;
use serde_json::{Map, Value};
use std::io::ErrorKind;

const FILE: &str = "Thunder.common.yaml";
/// The Pulumi module searched the project directory and five parents. Stack files are one level below the project.
const MAX_DIRECTORIES: usize = 7;
/// The keys that controllers use. The others belong to other stacks.
const KEYS: [&str; 11] = [
    "namespace",
    "purpose",
    "phase",
    "team",
    "public_base_domain",
    "ssh_users",
    "sysenv",
    "tag_namespace",
    "tag_separator",
    "prompt_color",
    "ami_owner",
];

/// Merges the files from the stack file's directory up to the repository root. For each key, the nearest file wins.
pub(super) fn settings(stack: &Utf8Path) -> Result<Map<String, Value>, String> {
    let parent = stack.parent().filter(|parent| *parent != "").unwrap_or(".".into());
    let parent = parent.canonicalize_utf8().map_err(|error| format!("cannot resolve {parent}: {error}"))?;
    let mut settings = Map::new();
    for directory in parent.ancestors().take(MAX_DIRECTORIES) {
        let path = directory.join(FILE);
        for (key, value) in parse(&path).map_err(|why| format!("{path}: {why}"))? {
            if !KEYS.contains(&key.as_str()) || value.is_null() || settings.contains_key(&key) {
                continue;
            }
            if is_template(&value) {
                return Err(format!("{path}: `{key}` is a Jinja template; replace it with its value"));
            }
            settings.insert(key, value);
        }
        if directory.join(".git").exists() {
            break;
        }
    }
    Ok(settings)
}

fn parse(path: &Utf8Path) -> Result<Map<String, Value>, String> {
    let text = match load(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Map::new()),
        other => other.map_err(|error| error.to_string())?,
    };
    match Node::parse(&text)?.to_settings()? {
        Value::Object(settings) => Ok(settings),
        Value::Null => Ok(Map::new()),
        _ => Err("expected a mapping of settings".into()),
    }
}

fn is_template(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains("{{") || text.contains("{%"),
        Value::Array(values) => values.iter().any(is_template),
        Value::Object(map) => map.values().any(is_template),
        _ => false,
    }
}
