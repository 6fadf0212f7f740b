//! Indexes the objects at one revision and their changes in the window after it.
//!
//! Memory holds only what links objects to each other, and only the versions that an undo can ask for: an object's
//! first and last, and the one at the start of each deletion.

pub(crate) mod causes;
#[cfg(test)]
pub(crate) mod fixture;
pub(crate) mod graph;

use super::backups::{Backups, Event, LogQuery, Moment};
use super::name::{Name, PREFIX};
use super::object::{Header, Object};
use super::spool::{Span, Spool};
use super::{Keyring, Window, document};
use crate::Point;
use anyhow::Result;
use serde_json::Value;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// A hash of a UID. That of an unreadable object is the hash of the empty string.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Uid(u64);

impl Uid {
    pub(crate) fn of(uid: &str) -> Self {
        let mut hasher = DefaultHasher::new();
        uid.hash(&mut hasher);
        Self(hasher.finish())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Live,
    /// It has a `deletionTimestamp`, or is the record of a Helm release that is being uninstalled.
    Terminating,
    Deleted,
}

#[derive(Clone, Debug)]
pub(crate) struct Version {
    pub(crate) revision: i64,
    pub(crate) state: State,
    pub(crate) uid: Uid,
    /// Its owners, and the service account of a token Secret.
    parents: Box<[Uid]>,
    pub(crate) span: Span,
}

impl Version {
    pub(crate) fn has_no_parent(&self) -> bool {
        self.parents.is_empty()
    }
}

pub(crate) struct Timeline<'a> {
    pub(crate) window: Window,
    /// When each deletion began, in order. For one that began before the window, when it ended.
    pub(crate) deletions: Vec<(Name, Moment)>,
    /// The changes of content that did not come from Kubernetes' own controllers.
    edits: BTreeMap<Name, Vec<Moment>>,
    /// The revision of the last restore of the whole cluster that discarded changes. It invalidates the timeline.
    pub(crate) rollback: Option<i64>,
    pub(crate) spool: Spool,
    versions: BTreeMap<Name, Vec<Version>>,
    /// The versions up to this revision may be needed to undo a deletion.
    pinned_until: i64,
    keyring: &'a Keyring,
}

impl<'a> Timeline<'a> {
    pub(crate) fn new(keyring: &'a Keyring, revision: i64) -> Result<Self> {
        Ok(Self {
            window: Window { after: revision, until: revision },
            deletions: Vec::new(),
            edits: BTreeMap::new(),
            rollback: None,
            spool: Spool::new()?,
            versions: BTreeMap::new(),
            pinned_until: revision,
            keyring,
        })
    }

