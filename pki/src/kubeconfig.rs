//! Renders kubeconfigs: API server address, CA and client credentials.
//!
//! The output is a fixed template, so that every copy of an embedded private key can be zeroized. Values are quoted
//! as JSON strings, which are valid YAML.

use crate::base64;
use camino::Utf8Path;
use serde_json::Value;
use std::fmt::Write;
use zeroize::Zeroizing;

#[doc(hidden)]
pub use crate::compat::kubeconfig::*;

#[derive(Clone, Copy)]
pub enum Credential<'a> {
    /// A certificate and key in files, which clients reload when they change.
    Files { certificate: &'a Utf8Path, key: &'a Utf8Path },
    /// A PEM certificate and key embedded in the kubeconfig.
    Inline { certificate: &'a str, key: &'a str },
    /// An IAM token from `aws-iam-authenticator`, which must be in the client's `PATH`.
    AwsIam {
        /// The IAM role to assume. Without one, the client's own identity is used.
        role: Option<&'a str>,
        /// The AWS profile. Without one, the environment and the AWS defaults apply.
        profile: Option<&'a str>,
    },
}

/// The CA bundle that the client uses to verify the API server.
#[derive(Clone, Copy, Debug)]
pub enum CaBundle<'a> {
    /// The path of a PEM file.
    File(&'a Utf8Path),
    /// PEM certificates embedded in the kubeconfig.
    Inline(&'a str),
}

/// A kubeconfig with one cluster, one user, and one context, which is the current context.
pub struct Kubeconfig<'a> {
    /// The name of the cluster and of the context.
    pub cluster: &'a str,
    /// The API server's URL, `https://HOST:PORT`.
    pub server: &'a str,
    /// The CA bundle that verifies the API server.
    pub authority: CaBundle<'a>,
    /// The name of the user entry. It has no meaning outside this file.
    pub user: &'a str,
    pub credential: Credential<'a>,
}

impl Kubeconfig<'_> {
    /// Renders the kubeconfig. The result may contain a private key.
    #[must_use]
    pub fn to_yaml(&self) -> Zeroizing<String> {
        let Self { cluster, server, authority, user, credential } = self;
        let cluster = quoted(cluster);
        let user = quoted(user);

        // Large enough never to reallocate, which would leave a copy of the key in freed memory.
        let mut text = Zeroizing::new(String::with_capacity(64 * 1024));
        let mut line = |depth: usize, key: &str, value: &str| {
            let space = if value.is_empty() { "" } else { " " };
            // Writing into a string cannot fail.
            let _ = writeln!(text, "{:1$}{key}:{space}{value}", "", 2 * depth);
        };

        line(0, "apiVersion", "v1");
        line(0, "kind", "Config");
        line(0, "current-context", &cluster);

        line(0, "clusters", "");
        line(0, "- name", &cluster);
        line(1, "cluster", "");
        line(2, "server", &quoted(server));
        match authority {
            CaBundle::File(path) => line(2, "certificate-authority", &quoted(path.as_str())),
            CaBundle::Inline(pem) => line(2, "certificate-authority-data", &base64::encode(pem.as_bytes())),
        }

        line(0, "contexts", "");
        line(0, "- name", &cluster);
        line(1, "context", "");
        line(2, "cluster", &cluster);
        line(2, "user", &user);

        line(0, "users", "");
        line(0, "- name", &user);
        line(1, "user", "");
        match credential {
            Credential::Files { certificate, key } => {
                line(2, "client-certificate", &quoted(certificate.as_str()));
                line(2, "client-key", &quoted(key.as_str()));
            }
            Credential::Inline { certificate, key } => {
                line(2, "client-certificate-data", &base64::encode(certificate.as_bytes()));
                line(2, "client-key-data", &base64::encode(key.as_bytes()));
            }
            Credential::AwsIam { role, profile } => {
                line(2, "exec", "");
                line(3, "apiVersion", "client.authentication.k8s.io/v1");
                line(3, "interactiveMode", "IfAvailable");
                line(3, "command", "aws-iam-authenticator");
                let role = role.map_or_default(|role| format!(", \"-r\", {}", quoted(role)));
                line(3, "args", &format!("[\"token\", \"-i\", {cluster}{role}]"));
                if let Some(profile) = profile {
                    line(3, "env", &format!("[{{name: AWS_PROFILE, value: {}}}]", quoted(profile)));
                }
            }
        }

        text
    }
}

/// Returns the PEM certificate and key that [`Credential::Inline`] embedded in a kubeconfig for `user`.
#[must_use]
pub fn inline_credential(kubeconfig: &Value, user: &str) -> Option<(String, Zeroizing<String>)> {
    let entry = kubeconfig["users"].as_array()?.iter().find(|entry| entry["name"] == user)?;
    let read = |key: &str| {
        let text = base64::decode(entry["user"][key].as_str()?.as_bytes())?;
        Some(Zeroizing::new(str::from_utf8(&text).ok()?.to_owned()))
    };
    Some((read("client-certificate-data")?.to_string(), read("client-key-data")?))
}

fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}
