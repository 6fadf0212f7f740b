//! Which changes are taken for a person's.

use super::*;
use crate::Keyring;
use crate::backups::Event;
use crate::timeline::Timeline;
use crate::timeline::fixture::{by, name, owned_by};
use serde_json::{Value, json};

const DOUBTFUL: Cause = Cause::Doubtful("a controller may have changed it");

/// Returns the revision of the request behind each change of an object, or else its cause.
fn causes(
    key: &str,
    before: impl Fn(&mut Timeline<'_>),
    changes: impl Fn(&mut Timeline<'_>),
) -> Vec<Result<i64, Cause>> {
    let keyring = Keyring::default();
    let timeline = Timeline::with_changes(&keyring, before, changes);

    let mut causes = Vec::new();
    let mut collect = |change: Change<'_>| match change.cause {
        _ if *change.name != name(key) => {}
        Cause::Request(root) => causes.push(Ok(root.revision)),
        other => causes.push(Err(other)),
    };
    for_each(&Graph::new(&timeline), &mut collect).unwrap();
    causes
}

fn with_data(manager: &str, value: usize) -> Value {
    by(manager, json!({"data": {manager: value.to_string()}}))
}

#[test]
fn an_edit_is_judged_by_its_manager_and_its_object() {
    for (key, manager, expected) in [
        ("configmaps/shop/a", "kubectl-edit", Ok(3)),
        ("configmaps/shop/a", "kube-controller-manager", Err(Cause::System)),
        ("configmaps/kube-system/coredns", "control-plane-addons", Err(Cause::Routine)),
        ("configmaps/kube-system/node-controller", "unknown", Err(Cause::Routine)),
        ("configmaps/control-plane-verify-00/a", "unknown", Err(Cause::Routine)),
        ("secrets/shop/sh.helm.release.v1.web.v1", "helm", Err(Cause::Routine)),
        ("elbv2.k8s.aws/targetgroupbindings/shop/k8s-shop-web-00", "controller", Err(Cause::Routine)),
        ("elbv2.k8s.aws/targetgroupbindings/shop/web", "kubectl-edit", Ok(3)),
        ("persistentvolumes/disk", "kubectl-patch", Err(DOUBTFUL)),
    ] {
        let found = causes(key, |all| all.write(key, json!({})), |all| all.write(key, with_data(manager, 1)));

        assert_eq!(found, [expected], "{key} {manager}");
    }
}

#[test]
fn a_program_labels_a_node_routinely_only_while_it_is_new() {
    let (new, old) = ("1970-01-01T00:00:01Z", "1969-12-31T00:00:00Z");
    let label = json!({"metadata": {"labels": {"a": "b"}}});
    let cordon = json!({"metadata": {}, "spec": {"unschedulable": true}});

    for (created, manager, edit, expected) in [
        (new, "nfd-master", &label, Cause::Routine),
        (old, "nfd-master", &label, DOUBTFUL),
        (new, "kubectl-label", &label, DOUBTFUL),
        (new, "k9s", &cordon, DOUBTFUL),
    ] {
        let dated = |mut node: Value| {
            node["metadata"]["creationTimestamp"] = created.into();
            node
        };
        let (before, after) = (dated(json!({})), dated(by(manager, edit.clone())));

        let key = "minions/a";
        let found = causes(key, |all| all.write(key, before.clone()), |all| all.write(key, after.clone()));

        assert_eq!(found, [Err(expected)], "{created} {manager}");
    }
}

#[test]
fn only_its_controller_edits_an_owned_object_routinely() {
    let key = "secrets/shop/generated";
    let version = |value: usize, person: Option<&str>| {
        let mut object = owned_by("operator");
        object["data"] = json!({"a": value.to_string(), "b": person});
        let mut object = by("operator", object);
        if let Some(person) = person {
            object["metadata"]["managedFields"].as_array_mut().unwrap().push(json!({"manager": person}));
            object["metadata"]["managedFields"][0]["fieldsV1"]["f:data"] = json!({"f:a": {}});
        }
        object
    };

    let found = causes(
        key,
        |all| all.write(key, version(1, None)),
        |all| {
            all.write(key, version(2, None));
            all.write(key, version(2, Some("kubectl-edit")));
        },
    );

    assert_eq!(found, [Err(Cause::Routine), Err(DOUBTFUL)]);
}

#[test]
fn a_program_does_not_hide_a_persons_edit_of_the_same_object() {
    let key = "configmaps/shop/a";

    let found = causes(
        key,
        |all| all.write(key, json!({})),
        |all| {
            (0..11).for_each(|turn| all.write(key, with_data("program", turn)));
            all.write(key, with_data("kubectl-edit", 1));
        },
    );

    assert_eq!(found[..11], [Err(Cause::Program); 11]);
    assert_eq!(found[11], Ok(14));
}

#[test]
fn a_removal_is_kubernetes_own_only_where_it_maintains_the_field() {
    let taint = |key: &str| json!({"spec": {"taints": [{"key": key}]}});
    let without_taints = json!({"spec": {"taints": []}});
    let labelled = || json!({"metadata": {"labels": {"a": "b"}}});

    for (key, before, after, expected) in [
        ("services/endpoints/shop/a", by("kube-controller-manager", json!({"subsets": [1]})), json!({}), Cause::System),
        ("csinodes/a", by("kubelet", json!({"spec": {"drivers": [1]}})), json!({"spec": {}}), Cause::System),
        ("services/endpoints/shop/a", by("kube-controller-manager", labelled()), json!({}), Cause::System),
        ("minions/a", taint("dedicated"), without_taints, DOUBTFUL),
        ("minions/a", by("kubelet", taint("dedicated")), json!({"spec": {}}), DOUBTFUL),
        ("minions/a", by("kubelet", json!({"metadata": {"labels": {"a": "b"}}})), json!({}), DOUBTFUL),
    ] {
        let found = causes(key, |all| all.write(key, before.clone()), |all| all.write(key, after.clone()));

        assert_eq!(found, [Err(expected)], "{before}");
    }
}

#[test]
fn the_removal_of_a_taint_that_follows_a_condition_is_no_edit() {
    for taint in ["node.kubernetes.io/not-ready", "ebs.csi.aws.com/agent-not-ready"] {
        let node = |taints: Value| json!({"kind": "Node", "spec": {"taints": taints}});

        let key = "minions/a";
        let found =
            causes(key, |all| all.write(key, node(json!([{"key": taint}]))), |all| all.write(key, node(json!([]))));

        assert_eq!(found, [], "{taint}");
    }
}

#[test]
fn a_write_is_routine_only_if_it_lost_nothing_that_a_person_wrote() {
    let mode = |manager, mode: &str| by(manager, json!({"data": {"mode": mode}}));

    for (first, second, expected) in [
        ("kubectl-create", "kube-controller-manager", Cause::Damage),
        ("helm", "control-plane-addons", Cause::Damage),
        ("control-plane", "control-plane-addons", Cause::Routine),
        ("kubelet", "kube-controller-manager", Cause::System),
    ] {
        let key = "configmaps/shop/a";
        let found = causes(key, |all| all.write(key, mode(first, "old")), |all| all.write(key, mode(second, "new")));

        assert_eq!(found, [Err(expected)], "{first}, and then {second}");
    }
}

#[test]
fn every_write_of_kubernetes_to_endpoints_that_it_took_over_is_damage() {
    let key = "services/endpoints/shop/database";
    let addresses = |manager, address: u8| by(manager, json!({"subsets": [address]}));

    let found = causes(
        key,
        |all| all.write(key, addresses("kubectl-create", 1)),
        |all| (2..4).for_each(|address| all.write(key, addresses("kube-controller-manager", address))),
    );

    assert_eq!(found, [Err(Cause::Damage); 2]);
}

#[test]
fn a_creation_is_judged_by_its_manager_and_its_owner() {
    let provisioned = json!({"metadata": {"annotations": {"pv.kubernetes.io/provisioned-by": "ebs"}}});

    for (key, object, expected) in [
        ("cronjobs/shop/reset", with_data("kubectl-client-side-apply", 1), Ok(2)),
        ("pods/shop/debug", with_data("kubectl-run", 1), Ok(2)),
        ("pods/shop/web", owned_by("replicasets/shop/web"), Err(Cause::Routine)),
        ("secrets/shop/generated", by("operator", owned_by("widget")), Err(Cause::Routine)),
        ("persistentvolumes/disk", by("csi-provisioner", provisioned), Err(Cause::Routine)),
        ("minions/a", with_data("kubelet", 1), Err(Cause::System)),
        ("serviceaccounts/shop/default", json!({}), Err(Cause::System)),
        ("serviceaccounts/shop/robot", json!({}), Ok(2)),
        ("serviceaccounts/kube-system/job-controller", json!({}), Err(Cause::Routine)),
        ("flowschemas/probes", with_data("api-priority-and-fairness-config-producer-v1", 1), Err(Cause::System)),
    ] {
        assert_eq!(causes(key, |_| {}, |all| all.write(key, object.clone())), [expected], "{key}");
    }
}

#[test]
fn an_object_that_was_deleted_before_the_window_and_restored_in_it_is_doubtful() {
    let key = "secrets/shop/a";
    let old = json!({"metadata": {"creationTimestamp": "1969-12-31T00:00:00Z"}});

    let found = causes(key, |_| {}, |all| all.write(key, old.clone()));

    assert!(matches!(found[..], [Err(Cause::Doubtful(_))]), "{found:?}");
}

#[test]
fn a_restored_object_is_not_new() {
    let key = "secrets/shop/a";

    let found = causes(
        key,
        |all| all.write(key, json!({})),
        |all| {
            all.remove(key);
            all.write(key, json!({}));
        },
    );

    assert_eq!(found, [Ok(3)]);
}

#[test]
fn a_scale_down_is_the_cause_of_a_claims_deletion_unless_the_claim_is_ephemeral() {
    let set = |replicas: u8| {
        by("kubectl", json!({"spec": {"replicas": replicas, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]}}))
    };
    let of_pod = json!({"metadata": {"ownerReferences": [{"kind": "Pod", "name": "db-0", "uid": "pods/shop/db-0"}]}});

    for (claim, expected) in [("data-db-0", Ok(5)), ("db-0-scratch", Err(Cause::Routine))] {
        let key = &format!("persistentvolumeclaims/shop/{claim}");
        let before = |all: &mut Timeline<'_>| {
            all.write("statefulsets/shop/db", set(1));
            all.write("pods/shop/db-0", owned_by("statefulsets/shop/db"));
            all.write(key, of_pod.clone());
        };

        let found = causes(key, before, |all| {
            all.write("statefulsets/shop/db", set(0));
            all.remove("pods/shop/db-0");
            all.remove(key);
        });

        assert_eq!(found, [expected], "{claim}");
    }
}

