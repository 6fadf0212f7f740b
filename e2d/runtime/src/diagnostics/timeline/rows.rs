//! Turns one node's log into rows: one per wait, however often it was logged, and one per run of equal entries. Pure.

use crate::node::journal::{Entry, Note, Topic};
use crate::status::names::is_id;
use crate::status::text::duration;
use e2d_core::plan::TRACKS;
use jiff::{SignedDuration, Timestamp};
use serde::Serialize;

/// A wait that resumes within this time is the same wait. Even saving a state file interrupts one.
const MAX_INTERRUPTION: SignedDuration = SignedDuration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    Done,
    Refused,
    Failed,
    /// Neither a success nor a failure, such as a lost race for the lineage object.
    Noted,
    /// The node is still waiting.
    Ongoing,
    /// The wait is over, and so is its cause.
    Cleared,
    /// The wait is over, but its cause may persist.
    Ended,
    /// A wait whose end is not logged, on a node that did not report its status.
    Waited,
}

impl State {
    fn of(entry: &Entry) -> Self {
        let starts_with = |prefixes: [&str; 2]| prefixes.iter().any(|prefix| entry.outcome.starts_with(prefix));
        if entry.is_wait() {
            Self::Waited
        } else if starts_with(["done", "passed"]) {
            Self::Done
        } else if starts_with(["refused", "temporarily refused"]) {
            Self::Refused
        } else if entry.reasons.is_empty() {
            Self::Noted
        } else {
            Self::Failed
        }
    }
}

/// An action or a wait.
#[derive(Debug)]
pub struct Row {
    /// The node's display name.
    pub name: String,
    /// The newest of the row's entries.
    pub entry: Entry,
    pub(super) topic: Option<Topic>,
    pub(crate) state: State,
    pub is_routine: bool,
    /// The time of the row's first entry.
    pub(super) since: Timestamp,
    /// The end of a wait, if known; the current time if it is ongoing.
    until: Option<Timestamp>,
    /// Whether the wait may have begun before the oldest entry that was read.
    is_partial: bool,
    count: usize,
}

impl Row {
    /// Returns when the wait began, or when the action last finished.
    pub fn time(&self) -> Timestamp {
        if self.until.is_some() { self.since } else { self.entry.at }
    }

    pub(super) fn seconds(&self) -> Option<u64> {
        // Clock skew can make the duration negative.
        Some(u64::try_from(self.until?.duration_since(self.since).as_secs()).unwrap_or(0))
    }

    /// Describes the state, with the duration of a wait: "cleared after 12 s".
    pub fn result(&self) -> String {
        let state = format!("{:?}", self.state).to_lowercase();
        let preposition = if self.state == State::Ongoing { "for" } else { "after" };
        match self.seconds() {
            None => state,
            Some(seconds) if self.is_partial => format!("{state} {preposition} at least {}", duration(seconds)),
            Some(0) => format!("{state} {preposition} <1 s"),
            Some(seconds) => format!("{state} {preposition} {}", duration(seconds)),
        }
    }

    pub fn repeats(&self) -> Option<String> {
        (self.count > 1).then(|| format!("{} times since {}", self.count, self.since.strftime("%F %T")))
    }

    fn is_resumed_by(&self, entry: &Entry) -> bool {
        let just_ended = self.until.is_some_and(|until| entry.at.duration_since(until).abs() <= MAX_INTERRUPTION);
        just_ended && entry.is_wait() && self.has_cause_of(entry) && ids(&self.entry.act).eq(ids(&entry.act))
    }

    fn is_repeated_by(&self, entry: &Entry) -> bool {
        self.has_cause_of(entry) && self.entry.act == entry.act && self.entry.outcome == entry.outcome
    }

    fn has_cause_of(&self, entry: &Entry) -> bool {
        self.entry.decision == entry.decision && self.entry.reasons == entry.reasons
    }
}

/// Lists the members and nodes that a message is about.
fn ids(message: &str) -> impl Iterator<Item = &str> {
    message.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| is_id(word))
}

/// Condenses the decision log of the node `name` into timeline rows, oldest first: one per wait, and one per run of
/// equal entries. `is_partial` means that the node may have older entries than those in `log`.
pub(super) fn build(name: &str, log: Vec<Entry>, is_partial: bool) -> Vec<Row> {
    let mut rows: Vec<Row> = Vec::new();
    let mut log = log.into_iter().peekable();
    while let Some(entry) = log.next() {
        // A note gets no row, but may mark the end of earlier waits.
        if entry.is_note() {
            end_waits(&mut rows, &entry);
            continue;
        }

        let topic = match log.peek().and_then(Entry::note) {
            Some(Note::Topic(topic)) => Some(topic),
            _ => Topic::of_released(&entry),
        };

        // A wait that restarts right after it ended is the same wait, so reopen its row.
        if let Some(row) = rows.iter_mut().rfind(|row| row.is_resumed_by(&entry)) {
            row.entry = entry;
            row.topic = topic;
            row.state = State::Waited;
            row.until = None;
            continue;
        }

        // Count a repeat of the previous row in that row. For a failure, look past the waits between its retries.
        let state = State::of(&entry);
        let previous = rows.iter_mut().rfind(|row| state != State::Failed || !row.entry.is_wait());
        if let Some(row) = previous.filter(|row| row.state == state && row.is_repeated_by(&entry)) {
            row.entry = entry;
            row.count += 1;
            continue;
        }

        // The planner has at most one wait per track, so only that many rows can have begun before the oldest entry.
        let is_partial = is_partial && rows.len() < TRACKS.len();
        let since = entry.at;
        rows.push(Row {
            name: name.to_owned(),
            entry,
            topic,
            state,
            is_routine: false,
            since,
            until: None,
            is_partial,
            count: 1,
        });
    }
    rows
}

fn end_waits(rows: &mut [Row], note: &Entry) {
    let (state, until) = match note.note() {
        Some(Note::WaitsEnded { cleared: true }) => (State::Cleared, Some(note.at)),
        Some(Note::WaitsEnded { cleared: false }) => (State::Ended, Some(note.at)),
        Some(Note::Started) => (State::Ended, None),
        Some(Note::Member { .. } | Note::Topic(_)) | None => return,
    };

    for row in rows.iter_mut().filter(|row| row.state == State::Waited) {
        row.state = state;
        row.until = until;
    }
}

/// Decides the state of the waits whose end is not logged, from the reason codes of the node's `current` waits.
///
/// The log alone cannot prove that a wait is ongoing: the daemon may be down or older, or its disk full.
pub(super) fn resolve_open_waits(rows: &mut [Row], mut current: Vec<String>, now: Timestamp) {
    for row in rows.iter_mut().rev().filter(|row| row.state == State::Waited) {
        let Some(position) = current.iter().position(|code| row.entry.reasons.contains(code)) else {
            row.state = State::Ended;
            continue;
        };

        current.swap_remove(position);
        row.state = State::Ongoing;
        // Without notes between them, repeats may be separate waits.
        if row.count == 1 {
            row.until = Some(now);
        }
    }
}
