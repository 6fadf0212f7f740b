//! The released arguments of the commands that change a running cluster.

use super::exit::Failure;
use super::output::Format;
use super::{SiteArgs, defaults, executable};
use clap::{Args, Subcommand};
use e2d_cli as current;
use e2d_cli::MemberRef;
use e2d_cli::parsers::{parse_duration, parse_reason, parse_timeout};
use e2d_core::base::id::MemberId;
use e2d_terminal::conventions::Flags as _;
use e2d_terminal::conventions::dry_run_by_default;
use std::time::Duration;

executable!(
    MembersArgs,
    HoldArgs,
    PauseArgs,
    ReleaseArgs,
    ResumeArgs,
    RecoverArgs,
    StepDownArgs,
    TakeOverArgs,
    DefragArgs
);

/// Arguments of `e2d members`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "If the daemon is down, lists the last known members from the data directory or the backup \
    store. Long names are shortened to fit the table; --output json prints them in full.\n\n\
    Examples:\n  e2d members\n  e2d members --watch\n  e2d members remove etcd-2 --yes")]
pub struct MembersArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Print the list again whenever it changes, until interrupted
    #[arg(long)]
    pub watch: bool,
    #[arg(output_flag(), global = true)]
    pub output: Format,
    #[command(subcommand)]
    pub verb: Option<MembersVerb>,
}

impl MembersArgs {
    pub(super) fn to_current(&self) -> Result<current::MembersArgs, Failure> {
        Ok(current::MembersArgs {
            site: self.site.clone(),
            watch: self.watch,
            output: self.output,
            verb: self.verb.as_ref().map(MembersVerb::to_current).transpose()?,
            ..defaults(&[])?
        })
    }
}

/// Subcommands of `e2d members`. The default is `list`.
#[derive(Debug, Clone, Subcommand)]
pub enum MembersVerb {
    /// List the etcd members
    #[command(after_help = "Example:\n  e2d members list --output json")]
    List {
        /// Print the list again whenever it changes, until interrupted
        #[arg(long)]
        watch: bool,
    },
    /// Remove a failed member, if the cluster keeps quorum without it
    #[command(after_help = "Without --yes, prints the evidence for the removal and \
        changes nothing.\n\nExample:\n  e2d members remove etcd-2 --yes")]
    #[command(arg = dry_run_by_default())]
    Remove {
        /// Member name or ID, as listed by `e2d members`
        #[arg(value_name = "MEMBER")]
        member: MemberId,
        /// Remove the member instead of doing a dry run
        #[arg(yes_flag())]
        yes: bool,
    },
}

impl MembersVerb {
    fn to_current(&self) -> Result<current::MembersVerb, Failure> {
        Ok(match *self {
            Self::List { watch } => current::MembersVerb::List(current::ListMembersArgs { watch, ..defaults(&[])? }),
            Self::Remove { member, yes } => current::MembersVerb::Remove(current::RemoveMemberArgs {
                member: member.into(),
                yes,
                ..defaults(&["1"])?
            }),
        })
    }
}

/// Arguments of `e2d hold`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "etcd keeps serving, and health checks and backups continue. `e2d status` reports degraded \
    until the hold expires or `e2d release` ends it.\n\n\
    Example:\n  e2d hold --reason 'network maintenance' --for 2h")]
pub struct HoldArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Reason for the hold, shown by `e2d status`
    #[arg(long, value_name = "TEXT", value_parser = parse_reason)]
    pub reason: String,
    /// Duration of the hold, such as 30m, 2h or 1d
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_duration)]
    pub span: Duration,
}

impl HoldArgs {
    pub(super) fn to_current(&self) -> Result<current::HoldArgs, Failure> {
        Ok(current::HoldArgs {
            site: self.site.clone(),
            reason: self.reason.clone(),
            span: self.span,
            ..defaults(&["--reason=any", "--for=1h"])?
        })
    }
}

/// Arguments of `e2d release`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Example:\n  e2d release")]
pub struct ReleaseArgs {
    #[command(flatten)]
    pub site: SiteArgs,
}

impl ReleaseArgs {
    pub(super) fn to_current(&self) -> Result<current::ReleaseArgs, Failure> {
        Ok(current::ReleaseArgs { site: self.site.clone(), ..defaults(&[])? })
    }
}

/// Flags that control how a request is followed.
#[derive(Debug, Clone, Args)]
pub struct WaitArgs {
    /// Return once the request is accepted, without waiting for it to complete
    #[arg(long)]
    pub no_wait: bool,
    /// Stop waiting after this long, with exit code 75; the request continues
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = parse_timeout)]
    pub timeout: Duration,
    #[arg(output_flag())]
    pub output: Format,
}

impl WaitArgs {
    pub(super) fn to_current(&self) -> Result<current::WaitArgs, Failure> {
        Ok(current::WaitArgs { no_wait: self.no_wait, timeout: self.timeout, output: self.output, ..defaults(&[])? })
    }
}

