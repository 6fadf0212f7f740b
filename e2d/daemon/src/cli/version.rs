//! `e2d version`.

use super::exit::Failure;
use super::output::Format;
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
    /// Prints the version and commit.
    pub fn execute(&self) -> Result<(), Failure> {
        e2d_terminal::version::print("e2d", self.output)
    }
}
