//! What a revert changes, keeps and reports.

use super::*;
use crate::samples::parsed;
use serde_json::json;

fn object(spec: &Value, manager: &str, fields: &Value) -> Value {
    json!({"metadata": {"managedFields": [{"manager": manager, "fieldsV1": {"f:spec": fields}}]}, "spec": spec})
}

fn plain(spec: &Value) -> Value {
    json!({"metadata": {}, "spec": spec})
}

fn revert(before: &Value, after: &Value, live: &Value) -> Merged {
    Inverse::of_edit(plain(before), plain(after)).apply(&plain(live))
}

#[test]
fn only_the_edited_fields_change() {
    let [a, b, c] = ["a", "b", "c"].map(|name| json!({"name": name}));
    let taint = |key: &str| json!({"key": key, "effect": "NoSchedule"});

    for (case, before, after, live, expected) in [
        (
            "another field",
            json!({"x": 1, "y": 1}),
            json!({"x": 2, "y": 1}),
            json!({"x": 2, "y": 3}),
            json!({"x": 1, "y": 3}),
        ),
        ("already reverted", json!({"x": 1}), json!({"x": 2}), json!({"x": 1, "y": 3}), json!({"x": 1, "y": 3})),
        (
            "an added map",
            json!({}),
            json!({"m": {"x": "1"}}),
            json!({"m": {"x": "1", "y": "2"}}),
            json!({"m": {"y": "2"}}),
        ),
        ("an added structure", json!({}), json!({"p": {"x": 1}}), json!({"p": {"x": 1}, "y": 1}), json!({"y": 1})),
        (
            "an emptied map",
            json!({"m": {"x": "1", "y": "2"}}),
            json!({"m": {"y": "2"}}),
            json!({}),
            json!({"m": {"x": "1"}}),
        ),
        (
            "an empty structure",
            json!({"d": {}}),
            json!({"d": {"x": 1}}),
            json!({"d": {"x": 1}, "y": 1}),
            json!({"d": {}, "y": 1}),
        ),
        ("a removed item", json!([a, b]), json!([a]), json!([c, a]), json!([c, a, b])),
        ("an added item", json!([a]), json!([a, b]), json!([a, b, c]), json!([a, c])),
        ("a new order", json!([a, b]), json!([b, a]), json!([b, c, a]), json!([a, c, b])),
        ("a taint", json!([]), json!([taint("x")]), json!([taint("x"), taint("y")]), json!([taint("y")])),
    ] {
        let merged = revert(&before, &after, &live);

        assert_eq!(merged.content["spec"], expected, "{case}");
        assert_eq!(merged.conflicts, [""; 0], "{case}");
    }
}

#[test]
fn a_field_that_was_changed_again_conflicts_and_stays() {
    let item = |value: u8| json!([{"name": "a", "x": value}]);

    for (before, after, live, path) in [
        (json!({"x": 1}), json!({"x": 2}), json!({"x": 3}), "spec.x"),
        (json!({"x": 1}), json!({"x": 2}), json!({}), "spec.x"),
        (json!(["a"]), json!(["b"]), json!(["b", "c"]), "spec"),
        (item(1), item(2), item(3), "spec[a].x"),
        (item(1), item(2), json!([]), "spec[a]"),
        (json!([]), item(2), item(3), "spec[a]"),
        (json!({"p": {"x": 1, "y": 1}}), json!({"p": {"y": 1}}), json!({}), "spec.p"),
    ] {
        let merged = revert(&before, &after, &live);

        assert_eq!(merged.conflicts, [path]);
        assert_eq!(merged.content["spec"], live, "{path}");
    }
}

#[test]
fn a_custom_resources_list_keys_come_from_its_managers() {
    let fields = json!({"k:{\"port\":80}": {"f:to": {}}, "k:{\"port\":443}": {"f:to": {}}});
    let routes = |http: &str, https: &str| {
        object(&json!([{"port": 80, "to": http}, {"port": 443, "to": https}]), "kubectl", &fields)
    };

    let merged = Inverse::of_edit(routes("good", "old"), routes("bad", "old")).apply(&routes("bad", "new"));

    assert_eq!(merged.content["spec"], routes("good", "new")["spec"]);
}

