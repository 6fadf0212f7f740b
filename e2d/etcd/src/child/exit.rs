//! Classifies why etcd exited.
//!
//! The exit code says little: 1 covers everything from a busy port to corrupt data, and a removed member exits with 0
//! or 1 at random. The last log lines are therefore matched against the messages of etcd 3.4 to 3.7. Only the message
//! and error of a JSON line are kept, because request logs may contain key names.

use super::process::Status;
use serde::Deserialize;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exit {
    pub cause: Cause,
    /// The exit code. `None` if etcd died from a signal or was not a child of this process.
    pub code: Option<i32>,
    /// The terminating signal. `None` if etcd exited normally or was not a child of this process.
    pub signal: Option<i32>,
    /// The relevant final log lines, oldest first: at most [`MAX_LINES`] of at most [`MAX_LINE_CHARS`] characters.
    pub lines: Vec<String>,
    /// The log line that explains the exit, if one does. A process that was killed has none.
    pub error: Option<String>,
}

/// Why etcd exited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// etcd shut down gracefully on request.
    Stopped,
    /// The member was removed from the cluster. Its data must never be used again.
    RemovedFromCluster,
    /// The WAL or database is corrupt, or the data is inconsistent with the peers'.
    DataCorrupt,
    /// The file system is full.
    DiskFull,
    /// Another process has bound one of etcd's ports.
    PortInUse,
    /// The data was written by a newer etcd.
    NewerData,
    /// A certificate, key or CA is unreadable or does not match.
    Certificate,
    /// A flag is unknown or has an invalid value.
    BadFlag,
    /// etcd panicked for a reason that no other variant covers.
    Panicked,
    /// etcd died from a signal other than SIGTERM, or its exit status is unknown and it logged no reason.
    Killed,
    Other,
}

impl Exit {
    /// Attributes an unexplained exit to a full disk if little space is left. The log is on the same disk, so etcd may
    /// have been unable to write its final error.
    pub(super) fn with_free_space(mut self, available_bytes: u64) -> Self {
        if self.cause == Cause::Other && available_bytes < MIN_FREE_BYTES {
            self.cause = Cause::DiskFull;
        }
        self
    }
}

/// Below this much free space, an unexplained exit counts as a full disk. It is not zero because the next WAL segment
/// needs 64 MB, and a failed write leaves part of that unused.
const MIN_FREE_BYTES: u64 = 16 << 20;

/// How many lines an [`Exit`] keeps.
pub const MAX_LINES: usize = 8;
/// How many characters of a line an [`Exit`] keeps.
pub const MAX_LINE_CHARS: usize = 400;

/// Substrings of fatal, panic and error log lines, by cause. The first cause that matches wins.
const CAUSE_PATTERNS: &[(Cause, &[&str])] = &[
    (Cause::DiskFull, &["no space left on device", "disk quota exceeded"]),
    (Cause::PortInUse, &["bind: address already in use"]),
    (Cause::NewerData, &["server version is lower than determined cluster version", "version \""]),
    (
        Cause::Certificate,
        &[
            "tls: ",
            "x509: ",
            "certificate",
            ".pem: ",
            ".crt: ",
            ".cert: ",
            ".key: ",
            "PEM",
            "failed to load X509 key pair",
        ],
    ),
    (
        Cause::DataCorrupt,
        &[
            "crc mismatch",
            "wal: max entry size limit exceeded",
            "wal: file not found",
            "wal: conflicting metadata",
            "wal: snapshot",
            "wal: slice bounds out of range",
            "failed to read WAL",
            "snap: ",
            "failed to open database",
            "invalid database",
            "failed to recover v3 backend",
            "failed to find database snapshot file",
            "found data inconsistency with peers",
            "freepages: ",
            "assertion failed: Page expected to be",
            "page already freed",
            "unexpected page type",
            "[signal SIGBUS",
            "unexpected fault address",
        ],
    ),
];

const REMOVED_MESSAGE: &str = "has been permanently removed from the cluster";
const SHUTDOWN_MESSAGE: &str = "received signal; shutting down";

#[derive(Deserialize)]
struct Line<'a> {
    #[serde(borrow)]
    level: std::borrow::Cow<'a, str>,
    #[serde(borrow)]
    msg: std::borrow::Cow<'a, str>,
    #[serde(default)]
    error: Option<serde_json::Value>,
}

/// A log line, reduced to the parts that are safe to quote.
struct ParsedLine {
    severe: bool,
    fatal: bool,
    /// Whether the line could explain an exit: plain text, an error, or a warning with an `error` field.
    suspect: bool,
    text: String,
}

