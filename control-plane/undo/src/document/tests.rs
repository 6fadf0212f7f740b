//! Compares parsed values with what a real API server served, and checks how changes are shown.

use super::*;
use crate::samples::{parsed, stored};
use serde_json::json;

const SAMPLES: [&str; 11] =
    ["deployment", "node", "role", "job", "lease", "token", "balancer", "claim", "volume", "crd", "widget"];

fn shown(old: &Value, new: &Value, hide_values: bool) -> Vec<String> {
    let changes = diff(old, new, hide_values);
    changes.iter().map(|change| change.to_string().split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

#[test]
fn a_stored_object_parses_to_what_the_api_server_serves() {
    for sample in SAMPLES {
        let mut served: Value = serde_json::from_slice(&stored(&format!("{sample}-served"))).unwrap();
        remove(&mut served["metadata"], "resourceVersion");
        if sample == "claim" {
            // The API server applies this default when it reads the claim.
            remove(&mut served["status"], "phase");
        }

        assert_eq!(parsed(sample), served, "{sample}");
    }
}

#[test]
fn content_is_the_same_in_every_format() {
    for sample in SAMPLES {
        assert_eq!(content(parsed(sample)), content(parsed(&format!("{sample}-json"))), "{sample}");
    }
}

#[test]
fn content_omits_what_controllers_maintain() {
    let deployment = parsed("deployment");
    let metadata = json!({"labels": {"app": "web"}, "annotations": {"team": "shop"}});
    let expected = json!({"metadata": metadata, "spec": deployment["spec"]});
    assert_eq!(content(deployment), expected);
}

#[test]
fn unknown_kinds_and_fields_appear_by_number() {
    let plain = b"k8s\0\x0a\x07\x0a\x02v9\x12\x01X\x12\x0d\x0a\x03\x0a\x01a\x10\x00\x10\x07\x1a\x02b\xff";
    let expected = json!({"apiVersion": "v9", "kind": "X", "metadata": {"name": "a"}, "#2": [0, 7], "#3": [r"b\xff"]});
    assert_eq!(parse(plain).unwrap(), expected);
}

#[test]
fn tagged_cbor_bytes_become_base64() {
    assert_eq!(cbor::decode(b"\x83\x41a\x61a\xd6\x41a"), Some(json!(["a", "a", "YQ=="])));
}

#[test]
fn a_truncated_value_is_an_error() {
    for sample in ["token", "token-json", "widget"] {
        let plain = stored(sample);
        // A protobuf envelope ends with two empty fields.
        for length in 0..plain.len() - 4 {
            assert!(parse(&plain[..length]).is_err(), "{sample} {length}");
        }
    }
}

#[test]
fn only_the_manager_that_made_a_change_is_named() {
    assert_eq!(managers(&parsed("deployment"), &parsed("deployment-edited")), ["kubectl-set"]);
    assert_eq!(managers(&parsed("deployment-edited"), &parsed("deployment-3")), ["kubectl"]);
    assert_eq!(managers(&parsed("deployment-3"), &parsed("deployment-4")), ["kubectl"]);
    assert_eq!(managers(&Value::Null, &parsed("crd")), ["kubectl-create"]);
    assert!(managers(&parsed("widget"), &parsed("widget-terminating")).is_empty());
}

#[test]
fn a_diff_shows_only_what_changed() {
    for (old, new, expected) in [
        (json!([{"name": "a", "n": 1}]), json!([{"name": "a", "n": 2}]), "x[a].n: - 1 + 2"),
        (json!([{"name": "b"}]), json!([{"name": "a"}, {"name": "b"}]), r#"x[a].name: + "a""#),
        (json!([{"name": "a"}, {"name": "a", "n": 1}]), json!([{"name": "a"}, {"name": "a"}]), "x[1].n: - 1"),
        (
            json!([{"name": "a"}, {"name": "b"}]),
            json!([{"name": "b"}, {"name": "a"}]),
            r#"x[*].name: - ["a","b"] + ["b","a"]"#,
        ),
        (json!([1, 2, 3]), json!([1, 3]), "x[1]: - 2"),
        (json!({}), json!({"a.b": {}}), r#"x["a.b"]: + {}"#),
        (json!("a\nb\nc\nd\n"), json!("b\nc\n\x1b[2J\n"), r"x: - a - d + \u{1b}[2J"),
    ] {
        assert_eq!(shown(&json!({"x": old}), &json!({"x": new}), false), [expected]);
    }
}

#[test]
fn a_secrets_diff_shows_only_its_keys_labels_owners_and_type() {
    let old = json!({"data": {"type": "old"}});
    let metadata = json!({"annotations": {"a": "b"}, "labels": {"c": "d"}, "ownerReferences": [{"uid": "f"}]});
    let new = json!({"data": {"type": "new"}, "metadata": metadata, "type": "e"});

    let expected = [
        "data.type: - (hidden) + (hidden)",
        "metadata.annotations.a: + (hidden)",
        r#"metadata.labels.c: + "d""#,
        r#"metadata.ownerReferences: + [{"uid":"f"}]"#,
        r#"type: + "e""#,
    ];
    assert_eq!(shown(&old, &new, true), expected);
}

#[test]
fn other_content_leaves_the_rest_of_an_object_alone() {
    let live = parsed("deployment-4");
    let past = content(parsed("deployment"));

    let updated = with_content(live.clone(), past.clone());

    assert_eq!(content(updated.clone()), past);
    assert_eq!(updated["metadata"], live["metadata"]);
    assert_eq!(updated["status"], live["status"]);
}

#[test]
fn reverted_fields_return_to_their_managers_and_others_keep_theirs() {
    let object = |entries: &[(&str, Value)]| {
        let entries = entries.iter().map(|(manager, set)| json!({"manager": manager, "fieldsV1": {"f:data": set}}));
        json!({"metadata": {"managedFields": entries.collect::<Value>()}})
    };
    let past = object(&[("pipeline", json!({"f:a": {}, "f:b": {}, "f:c": {}})), ("gone", json!({"f:d": {}}))]);
    let bystander = ("bystander", json!({"f:c": {}}));
    let reverted =
        object(&[("pipeline", json!({"f:b": {}})), bystander.clone(), ("undo", json!({"f:a": {}, "f:d": {}}))]);

    let entries = hand_back(&reverted, "undo", &past).unwrap();

    let expected = object(&[("pipeline", json!({"f:a": {}, "f:b": {}})), bystander, ("gone", json!({"f:d": {}}))]);
    assert_eq!(Value::from(entries), expected["metadata"]["managedFields"]);
    assert_eq!(hand_back(&expected, "undo", &past), None);
}
