//! `e2d generate`: files derived from the configuration and the command line.

use super::code::{Code, RunCode, failure};
use super::exit::{Exit, Failure};
use super::output;
use super::{Cli, RunArgs, run};
use camino::Utf8PathBuf;
use clap::CommandFactory as _;
use clap::{Args, Subcommand};
use e2d_runtime::config::key::{Default, Shape, Sources, Support};
use e2d_runtime::config::{iam, keys, reference};
use e2d_runtime::status::metrics;

const IAM_HELP: &str = "Accepts the flags, environment variables and configuration file of `e2d run`. Works offline.\n\n\
    Example:\n  e2d generate iam-policy --peer-discovery aws-autoscaling-group --snapshot-url s3://backups/prod/";

#[derive(Debug, thiserror::Error)]
#[error("this configuration does not use AWS, so it needs no IAM policy")]
struct NoAwsError;

/// Arguments of `generate`.
#[derive(Debug, Clone, Args)]
pub struct GenerateArgs {
    #[command(subcommand)]
    pub verb: GenerateVerb,
}

/// Subcommands of `generate`.
#[derive(Debug, Clone, Subcommand)]
pub enum GenerateVerb {
    /// Print the least-privilege IAM policy for a configuration
    #[command(after_help = IAM_HELP, mut_args(run::hide_in_help))]
    IamPolicy {
        /// Auto Scaling group whose hooks the role may complete; repeatable [default: those of --peer-discovery, or any]
        #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
        group: Vec<String>,
        /// AWS partition of the ARNs
        #[arg(long, default_value = "aws", value_parser = ["aws", "aws-cn", "aws-us-gov", "aws-eusc"])]
        partition: String,
        #[command(flatten)]
        run: RunArgs,
    },
    /// Print the configuration reference as Markdown
    #[command(after_help = "Example:\n  e2d generate reference > configuration.md")]
    Reference,
    /// Print the command reference as Markdown
    #[command(after_help = "Example:\n  e2d generate cli > e2d.md")]
    Cli,
    /// Print a configuration file with every key and its default
    #[command(after_help = "Example:\n  e2d generate config > e2d.toml")]
    Config,
    /// Print the metrics reference as Markdown
    #[command(after_help = "Example:\n  e2d generate metrics > metrics.md")]
    Metrics,
    /// Print the configuration keys as JSON
    #[command(after_help = "Example:\n  e2d generate keys")]
    Keys,
    /// Write a man page for each command
    #[command(after_help = "Example:\n  e2d generate man --dir man1")]
    Man {
        /// Output directory
        #[arg(long, value_name = "DIR")]
        dir: Utf8PathBuf,
    },
}

impl GenerateArgs {
    /// Runs the subcommand.
    pub fn execute(&self) -> Result<(), Failure> {
        match &self.verb {
            GenerateVerb::IamPolicy { group, partition, run } => {
                let hint = "pass the daemon's --config, or its --peer-discovery and --snapshot-url";
                let policy = iam::policy(&run.draft()?, partition, group);
                let policy = policy.ok_or_else(|| {
                    Failure::with_hint(Exit::BadConfiguration, NoAwsError, hint).reason(Code::AwsNotConfigured)
                })?;
                output::print(&format!("{policy:#}\n"))
            }
            GenerateVerb::Reference => output::print(&reference::page()),
            GenerateVerb::Cli => output::print(&command_reference()),
            GenerateVerb::Config => output::print(&reference::default_file()),
            GenerateVerb::Metrics => output::print(&metrics::page()),
            GenerateVerb::Keys => output::print(&format!("{:#}\n", table())),
            GenerateVerb::Man { dir } => {
                fs_err::create_dir_all(dir).map_err(failure(RunCode::LocalWriteFailed))?;
                clap_mangen::generate_to(Cli::command(), dir).map_err(failure(RunCode::LocalWriteFailed))
            }
        }
    }
}

/// Returns `docs/reference/e2d.md`, which links to the configuration reference for the flags of `run`.
fn command_reference() -> String {
    let link = "See the [configuration reference](configuration.md) for all flags.";
    e2d_terminal::reference::markdown(Cli::command().mut_subcommands(|command| {
        if command.get_name() == "run" { command.mut_args(run::hide_in_help).after_help(link) } else { command }
    }))
}

/// Describes every configuration key as a JSON array: its flags, environment variables, default and support status.
fn table() -> serde_json::Value {
    let to_json = |key: &e2d_runtime::config::key::Decl| {
        serde_json::json!({
            "name": key.name,
            "flags": key.flags().collect::<Vec<_>>(),
            "variables": key.variables().collect::<Vec<_>>(),
            "in_file": key.places == Sources::All,
            "shape": match key.shape {
                Shape::Switch => "switch",
                Shape::One => "one",
                Shape::Commas | Shape::Words => "list",
            },
            "default": match key.default {
                Default::Text(text) => Some(text),
                Default::Found(_) | Default::None => None,
            },
            "example": key.example,
            "allowed": key.allowed,
            "effect": match key.effect {
                Support::Works => "works",
                Support::Later(_) => "later",
                Support::Gone(_) => "gone",
            },
            "secret": key.secret,
        })
    };

    keys::all().map(to_json).collect()
}
