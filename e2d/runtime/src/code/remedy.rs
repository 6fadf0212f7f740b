//! Looks up what to do about a reason code (S21) in `codes.toml`, whose header documents the fields.

use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The rows by code. A unit test ensures that the embedded table parses.
static ROWS: LazyLock<BTreeMap<String, Row>> = LazyLock::new(|| parse().unwrap_or_default());

#[derive(Deserialize)]
struct Table {
    section: Vec<Section>,
}

#[derive(Deserialize)]
struct Section {
    rows: Vec<Row>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Row {
    code: String,
    pub(crate) remedy: Remedy,
    #[serde(rename = "meaning")]
    _meaning: IgnoredAny,
    step: String,
    #[serde(default, rename = "note")]
    _note: IgnoredAny,
    #[serde(default)]
    pub(crate) advice: bool,
    #[serde(default)]
    pub(crate) degrades: bool,
    pub(crate) next: Option<String>,
    pub(crate) command: Option<Command>,
}

/// How a condition ends.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Remedy {
    Automatic,
    Manual,
    Recover,
    RemoveMember,
    NotInStatus,
}

#[derive(Deserialize)]
pub(crate) struct Command {
    pub(crate) run: String,
    pub(crate) when: String,
}

impl Row {
    /// Returns the step in the style of a status line: "Stop it. Then retry." becomes "stop it; then retry".
    pub(crate) fn step(&self) -> String {
        let clause = |sentence: &str| {
            let (first, rest) = sentence.split_at_checked(1).unwrap_or(("", sentence));
            format!("{}{rest}", first.to_lowercase())
        };
        self.step.trim_end_matches('.').split(". ").map(clause).collect::<Vec<_>>().join("; ")
    }
}

/// Returns the row of a reason code, or `None` for an unknown code from a newer daemon.
pub(crate) fn of(reason: &str) -> Option<&'static Row> {
    ROWS.get(reason)
}

/// Returns whether a wait is a normal part of an operation: it ends by itself, and degrades nothing.
pub(crate) fn is_harmless(reason: &str) -> bool {
    of(reason).is_some_and(|row| matches!(row.remedy, Remedy::Automatic) && !row.degrades)
}

fn parse() -> Result<BTreeMap<String, Row>, toml::de::Error> {
    let table: Table = toml::from_str(include_str!("../codes.toml"))?;
    Ok(table.section.into_iter().flat_map(|section| section.rows).map(|row| (row.code.clone(), row)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_parses_and_printed_steps_have_no_links() {
        for (code, row) in parse().unwrap() {
            let is_printed = row.advice || !matches!(row.remedy, Remedy::Automatic | Remedy::NotInStatus);
            assert!(!is_printed || !row.step.contains("]("), "{code}");
            assert!(row.command.is_none() || matches!(row.remedy, Remedy::Manual), "{code}");
        }
    }

    #[test]
    fn step_is_printed_as_lowercase_clauses() {
        let step = of("EpochUnconfirmed").unwrap().step();
        assert_eq!(step, "restore access to the backup store; if the disk is an old image, stop e2d first");
    }
}
