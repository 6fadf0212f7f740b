//! Parses a TIME argument, for both binaries.

use jiff::tz::TimeZone;
use jiff::{Span, Timestamp, civil};

const EXPECTED: &str = "expected a time such as 10m, '5 minutes ago', '1h30m ago' or 2026-11-22T03:00:00Z";

/// What `now` means. The newest delta's time is rounded up, and its writer's clock may be ahead of this one.
pub const LATEST: Timestamp = Timestamp::MAX;

/// Parses an RFC 3339 time, a span before `now` with or without "ago", or "now" as [`LATEST`]. A day is 24 hours.
pub fn parse(text: &str, now: Timestamp) -> Result<Timestamp, String> {
    let text = text.trim();
    if text.eq_ignore_ascii_case("now") {
        return Ok(LATEST);
    }
    if let Ok(time) = text.parse::<Timestamp>() {
        return Ok(time);
    }
    if let Ok(time) = text.parse::<civil::DateTime>() {
        return Err(missing_offset(time, &TimeZone::try_system().unwrap_or(TimeZone::UTC)));
    }

    let span: Span = text.to_lowercase().parse().map_err(|_| EXPECTED)?;
    // `03:00:00` parses as three hours but probably means a time of day, and `+5m` means the future.
    let is_ambiguous = span.is_positive() && text.contains([':', '+']);
    if is_ambiguous {
        return Err(EXPECTED.into());
    }

    let time = now.to_zoned(TimeZone::UTC).checked_sub(span.abs()).map_err(|_| EXPECTED)?;
    Ok(time.timestamp())
}

/// Checks a time that e2d will interpret later, so that a mistake is reported before any cluster is contacted.
pub fn checked(text: &str) -> Result<String, String> {
    parse(text, Timestamp::now()).map(|_| text.to_owned())
}

/// Offers both readings of a time, because the wrong one would restore a state that is hours off.
fn missing_offset(time: civil::DateTime, local: &TimeZone) -> String {
    let in_local_zone = time.to_zoned(local.clone()).ok().filter(|zoned| !zoned.offset().is_zero());
    let local_advice = in_local_zone.map_or_default(|zoned| {
        format!("; for this machine's time zone, write {}", zoned.timestamp().display_with_offset(zoned.offset()))
    });

    format!("the time has no UTC offset; for UTC, write {time}Z{local_advice}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Result<String, String> {
        parse(text, "2026-11-22T12:00:00Z".parse().unwrap()).map(|time| time.to_string())
    }

    #[test]
    fn times_are_absolute_or_relative() {
        for (text, expected) in [
            ("2026-11-22T03:00:00Z", "2026-11-22T03:00:00Z"),
            ("2026-11-22 04:00:00+01:00", "2026-11-22T03:00:00Z"),
            ("5 minutes ago", "2026-11-22T11:55:00Z"),
            (" 1 Hour ago ", "2026-11-22T11:00:00Z"),
            ("1h30m ago", "2026-11-22T10:30:00Z"),
            ("2 days, 3 hours ago", "2026-11-20T09:00:00Z"),
            ("1 month ago", "2026-10-22T12:00:00Z"),
            ("10m", "2026-11-22T11:50:00Z"),
            ("5 minutes", "2026-11-22T11:55:00Z"),
            ("-90s", "2026-11-22T11:58:30Z"),
        ] {
            assert_eq!(parsed(text).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn now_includes_backups_with_a_later_time() {
        assert_eq!(parse(" Now", Timestamp::now()), Ok(LATEST));
    }

    #[test]
    fn a_time_without_an_offset_is_offered_in_the_local_zone_too() {
        let time = civil::datetime(2026, 11, 22, 4, 0, 0, 0);

        let in_berlin = missing_offset(time, &TimeZone::fixed(jiff::tz::offset(1)));
        assert!(in_berlin.ends_with("write 2026-11-22T04:00:00+01:00"), "{in_berlin}");
        assert!(missing_offset(time, &TimeZone::UTC).ends_with("write 2026-11-22T04:00:00Z"));
    }

    #[test]
    fn parse_errors_suggest_a_valid_value() {
        for (text, example) in [
            ("yesterday", "5 minutes ago"),
            ("", "2026-11-22T03:00:00Z"),
            ("19998 years ago", "1h30m ago"),
            ("+5m", "10m"),
            ("03:00:00", "2026-11-22T03:00:00Z"),
            ("10", "10m"),
            ("2026-11-22 03:00", "2026-11-22T03:00:00Z"),
            ("2026-11-22", "2026-11-22T00:00:00Z"),
        ] {
            let error = parsed(text).unwrap_err();
            assert!(error.contains(example) && parsed(example).is_ok(), "{text}: {error}");
        }
    }
}
