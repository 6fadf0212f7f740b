//! `e2d pki verify`.

use super::{Hosts, hosts};
use crate::cli::exit::Failure;
use crate::cli::output::{self, Format, Table};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_pki::inspect::{inspect, problems};
use jiff::Timestamp;
use std::collections::BTreeSet;

/// Arguments of `pki verify`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Prints nothing and ends with 0 if there is nothing to mend.\n\n\
    Example:\n  e2d pki verify /etc/kubernetes --hosts 10.0.0.1")]
pub struct VerifyArgs {
    /// Files or folders to look at, with the authorities
    #[arg(value_name = "PATH", default_value = ".")]
    pub paths: Vec<Utf8PathBuf>,
    /// Addresses and names that every server's certificate must be good for
    #[arg(long, value_name = "HOST,...", value_parser = hosts)]
    pub hosts: Option<Hosts>,
    /// How to print
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
    pub output: Format,
}

/// Some certificates or keys are not in order. Nothing was changed.
#[derive(Debug, thiserror::Error)]
#[error("things to mend: {0}")]
struct ToMend(usize);

/// An empty folder, or the wrong one.
#[derive(Debug, thiserror::Error)]
#[error("there is neither a certificate nor a key")]
struct NothingError;

impl VerifyArgs {
    pub(super) fn carry_out(&self, now: Timestamp) -> Result<(), Failure> {
        let hosts = self.hosts.clone().map_or_else(BTreeSet::new, |Hosts(hosts)| hosts);
        let inspection = inspect(&self.paths, now);
        if inspection.files.is_empty() {
            return Err(Failure::advise(NothingError, "name the folders that certificates are in, or their files"));
        }
        let problems = problems(&inspection, &hosts, now);
        if self.output == Format::Json {
            output::print(&output::json(&problems)?)?;
        } else if !problems.is_empty() {
            let mut table = Table::new(&["FILE", "WHAT"]);
            for one in &problems {
                table.row([one.path.to_string(), one.what.clone()]);
            }
            output::print(&table.text())?;
        }
        match problems.len() {
            0 => Ok(()),
            count => Err(Failure::advise(
                ToMend(count),
                "`e2d pki renew` issues anew what is due; `e2d pki inspect` shows all",
            )),
        }
    }
}

