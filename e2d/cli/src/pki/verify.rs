//! `e2d pki verify`.

use super::{Hosts, hosts};
use crate::code::Code;
use crate::exit::Failure;
use crate::output::{self, Format, Table};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_pki::inspect::{CertificateReport, Content, Inspection, Problem, Verdict, inspect, problems};
use e2d_terminal::conventions::Flags as _;
use jiff::Timestamp;
use std::collections::BTreeSet;

/// Arguments of `pki verify`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Prints nothing and exits with 0 if there are no problems.\n\n\
    Example:\n  e2d pki verify /etc/kubernetes --hosts 10.0.0.1")]
pub struct VerifyArgs {
    /// Files or directories to check, including the CA certificates
    #[arg(value_name = "PATH", default_value = ".")]
    pub paths: Vec<Utf8PathBuf>,
    /// IP and DNS SANs that every server certificate must have
    #[arg(long, value_name = "HOST,...", value_parser = hosts)]
    pub hosts: Option<Hosts>,
    #[arg(output_flag())]
    pub output: Format,
}

#[derive(Debug, thiserror::Error)]
#[error("problems found: {0}")]
struct ProblemsFoundError(usize);

#[derive(Debug, thiserror::Error)]
#[error("no certificates or keys found")]
struct NoCertificatesError;

impl VerifyArgs {
    /// Runs `e2d pki verify`: checks the certificates under the given paths, and prints their problems. Fails if there
    /// is a problem, or no certificate at all.
    pub(super) fn execute(&self, now: Timestamp) -> Result<(), Failure> {
        let hosts = match &self.hosts {
            Some(Hosts(hosts)) => hosts.clone(),
            None => BTreeSet::new(),
        };
        let inspection = inspect(&self.paths, now);
        if inspection.files.is_empty() {
            let hint = "pass the certificate files or their directories";
            return Err(Failure::failed_with_hint(NoCertificatesError, hint).reason(Code::CertificateNotFound));
        }

        let problems = problems(&inspection, &hosts, now);
        if self.output == Format::Json {
            output::print(&output::json(&problems)?)?;
        } else if !problems.is_empty() {
            let mut table = Table::new(&["FILE", "PROBLEM"]);
            for problem in &problems {
                table.row([problem.path.to_string(), problem.what.clone()]);
            }
            output::print(&table.wrapped())?;
        }

        let hint = remedies(&inspection, &problems, now);
        match problems.len() {
            0 => Ok(()),
            count => {
                Err(Failure::failed_with_hint(ProblemsFoundError(count), hint).reason(Code::CertificateCheckFailed))
            }
        }
    }
}

/// Names only the commands that would replace one of the certificates with a problem.
fn remedies(inspection: &Inspection, found: &[Problem], now: Timestamp) -> String {
    let files = inspection.files.iter().filter(|file| found.iter().any(|problem| problem.path == file.path));
    let reports = files.filter_map(|file| match &file.content {
        Content::Certificates { certificates } => certificates.first(),
        _ => None,
    });
    let leaves: Vec<&CertificateReport> = reports.filter(|report| !report.certificate.is_authority).collect();

    let mut remedies = Vec::new();
    if leaves.iter().any(|leaf| is_due(leaf, now)) {
        remedies.push("`e2d pki renew` reissues certificates that are expiring or not yet valid");
    }
    if leaves.iter().any(|leaf| matches!(leaf.verdict, Verdict::Refused(_))) {
        remedies.push("`e2d pki gencerts` and `e2d pki issue` reissue certificates from the current CA");
    }

    // A missing SAN is the only problem that depends on `--hosts`.
    let lacks_san = found.len() > problems(inspection, &BTreeSet::new(), now).len();
    if lacks_san {
        remedies.push("to add a SAN, repeat `e2d pki gencerts` or `e2d pki issue` with the old and the new --hosts");
    }
    remedies.push("`e2d pki inspect` shows details");
    remedies.join("; ")
}

/// Renewal starts when a third of the lifetime is left.
fn is_due(leaf: &CertificateReport, now: Timestamp) -> bool {
    let validity = leaf.certificate.validity;
    let lifetime = validity.not_after.duration_since(validity.not_before);

    match leaf.verdict {
        Verdict::Expired | Verdict::NotYetValid => true,
        Verdict::Trusted(_) => validity.not_after.duration_since(now) < lifetime / 3,
        _ => false,
    }
}
