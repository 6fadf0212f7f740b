//! Checks what a restore from a store would get, and compares that with what the daemon reports.

use super::Checks;
use crate::code::Code;
use crate::config::{Replica, SiteConfig, StoreAccess};
use crate::proto::StatusReply;
use crate::status::code::Code as StatusCode;
use crate::store;
use e2d_backup::catalogue::{self, ListedSnapshot};
use e2d_backup::choice::{SelectionCriteria, Trust, choose};
use e2d_backup::delta::Stream;
use e2d_backup::lineage;
use e2d_backup::replica::KeyedStore;
use e2d_backup::restorable::{
    Auditor, Depth, Links, epoch_end, find_gap, last_written, latest_revision, unverified_after,
};
use e2d_core::base::id::{Epoch, LineageId, Revision};
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use std::error::Error;

const PRIMARY_FIX: &str = "a running cluster repairs this within a minute, or at once with `e2d snapshot save`; if it is stopped, keep its disks";
const UNREADABLE_FIX: &str =
    "check the store's master key and permissions; if its lineage object is truncated, delete that";
const REPLICA_FIX: &str = "a running cluster repairs this at its next copy, or run `e2d snapshot copy`; if that is refused, take a new snapshot first";

type Cause = Box<dyn Error + Send + Sync>;

#[derive(Default)]
struct StoreAudit {
    url: String,
    /// The lineage and epoch that the store's lineage object has.
    epoch: Option<(LineageId, Epoch)>,
    restorable: Revision,
    /// The highest revision that is known to have been backed up.
    written: Revision,
    damage: Option<String>,
    /// Whether an older release wrote a part of the restore point.
    lacks_checksums: bool,
}

impl StoreAudit {
    /// A replica of an earlier epoch may have writes that a restore has discarded on purpose.
    fn is_behind(&self, replica: &Self) -> bool {
        let (Some((lineage, epoch)), Some((copied_lineage, copied_epoch))) = (self.epoch, replica.epoch) else {
            return false;
        };
        lineage == copied_lineage && epoch <= copied_epoch && self.restorable < replica.restorable
    }
}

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
            Some(Err(error)) => checks.fail(name, chain(&*error), UNREADABLE_FIX),
            None => {}
        }
    }
}

/// Returns `None` if the store cannot be opened or read, which other checks report.
async fn read(access: &StoreAccess) -> Option<Result<StoreAudit, Cause>> {
    let side = store::open_secondary(access).ok()?;
    let object = lineage::read_original_or_copy(&*side.store).await.ok()?;

    let found = match object {
        Some(object) => Box::pin(inspect(&side, &object.bytes)).await,
        None => Ok(StoreAudit { damage: Some("the lineage object is missing".to_owned()), ..StoreAudit::default() }),
    };
    Some(found.map(|found| StoreAudit { url: side.store.describe(), ..found }))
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
        let etcd = etcd.map(|status| format!("; etcd was at revision {}", status.revision)).unwrap_or_default();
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

/// Audits a backup store, given its encoded lineage object. Returns the revision that a restore could reach
/// (`restorable`), the highest one that was backed up (`written`), and a description of any damage.
///
/// Damaged or missing backups are part of the result. An error means that the store could not be inspected.
async fn inspect(KeyedStore { store, keys }: &KeyedStore, lineage: &[u8]) -> Result<StoreAudit, Cause> {
    let (lineage, _) = Lineage::decode(lineage)?;
    let epoch = Some((lineage.lineage, lineage.epoch));
    let contents = catalogue::read(store, keys).await?;
    let criteria = SelectionCriteria::of(&lineage, &contents, Trust::Verified);
    // An agent's earlier epochs are other histories.
    let is_in_history = |listed: &&ListedSnapshot| !lineage.is_agent() || listed.stream().epoch == lineage.epoch;
    let Some(latest) = choose(&contents, &criteria).chosen.filter(is_in_history) else {
        let damage = Some("there is no verified snapshot".to_owned());
        return Ok(StoreAudit {
            epoch,
            written: last_written(&**store, keys, &contents, Stream::of(&lineage), Revision(0)).await?,
            damage,
            ..StoreAudit::default()
        });
    };

    let gap = find_gap(&**store, keys, &contents, Some(&lineage), latest).await?;
    let written = gap.map_or(latest_revision(&contents, Some(&lineage), latest), |gap| gap.written);

    let auditor = Auditor::new(store.clone(), keys.clone());
    let audit = auditor.audit(&contents, lineage.lineage, latest.stream(), Depth::Full).await?;
    // `latest` can be ahead of the audit, which ignores the final snapshot of a pause.
    let mut intact = latest.revision().max(audit.revision.unwrap_or_default());
    let mut damage = audit.damage;
    if let Some(Links::Broken { revision }) = audit.links {
        intact = latest.revision().max(revision);
        damage = Some(format!("the backups have two different histories at revision {revision}"));
    }

    // If the snapshot is from an earlier epoch, writes after that epoch's end were discarded by a restore.
    let restorable = epoch_end(&contents, &lineage, latest).map_or(intact, |end| intact.min(end));

    let unverified = unverified_after(&contents, latest).map(|later| {
        format!("a later snapshot is not verified; run `e2d snapshot verify {}` on a node", later.archive.id)
    });
    Ok(StoreAudit {
        epoch,
        restorable,
        written,
        damage: unverified.or(damage),
        lacks_checksums: audit.links == Some(Links::Unproved),
        ..StoreAudit::default()
    })
}
