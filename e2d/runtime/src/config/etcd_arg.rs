//! Parses `--etcd-arg`.
//!
//! [`Extra`] decides which etcd flags e2d manages; this module suggests the e2d key to use instead. The daemon checks
//! at startup that the installed etcd supports each flag.

use super::error::ValueError;
use e2d_etcd::launch::{Extra, ExtraError};

/// Hints for the etcd flags that e2d manages and that have an e2d key to use instead.
const MANAGED_FLAG_HINTS: [(&str, &str); 19] = [
    ("advertise-client-urls", "use client-addr"),
    ("auto-compaction-mode", "use etcd-compaction"),
    ("auto-compaction-retention", "use etcd-compaction, with a unit such as 8h; a bare number counts revisions"),
    ("cert-file", "use server-cert"),
    ("data-dir", "use data-dir itself, not etcd-arg"),
    ("election-timeout", "use etcd-election-ms"),
    ("heartbeat-interval", "use etcd-heartbeat-ms"),
    ("initial-advertise-peer-urls", "use peer-addr"),
    ("initial-cluster", "use bootstrap-addrs; e2d forms the cluster itself"),
    ("key-file", "use server-key"),
    ("listen-client-urls", "use client-addr"),
    ("listen-metrics-urls", "use metrics-addr"),
    ("listen-peer-urls", "use peer-addr"),
    ("name", "use name itself, not etcd-arg"),
    ("peer-cert-file", "use peer-cert"),
    ("peer-key-file", "use peer-key"),
    ("peer-trusted-ca-file", "use ca-cert"),
    ("quota-backend-bytes", "use etcd-quota-bytes"),
    ("trusted-ca-file", "use ca-cert"),
];

/// Validates one `FLAG=VALUE`, and returns it unchanged.
pub(super) fn parse(text: &str) -> Result<String, ValueError> {
    match Extra::parse([text]) {
        Ok(_) => Ok(text.to_owned()),
        Err(ExtraError::Malformed { .. }) => Err(ValueError::new("not of the form FLAG=VALUE")),
        Err(ExtraError::Owned { flag }) => {
            let instead = MANAGED_FLAG_HINTS.iter().find(|(owned, _)| *owned == flag).map(|(_, instead)| *instead);
            let hint = instead.unwrap_or("remove this flag");
            Err(ValueError::with_hint(format!("e2d manages etcd's --{flag}"), hint))
        }
        Err(error @ ExtraError::Twice { .. }) => Err(ValueError::new(error.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn unmanaged_flags_are_accepted() {
        for text in ["max-request-bytes=2097152", "cipher-suites=A,B=C", "host-whitelist=", "--cors=*"] {
            assert_eq!(parse(text), Ok(text.to_owned()));
        }
    }

    /// Every flag in the hint table must be rejected; otherwise its hint would be wrong.
    #[test]
    fn managed_flags_are_rejected_with_the_key_to_use() {
        for (flag, instead) in MANAGED_FLAG_HINTS {
            assert_eq!(parse(&format!("{flag}=x")).unwrap_err().hint.as_deref(), Some(instead), "{flag}");
        }
        assert!(parse("force-new-cluster=true").unwrap_err().hint.is_some());
    }

    #[test]
    fn malformed_flag_reports_the_reason() {
        for text in ["max-txn-ops", "=5", "Max=5", ""] {
            assert_eq!(parse(text).unwrap_err().reason, "not of the form FLAG=VALUE", "{text}");
        }
    }

    proptest! {
        /// S22: no input makes the parser panic.
        #[test]
        fn arbitrary_input_does_not_panic(text in "\\PC{0,40}|(experimental-){0,2}[a-z-]{0,20}=.{0,5}") {
            let _ = parse(&text);
        }
    }
}
