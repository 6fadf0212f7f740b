//! `e2d members`: lists or removes etcd members.

use super::exit::Failure;
use super::member_names::MemberRef;
use super::output::{Format, json, print};
use super::site::SiteArgs;
use super::{Cli, rpc, status};
use clap::error::ErrorKind;
use clap::{Args, CommandFactory as _, Subcommand};
use e2d_runtime::admin::Target;
use e2d_runtime::proto::{RemoveMemberReply, RemoveMemberRequest};
use e2d_runtime::status::render;
use e2d_terminal::conventions::{Flags as _, dry_run_by_default};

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

/// Subcommands of `e2d members`. The default is `list`.
#[derive(Debug, Clone, Subcommand)]
pub enum MembersVerb {
    /// List the etcd members
    #[command(after_help = "Example:\n  e2d members list --output json")]
    List(ListMembersArgs),
    /// Remove a failed member, if the cluster keeps quorum without it
    #[command(after_help = "Without --yes, prints the evidence for the removal and \
        changes nothing.\n\nExample:\n  e2d members remove etcd-2 --yes")]
    #[command(arg = dry_run_by_default())]
    Remove(RemoveMemberArgs),
}

#[derive(Debug, Clone, Args)]
pub struct ListMembersArgs {
    /// Print the list again whenever it changes, until interrupted
    #[arg(long)]
    pub watch: bool,
}

#[derive(Debug, Clone, Args)]
pub struct RemoveMemberArgs {
    /// Member name or ID, as listed by `e2d members`
    #[arg(value_name = "MEMBER")]
    pub member: MemberRef,
    /// Remove the member instead of doing a dry run
    #[arg(yes_flag())]
    pub yes: bool,
}

impl MembersArgs {
    /// Lists the members, or removes one.
    pub fn execute(&self) -> Result<(), Failure> {
        let repeat = match &self.verb {
            Some(MembersVerb::Remove(_)) if self.watch => {
                let message = "the argument '--watch' cannot be used with 'remove'";
                return Err(Failure::Usage(Cli::command().error(ErrorKind::ArgumentConflict, message)));
            }
            Some(MembersVerb::Remove(args)) => return self.remove(args),
            Some(MembersVerb::List(args)) => self.watch || args.watch,
            None => self.watch,
        };
        status::show(&self.site, repeat, |view| match self.output {
            Format::Json => json(&view.reply.members),
            Format::Table => Ok(render::members(&view.reply, view.source)),
        })
        .map(drop)
    }

    fn remove(&self, args: &RemoveMemberArgs) -> Result<(), Failure> {
        let member = args.member.resolve(&self.site)?;
        let request = RemoveMemberRequest { member: member.to_string(), dry_run: !args.yes };
        let reply =
            rpc::call(&self.site, async |mut client| client.remove_member(Target::Leader.request(request)).await)?;
        let RemoveMemberReply { removed, because } = &reply;
        print(&match (self.output, removed) {
            (Format::Json, _) => json(&reply)?,
            (Format::Table, true) => format!("removed member {member}: {because}\n"),
            (Format::Table, false) => {
                format!("would remove member {member}: {because}\ndry run: nothing was changed; add --yes to proceed\n")
            }
        })
    }
}
