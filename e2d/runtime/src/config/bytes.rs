//! Parses byte sizes.
//!
//! A bare number is bytes. `KiB` to `TiB` are powers of 1024, and `kB` to `TB` powers of 1000. `G` alone is ambiguous
//! and is rejected.

use super::error::ValueError;
use std::ops::RangeInclusive;

/// The units, each with its number of bytes.
const UNITS: [(&str, u64); 10] = [
    ("", 1),
    ("B", 1),
    ("KiB", 1 << 10),
    ("MiB", 1 << 20),
    ("GiB", 1 << 30),
    ("TiB", 1 << 40),
    ("kB", 1_000),
    ("MB", 1_000_000),
    ("GB", 1_000_000_000),
    ("TB", 1_000_000_000_000),
];

/// Parses a byte size, and checks that it is within `range`.
pub fn within(range: RangeInclusive<u64>, text: &str) -> Result<u64, ValueError> {
    let bytes = parse(text)?;
    if bytes < *range.start() {
        return Err(ValueError::new("too small"));
    }
    if bytes > *range.end() {
        return Err(ValueError::new("too large"));
    }
    Ok(bytes)
}

fn parse(text: &str) -> Result<u64, ValueError> {
    let end = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (number, unit) = text.split_at(end);
    if number.is_empty() {
        return Err(ValueError::new("expected a non-negative integer"));
    }
    let unit = unit.strip_prefix(' ').unwrap_or(unit);
    let Some((_, scale)) = UNITS.iter().find(|(name, _)| name.eq_ignore_ascii_case(unit)) else {
        return Err(ValueError::new(format!("unknown unit {unit:?}")));
    };
    let too_large = || ValueError::new("too large");
    number.parse::<u64>().map_err(|_| too_large())?.checked_mul(*scale).ok_or_else(too_large)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn binary_and_decimal_units_are_parsed() {
        for (text, bytes) in [
            ("0", 0),
            ("17", 17),
            ("17B", 17),
            ("1KiB", 1024),
            ("8GiB", 8 << 30),
            ("8 gib", 8 << 30),
            ("2MB", 2_000_000),
        ] {
            assert_eq!(parse(text), Ok(bytes), "{text}");
        }
    }

    #[test]
    fn invalid_size_reports_the_reason() {
        let reason = |text| parse(text).unwrap_err().reason;
        assert_eq!(reason("8G"), "unknown unit \"G\"");
        assert_eq!(reason("1.5GiB"), "unknown unit \".5GiB\"");
        assert_eq!(reason("GiB"), "expected a non-negative integer");
        assert_eq!(reason(""), "expected a non-negative integer");
        assert_eq!(reason("-1"), "expected a non-negative integer");
        assert_eq!(reason("99999999999999999999"), "too large");
        assert_eq!(reason("18446744073709551615TiB"), "too large");
        assert_eq!(within(10..=20, "9").unwrap_err().reason, "too small");
        assert_eq!(within(10..=20, "21").unwrap_err().reason, "too large");
        assert_eq!(within(10..=20, "20"), Ok(20));
    }

    proptest! {
        /// S22: no input makes the parser panic.
        #[test]
        fn arbitrary_input_does_not_panic(text in "\\PC{0,30}|[0-9kKMGTiB ]{0,30}") {
            let _ = parse(&text);
        }

        #[test]
        fn size_is_the_number_times_the_unit(number in 0u64..1_000_000, unit in 0usize..10) {
            let (name, scale) = UNITS[unit];
            prop_assert_eq!(parse(&format!("{number}{name}")), Ok(number * scale));
        }
    }
}
