//! The `control-plane` command line. Data goes to standard output; progress and errors go to standard error.

pub use control_plane_cli::{Cli, Verb, command, execute, parse};
