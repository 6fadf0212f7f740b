//! Fails a test if e2d logged a WARN or ERROR that the test did not allow.
//!
//! Reads the JSON lines of `tracing-subscriber`. A line is identified by its reason code or its constant message.
//! Output of other processes, such as etcd, is ignored; a Rust panic always fails the test.

use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::fmt;

/// The number of characters at which a reported log line is truncated.
const MAX_LINE_CHARS: usize = 600;

/// Repeats a wait that e2d has already logged as INFO. Whether a wait lasts that long depends on the machine's load.
const STALL_WARNING: &str = "this node is still not serving";

/// The warnings and errors that a test allows in the logs. Initially, only the warning about a long wait is allowed.
#[derive(Clone, Debug, Default)]
pub struct LogGate {
    allowed: BTreeMap<String, String>,
}

/// A logged warning, error or panic that the test did not allow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnexpectedLog {
    /// `WARN`, `ERROR`, or `PANIC`.
    pub level: String,
    /// The constant log message, or the whole line for a panic.
    pub message: String,
    /// The number of occurrences in this file.
    pub times: usize,
    pub file: Utf8PathBuf,
    /// The line number of the first occurrence, starting at 1.
    pub line: usize,
    /// The first occurrence, truncated to 600 characters.
    pub text: String,
}

impl fmt::Display for UnexpectedLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { level, message, times, file, line, text } = self;
        write!(f, "{level} {message:?}, {times} times, first at {file}:{line}: {text}")
    }
}

/// A line of `tracing-subscriber`'s JSON format, its fields nested or flattened.
#[derive(Deserialize)]
struct Line {
    level: String,
    message: Option<String>,
    reason: Option<String>,
    #[serde(default)]
    fields: Fields,
}

#[derive(Default, Deserialize)]
struct Fields {
    message: Option<String>,
    reason: Option<String>,
}

impl LogGate {
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Allows any number of lines whose reason code or whole message equals `message`.
    ///
    /// `because` only documents the test.
    #[must_use]
    pub fn allow(mut self, message: &str, because: &str) -> Self {
        self.allowed.insert(message.into(), because.into());
        self
    }

    /// Fails if the files contain a warning, error or panic that is not allowed. The error lists each such message once
    /// per file, with its first occurrence.
    pub fn check(&self, files: impl IntoIterator<Item = Utf8PathBuf>) -> Result<()> {
        let mut unexpected = Vec::new();
        for file in files {
            let bytes = fs_err::read(&file).context("cannot read a log")?;
            unexpected.extend(self.scan(&file, &String::from_utf8_lossy(&bytes)));
        }
        if unexpected.is_empty() {
            return Ok(());
        }
        let list: Vec<String> = unexpected.iter().map(ToString::to_string).collect();
        bail!("the logs have warnings or errors that this test does not allow:\n{}", list.join("\n"));
    }

    /// Returns each message in `text` that is not allowed, once. `file` is the path to report.
    #[must_use]
    pub fn scan(&self, file: &Utf8Path, text: &str) -> Vec<UnexpectedLog> {
        let mut unexpected: Vec<UnexpectedLog> = Vec::new();
        for (index, line) in text.lines().enumerate() {
            let Some((level, message, reason)) = parse_problem(line) else { continue };
            let is_allowed =
                self.allowed.contains_key(&message) || reason.is_some_and(|code| self.allowed.contains_key(&code));
            if is_allowed || message == STALL_WARNING {
                continue;
            }
            if let Some(known) = unexpected.iter_mut().find(|known| known.message == message && known.level == level) {
                known.times += 1;
                continue;
            }
            let text = line.chars().take(MAX_LINE_CHARS).collect();
            unexpected.push(UnexpectedLog { level, message, times: 1, file: file.into(), line: index + 1, text });
        }
        unexpected
    }
}

/// Returns the level, message and reason code of a warning, error or panic.
fn parse_problem(line: &str) -> Option<(String, String, Option<String>)> {
    if line.starts_with("thread '") && line.contains("panicked at") {
        return Some(("PANIC".into(), line.into(), None));
    }
    let parsed: Line = serde_json::from_str(line).ok()?;
    if parsed.level != "WARN" && parsed.level != "ERROR" {
        return None;
    }
    let message = parsed.message.or(parsed.fields.message).unwrap_or_default();
    Some((parsed.level, message, parsed.reason.or(parsed.fields.reason)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: &str = r#"
{"timestamp":"t","level":"INFO","fields":{"message":"member joined"},"target":"e2d"}
{"timestamp":"t","level":"WARN","fields":{"message":"peer is silent","peer":"3"},"target":"e2d"}
{"timestamp":"t","level":"WARN","fields":{"message":"peer is silent","peer":"2"},"target":"e2d"}
{"timestamp":"t","level":"ERROR","message":"no archive can be read","target":"e2d"}
{"level":"warn","ts":"t","msg":"etcd says so itself"}
plain text with ERROR in it
"#;

    #[test]
    fn each_unexpected_message_is_reported_once() {
        let unexpected = LogGate::new().scan("n1.log".into(), LOG);
        let seen: Vec<_> = unexpected.iter().map(|c| (c.level.as_str(), c.message.as_str(), c.times, c.line)).collect();
        assert_eq!(seen, [("WARN", "peer is silent", 2, 3), ("ERROR", "no archive can be read", 1, 5)]);
    }

    #[test]
    fn allowed_message_passes_regardless_of_its_fields() {
        let gate = LogGate::new().allow("peer is silent", "it was killed");
        let unexpected = gate.scan("n1.log".into(), LOG);
        assert_eq!(unexpected.iter().map(|c| c.message.as_str()).collect::<Vec<_>>(), ["no archive can be read"]);
        // Only the whole message matches, not a substring.
        assert_eq!(LogGate::new().allow("peer", "").scan("n1.log".into(), LOG).len(), 2);
    }

    #[test]
    fn a_line_is_allowed_by_its_reason_code() {
        let line = r#"{"level":"WARN","message":"degraded","reason":"EtcdCrashLoop"}"#;
        let count_unexpected = |code| LogGate::new().allow(code, "").scan("n1.log".into(), line).len();
        assert_eq!((count_unexpected("EtcdCrashLoop"), count_unexpected("SnapshotDamaged")), (0, 1));
    }

    #[test]
    fn plain_text_panic_is_reported() {
        let text = "thread 'tokio-runtime-worker' (12) panicked at e2d/core/src/plan.rs:7:9:\nindex out of bounds";
        let unexpected = LogGate::new().scan("n1.log".into(), text);
        assert_eq!((unexpected.len(), unexpected[0].level.as_str()), (1, "PANIC"));
    }

    #[test]
    fn a_line_without_a_message_still_counts() {
        assert_eq!(LogGate::new().scan("n1.log".into(), r#"{"level":"ERROR","fields":{"error":"x"}}"#).len(), 1);
    }

    #[test]
    fn long_lines_are_truncated() {
        let line = format!(r#"{{"level":"ERROR","fields":{{"message":"{}"}}}}"#, "x".repeat(100_000));
        assert_eq!(LogGate::new().scan("n1.log".into(), &line)[0].text.chars().count(), MAX_LINE_CHARS);
    }
}
