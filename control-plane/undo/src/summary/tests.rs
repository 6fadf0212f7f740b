//! Which changes form a burst, and what the summary prints for it.

use super::*;
use crate::timeline::fixture::{by, owned_by};
use serde_json::json;

fn summarize(before: impl Fn(&mut Timeline<'_>), changes: impl Fn(&mut Timeline<'_>)) -> Vec<Item> {
    let keyring = Keyring::default();
    let timeline = Timeline::with_changes(&keyring, before, changes);

    let (filter, commands) = (Filter::default(), Commands::default());
    bursts(&timeline, &Query { filter: &filter, since: None, only_deletions: false, commands: &commands }).unwrap()
}

fn commands(items: &[Item]) -> Vec<(usize, &str, &str)> {
    items.iter().map(|item| (item.objects.len(), item.event, item.command.as_str())).collect()
}

#[test]
fn a_slow_cascade_is_one_burst_and_churn_is_none() {
    let before = |timeline: &mut Timeline<'_>| {
        timeline.write("deployments/shop/web", json!({}));
        timeline.write("replicasets/shop/web", owned_by("deployments/shop/web"));
        timeline.write("secrets/shop/login", json!({}));
        timeline.write("configmaps/shop/state", by("operator", json!({})));
    };

    let items = summarize(before, |timeline| {
        timeline.remove("deployments/shop/web");
        for turn in 0..20 {
            timeline.write("configmaps/shop/state", by("operator", json!({"data": {"turn": turn.to_string()}})));
        }
        timeline.remove("replicasets/shop/web");
        timeline.write("secrets/shop/login", json!({"data": {"password": "bmV3"}}));
    });

    let expected = [
        (2, "deleted", "control-plane undo -n shop --revisions 6..6"),
        (1, "changed", "control-plane undo secrets/login -n shop --revisions 28..28 --revert"),
    ];
    assert_eq!(commands(&items), expected);
}

#[test]
fn a_mixed_burst_has_one_command_and_leads_with_its_namespace() {
    let before = |timeline: &mut Timeline<'_>| {
        for key in ["namespaces/old", "secrets/shop/login", "configmaps/shop/settings"] {
            timeline.write(key, json!({}));
        }
    };

    let items = summarize(before, |timeline| {
        timeline.write("networkpolicies/shop/deny-all", json!({}));
        timeline.write("configmaps/shop/settings", json!({"data": {"mode": "staging"}}));
        timeline.remove("secrets/shop/login");
        timeline.remove("namespaces/old");
    });

    let expected = "\
1970-01-01T00:00:05Z  2 objects deleted in old, shop
  namespaces/old, secrets/login -n shop
1970-01-01T00:00:05Z  1 object changed in shop
  configmaps/settings -n shop
1970-01-01T00:00:05Z  1 object created in shop
  networkpolicies/deny-all -n shop
  undo: `control-plane undo --revisions 5..8 --revert --delete-created`
";
    assert_eq!(describe(&items), expected);
}

#[test]
fn damage_is_shown_with_the_edit_that_caused_it() {
    let (service, endpoints) = ("services/specs/shop/database", "services/endpoints/shop/database");
    let before = |timeline: &mut Timeline<'_>| {
        timeline.write(service, json!({}));
        timeline.write(endpoints, by("kubectl", json!({"subsets": [1]})));
    };

    let items = summarize(before, |timeline| {
        timeline.write(service, by("kubectl", json!({"spec": {"selector": {"team": "shop"}}})));
        (0..20).for_each(|_| timeline.write("pods/shop/churn", owned_by("replicasets/shop/web")));
        timeline.write(endpoints, by("kube-controller-manager", json!({"subsets": [2]})));
    });

    let command = "control-plane undo services/database -n shop --revisions 4..4 --revert";
    assert_eq!(commands(&items), [(2, "changed", command)]);
}

#[test]
fn the_command_for_a_recreated_crd_reverts_its_schema() {
    let crd = "apiextensions.k8s.io/customresourcedefinitions/widgets.example.com";

    let items = summarize(
        |timeline| timeline.write(crd, json!({})),
        |timeline| {
            timeline.remove(crd);
            timeline.write(crd, json!({"metadata": {"uid": "newer"}}));
        },
    );

    assert!(items[0].command.ends_with("--revisions 3..3 --revert --replace"), "{items:?}");
}

#[test]
fn the_most_dangerous_deletion_is_shown_first() {
    let roles = ["a", "b", "c", "cluster-admin"].map(|name| format!("clusterroles/{name}"));

    let items = summarize(
        |timeline| roles.iter().for_each(|key| timeline.write(key, json!({}))),
        |timeline| roles.iter().for_each(|key| timeline.remove(key)),
    );

    assert!(describe(&items).contains("\n  clusterroles/cluster-admin, clusterroles/a,"), "{}", describe(&items));
}

#[test]
fn edits_of_nodes_are_shown_with_their_kind() {
    let nodes = ["minions/a", "minions/b"];
    let labelled = json!({"metadata": {"labels": {"pool": "gpu"}}});

    let items = summarize(
        |timeline| nodes.into_iter().for_each(|key| timeline.write(key, by("kubelet", labelled.clone()))),
        |timeline| nodes.into_iter().for_each(|key| timeline.write(key, json!({}))),
    );

    assert_eq!(commands(&items), [(2, "changed", "control-plane undo nodes --revisions 4..5 --revert")]);
}

#[test]
fn a_node_that_is_back_is_never_offered_for_removal() {
    let labelled = json!({"metadata": {"labels": {"pool": "gpu"}}});
    let newer = || json!({"metadata": {"uid": "newer"}});

    for (old, new) in [(labelled.clone(), newer()), (by("kubectl", labelled), by("kubectl", newer()))] {
        let items = summarize(
            |timeline| timeline.write("minions/a", old.clone()),
            |timeline| {
                timeline.remove("minions/a");
                timeline.write("minions/a", new.clone());
            },
        );

        assert_eq!(items[0].event, "deleted", "{old}");
        assert!(items.iter().all(|item| !item.command.contains("--delete-created")), "{items:?}");
    }
}

#[test]
fn the_rules_that_an_aggregation_overwrites_belong_to_the_edit_that_added_it() {
    let role = "clusterroles/editor";

    let items = summarize(
        |timeline| timeline.write(role, by("kubectl", json!({"rules": [1]}))),
        |timeline| {
            timeline.write(role, by("kubectl", json!({"rules": [1], "aggregationRule": {"any": 1}})));
            let aggregated = json!({"rules": [2], "aggregationRule": {"any": 1}});
            timeline.write(role, by("clusterrole-aggregation-controller", aggregated));
        },
    );

    assert_eq!(commands(&items), [(1, "changed", "control-plane undo clusterroles/editor --revisions 3..3 --revert")]);
}