#[test]
fn a_value_from_kubernetes_is_kept_without_a_conflict() {
    let scaled = object(&json!({"image": "bad", "replicas": 8}), "kube-controller-manager", &json!({"f:replicas": {}}));
    let before = plain(&json!({"image": "good", "replicas": 2}));
    let after = plain(&json!({"image": "bad", "replicas": 1}));

    for inverse in [Inverse::of_edit(before.clone(), after), Inverse::to_state(before, &scaled)] {
        let merged = inverse.apply(&scaled);

        assert_eq!(merged.content["spec"], json!({"image": "good", "replicas": 8}));
        assert_eq!(merged.kept, ["spec.replicas"]);
        assert_eq!(merged.conflicts, [""; 0]);
    }
}

#[test]
fn several_edits_of_a_field_are_reverted_once() {
    let [first, second, third] = [1, 2, 3].map(|value| plain(&json!({"x": value})));
    let mut inverse = Inverse::of_edit(second.clone(), third.clone());
    inverse.add_earlier(first.clone(), second);

    assert_eq!(inverse.apply(&third).content, first);
    assert_eq!(inverse.unreverted(&third), ["spec.x"]);
    assert_eq!(inverse.unreverted(&first), [""; 0]);
}

#[test]
fn a_real_deployment_gets_its_image_back_and_keeps_its_scale() {
    let inverse = Inverse::of_edit(parsed("deployment"), parsed("deployment-edited"));

    let merged = inverse.apply(&parsed("deployment-4"));

    assert_eq!(merged.content["spec"]["template"], content(parsed("deployment"))["spec"]["template"]);
    assert_eq!(merged.content["spec"]["replicas"], 4);
}

#[test]
fn a_key_that_was_changed_again_is_a_conflict() {
    let [before, after, live] = ["data", "typo", "other"].map(|name| json!({"mounts": [{"name": name}]}));

    let merged = revert(&before, &after, &live);

    assert_eq!(merged.conflicts, ["spec.mounts"]);
    assert_eq!(merged.content["spec"], live);
}

#[test]
fn items_with_the_same_key_are_matched_by_their_occurrence() {
    let env = |values: [&str; 3]| {
        let variables =
            ["A", "A", "B"].into_iter().zip(values).map(|(name, value)| json!({"name": name, "value": value}));
        json!({"env": variables.collect::<Value>()})
    };

    let merged = revert(&env(["1", "right", "old"]), &env(["1", "wrong", "old"]), &env(["1", "wrong", "new"]));

    assert_eq!(merged.conflicts, [""; 0]);
    assert_eq!(merged.content["spec"], env(["1", "right", "new"]));
}

#[test]
fn a_removed_field_that_was_set_again_keeps_its_new_value() {
    let merged = revert(&json!({"x": 1, "y": 1}), &json!({}), &json!({"x": 2}));

    assert_eq!(merged.content["spec"], json!({"x": 2, "y": 1}));
    assert_eq!(merged.kept, ["spec.x"]);
    assert_eq!(merged.conflicts, [""; 0]);
}

#[test]
fn an_inverse_of_removals_keeps_what_the_edit_added_or_changed() {
    for (before, after, expected) in [
        (json!({"a": 1, "b": 1}), json!({"b": 2, "c": 2}), json!({"a": 1, "b": 2, "c": 2})),
        (json!({"a": {"b": 1}}), json!({}), json!({"a": {"b": 1}})),
        (json!({"l": [{"a": 1, "b": 1}]}), json!({"l": [{"a": 1}]}), json!({"l": [{"a": 1, "b": 1}]})),
        (json!({"l": [{"a": 1, "b": 1}]}), json!({"l": [{"a": 2}]}), json!({"l": [{"a": 2}]})),
        (json!({"l": [1]}), json!({"l": [1, 2]}), json!({"l": [1, 2]})),
    ] {
        let (before, after) = (json!({"spec": before}), json!({"spec": after}));

        let restored = Inverse::of_edit(before, after.clone()).of_removals().apply(&after);

        assert_eq!(restored.content["spec"], expected, "{after}");
    }
}
