//! Checks the bucket's lifecycle rules at start, periodically, and before a pause or termination (S14).
//!
//! A paused cluster writes nothing, so an expiry rule would delete all of it, and new nodes would bootstrap an empty one.

use super::Engine;
use crate::code::Code;
use e2d_backup::lineage;
use std::sync::Arc;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_hours(1);
const RECHECK_INTERVAL: Duration = Duration::from_mins(1);
const CHECK_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) async fn watch(engine: Arc<Engine>) {
    if engine.snapshots.lifecycle.is_none() {
        return;
    }

    loop {
        // An unreachable store is reported as such, not as unreadable rules.
        let mut retry = Duration::from_secs(1);
        while lineage::read(&*engine.store).await.is_err() {
            tokio::time::sleep(retry).await;
            retry = RECHECK_INTERVAL.min(retry * 2);
        }
        tokio::time::sleep(if check(&engine).await { CHECK_INTERVAL } else { RECHECK_INTERVAL }).await;
    }
}

/// Reads the rules again, and describes each one that could delete the backups.
pub(crate) async fn dangers(engine: &Engine) -> Vec<String> {
    check(engine).await;
    engine.degraded.messages(Code::LifecycleRuleDangerous)
}

/// Updates the degraded conditions, and returns whether the rules are known to be safe, or are not checked.
pub(crate) async fn check(engine: &Engine) -> bool {
    let Some(mode) = engine.snapshots.lifecycle else { return true };

    let store = &engine.store;
    let report = tokio::time::timeout(CHECK_TIMEOUT, store.lifecycle_rules(mode)).await;
    let Ok(report) = report else {
        let message = format!("reading the lifecycle rules of {} timed out", store.describe());
        engine.degraded.set(Code::LifecycleRulesUnreadable, [message]);
        return false;
    };
    let is_safe = report.unreadable.is_none() && report.dangers.is_empty();
    // A dangerous rule stays reported until a successful read no longer finds it.
    if report.unreadable.is_none() || !report.dangers.is_empty() {
        engine.degraded.set(Code::LifecycleRuleDangerous, report.dangers);
    }
    engine.degraded.set(Code::LifecycleRulesUnreadable, report.unreadable);
    if let Some(error) = report.unwritable.filter(|_| is_safe) {
        tracing::info!(error, "e2d's cleanup rules are not installed in the bucket");
    }
    is_safe
}
