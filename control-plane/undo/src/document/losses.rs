//! Finds what certain managers had written to an object, and what a later version lacks of that.

use super::changes::{LAST_APPLIED_PATH, field_path};
use super::managed_fields::{Owners, entries, is_status};
use super::{content, items};
use serde_json::{Map, Value};

/// An autoscaler is expected to overwrite this field.
const REPLICAS_PATH: &str = "spec.replicas";

/// Selects field managers by their name.
pub(crate) type Authors<'a> = &'a dyn Fn(&str) -> bool;

/// Returns the part of a document's content that these managers own; null if there is none.
///
/// The API server never records managers for an object that was created without fields, such as a default service
/// account. Anyone may then have written all of it.
pub(crate) fn written_by(document: &Value, authors: Authors<'_>) -> Value {
    if entries(document).is_empty() {
        return without_empty_maps(content(document.clone())).unwrap_or_default();
    }

    let is_selected = |entry: &&Value| !is_status(entry) && entry["manager"].as_str().is_some_and(authors);
    let owners = Owners::new(entries(document).iter().filter(is_selected));
    if owners.is_empty() {
        return Value::Null;
    }
    owned(&owners, &content(document.clone())).unwrap_or_default()
}

fn without_empty_maps(value: Value) -> Option<Value> {
    let Value::Object(fields) = value else { return (!value.is_null()).then_some(value) };

    let kept = |(name, field)| Some((name, without_empty_maps(field)?));
    let fields: Map<String, Value> = fields.into_iter().filter_map(kept).collect();
    (!fields.is_empty()).then(|| fields.into())
}

fn owned(owners: &Owners<'_>, value: &Value) -> Option<Value> {
    match value {
        _ if owners.is_empty() => None,
        Value::Object(fields) if !fields.is_empty() => {
            let own = |(name, field): (&String, _)| Some((name.clone(), owned(&owners.field(name), field)?));
            let fields: Map<String, Value> = fields.iter().filter_map(own).collect();
            (!fields.is_empty()).then(|| fields.into())
        }
        Value::Array(list) => {
            let list: Vec<Value> = list.iter().filter_map(|item| owned(&owners.item(item), item)).collect();
            (!list.is_empty()).then(|| list.into())
        }
        // An empty map, such as the metadata, holds nothing to lose.
        Value::Object(_) => None,
        _ => Some(value.clone()),
    }
}

/// Returns the fields that the authors had written to `old`, and for which `new` has another value or none.
pub(crate) fn overwritten(old: &Value, new: &Value, authors: Authors<'_>) -> Vec<String> {
    lacking(&written_by(old, authors), new, &Value::Null)
}

/// Like [`overwritten`], but without the fields to which one of the authors has given a new value.
pub(crate) fn missing(old: &Value, new: &Value, authors: Authors<'_>) -> Vec<String> {
    lacking(&written_by(old, authors), new, &written_by(new, authors))
}

fn lacking(written: &Value, document: &Value, rewritten: &Value) -> Vec<String> {
    let mut paths = Vec::new();
    collect_lacking("", written, document, rewritten, &mut paths);
    paths
}

fn collect_lacking(path: &str, written: &Value, now: &Value, rewritten: &Value, paths: &mut Vec<String>) {
    if let Value::Object(fields) = written {
        for (name, field) in fields {
            collect_lacking(&field_path(path, name), field, &now[name], &rewritten[name], paths);
        }
        return;
    }

    let is_scaled = path == REPLICAS_PATH && !now.is_null();
    let is_exempt = written.is_null() || !rewritten.is_null() || is_scaled || path == LAST_APPLIED_PATH;
    if !is_exempt && !contains(now, written) {
        paths.push(path.to_owned());
    }
}

/// Others may have added fields and list items.
fn contains(whole: &Value, part: &Value) -> bool {
    match part {
        Value::Object(fields) => fields.iter().all(|(name, field)| contains(&whole[name], field)),
        Value::Array(list) => list.iter().all(|item| items(whole).iter().any(|other| contains(other, item))),
        _ => whole == part,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeline::fixture::by;
    use serde_json::json;

    fn is_person(manager: &str) -> bool {
        manager.starts_with("kubectl")
    }

    #[test]
    fn only_a_value_that_an_author_owned_can_be_overwritten() {
        let claim = |reference: Value| json!({"spec": {"claimRef": reference}});
        let taints = |keys: &[&str]| json!({"kind": "Node", "spec": {"taints": keys.iter().map(|key| json!({"key": key})).collect::<Value>()}});
        let replicas = |count: u8| json!({"spec": {"replicas": count}});

        for (manager, old, new, expected) in [
            ("kubectl", json!({"subsets": [1]}), json!({}), &["subsets"][..]),
            ("kubectl", json!({"subsets": [1]}), json!({"subsets": [2]}), &["subsets"]),
            ("kubelet", json!({"subsets": [1]}), json!({}), &[]),
            ("kubectl", claim(json!({"name": "a"})), claim(json!({"name": "a", "uid": "1"})), &[]),
            ("kubectl", claim(json!({"name": "a"})), claim(json!({"name": "b"})), &["spec.claimRef.name"]),
            ("kubectl", taints(&["own", "node.kubernetes.io/not-ready"]), taints(&["own", "other"]), &[]),
            ("kubectl", taints(&["own"]), taints(&["node.kubernetes.io/not-ready"]), &["spec.taints"]),
            ("kubectl", replicas(2), replicas(8), &[]),
            ("kubectl", replicas(2), json!({}), &["spec.replicas"]),
        ] {
            assert_eq!(overwritten(&by(manager, old.clone()), &new, &is_person), expected, "{old} to {new}");
        }
    }

    #[test]
    fn all_of_an_object_without_managers_may_be_a_persons() {
        let account = json!({"metadata": {"name": "default"}, "imagePullSecrets": [{"name": "registry"}]});

        assert_eq!(overwritten(&account, &json!({}), &is_person), ["imagePullSecrets"]);
        assert_eq!(written_by(&json!({"metadata": {"name": "default"}}), &is_person), Value::Null);
    }

    #[test]
    fn a_value_that_an_author_has_replaced_is_not_missing() {
        let old = by("kubectl-create", json!({"data": {"replaced": "1", "removed": "1"}}));
        let new = json!({"data": {"replaced": "2"}});

        assert_eq!(missing(&old, &by("kubectl-edit", new.clone()), &is_person), ["data.removed"]);
        assert_eq!(missing(&old, &by("kubelet", new), &is_person), ["data.removed", "data.replaced"]);
    }
}
