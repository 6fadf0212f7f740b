//! Lists the problems that an operator should fix before a certificate is rejected. No I/O.

use super::render::verdict;
use super::{CertificateReport, Content, FileReport, Inspection, PrivateKeyFile, Verdict};
use crate::host::Host;
use crate::leaf::LEAF_LIFE;
use crate::permission::Exposure;
use camino::Utf8PathBuf;
use jiff::Timestamp;
use serde::Serialize;
use std::collections::BTreeSet;

/// A certificate with less than 1/n of its lifetime left is overdue, since renewal starts when a third is left.
const FORGOTTEN_IN_LAST: i32 = 4;

/// A problem for an operator to fix.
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
        let said = in_file(file, hosts, now);
        said.into_iter().map(|what| Problem { path: file.path.clone(), what })
    });
    all.collect()
}

fn in_file(file: &FileReport, hosts: &BTreeSet<Host>, now: Timestamp) -> Vec<String> {
    let mut said = match &file.content {
        Content::Certificates { certificates } => {
            let mut said: Vec<String> = certificates.iter().filter_map(|one| in_certificate(one, now)).collect();
            match &certificates[..] {
                [leaf, ..] if !leaf.certificate.is_authority => said.extend(in_leaf(leaf, hosts)),
                // During a CA rotation, the key may match either certificate.
                authorities => said.extend(stranger(authorities)),
            }
            said
        }
        Content::UnusableKey { why } => vec![why.clone()],
        // Unrelated keys and text files also use `.key` and `.pem`, so report only unreadable files and those named as
        // certificates.
        Content::Unknown { why }
            if file.mode.is_none() || matches!(file.path.extension(), Some("crt" | "cer" | "cert")) =>
        {
            vec![why.clone()]
        }
        Content::Unknown { .. } | Content::PrivateKey { .. } => vec![],
    };
    said.extend(file.exposure.map(|reach| match reach {
        Exposure::World => "private key is world-accessible".into(),
        Exposure::Owner | Exposure::Group => "private key is group-accessible".into(),
    }));
    said
}

fn in_certificate(report: &CertificateReport, now: Timestamp) -> Option<String> {
    let validity = report.certificate.validity;
    let is_bad = match &report.verdict {
        // A leaf cannot outlive its CA, so the CA needs at least one leaf lifetime left.
        Verdict::Authority => now + LEAF_LIFE > validity.not_after,
        Verdict::Trusted(_) => {
            let left = validity.not_after.duration_since(now);
            left < validity.not_after.duration_since(validity.not_before) / FORGOTTEN_IN_LAST
        }
        _ => true,
    };
    is_bad.then(|| verdict(report, now))
}

/// Reports a key next to a CA bundle that matches none of its certificates. A missing CA key is not a problem, because
/// it may be stored elsewhere.
fn stranger(authorities: &[CertificateReport]) -> Option<String> {
    let keys: Option<Vec<_>> = authorities
        .iter()
        .map(|one| if let PrivateKeyFile::Another(path) = &one.private_key { Some(path) } else { None })
        .collect();
    keys?.first().map(|path| format!("private key {path} does not match"))
}

fn in_leaf(leaf: &CertificateReport, hosts: &BTreeSet<Host>) -> Vec<String> {
    let mut said = match &leaf.private_key {
        PrivateKeyFile::Found(_) => vec![],
        PrivateKeyFile::Another(path) => vec![format!("private key {path} does not match")],
        PrivateKeyFile::Absent => vec!["private key not found".into()],
    };
    let own = &leaf.certificate.hosts;
    if own.iter().any(|host| !Host::loopback().contains(host)) {
        said.extend(hosts.difference(own).map(|host| format!("no SAN for {host}")));
    }
    said
}