    /// Reads the selected objects at the start of the window.
    pub(crate) async fn read_state(&mut self, backups: &Backups, selects: &dyn Fn(&Name) -> bool) -> Result<()> {
        let revision = self.window.after;
        let mut add = |moment: Moment, event: Event<'_>| {
            match event {
                // Events expire with their etcd lease, and are never restored.
                Event::Put { name, stored, .. } if name.resource != "events" && selects(&name) => {
                    let version = self.version(&name, moment.revision, stored)?;
                    self.versions.insert(name, vec![version]);
                }
                Event::Delete(name) => drop(self.versions.remove(&name)),
                _ => {}
            }
            Ok(())
        };
        backups.state(PREFIX, revision, &mut add).await
    }

    /// Extends the window to a revision, or to the latest backup.
    pub(crate) async fn read_changes(&mut self, backups: &Backups, until: Option<i64>) -> Result<()> {
        let after = Some(Point::Revision(self.window.after));
        let query = LogQuery { after, until, with_values: true, ..LogQuery::default() };
        let reached = backups.log(query, &mut |moment, event| self.record(moment, event)).await?;

        self.window.until = reached.min(until.unwrap_or(reached));
        Ok(())
    }

    fn record(&mut self, moment: Moment, event: Event<'_>) -> Result<()> {
        match event {
            // A resumed cluster continues where it stopped.
            Event::Restore(restored) if restored >= self.window.until => return Ok(()),
            Event::Restore(_) => self.rollback = Some(moment.revision),
            Event::Put { name, .. } | Event::Delete(name) if name.resource == "events" => {}
            Event::Put { name, is_new: false, .. } if name.resource == "leases" => {}
            Event::Put { name, stored, .. } => self.put(name, moment, stored)?,
            Event::Delete(name) => self.delete(name, moment),
        }

        self.window.until = moment.revision;
        Ok(())
    }

    fn put(&mut self, name: Name, moment: Moment, stored: &[u8]) -> Result<()> {
        let version = self.version(&name, moment.revision, stored)?;

        let previous = self.at(&name, moment.revision);
        if let Some(previous) = previous.filter(|previous| previous.state == State::Live && previous.uid == version.uid)
        {
            if version.state == State::Terminating {
                self.add_deletion(&name, moment);
            } else if causes::is_edit(self, &name, previous, &version) {
                self.edits.entry(name.clone()).or_default().push(moment);
            }
        }

        let versions = self.versions.entry(name).or_insert_with(|| Vec::with_capacity(1));
        let is_like_new = |other: &Version| other.uid == version.uid && other.state == version.state;
        if let [.., earlier, last] = &versions[..]
            && last.revision > self.pinned_until
            && is_like_new(earlier)
            && is_like_new(last)
        {
            versions.pop();
        }
        versions.push(version);
        Ok(())
    }

    fn delete(&mut self, name: Name, moment: Moment) {
        let versions = self.versions.get(&name).map(Vec::as_slice).unwrap_or_default();
        let was_terminating = versions.last().is_some_and(|last| last.state == State::Terminating);
        let began_in_window = was_terminating && versions.iter().any(|version| version.state == State::Live);
        if !began_in_window {
            self.add_deletion(&name, moment);
        }

        let tombstone = Version {
            revision: moment.revision,
            state: State::Deleted,
            uid: Uid::of(""),
            parents: Box::default(),
            span: Span::default(),
        };
        self.versions.entry(name).or_default().push(tombstone);
    }

    fn add_deletion(&mut self, name: &Name, moment: Moment) {
        self.deletions.push((name.clone(), moment));
        if !causes::is_transient(name) {
            self.pinned_until = moment.revision;
        }
    }

    fn version(&mut self, name: &Name, revision: i64, stored: &[u8]) -> Result<Version> {
        let plain = self.keyring.decrypt(name, stored).unwrap_or_default();
        let header = Header::read(&plain).unwrap_or_default();

        Ok(Version {
            revision,
            state: if header.is_terminating || header.is_uninstalling { State::Terminating } else { State::Live },
            uid: Uid::of(&header.uid),
            parents: header.owners.iter().chain(&header.service_account_uid).map(|uid| Uid::of(uid)).collect(),
            span: self.spool.push(stored)?,
        })
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &Name> {
        self.versions.keys()
    }

    /// Returns the objects that cannot be decrypted or decoded.
    pub(crate) fn unreadable(&self) -> impl Iterator<Item = &Name> {
        let unknown = Uid::of("");
        let is_unreadable = move |version: &Version| version.state == State::Live && version.uid == unknown;
        self.versions.iter().filter(move |(_, versions)| versions.iter().any(is_unreadable)).map(|(name, _)| name)
    }

    /// Returns the names of a resource in all namespaces.
    pub(crate) fn names_of<'b>(&'b self, resource: &'b str) -> impl Iterator<Item = &'b Name> {
        let following = self.versions.range(Name::global(resource, "")..).map(|(name, _)| name);
        following.take_while(move |name| name.resource == resource)
    }

    /// Returns the object that had a name at a revision.
    pub(crate) fn at(&self, name: &Name, revision: i64) -> Option<&Version> {
        let version = self.versions.get(name)?.iter().rfind(|version| version.revision <= revision)?;
        (version.state != State::Deleted).then_some(version)
    }

    /// Returns the versions in which the objects with a name were intact, oldest first.
    pub(crate) fn live_versions(&self, name: &Name) -> impl DoubleEndedIterator<Item = &Version> + use<'_> {
        self.versions.get(name).into_iter().flatten().filter(|version| version.state == State::Live)
    }

    /// Returns the objects that were edited, and when. Those that a program keeps rewriting are left out.
    pub(crate) fn edits(&self) -> impl Iterator<Item = (&Name, &Vec<Moment>)> {
        self.edits.iter().filter(|(_, moments)| moments.len() <= causes::MAX_EDITS)
    }

    /// Returns the objects that [`Self::edits`] leaves out.
    pub(crate) fn rewritten(&self) -> impl Iterator<Item = &Name> {
        self.edits.iter().filter(|(_, moments)| moments.len() > causes::MAX_EDITS).map(|(name, _)| name)
    }

    pub(crate) fn object(&self, name: &Name, version: &Version) -> Result<Object> {
        Ok(Object::decode(name, version.revision, &self.spool.get(version.span)?, self.keyring))
    }

    pub(crate) fn document(&self, name: &Name, version: &Version) -> Result<Value> {
        document::parse(&self.keyring.decrypt(name, &self.spool.get(version.span)?)?)
    }
}
