//! Clusters with arm64 machines. None of them boots.

use crate::provision::account::{
    UP, assert_error, assert_up_to_date, changes, finish, ids, outputs, versions, with_edit,
};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_cloud::{Instance, TIMEOUT};
use e2d_tests_stack::{Account, Machines};
use serde_json::{Value, json};

fn mixed_cluster(test: &str) -> Result<Account> {
    let account = Account::start(test, Machines::Idle)?;
    let groups =
        json!([{"name": "arm", "max_size": 1, "instance_types": ["m7g.large"]}, {"name": "web", "max_size": 1}]);
    account.edit_file(|file| file["clusters"][0]["node_groups"] = groups)?;
    Ok(account)
}

/// Writes the ELF header of an arm64 binary.
fn add_binary(account: &Account, name: &str) -> Result<()> {
    let directory = account.path().join("package/arm64");
    fs_err::create_dir_all(&directory)?;
    Ok(fs_err::write(directory.join(name), [&b"\x7fELF"[..], &[0; 14], &[183, 0]].concat())?)
}

fn launch_data(account: &Account, id: &str) -> Result<Value> {
    let template = account.cloud.resources().into_iter().find(|resource| resource.logical_id == id);
    Ok(template.context("no such launch template")?.properties["LaunchTemplateData"].clone())
}

fn installs_arm64(instance: &Instance) -> bool {
    let script = String::from_utf8_lossy(&instance.user_data);
    script.contains("/arm64/kubelet") && !script.contains("amd64")
}

fn package_checksum(instance: &Instance) -> Result<String> {
    let script = String::from_utf8_lossy(&instance.user_data);
    let (_, rest) = script.split_once("/package-").context("no package")?;
    Ok(rest.chars().take(64).collect())
}

#[test]
fn a_missing_package_or_a_wrong_image_is_named_before_anything_is_created() -> Result<()> {
    let account = mixed_cluster("provision-graviton-refusals")?;
    let field = "node_groups[arm].instance_types";
    assert_error(&account.run(UP)?, 78, &["PackageIncompatible", field, "package/arm64"]);
    add_binary(&account, "control-plane")?;
    assert_error(&account.run(UP)?, 78, &["PackageNotFound", field, "e2d in package/arm64"]);
    add_binary(&account, "e2d")?;

    for pointer in ["/ami_id", "/clusters/0/node_groups/0/ami_id"] {
        assert_error(&with_edit(&account, pointer, json!(account.ami), UP)?, 78, &["node_groups[arm].ami_id", "arm64"]);
    }
    account.edit_file(|file| file["clusters"][0]["instance_type"] = "m7g.large".into())?;
    assert_error(&with_edit(&account, "/ami_id", json!(account.ami), UP)?, 78, &["ImageNotFound", "`ami_id`", "arm64"]);

    assert_eq!(changes(&account), []);
    finish(account)
}

#[test]
fn the_controllers_of_a_mixed_cluster_move_to_arm64_without_changing_the_workers() -> Result<()> {
    let account = mixed_cluster("provision-graviton")?;
    add_binary(&account, "control-plane")?;
    add_binary(&account, "e2d")?;
    account.succeed(UP)?;

    let (arm, web): (Vec<_>, Vec<_>) = account.workers()?.into_iter().partition(installs_arm64);
    assert_eq!([arm.len(), web.len()], [1, 1]);
    let packages = [package_checksum(&arm[0])?, package_checksum(&web[0])?];
    let bucket = versions(&account)?;
    assert_ne!(packages[0], packages[1]);
    assert!(packages.iter().all(|checksum| bucket.contains(checksum)), "{bucket}");

    let workers =
        || anyhow::Ok([launch_data(&account, "WorkerTemplateArm")?, launch_data(&account, "WorkerTemplateWeb")?]);
    let before = workers()?;
    assert_ne!(before[0]["ImageId"], account.ami);
    assert_eq!(before[1]["ImageId"], account.ami);

    // A preferred image appears, but only --update-image may take it.
    let copy = [("SourceImageId", account.ami.as_str()), ("SourceRegion", "us-east-1"), ("Name", "ivy-kubernetes-1")];
    let baked = account.cloud.call("ec2:CopyImage", &copy)?;
    assert_up_to_date(&account)?;

    let interfaces = ids(&account, "::NetworkInterface");
    account.edit_file(|file| file["clusters"][0]["instance_type"] = "m7g.large".into())?;
    let up = account.succeed(UP)?;
    println!("{up}");
    assert_up_to_date(&account)?;
    assert_eq!(workers()?, before);
    assert_eq!(ids(&account, "::NetworkInterface"), interfaces);
    assert_eq!(outputs(&account)?["image_id"], before[0]["ImageId"]);
    assert!(!account.controllers()?.iter().any(installs_arm64), "up replaced a controller");
    assert!(account.succeed(&["plan", "--update-image"])?.stdout.contains(baked.text("imageId")));

    account.cloud.replace(&account.controllers()?)?;
    wait_for(TIMEOUT, "three arm64 controllers", || {
        ensure!(account.controllers()?.into_iter().filter(installs_arm64).count() == 3, "not yet");
        Ok(())
    })?;
    assert_eq!(package_checksum(&account.controllers()?[0])?, packages[0]);
    finish(account)
}

#[test]
fn a_group_keeps_its_architecture_while_an_upgrade_holds_it() -> Result<()> {
    let account = mixed_cluster("provision-graviton-upgrade")?;
    add_binary(&account, "control-plane")?;
    add_binary(&account, "e2d")?;
    account.edit_file(|file| file["clusters"][0]["kubernetes_version"] = "1.36.3".into())?;
    account.succeed(UP)?;

    let before = changes(&account);
    account.edit_file(|file| file["clusters"][0]["node_groups"][1]["instance_types"] = json!(["c7g.large"]))?;
    let upgrade = with_edit(&account, "/clusters/0/kubernetes_version", json!("1.37.3"), UP)?;
    assert_error(&upgrade, 78, &["VersionSkew", "node_groups[web].instance_types"]);
    assert_eq!(changes(&account), before);

    account.succeed(UP)?;
    assert_ne!(launch_data(&account, "WorkerTemplateWeb")?["ImageId"], account.ami);
    finish(account)
}
