//! The `control-plane` command line. Data goes to standard output; progress and errors go to standard error.

mod addons;
mod boot;
mod config;
mod generate;
mod kubeconfig;
mod local;
mod secrets;
mod vault;

use crate::code::Code;
use clap::{Parser, Subcommand};
use e2d_terminal::exit::Failure;
use std::error::Error;
use std::ffi::OsString;

/// Set up and run a Kubernetes control plane on e2d.
#[derive(Debug, Parser)]
#[command(name = "control-plane", version, propagate_version = false, max_term_width = 100)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub verb: Verb,
}

/// The top-level commands.
#[derive(Debug, Subcommand)]
pub enum Verb {
    /// Validate, print or convert a cluster file
    Config(config::ConfigArgs),
    /// Generate or copy a cluster's CAs and shared keys
    Secrets(secrets::SecretsArgs),
    /// Write a kubeconfig with an admin certificate or AWS IAM authentication
    Kubeconfig(kubeconfig::KubeconfigArgs),
    /// Configure this machine as a control plane node and start its components
    Boot(boot::BootArgs),
    /// Install and manage cluster add-ons such as DNS, the CNI and ingress
    Addons(addons::AddonsArgs),
    /// Run a development control plane on this machine
    Local(local::LocalArgs),
    /// Print a shell completion script
    Completions {
        /// Shell to complete for
        shell: clap_complete::Shell,
    },
    /// Generate man pages and reference documentation
    #[command(subcommand, hide = true)]
    Generate(generate::Generate),
}

/// Parses the command line, including the binary's name.
pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Cli, Failure> {
    Cli::try_parse_from(arguments).map_err(Failure::Usage)
}

impl Cli {
    /// Runs the command.
    pub fn carry_out(self) -> Result<(), Failure> {
        let outcome = match self.verb {
            Verb::Config(args) => args.carry_out(),
            Verb::Secrets(args) => args.carry_out(),
            Verb::Kubeconfig(args) => args.carry_out(),
            Verb::Boot(args) => args.carry_out(),
            Verb::Addons(args) => args.carry_out(),
            Verb::Local(args) => args.carry_out(),
            Verb::Completions { shell } => generate::completions(shell),
            Verb::Generate(what) => what.carry_out(),
        };
        outcome.map_err(|failure| failure.reason(Code::SystemError))
    }
}

/// Converts an `anyhow` error to a failure with its reason code.
fn failed(error: anyhow::Error) -> Failure {
    let code = Code::of(&error);
    let error: Box<dyn Error + Send + Sync> = error.into();
    Failure::boxed(e2d_terminal::exit::Exit::Failed, error, None).reason(code)
}
