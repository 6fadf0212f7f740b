//! `e2d pki inspect`.

use crate::exit::Failure;
use crate::output::{self, Format};
use camino::Utf8PathBuf;
use clap::Args;
use e2d_pki::inspect::{blocks, inspect, json, table};
use e2d_terminal::conventions::Flags as _;
use jiff::Timestamp;
use std::io::IsTerminal as _;

/// Arguments of `pki inspect`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "When piped, prints one line per certificate or key, for use with grep.\n\n\
    Example:\n  e2d pki inspect /etc/kubernetes/etcd/pki")]
pub struct InspectArgs {
    /// Files or directories to inspect
    #[arg(value_name = "PATH", default_value = ".")]
    pub paths: Vec<Utf8PathBuf>,
    #[arg(output_flag())]
    pub output: Format,
}

impl InspectArgs {
    pub(super) fn execute(&self, now: Timestamp) -> Result<(), Failure> {
        let inspection = inspect(&self.paths, now);
        output::print(&match self.output {
            Format::Table if std::io::stdout().is_terminal() => blocks(&inspection, now),
            Format::Table => table(&inspection, now),
            Format::Json => json(&inspection),
        })
    }
}
