//! Selects etcd keys, and converts them to and from printable text. A key can hold any bytes.

use std::fmt::Write as _;

/// One key, or all keys with a prefix.
#[derive(Clone, Debug)]
pub struct KeyRange {
    pub start: Vec<u8>,
    pub is_prefix: bool,
}

impl KeyRange {
    pub const ALL: Self = Self { start: Vec::new(), is_prefix: true };

    pub fn contains(&self, key: &[u8]) -> bool {
        if self.is_prefix { key.starts_with(&self.start) } else { key == self.start }
    }

    /// Returns whether a selected key can have this prefix.
    pub fn overlaps(&self, prefix: &str) -> bool {
        self.contains(prefix.as_bytes()) || self.start.starts_with(prefix.as_bytes())
    }

    /// Returns etcd's `range_end`: empty for one key, and a zero byte if the range has no end.
    pub fn end(&self) -> Vec<u8> {
        match self.start.iter().rposition(|byte| *byte < u8::MAX) {
            _ if !self.is_prefix => Vec::new(),
            Some(last) => [&self.start[..last], &[self.start[last] + 1]].concat(),
            None => vec![0],
        }
    }
}

/// Replaces backslashes, invalid UTF-8 and unprintable characters with `\xNN`.
pub fn escape(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    let push_hex = |text: &mut String, bytes: &[u8]| {
        for byte in bytes {
            let _ = write!(text, "\\x{byte:02x}");
        }
    };
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            if matches!(character, '"' | '\'') || character.escape_debug().len() == 1 {
                text.push(character);
            } else {
                push_hex(&mut text, character.encode_utf8(&mut [0; 4]).as_bytes());
            }
        }
        push_hex(&mut text, chunk.invalid());
    }
    text
}

/// Reverses [`escape`]. Returns `None` if a backslash does not start `\xNN`.
pub fn unescape(text: &[u8]) -> Option<Vec<u8>> {
    let mut parts = text.split(|byte| *byte == b'\\');
    let mut bytes = parts.next()?.to_vec();
    for part in parts {
        let [b'x', high, low, rest @ ..] = part else { return None };
        bytes.push((char::from(*high).to_digit(16)? * 16 + char::from(*low).to_digit(16)?) as u8);
        bytes.extend(rest);
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn terminal_escapes_and_direction_overrides_are_escaped() {
        assert_eq!(escape("/é 'a'\x1b[2J\n\u{202e}\\".as_bytes()), r"/é 'a'\x1b[2J\x0a\xe2\x80\xae\x5c");
    }

    proptest! {
        #[test]
        fn escaping_is_reversible(key: Vec<u8>) {
            prop_assert!(!escape(&key).contains(char::is_control));
            prop_assert_eq!(unescape(escape(&key).as_bytes()), Some(key));
        }

        #[test]
        fn etcds_range_selects_the_prefix(
            start in prop::collection::vec(253..=255_u8, 0..3),
            key in prop::collection::vec(253..=255_u8, 1..4),
        ) {
            let range = KeyRange { start, is_prefix: true };
            prop_assert_eq!(range.contains(&key), key >= range.start && (range.end() == [0] || key < range.end()));
        }
    }
}
