//! Checks of the backup store and the backup master keys.

use super::{Checks, grant};
use crate::config::store::{Location, enclosing_data_dir};
use crate::config::{SiteConfig, StoreAccess};
use crate::store::{self, misuse};
use camino::Utf8Path;
use e2d_aws::S3Store;
use e2d_backup::catalogue::{self, Contents, UnreadableSnapshot};
use e2d_backup::keys::{Keys, MasterKey as _, Secret};
use e2d_backup::lineage;
use e2d_backup::snapshot::SnapshotName;
use e2d_backup::store::{RuleMode, Store, StoreError};
use e2d_cloud::{CloudStore, CloudUrl};
use e2d_core::state::lineage::Lineage;
use e2d_support::error::chain;
use e2d_versions::{Emptied, Probes as _};
use std::io::{self, ErrorKind, Write as _};

const PROBE_BYTES: usize = 8192;
const NAME: &str = "backup store";
const LIFECYCLE_RULES: &str = "lifecycle rules";
pub(super) const REPLACE_OBJECTS: &str = "replace objects";
const IMMUTABLE_FIX: &str = "a restore must replace an object, so use a bucket without a retention policy, and \
    credentials that may overwrite; to restore this store, pass it as --restore-from";
const OWN_CHECK: &str = "make sure that no rule deletes or archives the backups";
const CONNECTIVITY_FIX: &str = "check --snapshot-url, the credentials and the network path to the store";
const KEY_FIX: &str = "check --snapshot-key-file, --snapshot-passphrase-file and --snapshot-kms-key; if you have \
    changed them, restart the daemon, because a reload keeps its old keys";
/// Goes by the objects' names, because which snapshots a command calls unreadable depends on the keys that it has.
const UNENCRYPTED_FIX: &str = "a node with a master key neither restores nor prunes them; once you no longer need them, \
    delete each object in this store's `archives/` and `segments/` that ends in `.zst`, and the `.manifest` and \
    `.check` of the same name; keep all that end in `.zst.enc`";

/// Adds the backup store checks of `e2d doctor`: the master keys load, the store is accessible and is not a replica,
/// and its snapshots can be opened. Of the snapshot problems, only the most severe is reported.
pub(super) async fn run(checks: &mut Checks, site: &SiteConfig, lifecycle: Option<RuleMode>) {
    let keys = backup_keys(checks, &site.store_access(), KEY_FIX).await;

    if site.store == Location::None {
        return checks.warn(NAME, "not configured, so backups are disabled", "set --snapshot-url");
    }

    let is_readable = check_access(checks, site, &site.store_access(), lifecycle).await;
    // The remaining checks need both the store and the keys. The checks above have recorded their own failures.
    let (true, Some(keys), Ok(Some(store))) = (is_readable, keys, store::open(site)) else { return };

    let is_replica = lineage::read_copy(&*store).await.is_ok_and(|copy| copy.is_some());
    if is_replica {
        let fix = "pass it as --restore-from, and set --snapshot-url to an empty store";
        return checks.fail(NAME, format!("{} is a backup replica", store.describe()), fix);
    }

    let contents = match catalogue::read(&store, &keys).await {
        Ok(contents) => contents,
        Err(error) => return checks.fail("snapshots", chain(&error), CONNECTIVITY_FIX),
    };

    expectations(checks, site, &*store, &contents).await;
    snapshots(checks, &*store, &contents);
}

fn snapshots(checks: &mut Checks, store: &dyn Store, contents: &Contents) {
    let (unencrypted, unreadable): (Vec<_>, Vec<_>) =
        contents.unreadable.iter().partition(|snapshot| predates_encryption(snapshot, contents));

    // A snapshot that has lost its data key is damaged. Any other unreadable one suggests a wrong master key.
    if let Some(unreadable) = unreadable.iter().rfind(|snapshot| !snapshot.has_lost_its_key()) {
        checks.fail("snapshots", format!("cannot open {}: {}", unreadable.name, unreadable.reason), KEY_FIX);
    } else if let Some(keyless) = unreadable.last() {
        checks.warn("snapshots", format!("{} is damaged: {}", keyless.name, keyless.reason), "run `e2d snapshot save`");
    } else if let Some(damaged) = contents.damaged.last() {
        checks.warn("snapshots", format!("{} is damaged: {}", damaged.name, damaged.reason), "run `e2d snapshot save`");
    } else if let Some(last) = unencrypted.last() {
        let detail = format!("snapshots that are not encrypted: {}, up to {}", unencrypted.len(), last.name);
        checks.warn("snapshots", detail, UNENCRYPTED_FIX);
    } else {
        checks.ok("snapshots", format!("{} in {}", contents.archives.len(), store.describe()));
    }
}

