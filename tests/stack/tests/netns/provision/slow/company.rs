//! Adding, changing and removing the settings for company accounts.

use crate::provision::account::{PURGE, SECRETS, UP, assert_error, assert_up_to_date, changes, finish, ids, with_edit};
use anyhow::Result;
use e2d_tests_cloud::Cloud;
use e2d_tests_stack::{Account, Machines};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const POLICY: &str = "arn:aws:iam::123456789012:policy/Company";

/// Checks the tags of every parameter, and returns the number of parameters.
fn assert_parameter_tags(account: &Account, expected: &Value) -> Result<usize> {
    let listing = account.cloud.call_json("ssm:DescribeParameters", &json!({"MaxResults": 50}))?;
    let parameters = listing["Parameters"].as_array().unwrap();
    for parameter in parameters {
        let tags = parameter_tags(account, &parameter["Name"])?;
        assert_eq!(&tags, expected, "{parameter}");
    }
    Ok(parameters.len())
}

fn parameter_tags(account: &Account, name: &Value) -> Result<Value> {
    let request = json!({"ResourceType": "Parameter", "ResourceId": name});
    let response = account.cloud.call_json("ssm:ListTagsForResource", &request)?;
    let tags = response["TagList"].as_array().unwrap().iter();
    Ok(tags.map(|tag| (tag["Key"].as_str().unwrap(), tag["Value"].clone())).collect())
}

fn assert_stack_tags(account: &Account, expected: &Value) -> Result<()> {
    let response = account.cloud.call("cloudformation:DescribeStacks", &[])?;
    let stacks = response.list("DescribeStacksResult/Stacks");
    assert!(!stacks.is_empty());

    for stack in stacks {
        let tags: Value = stack.list("Tags").iter().map(|tag| (tag.text("Key"), tag.text("Value"))).collect();
        assert_eq!(&tags, expected, "{}", stack.text("StackName"));
    }
    Ok(())
}

#[test]
fn stacks_are_deployed_without_the_permission_to_tag_them() -> Result<()> {
    let action = "cloudformation:TagResource";
    let account = Account::start("provision-stack-tags", Machines::Idle)?;
    account.set_cluster_fields(&json!({"tags": {"a": "1"}}))?;
    account.cloud.configure(|conditions| conditions.operator.denied_action = Some(action.into()));

    let run = account.succeed(UP)?;

    assert!(run.stderr.contains(action), "{run}");
    assert_stack_tags(&account, &json!({}))?;
    finish(account)
}

#[test]
fn company_settings_come_and_go_without_a_replacement() -> Result<()> {
    let account = Account::start_new("provision-company", Machines::Idle)?;
    account.init()?;
    let bare = json!({"tags": {}, "permissions_boundary": null, "node_groups": [{"name": "web", "max_size": 1}]});
    account.set_cluster_fields(&bare)?;
    account.succeed(UP)?;
    let resources = || BTreeSet::from_iter(ids(&account, ""));
    let original = resources();

    let tags = json!({"Cost Center": "42"});
    let group = json!({"name": "web", "max_size": 1, "ami_id": Cloud::DEBIAN_12_AMIS[0], "iam_policies": [POLICY]});
    account.set_cluster_fields(&json!({"tags": tags, "permissions_boundary": POLICY, "node_groups": [group]}))?;
    let plan = account.succeed(&["plan"])?.stdout;
    assert!(plan.contains("+ tags[Cost Center]: 42") && plan.contains("no labels from tags"), "{plan}");

    account.succeed(UP)?;
    assert_up_to_date(&account)?;
    assert!(assert_parameter_tags(&account, &tags)? > 0);
    assert_stack_tags(&account, &tags)?;
    let customized = resources();
    assert!(original.is_subset(&customized));

    // The group's role stays, because workers may be using it.
    account.set_cluster_fields(&bare)?;
    account.succeed(UP)?;
    assert_up_to_date(&account)?;
    assert_parameter_tags(&account, &json!({}))?;
    assert_stack_tags(&account, &json!({}))?;
    assert_eq!(resources(), customized);
    assert!(account.cloud.resources().iter().all(|resource| !resource.properties.to_string().contains(POLICY)));

    account.succeed(PURGE)?;
    assert_eq!(assert_parameter_tags(&account, &json!({}))?, 0);
    finish(account)
}

#[test]
fn parameters_are_created_with_tags_and_keep_those_of_other_tools() -> Result<()> {
    let account = Account::start("provision-parameter-tags", Machines::Idle)?;
    account.set_cluster_fields(&json!({"tags": {"a": "1", "b": "1"}, "backup_replica": {"region": "us-west-2"}}))?;
    account.cloud.configure(|conditions| conditions.operator.denied_action = Some("ssm:AddTagsToResource".into()));
    let run = account.succeed(UP)?;
    assert!(run.stderr.contains("ssm:AddTagsToResource"), "{run}");
    assert!(assert_parameter_tags(&account, &json!({"a": "1", "b": "1"}))? > 0);

    account.cloud.configure(|conditions| conditions.operator.denied_action = None);
    account.succeed(UP)?;
    let name = json!(format!("{SECRETS}/pki/ca.crt"));
    let request = json!({"ResourceType": "Parameter", "ResourceId": name, "Tags": [{"Key": "other", "Value": "1"}]});
    account.cloud.call_json("ssm:AddTagsToResource", &request)?;

    account.set_cluster_fields(&json!({"tags": {"a": "2"}}))?;
    account.succeed(UP)?;
    assert_eq!(parameter_tags(&account, &name)?, json!({"a": "2", "other": "1"}));
    assert_up_to_date(&account)?;
    finish(account)
}

#[test]
fn a_missing_image_or_foreign_policy_is_reported_before_any_change() -> Result<()> {
    let account = Account::start("provision-company-mistakes", Machines::Idle)?;
    account.set_cluster_fields(&json!({"node_groups": [{"name": "web", "max_size": 1}]}))?;

    for (field, value, expected) in [
        ("ami_id", json!("ami-0fedcba9876543210"), "ImageNotFound"),
        ("iam_policies", json!(["arn:aws:iam::210987654321:policy/Company"]), "account 123456789012"),
    ] {
        let run = with_edit(&account, &format!("/clusters/0/node_groups/0/{field}"), value, UP)?;
        assert_error(&run, 78, &[&format!("node_groups[web].{field}"), expected]);
    }
    assert_eq!(changes(&account), []);
    finish(account)
}
