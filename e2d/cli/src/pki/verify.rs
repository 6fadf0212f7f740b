//! `e2d pki verify`.

use super::{Hosts, hosts};
use crate::code::Code;
use crate::exit::Failure;
use crate::output::{self, Format, Table};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_pki::inspect::{inspect, problems};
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

        let hint =
            "`e2d pki renew` reissues certificates that are expiring or not yet valid; `e2d pki inspect` shows details";
        match problems.len() {
            0 => Ok(()),
            count => {
                Err(Failure::failed_with_hint(ProblemsFoundError(count), hint).reason(Code::CertificateCheckFailed))
            }
        }
    }
}
