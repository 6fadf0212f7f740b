//! Lists the changes of objects, optionally with the fields that changed.

use super::backups::{Event, LogQuery, Moment};
use super::document::{self, FieldChange};
use super::name::PREFIX;
use super::object::Header;
use super::spool::{Span, Spool};
use super::{Backups, Filter, Keyring, Name};
use crate::Point;
use anyhow::{Context as _, Result};
use jiff::Timestamp;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// These change every few seconds, so they are listed only if they are named.
const NOISY_RESOURCES: [&str; 2] = ["events", "leases"];

pub struct Query {
    pub filter: Filter,
    pub since: Option<Point>,
    pub only_deletions: bool,
    pub with_diff: bool,
    pub shows_secrets: bool,
}

/// A change of one object, or a restore of the whole cluster. The fields are those of `--output json`.
#[derive(Default, Serialize)]
pub struct Change {
    pub(crate) time: Timestamp,
    pub(crate) revision: i64,
    /// `created`, `changed`, `deleted` or `restored`.
    pub(crate) event: &'static str,
    #[serde(flatten)]
    pub(crate) name: Option<Name>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) restored_revision: Option<i64>,
    /// Whether this change started a deletion.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) deleting: bool,
    #[serde(flatten)]
    pub(crate) diff: Option<Diff>,
}

#[derive(Default, Serialize)]
pub(crate) struct Diff {
    pub(crate) managers: Vec<String>,
    pub(crate) fields: Vec<FieldChange>,
    /// Why the fields are unknown.
    pub(crate) problem: Option<String>,
}

impl Change {
    /// Returns whether the diff shows that only the status or other bookkeeping has changed.
    pub fn is_bookkeeping(&self) -> bool {
        self.diff.as_ref().is_some_and(|diff| diff.problem.is_none() && diff.fields.iter().all(FieldChange::is_copy))
    }

    /// Formats a row of the table.
    pub fn describe(&self) -> String {
        let Change { time, revision, .. } = self;
        let event = if self.deleting { "deleting" } else { self.event };
        let object = match &self.name {
            Some(name) => name.to_string(),
            None => format!(
                "(the cluster started from the backup of revision {})",
                self.restored_revision.unwrap_or_default()
            ),
        };

        let details = match &self.diff {
            None => "\n".into(),
            Some(Diff { problem: Some(problem), .. }) => format!(" ({problem})\n"),
            Some(Diff { managers, fields, .. }) => {
                let shown = fields.iter().filter(|field| !field.is_copy());
                let managers =
                    if managers.is_empty() { "an unknown field manager".into() } else { managers.join(", ") };
                format!(" by {}\n{}", managers.escape_debug(), shown.map(ToString::to_string).collect::<String>())
            }
        };
        format!("{time:.0}  {revision:11}  {event:8}  {object}{details}")
    }
}

struct Reader<'a> {
    query: &'a Query,
    keyring: &'a Keyring,
    terminating: BTreeSet<Name>,
    /// The last stored values, for a diff.
    previous: BTreeMap<Name, Span>,
    spool: Spool,
    last_revision: i64,
}

/// Calls `each` with the selected changes and every restore of the cluster, oldest first.
pub async fn read(
    backups: &Backups,
    keyring: &Keyring,
    query: &Query,
    each: &mut dyn FnMut(Change) -> Result<()>,
) -> Result<()> {
    let mut reader = Reader {
        query,
        keyring,
        terminating: BTreeSet::new(),
        previous: BTreeMap::new(),
        spool: Spool::new()?,
        last_revision: 0,
    };

    let mut after = query.since.clone();
    if query.with_diff {
        let start = backups.start(after).await?;
        after = Some(Point::Revision(start));

        let mut remember = |moment, event: Event<'_>| reader.follow(moment, event).map(drop);
        // The oldest deltas can outlive their snapshot. The first diff then says that it is unknown.
        if backups.state(PREFIX, start, &mut remember).await.is_err() {
            reader.previous.clear();
        }
    }

    let log = LogQuery { after, with_values: !query.only_deletions, with_notes: true, ..LogQuery::default() };
    backups.log(log, &mut |moment, event| reader.follow(moment, event)?.map_or(Ok(()), &mut *each)).await?;
    Ok(())
}

impl Reader<'_> {
    fn selects(&self, name: &Name) -> bool {
        let is_noise = self.query.filter.patterns.is_empty() && NOISY_RESOURCES.contains(&name.resource.as_str());
        !is_noise && self.query.filter.matches_name(name)
    }

    fn follow(&mut self, Moment { revision, time }: Moment, event: Event<'_>) -> Result<Option<Change>> {
        let change = match event {
            Event::Restore(restored) => {
                if restored < self.last_revision {
                    self.previous.clear();
                    self.terminating.clear();
                }
                Change { event: "restored", restored_revision: Some(restored), ..Change::default() }
            }
            Event::Delete(name) if self.selects(&name) => {
                self.terminating.remove(&name);
                self.previous.remove(&name);
                Change { event: "deleted", name: Some(name), ..Change::default() }
            }
            Event::Put { name, is_new, stored } if !self.query.only_deletions && self.selects(&name) => {
                self.put(name, is_new, stored)?
            }
            _ => return Ok(None),
        };

        self.last_revision = revision;
        Ok(Some(Change { time, revision, ..change }))
    }

    fn put(&mut self, name: Name, is_new: bool, stored: &[u8]) -> Result<Change> {
        let mut change = Change { event: if is_new { "created" } else { "changed" }, ..Change::default() };

        let plain = self.keyring.decrypt(&name, stored).unwrap_or_default();
        if Header::read(&plain).is_some_and(|header| header.is_terminating) {
            change.deleting = self.terminating.insert(name.clone());
        } else {
            self.terminating.remove(&name);
        }

        if self.query.with_diff {
            if !is_new && !change.deleting {
                let unknown = |error: anyhow::Error| Diff { problem: Some(error.to_string()), ..Diff::default() };
                change.diff = Some(self.diff(&name, stored).unwrap_or_else(unknown));
            }
            self.previous.insert(name.clone(), self.spool.push(stored)?);
        }
        Ok(Change { name: Some(name), ..change })
    }

    fn diff(&self, name: &Name, stored: &[u8]) -> Result<Diff> {
        let previous = self.previous.get(name).context("the state before this change is unknown")?;
        let old = document::parse(&self.keyring.decrypt(name, &self.spool.get(*previous)?)?)?;
        let new = document::parse(&self.keyring.decrypt(name, stored)?)?;

        let managers = document::managers(&old, &new);
        let hides_values = name.resource == "secrets" && !self.query.shows_secrets;
        let fields =
            document::diff(&document::content_and_lifecycle(old), &document::content_and_lifecycle(new), hides_values);
        Ok(Diff { managers, fields, problem: None })
    }
}
