//! The decision log: one JSON line per action, wait or operator request, rotated by size.

use camino::{Utf8Path, Utf8PathBuf};
use serde::{Deserialize, Serialize};
use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;

/// The size at which the log is rotated. One previous file is kept.
const MAX_BYTES: u64 = 1024 * 1024;

/// One line of the decision log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// The wall-clock time, for display only.
    pub(crate) at: jiff::Timestamp,
    /// The name of the decision.
    pub(crate) decision: String,
    /// The action, or what is being waited for.
    pub(crate) act: String,
    /// `done`, `waits`, or a description of the result.
    pub(crate) outcome: String,
    /// The reason codes of a wait, refusal or failure. Strings, because a newer e2d may have written them.
    #[serde(default)]
    pub(crate) reasons: Vec<String>,
}

/// A handle to the log file.
#[derive(Debug, Clone)]
pub(crate) struct Journal {
    path: Utf8PathBuf,
}

impl Journal {
    /// Locates the log in the state directory.
    pub(crate) fn new(state_dir: &Utf8Path) -> Self {
        Self { path: state_dir.join("decisions.log") }
    }

    /// Appends an entry.
    pub(crate) fn append(&self, entry: &Entry) -> io::Result<()> {
        if std::fs::metadata(&self.path).is_ok_and(|meta| meta.len() > MAX_BYTES) {
            std::fs::rename(&self.path, self.path.with_extension("log.1"))?;
        }
        let mut line = serde_json::to_vec(entry)?;
        line.push(b'\n');
        OpenOptions::new().create(true).append(true).mode(0o600).open(&self.path)?.write_all(&line)
    }

    /// Returns the newest `last` entries that contain `about`, oldest first. Skips malformed lines, which a crash can
    /// leave. A missing log is empty.
    pub(crate) fn read(&self, about: Option<&str>, last: usize) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        for path in [self.path.with_extension("log.1"), self.path.clone()] {
            let text = match std::fs::read(&path) {
                Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            };
            let wanted = text.lines().filter(|line| about.is_none_or(|about| line.contains(about)));
            entries.extend(wanted.filter_map(|line| serde_json::from_str::<Entry>(line).ok()));
        }
        entries.drain(..entries.len().saturating_sub(last));
        Ok(entries)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_with_and_without_reasons_are_read() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::new(Utf8Path::from_path(dir.path()).unwrap());
        let old = r#"{"at":"2025-01-01T00:00:00Z","decision":"birth","act":"x","outcome":"waits"}"#;
        std::fs::write(&journal.path, format!("{old}\n")).unwrap();
        let old = journal.read(None, 9).unwrap().remove(0);
        assert_eq!(old.reasons.len(), 0);
        let new = Entry { reasons: vec!["FromTheFuture".into()], ..old };
        journal.append(&new).unwrap();
        assert_eq!(journal.read(Some("FromTheFuture"), 9).unwrap(), [new]);
    }

    #[test]
    fn rotation_bounds_the_log_and_keeps_the_newest_entries() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::new(Utf8Path::from_path(dir.path()).unwrap());
        let entry = |n: usize| Entry {
            at: jiff::Timestamp::UNIX_EPOCH,
            decision: "birth".into(),
            act: format!("act {n} {}", "x".repeat(10_000)),
            outcome: "done".into(),
            reasons: vec![],
        };
        (0..400).for_each(|n| journal.append(&entry(n)).unwrap());
        let size = |name: &str| std::fs::metadata(dir.path().join(name)).unwrap().len();
        assert!(size("decisions.log") + size("decisions.log.1") < 3 * MAX_BYTES);
        assert_eq!(journal.read(Some("act 398 "), 9).unwrap().len(), 1);
        let read = journal.read(None, 2).unwrap();
        assert_eq!(read.iter().map(|entry| &entry.act[..7]).collect::<Vec<_>>(), ["act 398", "act 399"]);
        let newest = std::fs::read_to_string(dir.path().join("decisions.log")).unwrap();
        assert!(newest.lines().last().unwrap().contains("act 399"));
    }
}
