//! `e2d why`: the node's decision log.

use super::exit::Failure;
use super::output::{Format, json, print};
use super::site::SiteArgs;
use crate::run::journal::{Entry, Journal};
use crate::status::{disk, text};
use clap::Args;
use e2d_core::id::MemberId;

/// Arguments of `e2d why`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "Reads this node's decision log from the data directory, so it works while the daemon is down. \
    Membership changes are logged on the node that was the leader.\n\n\
    Examples:\n  e2d why\n  e2d why 8e9e05c52164694d --last 5"
)]
pub struct WhyArgs {
    #[expect(missing_docs, reason = "a doc comment would replace the command's help")]
    #[command(flatten)]
    pub site: SiteArgs,
    /// Show only entries about this member ID (hexadecimal)
    #[arg(value_name = "MEMBER")]
    pub member: Option<MemberId>,
    /// Number of most recent entries to show
    #[arg(long, value_name = "NUMBER", default_value_t = 50)]
    pub last: u32,
    /// Output format
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
    pub output: Format,
}

impl WhyArgs {
    /// Prints the decision log from disk.
    pub fn carry_out(&self) -> Result<(), Failure> {
        let home = e2d_etcd::datadir::home(&self.site.site(std::env::vars_os())?.data_dir);
        let about = self.member.map(|member| member.to_string());
        let last = usize::try_from(self.last).unwrap_or(usize::MAX);
        let entries = Journal::new(&home).read(about.as_deref(), last);
        let entries = entries.map_err(|error| disk::unreadable(home, error))?;
        print(&match self.output {
            Format::Json => json(&entries)?,
            Format::Table => table(&entries),
        })
    }
}

fn table(entries: &[Entry]) -> String {
    let row = |time: &str, decision: &str, event: &str| {
        let prefix = format!("{time:<20}  {decision:<8}  ");
        text::wrap(&prefix, event, prefix.len())
    };
    let rows = entries.iter().map(|Entry { at, decision, act, outcome, reasons }| {
        let codes = if reasons.is_empty() { String::new() } else { format!("{}: ", reasons.join(", ")) };
        row(&format!("{at:.0}"), decision, &format!("{codes}{act} -> {outcome}"))
    });
    std::iter::once(row("TIME", "DECISION", "EVENT -> OUTCOME")).chain(rows).collect()
}
