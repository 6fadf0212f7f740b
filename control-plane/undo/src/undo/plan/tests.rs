//! Tests of the cases that are hard to set up on a real control plane. Each object's UID is its key.

use super::*;
use crate::Keyring;
use crate::object::ClaimTemplates;
use crate::timeline::Timeline;
use crate::timeline::fixture::name;
use crate::timeline::graph::Graph;
use serde_json::{Value, json};

const CLAIM: &str = "persistentvolumeclaims/shop/data-db-0";
const VOLUME: &str = "persistentvolumes/disk";
const CRD: &str = "apiextensions.k8s.io/customresourcedefinitions/apps.example.com";

/// Returns a world with the target and what belongs to it.
fn select(mut all: BTreeMap<Name, Object>, target: Name) -> World {
    let keyring = Keyring::default();
    let mut timeline = Timeline::new(&keyring, 1).unwrap();
    for object in all.values() {
        let owners: Value = object.owners.iter().map(|uid| json!({"uid": uid})).collect();
        let spec = json!({"volumeName": "disk", "volumeClaimTemplates": [{"metadata": {"name": "data"}}]});
        timeline.write(&object.uid, json!({"metadata": {"ownerReferences": owners}, "spec": spec}));
    }

    let selected = Graph::new(&timeline).closure(&target, i64::MAX).unwrap();
    let owners = all.iter().map(|(name, object)| (object.uid.clone(), name.clone())).collect();
    all.retain(|name, _| selected.contains_key(name));
    World { targets: [target].into(), past: all, owners, ..World::default() }
}

fn object(key: &str, owners: &[&str]) -> (Name, Object) {
    let details = match key {
        CLAIM => Details::BoundClaim { volume: name(VOLUME) },
        VOLUME => volume(CLAIM, false),
        CRD => Details::Crd { kind: String::new(), stored_versions: vec!["v1".into()] },
        _ if key.starts_with("statefulsets/") => Details::StatefulSet(ClaimTemplates {
            names: vec!["data".into()],
            ordinals: 0..1,
            ..ClaimTemplates::default()
        }),
        _ => Details::None,
    };
    let owners = owners.iter().map(ToString::to_string).collect();
    (name(key), Object { uid: key.into(), api_version: "example.com/v1".into(), owners, details, ..Object::default() })
}

fn volume(claim: &str, is_retained: bool) -> Details {
    Details::Volume { claim: Some((name(claim), claim.into())), is_retained, disk: Some(("csi".into(), "1".into())) }
}

/// Returns a world in which everything but the CRD has been deleted, and the volume's disk exists.
fn shop(target: &str) -> World {
    let all = [
        object(CRD, &[]),
        object("namespaces/shop", &[]),
        object("serviceaccounts/shop/default", &[]),
        object("example.com/apps/shop/web", &[]),
        object("deployments/shop/web", &["example.com/apps/shop/web"]),
        object("replicasets/shop/web", &["deployments/shop/web"]),
        object("pods/shop/web", &["replicasets/shop/web"]),
        object("configmaps/shop/of-pod", &["pods/shop/web"]),
        object("configmaps/other/unrelated", &[]),
        object(CLAIM, &[]),
        object(VOLUME, &[]),
    ];
    World { live: [object(CRD, &[])].into(), disks: [(name(VOLUME), true)].into(), ..select(all.into(), name(target)) }
}

fn refused(world: &World) -> Vec<String> {
    let verdicts = plan(world).verdicts.into_iter();
    verdicts.filter(|(_, verdict)| matches!(verdict, Verdict::Refuse(_))).map(|(name, _)| name.resource).collect()
}

#[test]
fn dependents_are_written_with_their_owner_and_after_their_configuration() {
    let plan = plan(&shop("namespaces/shop"));
    let groups: Vec<Vec<&str>> =
        plan.steps.iter().map(|step| step.names().iter().map(|name| name.resource.as_str()).collect()).collect();
    let expected = [
        vec!["namespaces", "serviceaccounts"],
        vec!["persistentvolumeclaims", "persistentvolumes"],
        vec!["apps.example.com", "deployments", "replicasets"],
    ];
    assert_eq!(groups, expected);
    assert!(plan.resets_garbage_collector);
}

#[test]
fn objects_that_own_each_other_are_written_together() {
    let all = [object("clusterroles/a", &["clusterroles/b"]), object("clusterroles/b", &["clusterroles/a"])];
    assert_eq!(
        plan(&select(all.into(), name("clusterroles/b"))).steps,
        [Step::Write(["clusterroles/a", "clusterroles/b"].map(name).into())]
    );
}

#[test]
fn an_object_needs_its_namespace_and_an_owner() {
    let mut world = shop("deployments/shop/web");
    for needed in ["namespaces/shop", "example.com/apps/shop/web"] {
        assert_eq!(refused(&world), ["deployments", "replicasets"]);
        world.live.extend([object(needed, &[])]);
    }
    assert!(refused(&world).is_empty() && plan(&world).resets_garbage_collector);
}

