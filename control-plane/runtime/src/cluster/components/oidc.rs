//! The `oidc_providers` field: its validation, and its conversion to the API server's JWT authenticators.

use super::check::has_private_key;
use crate::cluster::Cluster;
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const DEFAULT_PREFIX: &str = "oidc:";
/// The prefix of Kubernetes' own users and groups, such as `system:masters`.
const RESERVED_PREFIX: &str = "system:";

/// An OIDC provider whose ID tokens the API server accepts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct OidcProvider {
    /// The provider's `https://` URL, exactly as in the `iss` claim.
    pub issuer_url: String,
    /// Client ID that the `aud` claim must contain.
    pub client_id: String,
    /// Claim that holds the username. Defaults to `sub`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username_claim: Option<String>,
    /// Prefix added to usernames. Defaults to `oidc:`. Each further provider must set its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username_prefix: Option<String>,
    /// Claim that holds the user's groups. Without it, users get no groups from the provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups_claim: Option<String>,
    /// Prefix added to group names. Defaults to `username_prefix`, or to `oidc:` if that is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups_prefix: Option<String>,
    /// Claims that a token must have, with their values.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub required_claims: BTreeMap<String, String>,
    /// CA certificates of the provider, in PEM. Defaults to the host's trusted CAs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_authority: Option<String>,
}

impl OidcProvider {
    fn username_prefix(&self) -> &str {
        self.username_prefix.as_deref().unwrap_or(DEFAULT_PREFIX)
    }

    fn groups_prefix(&self) -> &str {
        let inherited = Some(self.username_prefix()).filter(|prefix| !prefix.is_empty());
        self.groups_prefix.as_deref().or(inherited).unwrap_or(DEFAULT_PREFIX)
    }

    /// Returns the provider as an item of `jwt` in an `AuthenticationConfiguration`.
    pub(crate) fn authenticator(&self) -> Value {
        // With an empty prefix, these rules keep the provider from issuing Kubernetes' own identities.
        let rule = |expression: String, what: &str| json!({"expression": expression, "message": format!("{what} must not start with {RESERVED_PREFIX}")});
        let mut rules = vec![rule(format!("!user.username.startsWith('{RESERVED_PREFIX}')"), "the username")];

        let claim = self.username_claim.as_deref().unwrap_or("sub");
        let mut authenticator = json!({
            "issuer": {"url": self.issuer_url, "audiences": [self.client_id]},
            "claimMappings": {"username": {"claim": claim, "prefix": self.username_prefix()}},
        });

        if let Some(claim) = &self.groups_claim {
            authenticator["claimMappings"]["groups"] = json!({"claim": claim, "prefix": self.groups_prefix()});
            let expression = format!("!has(user.groups) || user.groups.all(g, !g.startsWith('{RESERVED_PREFIX}'))");
            rules.push(rule(expression, "a group"));
        }

        if let Some(pem) = &self.certificate_authority {
            authenticator["issuer"]["certificateAuthority"] = json!(pem);
        }
        if !self.required_claims.is_empty() {
            let required = self.required_claims.iter();
            let required = required.map(|(claim, value)| json!({"claim": claim, "requiredValue": value}));
            authenticator["claimValidationRules"] = required.collect();
        }

        authenticator["userValidationRules"] = rules.into();
        authenticator
    }

    /// Validates this OIDC provider, and returns each invalid field with its problem. `earlier` has the providers
    /// listed before it, so that a conflict between two is reported once.
    fn problems(&self, earlier: &[Self], cluster: &Cluster) -> Vec<(&'static str, &'static str)> {
        let url = &self.issuer_url;
        let is_https = url.starts_with("https://") && crate::cluster::check::is_url(url);
        let is_bad_url = !is_https || url.contains(['@', '?', '#']);
        let is_duplicate = earlier.iter().any(|other| other.issuer_url == *url);
        let is_empty = |claim: &Option<String>| claim.as_deref() == Some("");

        // Sharing a prefix lets one provider impersonate the users of another, so it must be explicit.
        let shares_default_prefix = earlier.iter().any(|other| {
            other.username_prefix() == self.username_prefix()
                && (other.username_prefix.is_none() || self.username_prefix.is_none())
        });
        // Likewise for groups, unless the two providers already share their users.
        let shares_default_groups = earlier.iter().any(|other| {
            other.groups_prefix() == self.groups_prefix()
                && other.groups_claim.is_some()
                && self.groups_claim.is_some()
                && other.username_prefix() != self.username_prefix()
                && (other.groups_prefix.is_none() || self.groups_prefix.is_none())
        });

        let has_reserved_groups = self.groups_prefix.as_ref().is_some_and(|prefix| prefix.starts_with(RESERVED_PREFIX));
        let has_bad_ca = self.certificate_authority.as_deref().is_some_and(|pem| {
            has_private_key(pem) || CertificateDer::pem_slice_iter(pem.as_bytes()).flatten().next().is_none()
        });

        let reserved = "must not start with `system:`";
        let checks = [
            (shares_default_groups, "groups_prefix", "defaults to that of another provider; set a different one"),
            (is_bad_url, "issuer_url", "must be an https URL without credentials, query or fragment"),
            (is_duplicate, "issuer_url", "is listed twice"),
            (cluster.service_account_issuers.contains(url), "issuer_url", "must not be a service account issuer"),
            (self.client_id.is_empty(), "client_id", "must not be empty"),
            (is_empty(&self.username_claim), "username_claim", "must not be empty"),
            (shares_default_prefix, "username_prefix", "must differ from that of the other providers"),
            (self.username_prefix().starts_with(RESERVED_PREFIX), "username_prefix", reserved),
            (is_empty(&self.groups_claim), "groups_claim", "must not be empty"),
            (self.groups_prefix.is_some() && self.groups_claim.is_none(), "groups_prefix", "requires `groups_claim`"),
            (has_reserved_groups, "groups_prefix", reserved),
            (self.required_claims.contains_key(""), "required_claims", "must not have an empty claim name"),
            (has_bad_ca, "certificate_authority", "must hold PEM certificates, and no private key"),
        ];

        checks.into_iter().filter(|(fails, ..)| *fails).map(|(_, field, problem)| (field, problem)).collect()
    }
}

pub(super) fn problems(cluster: &Cluster) -> Vec<String> {
    let providers = &cluster.oidc_providers;
    let mut messages = Vec::new();
    for (index, provider) in providers.iter().enumerate() {
        for (field, problem) in provider.problems(&providers[..index], cluster) {
            messages.push(format!("oidc_providers[{index}].{field} {problem}"));
        }
    }
    messages
}

/// Finds the prefix that means "none" to `--oidc-username-prefix`. Reading it that way would rename deployed users.
pub(super) fn warnings(cluster: &Cluster) -> Vec<String> {
    let mut messages = Vec::new();
    for (index, provider) in cluster.oidc_providers.iter().enumerate() {
        if provider.username_prefix() == "-" {
            messages.push(format!(
                "oidc_providers[{index}].username_prefix \"-\" is literal here, so the user NAME becomes -NAME; for no \
                 prefix, set it and any `groups_prefix` to \"\", and update the role bindings"
            ));
        }
    }
    messages
}
