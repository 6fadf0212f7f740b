//! The decision log: one JSON line per action, wait or operator request, rotated by size.
//!
//! Notes between the entries let `e2d why` and the status page show durations and names. Other readers, including
//! older versions, skip them.

mod topic;

pub(crate) use topic::Topic;

use crate::proto::conventions::DecisionsQuery;
use camino::{Utf8Path, Utf8PathBuf};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;

/// The size at which the log is rotated. One previous file is kept.
const MAX_BYTES: u64 = 1024 * 1024;
/// The decision name of an entry that carries a note.
const NOTE: &str = "note";

/// One line of the decision log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The wall-clock time, for display only.
    pub(crate) at: jiff::Timestamp,
    /// The name of the decision.
    pub decision: String,
    /// The action, or what is being waited for.
    pub act: String,
    /// `done`, `waits`, or a description of the result.
    pub outcome: String,
    /// The reason codes of a wait, refusal or failure. Strings, because a newer e2d may have written them.
    #[serde(default)]
    pub reasons: Vec<String>,
}

impl Entry {
    pub fn is_wait(&self) -> bool {
        self.outcome == "waits"
    }

    pub(crate) fn is_note(&self) -> bool {
        self.decision == NOTE
    }

    /// Returns the note that this entry carries, unless it is of a kind that only a newer e2d knows.
    pub(crate) fn note(&self) -> Option<Note> {
        if self.is_note() { serde_json::from_str(&self.act).ok() } else { None }
    }
}

/// Context for the entries around it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Note {
    /// The daemon started, so earlier waits ended at an unknown time.
    Started,
    /// The plan changed. The waits that continue are logged again. Unless `cleared`, the causes of the others may
    /// persist.
    WaitsEnded { cleared: bool },
    /// A member's name, which etcd forgets when the member is removed.
    Member { id: String, name: String },
    /// The topic of the preceding entry.
    Topic(Topic),
}

impl Note {
    /// Wraps the note in an entry, which the admin API can carry.
    pub(crate) fn to_entry(&self, at: jiff::Timestamp) -> Entry {
        let act = serde_json::json!(self).to_string();
        Entry { at, decision: NOTE.to_owned(), act, outcome: String::new(), reasons: Vec::new() }
    }
}

#[derive(Serialize, Deserialize)]
struct NoteLine {
    at: jiff::Timestamp,
    note: Note,
}

/// Older releases ignore the topic.
#[derive(Serialize, Deserialize)]
struct EntryLine<E> {
    #[serde(flatten)]
    entry: E,
    /// Not a [`Topic`], so that one of a newer release does not hide the entry.
    #[serde(default, skip_serializing_if = "serde_json::Value::is_null")]
    topic: serde_json::Value,
}

/// A handle to the log file.
#[derive(Debug, Clone)]
pub struct Journal {
    path: Utf8PathBuf,
}

impl Journal {
    /// Locates the log in the state directory.
    pub fn new(state_dir: &Utf8Path) -> Self {
        Self { path: state_dir.join("decisions.log") }
    }

    /// Appends an entry.
    pub(crate) fn append(&self, entry: &Entry, topic: Option<Topic>) -> io::Result<()> {
        self.append_line(&EntryLine { entry, topic: serde_json::json!(topic) })
    }

    pub(crate) fn append_note(&self, note: Note) -> io::Result<()> {
        self.append_line(&NoteLine { at: jiff::Timestamp::now(), note })
    }

    fn append_line(&self, value: &impl Serialize) -> io::Result<()> {
        if std::fs::metadata(&self.path).is_ok_and(|meta| meta.len() > MAX_BYTES) {
            std::fs::rename(&self.path, self.path.with_extension("log.1"))?;
        }

        let mut line = serde_json::to_vec(value)?;
        line.push(b'\n');
        OpenOptions::new().create(true).append(true).mode(0o600).open(&self.path)?.write_all(&line)
    }

