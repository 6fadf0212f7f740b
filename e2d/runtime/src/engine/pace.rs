//! How often a bucket is polled. S3 charges for every request, and 12 times as much for a LIST as for a GET.
//!
//! Each poll reads the lineage object. The backups are listed only on request, when that object has changed, and at a
//! long interval. Both intervals are short after a change, and grow while nothing happens.

use std::time::Duration;

/// The polling interval of a stable cluster, which bounds how soon a fenced node learns of a newer epoch.
pub(crate) const SETTLED_POLL_INTERVAL: Duration = Duration::from_secs(30);
const SETTLED_LISTING_TTL: Duration = Duration::from_mins(10);
const WAITING_LISTING_TTL: Duration = Duration::from_mins(2);

/// Returns the interval between polls, given the one that the plan wants and the time since the last change.
pub(crate) fn poll_interval(wanted: Duration, quiet: Duration) -> Duration {
    wanted.max(SETTLED_POLL_INTERVAL.min(quiet / 8))
}

/// Returns how long a listing may be reused.
pub(crate) fn listing_ttl(wanted: Duration, quiet: Duration) -> Duration {
    if wanted >= SETTLED_POLL_INTERVAL { SETTLED_LISTING_TTL } else { WAITING_LISTING_TTL.min(quiet / 3) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::observe::Policy;

    #[test]
    fn waiting_node_backs_off_but_its_view_never_expires() {
        let (wanted, day) = (Duration::from_millis(500), Duration::from_hours(24));
        assert_eq!(
            (poll_interval(wanted, Duration::ZERO), listing_ttl(wanted, Duration::ZERO)),
            (wanted, Duration::ZERO)
        );
        assert_eq!(
            (poll_interval(wanted, day), listing_ttl(wanted, day)),
            (SETTLED_POLL_INTERVAL, WAITING_LISTING_TTL)
        );
        assert!(poll_interval(wanted, day) < Policy::default().store_ttl);
    }
}
