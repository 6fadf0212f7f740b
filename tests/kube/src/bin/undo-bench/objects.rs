//! Generates objects of about 1 kB, each derived from its number.

use serde_json::json;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// The key prefix of the background objects. They have no CRD, so neither the API server nor the controller manager
/// watches them. `undo` still reads them, from etcd and from the backups.
pub(crate) const WIDGETS: &str = "/registry/example.com/widgets/";
const WIDGETS_PER_NAMESPACE: usize = 1_000;
const SETTINGS_PER_OBJECT: usize = 16;

pub(crate) fn name(number: usize) -> String {
    format!("object-{number:06}")
}

pub(crate) fn config_map(number: usize) -> String {
    let metadata = json!({"name": name(number), "labels": {"app": "bench"}});
    let data = json!({"settings": settings(number)});

    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}).to_string()
}

pub(crate) fn config_maps_url(namespace: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/configmaps?labelSelector=app%3Dbench")
}

/// Returns a line for `etcdctl txn`. Every second object has an owner, because `undo` has to follow those references.
pub(crate) fn put_widget(number: usize) -> String {
    put_widget_with_status(number, 0)
}

pub(crate) fn put_widget_with_status(number: usize, checks: usize) -> String {
    let namespace = format!("team-{}", number / WIDGETS_PER_NAMESPACE);
    let key = format!("{WIDGETS}{namespace}/{}", name(number));

    // A debug build would be slow to serialize this many objects with serde.
    let kind = r#""apiVersion":"example.com/v1","kind":"Widget""#;
    let owner = if number.is_multiple_of(2) {
        String::new()
    } else {
        format!(r#","ownerReferences":[{{{kind},{}}}]"#, name_and_uid(number - 1))
    };
    let common = r#""creationTimestamp":"2026-01-01T00:00:00Z","labels":{"app":"bench"}"#;
    let metadata = format!(r#"{{{common},{},"namespace":"{namespace}"{owner}}}"#, name_and_uid(number));

    let content = format!(r#""spec":{{"settings":"{}"}},"status":{{"checks":{checks}}}"#, settings(number));
    format!(r#"put {key} '{{{kind},"metadata":{metadata},{content}}}'"#)
}

fn name_and_uid(number: usize) -> String {
    format!(r#""name":"{}","uid":"00000000-0000-4000-8000-{number:012}""#, name(number))
}

/// Mixes fixed text with digests, so that the backups are not unrealistically small.
pub(crate) fn settings(number: usize) -> String {
    let mut hasher = DefaultHasher::new();
    let mut entries = Vec::new();

    for index in 0..SETTINGS_PER_OBJECT {
        number.hash(&mut hasher);
        entries.push(format!("example.com/file-{index:02}.sha256={:016x}", hasher.finish()));
    }
    entries.join(";")
}
