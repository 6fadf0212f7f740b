//! Parses the operator's extra etcd arguments and rejects flags that e2d manages.

use super::LaunchError;
use crate::version::{EtcdVersion, Minor};
use std::collections::BTreeMap;
use std::fmt::Display;

/// The flag that makes etcd 3.4 and 3.5 compare their data with their peers' before serving.
pub(super) const INITIAL_CORRUPT_CHECK: &str = "experimental-initial-corrupt-check";

/// The feature gates that e2d sets from etcd 3.6 on. The first replaces [`INITIAL_CORRUPT_CHECK`].
const MANAGED_GATES: [&str; 2] = ["InitialCorruptCheck", "CompactHashCheck"];

/// Flags that e2d sets itself, or that would break one of its guarantees.
const MANAGED_FLAGS: &[&str] = &[
    "advertise-client-urls",
    "auto-compaction-mode",
    "auto-compaction-retention",
    "auto-tls",
    "cert-file",
    "client-cert-auth",
    "compact-hash-check-enabled",
    "config-file",
    "corrupt-check-time",
    "data-dir",
    "debug",
    "discovery",
    "discovery-fallback",
    "discovery-proxy",
    "discovery-srv",
    "discovery-srv-name",
    "election-timeout",
    "enable-log-rotation",
    "enable-v2",
    "enable-v2v3",
    "force-new-cluster",
    "heartbeat-interval",
    "help",
    "initial-advertise-peer-urls",
    "initial-cluster",
    "initial-cluster-state",
    "initial-cluster-token",
    "initial-corrupt-check",
    "key-file",
    "listen-client-http-urls",
    "listen-client-urls",
    "listen-metrics-urls",
    "listen-peer-urls",
    "log-format",
    "log-level",
    "log-outputs",
    "log-package-levels",
    "log-rotation-config-json",
    "logger",
    "name",
    "peer-auto-tls",
    "peer-cert-file",
    "peer-client-cert-auth",
    "peer-key-file",
    "peer-trusted-ca-file",
    "pre-vote",
    "proxy",
    "quota-backend-bytes",
    "self-signed-cert-validity",
    "snapshot-count",
    "strict-reconfig-check",
    "trusted-ca-file",
    "unsafe-no-fsync",
    "version",
    "wal-dir",
];

/// Extra etcd arguments, validated not to override the flags that e2d manages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Extra {
    flags: BTreeMap<String, String>,
    gates: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ExtraError {
    #[error("invalid etcd argument {text:?}: expected FLAG=VALUE, where FLAG has lowercase letters, digits and dashes")]
    Malformed {
        /// The argument, truncated to 120 characters.
        text: String,
    },
    #[error("--{flag} is set by e2d and cannot be overridden")]
    Owned {
        /// The flag, without dashes.
        flag: String,
    },
    #[error("--{flag} is specified more than once")]
    Twice {
        /// The flag, without dashes.
        flag: String,
    },
}

impl Extra {
    /// Parses arguments of the form `FLAG=VALUE`. Leading dashes are allowed.
    pub fn parse<T: AsRef<str>>(arguments: impl IntoIterator<Item = T>) -> Result<Self, ExtraError> {
        let mut extra = Self::default();
        for argument in arguments {
            extra.add(argument.as_ref())?;
        }
        Ok(extra)
    }

    fn add(&mut self, argument: &str) -> Result<(), ExtraError> {
        let malformed = || ExtraError::Malformed { text: argument.chars().take(120).collect() };
        let (flag, value) = argument.split_once('=').ok_or_else(malformed)?;
        let flag = flag.trim_start_matches('-');
        let fits = flag.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-');
        if flag.is_empty() || !fits || value.contains('\0') {
            return Err(malformed());
        }
        if flag == "feature-gates" {
            return self.add_gates(value);
        }
        let plain = flag.strip_prefix("experimental-").unwrap_or(flag);
        if MANAGED_FLAGS.binary_search(&plain).is_ok() || plain.starts_with("discovery-") || plain.starts_with("proxy-")
        {
            return Err(ExtraError::Owned { flag: flag.to_owned() });
        }
        match self.flags.insert(flag.to_owned(), value.to_owned()) {
            None => Ok(()),
            Some(_) => Err(ExtraError::Twice { flag: flag.to_owned() }),
        }
    }