    /// Returns the selected entries, oldest first. Skips malformed lines, which a crash can leave. A missing log is empty.
    pub fn read(&self, query: &DecisionsQuery) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        for path in [self.path.with_extension("log.1"), self.path.clone()] {
            let text = match std::fs::read(&path) {
                Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            };
            for line in text.lines() {
                if line.contains(&query.containing)
                    && let Ok(EntryLine::<Entry> { entry, topic }) = serde_json::from_str(line)
                {
                    let topic = serde_json::from_value(topic).ok().filter(|_| query.with_notes);
                    let note = topic.map(|topic| Note::Topic(topic).to_entry(entry.at));
                    entries.push(entry);
                    entries.extend(note);
                } else if query.with_notes
                    && let Ok(NoteLine { at, note }) = serde_json::from_str(line)
                {
                    entries.push(note.to_entry(at));
                }
            }
        }

        keep_newest(&mut entries, query.last as usize);
        Ok(entries)
    }
}

/// Keeps the `last` entries, their topics, the notes that end their waits, and each member's name.
fn keep_newest(entries: &mut Vec<Entry>, last: usize) {
    let mut excess = entries.iter().filter(|entry| !entry.is_note()).count().saturating_sub(last);
    let mut named = BTreeSet::new();
    let mut is_waiting = false;
    let mut has_kept_entry = false;

    entries.retain(|entry| match entry.note() {
        Some(Note::Member { id, .. }) => named.insert(id),
        Some(Note::Started | Note::WaitsEnded { .. }) => std::mem::take(&mut is_waiting),
        Some(Note::Topic(_)) => has_kept_entry,
        None if excess > 0 => {
            excess -= 1;
            false
        }
        None => {
            has_kept_entry = true;
            is_waiting |= entry.is_wait();
            true
        }
    });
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
        let old = journal.read(&DecisionsQuery::new(None, 9)).unwrap().remove(0);
        assert_eq!(old.reasons.len(), 0);
        let new = Entry { reasons: vec!["FromTheFuture".into()], ..old };
        journal.append(&new, None).unwrap();
        assert_eq!(journal.read(&DecisionsQuery::new(Some("FromTheFuture"), 9)).unwrap(), [new]);
    }

    #[test]
    fn notes_are_read_only_on_request_and_do_not_count_as_entries() {
        let dir = tempfile::tempdir().unwrap();
        let journal = Journal::new(Utf8Path::from_path(dir.path()).unwrap());
        let member = Note::Member { id: "a".into(), name: "etcd-1".into() };
        let ended = Note::WaitsEnded { cleared: true };
        let wait = |act: &str| Entry {
            at: jiff::Timestamp::UNIX_EPOCH,
            decision: "evict".into(),
            act: act.into(),
            outcome: "waits".into(),
            reasons: vec![],
        };
        for act in ["first", "second"] {
            journal.append_note(member.clone()).unwrap();
            journal.append(&wait(act), Some(Topic::UnmeasuredPeer)).unwrap();
            journal.append_note(ended.clone()).unwrap();
        }

        assert_eq!(journal.read(&DecisionsQuery::new(None, 9)).unwrap(), [wait("first"), wait("second")]);
        for (about, last, expected) in [("", 1, "second"), ("first", 9, "first")] {
            let read =
                journal.read(&DecisionsQuery { with_notes: true, ..DecisionsQuery::new(Some(about), last) }).unwrap();
            let notes: Vec<_> = read.iter().map(Entry::note).collect();
            assert_eq!(
                notes,
                [Some(member.clone()), None, Some(Note::Topic(Topic::UnmeasuredPeer)), Some(ended.clone())]
            );
            assert_eq!(read[1], wait(expected));
        }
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
        (0..400).for_each(|n| journal.append(&entry(n), None).unwrap());
        let size = |name: &str| std::fs::metadata(dir.path().join(name)).unwrap().len();
        assert!(size("decisions.log") + size("decisions.log.1") < 3 * MAX_BYTES);
        assert_eq!(journal.read(&DecisionsQuery::new(Some("act 398 "), 9)).unwrap().len(), 1);
        let read = journal.read(&DecisionsQuery::new(None, 2)).unwrap();
        assert_eq!(read.iter().map(|entry| &entry.act[..7]).collect::<Vec<_>>(), ["act 398", "act 399"]);
        let newest = std::fs::read_to_string(dir.path().join("decisions.log")).unwrap();
        assert!(newest.lines().last().unwrap().contains("act 399"));
    }
}
