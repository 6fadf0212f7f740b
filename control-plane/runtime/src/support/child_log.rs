//! Finds the cause of a failure in the output of another process.
//!
//! The last line is rarely the cause: it may be a stack frame, usage text, a hint, or routine logging before a kill.

use serde_json::Value;
use std::process::Output;

const MAX_CHARS: usize = 1000;

/// How well a line explains a failure, from worst to best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// Has no log level, like a message of the loader or of a shell script.
    Unstructured,
    /// A record at error level, which the process may have survived.
    Error,
    /// A message that a process prints only as it exits.
    Fatal,
}

/// Returns the most recent line of the best rank, or `None` if the log has only routine records.
fn cause(log: &str) -> Option<String> {
    let lines: Vec<&str> = log.lines().collect();
    let ranked = lines.iter().enumerate().filter_map(|(index, line)| Some((rank(line)?, index)));
    let (rank, index) = ranked.max()?;
    let mut text = summarize(lines[index]);
    // A list of causes, or a `hint:` from an e2d or control-plane binary, may follow the line.
    let continues = |line: &&&str| line.starts_with("hint: ") || (line.starts_with("  ") && !line.trim().is_empty());
    for line in lines[index + 1..].iter().take_while(continues).filter(|_| rank == Rank::Fatal) {
        text = format!("{text}; {}", line.trim());
    }
    Some(text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(MAX_CHARS).collect())
}

/// Describes why a service exited.
pub(crate) fn exit_cause(log: &str) -> String {
    cause(log).unwrap_or_else(|| "it logged no error".into())
}

/// Describes why a command failed.
pub fn failure(output: &Output) -> String {
    cause(&String::from_utf8_lossy(&output.stderr))
        .unwrap_or_else(|| format!("{}, with no error message", output.status))
}

fn rank(line: &str) -> Option<Rank> {
    const FATAL: [&str; 6] =
        ["error: ", "Error: ", "panic: ", "fatal error: ", "flag provided but not defined", "containerd: "];
    const ROUTINE: [&str; 6] = ["note: ", "hint: ", "Flag --", "Usage", "goroutine ", "Trace["];
    if FATAL.iter().any(|start| line.starts_with(start)) || line.contains("\"command failed\"") {
        return Some(Rank::Fatal);
    }
    match level(line).as_deref() {
        Some("f" | "fatal" | "panic") => Some(Rank::Fatal),
        Some("e" | "error") => Some(Rank::Error),
        Some(_) => None,
        None if line.is_empty() || line.starts_with(char::is_whitespace) => None,
        None => (!ROUTINE.iter().any(|start| line.starts_with(start))).then_some(Rank::Unstructured),
    }
}

/// Returns the lowercase level of a record in klog, JSON, logfmt or `tracing` text format.
fn level(line: &str) -> Option<String> {
    if let [level @ (b'I' | b'W' | b'E' | b'F'), date @ ..] = line.split(' ').next()?.as_bytes()
        && date.len() == 4
        && date.iter().all(u8::is_ascii_digit)
    {
        return Some(char::from(*level).to_ascii_lowercase().into());
    }
    if let Ok(record) = serde_json::from_str::<Value>(line) {
        return record["level"].as_str().map(str::to_lowercase);
    }
    let mut words = line.split_whitespace().take(3);
    let level = words.find_map(|word| {
        word.strip_prefix("level=").or(["TRACE", "DEBUG", "INFO", "WARN", "ERROR"].contains(&word).then_some(word))
    });
    level.map(str::to_lowercase)
}

/// Reduces a JSON record to its reason code, message and error.
fn summarize(line: &str) -> String {
    let record: Value = serde_json::from_str(line).unwrap_or_default();
    let parts = ["reason", "message", "msg", "error", "err"].into_iter().filter_map(|field| record[field].as_str());
    let summary = parts.collect::<Vec<_>>().join(": ");
    if summary.is_empty() { line.trim_start_matches("error: ").trim_end().into() } else { summary }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INFO: &str = "I1226 09:00:01.000000   7 secure_serving.go:211] Serving securely on [::]:6443";
    const ERROR: &str = "E1226 09:00:02.000000   7 leaderelection.go:448] error retrieving resource lock";

    #[test]
    fn a_fatal_message_wins_over_whatever_follows_it() {
        for fatal in [
            "E1226 09:00:00.000000   7 run.go:72] \"command failed\" err=\"bind: address already in use\"",
            "F1226 09:00:00.000000   7 hooks.go:204] PostStartHook \"rbac/bootstrap-roles\" failed",
            "Error: unknown flag: --nope",
            "panic: runtime error: invalid memory address",
            "time=\"2026-12-26T09:00:00Z\" level=fatal msg=\"cannot load the configuration\"",
            "containerd: failed to unmarshal TOML at row 3",
        ] {
            let log = format!("{INFO}\n{fatal}\n\ngoroutine 1 [running]:\nmain.main()\n\tmain.go:1\n{ERROR}\n{INFO}\n");
            assert_eq!(cause(&log).as_deref(), Some(fatal));
        }
    }

    #[test]
    fn e2d_errors_keep_their_hint() {
        let log = "note: waiting\nerror: ConfigInvalid: host is invalid\nhint: for example E2D_HOST=::1\nnote: bye\n";
        assert_eq!(cause(log).unwrap(), "ConfigInvalid: host is invalid; hint: for example E2D_HOST=::1");
    }

    #[test]
    fn routine_records_are_never_the_cause() {
        let routine = format!(
            "{INFO}\n{{\"level\":\"warn\",\"msg\":\"serving client traffic insecurely\"}}\n\
             2026-12-26T09:00:00Z  INFO etcd started\nFlag --old has been deprecated\n  --usage text\n"
        );
        assert_eq!(cause(&routine), None);
        let loader = "Failed to execute /usr/bin/e2d: Exec format error";
        assert_eq!(cause(&format!("{loader}\n{routine}")).unwrap(), loader);
        let json = r#"{"level":"ERROR","message":"cannot write","error":"disk full","reason":"DiskFull"}"#;
        assert_eq!(cause(&format!("{json}\n{routine}")).unwrap(), "DiskFull: cannot write: disk full");
    }
}
