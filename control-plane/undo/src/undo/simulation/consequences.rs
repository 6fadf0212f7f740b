//! Mistakes whose cost is not, or not only, in the fields that they changed.

use super::cases::{IMAGE, LOGIN, SETTINGS, UNDO, WEB, define, give_owner, set, shop};
use super::cluster::{CONTROLLERS, Cluster, PERSON, deployment};
use super::services::Services;
use crate::document::remove;
use serde_json::{Value, json};

const WIDGET: &str = "example.com/widgets/shop/a";
const WIDGETS: &str = "apiextensions.k8s.io/customresourcedefinitions/widgets.example.com";
const NODE: &str = "minions/a";
const PASSWORD: &str = "/data/password";

fn shop_with_a_widget() -> Services {
    shop(|cluster| {
        define(cluster, "Widget");
        cluster.edit(PERSON, WIDGETS, |crd| crd["spec"]["fields"] = json!({"size": "number", "retention": "text"}));
        cluster.create(PERSON, WIDGET, json!({"spec": {"size": 1, "retention": "30d"}}));
    })
}

fn apply_an_older_crd(cluster: &mut Cluster) {
    cluster.edit(PERSON, WIDGETS, |crd| drop(remove(&mut crd["spec"]["fields"], "retention")));
}

/// The API server prunes the whole object, whichever part of it is written.
fn update_the_status(cluster: &mut Cluster) {
    cluster.edit("operator", WIDGET, |widget| {
        widget["status"] = json!({"ready": true});
        let entry = json!({"manager": "status", "subresource": "status", "fieldsV1": {"f:status": {}}});
        widget["metadata"]["managedFields"].as_array_mut().unwrap().push(entry);
    });
}

#[tokio::test(start_paused = true)]
async fn a_revert_covers_what_its_mistake_made_a_controller_lose_later() {
    let shop = shop_with_a_widget();
    let window = shop.during(apply_an_older_crd);
    shop.during(update_the_status);
    shop.during(|cluster| set(cluster, "colleague", WIDGET, "/spec/size", 5));
    assert_eq!(shop.cluster().field(WIDGET, "/spec/retention"), Value::Null);

    let outcome = shop.apply(&format!("{UNDO} crd/widgets.example.com --revisions {window} --revert")).await;

    assert!(outcome.is_ok(), "{outcome:#?}");
    assert_eq!(shop.cluster().field(WIDGET, "/spec"), json!({"size": 5, "retention": "30d"}));

    shop.apply(&outcome.command("take_back").unwrap()).await;
    assert_eq!(shop.cluster().field(WIDGET, "/spec"), json!({"size": 5}));
}

#[tokio::test(start_paused = true)]
async fn a_loss_in_another_persons_edit_is_named_with_its_command() {
    let shop = shop_with_a_widget();
    let window = shop.during(apply_an_older_crd);
    shop.during(|cluster| cluster.edit("colleague", WIDGET, |widget| widget["metadata"]["labels"] = json!({"a": "b"})));

    let outcome = shop.apply(&format!("{UNDO} crd/widgets.example.com --revisions {window} --revert")).await;

    let warning = outcome.text.lines().find(|line| line.contains("a later edit lost spec.retention"));
    let command = warning.and_then(|warning| warning.split('`').nth(1)).unwrap_or_else(|| panic!("{outcome:#?}"));
    let repair = shop.apply(command).await;

    assert!(repair.is_ok(), "{repair:#?}");
    assert_eq!(shop.cluster().field(WIDGET, "/spec/retention"), "30d");
    assert_eq!(shop.cluster().field(WIDGET, "/metadata/labels/a"), "b", "the colleague's edit was reverted");

    shop.apply(&repair.command("take_back").unwrap()).await;
    assert_eq!(shop.cluster().field(WIDGET, "/spec/retention"), Value::Null);
}

#[tokio::test(start_paused = true)]
async fn damage_without_a_known_cause_has_its_own_command() {
    let shop = shop(|_| {});
    let window = shop.during(|cluster| set(cluster, CONTROLLERS, SETTINGS, "/data/mode", "reset"));

    let [command] = &shop.summary("shop", Some(window.after)).await[..] else { panic!("expected one burst") };
    shop.apply(command).await;

    assert_eq!(shop.cluster().field(SETTINGS, "/data/mode"), "right");
}

#[tokio::test(start_paused = true)]
async fn the_last_edit_may_be_the_removal_of_a_finalizer() {
    let shop = shop(|cluster| cluster.edit(PERSON, LOGIN, |login| login["metadata"]["finalizers"] = json!(["a/keep"])));
    shop.during(|cluster| set(cluster, PERSON, LOGIN, PASSWORD, "rotated"));
    shop.during(|cluster| cluster.edit(PERSON, LOGIN, |login| drop(remove(&mut login["metadata"], "finalizers"))));

    for run in ["first", "second"] {
        let outcome = shop.apply(&format!("{UNDO} secret/login -n shop --revert")).await;

        assert!(outcome.is_ok(), "{run} run: {outcome:#?}");
        assert_eq!(shop.cluster().field(LOGIN, "/metadata/finalizers"), json!(["a/keep"]), "{run} run");
        assert_eq!(shop.cluster().field(LOGIN, PASSWORD), "rotated", "{run} run");
    }
}

