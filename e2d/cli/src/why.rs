//! `e2d why`: the decision logs of the cluster or of one node.

use super::exit::Failure;
use super::member_names::{MemberRef, invalid_member};
use super::output::{Format, json, note, print};
use super::rpc;
use super::site::SiteArgs;
use clap::Args;
use e2d_core::base::id::MemberId;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::diagnostics::timeline::{self, Gap, Node, Row, Summary, Timeline};
use e2d_runtime::node::journal::{Entry, Journal};
use e2d_runtime::proto::StatusReply;
use e2d_runtime::proto::admin_client::AdminClient;
use e2d_runtime::proto::conventions::DecisionsQuery;
use e2d_runtime::status::{disk, label, text};
use e2d_terminal::conventions::Flags as _;
use std::time::Duration;
use tonic::transport::Channel;

pub const HELP: &str = "\
Merges the decision logs of all nodes, and needs no quorum. Nodes whose log is missing are named on stderr, and do not \
change the exit code. If the daemon is down, only this node's log is shown.

A wait is shown once, with its duration and whether it has cleared. Routine steps are hidden unless you pass --all.

JSON output has every entry as it was logged. It covers only this node unless you pass --cluster.

Examples:
  e2d why
  e2d why etcd-2 --all --last 5
  e2d why --cluster --output json";

/// How long to wait for a stalled daemon before showing only the local log.
const DAEMON_TIMEOUT: Duration = Duration::from_secs(3);

/// Arguments of `e2d why`.
#[derive(Debug, Clone, Args)]
#[command(after_help = HELP)]
pub struct WhyArgs {
    #[command(flatten)]
    pub site: SiteArgs,
    /// Show only entries about this member, by name or ID
    #[arg(value_name = "MEMBER")]
    pub member: Option<MemberRef>,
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
    /// Also show routine steps, such as periodic snapshots and brief waits
    #[arg(long)]
    pub all: bool,
}

impl WhyArgs {
    /// Prints the decisions, oldest first.
    pub fn execute(&self) -> Result<(), Failure> {
        // The table also covers former members, whose names only the decision logs have.
        let name = self.member.as_ref().and_then(MemberRef::name).filter(|_| self.output == Format::Table);
        let member = match &self.member {
            Some(member) if name.is_none() => Some(member.resolve(&self.site)?),
            _ => None,
        };

        let site = self.site.read(std::env::vars_os())?;
        let containing = member.map(|member| member.to_string());
        let query = DecisionsQuery::new(containing.as_deref(), self.last);
        match self.output {
            Format::Json if self.cluster => rpc::block_on(self.print_cluster_json(&site, &query)),
            Format::Json => print(&json(&read_local(&site, &query)?)?),
            Format::Table => {
                let summary = match name {
                    Some(name) => rpc::block_on(self.summarize_member(&site, name))?,
                    None => rpc::block_on(self.summarize(&site, containing, self.last))?,
                };
                self.print_table(&site, &summary)
            }
        }
    }

    async fn print_cluster_json(&self, site: &SiteConfig, query: &DecisionsQuery) -> Result<(), Failure> {
        let on_disk = read_local(site, query)?;
        let (daemon, status) = self.connect(site).await;
        let nodes = self.nodes(site, &status);
        let Timeline { mut events, gaps } = timeline::collect(daemon, &nodes, query, Ok(on_disk)).await;

        events.drain(..events.len().saturating_sub(self.last as usize));
        print(&json(&events)?)?;
        report_gaps(&gaps);
        Ok(())
    }

    async fn summarize(&self, site: &SiteConfig, containing: Option<String>, last: u32) -> Result<Summary, Failure> {
        let query = timeline::with_context(DecisionsQuery::new(containing.as_deref(), last));
        let on_disk = read_local(site, &query)?;
        let (daemon, status) = self.connect(site).await;
        let nodes = self.nodes(site, &status);
        Ok(Box::pin(timeline::summarize(daemon, &status, &nodes, &query, Ok(on_disk))).await)
    }

