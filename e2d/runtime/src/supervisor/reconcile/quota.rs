//! Tracks the database size against its quota, and logs forecasts and NOSPACE alarms.

use super::Reconciler;
use crate::code::Code;
use e2d_core::base::id::{MemberId, Nonce};
use e2d_core::base::time::Moment;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::report::Report;
use e2d_core::observe::{Defragmented, Seen};
use e2d_core::plan::Verdict;
use e2d_core::protocol::growth::Growth;
use e2d_core::state::node_state::DatabaseSize;
use std::collections::BTreeSet;
use std::time::Duration;

const DAY: Duration = Duration::from_hours(24);
/// Warn if the quota will be reached within this time.
const WARNING_HORIZON: Duration = Duration::from_hours(7 * 24);

/// The database's growth, and which warnings were logged.
#[derive(Debug, Default)]
pub(super) struct Forecast {
    growth: Growth,
    /// The claim of the epoch that the samples belong to.
    claim: Option<Nonce>,
    has_warned: bool,
    has_nospace_alarm: bool,
    is_quota_exhausted: bool,
}

impl Reconciler {
    /// Records the database size, forecasts when it will reach its quota, and warns once when that is near.
    pub(super) fn on_database_size(&mut self, space: DatabaseSize, at: Moment) {
        self.world.etcd.space = Some(Seen { value: space, at });

        // A different claim means a new epoch, as after a restore, to which the earlier samples do not apply.
        let claim = self.world.state.place.map(|membership| membership.claim);
        if self.forecast.claim != claim {
            self.forecast = Forecast { claim, ..Forecast::default() };
        }

        // The forecast changes at most once an hour.
        let has_new_sample = self.forecast.growth.record(at, space.used_bytes);
        if !has_new_sample {
            return;
        }
        let time_to_quota = self.forecast.growth.time_left(space);
        self.numbers_mut().full_in = time_to_quota;

        // Hysteresis keeps the warning from flapping.
        let horizon = if self.forecast.has_warned { WARNING_HORIZON * 2 } else { WARNING_HORIZON };
        let is_soon = time_to_quota.is_some_and(|time_to_quota| time_to_quota < horizon);
        if is_soon && !self.forecast.has_warned {
            let days = time_to_quota.unwrap_or_default().as_secs() / DAY.as_secs();
            let DatabaseSize { used_bytes, quota_bytes, .. } = space;
            tracing::warn!(
                days,
                used_bytes,
                quota_bytes,
                reason = %Code::QuotaForecast,
                "etcd database will soon reach its quota at the current growth rate"
            );
        }
        self.forecast.has_warned = is_soon;
    }

    /// Records which members have a NOSPACE alarm.
    pub(super) fn on_nospace_alarms(&mut self, members: BTreeSet<MemberId>, at: Moment) {
        self.world.observe_nospace(members, at);
        let is_full = !self.world.etcd.full.is_empty();
        match (std::mem::replace(&mut self.forecast.has_nospace_alarm, is_full), is_full) {
            (false, true) => {
                tracing::warn!(
                    reason = %Code::NoSpaceAlarm,
                    "NOSPACE alarm raised; etcd rejects writes until its members are defragmented"
                );
            }
            (true, false) => tracing::info!("NOSPACE alarm cleared; etcd accepts writes again"),
            _ => {}
        }
    }

    /// Records a finished defragmentation.
    pub(super) fn defragmented(&mut self, member: MemberId, done: Defragmented) {
        self.world.on_defragmented(member, done);
        self.numbers_mut().defragmentation = Some(done.took);
    }

    /// Logs an error once when defragmentation cannot free enough space, and tells the other nodes.
    pub(super) fn log_quota_exceeded(&mut self, report: &Report) {
        let exhausted = report.lines.iter().find_map(|line| match &line.verdict {
            Verdict::Wait(reason @ Reason::QuotaUsedUp { .. }) => Some(reason),
            _ => None,
        });
        if let Some(reason) = exhausted.filter(|_| !self.forecast.is_quota_exhausted) {
            tracing::error!(
                %reason,
                reason_code = %reason.code(),
                "etcd quota is exhausted; delete keys or raise the quota"
            );
        }
        self.forecast.is_quota_exhausted = exhausted.is_some();
        self.world.local_details_mut().sees_quota_exceeded = exhausted.is_some();
    }
}