/// Arguments of `e2d pause`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Stops etcd on every member and saves all acknowledged writes in one snapshot, which is exempt \
    from pruning. The machines and their disks can then be deleted, unless they hold the backup store. Without --yes, \
    prints the plan and changes nothing.\n\nExample:\n  e2d pause --yes"
)]
#[command(arg = dry_run_by_default())]
pub struct PauseArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Pause the cluster instead of doing a dry run
    #[arg(yes_flag())]
    pub yes: bool,
    /// Pause even if a lifecycle rule of the bucket can expire or archive the backups
    #[arg(long)]
    pub force: bool,
    #[command(flatten)]
    pub watching: WaitArgs,
}

impl PauseArgs {
    pub(super) fn to_current(&self) -> Result<current::PauseArgs, Failure> {
        Ok(current::PauseArgs {
            site: self.site.clone(),
            yes: self.yes,
            force: self.force,
            watching: self.watching.to_current()?,
            ..defaults(&[])?
        })
    }
}

/// Arguments of `e2d resume`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "If a majority of the members still have their disks, etcd restarts from them. Otherwise the \
    cluster is restored from the final snapshot of the pause. Also cancels a pause, recovery or restore that has not \
    been carried out yet.\n\nExample:\n  e2d resume")]
pub struct ResumeArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    #[command(flatten)]
    pub watching: WaitArgs,
}

impl ResumeArgs {
    pub(super) fn to_current(&self) -> Result<current::ResumeArgs, Failure> {
        Ok(current::ResumeArgs { site: self.site.clone(), watching: self.watching.to_current()?, ..defaults(&[])? })
    }
}

/// Arguments of `e2d recover`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Rebuilds the cluster from the surviving disks or the backup store, whichever is more recent. \
    Without --yes, lists the surviving data and changes nothing.\n\n\
    An unreachable member may have writes that no other member has. Restart it instead, if you can.\n\n\
    Examples:\n  e2d recover\n  e2d recover --lost etcd-2 --lost etcd-3 --yes")]
#[command(arg = dry_run_by_default())]
pub struct RecoverArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Declare this member permanently lost, by name or ID (repeatable). Not needed if e2d has confirmed the loss
    #[arg(long, value_name = "MEMBER")]
    pub lost: Vec<MemberId>,
    /// Quarantine this node's older data, even if the backups lack its writes (for RestoreAbandoned and FencedWithWrites)
    #[expect(clippy::doc_markdown, reason = "backticks would appear in the help")]
    #[arg(long, conflicts_with = "lost")]
    pub quarantine: bool,
    /// Recover the cluster instead of doing a dry run
    #[arg(yes_flag())]
    pub yes: bool,
    #[command(flatten)]
    pub watching: WaitArgs,
}

impl RecoverArgs {
    pub(super) fn to_current(&self) -> Result<current::RecoverArgs, Failure> {
        Ok(current::RecoverArgs {
            site: self.site.clone(),
            lost: self.lost.iter().copied().map(MemberRef::from).collect(),
            quarantine: self.quarantine,
            yes: self.yes,
            watching: self.watching.to_current()?,
            ..defaults(&[])?
        })
    }
}

/// Arguments of `e2d step-down`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Does nothing if this node is not the leader.\n\nExample:\n  e2d step-down")]
pub struct StepDownArgs {
    #[command(flatten)]
    pub site: SiteArgs,
}

impl StepDownArgs {
    pub(super) fn to_current(&self) -> Result<current::StepDownArgs, Failure> {
        Ok(current::StepDownArgs { site: self.site.clone(), ..defaults(&[])? })
    }
}

/// Arguments of `e2d take-over`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Use this when the leader's etcd is running but its e2d is down, which suspends member \
    replacement.\n\nExample:\n  e2d take-over")]
pub struct TakeOverArgs {
    #[command(flatten)]
    pub site: SiteArgs,
}

impl TakeOverArgs {
    pub(super) fn to_current(&self) -> Result<current::TakeOverArgs, Failure> {
        Ok(current::TakeOverArgs { site: self.site.clone(), ..defaults(&[])? })
    }
}

/// Arguments of `e2d defrag`.
#[derive(Debug, Clone, Args)]
#[command(after_help = "Without MEMBER, defragments every member; the leader goes \
    last, after transferring leadership. A member serves no requests while it is defragmented, which takes seconds \
    per gigabyte.\n\nExamples:\n  e2d defrag\n  e2d defrag etcd-2")]
pub struct DefragArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Defragment only this member, by name or ID
    #[arg(value_name = "MEMBER")]
    pub member: Option<MemberId>,
}

impl DefragArgs {
    pub(super) fn to_current(&self) -> Result<current::DefragArgs, Failure> {
        Ok(current::DefragArgs { site: self.site.clone(), member: self.member.map(MemberRef::from), ..defaults(&[])? })
    }
}
