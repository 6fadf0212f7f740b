//! Planning decisions for states that are awkward to reach on a real API server.

use super::*;
use crate::api::MANAGER;
use crate::release::{Release, labels};
use jiff::Timestamp;
use serde_json::{Value, json};

fn chart() -> Chart {
    let [name, namespace, repo, version] = ["db", "shop", "oci://example.com", "1.0.0"].map(String::from);
    Chart { name, namespace, repo, version, values: json!({"password": "hunter2"}), skip_crds: false }
}

/// Returns a cluster with one release, whose labels record that an apply started revision 2 with a deadline of Unix
/// time 100.
fn with_release(status: &str, version: &str, now: i64) -> Observed {
    let ours = labels(&chart(), 2, Timestamp::from_second(100).unwrap());
    let pairs = ours.split(',').filter_map(|pair| pair.split_once('='));
    let labels: Value = pairs.chain([("status", status), ("version", version)]).collect();
    let record = Object::new(chart::ADDON, json!({"metadata": {"labels": labels}}));
    let mut observed = Observed { at: Timestamp::from_second(now).unwrap(), ..Observed::default() };
    observed.desired.charts.push(chart());
    observed.releases.insert(chart().id(), Release { record });
    observed
}

fn member(api_version: &str, kind: &str, name: &str) -> Object {
    let metadata = json!({"name": name, "managedFields": [{"manager": MANAGER, "operation": "Apply"}]});
    Object::new("old", json!({"apiVersion": api_version, "kind": kind, "metadata": metadata}))
}

fn actions(observed: &Observed) -> Vec<Value> {
    plan(observed).unwrap().changes.iter().map(|change| json!(change)["action"].take()).collect()
}

#[test]
fn a_pending_release_is_unlocked_only_if_ours_and_overdue() {
    assert_eq!(actions(&with_release("pending-upgrade", "2", 101)), ["unlock", "install"]);
    for (version, now) in [("2", 99), ("3", 101)] {
        assert_eq!(plan(&with_release("pending-upgrade", version, now)).unwrap_err().code, Code::HelmReleaseBusy);
    }
}

#[test]
fn a_failed_or_manually_upgraded_release_is_upgraded() {
    assert!(actions(&with_release("deployed", "2", 0)).is_empty());
    assert_eq!(actions(&with_release("failed", "2", 0)), ["install"]);
    assert_eq!(actions(&with_release("deployed", "3", 0)), ["install"]);
}

#[test]
fn a_foreign_release_is_adopted_only_by_force_and_never_pruned() {
    let mut observed = with_release("deployed", "2", 0);
    observed.releases.get_mut(&chart().id()).unwrap().record.body["metadata"]["labels"] = json!({"version": "2"});
    assert_eq!(plan(&observed).unwrap_err().code, Code::AddonConflict);
    observed.conflicts = Conflicts::Force;
    assert_eq!(actions(&observed), ["install"]);
    observed.desired.charts.clear();
    observed.scope = Scope::PruneData;
    assert!(actions(&observed).is_empty());
}

#[test]
fn user_data_is_deleted_only_on_request() {
    for (member, by_default, on_request) in [
        (member("apps/v1", "Deployment", "a"), "delete", "delete"),
        (member("apps/v1", "StatefulSet", "a"), "keep", "delete"),
        (member("v1", "PersistentVolume", "a"), "keep", "delete"),
        (member("example.com/v1", "Database", "a"), "keep", "delete"),
        (member("v1", "Namespace", "a"), "keep", "delete"),
        (member("v1", "Namespace", "shop"), "keep", "keep"),
        (member("v1", "Namespace", "kube-system"), "reset", "reset"),
    ] {
        let mut observed = Observed { members: vec![member], ..with_release("deployed", "2", 0) };
        assert_eq!(actions(&observed), [by_default], "{:?}", observed.members);
        observed.scope = Scope::PruneData;
        assert_eq!(actions(&observed), [on_request], "{:?}", observed.members);
    }
}

#[test]
fn no_form_of_a_plan_contains_secrets() {
    let secret =
        |value: &str| json!({"kind": "Secret", "data": {"key": value}, "metadata": {"annotations": {"copy": value}}});
    let object = Object::new("secrets", secret("hunter2"));
    let mut observed = with_release("failed", "2", 0);
    observed.live.insert(object.id.clone(), secret("hunter1"));
    observed.dry_runs.insert(object.id.clone(), object.body.clone());
    observed.desired.objects.push(object);
    let plan = plan(&observed).unwrap();
    let text = format!("{plan:?} {} {} {}", json!(plan), plan.changes[0], plan.changes[1]);
    assert!(text.contains(".data.key") && !text.contains("hunter"), "{text}");
}
