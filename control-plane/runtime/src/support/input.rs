//! Reads the files that operators write. Each format has one reader, so a file means the same to every command.
//!
//! Errors give the line and key but never quote a value, because it may be secret.

pub mod json;
pub mod yaml;

use camino::Utf8Path;
use e2d_terminal::spelling::nearest;
use std::io::{self, ErrorKind, Read};

const MAX_BYTES: u64 = 1024 * 1024;

/// Reads a text file of bounded size. Like kubectl, accepts UTF-8, and UTF-16 with a byte order mark.
pub fn load(path: &Utf8Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    std::fs::File::open(path)?.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(io::Error::new(ErrorKind::FileTooLarge, format!("file is larger than {MAX_BYTES} bytes")));
    }
    decode(bytes)
        .map_err(|problem| io::Error::new(ErrorKind::InvalidData, format!("{problem}; save the file as UTF-8")))
}

fn decode(mut bytes: Vec<u8>) -> Result<String, String> {
    let utf16 = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, rest) = bytes.as_chunks();
        let text: Result<String, _> = char::decode_utf16(pairs.iter().copied().map(unit)).collect();
        text.ok().filter(|_| rest.is_empty()).ok_or_else(|| "invalid UTF-16".to_owned())
    };
    match bytes.as_slice() {
        [0xff, 0xfe, rest @ ..] => return utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => return utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, ..] => drop(bytes.drain(..3)),
        _ => {}
    }
    String::from_utf8(bytes).map_err(|error| {
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        format!("line {} is not valid UTF-8", valid.split(|byte| *byte == b'\n').count())
    })
}

/// Describes an unknown field or value, with a spelling suggestion.
pub fn unknown(kind: &str, word: &str, known: &[&str]) -> String {
    match nearest(word, known.iter().copied()) {
        Some(meant) => format!("unknown {kind} `{word}`; did you mean `{meant}`?"),
        None if known.is_empty() => format!("unknown {kind} `{word}`; this section has no settings, so write `{{}}`"),
        None => format!("unknown {kind} `{word}`; expected one of: {}", known.join(", ")),
    }
}

/// Translates what a parser expected, often the name of a Rust type, into the terms of the file.
fn expected(what: &str) -> String {
    let plain = match what {
        "u8" => "a whole number from 0 to 255",
        "u16" => "a whole number from 0 to 65535",
        "a nonzero u8" => "a whole number from 1 to 255",
        "a nonzero u16" => "a whole number from 1 to 65535",
        "u32" | "u64" | "usize" => "a non-negative whole number",
        "i64" => "a whole number",
        "floating point" => "a number",
        "boolean" | "a boolean" => "true or false",
        "string scalar" => "a single value, not a list or mapping",
        "sequence start" | "a sequence" => "a list",
        "mapping start" | "a map" => "a mapping of keys to values",
        _ if what.starts_with("struct ") => "a mapping of keys to values",
        _ => what,
    };
    format!("expected {plain}")
}