#[test]
fn a_version_that_the_crd_dropped_is_refused_with_its_dependents() {
    let mut world = shop("namespaces/shop");
    world.live.get_mut(&name(CRD)).unwrap().details =
        Details::Crd { kind: String::new(), stored_versions: vec!["v2".into()] };
    assert_eq!(refused(&world), ["apps.example.com", "deployments", "replicasets"]);
}

#[test]
fn a_claim_is_rebound_only_to_its_own_retained_volume() {
    let other = "persistentvolumeclaims/shop/other";
    for (details, refusals) in [(volume(CLAIM, true), 0), (volume(CLAIM, false), 1), (volume(other, true), 1)] {
        let mut world = shop("namespaces/shop");
        world.live.insert(name(VOLUME), Object { details, ..object(VOLUME, &[]).1 });
        assert_eq!(refused(&world), ["persistentvolumeclaims"][..refusals]);
    }
}

#[test]
fn a_volume_needs_a_disk_that_exists_and_is_unused() {
    let mut reused = shop("namespaces/shop");
    reused.live.insert(name("persistentvolumes/imported"), object(VOLUME, &[]).1);
    let gone = World { disks: [(name(VOLUME), false)].into(), ..shop("namespaces/shop") };
    for (mut world, is_gone) in [(reused, false), (gone, true)] {
        assert_eq!(refused(&world), ["persistentvolumeclaims", "persistentvolumes"]);

        world.options.empty_volumes = true;
        assert_eq!(plan(&world).verdicts[&name(CLAIM)] == Verdict::RestoreUnbound, is_gone);
        assert!(!plan(&world).verdicts[&name(VOLUME)].is_write());
    }
}

#[test]
fn a_volume_is_not_restored_if_that_would_delete_its_disk() {
    assert_eq!(refused(&shop(VOLUME)), ["persistentvolumes"]);
    let mut rebound = shop("namespaces/shop");
    let details = Details::BoundClaim { volume: name("persistentvolumes/empty") };
    rebound.live.insert(name(CLAIM), Object { details, ..object(CLAIM, &[]).1 });
    assert!(!plan(&rebound).verdicts[&name(VOLUME)].is_write());
}

#[test]
fn a_stateful_set_does_not_start_without_its_claim() {
    let mut world = World { disks: BTreeMap::new(), ..shop("namespaces/shop") };
    world.past.extend([object("statefulsets/shop/db", &[]), object("statefulsets/shop/b", &[])]);
    assert_eq!(refused(&world), ["persistentvolumeclaims", "persistentvolumes", "statefulsets"]);
}

#[test]
fn the_collector_is_reset_for_every_object_that_may_have_been_an_owner() {
    let resets = |key: &str, has_pod: bool, is_just_before_deletion| {
        let mut all = BTreeMap::from([object(key, &[])]);
        if has_pod {
            all.extend([object("pods/shop/web", &[key])]);
        }
        let live = [object("namespaces/shop", &[])].into();
        plan(&World { is_just_before_deletion, live, ..select(all, name(key)) }).resets_garbage_collector
    };

    assert!(resets("configmaps/shop/web", true, true));
    assert!(resets("configmaps/shop/web", false, false));
    assert!(resets("replicasets/shop/web", false, true));
    assert!(!resets("configmaps/shop/web", false, true));
    assert!(!resets("clusterrolebindings/collector", false, false));
}

#[test]
fn a_dependent_is_uncollected_until_it_terminates() {
    let mut world = shop("namespaces/shop");
    world.live.extend([object("pods/shop/web", &["replicasets/shop/web"])]);
    assert_eq!(plan(&world).uncollected_dependents, 1);

    world.live.get_mut(&name("pods/shop/web")).unwrap().is_terminating = true;
    assert_eq!(plan(&world).uncollected_dependents, 0);
}

#[test]
fn a_stateful_set_is_written_after_its_own_claims_and_without_others() {
    let owner = "configmaps/shop/release";
    let set = "statefulsets/shop/db";
    let mut all = BTreeMap::from([object(owner, &[]), object(set, &[owner]), object(CLAIM, &[]), object(VOLUME, &[])]);
    for other in ["shop/data-other-db-0", "shop/data-db-copy", "other/data-db-0"] {
        all.extend([object(&format!("{CLAIMS}/{other}"), &[])]);
    }

    let mut world = select(all, name(owner));
    world.live.extend([object("namespaces/shop", &[])]);
    world.disks.insert(name(VOLUME), true);
    let order: Vec<Name> = plan(&world).steps.iter().flat_map(Step::names).cloned().collect();
    assert_eq!(order, [owner, CLAIM, VOLUME, set].map(name));
}

