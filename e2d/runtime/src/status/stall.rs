//! Decides when a wait has kept a node from serving for long enough to deserve a warning.

use super::health;
use crate::code::remedy;
use crate::proto::{Health, StatusReply};
use e2d_core::base::code::Code;
use e2d_core::base::time::Moment;
use std::time::Duration;

pub(crate) const FIRST_WARNING_AFTER: Duration = Duration::from_secs(8);
pub(crate) const REPEAT_INTERVAL: Duration = Duration::from_mins(5);

/// These waits were requested, end at a known time, or wait for a transfer.
const EXPECTED_WAITS: [Code; 6] = [
    Code::ChallengePending,
    Code::FencingDelay,
    Code::LearnerCatchingUp,
    Code::Paused,
    Code::Pausing,
    Code::ShuttingDown,
];

#[derive(Default)]
pub(crate) struct StallTimer {
    /// The reason code of the current wait.
    reason: Option<String>,
    warn_at: Moment,
}

pub(crate) struct Stall {
    pub(crate) problem: Health,
    pub(crate) hint: String,
}

impl StallTimer {
    /// Returns the stall to log, if a warning is due.
    pub(crate) fn observe(&mut self, status: &StatusReply, now: Moment) -> Option<Stall> {
        let problem = health::outage(status).filter(|problem| is_unexpected_wait(problem, status));

        let reason = problem.as_ref().map(|problem| problem.reason.clone());
        if reason != self.reason {
            *self = Self { reason, warn_at: now + FIRST_WARNING_AFTER };
        }

        let problem = problem.filter(|_| now >= self.warn_at)?;
        self.warn_at = now + REPEAT_INTERVAL;

        let hint = match remedy::of(&problem.reason) {
            Some(row) if status.advice.is_empty() => row.step(),
            _ => status.advice.join("; "),
        };
        Some(Stall { problem, hint })
    }
}

fn is_unexpected_wait(problem: &Health, status: &StatusReply) -> bool {
    let is_wait = status.waiting.iter().any(|wait| wait.reason == problem.reason);
    is_wait && !EXPECTED_WAITS.iter().any(|code| code.to_string() == problem.reason)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::Condition;

    /// Returns the seconds at which ten minutes of one wait cause a warning.
    fn warnings(code: Code, serves: bool) -> Vec<u64> {
        let waiting = vec![Condition { reason: code.to_string(), ..Condition::default() }];
        let status = StatusReply { waiting, serves, etcd: "open".into(), ..StatusReply::default() };

        let mut timer = StallTimer::default();
        (0..600).filter(|second| timer.observe(&status, Moment(0) + Duration::from_secs(*second)).is_some()).collect()
    }

    #[test]
    fn a_blocked_node_warns_within_ten_seconds_and_then_rarely() {
        assert_eq!(warnings(Code::StoreUnreachable, false), [8, 308]);
    }

    #[test]
    fn a_node_that_serves_or_is_paused_does_not_warn() {
        assert!(warnings(Code::StoreUnreachable, true).is_empty());
        assert!(warnings(Code::Paused, false).is_empty());
    }
}
