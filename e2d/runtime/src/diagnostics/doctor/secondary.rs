//! Checks of the backup replica, and of the store of `--restore-from`.

use super::store::{REPLACE_OBJECTS, backup_keys, check_access};
use super::{Check, Checks, Status};
use crate::config::{Replica, RestoreFrom, RunConfig, SiteConfig};
use crate::engine::restore_from;
use crate::engine::restore_from::origin;
use crate::status::pod;
use crate::store;
use e2d_backup::lineage;
use e2d_backup::replica::{Copier, KeyedStore, ReplicaError, Route, has_backups};
use e2d_backup::store::RuleMode;
use e2d_core::base::id::NodeId;
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use jiff::Timestamp;

const REPLICA_FIX: &str = "check --snapshot-replica-url, and the replica's master key and credentials";
const OTHER_SOURCE_FIX: &str = "on a copy of the store, set --snapshot-replica-url none; if the store has permanently moved, run `e2d snapshot copy --move-primary`";

pub(super) async fn run(checks: &mut Checks, config: &RunConfig) {
    let site = &config.site;
    // The checks of the primary store report why it cannot be opened.
    let Ok(primary) = store::open_secondary(&site.store_access()) else { return };
    if let Some(settings) = &config.cluster.restore_from {
        if let Ok(Some(object)) = lineage::read(&*primary.store).await {
            ignored_source(checks, &primary, &object.bytes, settings).await;
        } else if let Some(advice) = pod::upload_advice(&settings.access.url.to_string()) {
            checks.warn("restore source", "restoreFrom is upload, and no snapshot file has been imported", &advice);
        } else if let Some(file) = Box::pin(restore_from::open_file(settings)).await {
            checks.ok("restore source", format!("{} can be opened; only the import checks its content", file.name));
        } else {
            let selected = Box::pin(restore_from::select(settings, site, &site.data_dir)).await;
            let detail =
                selected.map(|found| format!("revision {} of {}", found.revision, found.source.store.describe()));
            checks.result(
                "restore source",
                detail,
                "check --restore-from, and that store's master key and credentials",
            );
        }
    }
    if let Some(replica) = &config.cluster.replica {
        check_replica(checks, site, primary, replica, config.snapshots.lifecycle).await;
    }
}

pub(super) async fn check_replica(
    checks: &mut Checks,
    site: &SiteConfig,
    primary: KeyedStore,
    replica: &Replica,
    lifecycle: Option<RuleMode>,
) {
    // These are the primary store's checks, under other names.
    let mut of_access = Checks::default();
    backup_keys(&mut of_access, &replica.access, REPLICA_FIX).await;
    check_access(&mut of_access, site, &replica.access, lifecycle.map(|_| RuleMode::Check)).await;
    checks.0.extend(of_access.0.into_iter().map(for_replica));

    contents(checks, site, primary, replica).await;
}

fn for_replica(check: Check) -> Check {
    let name = format!("replica {}", check.name.trim_start_matches("backup "));
    let consequence = match check.name.as_str() {
        "s3:DeleteObject" | "delete objects" => Some("denied, so e2d does not prune the replica"),
        REPLACE_OBJECTS => Some("denied, so e2d only creates objects in the replica"),
        _ => None,
    };
    if let Some(detail) = consequence.filter(|_| check.status == Status::Fail) {
        return Check { name, status: Status::Ok, detail: detail.into(), fix: None };
    }
    Check { name, fix: check.fix.map(|fix| fix.replace("--snapshot-url", "--snapshot-replica-url")), ..check }
}

async fn contents(checks: &mut Checks, site: &SiteConfig, primary: KeyedStore, settings: &Replica) {
    let Ok(replica) = store::open_secondary(&settings.access) else { return };
    let route = Route::new(primary, replica, settings.keep.clone(), site.data_dir.clone());
    match Copier::new(route.clone(), NodeId(0)).plan(Timestamp::now()).await {
        Ok(plan) if plan.has_latest_snapshot() => checks.ok("replica", "has the latest snapshot"),
        Ok(_) => checks.warn("replica", "lacks the latest snapshot", "wait for the daemon, or run `e2d snapshot copy`"),
        Err(ReplicaError::NoLineage(_)) => beside_empty_store(checks, &route).await,
        Err(error @ ReplicaError::OtherSource { .. }) => checks.fail("replica", chain(&error), OTHER_SOURCE_FIX),
        Err(error) => checks.fail("replica", chain(&error), REPLICA_FIX),
    }
}

async fn beside_empty_store(checks: &mut Checks, route: &Route) {
    match has_backups(&*route.replica.store).await {
        Ok(false) => checks.ok("replica", "there are no backups to copy yet"),
        Ok(true) => {
            let url = route.replica.store.describe();
            let fix = format!(
                "if all disks are lost, start every node with `--restore-from {url} --snapshot-replica-url none`"
            );
            checks.fail("replica", "has a cluster's backups, but the backup store has no lineage", &fix);
        }
        Err(error) => checks.fail("replica", chain(&error), REPLICA_FIX),
    }
}

async fn ignored_source(checks: &mut Checks, primary: &KeyedStore, lineage: &[u8], settings: &RestoreFrom) {
    if let (Ok((lineage, _)), Some(source)) = (Lineage::decode(lineage), origin::url(settings))
        && origin::is_other(&*primary.store, &lineage, &source).await
    {
        let detail = format!("ignored: the backup store has a cluster that did not come from {source}");
        return checks.warn(
            "restore source",
            detail,
            "to restore it, use an empty --snapshot-url and empty data directories",
        );
    }
    checks.ok("restore source", "ignored, because the backup store has a lineage");
}
