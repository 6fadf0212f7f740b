//! Mistakes from the field, each undone by the commands that the output suggests.

use super::cluster::{CONTROLLERS, Cluster, PERSON, crd, deployment, stateful_set};
use super::services::Services;
use serde_json::{Value, json};

pub(super) const UNDO: &str = "control-plane undo";
pub(super) const WEB: &str = "deployments/shop/web";
const DB: &str = "statefulsets/shop/db";
const CLAIM: &str = "persistentvolumeclaims/shop/data-db-0";
pub(super) const LOGIN: &str = "secrets/shop/login";
pub(super) const SETTINGS: &str = "configmaps/shop/settings";
pub(super) const IMAGE: &str = "/spec/containers/0/image";

pub(super) fn shop(more: impl FnOnce(&mut Cluster)) -> Services {
    let mut cluster = Cluster::new();
    cluster.create(PERSON, "namespaces/shop", json!({}));
    cluster.create(PERSON, WEB, deployment("good"));
    cluster.create(PERSON, LOGIN, json!({"data": {"password": "right"}}));
    cluster.create(PERSON, SETTINGS, json!({"data": {"mode": "right"}}));
    more(&mut cluster);

    cluster.new_claims.clear();
    Services::new(cluster)
}

pub(super) fn set(cluster: &mut Cluster, manager: &str, key: &str, pointer: &str, value: impl Into<Value>) {
    cluster.edit(manager, key, |object| *object.pointer_mut(pointer).unwrap() = value.into());
}

pub(super) fn give_owner(cluster: &mut Cluster, key: &str, owner: &str) {
    let owners = json!([cluster.owner_reference(owner)]);
    cluster.edit(PERSON, key, |object| object["metadata"]["ownerReferences"] = owners);
}

pub(super) fn define(cluster: &mut Cluster, kind: &str) -> String {
    let key = format!("apiextensions.k8s.io/customresourcedefinitions/{}s.example.com", kind.to_lowercase());
    cluster.create(PERSON, &key, crd(kind));
    key
}

