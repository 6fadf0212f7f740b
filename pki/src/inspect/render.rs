//! Renders an inspection as a table or as JSON. No I/O.

use super::{CertificateReport, Content, FileReport, Inspection, PrivateKeyFile, Verdict};
use crate::certificate::ExtendedUsage;
use crate::permission::Exposure;
use jiff::Timestamp;
use serde::Serialize;

/// The version of the JSON output. Increment it when a field or its meaning changes.
pub const JSON_FORMAT_VERSION: u32 = 1;

const HEADER: [&str; 13] = [
    "FILE",
    "KIND",
    "SUBJECT",
    "ISSUER",
    "SANS",
    "USAGES",
    "NOT BEFORE",
    "NOT AFTER",
    "SERIAL",
    "SHA-256",
    "KEY",
    "MODE",
    "VERDICT",
];
/// The number of hex digits of a fingerprint that the table shows. The JSON has all of them.
const FINGERPRINT_DIGITS: usize = 16;

/// Renders one line per certificate or key. Columns are separated by at least two spaces, and fields that do not apply
/// are `-`. Control characters are escaped.
#[must_use]
pub fn table(inspection: &Inspection, now: Timestamp) -> String {
    align_columns(&rows(inspection, now))
}

/// Renders the fields of [`table`] as one block per certificate or key, which fits a terminal.
#[must_use]
pub fn blocks(inspection: &Inspection, now: Timestamp) -> String {
    let mut lines = Vec::new();
    for row in &rows(inspection, now)[1..] {
        lines.push(row[0].clone());
        let fields = HEADER.iter().zip(row).skip(1).filter(|(_, value)| *value != "-");
        lines.extend(fields.map(|(name, value)| format!("  {name:10}  {value}")));
        lines.push(String::new());
    }
    lines.join("\n")
}

fn rows(inspection: &Inspection, now: Timestamp) -> Vec<[String; 13]> {
    let mut rows = vec![HEADER.map(String::from)];
    for file in &inspection.files {
        match &file.content {
            Content::Certificates { certificates } => {
                rows.extend(certificates.iter().map(|certificate| certificate_row(file, certificate, now)));
            }
            Content::PrivateKey { certificates } => {
                let verdict = match certificates.as_slice() {
                    [] => "no matching certificate".into(),
                    paths => {
                        let names: Vec<_> = paths.iter().map(|path| base_name(path.as_str())).collect();
                        format!("matches {}", names.join(", "))
                    }
                };
                rows.push(row(file, "private key", &verdict));
            }
            Content::UnusableKey { why } => rows.push(row(file, "private key", why)),
            Content::Unknown { why } => rows.push(row(file, "unknown", why)),
        }
    }

    rows
}

/// Renders all fields as pretty-printed JSON, with the format version.
#[must_use]
pub fn json(inspection: &Inspection) -> String {
    #[derive(Serialize)]
    struct Document<'a> {
        format: u32,
        #[serde(flatten)]
        inspection: &'a Inspection,
    }
    // The document has only strings and numbers, so serialization cannot fail.
    serde_json::to_string_pretty(&Document { format: JSON_FORMAT_VERSION, inspection }).unwrap_or_default() + "\n"
}

fn certificate_row(file: &FileReport, report: &CertificateReport, now: Timestamp) -> [String; 13] {
    let certificate = &report.certificate;
    let list = |values: Vec<String>| if values.is_empty() { "-".into() } else { values.join(",") };
    let kind = if certificate.is_authority { "CA" } else { "certificate" };
    let mut row = row(file, kind, &format_verdict(report, now));
    row[2] = certificate.subject.to_string();
    row[3] = certificate.issuer.to_string();
    row[4] = list(certificate.hosts.iter().map(ToString::to_string).collect());
    row[5] = list(certificate.extended_usages.iter().map(usage).collect());
    row[6] = certificate.validity.not_before.to_string();
    row[7] = certificate.validity.not_after.to_string();
    row[8].clone_from(&certificate.serial);
    row[9] = certificate.fingerprint_sha256.chars().take(FINGERPRINT_DIGITS).collect();
    row[10] = match &report.private_key {
        PrivateKeyFile::Found(path) => format!("{} in {}", certificate.key, base_name(path.as_str())),
        PrivateKeyFile::Another(path) => format!("{}, MISMATCH with {}", certificate.key, base_name(path.as_str())),
        PrivateKeyFile::Absent => certificate.key.clone(),
    };
    row.map(|cell| escape_control_chars(&cell))
}

fn row(file: &FileReport, kind: &str, verdict: &str) -> [String; 13] {
    let mut row: [String; 13] = std::array::from_fn(|_| "-".into());
    row[0] = file.path.to_string();
    row[1] = kind.into();
    row[11] = match (file.mode, file.exposure) {
        (None, _) => "-".into(),
        (Some(mode), None) => format!("{mode:04o}"),
        (Some(mode), Some(Exposure::World)) => format!("{mode:04o} WORLD"),
        (Some(mode), Some(_)) => format!("{mode:04o} group"),
    };
    row[12] = verdict.into();
    row.map(|cell| escape_control_chars(&cell))
}

fn usage(usage: &ExtendedUsage) -> String {
    match usage {
        ExtendedUsage::ServerAuth => "server".into(),
        ExtendedUsage::ClientAuth => "client".into(),
        ExtendedUsage::Any => "any".into(),
        ExtendedUsage::Other(other) => other.clone(),
    }
}

/// Formats the verification result and the number of days until expiry.
pub(super) fn format_verdict(report: &CertificateReport, now: Timestamp) -> String {
    let days = |until: Timestamp| until.duration_since(now).as_hours() / 24;
    let left = days(report.certificate.validity.not_after);
    match &report.verdict {
        Verdict::Authority => format!("CA, {left} days left"),
        Verdict::Trusted(by) => format!("trusted by {}, {left} days left", base_name(by.as_str())),
        Verdict::AuthorityAbsent => format!("issuing CA not found, {left} days left"),
        Verdict::Expired => format!("EXPIRED {} days ago", -left),
        Verdict::NotYetValid => format!("NOT YET VALID until {}", report.certificate.validity.not_before),
        Verdict::AuthorityNotValid(by) => {
            format!("INVALID: the CA in {} is expired or not yet valid", base_name(by.as_str()))
        }
        Verdict::Refused(why) => format!("INVALID: {why}"),
    }
}

fn base_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

fn escape_control_chars(cell: &str) -> String {
    cell.chars()
        .flat_map(|character| {
            let plain = !character.is_control();
            plain
                .then_some(character)
                .into_iter()
                .chain((!plain).then(|| character.escape_unicode()).into_iter().flatten())
        })
        .collect()
}

fn align_columns(rows: &[[String; 13]]) -> String {
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: [usize; 13] = std::array::from_fn(width);
    let mut text = String::new();
    for row in rows {
        let cells = row.iter().zip(widths).map(|(cell, width)| format!("{cell:<width$}"));
        text.push_str(cells.collect::<Vec<_>>().join("  ").trim_end());
        text.push('\n');
    }
    text
}