#[test]
fn a_disk_is_at_risk_once_any_level_of_its_claims_owners_is_going() {
    let app = "example.com/apps/shop/db";
    let set = "statefulsets/shop/db";
    let all = BTreeMap::from([
        object(CRD, &[]),
        object(app, &[]),
        object(set, &[app]),
        object(CLAIM, &[set]),
        object(VOLUME, &[]),
    ]);
    let intact = || World { live: all.clone(), ..select(all.clone(), name(CRD)) };
    assert_eq!(risks::of_selection(&intact()), []);

    for key in [CRD, app, set, CLAIM, VOLUME] {
        let mut world = intact();
        world.live.get_mut(&name(key)).unwrap().is_terminating = true;
        assert_eq!(risks::of_selection(&world).len(), 1, "{key}");

        world.live.get_mut(&name(VOLUME)).unwrap().details = volume(CLAIM, true);
        assert_eq!(risks::of_selection(&world), [], "{key}");
    }
}

fn terminating(key: &str) -> (Name, Object) {
    (name(key), Object { is_terminating: true, ..object(key, &[]).1 })
}

#[test]
fn an_operator_returns_only_if_its_marked_objects_are_rescued() {
    let app = "example.com/apps/shop/web";
    let mut world = shop(app);
    world.live.extend([object("namespaces/shop", &[]), terminating(app)]);
    world.marked.insert(name(app));
    assert_eq!(plan(&world).verdicts[&name(app)], Verdict::Rescue);

    world.marked.insert(name("example.com/apps/other/db"));
    for (group, namespace, refusals) in
        [("example.org", None, 0), ("example.com", Some("shop"), 0), ("example.com", None, 2), ("*", None, 2)]
    {
        let permission = UpdatePermission { api_group: group.into(), namespace: namespace.map(Into::into) };
        world.permissions.insert(name("deployments/shop/web"), [permission].into());
        assert_eq!(refused(&world), ["deployments", "replicasets"][..refusals], "{group} {namespace:?}");
    }
}

#[test]
fn nothing_is_rescued_from_a_terminating_namespace_or_from_a_provisioner() {
    let mut world = shop(CLAIM);
    world.live.extend([object("namespaces/shop", &[]), terminating(CLAIM), terminating(VOLUME)]);
    assert_eq!(plan(&world).names(&Verdict::Rescue).count(), 2);

    world.live.extend([terminating("namespaces/shop")]);
    assert_eq!(plan(&world).names(&Verdict::Rescue).count(), 0);

    world.live.extend([object("namespaces/shop", &[])]);
    world.live.remove(&name(CLAIM));
    assert_eq!(refused(&world), ["persistentvolumeclaims", "persistentvolumes"]);
}

#[test]
fn replacing_spares_namespaces_and_claims_in_use() {
    let mut world = shop("namespaces/shop");
    for key in ["namespaces/shop", CLAIM] {
        world.live.insert(name(key), Object { uid: "newer".into(), revision: 9, ..Object::default() });
    }
    assert_eq!(plan(&world).names(&Verdict::Replace).count(), 0);

    world.options.replace = true;
    assert!(refused(&world).is_empty());
    assert!(plan(&world).names(&Verdict::Replace).eq([&name(CLAIM)]));

    world.claim_users.insert(name(CLAIM), "in use".into());
    assert_eq!(refused(&world), ["persistentvolumeclaims", "persistentvolumes"]);
}

#[test]
fn an_endpoint_slice_without_an_owner_is_restored_only_if_it_is_a_users() {
    for (manager, is_restored) in [("endpointslice-controller.k8s.io", false), ("staff", true)] {
        let (slice, mut past) = object("endpointslices/shop/web-1", &[]);
        past.labels.insert("endpointslice.kubernetes.io/managed-by".into(), manager.into());
        let mut world = shop("namespaces/shop");
        world.past.insert(slice.clone(), past);

        let verdicts = plan(&world).verdicts;

        assert_eq!(verdicts[&slice] == Verdict::Restore, is_restored, "{manager}: {:?}", verdicts[&slice]);
    }
}

#[test]
fn a_target_group_binding_is_left_to_its_controller_only_if_it_has_its_label() {
    for (label, is_skipped) in [("service.k8s.aws/stack-name", true), ("app", false)] {
        let (binding, mut past) = object("elbv2.k8s.aws/targetgroupbindings/shop/k8s-web", &[]);
        past.labels.insert(label.into(), "web".into());
        let mut world = shop("namespaces/shop");
        world.past.insert(binding.clone(), past);

        let verdict = &plan(&world).verdicts[&binding];

        assert_eq!(matches!(verdict, Verdict::Skip(_)), is_skipped, "{label}: {verdict:?}");
    }
}

#[test]
fn a_restored_service_warns_of_a_new_address_only_if_it_had_a_load_balancer() {
    for (finalizers, expected) in [(vec!["service.k8s.aws/resources".into()], true), (Vec::new(), false)] {
        let (name, service) = object("services/specs/shop/web", &[]);
        let mut world = shop("namespaces/shop");
        world.past.insert(name, Object { finalizers, ..service });

        let warnings = warnings(&world, &plan(&world));

        assert_eq!(warnings.iter().any(|text| text.contains("its address will change")), expected, "{warnings:?}");
    }
}