#[tokio::test(start_paused = true)]
async fn a_reverted_scale_down_restores_the_claims_first() {
    for policy in ["Delete", "Retain"] {
        for selection in ["-n shop", "statefulset/db -n shop"] {
            let shop = shop(|cluster| cluster.create(PERSON, DB, stateful_set(policy)));
            let uid = shop.cluster().uid(CLAIM);
            let window = shop.during(|cluster| set(cluster, PERSON, DB, "/spec/replicas", 0));
            if policy == "Retain" {
                shop.during(|cluster| cluster.delete(CLAIM));
            }

            let outcome = shop.apply(&format!("{UNDO} {selection} --revisions {window} --revert")).await;

            assert!(outcome.is_ok(), "{outcome:#?}");
            assert_eq!(shop.cluster().field(DB, "/spec/replicas"), 2);
            assert_eq!(shop.cluster().uid(CLAIM), uid, "{policy} {selection}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_revert_by_name_skips_the_autoscaler_and_shows_the_values() {
    let shop = shop(|_| {});
    shop.during(|cluster| set(cluster, PERSON, WEB, IMAGE, "bad"));
    shop.during(|cluster| set(cluster, CONTROLLERS, WEB, "/spec/replicas", 8));

    let outcome = shop.apply(&format!("{UNDO} deployment/web -n shop --revert")).await;

    assert!(outcome.text.contains(r#"spec.containers[main].image: "bad" -> "good""#), "{outcome:#?}");
    assert_eq!(shop.cluster().field(WEB, IMAGE), "good");
    assert_eq!(shop.cluster().field(WEB, "/spec/replicas"), 8);
}

#[tokio::test(start_paused = true)]
async fn a_preview_hides_the_values_of_a_secret() {
    let shop = shop(|_| {});
    shop.during(|cluster| set(cluster, PERSON, LOGIN, "/data/password", "wrong"));

    let preview = shop.run(&format!("{UNDO} secret/login -n shop --revert")).await;

    assert!(preview.text.contains("data.password: (hidden) -> (hidden)"), "{preview:#?}");
    assert!(!format!("{preview:?}").contains("right"), "{preview:#?}");
}

#[tokio::test(start_paused = true)]
async fn a_secret_that_was_created_and_filled_in_the_window_is_reverted_only_by_name() {
    let key = "secrets/shop/theirs";
    let shop = shop(|_| {});
    let window = shop.during(|cluster| {
        cluster.create("colleague", key, json!({}));
        cluster.edit("colleague", key, |secret| secret["data"] = json!({"token": "filled"}));
    });

    let of_window = shop.apply(&format!("{UNDO} -n shop --revisions {window} --revert")).await;
    assert_eq!(of_window.action(key), Some("leave out"));
    assert_eq!(shop.cluster().field(key, "/data/token"), "filled");

    shop.apply(&format!("{UNDO} secret/theirs -n shop --revisions {window} --revert")).await;
    assert_eq!(shop.cluster().field(key, "/data"), Value::Null);
}

#[tokio::test(start_paused = true)]
async fn a_removal_spares_namespaces_claims_and_what_would_cascade_to_an_older_object() {
    let [plain, adopter, claim, namespace] =
        ["configmaps/shop/plain", "configmaps/shop/adopter", "persistentvolumeclaims/shop/new", "namespaces/new"];
    let shop = shop(|_| {});
    let window = shop.during(|cluster| {
        for key in [plain, adopter, claim, namespace] {
            cluster.create(PERSON, key, json!({}));
        }
        give_owner(cluster, LOGIN, adopter);
    });

    let outcome = shop.apply(&format!("{UNDO} --revisions {window} --delete-created")).await;

    assert_eq!(outcome.action(plain), Some("remove"));
    assert_eq!(shop.cluster().get(plain), None);
    for key in [adopter, claim, namespace] {
        assert_eq!(outcome.action(key), Some("skip"), "{key}");
    }
    assert!(shop.cluster().get(LOGIN).is_some());
}

#[tokio::test(start_paused = true)]
async fn a_removal_spares_a_newer_object_of_the_same_name() {
    let key = "configmaps/shop/new";
    let shop = shop(|_| {});
    let window = shop.during(|cluster| cluster.create(PERSON, key, json!({})));
    shop.during(|cluster| {
        cluster.delete(key);
        cluster.create("colleague", key, json!({}));
    });

    let outcome = shop.apply(&format!("{UNDO} --revisions {window} --delete-created")).await;

    assert_eq!(outcome.action(key), Some("gone"));
    assert!(shop.cluster().get(key).is_some());
}

#[tokio::test(start_paused = true)]
async fn mistakes_from_before_an_agents_outage_are_undone_by_name_and_from_the_summary() {
    for is_by_name in [true, false] {
        let shop = shop(|_| {});
        shop.during(|cluster| {
            set(cluster, PERSON, SETTINGS, "/data/mode", "wrong");
            cluster.delete(LOGIN);
        });
        shop.during_outage(|cluster| set(cluster, CONTROLLERS, WEB, "/spec/replicas", 3));

        let by_name = ["configmap/settings --revert", "secret/login"].map(|object| format!("{UNDO} {object} -n shop"));
        let commands = if is_by_name { by_name.into() } else { shop.summary("shop", None).await };
        for command in commands {
            let outcome = shop.apply(&command).await;
            assert!(outcome.text.contains("of epoch 1"), "{outcome:#?}");
        }

        assert_eq!(shop.cluster().field(SETTINGS, "/data/mode"), "right");
        assert_eq!(shop.cluster().field(LOGIN, "/data/password"), "right");
    }
}

#[tokio::test(start_paused = true)]
async fn an_object_that_was_deleted_during_an_outage_comes_from_the_last_backup_before_it() {
    let shop = shop(|_| {});
    shop.during(|cluster| set(cluster, PERSON, LOGIN, "/data/password", "rotated"));
    shop.during_outage(|cluster| cluster.delete(LOGIN));

    let preview = shop.run(&format!("{UNDO} secret/login -n shop")).await;
    shop.run(&preview.command("command").unwrap()).await;

    assert!(preview.text.contains("the last backup of epoch 1"), "{preview:#?}");
    assert_eq!(shop.cluster().field(LOGIN, "/data/password"), "rotated");
}

#[tokio::test(start_paused = true)]
async fn an_epoch_of_another_cluster_is_refused() {
    let shop = shop(|_| {});
    shop.during(|cluster| cluster.delete(LOGIN));
    shop.during_outage(|cluster| {
        cluster.delete("namespaces/kube-system");
        cluster.create("kube-apiserver", "namespaces/kube-system", json!({}));
    });

    let outcome = shop.run(&format!("{UNDO} secret/login -n shop --yes")).await;

    assert!(outcome.error.unwrap().contains("another cluster"));
    assert_eq!(shop.cluster().get(LOGIN), None);
}

#[tokio::test(start_paused = true)]
async fn a_namespace_whose_deltas_have_expired_comes_from_the_newest_snapshot_that_has_it() {
    for has_time in [false, true] {
        let shop = shop(|_| {});
        shop.during(|cluster| set(cluster, PERSON, LOGIN, "/data/password", "rotated"));
        shop.expire_deltas();
        let friday = shop.cluster().now + jiff::SignedDuration::from_secs(1);
        shop.during(|cluster| cluster.delete("namespaces/shop"));
        shop.expire_deltas();

        let time = if has_time { format!("--at {friday}") } else { String::new() };
        let preview = shop.run(&format!("{UNDO} namespace/shop {time}")).await;
        assert!(preview.text.contains("a snapshot from"), "{preview:#?}");

        shop.run(&preview.command("command").unwrap()).await;
        assert_eq!(shop.cluster().field(LOGIN, "/data/password"), "rotated");
    }
}

#[tokio::test(start_paused = true)]
async fn a_window_that_starts_before_the_backups_suggests_the_part_that_they_have() {
    let shop = shop(|_| {});
    shop.during(|cluster| cluster.delete(LOGIN));

    let refusal = shop.run(&format!("{UNDO} --since 2h")).await;
    shop.apply(&refusal.remedies()[0]).await;

    assert!(shop.cluster().get(LOGIN).is_some(), "{refusal:#?}");
}

#[tokio::test(start_paused = true)]
async fn an_object_returns_without_an_owner_in_another_namespace() {
    let owner = "configmaps/kube-system/application";
    let shop = shop(|cluster| cluster.create(PERSON, owner, json!({})));
    shop.during(|cluster| give_owner(cluster, LOGIN, owner));

    let outcome = shop.apply(&format!("{UNDO} secret/login -n shop")).await;

    assert!(outcome.text.contains("without its owner configmaps/application"), "{outcome:#?}");
    assert_eq!(shop.cluster().field(LOGIN, "/data/password"), "right");
}

#[tokio::test(start_paused = true)]
async fn an_object_whose_owner_never_existed_can_return_alone() {
    let shop = shop(|_| {});
    let owners = json!([{"kind": "ConfigMap", "name": "stale", "uid": "stale"}]);
    shop.during(|cluster| cluster.edit(PERSON, LOGIN, |secret| secret["metadata"]["ownerReferences"] = owners));

    let refusal = shop.run(&format!("{UNDO} secret/login -n shop")).await;
    shop.apply(refusal.remedies().last().unwrap()).await;

    assert!(shop.cluster().get(LOGIN).is_some(), "{refusal:#?}");
}

#[tokio::test(start_paused = true)]
async fn an_expired_job_is_refused() {
    let key = "jobs/shop/report";
    let finished = json!({"type": "Complete", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"});
    let job = json!({"spec": {"ttlSecondsAfterFinished": 60}, "status": {"conditions": [finished]}});
    let shop = shop(|cluster| cluster.create(PERSON, key, job));
    shop.during(|cluster| cluster.delete(key));

    let outcome = shop.run(&format!("{UNDO} job/report -n shop --yes")).await;

    assert_eq!(outcome.action(key), Some("refuse"));
    assert!(outcome.text.contains("control-plane browse --revision"), "{outcome:#?}");
}

#[tokio::test(start_paused = true)]
async fn a_revert_that_the_crd_prunes_fails_and_names_the_field() {
    let key = "example.com/widgets/shop/a";
    let shop = shop(|cluster| {
        define(cluster, "Widget");
        cluster.create(PERSON, key, json!({"spec": {"size": 1, "retention": "30d"}}));
    });
    shop.during(|cluster| {
        cluster.pruned_field = Some("retention");
        set(cluster, PERSON, key, "/spec/size", 2);
    });

    let outcome = shop.apply(&format!("{UNDO} widget/a -n shop --revert")).await;

    let error = outcome.error.unwrap();
    assert!(error.contains("spec.retention"), "{error}");
    assert!(error.contains("widgets.example.com may be outdated"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn one_command_restores_crds_whose_objects_own_each_other() {
    let [owner, dependent] = ["example.com/widgets/shop/top", "example.com/gadgets/shop/below"];
    for (first, has_revision) in [("widgets", true), ("gadgets", true), ("widgets", false), ("gadgets", false)] {
        let mut crds = Vec::new();
        let shop = shop(|cluster| {
            crds = vec![define(cluster, "Gadget"), define(cluster, "Widget")];
            cluster.create(PERSON, owner, json!({}));
            cluster.create(PERSON, dependent, json!({}));
            give_owner(cluster, dependent, owner);
        });
        let window = shop.during(|cluster| crds.iter().for_each(|key| cluster.delete(key)));

        let point = if has_revision { format!("--revision {}", window.after) } else { String::new() };
        let outcome = shop.apply(&format!("{UNDO} crd/{first}.example.com {point}")).await;
        if !outcome.is_ok() {
            shop.apply(&outcome.remedies()[0]).await;
        }

        // Without a revision, the owner's CRD is from after the dependent's deletion, and needs nothing else.
        let is_alone = first == "widgets" && !has_revision;
        assert!(shop.cluster().get(owner).is_some(), "{outcome:#?}");
        assert_eq!(shop.cluster().get(dependent).is_none(), is_alone, "{outcome:#?}");
    }
}

#[tokio::test(start_paused = true)]
async fn taking_back_leaves_what_others_did_meanwhile() {
    let [created, theirs] = ["configmaps/shop/created", "configmaps/shop/theirs"];
    let shop = shop(|_| {});
    let window = shop.during(|cluster| {
        set(cluster, PERSON, WEB, IMAGE, "bad");
        cluster.create(PERSON, created, json!({}));
        cluster.delete(LOGIN);
    });
    let undo = format!("{UNDO} -n shop --revisions {window} --revert --delete-created");
    let written = shop.apply(&undo).await.command("take_back").unwrap();

    let meanwhile = shop.during(|cluster| {
        cluster.create("colleague", theirs, json!({}));
        set(cluster, "colleague", WEB, "/spec/replicas", 5);
    });
    let (take_back, _) = written.rsplit_once("..").unwrap();
    let outcome = shop.apply(&format!("{take_back}..{}", meanwhile.until)).await;

    let cluster = shop.cluster();
    assert_eq!(cluster.field(WEB, IMAGE), "bad", "{outcome:#?}");
    assert_eq!(cluster.field(WEB, "/spec/replicas"), 5);
    assert_eq!([created, theirs, LOGIN].map(|key| cluster.get(key).is_some()), [true, true, false]);
    assert_eq!(outcome.command("take_back"), Some(undo));
}
