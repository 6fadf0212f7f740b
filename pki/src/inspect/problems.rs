//! Lists the problems that an operator should fix before a certificate is rejected. No I/O.

use super::render::format_verdict;
use super::{CertificateReport, Content, FileReport, Inspection, PrivateKeyFile, Verdict};
use crate::host::Host;
use crate::leaf::LEAF_LIFETIME;
use crate::permission::Exposure;
use camino::Utf8PathBuf;
use jiff::Timestamp;
use serde::Serialize;
use std::collections::BTreeSet;

/// A certificate with less than 1/n of its lifetime left is overdue, since renewal starts when a third is left.
const OVERDUE_DIVISOR: i32 = 4;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    pub path: Utf8PathBuf,
    /// A description of the problem.
    pub what: String,
}

/// Lists certificates that are invalid, expire soon or have no key, keys that are accessible to others, and server
/// certificates that lack a SAN for one of `hosts`. A certificate with only loopback SANs is assumed to be intentional.
#[must_use]
pub fn problems(inspection: &Inspection, hosts: &BTreeSet<Host>, now: Timestamp) -> Vec<Problem> {
    let all = inspection.files.iter().flat_map(|file| {
        let messages = file_problems(file, hosts, now);
        messages.into_iter().map(|what| Problem { path: file.path.clone(), what })
    });
    all.collect()
}

/// Returns a message for each problem with one inspected file: its certificates, its key or its permissions. `hosts`
/// has the names and addresses to check a leaf certificate against.
fn file_problems(file: &FileReport, hosts: &BTreeSet<Host>, now: Timestamp) -> Vec<String> {
    let is_unreadable = file.mode.is_none();
    let is_named_as_certificate = matches!(file.path.extension(), Some("crt" | "cer" | "cert"));

    let mut messages = match &file.content {
        Content::Certificates { certificates } => {
            let mut messages: Vec<String> =
                certificates.iter().filter_map(|one| certificate_problem(one, now)).collect();
            match &certificates[..] {
                [leaf, ..] if !leaf.certificate.is_authority => messages.extend(leaf_problems(leaf, hosts)),
                // During a CA rotation, the key may match either certificate.
                cas => messages.extend(ca_key_mismatch(cas)),
            }
            messages
        }
        Content::UnusableKey { why } => vec![why.clone()],
        // Unrelated keys and text files also use `.key` and `.pem`, so report only unreadable files and those named as
        // certificates.
        Content::Unknown { why } if is_unreadable || is_named_as_certificate => vec![why.clone()],
        Content::Unknown { .. } | Content::PrivateKey { .. } => vec![],
    };

    // `Owner` does not occur here: `exposure` is `None` for a key that only its owner can access.
    messages.extend(file.exposure.map(|exposure| match exposure {
        Exposure::World => "private key is world-accessible".into(),
        Exposure::Owner | Exposure::Group => "private key is group-accessible".into(),
    }));

    messages
}

fn certificate_problem(report: &CertificateReport, now: Timestamp) -> Option<String> {
    let validity = report.certificate.validity;
    let is_bad = match &report.verdict {
        // A leaf cannot outlive its CA, so the CA needs at least one leaf lifetime left.
        Verdict::Authority => now + LEAF_LIFETIME > validity.not_after,
        Verdict::Trusted(_) => {
            let left = validity.not_after.duration_since(now);
            left < validity.not_after.duration_since(validity.not_before) / OVERDUE_DIVISOR
        }
        _ => true,
    };
    is_bad.then(|| format_verdict(report, now))
}

/// Reports a key next to a CA bundle that matches none of its certificates. A missing CA key is not a problem, because
/// it may be stored elsewhere.
fn ca_key_mismatch(cas: &[CertificateReport]) -> Option<String> {
    let keys: Option<Vec<_>> = cas
        .iter()
        .map(|one| if let PrivateKeyFile::Another(path) = &one.private_key { Some(path) } else { None })
        .collect();
    keys?.first().map(|path| format!("private key {path} does not match"))
}

fn leaf_problems(leaf: &CertificateReport, hosts: &BTreeSet<Host>) -> Vec<String> {
    let mut messages = match &leaf.private_key {
        PrivateKeyFile::Found(_) => vec![],
        PrivateKeyFile::Another(path) => vec![format!("private key {path} does not match")],
        PrivateKeyFile::Absent => vec!["private key not found".into()],
    };
    let own = &leaf.certificate.hosts;
    if own.iter().any(|host| !Host::loopback().contains(host)) {
        messages.extend(hosts.difference(own).map(|host| format!("no SAN for {host}")));
    }
    messages
}
