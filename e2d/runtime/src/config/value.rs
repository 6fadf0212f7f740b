//! Parsers and types for scalar configuration values.

use super::error::ValueError;
use camino::Utf8PathBuf;
use std::fmt;
use std::ops::RangeInclusive;

/// The maximum length of a node name, in characters: enough for the longest DNS label and a suffix.
const MAX_LABEL_LEN: usize = 128;

/// The required number of voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Size {
    /// Tolerates no failure.
    One,
    /// Tolerates one failure.
    Three,
    /// Tolerates two failures.
    Five,
}

impl Size {
    #[must_use]
    pub fn voters(self) -> usize {
        match self {
            Self::One => 1,
            Self::Three => 3,
            Self::Five => 5,
        }
    }
}

/// The human-readable node name. It is part of the etcd member name, but does not identify the node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Label(String);

impl Label {
    /// Returns the name: 1 to 128 letters, digits, dots, dashes and underscores. It cannot contain the separators of
    /// etcd's member lists, such as `,` and `=`.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogFormat {
    /// Human-readable text.
    Text,
    /// One flat JSON object per line.
    Json,
}

/// The minimum level that is logged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LogLevel {
    /// An operator must act.
    Error,
    /// Something is degraded, and e2d is repairing it.
    Warn,
    /// State transitions.
    Info,
    /// The inputs and results of decisions.
    Debug,
    /// Everything, including the logs of libraries.
    Trace,
}

/// Parses a boolean, in any spelling that Go's `strconv.ParseBool` accepts.
pub fn boolean(text: &str) -> Result<bool, ValueError> {
    match text {
        "1" | "t" | "T" | "true" | "True" | "TRUE" => Ok(true),
        "0" | "f" | "F" | "false" | "False" | "FALSE" => Ok(false),
        _ => Err(ValueError::new("not a boolean")),
    }
}

/// Parses a path. Does not check that it exists.
pub fn path(text: &str) -> Result<Utf8PathBuf, ValueError> {
    if text.is_empty() {
        return Err(ValueError::new("empty"));
    }
    if text.contains('\0') {
        return Err(ValueError::new("contains a NUL byte"));
    }
    if text == "-" {
        let hint = "this setting takes a path; for a file or directory of that name, write ./-";
        return Err(ValueError::with_hint("standard input and output are not supported", hint));
    }
    Ok(text.into())
}

/// Parses an integer, and checks that it is within `range`.
pub fn integer(range: RangeInclusive<u64>, text: &str) -> Result<u64, ValueError> {
    match text.parse::<u64>() {
        Ok(number) if range.contains(&number) => Ok(number),
        Ok(number) if number < *range.start() => Err(ValueError::new("too small")),
        Ok(_) => Err(ValueError::new("too large")),
        Err(_) => Err(ValueError::new("expected a non-negative integer")),
    }
}

/// Parses the cluster size.
pub fn size(text: &str) -> Result<Size, ValueError> {
    match text {
        "1" => Ok(Size::One),
        "3" => Ok(Size::Three),
        "5" => Ok(Size::Five),
        "2" => Err(ValueError::new(
            "an even number of voters adds no fault tolerance, so two machines with one --snapshot-url run 1 member and \
             a spare",
        )),
        "4" => Err(ValueError::new("an even number of voters adds no fault tolerance")),
        _ => Err(ValueError::new("unsupported cluster size")),
    }
}

/// Parses a node name.
pub fn label(text: &str) -> Result<Label, ValueError> {
    if text.is_empty() {
        return Err(ValueError::new("empty"));
    }
    if text.len() > MAX_LABEL_LEN {
        return Err(ValueError::new("too long"));
    }
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
    match text.chars().find(|c| !allowed(*c)) {
        Some(other) => Err(ValueError::new(format!("invalid character {other:?}"))),
        None => Ok(Label(text.to_owned())),
    }
}

/// Parses an etcd user name.
pub fn user(text: &str) -> Result<String, ValueError> {
    if text.is_empty() { Err(ValueError::new("the name is empty")) } else { Ok(text.to_owned()) }
}

/// Parses the log format.
pub fn log_format(text: &str) -> Result<LogFormat, ValueError> {
    match text {
        "text" => Ok(LogFormat::Text),
        "json" => Ok(LogFormat::Json),
        _ => Err(ValueError::new("unknown format")),
    }
}

/// Parses the log level.
pub fn log_level(text: &str) -> Result<LogLevel, ValueError> {
    match text {
        "error" => Ok(LogLevel::Error),
        "warn" => Ok(LogLevel::Warn),
        "info" => Ok(LogLevel::Info),
        "debug" => Ok(LogLevel::Debug),
        "trace" => Ok(LogLevel::Trace),
        _ => Err(ValueError::new("unknown level")),
    }
}

/// Returns the hostname, as the default name of a node.
pub(crate) fn host_label() -> String {
    let name = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let sanitized: String = name.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-' || *c == '.').collect();
    if sanitized.is_empty() { "node".to_owned() } else { sanitized }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn booleans_accept_go_spellings() {
        assert!(["1", "t", "T", "TRUE", "true", "True"].iter().all(|text| boolean(text) == Ok(true)));
        assert!(["0", "f", "F", "FALSE", "false", "False"].iter().all(|text| boolean(text) == Ok(false)));
        assert!(["", "yes", "tRUE", " true"].iter().all(|text| boolean(text).is_err()));
    }

    #[test]
    fn label_rejects_member_list_separators() {
        assert_eq!(label("k8s-controllers-i-0abc.local_1").unwrap().as_str(), "k8s-controllers-i-0abc.local_1");
        for text in ["", "a,b", "a=b", "a b", "a/b", "a\u{e9}", &"x".repeat(129)] {
            assert!(label(text).is_err(), "{text}");
        }
    }

    #[test]
    fn integer_must_be_within_its_range() {
        assert_eq!(integer(10..=20, "10"), Ok(10));
        assert_eq!(integer(10..=20, "9").unwrap_err().reason, "too small");
        assert_eq!(integer(10..=20, "21").unwrap_err().reason, "too large");
        assert!(["", "-1", "1.5", "0x10", "99999999999999999999"].iter().all(|text| integer(0..=9, text).is_err()));
    }

    #[test]
    fn cluster_size_is_1_3_or_5() {
        assert_eq!(["1", "3", "5"].map(|text| size(text).unwrap().voters()), [1, 3, 5]);
        assert!(["0", "2", "4", "7", "03", "three", ""].iter().all(|text| size(text).is_err()));
    }

    #[test]
    fn path_is_non_empty_and_has_no_nul() {
        assert!(path("data").is_ok() && path("").is_err() && path("a\0b").is_err());
    }

    #[test]
    fn path_is_not_a_standard_stream() {
        assert!(path("-").is_err());
        assert_eq!(path("./-"), Ok("./-".into()));
    }

    proptest! {
        /// S22: no input makes the parsers panic.
        #[test]
        fn arbitrary_input_does_not_panic(text in "\\PC{0,40}") {
            let _ = (boolean(&text), path(&text), integer(1..=9, &text), size(&text), label(&text));
            let _ = (log_format(&text), log_level(&text));
        }
    }
}
