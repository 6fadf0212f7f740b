//! Checks that the cluster is available through this node.

use super::Checks;
use super::host::is_listening;
use crate::admin::AdminCallError;
use crate::code::Code;
use crate::config::RunConfig;
use crate::node::disk::files::{self, StateFiles};
use crate::proto::{Health, StatusReply};
use crate::status::{fix, health};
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

pub(super) fn running(checks: &mut Checks, name: &str, reply: &StatusReply) {
    let Health { state, reason, message, next } = health::assess(reply, Timestamp::now());
    if state == health::HEALTHY {
        return checks.ok(name, message);
    }
    let detail = format!("{state}: {reason}: {message}");
    let fix = match fix::list(reply, Timestamp::now()).into_iter().find(|fix| fix.reason == reason) {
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
