//! Resolves scalars as go-yaml v2 does, which kubectl and helm use through `sigs.k8s.io/yaml`.
//!
//! That is YAML 1.1 without base 60 numbers and with `0o` octals. No Rust parser has this dialect.

use base64ct::{Base64, Encoding as _};
use serde_json::Value;

/// A resolved scalar. Timestamps are text, because JSON has none.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Scalar {
    Null,
    Bool(bool),
    /// Within the range of `i64` or `u64`.
    Integer(i128),
    Float(f64),
    Text(String),
}

impl Scalar {
    /// `tag` is the name of a standard tag, such as `int` for `!!int`, or empty for any other tag.
    pub(super) fn resolve(text: &str, is_plain: bool, tag: Option<&str>) -> Result<Self, String> {
        // kubectl rejects `!!bool tRue`, `!!int " 1"` and `!!null x`; they are accepted for compatibility with earlier
        // releases.
        let inferred = if tag.is_some() { Self::infer(&text.trim().to_lowercase()) } else { Self::infer(text) };
        match (tag, inferred) {
            (None, scalar) if is_plain => Ok(scalar),
            (Some("bool"), scalar @ Self::Bool(_))
            | (Some("int"), scalar @ Self::Integer(_))
            | (Some("float"), scalar @ Self::Float(_)) => Ok(scalar),
            (Some("float"), Self::Integer(number)) => Ok(Self::Float(number as f64)),
            (Some("null"), _) => Ok(Self::Null),
            (Some(tag @ ("bool" | "int" | "float")), _) => Err(format!("the value is not a valid !!{tag}")),
            (Some("binary"), _) => {
                let bytes = Base64::decode_vec(&text.split_whitespace().collect::<String>());
                let text = bytes.ok().and_then(|bytes| String::from_utf8(bytes).ok());
                text.map(Self::Text).ok_or_else(|| "a !!binary value must be UTF-8 text in Base64".into())
            }
            _ => Ok(Self::Text(text.into())),
        }
    }

    fn infer(text: &str) -> Self {
        match text {
            "" | "~" | "null" | "Null" | "NULL" => Self::Null,
            "y" | "Y" | "yes" | "Yes" | "YES" | "true" | "True" | "TRUE" | "on" | "On" | "ON" => Self::Bool(true),
            "n" | "N" | "no" | "No" | "NO" | "false" | "False" | "FALSE" | "off" | "Off" | "OFF" => Self::Bool(false),
            ".nan" | ".NaN" | ".NAN" => Self::Float(f64::NAN),
            ".inf" | ".Inf" | ".INF" | "+.inf" | "+.Inf" | "+.INF" => Self::Float(f64::INFINITY),
            "-.inf" | "-.Inf" | "-.INF" => Self::Float(f64::NEG_INFINITY),
            _ => number(text).unwrap_or_else(|| Self::Text(text.into())),
        }
    }

    pub(super) fn into_value(self) -> Result<Value, String> {
        Ok(match self {
            Self::Null => Value::Null,
            Self::Bool(value) => value.into(),
            Self::Integer(number) => i64::try_from(number).map_or_else(|_| Value::from(number as u64), Value::from),
            Self::Float(number) if !number.is_finite() => {
                return Err("JSON has no infinity or NaN; quote the value to make it text".into());
            }
            // Go writes a whole float without a fraction, so the API server accepts `2.0` and `1e3` as integers.
            Self::Float(number) => number.to_string().parse::<i64>().map_or_else(|_| Value::from(number), Value::from),
            Self::Text(text) => text.into(),
        })
    }

    pub(super) fn into_key(self) -> Result<String, String> {
        match self {
            Self::Null => Err("a key is missing or null; quote it to make it text".into()),
            Self::Bool(value) => Ok(value.to_string()),
            Self::Integer(number) => Ok(number.to_string()),
            Self::Float(number) => Ok(float_key(number as f32)),
            Self::Text(text) => Ok(text),
        }
    }
}

fn number(text: &str) -> Option<Scalar> {
    let digits = text.replace('_', "");
    match text.bytes().next()? {
        b'+' | b'-' | b'0'..=b'9' => integer(&digits).map(Scalar::Integer).or_else(|| float(&digits)),
        // Here, an underscore counts only between two digits.
        b'.' => {
            let is_digit = |c: char| c.is_ascii_digit();
            let is_separator = |at: usize| text[..at].ends_with(is_digit) && text[at + 1..].starts_with(is_digit);
            float(&digits).filter(|_| text.match_indices('_').all(|(at, _)| is_separator(at)))
        }
        _ => None,
    }
}

/// Go's `ParseInt` with base 0, and then `ParseUint`, which accepts no sign.
fn integer(text: &str) -> Option<i128> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (radix, digits) = match unsigned.as_bytes() {
        [b'0', b'x' | b'X', ..] => (16, &unsigned[2..]),
        [b'0', b'o' | b'O', ..] => (8, &unsigned[2..]),
        [b'0', b'b' | b'B', ..] => (2, &unsigned[2..]),
        [b'0', ..] => (8, unsigned),
        _ => (10, unsigned),
    };
    if digits.starts_with(['+', '-']) {
        // go-yaml retries binary numbers without their prefix, which lets a sign follow it.
        return i64::from_str_radix(text.strip_prefix("0b")?, 2).ok().map(i128::from);
    }
    let magnitude = i128::from(u64::from_str_radix(digits, radix).ok()?);
    let number = if text.starts_with('-') { -magnitude } else { magnitude };
    (unsigned == text || i64::try_from(number).is_ok()).then_some(number)
}

/// Words such as `+inf`, and numbers that overflow, remain text.
fn float(text: &str) -> Option<Scalar> {
    text.parse::<f64>().ok().filter(|number| number.is_finite()).map(Scalar::Float)
}

/// Go's `FormatFloat(number, 'g', -1, 32)`.
fn float_key(number: f32) -> String {
    let scientific = format!("{number:e}");
    match scientific.split_once('e').and_then(|(digits, exponent)| Some((digits, exponent.parse::<i32>().ok()?))) {
        Some((_, -4..=5)) => number.to_string(),
        Some((digits, exponent)) => format!("{digits}e{exponent:+03}"),
        None => scientific.to_lowercase().replace("inf", ".inf").replace("nan", ".nan"),
    }
}
