//! `roll`, `pause`, `resume`, `status`, `doctor` and the operation lock. See also `lifecycle::operations`.

mod slow;

use anyhow::Result;
use e2d_tests_stack::{Account, CLUSTER};
use serde_json::Value;
use std::collections::BTreeMap;

pub(crate) const AGENT_GROUP: &str = "k8s-agents-web";

pub(crate) fn status(account: &Account) -> Result<Value> {
    Ok(serde_json::from_str(&account.succeed(&["status", "--json"])?.stdout)?)
}

/// Runs `doctor`, and returns the messages of the failed checks by name.
pub(crate) fn failed_checks(account: &Account) -> Result<BTreeMap<String, String>> {
    let run = account.run(&["doctor", "--json"])?;
    let mut checks: Vec<Value> = serde_json::from_str(&run.stdout)?;
    checks.retain(|check| check["outcome"] == "fail");
    assert_eq!(run.code, Some((!checks.is_empty()).into()), "{run}");
    Ok(checks.iter().map(|check| (check["name"].as_str().unwrap().into(), check["message"].to_string())).collect())
}

/// Creates a node group of the cluster, and returns the ID of its one instance.
pub(crate) fn create_agents(account: &Account) -> Result<String> {
    create_group(account, AGENT_GROUP, CLUSTER)
}

fn create_group(account: &Account, group: &str, cluster: &str) -> Result<String> {
    let tags = [
        ("thunder:sysenv", "acme-aws-us-east-1-shop-dev"),
        ("thunder:service", "k8s-agents"),
        ("thunder:role", cluster),
    ];
    account.cloud.create_group(group, &["us-east-1a"], &tags)?;
    Ok(account.cloud.set_capacity(group, 1)?.remove(0).id)
}
