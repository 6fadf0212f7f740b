//! Roles without AWS permissions, which the IAM authenticator maps to Kubernetes users.

use super::builder::Builder;
use crate::Error;
use crate::names::SERVICE;
use crate::policy::deny;
use crate::template::Resource;
use serde_json::json;

const SESSION_NAME: &str = "sts:RoleSessionName";

pub(super) fn add_admin(stack: &mut Builder<'_>) -> Result<Resource, Error> {
    stack.role("AdminRole", "/", &[stack.trust_account()], &[])
}

/// Adds the role that workers assume. The caller picks the session name, which becomes its Node name, so only worker
/// names are allowed.
pub(super) fn add_bootstrap(stack: &mut Builder<'_>) -> Result<Resource, Error> {
    let workers: Vec<String> = stack.config.agent_name_prefixes.iter().map(|prefix| format!("{prefix}*")).collect();
    let account = json!({"AWS": stack.arn("iam", "root")});
    let trust = [
        stack.trust_account().when("StringLike", SESSION_NAME, workers),
        deny(&["sts:AssumeRole"]).principal(account).when("StringLike", SESSION_NAME, format!("{SERVICE}-*")),
    ];
    stack.role("BootstrapRole", "/", &trust, &[])
}
