//! STS sessions. `AssumeRoleWithWebIdentity` verifies the token and the role's trust policy. `AssumeRole` admits every
//! caller, and no request's signature is checked.

use crate::api::Api;
use crate::gateway::header;
use crate::query::{ApiError, Query};
use crate::resource::{OIDC_PROVIDER, Resource, entries, scalar};
use crate::state::{ACCOUNT, State};
use crate::{Cloud, Element, Instance, cloudfront, iam, lock};
use anyhow::{Context as _, Result, bail, ensure};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use e2d_testkit::{Parts, run_command};
use hyper::Request;
use hyper::http::request::Parts as Head;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::process::Command;
use std::time::Duration;

/// The access key ID of a session is this prefix and the session's index.
const KEY_PREFIX: &str = "ASIA";

impl Cloud {
    /// Exchanges a token for a session of `role`, and returns the session's ARN. Does not need an enforced VPC.
    pub fn assume_role_with_web_identity(&self, role: &str, token: &str) -> Result<String> {
        let params = [("RoleArn", role), ("RoleSessionName", "test"), ("WebIdentityToken", token)];
        let (head, ()) = Request::new(()).into_parts();
        let response = call(&self.api, &Query::new("sts:AssumeRoleWithWebIdentity", &params), &head)?;
        Ok(Element::parse(&response)?.text("AssumeRoleWithWebIdentityResult/AssumedRoleUser/Arn").into())
    }
}

/// Returns the header and the claims of a JWT, without verifying it.
pub fn decode_jwt(token: &str) -> Result<(Value, Value)> {
    let decode = |index: usize| -> Result<Value> {
        let part = token.split('.').nth(index).context("not a JWT")?;
        Ok(serde_json::from_slice(&BASE64_URL_SAFE_NO_PAD.decode(part)?)?)
    };
    Ok((decode(0)?, decode(1)?))
}

/// Returns the response's body. An error that is not an [`ApiError`] is a denial.
pub(crate) fn call(api: &Api, query: &Query, head: &Head) -> Result<String> {
    let action = query.get("Action");
    if action == "GetCallerIdentity" {
        return Ok(caller_identity(api, query, head));
    }
    let role = lock(&api.state).resources.iter().find(|role| role.arn == query.get("RoleArn")).cloned();
    let role = role.with_context(|| format!("Not authorized to perform sts:{action}"))?;
    match action {
        "AssumeRole" => {}
        "AssumeRoleWithWebIdentity" => {
            let invalid = |error| ApiError::new("sts", 400, "InvalidIdentityToken", &format!("{error:#}"));
            let (provider, claims) = verify(api, query.get("WebIdentityToken")).map_err(invalid)?;
            ensure!(is_trusted(&role, &provider, &claims), "Not authorized to perform sts:{action}");
        }
        _ => bail!("the test cloud does not support {action}"),
    }
    let arn = format!("arn:aws:sts::{ACCOUNT}:assumed-role/{}/{}", role.id, query.get("RoleSessionName"));
    let sessions = &mut lock(&api.state).sessions;
    sessions.push(arn.clone());
    let response = query.response(&[
        ("AssumedRoleUser/Arn", &arn),
        ("Credentials/AccessKeyId", &format!("{KEY_PREFIX}{:016}", sessions.len() - 1)),
        ("Credentials/SecretAccessKey", "secret"),
        ("Credentials/SessionToken", "token"),
        ("Credentials/Expiration", &format!("{:.0}", Timestamp::now() + Duration::from_hours(1))),
    ]);
    Ok(response.to_string())
}

/// Converts an error of [`call`] to its response.
pub(crate) fn to_api_error(error: anyhow::Error) -> ApiError {
    error.downcast().unwrap_or_else(|error| ApiError::new("sts", 403, "AccessDenied", &format!("{error:#}")))
}

/// Returns the name of the role that signed a request: that of its session, or else that of the instance's profile.
pub(crate) fn role(state: &State, instance: Option<&Instance>, head: &Head) -> Option<String> {
    if let Some(arn) = credential(head).and_then(|credential| session(state, credential)) {
        return arn.split('/').nth(1).map(String::from);
    }
    let arn = instance?.launch.as_ref()?.data["IamInstanceProfile"]["Arn"].as_str()?;
    Some(scalar(&state.resources.iter().find(|profile| profile.arn == arn)?.properties["Roles"][0]))
}

