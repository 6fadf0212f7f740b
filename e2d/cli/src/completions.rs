//! `e2d completions`.

use super::Cli;
use super::exit::Failure;
use super::output;
use clap::Args;
use clap::CommandFactory as _;
use clap_complete::Shell;

/// Arguments of `completions`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d completions bash > /etc/bash_completion.d/e2d")]
pub struct CompletionsArgs {
    /// Shell to generate the script for
    #[arg(value_enum)]
    pub shell: Shell,
}

impl CompletionsArgs {
    /// Prints the script.
    pub fn execute(&self) -> Result<(), Failure> {
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut Cli::command(), "e2d", &mut script);
        output::print(&String::from_utf8_lossy(&script))
    }
}
