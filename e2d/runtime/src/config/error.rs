//! Configuration errors and their hints.
//!
//! Each error names the key, the source of the value, the value unless it is secret, and the allowed values. Errors are
//! collected and reported together, before any file is written or socket opened.

use super::key::{Decl, Support};
use super::route::RouteError;
use crate::code::Code;
use e2d_etcd::launch::ExtraError;
use e2d_terminal::exit::{ErrorReport, Exit, Failure};
use e2d_terminal::stray;
use std::fmt;
use std::path::PathBuf;

/// The maximum number of characters of a value that a message quotes.
const MAX_QUOTED_CHARS: usize = 200;

/// Why a parser rejected a value. Never contains a secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ValueError {
    /// What is wrong, as a phrase to embed in a message.
    pub reason: String,
    /// How to fix it; `None` to derive the hint from the key's declaration.
    pub hint: Option<String>,
    /// Whether the value is well-formed, but asks for something that this version does not support.
    pub unsupported: bool,
}

impl ValueError {
    /// Creates the error for an invalid value.
    #[must_use]
    pub fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), hint: None, unsupported: false }
    }

    /// Creates the error for an invalid value, with a hint that replaces the key's example.
    #[must_use]
    pub fn with_hint(reason: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { reason: reason.into(), hint: Some(hint.into()), unsupported: false }
    }

    /// Creates the error for a value that this version does not support. Such a value is rejected, never ignored.
    #[must_use]
    pub fn unsupported(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), hint: None, unsupported: true }
    }
}

/// Where a value was set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Origin {
    /// A flag, by the name or alias that was used.
    Flag(String),
    /// An environment variable.
    Variable(String),
    /// The configuration file and a 1-based line number.
    File(PathBuf, usize),
    /// The key's default.
    Default,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Flag(name) => write!(f, "flag --{name}"),
            Self::Variable(name) => write!(f, "variable {name}"),
            Self::File(path, line) => write!(f, "file {}:{line}", path.display()),
            Self::Default => f.write_str("default"),
        }
    }
}

