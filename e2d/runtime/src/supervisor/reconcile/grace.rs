//! Keeps a wait that asks for an operator out of the log while it may still be a normal step of a start. Does no I/O.

use e2d_core::base::code::Code;
use e2d_core::base::time::Moment;
use e2d_core::decision::wait::Blocked;
use std::collections::BTreeMap;
use std::time::Duration;

/// A healthy node has these waits until it has heard from its peers, or has read the backup store again.
const OFTEN_BRIEF: [Code; 2] = [Code::MemberLossUnconfirmed, Code::StoreNotShared];
const GRACE: Duration = Duration::from_secs(3);

#[derive(Default)]
pub(super) struct Grace {
    /// When each of the current waits began, by reason code.
    since: BTreeMap<String, Moment>,
}

impl Grace {
    /// Returns the waits that are worth logging at `now`.
    pub(super) fn filter(&mut self, blocked: &[Blocked], now: Moment) -> Vec<Blocked> {
        let earlier = std::mem::take(&mut self.since);
        let mut worth_logging = Vec::new();

        for blocked in blocked {
            let code = blocked.wait.code();
            let since = earlier.get(&code).copied().unwrap_or(now);
            let is_often_brief = OFTEN_BRIEF.iter().any(|brief| brief.to_string() == code);

            if !is_often_brief || now.since(since) >= GRACE {
                worth_logging.push(blocked.clone());
            }
            self.since.insert(code, since);
        }
        worth_logging
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::decision::reason::Reason;

    fn loss_unconfirmed() -> Blocked {
        Blocked::new("restore", Reason::NotProvedGone(vec!["member a1".into()]).into())
    }

    fn second(second: u64) -> Moment {
        Moment(0) + Duration::from_secs(second)
    }

    #[test]
    fn advice_to_declare_members_lost_is_logged_once_it_has_lasted() {
        let mut grace = Grace::default();
        let waits = [loss_unconfirmed()];

        assert_eq!(grace.filter(&waits, second(10)), []);
        assert_eq!(grace.filter(&waits, second(12)), []);
        assert_eq!(grace.filter(&waits, second(13)), waits);
    }

    #[test]
    fn a_wait_that_returns_gets_a_new_grace_period() {
        let mut grace = Grace::default();
        grace.filter(&[loss_unconfirmed()], second(0));
        grace.filter(&[], second(1));

        assert_eq!(grace.filter(&[loss_unconfirmed()], second(60)), []);
    }

    #[test]
    fn other_waits_are_logged_at_once() {
        let waits = [Blocked::new("join", Reason::Settling.into())];

        assert_eq!(Grace::default().filter(&waits, second(0)), waits);
    }
}