/// Returns whether a snapshot is not encrypted, and a verified one that is encrypted has superseded it.
fn predates_encryption(snapshot: &UnreadableSnapshot, contents: &Contents) -> bool {
    let position = |name: SnapshotName| (name.epoch, name.revision);
    let mut verified = contents.archives.iter().filter(|listed| listed.verified.is_some());

    snapshot.is_unencrypted() && verified.any(|listed| position(listed.archive.name()) >= position(snapshot.name))
}

/// Reports a store that was emptied, is a part of another one, or has an import that no cluster will use.
async fn expectations(checks: &mut Checks, site: &SiteConfig, store: &dyn Store, contents: &Contents) {
    if let Ok(Some(object)) = lineage::read(store).await {
        let lineage = Lineage::decode(&object.bytes).ok();
        if let Some(detail) = lineage.and_then(|(lineage, _)| misuse::unused_import(contents, &lineage)) {
            checks.warn("import", detail, "to start from it, import that file into an empty store");
        }
        return;
    }

    if let Err(error) = misuse::refuse_inner_directory(store).await {
        return checks.fail(NAME, chain(&error), "correct --snapshot-url");
    }
    if contents.archives.is_empty()
        && let Some(advice) = misuse::stores_below(store).await
    {
        checks.warn(NAME, advice, "check --snapshot-url: on this store, `e2d run` starts an empty cluster");
    }
    if let Ok(versions) = store::versions::of_site(site)
        && let Ok(Some(emptied)) = Emptied::find(&*versions).await
        && !emptied.is_accepted(store).await.unwrap_or(false)
    {
        let detail = format!("the lineage object of {} was deleted, and exists as an old version", store.describe());
        checks.warn(NAME, detail, "run `e2d snapshot versions`, which shows how to recover the backups");
    }
}

pub(super) async fn backup_keys(checks: &mut Checks, access: &StoreAccess, fix: &str) -> Option<Keys> {
    let keys = store::master_keys(access);
    let detail = keys.as_ref().map(|keys| if keys.encrypts() { "loaded" } else { "client-side encryption is off" });
    checks.result("backup keys", detail, fix);
    if let Some(arn) = access.keys.kms.first().filter(|_| access.keys.encrypts_with_kms()) {
        let key = store::kms_key(access, arn);
        let fix = |action| format!("check that the key is enabled, and {}", grant(action));
        let wrapped = key.wrap(&Secret::new(rand::random())).await;
        checks.result("kms:Encrypt", wrapped.as_ref().map(|_| "allowed"), &fix("kms:Encrypt"));
        if let Ok(wrapped) = wrapped {
            let unwrapped = key.unwrap(&wrapped.wrapping, &wrapped.bytes).await;
            checks.result("kms:Decrypt", unwrapped.map(|_| "allowed"), &fix("kms:Decrypt"));
        }
    }
    keys.ok()
}

/// Returns whether the store can be read.
pub(super) async fn check_access(
    checks: &mut Checks,
    site: &SiteConfig,
    access: &StoreAccess,
    lifecycle: Option<RuleMode>,
) -> bool {
    match &access.url {
        Location::None => false,
        Location::Directory(path) => directory(checks, site, path),
        Location::S3(name) => bucket(checks, &store::bucket(access, name), access, lifecycle).await,
        Location::Cloud(url) => cloud(checks, &store::cloud(access, url), url).await,
    }
}

fn directory(checks: &mut Checks, site: &SiteConfig, path: &Utf8Path) -> bool {
    if enclosing_data_dir(path, &site.data_dir).is_some() {
        checks.warn(
            NAME,
            format!("{path} is inside the data directory, so a disk failure also destroys the backups"),
            "set --snapshot-url to a bucket or another disk",
        );
    } else if let Err(error) = write_probe(path) {
        let fix = match error.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => store::remedy::FREE_SPACE.to_owned(),
            ErrorKind::PermissionDenied => {
                format!("give it to the daemon's user; in the packages, `chown etcd: {path}`")
            }
            ErrorKind::ReadOnlyFilesystem => "mount it read-write".to_owned(),
            _ => "create or mount the directory, and make it writable by the daemon's user".to_owned(),
        };
        checks.fail(NAME, format!("cannot write in {path}: {error}"), &fix);
    } else {
        checks.ok(NAME, format!("{path} is writable"));
    }
    path.is_dir()
}

/// An empty file can be created even on a full disk.
fn write_probe(directory: &Utf8Path) -> io::Result<()> {
    let mut file = tempfile::tempfile_in(directory)?;
    file.write_all(&[1; PROBE_BYTES])?;
    file.sync_data()
}

