//! Undos that would lose or hide something that the operator does not expect.

use super::cases::{IMAGE, LOGIN, SETTINGS, UNDO, WEB, define, give_owner, set, shop};
use super::cluster::PERSON;
use jiff::SignedDuration;
use serde_json::json;

const MODE: &str = "/data/mode";

#[tokio::test(start_paused = true)]
async fn a_take_back_refuses_to_remove_an_object_that_was_edited_since() {
    let shop = shop(|_| {});
    shop.during(|cluster| cluster.delete(LOGIN));
    let take_back = shop.apply(&format!("{UNDO} secret/login -n shop")).await.command("take_back").unwrap();
    shop.during(|cluster| set(cluster, "colleague", LOGIN, "/data/password", "rotated"));

    let refusal = shop.apply(&take_back).await;
    assert_eq!(refusal.action(LOGIN), Some("refuse"));

    let removal = shop.apply(refusal.remedies().last().unwrap()).await;
    assert_eq!(shop.cluster().get(LOGIN), None, "{removal:#?}");

    shop.apply(&removal.command("take_back").unwrap()).await;
    assert_eq!(shop.cluster().field(LOGIN, "/data/password"), "rotated");
}

#[tokio::test(start_paused = true)]
async fn a_previewed_removal_is_refused_after_an_edit() {
    let key = "configmaps/shop/new";
    let shop = shop(|_| {});
    let window = shop.during(|cluster| cluster.create(PERSON, key, json!({"data": {"mode": "first"}})));
    let preview = shop.run(&format!("{UNDO} -n shop --revisions {window} --delete-created")).await;
    shop.during(|cluster| set(cluster, "colleague", key, MODE, "precious"));

    let outcome = shop.run(&preview.command("command").unwrap()).await;

    assert!(outcome.error.unwrap().contains("the plan has changed"));
    assert_eq!(shop.cluster().field(key, MODE), "precious");
}

#[tokio::test(start_paused = true)]
async fn a_restored_object_is_not_removed_by_its_kind() {
    let shop = shop(|_| {});
    shop.during(|cluster| cluster.delete(SETTINGS));
    shop.cluster().now += SignedDuration::from_mins(1);
    let first = shop.cluster().revision() + 1;
    shop.apply(&format!("{UNDO} configmap/settings -n shop")).await;
    let last = shop.cluster().revision();

    let outcome = shop.apply(&format!("{UNDO} configmaps -n shop --revisions {first}..{last} --delete-created")).await;

    assert_eq!(outcome.action(SETTINGS), Some("leave out"));
    assert_eq!(shop.summary("shop", Some(first - 1)).await, [""; 0]);
}

#[tokio::test(start_paused = true)]
async fn a_repeated_revert_by_name_undoes_only_the_last_edit_around_a_gap() {
    for is_in_gap in [true, false] {
        let shop = shop(|_| {});
        shop.during(|cluster| set(cluster, PERSON, WEB, "/spec/replicas", 3));
        if is_in_gap {
            shop.during_outage(|cluster| set(cluster, PERSON, WEB, IMAGE, "bad"));
        } else {
            shop.during(|cluster| set(cluster, PERSON, WEB, IMAGE, "bad"));
            shop.during_outage(|cluster| cluster.delete(LOGIN));
        }

        for _ in 0..2 {
            let outcome = shop.apply(&format!("{UNDO} deployment/web -n shop --revert")).await;

            assert_eq!(shop.cluster().field(WEB, IMAGE), "good", "{outcome:#?}");
            assert_eq!(shop.cluster().field(WEB, "/spec/replicas"), 3, "{outcome:#?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_time_is_refused_if_it_selects_older_changes_that_were_backed_up_late() {
    let lease = "leases/kube-system/leader";
    let shop = shop(|cluster| cluster.create("kube-scheduler", lease, json!({"spec": {"renewTime": ""}})));
    let stalled_at = shop.cluster().now + SignedDuration::from_secs(1);
    shop.cluster().now += SignedDuration::from_mins(5);
    let since = shop.cluster().now;
    shop.during(|cluster| {
        set(cluster, "kube-scheduler", lease, "/spec/renewTime", stalled_at.to_string());
        cluster.delete(LOGIN);
    });

    let refusal = shop.run(&format!("{UNDO} --since {since} --yes")).await;
    assert!(refusal.error.as_ref().unwrap().contains("stalled"), "{refusal:#?}");

    for command in [refusal.remedies().remove(0), format!("{UNDO} --since {stalled_at}")] {
        assert_eq!(shop.run(&command).await.action(LOGIN), Some("restore"), "{command}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_preview_shows_the_reverted_fields_of_a_deleted_object() {
    let shop = shop(|_| {});
    let window = shop.during(|cluster| {
        set(cluster, PERSON, SETTINGS, MODE, "wrong");
        cluster.delete(SETTINGS);
    });

    let preview = shop.run(&format!("{UNDO} -n shop --revisions {window} --revert")).await;

    assert!(preview.text.contains(r#"data.mode: "wrong" -> "right""#), "{preview:#?}");
}

#[tokio::test(start_paused = true)]
async fn a_preview_warns_of_owners_helm_programs_and_schemas() {
    let mut crd = String::new();
    let shop = shop(|cluster| {
        crd = define(cluster, "Widget");
        let annotations = json!({"meta.helm.sh/release-name": "web"});
        cluster.edit("helm", WEB, |web| web["metadata"]["annotations"] = annotations);
    });
    let window = shop.during(|cluster| {
        give_owner(cluster, LOGIN, SETTINGS);
        set(cluster, "helm", WEB, IMAGE, "bad");
        cluster.edit(PERSON, &crd, |crd| crd["spec"]["schema"] = json!({"openAPIV3Schema": {"type": "object"}}));

        set(cluster, PERSON, SETTINGS, MODE, "wrong");
        for turn in 0..20 {
            cluster.edit("script", SETTINGS, |settings| settings["data"]["turn"] = turn.to_string().into());
        }
    });

    let preview = shop.run(&format!("{UNDO} --revisions {window} --revert")).await;

    for warning in [
        "secrets/login -n shop: it was given an owner",
        "deployments/web -n shop: Helm made this change",
        "configmaps/settings -n shop: it keeps the edits of a program",
        "widgets.example.com: the revert removes a part of its schema",
    ] {
        assert!(preview.text.contains(warning), "{warning} is missing from {}", preview.text);
    }
}
