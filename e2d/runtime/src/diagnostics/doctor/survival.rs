//! Says which accidents the backups would survive.

use super::Checks;
use crate::config::{Replica, SiteConfig, StoreAccess};
use crate::engine::store_risks::expiry_warning;
use crate::store::versions;
use e2d_backup::lineage;
use e2d_backup::store::{Span, StoreError};
use e2d_support::error::chain;
use e2d_versions::{Deletion, Scan, Versions};
use jiff::Timestamp;

const NAME: &str = "backups survive";
const VERSIONS_FIX: &str = "allow that permission, as `e2d generate iam-policy` does; without it, e2d cannot recover \
    deleted backups, and may start an empty cluster in an emptied bucket";

/// What protects one store.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Protection {
    url: String,
    /// `None` if the probe has failed.
    deletion: Option<Deletion>,
    region: Option<String>,
}

/// One accident, and why the backups do or do not survive it.
#[derive(Debug, PartialEq, Eq)]
enum Answer {
    Yes(String),
    No(String),
    Unknown(String),
}

pub(super) async fn run(checks: &mut Checks, site: &SiteConfig, replica: Option<&Replica>) {
    let access = site.store_access();
    if !access.url.is_remote() && replica.is_none() {
        return;
    }

    let stores = [Some(&access), replica.map(|replica| &replica.access)];
    let mut probes = stores.into_iter().flatten().filter_map(versions::probes);
    if let Some(warning) = probes.find_map(|probes| expiry_warning(&*probes, Timestamp::now())) {
        checks.warn("store credentials", warning, "set a new token, and restart e2d on one node at a time");
    }

    // Other checks report a store that cannot be reached.
    let primary = observe(&access).await;
    if primary.deletion.is_none() {
        return;
    }
    if let Ok(versions) = versions::open(&access)
        && let Err(error @ StoreError::Denied { .. }) = read_old_version(&*versions).await
    {
        checks.warn("old versions", chain(&error), VERSIONS_FIX);
    }

    let replica = match replica {
        Some(replica) => Some(observe(&replica.access).await),
        None => None,
    };
    report(checks, &primary, replica.as_ref());
}

async fn observe(access: &StoreAccess) -> Protection {
    let url = access.url.to_string();
    let Some(probes) = versions::probes(access) else {
        return Protection { url, deletion: Some(Deletion::Permanent), region: None };
    };

    let (deletion, region) = tokio::join!(probes.try_deletion(), probes.region());
    Protection { url, deletion: deletion.ok(), region }
}

/// Makes the requests with which a node recognizes and restores an emptied store.
async fn read_old_version(versions: &dyn Versions) -> Result<(), StoreError> {
    let Some(history) = Scan::one(versions, lineage::KEY).await? else { return Ok(()) };
    let Some(latest) = history.versions.last().filter(|latest| latest.content.size_bytes > 0) else { return Ok(()) };

    versions.get_version(&history.key, &latest.content.id, Span::ALL).await.map(drop)
}

fn report(checks: &mut Checks, primary: &Protection, replica: Option<&Protection>) {
    let answers = [
        ("a deletion", after_deletion(primary, replica)),
        ("stolen node credentials", after_theft(primary, replica)),
        ("the loss of the region", after_region_loss(primary, replica)),
    ];
    let lines = answers.iter().map(|(accident, answer)| match answer {
        Answer::Yes(why) => format!("{accident}: yes, {why}"),
        Answer::No(why) => format!("{accident}: no, {why}"),
        Answer::Unknown(why) => format!("{accident}: unknown, {why}"),
    });
    let detail = lines.collect::<Vec<_>>().join("; ");

    match answers {
        [(_, Answer::No(_)), ..] => checks.warn(NAME, detail, "turn on versioning in the bucket, or add a replica"),
        _ => checks.ok(NAME, detail),
    }
}

