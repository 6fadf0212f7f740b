//! Finds out ahead of time that the backup store will refuse what a restore or the next backups need.

use super::Engine;
use crate::code::Code;
use crate::config::store::Location;
use crate::store::versions;
use e2d_support::error::chain;
use e2d_versions::Probes;
use jiff::{SignedDuration, Timestamp};
use std::sync::Arc;
use std::time::Duration;

const EXPIRY_WARNING: SignedDuration = SignedDuration::from_hours(7 * 24);
const MIN_INTERVAL: Duration = Duration::from_secs(10);
const MAX_INTERVAL: Duration = Duration::from_hours(1);
/// Object Lock allows an overwrite, so in S3 only an unusual bucket policy can forbid one.
const S3_INTERVAL: Duration = Duration::from_hours(12);

pub(crate) async fn watch(engine: Arc<Engine>) {
    let primary = versions::probes(&engine.site.store_access());
    let replica = engine.replica.as_ref().and_then(|replica| replica.probes.clone());
    let interval = engine.snapshots.interval.clamp(MIN_INTERVAL, MAX_INTERVAL);
    let probe_interval = if matches!(engine.site.store, Location::S3(_)) { S3_INTERVAL } else { interval };

    let mut probed_at = tokio::time::Instant::now();
    loop {
        // All stores in Azure have the same credentials.
        let expiry = primary.iter().chain(&replica).find_map(|probes| expiry_warning(&**probes, Timestamp::now()));
        engine.degraded.set(Code::StoreCredentialsExpiring, expiry);

        tokio::time::sleep(interval).await;
        let is_due =
            probed_at.elapsed() >= probe_interval || !engine.degraded.messages(Code::StoreImmutable).is_empty();
        if let Some(primary) = primary.as_ref().filter(|_| is_due) {
            check_replacement(&engine, &**primary).await;
            probed_at = tokio::time::Instant::now();
        }
    }
}

/// A running cluster seldom replaces an object, but every restore replaces the lineage object.
async fn check_replacement(engine: &Engine, probes: &dyn Probes) {
    // The polls report an outage.
    let Ok(refusal) = probes.try_replacement().await else { return };

    let describe = |refusal| format!("a restore would fail, because it must replace an object: {}", chain(&refusal));
    engine.degraded.set(Code::StoreImmutable, refusal.map(describe));
}

/// Describes credentials that expire within a week, and that nothing renews.
pub(crate) fn expiry_warning(probes: &dyn Probes, now: Timestamp) -> Option<String> {
    let expires_at = probes.credentials_expire_at().filter(|time| time.duration_since(now) <= EXPIRY_WARNING)?;

    let verb = if expires_at > now { "expires" } else { "expired" };
    Some(format!("the SAS token of the backups {verb} at {expires_at:.0}"))
}