fn credential(head: &Head) -> Option<&str> {
    Some(header(head, "authorization").split_once("Credential=")?.1)
}

/// Returns the ARN of the session whose access key ID starts `credential`.
fn session(state: &State, credential: &str) -> Option<String> {
    let index: usize = credential.split('/').next()?.strip_prefix(KEY_PREFIX)?.parse().ok()?;
    state.sessions.get(index).cloned()
}

/// A key that is not a session's belongs to the account's root user.
fn caller_identity(api: &Api, query: &Query, head: &Head) -> String {
    let session = session(&lock(&api.state), credential(head).unwrap_or(query.get("X-Amz-Credential")));
    let arn = session.unwrap_or_else(|| format!("arn:aws:iam::{ACCOUNT}:root"));
    let user = arn.rsplit_once('/').map_or_else(|| ACCOUNT.into(), |(_, session)| format!("AROAEXAMPLE:{session}"));
    let result = json!({"GetCallerIdentityResult": {"Account": ACCOUNT, "Arn": arn, "UserId": user}});
    if header(head, "accept") == "application/json" {
        json!({"GetCallerIdentityResponse": result}).to_string()
    } else {
        Element::from_json("GetCallerIdentityResponse", &result).to_string()
    }
}

/// Returns the OIDC provider of the token's issuer, and the claims once `joserfc` has verified them with the keys that
/// the issuer publishes.
fn verify(api: &Api, token: &str) -> Result<(Resource, Value)> {
    let (_, unverified) = decode_jwt(token)?;
    let issuer = scalar(&unverified["iss"]);
    let is_provider = |one: &&Resource| one.kind == OIDC_PROVIDER && one.text("Url") == issuer;
    let provider = lock(&api.state).resources.iter().find(is_provider).cloned();
    let provider = provider.with_context(|| format!("No OpenIDConnect provider found in your account for {issuer}"))?;
    let discovery: Value =
        serde_json::from_str(&cloudfront::fetch(api, &format!("{issuer}/.well-known/openid-configuration"))?)?;
    let keys = cloudfront::fetch(api, &scalar(&discovery["jwks_uri"]))?;
    let mut python = Command::new(Parts::locate()?.binary("moto_server")?.with_file_name("python"));
    python.args(["-I", "-c", include_str!("verify_token.py"), token, &keys, &scalar(&discovery["issuer"])]);
    let claims = run_command(python.arg(provider.properties["ClientIdList"].to_string()));
    let claims = claims.ok().context("the token's signature, issuer, audience or expiry is invalid")?;
    Ok((provider, serde_json::from_str(&claims)?))
}

/// Evaluates the `Allow` statements of a trust policy, with `StringEquals` and `StringLike` on `aud` and `sub`.
fn is_trusted(role: &Resource, provider: &Resource, claims: &Value) -> bool {
    let host = provider.text("Url").trim_start_matches("https://");
    let holds = |operator: &str, key: &str, allowed: &Value| {
        let Some(claim @ ("aud" | "sub")) = key.strip_prefix(host).and_then(|key| key.strip_prefix(':')) else {
            return false;
        };
        let matches = |pattern: &str, value: &str| match operator {
            "StringEquals" => pattern == value,
            "StringLike" => iam::glob(pattern, value),
            _ => false,
        };
        let values = iam::list(&claims[claim]);
        iam::list(allowed).iter().any(|one| values.iter().any(|value| matches(&scalar(one), &scalar(value))))
    };
    iam::list(&role.properties["AssumeRolePolicyDocument"]["Statement"]).iter().any(|statement| {
        let mut conditions = entries(&statement["Condition"]);
        statement["Effect"] == "Allow"
            && iam::list(&statement["Action"]).contains(&json!("sts:AssumeRoleWithWebIdentity"))
            && iam::list(&statement["Principal"]["Federated"]).contains(&json!(provider.arn))
            && conditions.all(|(operator, keys)| entries(keys).all(|(key, allowed)| holds(operator, key, allowed)))
    })
}
