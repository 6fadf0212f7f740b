//! Runs the commands of the units in `deploy/schedule`, and judges their requests by the policy beside them.

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::repository_path;
use e2d_tests_cloud::{Call, Resource};
use e2d_tests_stack::iam::{Request, simulate};
use e2d_tests_stack::{Account, CLUSTER};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const ACCOUNT: &str = "123456789012";
/// Needed only for a launch that is late, and for an instance that is protected from scale-in.
const OCCASIONAL_ACTIONS: [&str; 2] = ["autoscaling:DescribeScalingActivities", "autoscaling:SetInstanceProtection"];
/// `resume` looks for deleted backups if it may. The policy gives no access to them, so this request is denied here.
const DENIED_ACTION: &str = "s3:ListBucket";

/// Runs the `ExecStart` line of the `pause` or `resume` unit, and returns its AWS requests.
pub(super) fn start(account: &Account, verb: &str) -> Result<Vec<Call>> {
    let unit = read(&format!("control-plane-{verb}@.service"))?;
    let line = unit.lines().find_map(|line| line.strip_prefix("ExecStart=/usr/bin/")).context("no ExecStart")?;
    let line = line.replace("%i", CLUSTER).replace("${CREDENTIALS_DIRECTORY}", account.path().as_str());
    let words = shlex::split(&line).context("invalid ExecStart")?;

    let before = account.cloud.calls().len();
    account.cloud.configure(|conditions| conditions.operator.denied_action = Some(DENIED_ACTION.into()));
    let output = account.command(&words[0]).args(&words[1..]).current_dir("/").env_remove("HOME").output()?;
    account.cloud.configure(|conditions| conditions.operator.denied_action = None);

    let log = String::from_utf8_lossy(&output.stderr);
    fs_err::write(account.path().join(format!("commands/timer-{verb}.err")), &output.stderr)?;
    ensure!(output.status.success() && !log.contains("warning:"), "{line}: {}\n{log}", output.status);

    // GetCallerIdentity needs no permission.
    let mut calls = account.cloud.calls().split_off(before);
    calls.retain(|call| {
        call.instance.is_none() && !["sts:GetCallerIdentity", DENIED_ACTION].contains(&call.action.as_str())
    });
    Ok(calls)
}

/// Checks that the policy allows `calls`, has no other action, and is of no use on another cluster.
pub(super) fn check_policy(account: &Account, mut calls: BTreeSet<Call>) -> Result<()> {
    let resources = account.cloud.resources();
    let key = resources.iter().find(|resource| resource.logical_id == "Key").context("the stack has no key")?;
    calls.insert(decryption_by_parameter_store(key));

    let own = policy(account, CLUSTER)?;
    let denied = judge(&own, key, &calls, false)?;
    ensure!(denied.is_empty(), "the policy does not allow {denied:#?}");

    let statements = own["Statement"].as_array().into_iter().flatten();
    let actions = statements.filter_map(|statement| statement["Action"].as_array()).flatten();
    for action in actions.filter_map(Value::as_str) {
        let is_used = calls.iter().any(|call| call.action == action);
        ensure!(is_used || OCCASIONAL_ACTIONS.contains(&action), "the policy does not need {action}");
    }

    calls.retain(|call| call.is_write() || call.resource != "*");
    let allowed = judge(&policy(account, "other")?, key, &calls, true)?;
    ensure!(allowed.is_empty(), "another cluster's policy allows {allowed:#?}");
    Ok(())
}

/// Parameter Store makes this request on the caller's behalf, so the gateway does not see it.
fn decryption_by_parameter_store(key: &Resource) -> Call {
    let context = [
        ("kms:ViaService".into(), "ssm.us-east-1.amazonaws.com".into()),
        ("kms:ResourceAliases".into(), format!("alias/k8s-controllers/{CLUSTER}/{CLUSTER}")),
    ];
    Call {
        instance: None,
        role: None,
        action: "kms:Decrypt".into(),
        resource: key.arn.clone(),
        context: context.into(),
    }
}

/// Returns the calls that the policy allows, or those that it denies.
fn judge<'a>(policy: &Value, key: &Resource, calls: &'a BTreeSet<Call>, allowed: bool) -> Result<Vec<&'a Call>> {
    let role = json!({"Policies": [{"PolicyName": "schedule", "PolicyDocument": policy}]});
    let request = |call: &Call| {
        let request =
            Request::new(&format!("arn:aws:iam::{ACCOUNT}:role/schedule"), &role, &call.action, &call.resource);
        let request = call.context.iter().fold(request, |request, (name, value)| request.with(name, value));
        if call.action.starts_with("kms:") { request.resource_policy(&key.properties["KeyPolicy"]) } else { request }
    };

    let verdicts = simulate(&calls.iter().map(request).collect::<Vec<_>>())?;
    Ok(calls.iter().zip(verdicts).filter(|(_, verdict)| *verdict == allowed).map(|(call, _)| call).collect())
}

/// Fills in the policy for a cluster in the account's environment.
fn policy(account: &Account, cluster: &str) -> Result<Value> {
    let outputs = account.outputs()?;
    let bucket = outputs["backup_url"].as_str().and_then(|url| url.split('/').nth(2)).context("no backup URL")?;
    let stack = format!("k8s-controllers-{cluster}");

    let mut text = read("policy.json")?;
    for (name, value) in [
        ("ACCOUNT", ACCOUNT),
        ("REGION", "us-east-1"),
        ("SYSENV", CLUSTER),
        ("CLUSTER", cluster),
        ("STACK", stack.as_str()),
        ("BUCKET", bucket),
    ] {
        text = text.replace(&format!("${{{name}}}"), value);
    }
    Ok(serde_json::from_str(&text)?)
}

fn read(name: &str) -> Result<String> {
    Ok(fs_err::read_to_string(repository_path("deploy/schedule").join(name))?)
}