/// Determines why etcd exited from its exit status, if known, and the tail of its log.
///
/// `status` is `None` if etcd was not a child of this process. The result also has the log lines to show the operator.
pub(super) fn classify(status: Option<Status>, tail: &str) -> Exit {
    let lines: Vec<ParsedLine> = tail.lines().filter(|line| !line.trim().is_empty()).map(parse_line).collect();
    let (code, signal) = match status {
        Some(Status::Code(code)) => (Some(code), None),
        Some(Status::Signal(signal)) => (None, Some(signal)),
        None => (None, None),
    };

    let first_fatal_line = lines.iter().position(|line| line.fatal);
    let has_logged = |message: &str| lines.iter().any(|line| line.text.contains(message));
    let cause = if has_logged(REMOVED_MESSAGE) {
        Cause::RemovedFromCluster
    } else if signal.is_some_and(|signal| signal != TERM) {
        Cause::Killed
    } else if let Some(first) = first_fatal_line {
        cause_from_patterns(lines.get(first..).unwrap_or_default())
    } else if signal == Some(TERM) || has_logged(SHUTDOWN_MESSAGE) {
        // After a graceful shutdown, etcd kills itself with SIGTERM. As PID 1 it exits with code 0 instead.
        Cause::Stopped
    } else if status.is_none() {
        // etcd logged neither a fatal error nor a shutdown, which suggests SIGKILL or a power loss.
        Cause::Killed
    } else {
        Cause::Other
    };

    let error = explanation(&lines, first_fatal_line, cause).map(|line| line.text.clone());
    Exit { cause, code, signal, lines: relevant_lines(lines, first_fatal_line), error }
}

/// Warnings that a running etcd logs about its clients and peers. They never explain an exit.
const ROUTINE: [&str; 2] = ["rejected connection", "prober detected"];

/// Returns the log line that matched `cause`, or else the first fatal line. If no line is fatal, only the last line can
/// explain the exit.
fn explanation(lines: &[ParsedLine], fatal: Option<usize>, cause: Cause) -> Option<&ParsedLine> {
    let Some(first) = fatal else {
        let is_error =
            |line: &&ParsedLine| line.suspect && !ROUTINE.iter().any(|routine| line.text.starts_with(routine));
        return lines.last().filter(is_error).filter(|_| cause == Cause::Other);
    };
    let patterns = CAUSE_PATTERNS.iter().filter(|(of, _)| *of == cause).flat_map(|(_, patterns)| *patterns);
    let matches_cause = |line: &&ParsedLine| line.severe && patterns.clone().any(|pattern| line.text.contains(pattern));
    lines.iter().skip(first).find(matches_cause).or(lines.get(first))
}

const TERM: i32 = 15;

fn cause_from_patterns(lines: &[ParsedLine]) -> Cause {
    let mut severe = lines.iter().filter(|line| line.severe);
    let has = |pattern: &str| lines.iter().any(|line| line.severe && line.text.contains(pattern));
    if let Some((cause, _)) = CAUSE_PATTERNS.iter().find(|(_, signs)| signs.iter().any(|pattern| has(pattern))) {
        return *cause;
    }
    match severe.next().map(|line| line.text.as_str()) {
        Some(text) if is_bad_flag(text) => Cause::BadFlag,
        Some(text) if is_panic(text) => Cause::Panicked,
        _ => Cause::Other,
    }
}

fn is_bad_flag(text: &str) -> bool {
    ["flag provided but not defined", "invalid value ", "invalid boolean value", "unknown flag"]
        .iter()
        .any(|start| text.starts_with(start))
        || text.contains("conflicting environment variable")
}

fn is_panic(text: &str) -> bool {
    text.starts_with("panic: ") || text.starts_with("fatal error: ") || text.starts_with("unexpected fault address")
}

/// Selects the lines to report: the errors from the first fatal line on, without stack traces, or else the last lines.
fn relevant_lines(lines: Vec<ParsedLine>, fatal: Option<usize>) -> Vec<String> {
    let texts = |lines: &mut dyn Iterator<Item = ParsedLine>| lines.map(|line| line.text).collect();
    if let Some(first) = fatal {
        return texts(&mut lines.into_iter().skip(first).filter(|line| line.severe).take(MAX_LINES));
    }
    let skipped = lines.len().saturating_sub(MAX_LINES);
    texts(&mut lines.into_iter().skip(skipped))
}

