//! Converts timestamps to the types that the TLS and X.509 libraries use. Never reads a clock.

use jiff::{SignedDuration, Timestamp};
use rustls_pki_types::UnixTime;
use std::time::Duration;

/// Converts a timestamp to rustls's time type, clamping times before 1970 to the Unix epoch.
pub(crate) fn unix_time(time: Timestamp) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_secs(u64::try_from(time.as_second()).unwrap_or(0)))
}

/// A certificate's validity period, in whole seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Validity {
    /// The first valid second.
    pub not_before: Timestamp,
    /// The last valid second.
    pub not_after: Timestamp,
}

impl Validity {
    /// Returns the period that starts `backdated` before `now`, to tolerate slow clocks, and ends `life` after `now`.
    /// Returns `None` if it falls outside the supported years, 1970 to 9999.
    #[must_use]
    pub fn from(now: Timestamp, backdated: SignedDuration, life: SignedDuration) -> Option<Self> {
        let second = |time: Timestamp| Timestamp::from_second(time.as_second()).ok();
        let validity = Self {
            not_before: second(now.checked_sub(backdated).ok()?)?,
            not_after: second(now.checked_add(life).ok()?)?,
        };
        (validity.not_before >= Timestamp::UNIX_EPOCH && validity.not_before <= validity.not_after).then_some(validity)
    }

    /// Sets `not_before` and `not_after` in rcgen's parameters.
    pub(crate) fn write_to(self, params: &mut rcgen::CertificateParams) {
        let epoch = rcgen::date_time_ymd(1970, 1, 1);
        let since = |time: Timestamp| Duration::from_secs(u64::try_from(time.as_second()).unwrap_or(0));
        params.not_before = epoch + since(self.not_before);
        params.not_after = epoch + since(self.not_after);
    }

    /// Returns whether `now` is within the period, including both ends.
    #[must_use]
    pub fn is_valid_at(self, now: Timestamp) -> bool {
        (self.not_before.as_second()..=self.not_after.as_second()).contains(&now.as_second())
    }

    #[must_use]
    pub fn lifetime(self) -> SignedDuration {
        self.not_after.duration_since(self.not_before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn validity_includes_both_endpoints() {
        let now: Timestamp = "2026-11-22T19:00:00.9Z".parse().unwrap();
        let validity = Validity::from(now, SignedDuration::from_hours(1), SignedDuration::from_hours(2)).unwrap();
        assert_eq!(validity.not_before.to_string(), "2026-11-22T18:00:00Z");
        assert_eq!(validity.not_after.to_string(), "2026-11-22T21:00:00Z");
        let at = |text: &str| validity.is_valid_at(text.parse().unwrap());
        assert!(at("2026-11-22T18:00:00Z") && at("2026-11-22T21:00:00Z"));
        assert!(!at("2026-11-22T17:59:59Z") && !at("2026-11-22T21:00:01Z"));
    }

    proptest! {
        /// A clock that is wrong by millennia must not cause a panic.
        #[test]
        fn extreme_timestamps_never_panic(second in Timestamp::MIN.as_second()..=Timestamp::MAX.as_second()) {
            let now = Timestamp::from_second(second).unwrap();
            let life = SignedDuration::from_hours(87_600);
            if let Some(validity) = Validity::from(now, SignedDuration::from_hours(1), life) {
                validity.write_to(&mut rcgen::CertificateParams::default());
                prop_assert!(validity.is_valid_at(now));
            }
        }
    }
}
