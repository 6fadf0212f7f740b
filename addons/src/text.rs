//! Text encodings shared by rendering and applying.

use aws_lc_rs::digest::{SHA256, digest};
use base64ct::{Base64, Encoding};
use serde_json::Value;
use std::fmt::Write as _;

pub(crate) fn base64(text: &str) -> String {
    Base64::encode_string(text.as_bytes())
}

pub(crate) fn from_base64(value: &Value) -> Option<String> {
    String::from_utf8(Base64::decode_vec(value.as_str()?).ok()?).ok()
}

/// A digest that fits into a label value.
pub(crate) fn checksum(value: &Value) -> String {
    hex::encode(&digest(&SHA256, value.to_string().as_bytes()).as_ref()[..20])
}

pub(crate) fn join<'a, T: ToString + 'a>(items: impl IntoIterator<Item = &'a T>, separator: &str) -> String {
    items.into_iter().map(ToString::to_string).collect::<Vec<_>>().join(separator)
}

/// Writes JSON that a YAML 1.1 parser, such as helm's, reads unchanged.
///
/// JSON allows raw characters in strings that YAML rejects or folds as line breaks, so those are escaped too.
pub(crate) fn json_for_yaml(value: &Value) -> String {
    let mut text = String::new();
    for character in value.to_string().chars() {
        match character {
            '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => {
                let _ = write!(text, "\\u{:04x}", u32::from(character));
            }
            _ => text.push(character),
        }
    }
    text
}