fn parse_line(line: &str) -> ParsedLine {
    let cut = |text: &str| text.chars().take(MAX_LINE_CHARS).collect::<String>();
    if let Ok(Line { level, msg, error }) = serde_json::from_str(line) {
        let error = match error {
            Some(serde_json::Value::String(error)) => format!(": {error}"),
            _ => String::new(),
        };
        let fatal = matches!(&*level, "fatal" | "panic" | "dpanic");
        let severe = fatal || level == "error";
        let suspect = severe || (level == "warn" && !error.is_empty());
        return ParsedLine { severe, fatal, suspect, text: cut(&format!("{msg}{error}")) };
    }
    // etcd writes plain text before its logger is initialized, and panics are always plain text.
    let fatal = is_panic(line) || is_bad_flag(line);
    let severe = fatal || line.starts_with("[signal ");
    // This may be a stack trace, usage text or a torn line. Truncate it, and drop partial JSON entirely.
    let text = if line.starts_with('{') { String::new() } else { cut(line) };
    ParsedLine { severe, fatal, suspect: !text.is_empty(), text }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(status: Option<Status>, log: &str) -> Cause {
        classify(status, log).cause
    }

    /// Uses log lines from etcd 3.4.23, 3.5.35, 3.6.16 and 3.7.3.
    #[test]
    fn exit_cause_is_classified_from_the_last_log_lines() {
        let fatal = |error: &str| format!(r#"{{"level":"fatal","ts":"t","msg":"discovery failed","error":"{error}"}}"#);
        let panic = |error: &str| {
            format!(
                "{{\"level\":\"panic\",\"msg\":\"failed\",\"error\":\"{error}\"}}\npanic: failed\n\ngoroutine 1 [running]:\n"
            )
        };
        for (expected, code, log) in [
            (Cause::DataCorrupt, 1, fatal("walpb: crc mismatch")),
            (Cause::DataCorrupt, 1, fatal("walpb: crc mismatch: expected: 8512359f computed: 14171e37")),
            (Cause::DataCorrupt, 1, fatal("wal: max entry size limit exceeded")),
            (Cause::DataCorrupt, 2, panic("invalid database")),
            (Cause::DataCorrupt, 2, "panic: freepages: failed to get all reachable pages (page 1: out of bounds: 8)".to_owned()),
            (Cause::DataCorrupt, 2, "panic: assertion failed: Page expected to be: 2, but self identifies as 3".to_owned()),
            (Cause::DataCorrupt, 2, "unexpected fault address 0x7f\nfatal error: fault\n[signal SIGBUS: bus error code=0x2]".to_owned()),
            (Cause::DiskFull, 2, panic("no space left on device")),
            (Cause::DiskFull, 1, fatal("write /d/member/snap/db: no space left on device")),
            (Cause::PortInUse, 1, fatal("listen tcp 127.0.0.1:23000: bind: address already in use")),
            (Cause::NewerData, 1, fatal(r#"version \"3.7.0\" is not supported"#)),
            (Cause::NewerData, 1, r#"{"level":"fatal","msg":"invalid downgrade; server version is lower than determined cluster version"}"#.to_owned()),
            (Cause::Certificate, 1, fatal("open /c/none.pem: no such file or directory")),
            (Cause::Certificate, 1, fatal("tls: private key does not match public key")),
            (Cause::BadFlag, 2, "flag provided but not defined: -nonsense\nUsage:\n  etcd [flags]".to_owned()),
            (Cause::BadFlag, 2, "invalid value \"abc\" for flag -heartbeat-interval: parse error\nUsage:".to_owned()),
            (Cause::Panicked, 2, "panic: tocommit(9) is out of range [lastIndex(0)]\n\ngoroutine 5 [running]:".to_owned()),
            (Cause::Other, 1, fatal("cannot fetch cluster info from peer urls")),
            (Cause::Other, 1, String::new()),
        ] {
            assert_eq!(cause(Some(Status::Code(code)), &log), expected, "{log}");
            if !log.is_empty() {
                assert_eq!(cause(None, &log), expected, "without an exit status: {log}");
            }
        }
    }

    #[test]
    fn removed_member_is_detected_with_any_exit_status() {
        let log = "{\"level\":\"warn\",\"msg\":\"server error\",\"error\":\"the member has been permanently removed from the cluster\"}\n\
                   {\"level\":\"fatal\",\"msg\":\"listener failed\",\"error\":\"etcdserver: server stopped\"}";
        for status in [Some(Status::Code(0)), Some(Status::Code(1)), Some(Status::Signal(15)), None] {
            assert_eq!(cause(status, log), Cause::RemovedFromCluster);
        }
    }

    #[test]
    fn graceful_shutdown_is_distinguished_from_a_kill() {
        let shutdown = r#"{"level":"info","msg":"received signal; shutting down","signal":"terminated"}
{"level":"error","msg":"setting up serving from embedded etcd failed.","error":"http: Server closed"}"#;
        assert_eq!(cause(Some(Status::Signal(15)), shutdown), Cause::Stopped);
        assert_eq!(cause(Some(Status::Signal(15)), ""), Cause::Stopped);
        assert_eq!(cause(Some(Status::Code(0)), shutdown), Cause::Stopped);
        assert_eq!(cause(None, shutdown), Cause::Stopped);
        assert_eq!(cause(Some(Status::Signal(9)), ""), Cause::Killed);
        assert_eq!(cause(Some(Status::Signal(9)), shutdown), Cause::Killed);
        assert_eq!(cause(None, r#"{"level":"info","msg":"ready"}"#), Cause::Killed);
    }

    #[test]
    fn earlier_non_fatal_errors_are_not_the_exit_cause() {
        let log = r#"{"level":"error","msg":"rejected connection","error":"tls: bad certificate"}
{"level":"warn","msg":"prober detected","error":"no space left on device"}"#;
        assert_eq!(cause(Some(Status::Signal(9)), log), Cause::Killed);
        assert_eq!(cause(Some(Status::Code(1)), log), Cause::Other);
    }

    #[test]
    fn reported_error_is_the_cause_rather_than_the_last_line() {
        let serving = r#"{"level":"info","msg":"serving client traffic insecurely"}"#;
        let rejected = r#"{"level":"warn","msg":"rejected connection","error":"EOF"}"#;
        let flags = r#"{"level":"warn","msg":"failed to verify flags","error":"bad URL"}"#;
        let full = r#"{"level":"fatal","msg":"failed to commit tx","error":"no space left on device"}
{"level":"error","msg":"setting up serving from embedded etcd failed.","error":"http: Server closed"}"#;
        let fault = "panic: runtime error\n[signal SIGBUS: bus error]\n\ngoroutine 1 [running]:\nmain.main()";
        for (status, log, expected) in [
            (Status::Signal(9), serving, None),
            (Status::Signal(9), flags, None),
            (Status::Code(1), serving, None),
            (Status::Code(1), rejected, None),
            (Status::Code(1), flags, Some("failed to verify flags: bad URL")),
            (Status::Code(127), "etcd: not found", Some("etcd: not found")),
            (Status::Code(1), full, Some("failed to commit tx: no space left on device")),
            (Status::Code(2), fault, Some("[signal SIGBUS: bus error]")),
            (Status::Code(2), "panic: first\npanic: second\n\ngoroutine 1 [running]:", Some("panic: first")),
        ] {
            assert_eq!(classify(Some(status), log).error.as_deref(), expected, "{log}");
        }
    }

    #[test]
    fn unexplained_exit_on_a_full_disk_is_classified_as_disk_full() {
        let silent = || classify(Some(Status::Code(1)), "");
        assert_eq!(silent().with_free_space(1 << 20).cause, Cause::DiskFull);
        assert_eq!(silent().with_free_space(1 << 30).cause, Cause::Other);
        let killed = classify(Some(Status::Signal(9)), "");
        assert_eq!(killed.with_free_space(0).cause, Cause::Killed);
    }

    #[test]
    fn exit_lines_omit_keys_and_values_and_are_truncated() {
        let log = r#"{"level":"warn","msg":"apply request took too long","request":"key:\"/secret\" value:\"hunter2\""}
{"level":"warn","msg":"cut {"#;
        let exit = classify(Some(Status::Code(1)), log);
        assert_eq!(exit.lines, ["apply request took too long", ""]);
        let exit = classify(None, &"é".repeat(100_000));
        assert_eq!(exit.lines[0].chars().count(), MAX_LINE_CHARS);
    }

    proptest::proptest! {
        #[test]
        fn exit_lines_are_bounded_for_any_log(log in ".{0,2000}") {
            let exit = classify(None, &log);
            assert!(exit.lines.len() <= MAX_LINES);
            assert!(exit.lines.iter().all(|line| line.chars().count() <= MAX_LINE_CHARS));
        }
    }
}
