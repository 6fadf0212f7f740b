//! `e2d pki inspect`.

use crate::cli::exit::Failure;
use crate::cli::output::{self, Format};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_pki::inspect::{inspect, json, table};
use jiff::Timestamp;

/// Arguments of `pki inspect`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d pki inspect /etc/kubernetes/etcd/pki")]
pub struct InspectArgs {
    /// Files or directories to inspect
    #[arg(value_name = "PATH", default_value = ".")]
    pub paths: Vec<Utf8PathBuf>,
    /// Output format
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
    pub output: Format,
}

impl InspectArgs {
    pub(super) fn carry_out(&self, now: Timestamp) -> Result<(), Failure> {
        let inspection = inspect(&self.paths, now);
        output::print(&match self.output {
            Format::Table => table(&inspection, now),
            Format::Json => json(&inspection),
        })
    }
}

