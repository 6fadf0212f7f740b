//! What our database needs: whose turn it was, when it will be full, and who is told.

use super::Reconciler;
use e2d_core::growth::Growth;
use e2d_core::id::{MemberId, Nonce};
use e2d_core::observe::{Defragmented, Seen};
use e2d_core::plan::Verdict;
use e2d_core::reason::Reason;
use e2d_core::report::Report;
use e2d_core::time::Moment;
use e2d_core::word::Space;
use std::collections::BTreeSet;
use std::time::Duration;

const DAY: Duration = Duration::from_hours(24);
/// A database that is full sooner than this is somebody's business.
const SOON: Duration = Duration::from_hours(7 * 24);

/// How our database grows.
#[derive(Debug, Default)]
pub(super) struct Forecast {
    growth: Growth,
    /// Of which cluster.
    claim: Option<Nonce>,
    has_warned: bool,
    is_full: bool,
    is_used_up: bool,
}

impl Reconciler {
    /// Our database was measured.
    pub(super) fn learn_space(&mut self, space: Space, at: Moment) {
        self.world.etcd.space = Some(Seen { value: space, at });
        let claim = self.world.state.place.map(|place| place.claim);
        if self.forecast.claim != claim {
            self.forecast = Forecast { claim, ..Forecast::default() };
        }
        // What changes within an hour is not worth a word.
        if !self.forecast.growth.note(at, space.used_bytes) {
            return;
        }
        let left = self.forecast.growth.time_left(space);
        self.count().full_in = left;
        // Near the bound it would come and go.
        let is_soon = left.is_some_and(|left| left < if self.forecast.has_warned { SOON * 2 } else { SOON });
        if is_soon && !self.forecast.has_warned {
            let days = left.unwrap_or_default().as_secs() / DAY.as_secs();
            let Space { used_bytes, quota_bytes, .. } = space;
            tracing::warn!(
                days,
                used_bytes,
                quota_bytes,
                "etcd's database will be full soon, if it goes on to grow like this"
            );
        }
        self.forecast.has_warned = is_soon;
    }

    /// Etcd told whose alarms over their quota are raised.
    pub(super) fn learn_full(&mut self, full: BTreeSet<MemberId>, at: Moment) {
        self.world.see_full(full, at);
        let is_full = !self.world.etcd.full.is_empty();
        match (std::mem::replace(&mut self.forecast.is_full, is_full), is_full) {
            (false, true) => {
                tracing::warn!("etcd is out of space and takes no writes until its members are defragmented");
            }
            (true, false) => tracing::info!("etcd takes writes again"),
            _ => {}
        }
    }

    /// A member was defragmented.
    pub(super) fn defragmented(&mut self, member: MemberId, done: Defragmented) {
        self.world.defragmented(member, done);
        self.count().defragmentation = Some(done.took);
    }

    /// Calls a person where nobody else can help.
    pub(super) fn call_for_space(&mut self, report: &Report) {
        let used_up = report.lines.iter().find_map(|line| match &line.verdict {
            Verdict::Wait(reason @ Reason::QuotaUsedUp { .. }) => Some(reason),
            _ => None,
        });
        if let Some(reason) = used_up.filter(|_| !self.forecast.is_used_up) {
            tracing::error!(%reason, "etcd is full of data: delete some, or raise its quota");
        }
        self.forecast.is_used_up = used_up.is_some();
    }
}
