//! Finds the best time to recover a damaged backup store from, by auditing it as it was then.

use super::audit::{AuditError, StoreAudit, audit};
use e2d_backup::keys::Keys;
use e2d_backup::replica::KeyedStore;
use e2d_backup::store::{Disposition, Store};
use e2d_core::base::id::Revision;
use e2d_support::error::chain;
use e2d_versions::{AsOf, Incident, Survey, Versions};
use jiff::Timestamp;
use std::sync::Arc;

/// Each incident costs an audit, which reads the deltas of a restore.
const MAX_INCIDENTS: usize = 10;

/// What a restore gets from the store as it was at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub time: Timestamp,
    /// `None` if nothing can be restored.
    pub revision: Option<Revision>,
    /// The highest revision that is known to have been backed up by then.
    pub written: Revision,
    /// What the restore lacks. `None` if the store is whole.
    pub problem: Option<String>,
    /// Whether these are the backups of `e2d agent`.
    pub is_agent: bool,
    pub is_replica: bool,
}

impl Verdict {
    pub fn is_whole(&self) -> bool {
        self.problem.is_none()
    }

    /// Keeps `self` unless the other one restores more, or restores the same and is whole.
    fn or_better(self, other: Self) -> Self {
        let rank = |verdict: &Self| (verdict.revision, verdict.is_whole());
        if rank(&other) > rank(&self) { other } else { self }
    }
}

pub struct Review {
    pub now: Verdict,
    /// The last incidents, oldest first, each with the best time before it.
    pub incidents: Vec<(Incident, Verdict)>,
    pub omitted_incidents: usize,
    /// The time to recover from, if there was damage and any earlier time restores something.
    pub recovery: Option<Verdict>,
}

/// The old versions of a store, with the keys that open its backups.
pub struct Past {
    pub versions: Arc<dyn Versions>,
    pub survey: Survey,
    pub keys: Keys,
}

impl Past {
    /// `store` has the current objects. An outage is an error, because it must not lead to an earlier time.
    pub async fn review(&self, store: Arc<dyn Store>) -> Result<Review, AuditError> {
        let now = self.judge(store, Timestamp::now()).await?;

        let mut all = self.survey.incidents();
        let omitted_incidents = all.drain(..all.len().saturating_sub(MAX_INCIDENTS)).count();
        let mut incidents = Vec::new();
        for incident in all {
            incidents.extend(self.before(&incident).await?.map(|verdict| (incident, verdict)));
        }

        // Some damage is no incident by its names, such as an overwritten lineage object or one deleted delta.
        let mut candidates = Vec::new();
        if !now.is_whole() {
            let last_incident = incidents.last().and_then(|(incident, _)| incident.period).map(|(_, end)| end);
            let mut times = self.survey.changes_until(now.time);
            times.retain(|time| Some(*time) > last_incident);
            candidates = self.until_whole(&times).await?;
        }
        candidates.extend(incidents.iter().rev().map(|(_, verdict)| verdict.clone()));

        let recovery = best_until_whole(candidates).filter(|verdict| verdict.revision.is_some());
        Ok(Review { now, incidents, omitted_incidents, recovery })
    }

    async fn before(&self, incident: &Incident) -> Result<Option<Verdict>, AuditError> {
        let mut likely = Vec::new();
        for time in &incident.likely_whole_at {
            likely.push(self.at(*time).await?);
        }

        // Of two times with the same writes, the earlier one has more of the older backups.
        let Some(best) = likely.into_iter().reduce(Verdict::or_better) else { return Ok(None) };
        let earlier = if best.is_whole() { Vec::new() } else { self.until_whole(&incident.earlier_times).await? };
        Ok(best_until_whole([best].into_iter().chain(earlier).collect()))
    }

    async fn until_whole(&self, times: &[Timestamp]) -> Result<Vec<Verdict>, AuditError> {
        let mut verdicts: Vec<Verdict> = Vec::new();
        for time in times {
            verdicts.push(self.at(*time).await?);
            if verdicts.last().is_some_and(Verdict::is_whole) {
                break;
            }
        }
        Ok(verdicts)
    }

    async fn at(&self, time: Timestamp) -> Result<Verdict, AuditError> {
        // The survey knows of the versions that have expired.
        self.judge(Arc::new(AsOf::new(self.versions.clone(), time, |_| {})), time).await
    }

    /// Audits a store that shows `time`.
    async fn judge(&self, store: Arc<dyn Store>, time: Timestamp) -> Result<Verdict, AuditError> {
        let found = match audit(KeyedStore { store, keys: self.keys.clone() }).await {
            Ok(found) => found,
            Err(error) if is_outage(&error) => return Err(error),
            Err(error) => StoreAudit { damage: Some(chain(&error)), ..StoreAudit::default() },
        };
        let StoreAudit { restorable, written, damage, is_agent, is_replica, .. } = found;

        let written = written.max(self.survey.missing_revision(time).unwrap_or_default());
        let revision = (restorable > Revision(0)).then_some(restorable);
        let problem = match revision {
            None => Some(damage.unwrap_or_else(|| "it has no backups".to_owned())),
            Some(_) if restorable >= written => None,
            Some(_) => {
                Some(format!("revision {written} was backed up, but only revision {restorable} can be restored"))
            }
        };
        Ok(Verdict { time, revision, written, problem, is_agent, is_replica })
    }
}

/// Returns the best of the verdicts, newest first, up to the first that is whole. Older ones have older data, even if
/// their revision is higher, as that of an earlier cluster can be.
fn best_until_whole(mut verdicts: Vec<Verdict>) -> Option<Verdict> {
    if let Some(position) = verdicts.iter().position(Verdict::is_whole) {
        verdicts.truncate(position + 1);
    }
    verdicts.into_iter().reduce(Verdict::or_better)
}

fn is_outage(error: &AuditError) -> bool {
    match error {
        AuditError::Open(error) | AuditError::Store(error) => error.disposition() == Disposition::Retry,
        AuditError::Delta(error) => error.disposition() == Disposition::Retry,
        AuditError::Lineage(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(&(revision, is_whole): &(i64, bool)) -> Verdict {
        let problem = (!is_whole).then(|| "a backup is missing".to_owned());
        let revision = Some(Revision(revision));
        Verdict {
            time: Timestamp::UNIX_EPOCH,
            revision,
            written: Revision(0),
            problem,
            is_agent: false,
            is_replica: false,
        }
    }

    #[test]
    fn the_recovery_has_the_most_writes_since_the_store_was_last_whole() {
        for (newest_first, expected) in [
            (&[(1, false), (13, true)][..], (13, true)),
            (&[(13, false), (13, true)], (13, true)),
            (&[(900, false), (13, true)], (900, false)),
            (&[(5, true), (900, true)], (5, true)),
        ] {
            let best = best_until_whole(newest_first.iter().map(verdict).collect());

            assert_eq!(best, Some(verdict(&expected)), "{newest_first:?}");
        }
    }
}
