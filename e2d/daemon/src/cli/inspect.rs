//! The released arguments of the commands that report, or that generate files.

use super::exit::Failure;
use super::output::Format;
use super::{RunArgs, SiteArgs, defaults, executable};
use clap::Args;
use clap_complete::Shell;
use e2d_cli as current;
use e2d_cli::{GenerateVerb, MemberRef, help};
use e2d_core::base::id::MemberId;
use e2d_terminal::conventions::Flags as _;

executable!(StatusArgs, DoctorArgs, PlanArgs, WhyArgs, EnvArgs, VersionArgs, CompletionsArgs, GenerateArgs);

/// Arguments of `e2d status`.
#[derive(Debug, Clone, Args)]
#[command(after_help = help::STATUS)]
pub struct StatusArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Print the status again whenever it changes, until interrupted
    #[arg(long)]
    pub watch: bool,
    /// Exit with 0 if healthy, 1 if degraded, 75 if unavailable
    #[arg(long, conflicts_with = "watch")]
    pub check: bool,
    #[arg(output_flag())]
    pub output: Format,
}

impl StatusArgs {
    pub(super) fn to_current(&self) -> Result<current::StatusArgs, Failure> {
        Ok(current::StatusArgs {
            site: self.site.clone(),
            watch: self.watch,
            check: self.check,
            output: self.output,
            ..defaults(&[])?
        })
    }
}

/// Arguments of `doctor`.
#[derive(Debug, Clone, Args)]
pub struct DoctorArgs {
    #[arg(output_flag())]
    pub output: Format,
    #[command(flatten)]
    pub run: RunArgs,
}

impl DoctorArgs {
    pub(super) fn to_current(&self) -> Result<current::DoctorArgs, Failure> {
        Ok(current::DoctorArgs { output: self.output, run: self.run.clone(), ..defaults(&[])? })
    }
}

/// Arguments of `e2d plan`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Prints the daemon's latest plan and changes nothing.\n\nExample:\n  e2d plan")]
pub struct PlanArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    #[arg(output_flag())]
    pub output: Format,
}

impl PlanArgs {
    pub(super) fn to_current(&self) -> Result<current::PlanArgs, Failure> {
        Ok(current::PlanArgs { site: self.site.clone(), output: self.output, ..defaults(&[])? })
    }
}

/// Arguments of `e2d why`.
#[derive(Debug, Clone, Args)]
#[command(after_help = help::WHY)]
pub struct WhyArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Show only entries about this member, by name or ID
    #[arg(value_name = "MEMBER")]
    pub member: Option<MemberId>,
    /// Number of most recent entries to show
    #[arg(long, value_name = "NUMBER", default_value_t = 50)]
    pub last: u32,
    /// Show the decisions of all nodes [default for table output]
    #[arg(long)]
    pub cluster: bool,
    /// Show only this node's decisions [default for JSON output]
    #[arg(long, conflicts_with = "cluster")]
    pub local: bool,
    #[arg(output_flag())]
    pub output: Format,
}

impl WhyArgs {
    pub(super) fn to_current(&self) -> Result<current::WhyArgs, Failure> {
        Ok(current::WhyArgs {
            site: self.site.clone(),
            member: self.member.map(MemberRef::from),
            last: self.last,
            cluster: self.cluster,
            local: self.local,
            output: self.output,
            ..defaults(&[])?
        })
    }
}

/// Arguments of `e2d env`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  eval \"$(e2d env)\" && etcdctl member list")]
pub struct EnvArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    #[arg(output_flag(), help = "Output format; `table` prints shell commands")]
    pub output: Format,
}

impl EnvArgs {
    pub(super) fn to_current(&self) -> Result<current::EnvArgs, Failure> {
        Ok(current::EnvArgs { site: self.site.clone(), output: self.output, ..defaults(&[])? })
    }
}

/// Arguments of `version`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d version --output json")]
pub struct VersionArgs {
    #[arg(output_flag())]
    pub output: Format,
}

impl VersionArgs {
    pub(super) fn to_current(&self) -> Result<current::VersionArgs, Failure> {
        Ok(current::VersionArgs { output: self.output, ..defaults(&[])? })
    }
}

/// Arguments of `completions`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d completions bash > /etc/bash_completion.d/e2d")]
pub struct CompletionsArgs {
    /// Shell to generate the script for
    #[arg(value_enum)]
    pub shell: Shell,
}

impl CompletionsArgs {
    pub(super) fn to_current(&self) -> Result<current::CompletionsArgs, Failure> {
        Ok(current::CompletionsArgs { shell: self.shell, ..defaults(&["bash"])? })
    }
}

/// Arguments of `generate`.
#[derive(Debug, Clone, Args)]
pub struct GenerateArgs {
    #[command(subcommand)]
    pub verb: GenerateVerb,
}

impl GenerateArgs {
    pub(super) fn to_current(&self) -> Result<current::GenerateArgs, Failure> {
        Ok(current::GenerateArgs { verb: self.verb.clone(), ..defaults(&["keys"])? })
    }
}
