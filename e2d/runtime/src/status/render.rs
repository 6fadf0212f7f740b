//! Renders a status reply as text, for `e2d status`, `e2d members` and `e2d plan`. Pure.

use super::code::Code;
use super::proof::Proof;
use super::text::{self, duration};
use super::{certificates, findings, health, members};
use crate::proto::conventions::DaemonStatus as _;
use crate::proto::{Condition, Database, Drill, Health, Lineage, Replica, StatusReply, Store};
use indicatif::BinaryBytes;
use jiff::Timestamp;
use std::collections::BTreeSet;

/// Remaining validity below which a certificate is listed.
const EXPIRY_NOTICE_SECONDS: i64 = 30 * 24 * 3600;

/// Renders the output of `e2d status`: the health headline, the details, the member and peer tables, and the commands
/// to run next. `source` says where the member list is from, if it is a saved one.
pub fn status(reply: &StatusReply, proof: Option<Proof>, source: &str, now: Timestamp) -> String {
    let Health { state, reason, message, next } = reply.health.clone().unwrap_or_else(|| health::assess(reply, now));
    let cause = if reason.is_empty() { message } else { format!("{reason}: {message}") };
    let headline = text::truncate(&format!("{state}: {cause}"));

    let mut lines = Lines::default();
    lines.node(reply);
    lines.cluster(reply);
    if let Some(Proof { revision, age_seconds, .. }) = proof {
        let age = duration(age_seconds);
        lines.add("proof", &format!("the backups had etcd's checksum at revision {revision}, checked {age} ago"));
    }
    for certificate in &reply.certificates {
        if certificate.not_after_seconds < now.as_second() + EXPIRY_NOTICE_SECONDS {
            lines.add("tls", &certificates::describe(certificate, now));
        }
    }
    if let Some(hold) = &reply.hold {
        lines.add("hold", &format!("{} remaining: {}", duration(hold.seconds), hold.reason));
    }
    if !reply.resize.is_empty() {
        lines.add("pending", &reply.resize);
    }

    // List the findings that neither the headline nor a wait shows in full.
    let mut printed: BTreeSet<String> = waits(reply).into_iter().collect();
    for Health { state, reason, message, .. } in findings::list(reply, now) {
        let problem = format!("{reason}: {message}");
        if !headline.ends_with(&problem) && printed.insert(problem.clone()) {
            lines.add(if state == findings::WARNING { "warning" } else { "problem" }, &problem);
        }
    }

    let commands: Vec<&str> = reply.fixes.iter().map(|fix| fix.command.as_str()).chain([next.as_str()]).collect();
    lines.plan(reply, &commands);

    let mut sections = vec![headline + "\n", lines.0];
    if !reply.members.is_empty() && !reply.daemon().is_agent() {
        sections.push(member_list(reply, source));
    }
    if !reply.peers.is_empty() {
        sections.push(members::peer_table(&reply.peers));
    }
    sections.extend(fixes(reply, &next, &commands));
    if !next.is_empty() {
        sections.push(format!("Next: {next}\n"));
    }
    sections.join("\n")
}

/// Renders the fixes that the advice and `next` do not already cover. Commands are not wrapped, so that they can be
/// pasted.
fn fixes(reply: &StatusReply, next: &str, commands: &[&str]) -> Vec<String> {
    let mut printed = BTreeSet::from([next]);
    let shown = reply.fixes.iter().enumerate().filter_map(|(index, fix)| match fix.command.as_str() {
        "" if index > 0 || !reply.advice.is_empty() => None,
        "" => without_repeats(&fix.message, commands).map(|message| text::wrap("Fix: ", &message, 2)),
        command => printed.insert(command).then(|| format!("Fix, {}:\n  {command}\n", fix.message)),
    });
    shown.collect()
}

/// Lists the advice that repeats neither itself, a degraded condition, nor one of the `commands` shown with it.
pub(crate) fn advice(reply: &StatusReply, commands: &[&str]) -> Vec<String> {
    let mut printed: BTreeSet<&str> = reply.degraded.iter().map(|condition| condition.message.as_str()).collect();
    let lines = reply.advice.iter().map(String::as_str).filter(|line| printed.insert(*line));
    lines.filter_map(|line| without_repeats(line, commands)).collect()
}