#[tokio::test(start_paused = true)]
async fn a_last_edit_that_cannot_be_reverted_is_not_skipped() {
    let shop = shop(|_| {});
    shop.during(|cluster| set(cluster, PERSON, LOGIN, PASSWORD, "rotated"));
    shop.during(|cluster| give_owner(cluster, LOGIN, SETTINGS));

    let refusal = shop.apply(&format!("{UNDO} secret/login -n shop --revert")).await;
    assert_eq!(shop.cluster().field(LOGIN, PASSWORD), "rotated", "{refusal:#?}");

    shop.apply(&refusal.remedies()[0]).await;
    assert_eq!(shop.cluster().field(LOGIN, PASSWORD), "right");
}

#[tokio::test(start_paused = true)]
async fn a_revert_that_only_removes_a_field_is_not_reverted_in_turn() {
    let shop = shop(|_| {});
    shop.during(|cluster| cluster.edit(PERSON, SETTINGS, |settings| settings["data"]["debug"] = "on".into()));

    for run in ["first", "second"] {
        shop.apply(&format!("{UNDO} configmap/settings -n shop --revert")).await;

        assert_eq!(shop.cluster().field(SETTINGS, "/data"), json!({"mode": "right"}), "{run} run");
    }
}

#[tokio::test(start_paused = true)]
async fn a_take_back_leaves_out_what_others_removed_or_deleted_meanwhile() {
    let shop = shop(|cluster| cluster.edit(PERSON, LOGIN, |login| login["data"]["leaked"] = "token".into()));
    let mistake = shop.during(|cluster| {
        set(cluster, PERSON, LOGIN, PASSWORD, "wrong");
        set(cluster, PERSON, SETTINGS, "/data/mode", "wrong");
    });
    let undo = format!("{UNDO} -n shop --revisions {mistake} --revert");
    let first = shop.cluster().revision() + 1;
    shop.apply(&undo).await;
    let others = shop.during(|cluster| {
        cluster.edit("colleague", LOGIN, |login| drop(remove(&mut login["data"], "leaked")));
        cluster.delete(SETTINGS);
    });

    let outcome = shop.apply(&format!("{undo} --take-back {first}..{}", others.until)).await;

    assert_eq!(shop.cluster().field(LOGIN, "/data"), json!({"password": "wrong"}), "{outcome:#?}");
    assert_eq!(shop.cluster().get(SETTINGS), None);
}

