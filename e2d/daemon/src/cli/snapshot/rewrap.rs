//! `snapshot rewrap`: another master key, and the same archives.

use super::catalog::{Shelf, exit_of};
use crate::cli::exit::{Exit, Failure};
use crate::cli::output::{Format, json, note, print};
use crate::config::Site;
use e2d_backup::keys::{KeyError, Rewrapped};
use e2d_backup::store::StoreError;
use e2d_backup::{secrets, segment};
use e2d_support::error::chain;
use serde::Serialize;

/// Why not all is done. What was done stays.
#[derive(Debug, thiserror::Error)]
enum RewrapError {
    #[error("no master key is given that the keys of backups could be wrapped by")]
    NoKey,
    #[error("the keys of recorded changes and of secrets cannot be listed")]
    Unlisted(#[source] StoreError),
    #[error("{0} keys are as they were")]
    Left(usize),
}

/// How many archives came to what.
#[derive(Serialize)]
struct Count {
    master_key: String,
    rewrapped: usize,
    as_before: usize,
    not_encrypted: usize,
    failed: usize,
}

/// Wraps the keys of all archives by the first master key.
pub(super) async fn all(mut site: Site, format: Format) -> Result<(), Failure> {
    // What is not encrypted is no obstacle here.
    site.archive_keys.encrypts = false;
    let shelf = Shelf::open(&site).await?;
    let Some(master_key) = shelf.keys.first() else {
        let hint = "name the new file before the former one: --snapshot-key-file new.key,former.key";
        return Err(Failure::with_hint(Exit::BadConfiguration, RewrapError::NoKey, hint));
    };
    let mut count = Count { master_key, rewrapped: 0, as_before: 0, not_encrypted: 0, failed: 0 };
    for closed in &shelf.contents.unreadable {
        note(&format!("{}: {}", closed.name, closed.reason));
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
    for item in shelf.items() {
        tally(shelf.keys.rewrap(&*shelf.store, item.archive()).await);
    }
    let unlisted = |error: StoreError| {
        let hint = "say it again: what is done is left alone";
        Failure::with_hint(exit_of(error.disposition()), RewrapError::Unlisted(error), hint)
    };
    let of_segments = segment::key_places(&*shelf.store).await.map_err(unlisted)?.into_iter().map(|(_, place)| place);
    let of_secrets = secrets::key_places(&*shelf.store).await.map_err(unlisted)?;
    for place in of_segments.chain(of_secrets) {
        tally(shelf.keys.rewrap_place(&*shelf.store, &place).await);
    }
    let Count { master_key, rewrapped, as_before, not_encrypted, failed } = &count;
    print(&match format {
        Format::Json => json(&count)?,
        Format::Table => format!(
            "{rewrapped} keys wrapped by {master_key}, {as_before} were before, {not_encrypted} archives are not encrypted\n"
        ),
    })?;
    if *failed == 0 {
        return Ok(());
    }
    Err(Failure::advise(
        RewrapError::Left(*failed),
        "keep the former master keys, and name all of them behind the new one",
    ))
}
