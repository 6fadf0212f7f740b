//! Evaluates the generated IAM policies with an independent simulator, `iam-simulate`.

use anyhow::{Context, Result, bail, ensure};
use e2d_testkit::Parts;
use e2d_tests_cloud::{Call, Resource};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::Command;

const ACCOUNT: &str = "123456789012";

/// A request by a role, with the policies that apply to it.
#[derive(Clone, Debug, Serialize)]
pub struct Request(Value);

impl Request {
    /// `role` holds the resolved properties of an `AWS::IAM::Role`.
    #[must_use]
    pub fn new(role_arn: &str, role: &Value, action: &str, resource: &str) -> Self {
        let policies = role["Policies"].as_array().into_iter().flatten();
        let policies = policies.map(|policy| json!({"name": policy["PolicyName"], "policy": policy["PolicyDocument"]}));
        Self(json!({
            "request": {
                "principal": role_arn,
                "action": action,
                "resource": {"resource": resource, "accountId": ACCOUNT},
                "contextVariables": {},
            },
            "identityPolicies": policies.collect::<Value>(),
            "serviceControlPolicies": [],
            "resourceControlPolicies": [],
        }))
    }

    /// Sets a condition key.
    #[must_use]
    pub fn with(mut self, key: &str, value: &str) -> Self {
        self.0["request"]["contextVariables"][key] = value.into();
        self
    }

    /// Sets the resource's own policy: a key, bucket or trust policy.
    #[must_use]
    pub fn resource_policy(mut self, policy: &Value) -> Self {
        self.0["resourcePolicy"] = policy.clone();
        self
    }

    /// The principal, action, resource and condition keys.
    #[must_use]
    pub fn describe(&self) -> String {
        self.0["request"].to_string()
    }
}

/// Returns whether each request is allowed. An unknown action or invalid policy is an error, not a denial.
pub fn simulate(requests: &[Request]) -> Result<Vec<bool>> {
    let input = tempfile::NamedTempFile::new()?;
    fs_err::write(input.path(), serde_json::to_vec(requests)?)?;
    let output = Command::new(Parts::locate()?.binary("iam-simulate")?).arg(input.path()).output()?;
    let results = String::from_utf8(output.stdout)?;
    let is_complete = output.status.success() && results.lines().count() == requests.len();
    ensure!(is_complete, "iam-simulate failed: {}", String::from_utf8_lossy(&output.stderr));
    let parse = |(result, request): (&str, &Request)| match result {
        "Allowed" => Ok(true),
        "ImplicitlyDenied" | "ExplicitlyDenied" => Ok(false),
        error => bail!("cannot simulate {}: {error}", request.describe()),
    };
    results.lines().zip(requests).map(parse).collect()
}

/// Returns the instances' calls that the role of their profile or session does not allow.
pub fn denied_calls(resources: &[Resource], calls: &[Call]) -> Result<Vec<String>> {
    // GetCallerIdentity needs no permission.
    let calls = calls.iter().filter(|call| call.instance.is_some() && call.action != "sts:GetCallerIdentity");
    let distinct: BTreeSet<_> = calls.map(|call| (&call.role, &call.action, &call.resource, &call.context)).collect();
    ensure!(!distinct.is_empty(), "no calls by instances were recorded");
    let key = resources.iter().find(|resource| resource.logical_id == "Key").context("the stack has no key")?;
    let requests = distinct.into_iter().map(|(role, action, resource, context)| {
        let role = resources.iter().find(|one| one.kind == "AWS::IAM::Role" && Some(&one.id) == role.as_ref());
        let role = role.with_context(|| format!("{action} was called without a role"))?;
        let request = Request::new(&role.arn, &role.properties, action, resource);
        let request = context.iter().fold(request, |request, (key, value)| request.with(key, value));
        Ok(if action.starts_with("kms:") { request.resource_policy(&key.properties["KeyPolicy"]) } else { request })
    });
    let requests = requests.collect::<Result<Vec<_>>>()?;
    let results = requests.iter().zip(simulate(&requests)?);
    Ok(results.filter(|(_, is_allowed)| !is_allowed).map(|(request, _)| request.describe()).collect())
}

/// Fails if the documented operator policy lacks the action of one of these calls.
pub fn ensure_operator_may<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Result<()> {
    let policy: Value = serde_json::from_str(include_str!("../../../docs/reference/operator-policy.json"))?;
    let statements = policy["Statement"].as_array().context("the policy has no statements")?;
    let actions = statements.iter().filter_map(|statement| statement["Action"].as_array()).flatten();
    let patterns: Vec<&str> = actions.filter_map(Value::as_str).collect();

    for Call { action, .. } in calls {
        let allows =
            |pattern: &&str| pattern.strip_suffix('*').map_or(action == pattern, |start| action.starts_with(start));
        ensure!(patterns.iter().any(allows), "operator-policy.json lacks {action}");
    }
    Ok(())
}