/// Returns whether all object permissions are granted.
async fn bucket(checks: &mut Checks, store: &S3Store, access: &StoreAccess, mode: Option<RuleMode>) -> bool {
    let mut permissions = store.check_permissions().await;
    // An upload that cannot begin says nothing about the permission to abort one.
    if permissions.iter().any(|(action, result)| *action == "s3:PutObject" && result.is_err()) {
        permissions.retain(|(action, result)| *action != "s3:AbortMultipartUpload" || result.is_ok());
    }

    let is_allowed = permissions.iter().all(|(_, result)| result.is_ok());
    for (action, result) in permissions {
        if let Err(error) = &result
            && !matches!(error, StoreError::Denied { .. })
        {
            checks.fail(NAME, chain(error), store::remedy::of(error).unwrap_or(CONNECTIVITY_FIX));
            return false;
        }

        // No policy helps with wrong credentials.
        let remedy = result.as_ref().err().and_then(store::remedy::of);
        let fix = remedy.map_or_else(|| denial_fix(action, access), str::to_owned);
        checks.result(action, result.map(|()| "allowed"), &fix);
    }
    if is_allowed {
        let enforced = store.check_conditional_writes().await.map(|()| "enforced");
        checks.result("conditional writes", enforced, "use a server that supports If-Match and If-None-Match on PUT");
    }
    match mode {
        Some(mode) => lifecycle_rules(checks, store, mode).await,
        None => checks.ok(LIFECYCLE_RULES, format!("not checked, because of --snapshot-lifecycle off; {OWN_CHECK}")),
    }
    is_allowed
}

/// S3 gives the same answer to an upload that lacks the encryption headers that the bucket's policy requires.
fn denial_fix(action: &str, access: &StoreAccess) -> String {
    let grant = grant(action);
    if action != "s3:PutObject" {
        return grant;
    }

    let flag = if access.is_primary { "--snapshot-sse" } else { "--snapshot-replica-sse" };
    match &access.sse {
        None => format!("{grant}; if the bucket's policy requires server-side encryption, set {flag}"),
        Some(sse) => format!("{grant}; also check that the bucket's policy accepts {flag} {sse}"),
    }
}

/// Returns whether all permissions are granted.
async fn cloud(checks: &mut Checks, store: &CloudStore, url: &CloudUrl) -> bool {
    let mut is_allowed = true;
    for (action, result) in store.check_permissions().await {
        let Err(error) = result else {
            checks.ok(action, "allowed");
            continue;
        };

        let Some(fix) = e2d_cloud::remedy(&error) else {
            checks.fail(NAME, chain(&error), CONNECTIVITY_FIX);
            return false;
        };
        checks.fail(action, chain(&error), &fix);
        is_allowed = false;
    }

    if is_allowed {
        let enforced = store.check_conditional_writes().await.map(|()| "enforced");
        checks.result("conditional writes", enforced, "use a server that supports conditional writes");
    }
    if let Ok(Some(refusal)) = store.try_replacement().await {
        checks.fail(REPLACE_OBJECTS, chain(&refusal), IMMUTABLE_FIX);
    }
    checks.ok(LIFECYCLE_RULES, format!("not checked in {}; {OWN_CHECK}", url.provider()));
    is_allowed
}

async fn lifecycle_rules(checks: &mut Checks, store: &S3Store, mode: RuleMode) {
    let report = store.lifecycle_rules(RuleMode::Check).await;
    match report.unreadable {
        Some(error) => {
            let fix = format!(
                "{}; or check the rules yourself, and set --snapshot-lifecycle off",
                grant("s3:GetLifecycleConfiguration")
            );
            checks.fail(LIFECYCLE_RULES, error, &fix);
        }
        None if report.dangers.is_empty() => checks.ok(LIFECYCLE_RULES, "no rule can expire or archive backups"),
        None => {}
    }
    for danger in report.dangers {
        checks.fail(LIFECYCLE_RULES, danger, "remove the rule or exclude this prefix; e2d prunes backups itself");
    }
    if mode == RuleMode::Manage {
        let action = "s3:PutLifecycleConfiguration";
        let fix = format!("set --snapshot-lifecycle check, or {}", grant(action));
        checks.result(action, store.check_lifecycle_write().await.map(|()| "allowed"), &fix);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{self, RawConfig};

    #[test]
    fn only_a_denied_upload_suggests_server_side_encryption() {
        let given = RawConfig::new([("snapshot-url".into(), "s3://backups/".into())], []);
        let primary = config::parse_site(&given).unwrap().store_access();
        let replica = StoreAccess { is_primary: false, ..primary.clone() };

        assert!(denial_fix("s3:PutObject", &primary).ends_with("--snapshot-sse"));
        assert!(denial_fix("s3:PutObject", &replica).ends_with("--snapshot-replica-sse"));
        assert_eq!(denial_fix("s3:GetObject", &primary), grant("s3:GetObject"));
    }
}
