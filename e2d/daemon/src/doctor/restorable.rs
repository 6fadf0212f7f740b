//! Checks what a restore from a store would get, and compares that with what the daemon reports.

use super::Checks;
use crate::config::{Config, StoreAccess};
use crate::proto::StatusReply;
use crate::store;
use e2d_backup::catalogue;
use e2d_backup::choice::{SelectionCriteria, Trust, choose};
use e2d_backup::delta::Stream;
use e2d_backup::lineage;
use e2d_backup::replica::KeyedStore;
use e2d_backup::restorable::{Auditor, Depth, find_gap, last_written};
use e2d_core::base::id::Revision;
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use std::error::Error;

const PRIMARY_FIX: &str = "a running cluster repairs this within a minute, or at once with `e2d snapshot save`; if it is stopped, keep its disks";
const REPLICA_FIX: &str = "a running cluster repairs this at its next copy, or run `e2d snapshot copy`";

#[derive(Default)]
struct Found {
    restorable: Revision,
    /// The highest revision that the store shows to have been backed up.
    written: Revision,
    damage: Option<String>,
}

/// `status` must be from before this call, so that the stores should have all that it reports.
pub(super) async fn run(checks: &mut Checks, config: &Config, status: Option<&StatusReply>) {
    check(checks, "restorable", &config.site.store_access(), status, PRIMARY_FIX).await;
    if let Some(replica) = &config.cluster.replica {
        check(checks, "replica restorable", &replica.access, status, REPLICA_FIX).await;
    }
}

async fn check(checks: &mut Checks, name: &str, access: &StoreAccess, status: Option<&StatusReply>, fix: &str) {
    // Other checks report a store that cannot be opened or read.
    let Ok(side) = store::open_secondary(access) else { return };
    let Ok(object) = lineage::read_original_or_copy(&*side.store).await else { return };

    let found = match object {
        Some(object) => Box::pin(inspect(&side, &object.bytes)).await,
        None => Ok(Found { damage: Some("the lineage object is missing".to_owned()), ..Found::default() }),
    };
    let Found { restorable, written, damage } = match found {
        Ok(found) => found,
        Err(error) => {
            return checks.fail(
                name,
                chain(&*error),
                "check the store's master key and permissions, and see `e2d status`",
            );
        }
    };

    let reported = status.and_then(|status| reported_revision(status, &side.store.describe()));
    let expected = written.max(reported.unwrap_or_default());
    if restorable < expected {
        let reach = if restorable > Revision(0) { format!("only revision {restorable}") } else { "nothing".to_owned() };
        let cause = damage.unwrap_or_else(|| "an object is missing".to_owned());
        checks.fail(name, format!("{reach} can be restored, but revision {expected} was backed up: {cause}"), fix);
    } else if restorable > Revision(0) {
        let etcd = status.filter(|status| status.serves && reported.is_some());
        let etcd = etcd.map(|status| format!("; etcd was at revision {}", status.revision)).unwrap_or_default();
        checks.ok(name, format!("revision {restorable}{etcd}"));
    }
}

/// Returns the revision that the daemon reports for a store; `None` if it does not use that store.
fn reported_revision(status: &StatusReply, url: &str) -> Option<Revision> {
    let store = status.store.as_ref()?;
    if store.url == url {
        return Some(Revision(store.reaches_revision));
    }
    store.replica.as_ref().filter(|replica| replica.url == url).map(|replica| Revision(replica.revision))
}

async fn inspect(
    KeyedStore { store, keys }: &KeyedStore,
    lineage: &[u8],
) -> Result<Found, Box<dyn Error + Send + Sync>> {
    let (lineage, _) = Lineage::decode(lineage)?;
    let contents = catalogue::read(store, keys).await?;
    let criteria = SelectionCriteria::of(&lineage, &contents, Trust::Verified);
    let Some(latest) = choose(&contents, &criteria).chosen else {
        let damage = Some("there is no verified snapshot".to_owned());
        return Ok(Found {
            written: last_written(&**store, keys, &contents, Stream::of(&lineage), Revision(0)).await?,
            damage,
            ..Found::default()
        });
    };

    let gap = find_gap(&**store, keys, &contents, Some(&lineage), latest).await?;
    let written = gap.map_or(contents.reachable_revision(latest), |gap| gap.written);

    let auditor = Auditor::new(store.clone(), keys.clone());
    let audit = auditor.audit(&contents, lineage.lineage, latest.stream(), Depth::Full).await?;
    // The audit leaves out the final snapshot of a pause.
    let restorable = latest.revision().max(audit.revision.unwrap_or_default());
    Ok(Found { restorable, written, damage: audit.damage })
}