    fn add_gates(&mut self, value: &str) -> Result<(), ExtraError> {
        let name = |gate: &str| gate.split('=').next().unwrap_or_default().trim().to_owned();
        for gate in value.split(',').filter(|gate| !gate.trim().is_empty()) {
            // `AllAlpha` and `AllBeta` would also change the gates that e2d manages.
            if name(gate).starts_with("All") || MANAGED_GATES.contains(&name(gate).as_str()) {
                return Err(ExtraError::Owned { flag: format!("feature-gates={}", name(gate)) });
            }
            self.gates.push(gate.trim().to_owned());
        }
        Ok(())
    }

    /// Returns whether etcd accepts a peer whose certificate has no SAN for its source address.
    #[must_use]
    pub fn skips_peer_san_check(&self) -> bool {
        self.flags.iter().any(|(name, value)| name.ends_with("peer-skip-client-san-verification") && value != "false")
    }

    pub(super) fn contains(&self, flag: &str) -> bool {
        self.flags.contains_key(flag)
    }

    /// Returns the value of `--feature-gates` for etcd 3.6 and later: e2d's gates, then the operator's.
    pub(super) fn gates(&self, initial_corrupt_check: bool) -> impl Display + use<> {
        let ours =
            MANAGED_GATES.into_iter().zip([initial_corrupt_check, true]).map(|(gate, on)| format!("{gate}={on}"));
        ours.chain(self.gates.iter().cloned()).collect::<Vec<_>>().join(",")
    }

    /// Returns only the operator's flags, to check whether an etcd of this version accepts them.
    pub fn args(&self, version: EtcdVersion) -> Result<Vec<String>, LaunchError> {
        let mut args = Vec::new();
        self.append(version, &mut args)?;
        if !self.gates.is_empty() {
            args.push(format!("--feature-gates={}", self.gates.join(",")));
        }
        Ok(args)
    }

    /// Appends the flags, in alphabetical order.
    pub(super) fn append(&self, version: EtcdVersion, args: &mut Vec<String>) -> Result<(), LaunchError> {
        if version.minor < Minor::V3_6 && !self.gates.is_empty() {
            let hint = "feature gates require etcd 3.6 or newer";
            return Err(LaunchError::Unknown { flag: "feature-gates".to_owned(), version, hint });
        }
        for (flag, value) in &self.flags {
            if flag.starts_with("experimental-") && !version.prefixes_experimental() {
                let hint = "remove the `experimental-` prefix or use a feature gate";
                return Err(LaunchError::Unknown { flag: flag.clone(), version, hint });
            }
            args.push(format!("--{flag}={value}"));
        }
        Ok(())
    }
}

/// Returns whether an etcd's flags enable the initial corruption check.
#[must_use]
pub(crate) fn has_initial_corrupt_check(flag: impl Fn(&str) -> Option<String>) -> bool {
    let gate = format!("{}=true", MANAGED_GATES[0]);
    let gates = flag("feature-gates").unwrap_or_default();
    flag(INITIAL_CORRUPT_CHECK).is_some_and(|on| on == "true") || gates.split(',').any(|on| on == gate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn managed_flags_are_sorted_for_binary_search() {
        assert!(MANAGED_FLAGS.is_sorted());
    }

    #[test]
    fn managed_malformed_and_repeated_flags_are_rejected() {
        for managed in [
            "data-dir=/x",
            "--pre-vote=false",
            "experimental-initial-corrupt-check=false",
            "discovery-token=x",
            "proxy-refresh-interval=1",
            "feature-gates=InitialCorruptCheck=false",
            "feature-gates=A=true,AllBeta=false",
            "experimental-enable-v2v3=/",
            "unsafe-no-fsync=true",
            "force-new-cluster=true",
        ] {
            assert!(matches!(Extra::parse([managed]), Err(ExtraError::Owned { .. })), "{managed}");
        }
        for malformed in ["max-txn-ops", "=1", "Max=1", "a b=1"] {
            assert!(matches!(Extra::parse([malformed]), Err(ExtraError::Malformed { .. })), "{malformed}");
        }
        assert!(matches!(Extra::parse(["a=1", "--a=2"]), Err(ExtraError::Twice { .. })));
    }
}
