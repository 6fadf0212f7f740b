//! A paused cluster whose bucket was emptied comes back by the printed steps.

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, run_command, wait_for};
use e2d_tests_stack::{Account, CLUSTER, Machines, iam};
use serde_json::{Value, json};
use std::time::Duration;

const UP: &[&str] = &["up", "--yes", "--no-wait-addons"];
const RESUME: &[&str] = &["resume", "--no-wait-addons"];

/// Deletes the backups as `aws s3 rm --recursive` does.
fn empty_the_store(account: &Account) -> Result<()> {
    let resources = account.cloud.resources();
    let bucket = &resources.iter().find(|one| one.kind == "AWS::S3::Bucket").context("no bucket")?.id;
    let listing = account.cloud.call_rest("s3", &format!("GET /{bucket}?list-type=2&prefix={CLUSTER}/"), "")?;

    for (key, _) in listing.split("<Key>").skip(1).filter_map(|rest| rest.split_once("</Key>")) {
        account.cloud.call_rest("s3", &format!("DELETE /{bucket}/{key}"), "")?;
    }
    Ok(())
}

#[test]
fn a_paused_cluster_is_recovered_from_the_old_versions() -> Result<()> {
    let account = Account::start("emptied-bucket", Machines::Real)?;
    account.edit_file(|file| file["clusters"][0]["controller_count"] = 1.into())?;
    account.succeed(UP)?;
    account.kubectl(&["create", "secret", "generic", "database", "--from-literal=password=made-up"])?;
    account.succeed(&["pause", "--yes"])?;

    // S3 dates versions in whole seconds.
    std::thread::sleep(Duration::from_secs(1));
    empty_the_store(&account)?;

    let refusal = account.fail(RESUME)?.stderr.split_whitespace().collect::<Vec<_>>().join(" ");
    let command = refusal.split('`').find_map(|text| text.strip_prefix("e2d snapshot versions "));
    let flags = command.with_context(|| format!("no command in {refusal}"))?.split(' ');
    let report = run_command(account.command(Parts::e2d()?).args(["snapshot", "versions", "-o", "json"]).args(flags))?;

    let time = serde_json::from_str::<Value>(&report)?["recovery"]["time"].take();
    account.edit_file(|file| file["clusters"][0]["components"]["e2d"] = json!({"restore-as-of": time}))?;
    account.succeed(UP)?;
    let pause = account.fail(RESUME)?;
    ensure!(pause.stderr.contains("check its data and repeat with --force"), "{pause}");

    // The refusal needs only etcd, which starts before the API server.
    wait_for(Duration::from_mins(3), "the API server", || account.kubectl(&["get", "--raw", "/readyz"]))?;
    let template = "go-template={{.data.password | base64decode}}";
    assert_eq!(account.kubectl(&["get", "secret", "database", "-o", template])?.trim(), "made-up");
    account.succeed(&[RESUME, &["--force"]].concat())?;

    let denied = iam::denied_calls(&account.cloud.resources(), &account.cloud.calls())?;
    ensure!(denied.is_empty(), "the controller role does not allow {denied:#?}");
    account.finish()
}