/// One configuration error. Nothing was started or changed.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A value is invalid for its key.
    #[error("{key} = {shown} ({origin}): {reason}; allowed: {allowed}", key = key.name, allowed = key.allowed)]
    BadValue {
        key: &'static Decl,
        origin: Origin,
        /// The value, quoted and with secrets hidden.
        shown: String,
        reason: String,
        hint: String,
    },
    /// A value asks for something that this version does not support.
    #[error("{key} = {shown} ({origin}) is not supported: {reason}", key = key.name)]
    Unsupported {
        key: &'static Decl,
        origin: Origin,
        /// The value, quoted and with secrets hidden.
        shown: String,
        reason: String,
        hint: String,
    },
    /// A key is set twice in the same source with different values, for example through an alias.
    #[error("{key} has conflicting values from {first} and {second}", key = key.name)]
    Conflict { key: &'static Decl, first: Origin, second: Origin },
    /// The configuration file has an unknown key.
    #[error("unknown key {name} ({origin})")]
    UnknownKey {
        /// The key as written in the file.
        name: String,
        origin: Origin,
        hint: String,
    },
    /// The configuration file could not be read.
    #[error("cannot read configuration file {}", path.display())]
    FileUnreadable { path: PathBuf, source: std::io::Error },
    /// The configuration file exceeds the size limit.
    #[error("configuration file {} is larger than {limit_bytes} bytes", path.display())]
    FileTooLarge { path: PathBuf, limit_bytes: u64 },
    /// The configuration file is not valid TOML.
    #[error("{origin} is not valid TOML: {reason}")]
    FileMalformed { origin: Origin, reason: String },
    /// A listen address is not loopback, and TLS is not configured (S18).
    #[error("{key} = {address} ({origin}) is not a loopback address, and TLS is not configured", key = key.name)]
    BeyondLoopback { key: &'static Decl, origin: Origin, address: String },
    /// Only some of the files that mutual TLS needs are set.
    #[error("incomplete TLS configuration: {given} set without {missing}")]
    IncompleteKeys {
        /// The names of the keys that are set.
        given: String,
        /// The names of the keys that are missing.
        missing: String,
    },
    /// Only one of the AWS access key ID and the secret access key is set.
    #[error("{given} is set without {missing}")]
    HalfKey {
        /// The name of the key that is set.
        given: String,
        /// The name of the key that is missing.
        missing: String,
    },
    /// Backup encryption is enabled without a matching master key.
    #[error("snapshot-encryption ({origin}) is enabled without a matching master key")]
    NoArchiveKey { origin: Origin },
    /// The cluster size is above one, but there are neither seeds nor peer discovery.
    #[error("required-cluster-size = {size} ({origin}) needs the addresses of the other nodes")]
    NoPeers { size: usize, origin: Origin },
    /// Two listeners have the same address.
    #[error("{first} and {second} both listen on {address}", first = first.name, second = second.name)]
    SameAddress { first: &'static Decl, second: &'static Decl, address: String },
    /// The election timeout is below five heartbeat intervals, which etcd rejects.
    #[error("etcd-election-ms ({election_ms}) must be at least five times etcd-heartbeat-ms ({heartbeat_ms})")]
    ElectionTooShort { election_ms: u64, heartbeat_ms: u64 },
    /// The values of `--etcd-arg` conflict.
    #[error("etcd-arg has conflicting values")]
    EtcdArgs(#[source] ExtraError),
    /// `--host` is not set, and this host's address could not be detected.
    #[error("host is not set and cannot be detected from the default route")]
    NoHost(#[source] RouteError),
}

impl ConfigError {
    /// Creates the error for an invalid or unsupported value of `key`.
    #[must_use]
    pub fn of(key: &'static Decl, origin: Origin, text: &str, fault: ValueError) -> Self {
        let shown = display_value(key, text);
        let hint = fault.hint.unwrap_or_else(|| match key.effect {
            Support::Later(hint) | Support::Gone(hint) => hint.to_owned(),
            Support::Works => match stray::find(text) {
                Some(stray) => format!("the value {stray}; {}, {}", stray.fix(), example(key, &origin)),
                None => example(key, &origin),
            },
        });
        let reason = fault.reason;
        if fault.unsupported {
            Self::Unsupported { key, origin, shown, reason, hint }
        } else {
            Self::BadValue { key, origin, shown, reason, hint }
        }
    }

    /// Returns how the operator can fix the error.
    #[must_use]
    pub fn hint(&self) -> String {
        match self {
            Self::BadValue { hint, .. } | Self::Unsupported { hint, .. } | Self::UnknownKey { hint, .. } => {
                hint.clone()
            }
            Self::Conflict { key, .. } => format!("set {} only once", key.name),
            Self::FileUnreadable { .. } => "set --config or E2D_CONFIG to a readable file".into(),
            Self::FileTooLarge { .. } => "check the path in --config or E2D_CONFIG".into(),
            Self::FileMalformed { .. } => "correct the file; `e2d generate config` prints a sample file".into(),
            Self::BeyondLoopback { .. } => "set ca-cert, ca-key, peer-cert, peer-key, server-cert and server-key \
                (`e2d pki init` and `e2d pki gencerts` create them), listen on 127.0.0.1, or allow unauthenticated \
                access with --insecure"
                .into(),
            Self::IncompleteKeys { .. } => "TLS is always mutual, so set all of them or none; `e2d pki gencerts` \
                issues certificates for the node and a client, and a new cluster without --ca-key gets its gossip key \
                from `(umask 077; set -C; openssl rand -base64 32 >gossip.key)`"
                .into(),
            Self::HalfKey { .. } => "set both, or neither to use the AWS default credential chain".into(),
            Self::NoArchiveKey { .. } => {
                "set --snapshot-key-file, --snapshot-passphrase-file or --snapshot-kms-key; the backup key is no \
                 longer derived from the CA key"
                    .into()
            }
            Self::NoPeers { .. } => {
                "set --bootstrap-addrs 10.0.0.1,10.0.0.2,10.0.0.3, or --peer-discovery on EC2".into()
            }
            Self::SameAddress { second, .. } => format!("use a different port for {}", second.name),
            Self::ElectionTooShort { heartbeat_ms, .. } => {
                format!("set etcd-election-ms to {} or more", heartbeat_ms.saturating_mul(5))
            }
            Self::EtcdArgs(_) => "pass each etcd flag only once".into(),
            Self::NoHost(_) => "retry once the network is up, or set --host".into(),
        }
    }

    /// Returns whether a retry may succeed, because the cause is the host's network rather than the configuration.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::NoHost(_))
    }
}

/// All errors of a rejected configuration. There is at least one.
#[derive(Debug, thiserror::Error)]
#[error("invalid configuration")]
pub struct InvalidConfigError {
    /// The errors, in the order in which they were found.
    pub problems: Vec<ConfigError>,
}

impl InvalidConfigError {
    /// Returns whether all the errors are transient.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        self.problems.iter().all(ConfigError::is_transient)
    }
}

impl From<ConfigError> for InvalidConfigError {
    fn from(problem: ConfigError) -> Self {
        Self { problems: vec![problem] }
    }
}

/// A likely configuration mistake that does not prevent startup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Warning {
    pub message: String,
    /// How to fix it.
    pub hint: String,
}