    /// A name stands for several IDs after a replacement, so this reads the whole logs and filters them here.
    async fn summarize_member(&self, site: &SiteConfig, name: &str) -> Result<Summary, Failure> {
        let mut summary = self.summarize(site, None, u32::MAX).await?;
        if summary.keep_mentions(name) {
            return Ok(summary);
        }

        // etcd prints IDs without their leading zeros.
        match name.parse::<MemberId>() {
            Ok(id) => self.summarize(site, Some(id.to_string()), self.last).await,
            Err(_) => Err(invalid_member(format!("no member is named {name:?}; pass a name that `e2d why` shows"))),
        }
    }

    fn print_table(&self, site: &SiteConfig, summary: &Summary) -> Result<(), Failure> {
        let is_shown = |row: &Row| self.all || !row.is_routine;
        print(&table(&summary.select(self.last as usize, is_shown), !self.local))?;

        match (summary.rows.is_empty(), &self.member) {
            (true, Some(_)) => note("no decision mentions this member; pass its name or its full ID"),
            (true, None) => note(&format!("{} has no readable decisions; check --data-dir", site.data_dir)),
            (false, _) => {}
        }
        if !summary.rows.iter().all(is_shown) {
            note("routine steps are hidden; add --all to show them");
        }
        report_gaps(&summary.gaps);
        for name in &summary.departed {
            note(&format!("missing decisions of {}: it is unreachable and not a member", name.escape_debug()));
        }
        Ok(())
    }

    /// Returns the local daemon and its status. If it does not respond, the status has only the node ID.
    async fn connect(&self, site: &SiteConfig) -> (Option<AdminClient<Channel>>, StatusReply) {
        let socket = self.site.socket_path(site);
        if let Ok(Ok(status)) = tokio::time::timeout(DAEMON_TIMEOUT, rpc::try_status(&socket)).await {
            return (e2d_runtime::admin::connect(&socket).await.ok(), status);
        }

        let node = disk::identity(&site.data_dir).ok().flatten().map(|identity| identity.node.to_string());
        (None, StatusReply { node: node.unwrap_or_default(), ..StatusReply::default() })
    }

    fn nodes(&self, site: &SiteConfig, status: &StatusReply) -> Vec<Node> {
        // A corrupt state file must not hide the log. `e2d status` reports it.
        let saved = disk::recall(&site.data_dir).unwrap_or_default();
        let mut nodes = timeline::nodes(status, saved.last_members());
        if self.local {
            nodes.retain(|node| node.is_local);
        }
        nodes
    }
}

fn read_local(site: &SiteConfig, query: &DecisionsQuery) -> Result<Vec<Entry>, Failure> {
    let state_dir = e2d_etcd::datadir::state_dir(&site.data_dir);
    let entries = Journal::new(&state_dir).read(query);
    entries.map_err(|error| disk::unreadable(state_dir, error))
}

fn report_gaps(gaps: &[Gap]) {
    for Gap { name, cause } in gaps {
        note(text::wrap("", &format!("missing decisions of {name}: {cause}"), 6).trim_end());
    }
}

fn table(rows: &[&Row], has_node_column: bool) -> String {
    let width = rows.iter().map(|row| row.name.escape_debug().count()).fold("NODE".len(), usize::max);
    let line = |time: &str, name: &str, decision: &str, event: &str| {
        let name = name.escape_debug().to_string();
        let node = if has_node_column { format!("{name:<width$}  ") } else { String::new() };
        let prefix = format!("{time:<20}  {node}{decision:<10}  ");
        text::wrap(&prefix, event, prefix.len())
    };

    let mut table = line("TIME", "NODE", "DECISION", "EVENT -> OUTCOME");
    for row in rows {
        table += &line(&format!("{:.0}", row.time()), &row.name, label::decision(&row.entry.decision), &describe(row));
    }
    table
}

fn describe(row: &Row) -> String {
    let Entry { act, outcome, reasons, .. } = &row.entry;
    let codes = if reasons.is_empty() { String::new() } else { format!("{}: ", reasons.join(", ")) };
    let outcome = if row.entry.is_wait() { &row.result() } else { outcome };
    let repeats = row.repeats().map_or_default(|repeats| format!(" ({repeats})"));
    format!("{codes}{act} -> {outcome}{repeats}")
}
