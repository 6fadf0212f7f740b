//! Checks what a restore from a store would get, and compares that with what the daemon reports.

use super::Checks;
use crate::code::Code;
use crate::config::{Replica, SiteConfig, StoreAccess};
use crate::proto::StatusReply;
use crate::status::code::Code as StatusCode;
use crate::store;
use crate::store::audit::{AuditError, StoreAudit, audit};
use e2d_core::base::id::Revision;
use e2d_support::error::chain;

const PRIMARY_FIX: &str = "fix any failure above first; a running cluster then repairs this within a minute, or at once with `e2d snapshot save`; if it is stopped, keep its disks";
const UNREADABLE_FIX: &str =
    "check the store's master key and permissions; if its lineage object is truncated, delete that";
const REPLICA_FIX: &str = "a running cluster repairs this at its next copy, or run `e2d snapshot copy`; if that is refused, take a new snapshot first";

/// `status` must be from before this call, so that the stores should have all that it reports.
pub(super) async fn run(
    checks: &mut Checks,
    site: &SiteConfig,
    replica: Option<&Replica>,
    status: Option<&StatusReply>,
) {
    // The replica is read first, so that the primary store should have all that it has.
    let replica = match replica {
        Some(replica) => read(&replica.access).await,
        None => None,
    };
    let mut primary = read(&site.store_access()).await;

    let mut primary_fix = PRIMARY_FIX.to_owned();
    if let (Some(Ok(primary)), Some(Ok(replica))) = (&mut primary, &replica)
        && primary.is_behind(replica)
    {
        primary.written = primary.written.max(replica.restorable);
        primary_fix = format!("{PRIMARY_FIX}, or restore the replica with --restore-from {}", replica.url);
    }

    for (name, found, fix) in [("restorable", primary, &*primary_fix), ("replica restorable", replica, REPLICA_FIX)] {
        match found {
            Some(Ok(found)) => report(checks, name, found, status, fix),
            Some(Err(error)) => checks.fail(name, chain(&error), UNREADABLE_FIX),
            None => {}
        }
    }
}

/// Returns `None` if the store cannot be opened or read, which other checks report.
async fn read(access: &StoreAccess) -> Option<Result<StoreAudit, AuditError>> {
    let found = audit(store::open_secondary(access).ok()?).await;
    Some(found).filter(|found| !matches!(found, Err(AuditError::Open(_))))
}

fn report(checks: &mut Checks, name: &str, found: StoreAudit, status: Option<&StatusReply>, fix: &str) {
    let StoreAudit { url, restorable, written, damage, lacks_checksums, .. } = found;
    let reported = status.and_then(|status| reported_revision(status, &url));
    let expected = written.max(reported.unwrap_or_default());
    if restorable < expected {
        let reach = if restorable > Revision(0) { format!("only revision {restorable}") } else { "nothing".to_owned() };
        let cause = damage.unwrap_or_else(|| "an object is missing".to_owned());
        checks.fail(name, format!("{reach} can be restored, but revision {expected} was backed up: {cause}"), fix);
    } else if restorable > Revision(0) {
        let etcd = status.filter(|status| status.serves && reported.is_some());
        let is_behind = etcd.is_some_and(|status| restorable.0 < status.revision && is_catching_up(status));
        let etcd = etcd.map_or_default(|status| format!("; etcd was at revision {}", status.revision));
        let unproved = if lacks_checksums { "; unproved, because an older release wrote these backups" } else { "" };
        if let Some(contradiction) = status.filter(|_| reported.is_some()).and_then(contradiction) {
            checks.fail(name, format!("revision {restorable} is not etcd's: {contradiction}"), "see `e2d status`");
        } else if let Some(pending) = status.filter(|_| reported.is_some()).and_then(copy_check) {
            checks.warn(name, format!("revision {restorable} may not be etcd's: {pending}"), "see `e2d status`");
        } else if is_behind {
            checks.warn(name, format!("only revision {restorable}{etcd}"), "see why with `e2d status`");
        } else {
            checks.ok(name, format!("revision {restorable}{etcd}{unproved}"));
        }
    }
}

/// Returns the daemon's finding that the live backups are of another history than its etcd.
fn contradiction(status: &StatusReply) -> Option<&str> {
    condition(status, &[Code::BackupsAhead.to_string(), StatusCode::OtherHistoryLive.to_string()])
}

/// Returns why the daemon does not know yet whether the live backups stay its cluster's.
fn copy_check(status: &StatusReply) -> Option<&str> {
    condition(status, &[StatusCode::CopyCheckPending.to_string()])
}

fn condition<'a>(status: &'a StatusReply, codes: &[String]) -> Option<&'a str> {
    let mut conditions = status.degraded.iter().chain(&status.waiting);
    conditions.find(|condition| codes.contains(&condition.reason)).map(|condition| condition.message.as_str())
}

/// Returns whether the daemon lacks more than the writes that wait for their delta.
fn is_catching_up(status: &StatusReply) -> bool {
    let codes = [e2d_agent::Code::BackupPending, e2d_agent::Code::BackupsBehind].map(|code| code.to_string());
    let is_stalled = status.store.as_ref().is_some_and(|store| !store.not_recorded.is_empty());
    is_stalled || status.degraded.iter().any(|condition| codes.contains(&condition.reason))
}

/// Returns the revision that the daemon reports for a store; `None` if it does not use that store.
fn reported_revision(status: &StatusReply, url: &str) -> Option<Revision> {
    let store = status.store.as_ref()?;
    if store.url == url {
        return Some(Revision(store.reaches_revision));
    }
    store.replica.as_ref().filter(|replica| replica.url == url).map(|replica| Revision(replica.revision))
}