/// Formats a value for a message: quoted, truncated, and without a URL's credentials. A secret is hidden entirely, even if
/// it was given in place of its file.
pub(super) fn display_value(key: &Decl, text: &str) -> String {
    let names_secret_file = key.value_name.starts_with("FILE")
        && ["key", "passphrase", "password"].iter().any(|secret| key.name.contains(secret));
    if key.secret || (names_secret_file && e2d_support::input::may_be_secret(text)) {
        return "<hidden>".into();
    }
    let text = hide_credentials(text);
    if text.chars().count() <= MAX_QUOTED_CHARS {
        return format!("{text:?}");
    }
    let start: String = text.chars().take(MAX_QUOTED_CHARS).collect();
    format!("{start:?} (truncated)")
}

/// Hides the password of a URL, and the query of a signed one.
pub fn hide_credentials(text: &str) -> String {
    let text = match (text.split_once("://"), text.rsplit_once('@')) {
        (Some((scheme, _)), Some((_, rest))) => format!("{scheme}://<hidden>@{rest}"),
        _ => text.to_owned(),
    };

    match text.split_once('?') {
        Some((url, query)) if query.contains("sig=") || query.contains("Signature=") => format!("{url}?<hidden>"),
        _ => text,
    }
}

/// Formats the key's example in the syntax of the source that set the invalid value.
fn example(key: &Decl, origin: &Origin) -> String {
    let example = key.example;
    match origin {
        Origin::Variable(name) => format!("for example {name}={example}"),
        Origin::File(..) => format!("for example {}", key.file_line(example)),
        Origin::Flag(_) | Origin::Default if key.is_switch() => format!("for example --{}={example}", key.name),
        Origin::Flag(_) | Origin::Default => format!("for example --{} {example}", key.name),
    }
}

/// Reports every configuration problem. The failure is retryable only if all of them are.
impl From<InvalidConfigError> for Failure {
    fn from(refused: InvalidConfigError) -> Self {
        let (exit, code) = if refused.is_transient() {
            (Exit::TryAgain, Code::HostAddressUnknown)
        } else {
            (Exit::BadConfiguration, Code::ConfigInvalid)
        };
        let complaints = refused.problems.into_iter().map(|problem| {
            let hint = Some(problem.hint());
            ErrorReport { error: Box::new(problem), hint }
        });
        Self::Other { exit, complaints: complaints.collect() }.reason(code)
    }
}

#[cfg(test)]
mod tests {
    use super::super::keys;
    use super::*;

    /// S19: errors show neither a secret key's value nor a URL's credentials.
    #[test]
    fn secrets_are_hidden_in_errors() {
        let fault = || ValueError::new("bad");
        let origin = || Origin::Variable("E2D_AWS_SECRET_KEY".into());
        let problem = ConfigError::of(&keys::AWS_SECRET_KEY.decl, origin(), "hunter2", fault());
        assert!(!format!("{problem} {problem:?} {}", problem.hint()).contains("hunter2"));
        let url = "https://user:hunter2@nyc3.digitaloceanspaces.com/bucket";
        let problem = ConfigError::of(&keys::SNAPSHOT_URL.decl, origin(), url, fault());
        assert!(!format!("{problem} {problem:?}").contains("hunter2"), "{problem}");
    }

    #[test]
    fn quoted_values_are_truncated_and_escaped() {
        let origin = || Origin::Flag("name".into());
        let long = ConfigError::of(&keys::NAME.decl, origin(), &"x".repeat(10_000), ValueError::new("bad")).to_string();
        assert!(long.len() < 400, "{long}");
        let escaped = ConfigError::of(&keys::NAME.decl, origin(), "a\n\u{1b}[31m", ValueError::new("bad")).to_string();
        assert!(escaped.contains(r#""a\n\u{1b}[31m""#), "{escaped}");
    }
}