/// Drops the clauses of `line` that only suggest one of `commands`, which may have more arguments than the clause
/// quotes. Returns `None` if no clause remains.
fn without_repeats(line: &str, commands: &[&str]) -> Option<String> {
    let is_shown = |quoted: &str| commands.iter().any(|shown| format!("{shown} ").starts_with(&format!("{quoted} ")));
    let is_repeat = |clause: &str| {
        let quoted: Vec<&str> = clause.split('`').skip(1).step_by(2).filter(|text| text.starts_with("e2d ")).collect();
        !quoted.is_empty() && quoted.into_iter().all(is_shown)
    };
    let clauses: Vec<&str> = line.split("; ").filter(|clause| !is_repeat(clause)).collect();
    (!clauses.is_empty()).then(|| clauses.join("; "))
}

/// Renders the member list. If the daemon is down, the offline status precedes it.
pub fn members(reply: &StatusReply, source: &str) -> String {
    let mut lines = Lines::default();
    if reply.down {
        lines.daemon(reply);
        lines.cluster(reply);
        lines.plan(reply, &[]);
    }
    lines.0 + &member_list(reply, source)
}

/// Renders the current actions and waits.
pub fn plan(reply: &StatusReply) -> String {
    let mut lines = Lines::default();
    if reply.age_seconds >= health::STALE_SECONDS {
        lines.add("problem", &format!("{}: {}", Code::DaemonStalled, health::stalled(reply.age_seconds)));
    }
    for condition in &reply.degraded {
        lines.add("problem", &coded(condition));
    }
    lines.plan(reply, &[]);
    if lines.0.is_empty() { "nothing to do\n".to_owned() } else { lines.0 }
}

/// Describes each wait, with its reason code unless the daemon predates codes.
pub fn waits(reply: &StatusReply) -> Vec<String> {
    if reply.waiting.is_empty() {
        reply.waits.iter().map(|wait| super::label::line(wait)).collect()
    } else {
        reply.waiting.iter().map(coded).collect()
    }
}

fn coded(condition: &Condition) -> String {
    format!("{}: {}", condition.reason, condition.message)
}

fn member_list(reply: &StatusReply, source: &str) -> String {
    let table = members::table(reply);
    let is_saved = reply.down || reply.members.iter().any(|member| member.remembered);
    if is_saved { format!("members   {source}\n\n{table}") } else { table }
}

/// Labelled, wrapped lines.
#[derive(Default)]
struct Lines(String);

impl Lines {
    fn add(&mut self, label: &str, value: &str) {
        self.0 += &text::wrap(&format!("{label:<10}"), value, 12);
    }

    fn daemon(&mut self, reply: &StatusReply) {
        let is_down = reply.waiting.iter().any(|wait| wait.reason == Code::DaemonDown.to_string());
        self.add("daemon", if is_down { "not running" } else { "not reachable" });
    }

    fn version(&mut self, reply: &StatusReply) {
        if !reply.version.is_empty() {
            self.add("e2d", &e2d_terminal::version::describe(&reply.version, &reply.commit));
        }
    }

    /// Adds the status lines of this node, its etcd and its database. If the daemon is down, shows what is on disk
    /// instead.
    fn node(&mut self, reply: &StatusReply) {
        let StatusReply { node, name, phase, etcd_version, role, term, index, revision, .. } = reply;
        if reply.down && reply.daemon().is_agent() {
            self.daemon(reply);
            return self.add("agent", "down; other agents may still write backups");
        }
        if reply.down {
            self.daemon(reply);
            self.add("node", &if node.is_empty() { "no node ID".to_owned() } else { format!("{node} ({phase})") });
            self.version(reply);
            self.add("disk", &reply.data);
            return;
        }

        if reply.daemon().is_agent() {
            return self.agent(reply);
        }

        self.add("node", &format!("{name} ({phase})"));
        self.version(reply);

        let state = match (reply.etcd.as_str(), reply.serves) {
            ("open", true) => "serving",
            ("open", false) => "running, not serving",
            (other, _) => members::etcd_state(other),
        };
        let role = if role == "none" { String::new() } else { format!(", {role}") };
        self.add("etcd", &format!("{etcd_version}{role}, {state}"));
        if *term > 0 {
            self.add("raft", &format!("term {term}, index {index}, revision {revision}"));
        }

        if let Some(Database { bytes, used_bytes, quota_bytes, full_in_seconds }) = reply.database {
            let size = BinaryBytes(bytes);
            let used = BinaryBytes(used_bytes);
            let quota = if quota_bytes > 0 { format!(" of {} quota", BinaryBytes(quota_bytes)) } else { String::new() };
            let full = full_in_seconds.map(|left| format!("; full in {} at the current growth rate", duration(left)));
            self.add("database", &format!("{size}{quota}, {used} in use{}", full.unwrap_or_default()));
        }
    }

