//! Builds a timeline of a run from e2d's logs.

use crate::machines::{MACHINES, Machines};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value};

const MAX_LINES: usize = 80;

#[derive(Deserialize)]
struct Line {
    timestamp: Timestamp,
    level: String,
    #[serde(flatten)]
    fields: Map<String, Value>,
}

/// Returns the actions, state changes and errors that all nodes logged since `from`, in order, with the seconds since
/// then.
pub(crate) fn since(machines: &Machines<'_>, from: Timestamp) -> Vec<String> {
    let lines = read_logs(machines, from).into_iter().map(|(_, line)| line);
    lines.filter(|line| !line.contains("  waiting;") && !line.contains("  peer ")).take(MAX_LINES).collect()
}

/// Returns the seconds from `from` to each line that contains `text`.
pub(crate) fn times(machines: &Machines<'_>, from: Timestamp, text: &str) -> Vec<f64> {
    read_logs(machines, from).into_iter().filter(|(_, line)| line.contains(text)).map(|(at, _)| at).collect()
}

fn read_logs(machines: &Machines<'_>, from: Timestamp) -> Vec<(f64, String)> {
    let mut lines = Vec::new();
    for n in 1..=MACHINES {
        let text = fs_err::read(machines.log(n)).unwrap_or_default();
        for line in String::from_utf8_lossy(&text).lines() {
            lines.extend(parse_line(n, line, from));
        }
    }
    lines.sort_by(|one: &(f64, String), other| one.0.total_cmp(&other.0));
    lines
}

fn parse_line(n: u8, line: &str, from: Timestamp) -> Option<(f64, String)> {
    let line: Line = serde_json::from_str(line).ok()?;
    let at = line.timestamp.duration_since(from).as_secs_f64();
    if at < 0.0 || line.level == "DEBUG" {
        return None;
    }
    let field = |name: &str| line.fields.get(name).and_then(Value::as_str);
    let mut text = format!("{at:6.3} s  n{n}  {}", field("message").unwrap_or_default());
    for name in ["decision", "act", "waits", "peer", "to", "error", "cause"] {
        if let Some(value) = field(name) {
            text = format!("{text}; {}", value.chars().take(120).collect::<String>());
        }
    }
    Some((at, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_shows_elapsed_time_node_and_message() {
        let from: Timestamp = "2026-01-01T00:00:00Z".parse().unwrap();
        let log = r#"{"timestamp":"2026-01-01T00:00:01.5Z","level":"INFO","message":"acting","decision":"found","act":"start etcd"}"#;
        assert_eq!(parse_line(2, log, from).unwrap().1, " 1.500 s  n2  acting; found; start etcd");
        let later = "2026-01-01T00:00:02Z".parse().unwrap();
        assert_eq!(parse_line(2, log, later), None);
        assert_eq!(parse_line(2, "{\"level\":\"info\",\"ts\":\"x\"}", from), None);
    }
}
