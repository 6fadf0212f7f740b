//! Renders one row per node from its process state and `e2d status --output json`. Unknown values show as a dash.

use serde_json::Value;

pub(super) struct Row<'a> {
    pub(super) name: &'a str,
    pub(super) endpoint: String,
    pub(super) pid: Option<u32>,
    pub(super) etcd_pid: Option<u32>,
    /// The state of the e2d process.
    pub(super) state: String,
    /// The output of `e2d status`, if the node responded.
    pub(super) status: Option<&'a Value>,
    /// The last log line, which is shown if there is no status.
    pub(super) last_line: String,
}

const MAX_LOG_CHARS: usize = 80;

/// A column's title, and the function that renders its cells.
type Column = (&'static str, fn(&Row<'_>) -> String);

const COLUMNS: [Column; 7] = [
    ("NODE", |row| row.name.to_owned()),
    ("ENDPOINT", |row| row.endpoint.clone()),
    ("E2D", |row| row.pid.map_or_else(|| row.state.clone(), |pid| pid.to_string())),
    ("ETCD", |row| row.etcd_pid.map_or_else(dash, |pid| pid.to_string())),
    ("PHASE", |row| status_field(row, &["/phase"])),
    ("ROLE", |row| status_field(row, &["/role"])),
    ("STATUS", summary),
];

/// Renders the table with one line per node. The last column is not padded.
pub(super) fn render(rows: &[Row<'_>]) -> String {
    let title = COLUMNS.map(|(title, _)| title.to_owned()).to_vec();
    let cells = rows.iter().map(|row| COLUMNS.iter().map(|(_, cell)| cell(row)).collect());
    let lines: Vec<Vec<String>> = std::iter::once(title).chain(cells).collect();
    let width = |column: usize| lines.iter().map(|line| line[column].chars().count()).max().unwrap_or_default();
    let padded = lines.iter().map(|line| {
        let cells = line.iter().enumerate().map(|(column, cell)| format!("{cell:width$}", width = width(column)));
        cells.collect::<Vec<_>>().join("  ").trim_end().to_owned()
    });
    padded.map(|line| line + "\n").collect()
}

/// Returns the first string or number found at the JSON pointers `pointers` in the node's status, or a dash.
fn status_field(row: &Row<'_>, pointers: &[&str]) -> String {
    let values = pointers.iter().filter_map(|pointer| row.status?.pointer(pointer));
    let mut texts = values.filter_map(|value| match value {
        Value::String(text) => Some(text.replace(char::is_control, " ")),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    });
    texts.next().unwrap_or_else(dash)
}

/// Returns the node's first wait, first action or health state. Without a status, returns its last log message.
fn summary(row: &Row<'_>) -> String {
    if row.status.is_some() {
        return status_field(row, &["/waits/0", "/acts/0", "/health/state"]);
    }
    let parsed: Option<Value> = serde_json::from_str(&row.last_line).ok();
    let message = parsed.as_ref().and_then(|line| line.pointer("/fields/message").or(line.get("message"))?.as_str());
    let text: String = message.unwrap_or(&row.last_line).chars().take(MAX_LOG_CHARS).collect();
    if text.is_empty() { dash() } else { text }
}

fn dash() -> String {
    "-".to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn unknown_values_are_rendered_as_a_dash() {
        let status = json!({ "phase": "member", "role": "voter", "waits": ["all\nis well"] });
        let up = Row {
            name: "n1",
            endpoint: "127.0.0.1:2379".into(),
            pid: Some(10),
            etcd_pid: Some(11),
            state: "up".into(),
            status: Some(&status),
            last_line: "not shown".into(),
        };
        let down = Row {
            name: "n2",
            endpoint: "127.0.0.2:2379".into(),
            pid: None,
            etcd_pid: None,
            state: "signal: 9 (SIGKILL)".into(),
            status: None,
            last_line: r#"{"level":"ERROR","fields":{"message":"port in use","port":2379}}"#.into(),
        };
        let expected = "\
NODE  ENDPOINT        E2D                  ETCD  PHASE   ROLE   STATUS
n1    127.0.0.1:2379  10                   11    member  voter  all is well
n2    127.0.0.2:2379  signal: 9 (SIGKILL)  -     -       -      port in use
";
        assert_eq!(render(&[up, down]), expected);
    }
}
