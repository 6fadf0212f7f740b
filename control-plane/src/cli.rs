//! The command line of `control-plane`. Standard output is data; everything else goes to standard error.

mod boot;
mod config;
mod generate;
mod kubeconfig;
mod local;
mod secrets;
mod vault;

use clap::{Parser, Subcommand};
use e2d_terminal::exit::Failure;
use std::error::Error;
use std::ffi::OsString;

/// Builds and runs the control plane of a Kubernetes cluster.
#[derive(Debug, Parser)]
#[command(name = "control-plane", version, propagate_version = false, max_term_width = 100)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub verb: Verb,
}

/// What to do.
#[derive(Debug, Subcommand)]
pub enum Verb {
    /// Check and show a cluster file
    Config(config::ConfigArgs),
    /// Make the secrets that a cluster's controllers share
    Secrets(secrets::SecretsArgs),
    /// Write a kubeconfig for an administrator
    Kubeconfig(kubeconfig::KubeconfigArgs),
    /// Make this machine a controller
    Boot(boot::BootArgs),
    /// Run a whole control plane on this machine
    Local(local::LocalArgs),
    /// Print a shell completion script
    Completions {
        /// Shell to complete for
        shell: clap_complete::Shell,
    },
    /// Generate files for packages
    #[command(subcommand, hide = true)]
    Generate(generate::Generate),
}

/// Understands the program's arguments, the first of which is its name.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Cli, Failure> {
    Cli::try_parse_from(arguments).map_err(Failure::Usage)
}

impl Cli {
    /// Does it.
    pub fn carry_out(self) -> Result<(), Failure> {
        match self.verb {
            Verb::Config(args) => args.carry_out(),
            Verb::Secrets(args) => args.carry_out(),
            Verb::Kubeconfig(args) => args.carry_out(),
            Verb::Boot(args) => args.carry_out(),
            Verb::Local(args) => args.carry_out(),
            Verb::Completions { shell } => generate::completions(shell),
            Verb::Generate(what) => what.carry_out(),
        }
    }
}

/// A failure of several things that have no advice of their own.
fn failed(error: anyhow::Error) -> Failure {
    let error: Box<dyn Error + Send + Sync> = error.into();
    Failure::boxed(e2d_terminal::exit::Exit::Failed, error, None)
}
