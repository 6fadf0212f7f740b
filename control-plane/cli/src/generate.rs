//! Generates shell completions, man pages and the CLI reference from the command-line definition.

use super::command;
use camino::Utf8PathBuf;
use clap::Subcommand;
use clap_complete::Shell;
use e2d_terminal::exit::Failure;
use e2d_terminal::{output, reference};

/// What to generate.
#[derive(Debug, Subcommand)]
pub enum Generate {
    /// Write one man page per command
    Man {
        /// Output directory
        #[arg(long, value_name = "DIR")]
        dir: Utf8PathBuf,
    },
    /// Print the CLI reference as Markdown
    Cli,
}

impl Generate {
    pub(super) fn execute(self) -> Result<(), Failure> {
        match self {
            Self::Cli => output::print(&reference::markdown(command())),
            Self::Man { dir } => {
                fs_err::create_dir_all(&dir).map_err(Failure::failed)?;
                clap_mangen::generate_to(command(), dir).map_err(Failure::failed)
            }
        }
    }
}

pub(super) fn completions(shell: Shell) -> Result<(), Failure> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command(), "control-plane", &mut script);
    output::print(&String::from_utf8_lossy(&script))
}
