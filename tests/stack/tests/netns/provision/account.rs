//! Commands and account queries that the provisioning tests share.

use anyhow::Result;
use e2d_tests_cloud::Call;
use e2d_tests_stack::{Account, Run, iam};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) const UP: &[&str] = &["up", "--yes", "--no-wait"];
pub(super) const DOWN: &[&str] = &["down", "--yes", "--skip-final-snapshot"];
pub(super) const PURGE: &[&str] = &["down", "--yes", "--delete-backups"];
pub(super) const ENVIRONMENT: &str = "acme-aws-us-east-1-shop-dev";
pub(super) const SECRETS: &str = "/Infrastructure/acme-aws-us-east-1-shop-dev/k8s-controllers/test";

/// Checks the exit code, and that the error has a hint and all of `expected`.
#[track_caller]
pub(super) fn assert_error(run: &Run, exit: i32, expected: &[&str]) {
    let error = run.stderr.split_once("error: ").map_or("", |(_, error)| error);
    let is_complete = error.contains("\nhint: ") && expected.iter().all(|text| error.contains(text));
    assert!(run.code == Some(exit) && is_complete, "expected exit code {exit} and {expected:?}, got {run}");
}

/// Runs a command while the field at a JSON pointer in the cluster file has another value.
pub(super) fn with_edit(account: &Account, pointer: &str, value: Value, command: &[&str]) -> Result<Run> {
    let (parent, field) = pointer.rsplit_once('/').unwrap();
    let mut original = Value::Null;
    account.edit_file(|file| {
        original = file.clone();
        file.pointer_mut(parent).unwrap()[field] = value;
    })?;
    let run = account.run(command);
    account.edit_file(|file| *file = original)?;
    run
}

/// All mutating requests so far, except those for the operation lock.
pub(super) fn changes(account: &Account) -> Vec<Call> {
    account
        .cloud
        .calls()
        .into_iter()
        .filter(|call| call.is_write() && !call.resource.contains("_operations/"))
        .collect()
}

/// Runs `up`, which must change nothing, and returns its report.
pub(super) fn assert_up_to_date(account: &Account) -> Result<String> {
    let before = changes(account).len();
    let run = account.succeed(UP)?;
    assert!(run.stdout.starts_with("No changes."), "{run}");
    assert_eq!(changes(account)[before..], []);
    Ok(run.stdout)
}

pub(super) fn outputs(account: &Account) -> Result<Value> {
    account.outputs()
}

/// The IDs of the stacks' resources of one type.
pub(super) fn ids(account: &Account, kind: &str) -> Vec<String> {
    account.cloud.resources().into_iter().filter(|one| one.kind.ends_with(kind)).map(|one| one.id).collect()
}

/// One field of each item of a listing.
pub(super) fn list(account: &Account, service: &str, items: &str, field: &str) -> Result<Vec<String>> {
    let response = account.cloud.call(&format!("{service}:Describe{items}"), &[])?;
    Ok(response.list(&format!("Describe{items}Result/{items}")).iter().map(|item| item.text(field).into()).collect())
}

pub(super) fn statuses(account: &Account) -> Result<Vec<String>> {
    list(account, "cloudformation", "Stacks", "StackStatus")
}

pub(super) fn capacities(account: &Account) -> Result<Vec<String>> {
    list(account, "autoscaling", "AutoScalingGroups", "DesiredCapacity")
}

/// The decrypted parameters in a directory of the cluster's path, by relative name.
pub(super) fn parameters(account: &Account, directory: &str) -> Result<BTreeMap<String, String>> {
    let path = format!("{SECRETS}/{directory}");
    let request = json!({"Path": path, "Recursive": true, "WithDecryption": true});
    let response = account.cloud.call_json("ssm:GetParametersByPath", &request)?;
    let entry = |one: &Value| (one["Name"].as_str().unwrap().replace(&path, ""), one["Value"].as_str().unwrap().into());
    Ok(response["Parameters"].as_array().unwrap().iter().map(entry).collect())
}

/// Stores an object where e2d would write a backup.
pub(super) fn add_backup(account: &Account, cluster: &str) -> Result<()> {
    account.cloud.call_rest("s3", &format!("PUT /{}/{cluster}/backup", ids(account, "::Bucket")[0]), "data").map(drop)
}

/// The XML listing of all object versions.
pub(super) fn versions(account: &Account) -> Result<String> {
    account.cloud.call_rest("s3", &format!("GET /{}?versions", ids(account, "::Bucket")[0]), "")
}

/// Checks that the documented operator policy allows every request so far, and ends the test.
pub(super) fn finish(account: Account) -> Result<()> {
    iam::ensure_operator_may(&account.cloud.calls())?;
    account.finish()
}
