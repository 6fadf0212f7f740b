//! Checks that the cluster is available through this node.

use super::Checks;
use super::host::is_listening;
use crate::admin::AdminCallError;
use crate::code::Code;
use crate::config::RunConfig;
use crate::node::disk::files::{self, StateFiles};
use crate::proto::{Health, StatusReply};
use crate::status::{findings, fix, health};
use e2d_core::base::code::Code as CoreCode;
use e2d_core::base::quorum;
use e2d_core::state::lineage::StoredMember;
use e2d_etcd::launch::Url;
use e2d_etcd::{child, datadir};
use e2d_support::error::chain;
use jiff::Timestamp;
use std::io::ErrorKind;

const NAME: &str = "cluster";
const START: &str = "start e2d on this node, for example with `systemctl start e2d`";

pub(super) async fn run(checks: &mut Checks, config: &RunConfig, status: &Result<StatusReply, AdminCallError>) {
    match status {
        Ok(reply) => running(checks, NAME, reply),
        Err(AdminCallError::Down { source, .. }) if source.kind() == ErrorKind::PermissionDenied => {
            checks.warn(
                NAME,
                "not checked: permission denied on the daemon's socket",
                "run this command as the daemon's user",
            );
        }
        Err(AdminCallError::Down { .. }) => stopped(checks, config).await,
        Err(error) => {
            checks.fail(NAME, format!("the daemon does not respond: {}", chain(error)), "check `journalctl -u e2d`");
        }
    }
}

/// Returns whether the daemon fails to use a store that the other checks, with this command's credentials, may reach.
fn lacks_access(reply: &StatusReply) -> bool {
    let is_denied = reply.store.as_ref().is_some_and(|store| store.reason == CoreCode::StoreAccessDenied.to_string());
    let failures = [e2d_agent::Code::WriterLeaseFailed.to_string(), Code::ReplicaFailed.to_string()];

    is_denied || reply.degraded.iter().any(|condition| failures.contains(&condition.reason))
}

/// Reports the daemon's health, with all its findings. The fix is that of the most severe one.
pub(super) fn running(checks: &mut Checks, name: &str, reply: &StatusReply) {
    let now = Timestamp::now();
    let Health { state, reason, message, next } = health::assess(reply, now);

    let others =
        findings::list(reply, now).into_iter().filter(|other| (&other.reason, &other.message) != (&reason, &message));
    let others: Vec<String> = others.map(|other| format!("; also {}: {}", other.reason, other.message)).collect();
    let message = message + &others.concat();
    if state == health::HEALTHY {
        return checks.ok(name, message);
    }

    let detail = format!("{state}: {reason}: {message}");
    let fix = match fix::list(reply, now).into_iter().find(|fix| fix.reason == reason) {
        Some(fix) if fix.command.is_empty() => fix.message,
        // A fix with a command can discard data, so point to `e2d status`, which shows it in context.
        _ if next.is_empty() || next.starts_with("e2d doctor") => "see `e2d status`".to_owned(),
        _ => format!("see `e2d status`; next: {next}"),
    };
    if state == health::DEGRADED && lacks_access(reply) {
        let fix = "fix the checks above; if they pass, check the daemon's own credentials, which may differ from this \
            command's";
        checks.fail(name, detail, fix);
    } else if state == health::DEGRADED {
        checks.warn(name, detail, &fix);
    } else {
        checks.fail(name, detail, &fix);
    }
}

