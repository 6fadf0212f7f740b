//! `e2d version`.

use super::exit::Failure;
use super::output::Format;
use clap::Args;
use e2d_terminal::conventions::Flags as _;

/// Arguments of `version`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d version --output json")]
pub struct VersionArgs {
    #[arg(output_flag())]
    pub output: Format,
}

impl VersionArgs {
    /// Prints the version and commit.
    pub fn execute(&self) -> Result<(), Failure> {
        e2d_terminal::version::print("e2d", self.output)
    }
}
