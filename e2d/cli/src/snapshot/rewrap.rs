//! `e2d snapshot rewrap`: re-encrypts the data keys of the backup store and its replica with a new master key.

use super::catalog::{open, store_failure};
use crate::code::{Code, RunCode};
use crate::exit::{Exit, Failure};
use crate::output::{Format, json, note, print};
use crate::rpc;
use crate::site::SiteArgs;
use e2d_backup::keys::{KeyError, Rewrapped};
use e2d_backup::replica::KeyedStore;
use e2d_backup::store::StoreError;
use e2d_backup::{catalogue, delta, lineage, secrets};
use e2d_runtime::config::{self, BackupKeys, InvalidConfigError, KeyKind, RawConfig, SiteConfig};
use e2d_runtime::store;
use e2d_support::error::chain;
use serde::Serialize;
use std::fmt;

#[derive(Debug, thiserror::Error)]
enum RewrapError {
    #[error("no backup master key is configured")]
    NoKey,
    #[error("cannot list the data keys")]
    List(#[source] StoreError),
    #[error("{0} data keys were not rewrapped")]
    Incomplete(usize),
    #[error("the daemon's replica {0} was not rewrapped, because this command lacks its settings")]
    ReplicaLeftOut(String),
}

/// Number of data keys per outcome.
#[derive(Default, Serialize)]
struct Count {
    master_key: String,
    rewrapped: usize,
    as_before: usize,
    not_encrypted: usize,
    failed: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    replica: Option<Box<Count>>,
}

impl Count {
    fn add(&mut self, url: &str, outcome: Result<Rewrapped, KeyError>) {
        match outcome {
            Ok(Rewrapped::Done) => self.rewrapped += 1,
            Ok(Rewrapped::AsItWas) => self.as_before += 1,
            Ok(Rewrapped::InClear) => self.not_encrypted += 1,
            // No master key can decrypt that backup any more, so it is no reason to keep the old one.
            Err(error @ (KeyError::Missing { .. } | KeyError::Malformed { .. })) => {
                note(&format!("{url}: skipped a damaged backup: {error}"));
            }
            Err(error) => {
                note(&format!("{url}: {}", chain(&error)));
                self.failed += 1;
            }
        }
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { master_key, rewrapped, as_before, not_encrypted, replica, .. } = self;
        writeln!(
            f,
            "{rewrapped} keys wrapped by {master_key}, {as_before} already current, {not_encrypted} snapshots not \
             encrypted"
        )?;
        replica.iter().try_for_each(|replica| write!(f, "replica: {replica}"))
    }
}

/// Runs `e2d snapshot rewrap`: re-encrypts the data keys in the backup store and its replica with the first master key
/// of each, and prints the counts. Backup data is not rewritten.
///
/// Success tells the operator that the old master keys can be discarded. So this fails if any data key was not
/// rewrapped, or if the local daemon has a replica that this command was not configured with.
pub(super) async fn rewrap_all(node: &SiteArgs, site: SiteConfig, format: Format) -> Result<(), Failure> {
    let (store, keys) = open(&site)?;
    let primary = KeyedStore { store, keys };
    let Some(mut count) = rewrap_store(&primary).await? else {
        let hint = "list the new key before the old one: --snapshot-key-file new.key,old.key";
        return Err(
            Failure::with_hint(Exit::BadConfiguration, RewrapError::NoKey, hint).reason(Code::MasterKeyRequired)
        );
    };

    // `--snapshot-url` may name the replica itself.
    let is_replica = lineage::read_copy(&*primary.store).await.map_err(unlisted)?.is_some();
    let replica = if is_replica { None } else { open_replica(node, &site)? };
    if let Some(replica) = &replica {
        count.replica = rewrap_store(replica).await?.map(Box::new);
    }

    print(&match format {
        Format::Json => json(&count)?,
        Format::Table => count.to_string(),
    })?;

    let failed = count.failed + count.replica.as_ref().map_or(0, |replica| replica.failed);
    if failed > 0 {
        let hint = "keep the old master keys, list them all after the new one, and retry; backups under a lost key cannot be rewrapped";
        return Err(Failure::failed_with_hint(RewrapError::Incomplete(failed), hint).reason(Code::RewrapIncomplete));
    }
    if replica.is_none()
        && let Some(url) = replica_of_daemon(&site, &primary).await
    {
        let hint = "keep the old master keys, and repeat the command with the daemon's --config, or with E2D_SNAPSHOT_REPLICA_URL and the replica's keys in the environment";
        return Err(Failure::failed_with_hint(RewrapError::ReplicaLeftOut(url), hint).reason(Code::RewrapIncomplete));
    }

    note_needed_key(&site.archive_keys, &count);
    Ok(())
}

/// Names the key to keep as the operator gave it, because its ID does not show whether it is the new or the old one.
fn note_needed_key(keys: &BackupKeys, count: &Count) {
    let files = keys.files.iter().map(|path| (KeyKind::File, format!("the key file {path}")));
    let passphrases = keys.passphrases.iter().map(|path| (KeyKind::Passphrase, format!("the passphrase in {path}")));
    let kms = keys.kms.iter().map(|arn| (KeyKind::Kms, format!("the KMS key {arn}")));
    let sources: Vec<(KeyKind, String)> = files.chain(passphrases).chain(kms).collect();

    let has_encrypted_backups = count.rewrapped + count.as_before > 0;
    let primary = sources.iter().find(|(kind, _)| keys.by == Some(*kind)).or(sources.first());
    let Some((_, primary)) = primary.filter(|_| has_encrypted_backups) else { return };

    note(&format!("every encrypted backup in this store now needs {primary}"));
    if count.rewrapped == 0 && sources.len() > 1 {
        note(
            "nothing was rewrapped; if that is the old key, list the new one first, here and on the nodes, or select \
             its type with --snapshot-encryption",
        );
    }
}

/// Returns `None` if the store has no master key.
async fn rewrap_store(KeyedStore { store, keys }: &KeyedStore) -> Result<Option<Count>, Failure> {
    // Accept unencrypted snapshots, so that they are counted.
    let keys = keys.clone().decrypt_only();
    let contents = catalogue::read_snapshots(store, &keys).await.map_err(unlisted)?;
    let Some(master_key) = keys.primary_id() else { return Ok(None) };
    let url = store.describe();

    let failed = contents.unreadable.iter().filter(|unreadable| !unreadable.has_lost_its_key()).count();
    let mut count = Count { master_key, failed, ..Count::default() };
    for unreadable in &contents.unreadable {
        note(&format!("{url}{}: {}", unreadable.name, unreadable.reason));
    }

    let damaged = contents.damaged.iter().filter_map(|damaged| damaged.archive.as_deref());
    for snapshot in contents.archives.iter().map(|listed| &listed.archive).chain(damaged) {
        count.add(&url, keys.rewrap(&**store, snapshot).await);
    }

    let delta_keys = delta::key_locations(&**store).await.map_err(unlisted)?.into_iter().map(|(_, location)| location);
    let secrets_keys = secrets::key_locations(&**store).await.map_err(unlisted)?;
    for location in delta_keys.chain(secrets_keys) {
        count.add(&url, keys.rewrap_data_key(&**store, &location).await);
    }
    Ok(Some(count))
}

fn open_replica(node: &SiteArgs, site: &SiteConfig) -> Result<Option<KeyedStore>, Failure> {
    let given = RawConfig::new(node.flags(), std::env::vars_os()).read_file().map_err(InvalidConfigError::from)?;
    let Some(settings) = config::replica(&given, site)? else { return Ok(None) };

    store::open_secondary(&settings.access).map(Some).map_err(|error| {
        Failure::with_hint(Exit::BadConfiguration, error, "check the replica's key files")
            .reason(RunCode::BackupKeyInvalid)
    })
}

/// Returns the URL of the replica that the local daemon keeps of this store.
async fn replica_of_daemon(site: &SiteConfig, primary: &KeyedStore) -> Option<String> {
    let store = rpc::status(&site.socket()).await.ok()?.store?;
    (store.url == primary.store.describe()).then_some(store.replica?.url)
}

fn unlisted(error: StoreError) -> Failure {
    store_failure(error, RewrapError::List, "retry; keys that are done are skipped")
}
