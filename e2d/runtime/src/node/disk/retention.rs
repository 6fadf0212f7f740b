//! The daemon's retention policy, saved in the state directory, so that commands delete no backups that it keeps.

use crate::code::Code;
use crate::config::SiteConfig;
use crate::config::store::Location;
use camino::Utf8Path;
use e2d_core::protocol::retention::{Rules, Tier};
use e2d_etcd::durable;
use serde::{Deserialize, Serialize};
use std::time::Duration;

const FILE: &str = "retention.json";

#[derive(Serialize, Deserialize)]
struct Stored {
    store: String,
    tiers: Vec<StoredTier>,
}

#[derive(Serialize, Deserialize)]
struct StoredTier {
    age: Duration,
    every: Duration,
}

/// The policy with which a daemon last started, and the backup store that it applies to.
#[derive(Debug, PartialEq, Eq)]
pub struct DaemonPolicy {
    pub store: Location,
    pub rules: Rules,
}

/// Failures are only logged, because a full disk must not prevent startup.
pub(crate) fn save(site: &SiteConfig, state_dir: &Utf8Path) {
    let store = match &site.store {
        Location::None => return,
        // A command can run in another working directory.
        Location::Directory(dir) => Location::Directory(camino::absolute_utf8(dir).unwrap_or_else(|_| dir.clone())),
        remote => remote.clone(),
    };
    let tiers = site.keep.steps.iter().map(|&Tier { age, every }| StoredTier { age, every }).collect();
    let Ok(bytes) = serde_json::to_vec(&Stored { store: store.to_string(), tiers }) else { return };

    let path = state_dir.join(FILE);
    let is_current = std::fs::read(&path).is_ok_and(|saved| saved == bytes);
    if !is_current && let Err(error) = durable::write(&path, &bytes) {
        tracing::warn!(%error, reason = %Code::LocalWriteFailed, "failed to save the retention policy");
    }
}

/// Returns `None` if no daemon of this release has run here, or if the caller may not read its state.
#[must_use]
pub fn load(state_dir: &Utf8Path) -> Option<DaemonPolicy> {
    let stored: Stored = serde_json::from_slice(&std::fs::read(state_dir.join(FILE)).ok()?).ok()?;

    let steps = stored.tiers.into_iter().map(|StoredTier { age, every }| Tier { age, every }).collect();
    Some(DaemonPolicy { store: Location::parse(&stored.store).ok()?, rules: Rules { steps } })
}