fn after_deletion(primary: &Protection, replica: Option<&Protection>) -> Answer {
    match (primary.deletion, replica) {
        (Some(Deletion::Refused), _) => Answer::Unknown("because these credentials cannot try one".into()),
        (Some(Deletion::Immutable), _) => Answer::Yes("the store is immutable".into()),
        (Some(Deletion::Permanent), Some(_)) => Answer::Yes("in the replica".into()),
        (Some(Deletion::Permanent) | None, _) => Answer::No("the store keeps no old versions".into()),
        _ => Answer::Yes("as old versions".into()),
    }
}

fn after_theft(primary: &Protection, replica: Option<&Protection>) -> Answer {
    let stores = || [primary].into_iter().chain(replica);
    let best = stores().rev().max_by_key(|store| store.deletion).unwrap_or(primary);
    let url = &best.url;

    match best.deletion {
        Some(Deletion::Refused) => {
            Answer::Unknown(format!("they cannot delete objects in {url}, but may overwrite them"))
        }
        Some(Deletion::Immutable) => Answer::Yes(format!("{url} is immutable")),
        Some(Deletion::Recoverable) => Answer::Yes(format!("they cannot delete the old versions in {url}")),
        _ if stores().any(|store| store.deletion.is_none()) => Answer::Unknown("the replica cannot be probed".into()),
        Some(Deletion::Expirable) => {
            Answer::No(format!("they can change the lifecycle rules of {url}, which only Object Lock withstands"))
        }
        Some(Deletion::Purgeable) => Answer::No(format!("they can delete the old versions in {url}")),
        Some(Deletion::Permanent) | None => Answer::No("they can delete every backup".into()),
    }
}

fn after_region_loss(primary: &Protection, replica: Option<&Protection>) -> Answer {
    let Some(replica) = replica else {
        // Azure and GCS can keep a bucket in two regions.
        return if primary.url.starts_with("s3://") {
            Answer::No("there is no replica".into())
        } else {
            Answer::Unknown("only if the bucket spans two regions, because there is no replica".into())
        };
    };

    match (&primary.region, &replica.region) {
        (Some(own), Some(other)) if own == other => Answer::No(format!("the replica is in {own} too")),
        (Some(_), Some(other)) => Answer::Yes(format!("the replica is in {other}")),
        _ => Answer::Unknown(format!("only if {} is somewhere else", replica.url)),
    }
}

#[cfg(test)]
mod tests {
    use super::super::Status;
    use super::*;

    fn bucket(name: &str, deletion: Deletion, region: &str) -> Protection {
        Protection { url: format!("s3://{name}/"), deletion: Some(deletion), region: Some(region.into()) }
    }

    #[test]
    fn each_accident_is_answered_by_the_best_protected_store() {
        use Deletion::{Expirable, Immutable, Permanent, Purgeable, Recoverable, Refused};

        for (primary, replica, expected, status) in [
            (Permanent, None, ["no", "no", "no"], Status::Warn),
            (Purgeable, None, ["yes", "no", "no"], Status::Ok),
            (Expirable, None, ["yes", "no", "no"], Status::Ok),
            (Recoverable, None, ["yes", "yes", "no"], Status::Ok),
            (Permanent, Some((Permanent, "near")), ["yes", "no", "no"], Status::Ok),
            (Purgeable, Some((Recoverable, "far")), ["yes", "yes", "yes"], Status::Ok),
            (Purgeable, Some((Immutable, "far")), ["yes", "yes", "yes"], Status::Ok),
            (Purgeable, Some((Refused, "far")), ["yes", "unknown", "yes"], Status::Ok),
            (Recoverable, Some((Refused, "far")), ["yes", "yes", "yes"], Status::Ok),
        ] {
            let replica = replica.map(|(deletion, region)| bucket("replica", deletion, region));
            let mut checks = Checks::default();

            report(&mut checks, &bucket("primary", primary, "near"), replica.as_ref());

            let check = &checks.0[0];
            let words = check.detail.split("; ").filter_map(|line| line.split_once(": ")?.1.split(',').next());
            assert_eq!(words.collect::<Vec<_>>(), expected, "{}", check.detail);
            assert_eq!(check.status, status, "{}", check.detail);
        }
    }
}