#[tokio::test(start_paused = true)]
async fn the_loser_of_two_undos_has_nothing_to_take_back() {
    for is_deletion in [true, false] {
        let shop = shop(|_| {});
        let window = shop.during(|cluster| {
            if is_deletion { cluster.delete(LOGIN) } else { set(cluster, PERSON, LOGIN, PASSWORD, "wrong") }
        });
        let command = format!("{UNDO} -n shop --revisions {window} --revert --yes");
        let mut loser = Box::pin(shop.prepare(&command)).await.unwrap();
        shop.run(&command).await;

        assert!(Box::pin(loser.run()).await.is_err(), "deletion: {is_deletion}");
        assert_eq!(loser.json(false)["take_back"], Value::Null, "deletion: {is_deletion}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_deletion_and_a_later_recreation_have_one_command() {
    let shop = shop(|_| {});
    let uid = shop.cluster().uid(WEB);
    let deletion = shop.during(|cluster| cluster.delete(WEB));
    shop.during(|cluster| cluster.create(PERSON, WEB, deployment("bad")));

    let [command] = &shop.summary("shop", Some(deletion.after)).await[..] else { panic!("expected one burst") };
    let outcome = shop.apply(command).await;

    assert_eq!(shop.cluster().uid(WEB), uid, "{outcome:#?}");
    assert_eq!(shop.cluster().field(WEB, IMAGE), "good");
}

#[tokio::test(start_paused = true)]
async fn a_recreated_crd_gets_its_schema_back_with_its_objects() {
    let shop = shop_with_a_widget();
    let window = shop.during(|cluster| {
        cluster.delete(WIDGETS);
        define(cluster, "Widget");
    });

    let outcome = shop.apply(&format!("{UNDO} --revisions {window} --revert --delete-created --replace")).await;

    assert!(outcome.is_ok(), "{outcome:#?}");
    assert_eq!(shop.cluster().field(WIDGETS, "/spec/fields/retention"), "text");
    assert_eq!(shop.cluster().field(WIDGET, "/spec/retention"), "30d");
}

#[tokio::test(start_paused = true)]
async fn a_node_that_registered_again_gets_its_labels_and_taints() {
    let registered = json!({"metadata": {"labels": {"os": "linux"}}});
    let shop = shop(|cluster| {
        cluster.create("kubelet", NODE, registered.clone());
        cluster.edit(PERSON, NODE, |node| {
            node["metadata"]["labels"]["pool"] = "database".into();
            node["spec"]["taints"] = json!([{"key": "dedicated"}]);
        });
    });
    shop.during(|cluster| cluster.delete(NODE));
    shop.during(|cluster| cluster.create("kubelet", NODE, registered.clone()));
    let uid = shop.cluster().uid(NODE);

    for expected_action in ["revert", "skip"] {
        let outcome = shop.apply(&format!("{UNDO} node/a")).await;

        assert!(outcome.is_ok(), "{outcome:#?}");
        assert_eq!(outcome.action(NODE), Some(expected_action));
    }
    assert_eq!(shop.cluster().uid(NODE), uid);
    assert_eq!(shop.cluster().field(NODE, "/metadata/labels"), json!({"os": "linux", "pool": "database"}));
    assert_eq!(shop.cluster().field(NODE, "/spec/taints"), json!([{"key": "dedicated"}]));
}

#[tokio::test(start_paused = true)]
async fn helms_step_follows_the_undo_and_depends_on_its_records() {
    let record = |number: u8| format!("secrets/shop/sh.helm.release.v1.web.v{number}");
    let with_status = |status: &str| json!({"metadata": {"labels": {"owner": "helm", "status": status}}});

    for (has_later_revision, advice) in [
        (false, "apply the undo first, and then run `helm rollback web 1 -n shop`"),
        (true, "see `helm history web -n shop`"),
    ] {
        let shop = shop(|cluster| {
            cluster.create("helm", &record(1), with_status("deployed"));
            cluster.edit("helm", LOGIN, |login| {
                login["metadata"]["annotations"] = json!({"meta.helm.sh/release-name": "web"});
            });
            cluster.create("helm", &record(2), with_status("pending-upgrade"));
        });
        let window = shop.during(|cluster| cluster.delete(LOGIN));
        if has_later_revision {
            shop.during(|cluster| cluster.create("helm", &record(3), with_status("deployed")));
        }

        let preview = shop.run(&format!("{UNDO} -n shop --revisions {window}")).await;

        assert!(preview.text.contains(advice), "{}", preview.text);
    }
}

#[tokio::test(start_paused = true)]
async fn an_undo_of_two_upgrades_rolls_back_to_before_both() {
    let record = |number: u8| format!("secrets/shop/sh.helm.release.v1.web.v{number}");
    let with_status = |status: &str| json!({"metadata": {"labels": {"owner": "helm", "status": status}}});
    let shop = shop(|cluster| {
        cluster.create("helm", &record(1), with_status("deployed"));
        cluster.edit("helm", LOGIN, |login| {
            login["metadata"]["annotations"] = json!({"meta.helm.sh/release-name": "web"});
        });
    });

    let window = shop.during(|cluster| {
        for number in [2, 3] {
            cluster.create("helm", &record(number), with_status("pending-upgrade"));
            cluster.edit("helm", LOGIN, |login| login["metadata"]["labels"] = json!({"version": number.to_string()}));
            cluster.edit("helm", &record(number), |record| record["metadata"]["labels"]["status"] = "deployed".into());
        }
    });
    let preview = shop.run(&format!("{UNDO} -n shop --revisions {window} --revert")).await;

    assert!(preview.text.contains("`helm rollback web 1 -n shop`"), "{}", preview.text);
}

#[tokio::test(start_paused = true)]
async fn an_owned_object_that_an_operator_deletes_later_is_named_with_its_command() {
    let shop = shop_with_a_widget();
    shop.during(|cluster| give_owner(cluster, LOGIN, WIDGET));
    let window = shop.during(|cluster| set(cluster, PERSON, WIDGET, "/spec/size", 0));
    shop.during(|cluster| cluster.delete(LOGIN));
    let undo = format!("{UNDO} -n shop --revisions {window} --revert");

    let outcome = shop.apply(&undo).await;

    let row = outcome.text.lines().find(|line| line.contains("secrets/login"));
    let command = row.and_then(|row| row.split('`').nth(1)).unwrap_or_else(|| panic!("{outcome:#?}"));
    assert!(shop.apply(command).await.is_ok());
    assert!(!shop.run(&undo).await.text.contains("secrets/login"));
}

#[tokio::test(start_paused = true)]
async fn a_replaced_helm_record_warns_only_if_a_later_one_exists() {
    let record = |number: u8| format!("secrets/shop/sh.helm.release.v1.web.v{number}");
    let deployed = json!({"metadata": {"labels": {"owner": "helm", "status": "deployed"}}});

    for (newer_records, expects_warning) in [(1, false), (2, true)] {
        let shop = shop(|cluster| cluster.create("helm", &record(1), deployed.clone()));
        let window = shop.during(|cluster| cluster.delete(&record(1)));
        for number in 1..=newer_records {
            shop.during(|cluster| cluster.create("helm", &record(number), deployed.clone()));
        }

        let selection = format!("secret/sh.helm.release.v1.web.v1 -n shop --revisions {window}");
        let preview = shop.run(&format!("{UNDO} {selection} --replace")).await;

        assert_eq!(preview.action(&record(1)), Some("replace"), "{}", preview.text);
        assert_eq!(preview.text.contains("later records"), expects_warning, "{}", preview.text);
    }
}