/// Adds the `e2d doctor` cluster check while the local daemon is down.
///
/// Passes if this node has not joined a cluster. Otherwise it probes the peer ports of the voters saved on disk, and
/// reports a warning if a quorum of them runs etcd, or a failure if not.
async fn stopped(checks: &mut Checks, config: &RunConfig) {
    let data_dir = &config.site.data_dir;
    let StateFiles { state, recall, .. } = match files::load(&datadir::state_dir(data_dir)) {
        Ok(files) => files,
        Err(error) => {
            return checks.fail(NAME, chain(&error), "run this command as the daemon's user, and check the disk");
        }
    };
    let Some(membership) = state.place else {
        let client = config.network.client();
        if is_listening(client).await == Some(true) {
            let detail = format!("no node has joined one yet in {data_dir}, but another process listens on {client}");
            let fix = "if that is e2d, pass its --data-dir; if it is another etcd, stop it, back it up with `e2d agent`, \
                or set --client-addr and --peer-addr";
            return checks.warn(NAME, detail, fix);
        }
        return checks.ok(NAME, format!("no node has joined one yet in {data_dir}; --data-dir selects another"));
    };

    // etcd can outlive the daemon, so look for a process that uses the data directory.
    let is_local_etcd_running =
        camino::absolute_utf8(data_dir).is_ok_and(|path| matches!(child::user_of(&path), Ok(Some(_))));
    let voters: Vec<&StoredMember> = recall.last_members().iter().filter(|member| !member.learner).collect();
    let others = voters.iter().filter(|member| member.member != membership.member);
    let addresses = others.filter_map(|member| Some(member.peer_url.parse::<Url>().ok()?.authority().to_owned()));
    let probes: Vec<_> = addresses.map(|address| tokio::spawn(is_listening(address))).collect();

    let total = voters.len().max(1);
    let mut up = usize::from(is_local_etcd_running);
    for probe in probes {
        if matches!(probe.await, Ok(Some(true))) {
            up += 1;
        }
    }

    let detail = format!("e2d is not running on this node, and etcd is running on {up} of {total} members");
    if quorum::reached(up, total) {
        checks.warn(NAME, detail, START);
    } else {
        checks.fail(NAME, format!("unavailable: {detail}"), START);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostics::page::{self, Mode, observe::Observed};
    use crate::proto::{Certificate, Condition, Drill, Failure, Hold, Store};
    use crate::status::findings::FindingLog;
    use crate::status::health::tests::leader;
    use crate::status::metrics::{self, PublishedState};
    use crate::status::{degraded, render};

    /// Returns a status for each source of findings, and one with many of them.
    fn statuses() -> Vec<StatusReply> {
        let condition = |reason: String| Condition { reason, message: "detail".into() };
        let with_store = |store| StatusReply { store: Some(store), ..leader() };
        let default_store = Store { url: "file:///data/e2d/store/".into(), ..Store::default() };
        let failure = Failure { reason: "SnapshotFailed".into(), count: 3, retrying: true, ..Failure::default() };

        let mut statuses = vec![
            with_store(default_store.clone()),
            with_store(Store { trouble: "detail".into(), ..Store::default() }),
            with_store(Store { not_recorded: "detail".into(), ..Store::default() }),
            with_store(Store { drill: Some(Drill { fault: "detail".into(), ..Drill::default() }), ..Store::default() }),
            StatusReply { serves: false, ..leader() },
            StatusReply { serves: false, waiting: vec![condition("QuorumLost".into())], ..leader() },
            StatusReply { members_wanted: 5, ..leader() },
            StatusReply { certificates: vec![Certificate::default()], ..leader() },
            StatusReply { failures: vec![failure], ..leader() },
            StatusReply {
                alarms: vec!["NOSPACE".into()],
                hold: Some(Hold::default()),
                degraded: degraded::reasons().map(condition).into(),
                ..with_store(default_store)
            },
        ];
        statuses
            .extend(degraded::reasons().map(|reason| StatusReply { degraded: vec![condition(reason)], ..leader() }));
        statuses
    }

    /// Returns the text of each view. The log also has the waits and the degraded conditions, from where they begin.
    fn views(status: &StatusReply, now: Timestamp) -> [(&'static str, String); 5] {
        let mut checks = Checks::default();
        running(&mut checks, NAME, status);

        let observed = Observed::of_status(status.clone(), now);
        let published = PublishedState { status: status.clone(), ..PublishedState::default() };
        let scrape = metrics::text(&published, now);

        let mut log = FindingLog::default();
        let logged = [log.next(status, now), log.next(status, now)];
        [
            ("status", render::status(status, None, "", now)),
            ("page", page::render(&observed, Mode::Report).unwrap().html),
            ("doctor", format!("{:?}", checks.0)),
            ("metrics", scrape.lines().filter(|line| line.starts_with("e2d_finding{")).collect()),
            ("log", format!("{logged:?} {:?} {:?}", status.degraded, status.waiting)),
        ]
    }

    /// S21
    #[test]
    fn every_view_shows_the_findings_of_the_list_and_no_others() {
        let now = Timestamp::now();
        let reasons = |status: &StatusReply| findings::list(status, now).into_iter().map(|finding| finding.reason);
        let all: Vec<String> = statuses().iter().flat_map(reasons).collect();

        for status in statuses() {
            let listed: Vec<String> = reasons(&status).collect();
            assert!(!listed.is_empty(), "{status:?}");

            for (view, text) in views(&status, now) {
                for reason in &all {
                    assert_eq!(text.contains(reason), listed.contains(reason), "{reason} in the {view}: {text}");
                }
            }
        }
    }
}
