//! Parses Go's durations and Kubernetes' quantities, precisely enough to compare them.

use serde_json::Value;

/// Parses a duration such as `1m30s`.
pub(super) fn seconds(value: &Value) -> Option<f64> {
    let text = value.as_str()?;
    if text == "0" {
        return Some(0.0);
    }

    let sign = if text.starts_with('-') { -1.0 } else { 1.0 };
    let mut rest = text.strip_prefix(['-', '+']).unwrap_or(text);
    let mut total = 0.0;
    loop {
        let (number, tail) = leading_number(rest)?;
        let (unit, tail) = tail.split_at(tail.find(is_numeric).unwrap_or(tail.len()));
        let scale = match unit {
            "h" => 3600.0,
            "m" => 60.0,
            "s" => 1.0,
            "ms" => 1e-3,
            "us" | "\u{b5}s" | "\u{3bc}s" => 1e-6,
            "ns" => 1e-9,
            _ => return None,
        };
        total += number * scale;

        if tail.is_empty() {
            return Some(sign * total);
        }
        rest = tail;
    }
}

/// Parses a non-negative quantity such as `500Mi`.
pub(super) fn quantity(value: &Value) -> Option<f64> {
    let Some(text) = value.as_str() else { return value.as_f64() };
    let (number, suffix) = leading_number(text)?;

    let binary = (1..).zip(["Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]).map(|(power, name)| (name, 1024_f64.powi(power)));
    let decimal = (-3..).zip(["n", "u", "m", "", "k", "M", "G", "T", "P", "E"]);
    let decimal = decimal.map(|(power, name)| (name, 1000_f64.powi(power)));
    match binary.chain(decimal).find(|(name, _)| *name == suffix) {
        Some((_, scale)) => Some(number * scale),
        // The suffix may be an exponent.
        None => text.parse().ok(),
    }
}

fn leading_number(text: &str) -> Option<(f64, &str)> {
    let (number, rest) = text.split_at(text.find(|c| !is_numeric(c)).unwrap_or(text.len()));
    Some((number.parse().ok()?, rest))
}

fn is_numeric(c: char) -> bool {
    c.is_ascii_digit() || c == '.'
}
