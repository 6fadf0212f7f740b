//! IAM: the generated policy, missing permissions and `e2d doctor`.

use crate::{scale_to_zero, text};
use anyhow::{Result, ensure};
use e2d_testkit::{Parts, run_command};
use e2d_tests_cloud::{Cluster, FLAGS, GROUP};
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;

fn generated_policy(flags: &[&str]) -> Result<Value> {
    let mut command = Command::new(Parts::e2d()?);
    command.env_clear().env("AWS_EC2_METADATA_DISABLED", "true").args(["generate", "iam-policy"]);
    Ok(serde_json::from_str(&run_command(command.args(FLAGS).args(flags))?)?)
}

fn actions(policy: &Value) -> Result<Vec<&str>> {
    let statements = policy["Statement"].as_array().into_iter().flatten();
    let actions = statements.filter_map(|statement| statement["Action"].as_array()).flatten();
    let actions: Vec<&str> = actions.filter_map(Value::as_str).collect();
    ensure!(actions.contains(&"ec2:DescribeInstances") && actions.contains(&"s3:PutObject"), "{policy}");
    Ok(actions)
}

#[test]
fn generated_policy_is_sufficient() -> Result<()> {
    let mut cluster = Cluster::new("policy")?;
    let policy = generated_policy(&["--group", GROUP])?;
    cluster.cloud.configure(|conditions| conditions.policy = Some(policy));
    let voters = cluster.bootstrap()?;
    cluster.cloud.replace(&voters[..1])?;
    cluster.wait_settled()?;
    scale_to_zero(&cluster)?;
    cluster.cloud.set_capacity(GROUP, 3)?;
    cluster.check_nothing_lost()?;
    let doctor = cluster.e2d(&cluster.wait_settled()?[0], &[&["doctor"], &FLAGS[..]].concat())?;
    ensure!(doctor.status.success(), "{}", text(&doctor));
    let denied = cluster.cloud.take_requests().denied;
    ensure!(denied.is_empty(), "denied: {denied:?}");
    cluster.finish()
}

#[test]
fn missing_permission_is_named_and_changes_nothing() -> Result<()> {
    let mut cluster = Cluster::new("denied")?;
    cluster.cloud.configure(|conditions| conditions.denied_action = Some("ec2:DescribeInstances".into()));
    for instance in cluster.cloud.set_capacity(GROUP, 3)? {
        cluster.wait_status(&instance, &["DiscoveryFailed", "ec2:DescribeInstances"])?;
        ensure!(!cluster.cloud.host(&instance.id)?.disk.join("data/member").exists(), "etcd was started");
    }
    ensure!(!cluster.store().join("lineage").exists(), "a cluster was bootstrapped");
    cluster.cloud.configure(|conditions| conditions.denied_action = None);
    cluster.bootstrap()?;
    cluster.allow("DiscoveryFailed", "ec2:DescribeInstances is denied").finish()
}

#[test]
fn doctor_names_each_missing_permission() -> Result<()> {
    let mut cluster = Cluster::new("doctor")?;
    let voters = cluster.bootstrap()?;
    let doctor = || cluster.e2d(&voters[0], &[&["doctor"], &FLAGS[..]].concat());
    let healthy = doctor()?;
    ensure!(healthy.status.success(), "{}", text(&healthy));
    let mut missed = Vec::new();
    for action in actions(&generated_policy(&["--group", GROUP])?)? {
        cluster.cloud.configure(|conditions| conditions.denied_action = Some(action.into()));
        let output = doctor()?;
        let report = text(&output);
        let named = report.lines().any(|line| line.contains(action) && !text(&healthy).contains(line));
        // The policies of older releases lack the permissions for old versions, so their absence is only a warning.
        let expected_code = i32::from(!action.contains("Version"));
        if output.status.code() != Some(expected_code) || !named {
            missed.push(format!("without {action}, {}:\n{report}", output.status));
        }
    }
    ensure!(missed.is_empty(), "{}", missed.join("\n"));
    cluster.check_nothing_lost()?;
    let reasons = ["DiscoveryFailed", "LifecycleHookFailed", "LifecycleRulesUnreadable", "DeltaUploadFailed"];
    reasons.iter().fold(cluster, |cluster, reason| cluster.allow(reason, "each action is denied in turn")).finish()
}

#[test]
fn cloudformation_role_lists_the_generated_actions() -> Result<()> {
    let template = include_str!("../../../../deploy/aws/etcd.yaml");
    let policy = template.split("- PolicyName: ").find(|policy| policy.starts_with("e2d\n")).unwrap();
    let items = policy.lines().filter_map(|line| line.trim().strip_prefix("- "));
    let listed: BTreeSet<&str> = items.filter(|item| !item.contains(' ')).collect();
    let generated = generated_policy(&["--snapshot-lifecycle=check"])?;
    assert_eq!(listed, actions(&generated)?.into_iter().collect());
    Ok(())
}
