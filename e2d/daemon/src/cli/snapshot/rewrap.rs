//! `e2d snapshot rewrap`: re-encrypts data keys with a new master key.

use super::catalog::{Catalog, store_failure};
use crate::cli::code::Code;
use crate::cli::exit::{Exit, Failure};
use crate::cli::output::{Format, json, note, print};
use crate::config::Site;
use e2d_backup::keys::{KeyError, Rewrapped};
use e2d_backup::store::StoreError;
use e2d_backup::{delta, secrets};
use e2d_support::error::chain;
use serde::Serialize;

#[derive(Debug, thiserror::Error)]
enum RewrapError {
    #[error("no backup master key is configured")]
    NoKey,
    #[error("cannot list the data keys of deltas and secrets")]
    List(#[source] StoreError),
    #[error("{0} data keys were not rewrapped")]
    Incomplete(usize),
}

/// Number of data keys per outcome.
#[derive(Serialize)]
struct Count {
    master_key: String,
    rewrapped: usize,
    as_before: usize,
    not_encrypted: usize,
    failed: usize,
}

/// Wraps every data key with the first master key.
pub(super) async fn rewrap_all(mut site: Site, format: Format) -> Result<(), Failure> {
    // Accept unencrypted snapshots, so that they are counted.
    site.archive_keys.encrypts = false;
    let catalog = Catalog::open(&site).await?;
    let Some(master_key) = catalog.keys.primary_id() else {
        let hint = "list the new key before the old one: --snapshot-key-file new.key,old.key";
        return Err(
            Failure::with_hint(Exit::BadConfiguration, RewrapError::NoKey, hint).reason(Code::MasterKeyRequired)
        );
    };
    let mut count = Count { master_key, rewrapped: 0, as_before: 0, not_encrypted: 0, failed: 0 };
    for unreadable in &catalog.contents.unreadable {
        note(&format!("{}: {}", unreadable.name, unreadable.reason));
        count.failed += 1;
    }
    let mut tally = |outcome: Result<Rewrapped, KeyError>| match outcome {
        Ok(Rewrapped::Done) => count.rewrapped += 1,
        Ok(Rewrapped::AsItWas) => count.as_before += 1,
        Ok(Rewrapped::InClear) => count.not_encrypted += 1,
        Err(error) => {
            note(&chain(&error));
            count.failed += 1;
        }
    };
    for item in catalog.items() {
        tally(catalog.keys.rewrap(&*catalog.store, item.snapshot()).await);
    }
    let unlisted = |error| store_failure(error, RewrapError::List, "retry; keys that are done are skipped");
    let delta_keys =
        delta::key_locations(&*catalog.store).await.map_err(unlisted)?.into_iter().map(|(_, location)| location);
    let secrets_keys = secrets::key_locations(&*catalog.store).await.map_err(unlisted)?;
    for location in delta_keys.chain(secrets_keys) {
        tally(catalog.keys.rewrap_data_key(&*catalog.store, &location).await);
    }
    let Count { master_key, rewrapped, as_before, not_encrypted, failed } = &count;
    print(&match format {
        Format::Json => json(&count)?,
        Format::Table => format!(
            "{rewrapped} keys wrapped by {master_key}, {as_before} already current, {not_encrypted} snapshots not \
             encrypted\n"
        ),
    })?;
    if *failed == 0 {
        return Ok(());
    }
    let hint = "keep the old master keys, list them all after the new one, and retry";
    Err(Failure::failed_with_hint(RewrapError::Incomplete(*failed), hint).reason(Code::RewrapIncomplete))
}
