//! Finds how far back the backup history reaches.

use crate::cluster::components::flags;
use crate::code::Code;
use crate::deploy::backups::{AwsSite, Site};
use crate::deploy::deployed::Target;
use anyhow::{Context as _, Result};
use e2d_core::protocol::retention::Rules;
use jiff::{SignedDuration, Span, SpanRelativeTo, Timestamp};
use serde::Deserialize;

/// A row of `e2d keys log`. Returning it as an error stops the command.
#[derive(Debug, Deserialize, thiserror::Error)]
#[error("the history starts at {time}")]
struct FirstChange {
    time: Timestamp,
}

/// Returns the time before which a disk must have been released to be pruned.
///
/// Neither source suffices alone: the cluster file may differ from what is deployed, and a gap shortens the log.
pub(super) async fn read(target: &Target) -> Result<Timestamp> {
    let mut settings = flags::entries(&target.cluster.components.e2d);
    let policy = settings.find(|(name, _)| *name == "snapshot-keep").map(|(_, tiers)| tiers.join(","));
    let window = window(policy.as_deref()).with_context(|| {
        let error = Code::InvalidClusterFile.error("cannot parse the first age of `components.e2d.snapshot-keep`");
        error.hint("use a duration such as 48h or 7d")
    })?;
    let configured = Timestamp::now().checked_sub(window)?;

    let site = Box::pin(AwsSite::load(target)).await?;
    Box::pin(check_rollbacks(&site)).await?;
    let observed = Box::pin(first_change(&site)).await?;
    Ok(configured.min(observed))
}

/// Returns the point-in-time restore window of a retention policy, but no less than e2d's default.
fn window(policy: Option<&str>) -> Result<SignedDuration> {
    let default = SignedDuration::try_from(Rules::default().keep_all_age())?;
    let Some(policy) = policy else { return Ok(default) };

    let age: Span = policy.split([',', '/']).next().unwrap_or_default().trim().parse()?;
    Ok(age.to_duration(SpanRelativeTo::days_are_24_hours())?.max(default))
}

/// A row of `e2d keys log`: a change of a volume, or a restore of the cluster.
#[derive(Deserialize)]
struct VolumeEvent {
    time: Timestamp,
    revision: i64,
    restored_revision: Option<i64>,
}

/// A restore can bring back an old release time, although the disk was in use until then.
async fn check_rollbacks(site: &impl Site) -> Result<()> {
    let mut events = Vec::new();
    let collect = |event: VolumeEvent| {
        events.push(event);
        Ok(())
    };
    site.e2d()?.keys(&["log", "/registry/persistentvolumes/", "--prefix"], collect).await?;

    let Some(time) = last_rollback(&events) else { return Ok(()) };
    let message = format!("the restore at {time:.0} discarded changes of volumes, so their release times may be wrong");
    Err(Code::DiskRequestFailed.error(message).hint("prune once those changes are older than the history").into())
}

fn last_rollback(events: &[VolumeEvent]) -> Option<Timestamp> {
    let mut last_change = 0;
    let mut rollback = None;
    for event in events {
        match event.restored_revision {
            None => last_change = event.revision,
            Some(restored) if restored < last_change => rollback = Some(event.time),
            Some(_) => {}
        }
    }
    rollback
}

async fn first_change(site: &impl Site) -> Result<Timestamp> {
    let e2d = site.e2d()?;
    let outcome = e2d.keys(&["log", "/", "--prefix"], |change: FirstChange| Err(change.into())).await;
    if let Err(error) = outcome {
        return Ok(error.downcast::<FirstChange>()?.time);
    }

    let error = Code::HistoryUnavailable.error("cannot tell when the history starts: the backups have no deltas");
    Err(error.hint("check the backups with `control-plane doctor`").into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resume_is_no_rollback() {
        let event =
            |revision, restored_revision| VolumeEvent { time: Timestamp::UNIX_EPOCH, revision, restored_revision };
        assert!(last_rollback(&[event(5, None), event(100, Some(5))]).is_none());
        assert!(last_rollback(&[event(5, None), event(100, Some(4))]).is_some());
    }

    #[test]
    fn the_window_is_the_first_age_and_at_least_a_day() {
        for (policy, hours) in [(None, 24), (Some("30m"), 24), (Some("48h,30d/1d"), 48), (Some("7d/1h"), 168)] {
            assert_eq!(window(policy).unwrap(), SignedDuration::from_hours(hours), "{policy:?}");
        }
        assert!(window(Some("soon")).is_err());
    }
}
