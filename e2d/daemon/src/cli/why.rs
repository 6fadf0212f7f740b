//! `e2d why`: the decision logs of the cluster or of one node.

use super::exit::Failure;
use super::output::{Format, json, note, print};
use super::rpc;
use super::site::SiteArgs;
use crate::config::Site;
use crate::journal::{Entry, Journal};
use crate::proto::{DecisionsRequest, StatusReply};
use crate::status::{disk, text};
use crate::timeline::{self, Event, Gap, Timeline};
use clap::Args;
use e2d_core::base::id::MemberId;
use std::time::Duration;

const HELP: &str = "\
Merges the decision logs of all nodes, and needs no quorum. Nodes whose log is missing are named on stderr, and do not \
change the exit code. If the daemon is down, only this node's log is shown.

For existing scripts, JSON output covers only this node unless you pass --cluster.

Examples:
  e2d why
  e2d why 8e9e05c52164694d --last 5
  e2d why --cluster --output json";

/// How long to wait for a stalled daemon before showing only the local log.
const DAEMON_TIMEOUT: Duration = Duration::from_secs(3);

/// Arguments of `e2d why`.
#[derive(Debug, Clone, Args)]
#[command(after_help = HELP)]
pub struct WhyArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Show only entries about this member ID (hexadecimal)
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
    /// Output format
    #[arg(long, short, value_name = "FORMAT", value_enum, default_value_t)]
    pub output: Format,
}

impl WhyArgs {
    /// Prints the decisions, oldest first.
    pub fn execute(&self) -> Result<(), Failure> {
        let site = self.site.site(std::env::vars_os())?;
        let home = e2d_etcd::datadir::state_dir(&site.data_dir);
        let request = DecisionsRequest { containing: self.member.map(|member| member.to_string()), last: self.last };
        let entries = Journal::new(&home).read(request.containing.as_deref(), self.last as usize);
        let entries = entries.map_err(|error| disk::unreadable(home, error))?;
        match self.output {
            Format::Json if !self.cluster => return print(&json(&entries)?),
            Format::Table if self.local => {
                return print(&table("", entries.iter().map(|entry| (String::new(), entry))));
            }
            _ => {}
        }
        let Timeline { mut events, gaps } = rpc::block_on(async { Ok(self.timeline(&site, &request, entries).await) })?;
        events.drain(..events.len().saturating_sub(self.last as usize));
        print(&match self.output {
            Format::Json => json(&events)?,
            Format::Table => cluster_table(&events),
        })?;
        for Gap { name, cause } in gaps {
            note(text::wrap("", &format!("missing decisions of {name}: {cause}"), 6).trim_end());
        }
        Ok(())
    }

    async fn timeline(&self, site: &Site, request: &DecisionsRequest, on_disk: Vec<Entry>) -> Timeline {
        let socket = self.site.socket(site);
        let (daemon, status) =
            if let Ok(Ok(status)) = tokio::time::timeout(DAEMON_TIMEOUT, rpc::try_status(&socket)).await {
                (crate::admin::connect(&socket).await.ok(), status)
            } else {
                let node = disk::identity(&site.data_dir).ok().flatten().map(|identity| identity.node.to_string());
                (None, StatusReply { node: node.unwrap_or_default(), ..StatusReply::default() })
            };
        // A corrupt state file must not hide the log. `e2d status` reports it.
        let saved = disk::recall(&site.data_dir).unwrap_or_default();
        timeline::collect(daemon, &timeline::nodes(&status, saved.last_members()), request, Ok(on_disk)).await
    }
}

fn cluster_table(events: &[Event]) -> String {
    let width = events.iter().map(|event| event.name.escape_debug().count()).fold("NODE".len(), usize::max);
    let cell = |name: &str| format!("{:<width$}  ", name.escape_debug().to_string());
    table(&cell("NODE"), events.iter().map(|event| (cell(&event.name), &event.entry)))
}

/// Renders entries, each with its padded cell of the node column.
fn table<'a>(node_heading: &str, entries: impl Iterator<Item = (String, &'a Entry)>) -> String {
    let row = |time: &str, node: &str, decision: &str, event: &str| {
        let prefix = format!("{time:<20}  {node}{decision:<10}  ");
        text::wrap(&prefix, event, prefix.len())
    };
    let rows = entries.map(|(node, Entry { at, decision, act, outcome, reasons })| {
        let codes = if reasons.is_empty() { String::new() } else { format!("{}: ", reasons.join(", ")) };
        row(&format!("{at:.0}"), &node, crate::status::label::decision(decision), &format!("{codes}{act} -> {outcome}"))
    });
    std::iter::once(row("TIME", node_heading, "DECISION", "EVENT -> OUTCOME")).chain(rows).collect()
}