#[test]
fn a_ready_node_whose_kubelet_is_silent_is_deleted_routinely() {
    let lease = "leases/kube-node-lease/a";
    let before = |all: &mut Timeline<'_>| {
        all.write("minions/a", json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}}));
        all.write(lease, json!({"spec": {"renewTime": "1969-12-31T23:00:00Z"}}));
    };

    let silent = causes("minions/a", before, |all| all.remove("minions/a"));
    let reporting = causes("minions/a", before, |all| {
        all.advance(Event::Put { name: name(lease), is_new: false, stored: &[] });
        all.remove("minions/a");
    });

    assert_eq!(silent, [Err(Cause::Routine)]);
    assert_eq!(reporting, [Ok(5)]);
}

#[test]
fn kubectl_is_a_program_only_after_many_more_edits() {
    let key = "configmaps/shop/a";

    for (manager, count, is_program) in
        [("operator", 11, true), ("kubectl-edit", 11, false), ("kubectl-edit", 51, true)]
    {
        let edit = |all: &mut Timeline<'_>| (1..=count).for_each(|turn| all.write(key, with_data(manager, turn)));

        let found = causes(key, |all| all.write(key, json!({})), edit);

        assert_eq!(found.last() == Some(&Err(Cause::Program)), is_program, "{count} edits by {manager}");
    }
}
