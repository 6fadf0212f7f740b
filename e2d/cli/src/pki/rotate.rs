//! `e2d pki rotate`: replaces a CA in three steps.

use super::KeyType;
use crate::code::{Code, failure};
use crate::exit::Failure;
use crate::output;
use camino::{Utf8DirEntry, Utf8PathBuf};
use clap::{Args, ValueEnum};
use e2d_pki::inspect::{Content, Verdict, inspect};
use e2d_pki::{CaFiles, rotate};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// Arguments of `pki rotate`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Run trust, issue and drop in that order. Roll each step out to all machines before the next, so that \
    TLS keeps working. A step is safe to repeat, and is refused if the previous one has not run. Set \
    `--gossip-key-file` on all nodes first: otherwise the gossip key is derived from the CA key.\n\n\
    Example:\n  e2d pki rotate trust --ca-cert pki/ca.crt --ca-key pki/ca.key"
)]
pub struct RotateArgs {
    /// Rotation step
    #[arg(value_name = "STEP", value_enum)]
    pub step: Step,
    /// CA certificate
    #[arg(long, value_name = "FILE", default_value = "ca.crt")]
    pub ca_cert: Utf8PathBuf,
    /// CA private key
    #[arg(long, value_name = "FILE", default_value = "ca.key")]
    pub ca_key: Utf8PathBuf,
    /// Key algorithm of the new CA
    #[arg(long, value_name = "TYPE", value_enum, default_value_t)]
    pub key_type: KeyType,
}

/// A step of a CA rotation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Step {
    /// Create a new CA and add it to the trust bundle
    Trust,
    /// Sign new certificates with the new CA
    Issue,
    /// Remove the old CA from the trust bundle
    Drop,
}

impl RotateArgs {
    /// Runs one of the three steps of a CA rotation on the local CA files, and prints what the operator must do next.
    pub(super) fn execute(&self, now: Timestamp) -> Result<(), Failure> {
        let files = CaFiles { certificate: self.ca_cert.clone(), key: self.ca_key.clone() };
        let (step, done, next) = match self.step {
            Step::Trust => (
                rotate::Step::Trust,
                "the old and new CAs are both trusted",
                "copy the CA bundle to all nodes and clients, then run `e2d pki rotate issue`",
            ),
            Step::Issue => (
                rotate::Step::Issue,
                "the new CA now signs certificates",
                "reissue every certificate, then run `e2d pki rotate drop`",
            ),
            Step::Drop => (
                rotate::Step::Drop,
                "the old CA is removed from the bundle",
                "copy the CA bundle to all nodes and clients; etcd trusts the old CA until it has restarted, and `e2d \
                 status` shows that restart while it is pending",
            ),
        };

        let trusted_before = self.trusted_neighbours(now);
        let changed = rotate::step(&files, step, self.key_type.into(), now).map_err(failure(Code::CaRotationFailed))?;
        for path in trusted_before.difference(&self.trusted_neighbours(now)) {
            output::note(&format!(
                "warning: {path} is from the old CA; before you copy the bundle, reissue it with `e2d pki gencerts` or \
                 `e2d pki issue`"
            ));
        }

        let state = if changed { "" } else { " (unchanged)" };
        output::print(&format!("{}: {done}{state}\nnext: {next}\n", self.ca_cert))
    }

    /// Returns the certificate files in the bundle's directory that verify against the bundle.
    fn trusted_neighbours(&self, now: Timestamp) -> BTreeSet<Utf8PathBuf> {
        let parent = self.ca_cert.parent().filter(|parent| !parent.as_str().is_empty());
        let entries = parent.unwrap_or(".".into()).read_dir_utf8().into_iter().flatten().flatten();
        let certificates = entries.map(Utf8DirEntry::into_path).filter(|path| path.extension() == Some("crt"));

        // Each is inspected alone, because the directory may have another copy of the old CA.
        let is_trusted = |path: &Utf8PathBuf| {
            let inspection = inspect(&[path.clone(), self.ca_cert.clone()], now);
            let report = inspection.files.iter().find(|report| report.path == *path);
            let Some(Content::Certificates { certificates }) = report.map(|report| &report.content) else {
                return false;
            };
            certificates.first().is_some_and(|leaf| matches!(leaf.verdict, Verdict::Trusted(_)))
        };
        certificates.filter(is_trusted).collect()
    }
}