    fn agent(&mut self, reply: &StatusReply) {
        let StatusReply { name, role, etcd_version, client_url, revision, .. } = reply;
        self.add("agent", &format!("{name} ({role})"));
        self.version(reply);

        if reply.serves {
            self.add("etcd", &format!("{etcd_version} at {client_url}, revision {revision}"));
        } else {
            self.add("etcd", "not connected");
        }
    }

    fn cluster(&mut self, reply: &StatusReply) {
        if let Some(Lineage { id, epoch, state, cluster, ending, archive, revision, .. }) = &reply.lineage {
            self.add("lineage", &format!("{id} epoch {epoch} {state}, cluster {cluster}"));
            if !ending.is_empty() {
                self.add("", &format!("requested: {ending}"));
            }
            if !archive.is_empty() {
                self.add("", &format!("final snapshot: {archive}, revision {revision}"));
            }
        } else {
            self.add("lineage", "unknown");
        }
        if let Some(store) = &reply.store {
            self.store(store, if reply.daemon().is_agent() { "the writer" } else { "the leader's node" });
        }
    }

    /// Adds the status lines of the backup store, its replica and the last restore drill. A line with an empty label
    /// continues the one above.
    fn store(&mut self, store: &Store, writer: &str) {
        let Store { verified, archives, closed, left_out, newest_epoch, newest_revision, reaches_revision, .. } = store;
        self.add("backups", &store.url);
        let mut detail = |line: String| self.add("", &line);
        if !store.trouble.is_empty() {
            detail(format!("error: {}", store.trouble));
        }

        // A store that could not be listed is not an empty one.
        if store.trouble.is_empty() || *archives > 0 {
            detail(format!("{verified} of {archives} snapshots verified"));
        }
        if *closed > 0 {
            detail(format!("{closed} more cannot be opened on this node; see `e2d snapshot list`"));
        }
        if *left_out > 0 {
            detail(format!("{left_out} older snapshots exceed the listing limit and are ignored; delete some"));
        }

        if *newest_epoch > 0 {
            let age = store.newest_age_seconds.map_or_default(|age| format!(", taken {} ago", duration(age)));
            detail(format!("latest snapshot: revision {newest_revision} of epoch {newest_epoch}{age}"));
            if reaches_revision > newest_revision {
                detail(format!("deltas: up to revision {reaches_revision}"));
            }
        }
        match (store.lag_revisions, store.lag_seconds) {
            // Documented scripts match "lacks nothing".
            (Some(0), _) => detail("lag: none, the backup store lacks nothing".to_owned()),
            (Some(1), Some(seconds)) => detail(format!("lag: 1 revision, {seconds:.1} s")),
            (Some(lag), Some(seconds)) => detail(format!("lag: {lag} revisions, {seconds:.1} s")),
            _ => {}
        }
        if let Some(Lineage { id, epoch, state, .. }) = &store.lineage {
            detail(format!("lineage {id} epoch {epoch} {state}"));
        }

        if let Some(Replica { url, lag_seconds, epoch, revision, .. }) = &store.replica {
            self.add("replica", url);
            let detail = match lag_seconds {
                None => format!("{writer} copies to it, and shows its lag"),
                Some(_) if *revision == 0 => "no verified copy is known yet".to_owned(),
                Some(lag) => format!("up to revision {revision} of epoch {epoch}, lag: {lag:.0} s"),
            };
            self.add("", &detail);
        }

        if let Some(drill) = &store.drill {
            self.drill(drill);
        }
    }

    fn drill(&mut self, drill: &Drill) {
        let (revision, ago) = (drill.revision, duration(drill.age_seconds));
        let result = match (drill.fetch_seconds, drill.restore_seconds, drill.start_seconds) {
            (Some(fetch), Some(restore), Some(start)) => format!(
                "passed {ago} ago: restored revision {revision} in {:.1} s (fetch {fetch:.1} s, restore {restore:.1} s, \
                 start {start:.1} s)",
                fetch + restore + start
            ),
            _ => format!("failed {ago} ago at revision {revision}: {}", drill.fault),
        };
        self.add("drill", &result);
    }

    /// Adds the actions, waits and advice. `commands` are printed elsewhere, so the advice leaves them out.
    fn plan(&mut self, reply: &StatusReply, commands: &[&str]) {
        for action in &reply.acts {
            self.add("action", &super::label::line(action));
        }
        for wait in waits(reply) {
            self.add(if reply.down { "problem" } else { "waiting" }, &wait);
        }
        for line in advice(reply, commands) {
            self.add("advice", &line);
        }
    }
}

#[cfg(test)]
mod tests;
