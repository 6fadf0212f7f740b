//! Table and JSON output on stdout, and notes on stderr.

use super::code::Code;
use super::exit::Failure;
use clap::ValueEnum;
use std::fmt::Write as _;
use std::io::{self, ErrorKind, Write as _};
use std::sync::OnceLock;

#[doc(hidden)]
pub use crate::compat::output::*;

const MAX_COLUMNS: usize = 120;

static BEFORE_WRITE: OnceLock<fn()> = OnceLock::new();

/// The output format.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable text
    #[default]
    Table,
    /// Machine-readable JSON
    Json,
}

/// Registers a function that runs before each write to stdout, note and log line, for example to erase a progress bar.
/// Later calls have no effect.
pub fn before_write(hook: fn()) {
    let _ = BEFORE_WRITE.set(hook);
}

fn run_hook() {
    if let Some(hook) = BEFORE_WRITE.get() {
        hook();
    }
}

/// Returns stderr, ready for a line.
pub(crate) fn stderr() -> io::Stderr {
    run_hook();
    io::stderr()
}

/// Writes to stdout. A closed pipe, as when piping to `head`, is not an error.
pub fn print(text: &str) -> Result<(), Failure> {
    try_print(text).map(drop)
}

/// Writes to stdout. Returns `false` if the reader has closed the pipe.
pub fn try_print(text: &str) -> Result<bool, Failure> {
    print_bytes(text.as_bytes())
}

/// Like [`try_print`], for data that need not be text.
pub fn print_bytes(bytes: &[u8]) -> Result<bool, Failure> {
    run_hook();
    let mut stdout = io::stdout().lock();
    match stdout.write_all(bytes).and_then(|()| stdout.flush()) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(false),
        Err(error) => Err(Failure::failed(OutputError(error)).reason(Code::OutputFailed)),
    }
}

/// Writes an informational note to stderr, ignoring write errors.
pub fn note(text: &str) {
    let _ = writeln!(stderr().lock(), "note: {text}");
}

/// Writing to stdout failed. Any changes that the command made remain in effect.
#[derive(Debug, thiserror::Error)]
#[error("failed to write to standard output")]
pub struct OutputError(#[source] io::Error);

/// Formats a value as pretty-printed JSON with a trailing newline.
pub fn json(value: &impl serde::Serialize) -> Result<String, Failure> {
    serde_json::to_string_pretty(value)
        .map(|text| text + "\n")
        .map_err(|error| Failure::failed(error).reason(Code::OutputFailed))
}

/// A text table in which each column is as wide as its widest cell.
#[derive(Debug, Clone)]
pub struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    /// Creates a table with these headings, which are uppercase by convention.
    #[must_use]
    pub fn new(headings: &[&str]) -> Self {
        Self { rows: vec![headings.iter().map(|heading| (*heading).to_owned()).collect()] }
    }

    /// Adds a row. Escapes control characters, which could move the cursor, and shows an empty cell as a dash.
    pub fn row(&mut self, cells: impl IntoIterator<Item = String>) {
        let cell = |cell: String| match cell {
            cell if cell.is_empty() => "-".to_owned(),
            cell if cell.chars().any(char::is_control) => cell.escape_debug().to_string(),
            cell => cell,
        };
        self.rows.push(cells.into_iter().map(cell).collect());
    }

    /// Renders the table. Every line ends with a newline and has no trailing spaces.
    #[must_use]
    pub fn text(&self) -> String {
        let columns = self.rows.iter().map(Vec::len).max().unwrap_or(0);
        let width =
            |column: usize| self.rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count()).max();
        let widths: Vec<usize> = (0..columns).map(|column| width(column).unwrap_or(0)).collect();
        let mut text = String::new();
        for row in &self.rows {
            let mut line = String::new();
            for (cell, width) in row.iter().zip(&widths) {
                let _ = write!(line, "{cell:width$}  ");
            }
            text.push_str(line.trim_end());
            text.push('\n');
        }
        text
    }

    /// Like [`Self::text`], but continues a row wider than 120 columns on indented lines. Words are never split.
    #[must_use]
    pub fn wrapped(&self) -> String {
        let mut text = String::new();
        for row in self.text().lines() {
            let mut line = String::new();
            for word in row.split_inclusive(' ') {
                let length = word.trim_end().chars().count();
                if length > 0 && !line.is_empty() && line.chars().count() + length > MAX_COLUMNS {
                    let _ = writeln!(text, "{}", line.trim_end());
                    line = " ".repeat(4);
                }
                line.push_str(word);
            }
            let _ = writeln!(text, "{line}");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_rows_wider_than_120_columns_wrap() {
        let (fits, long) = ("\u{e9}".repeat(116), "x".repeat(130));
        let mut table = Table::new(&["ID", "STATE"]);
        table.row(["1".into(), fits.clone()]);
        assert_eq!(table.wrapped(), table.text());
        table.row(["2".into(), format!("{fits} a b {long}")]);
        assert_eq!(table.wrapped(), format!("ID  STATE\n1   {fits}\n2   {fits}\n    a b\n    {long}\n"));
    }

    #[test]
    fn columns_are_as_wide_as_their_widest_cell() {
        let mut table = Table::new(&["MEMBER", "NAME", "STATE"]);
        table.row(["8e9e05c52164694d".into(), "\u{e9}tcd".into(), String::new()]);
        table.row(["1".into(), "a\u{1b}[2J".into(), "voter".into()]);
        assert_eq!(
            table.text(),
            "MEMBER            NAME        STATE\n\
             8e9e05c52164694d  \u{e9}tcd        -\n\
             1                 a\\u{1b}[2J  voter\n"
        );
    }
}
