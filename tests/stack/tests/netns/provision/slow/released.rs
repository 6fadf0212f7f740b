//! Updates the running cluster stack of release 6294357, from that release's cluster file.

use crate::provision::account::{finish, ids, list, statuses};
use anyhow::{Result, ensure};
use e2d_testkit::{repository_path, wait_until};
use e2d_tests_cloud::TIMEOUT;
use e2d_tests_stack::{Account, Machines};
use serde_json::json;
use std::collections::BTreeSet;

const FIXTURE: &str = "tests/cli/tests/netns/data/release-6294357";
const UP: &[&str] = &["up", "--yes", "--no-wait", "--cluster", "tools"];

#[test]
fn updating_a_released_cluster_replaces_nothing() -> Result<()> {
    let account = Account::start("provision-released", Machines::Idle)?;
    let file = fs_err::read_to_string(repository_path(FIXTURE).join("clusters.yaml"))?;
    fs_err::write(account.path().join("clusters.yaml"), format!("{file}subnet_ids: {}\n", json!(account.subnets)))?;
    // The fixture has only the cluster's stack, so the bucket, the key and the secrets come from this version.
    account.succeed(&[UP, &["--no-start"]].concat())?;
    deploy_released_stack(&account)?;
    // The one resource that this version removes, so that workers are not drained on a rebalance recommendation.
    let mut before = identities(&account)?;
    before.retain(|identity| !identity.starts_with("RebalanceRule "));

    account.succeed(UP)?;
    assert_eq!(statuses(&account)?, ["CREATE_COMPLETE", "CREATE_COMPLETE", "UPDATE_COMPLETE"]);
    assert_eq!(identities(&account)?, before);

    account.edit_file(|file| {
        let cluster = &mut file["clusters"][1];
        cluster["node_groups"] = json!([{"name": "web", "max_size": 2}]);
        (cluster["load_balancer"], cluster["workload_identity"]) = (json!({"scheme": "internal"}), true.into());
    })?;
    account.succeed(UP)?;
    let after = identities(&account)?;
    assert!(after.is_superset(&before), "replaced: {:?}", before.difference(&after));
    assert_eq!(account.workers()?.len(), 1);
    let outputs = account.succeed(&["outputs", "--json", "--cluster", "tools"])?.stdout;
    assert!(outputs.contains(r#""accepted""#), "running controllers must not sign with the issuer yet: {outputs}");
    finish(account)
}

/// Returns the IDs of all running instances and stack resources.
fn identities(account: &Account) -> Result<BTreeSet<String>> {
    let resources = account.cloud.resources().into_iter().map(|one| format!("{} {}", one.logical_id, one.id));
    Ok(resources.chain(account.cloud.running()?.into_iter().map(|instance| instance.id)).collect())
}

/// Replaces the cluster's stack with the released one, in this account's network, and starts its controllers.
fn deploy_released_stack(account: &Account) -> Result<()> {
    let mut template = fs_err::read_to_string(repository_path(FIXTURE).join("template.json"))?
        .replace("vpc-0a1b2c3d4e5f60001", &account.vpc)
        .replace("ami-0a1b2c3d4e5f60001", &account.ami);
    for (number, subnet) in (11..).zip(&account.subnets) {
        template = template.replace(&format!("subnet-0a1b2c3d4e5f600{number}"), subnet);
    }
    let (cloud, object) = (&account.cloud, format!("/{}/released.json", ids(account, "::Bucket")[0]));
    cloud.call_rest("s3", &format!("PUT {object}"), &template)?;

    let name = list(account, "cloudformation", "Stacks", "StackName")?.remove(2);
    let (stack, change_set) = (("StackName", name.as_str()), ("ChangeSetName", "released"));
    cloud.call("cloudformation:DeleteStack", &[stack])?;
    wait_until(TIMEOUT, "the stack's deletion", || Ok(statuses(account)?.len() == 2))?;
    let url = format!("https://s3.amazonaws.com{object}");
    let capability = ("Capabilities.member.1", "CAPABILITY_NAMED_IAM");
    let request = [stack, change_set, ("ChangeSetType", "CREATE"), ("TemplateURL", &url), capability];
    cloud.call("cloudformation:CreateChangeSet", &request)?;
    cloud.call("cloudformation:ExecuteChangeSet", &[stack, change_set])?;
    wait_until(TIMEOUT, "the released stack", || Ok(statuses(account)? == ["CREATE_COMPLETE"; 3]))?;
    for group in ids(account, "::AutoScalingGroup") {
        ensure!(cloud.set_capacity(&group, 1)?.len() == 1, "{group} launched no controller");
    }
    Ok(())
}
