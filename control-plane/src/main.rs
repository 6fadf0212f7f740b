//! Entry point of the `control-plane` binary.

use control_plane::cli;
use e2d_terminal::exit;
use std::process::ExitCode;

fn main() -> ExitCode {
    exit::conclude(cli::parse(std::env::args_os()).and_then(cli::Cli::carry_out))
}
