//! Reports certificates that are expiring, expired or not yet valid. Pure.

use super::code::Code;
use super::health::DEGRADED;
use crate::node::key_files::renew_command;
use crate::proto::{Certificate, Health};
use camino::Utf8Path;
use jiff::Timestamp;

/// Remaining validity below which a certificate degrades the node. Routine renewal happens well before.
const EXPIRY_SECONDS: i64 = 7 * 24 * 3600;
const CA: &str = "authority";

/// Lists the certificates that degrade the node.
pub(crate) fn problems(certificates: &[Certificate], now: Timestamp) -> Vec<Health> {
    let problem = |certificate: &Certificate| {
        let code = match certificate.not_after_seconds - now.as_second() {
            _ if is_not_yet_valid(certificate, now) => Code::CertificateNotYetValid,
            ..0 => Code::CertificateExpired,
            0..EXPIRY_SECONDS => Code::CertificateExpiring,
            _ => return None,
        };
        let next = match (certificate.kind.as_str(), code) {
            (CA, Code::CertificateNotYetValid) => "timedatectl  # correct the clock, or replace the CA".to_owned(),
            (CA, _) => "e2d pki rotate --help".to_owned(),
            _ => {
                let command = renew_command(certificates.iter().map(|certificate| Utf8Path::new(&certificate.path)));
                format!("{command}  # if the clock is right; needs the CA key")
            }
        };
        Some(Health { state: DEGRADED.to_owned(), reason: code.to_string(), message: describe(certificate, now), next })
    };
    certificates.iter().filter_map(problem).collect()
}

fn is_not_yet_valid(certificate: &Certificate, now: Timestamp) -> bool {
    now.as_second() < certificate.not_before_seconds
}

/// Describes when the certificate becomes valid if it is not yet valid, and otherwise when it expires.
pub(super) fn describe(certificate: &Certificate, now: Timestamp) -> String {
    let Certificate { kind, path, not_after, not_after_seconds, not_before_seconds } = certificate;
    let kind = if kind == CA { "CA" } else { kind };
    if is_not_yet_valid(certificate, now) {
        let start = Timestamp::from_second(*not_before_seconds).unwrap_or(Timestamp::MAX);
        return format!("the {kind} certificate is not valid before {start}, and the clock shows {now:.0}: {path}");
    }
    let verb = if *not_after_seconds < now.as_second() { "expired" } else { "expires" };
    format!("the {kind} certificate {verb} at {not_after}: {path}")
}
