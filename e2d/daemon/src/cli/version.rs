//! `e2d version`.

use super::exit::Failure;
use super::output::{self, Format};
use clap::Args;

/// Arguments of `version`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d version --output json")]
pub struct VersionArgs {
    /// Output format
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
    pub output: Format,
}

impl VersionArgs {
    /// Prints the version.
    pub fn carry_out(&self) -> Result<(), Failure> {
        let version = env!("CARGO_PKG_VERSION");
        output::print(&match self.output {
            Format::Table => format!("e2d {version}\n"),
            Format::Json => format!("{}\n", serde_json::json!({ "version": version })),
        })
    }
}
