//! Indexes the objects at one revision and their changes in the window after it.
//!
//! Memory holds only what links objects to each other, and only the versions that an undo can ask for: an object's
//! first and last, the one at the start of each deletion, and those on both sides of each edit.

mod deferred;
#[cfg(test)]
pub(crate) mod fixture;
pub(crate) mod graph;
mod later;

use crate::backups::{Backups, Event, Log, LogQuery, Moment};
use crate::change::edits::{self, Author};
use crate::document::{self, quick};
use crate::name::{CLAIMS, Name, PREFIX, SYSTEM_NAMESPACE, VOLUMES};
use crate::object::{Header, Object};
use crate::spool::{Span, Spool};
use crate::{Keyring, Point, Window, change};
use anyhow::Result;
use deferred::Deferred;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// The namespace of the Leases that kubelets renew every ten seconds.
const NODE_LEASES: &str = "kube-node-lease";
/// The duration of those Leases.
const MAX_SILENCE: SignedDuration = SignedDuration::from_secs(40);
/// A change is normally backed up within this time, even if the clocks differ.
pub(crate) const MAX_BACKUP_DELAY: SignedDuration = SignedDuration::from_secs(30);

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
    pub(crate) parents: Box<[Uid]>,
    pub(crate) span: Span,
}

impl Version {
    fn new(revision: i64, span: Span, plain: &[u8]) -> Self {
        let header = Header::read(plain).unwrap_or_default();

        Self {
            revision,
            state: if header.is_terminating || header.is_uninstalling { State::Terminating } else { State::Live },
            uid: Uid::of(&header.uid),
            parents: header.owners.iter().chain(&header.service_account_uid).map(|uid| Uid::of(uid)).collect(),
            span,
        }
    }

    pub(crate) fn has_no_parent(&self) -> bool {
        self.parents.is_empty()
    }
}

/// A write to an intact object that may have changed its content.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Edit {
    pub(crate) moment: Moment,
    pub(crate) uid: Uid,
    /// The revision of the version that it replaced.
    pub(crate) previous_revision: i64,
    pub(crate) before: Span,
    pub(crate) after: Span,
}

impl Edit {
    fn new(moment: Moment, previous: &Version, version: &Version) -> Self {
        Self {
            moment,
            uid: version.uid,
            previous_revision: previous.revision,
            before: previous.span,
            after: version.span,
        }
    }
}

/// Changes that were backed up late, and so all have that time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stall {
    /// When the first of them was made.
    pub(crate) began: Timestamp,
    pub(crate) ended: Timestamp,
}

pub(crate) type Selects<'a> = &'a dyn Fn(&Name) -> bool;

pub(crate) struct Timeline<'a> {
    pub(crate) window: Window,
    /// When each object first appeared, in order. One that was deleted and restored in the window is not new.
    pub(crate) creations: Vec<(Name, Moment)>,
    pub(crate) edits: BTreeMap<Name, Vec<Edit>>,
    /// The value with which each object last gained an owner.
    pub(crate) adoptions: BTreeMap<Name, Span>,
    pub(crate) stalls: Vec<Stall>,
    /// When each deletion began, in order. For one that began before the window, when it ended.
    pub(crate) deletions: Vec<(Name, Moment)>,
    /// The followed objects that were deleted after the window, and have not been restored.
    pub(crate) later_deletions: BTreeMap<Name, Uid>,
    /// The revisions that deleted a Node whose kubelet had stopped reporting.
    pub(crate) deletions_of_silent_nodes: BTreeSet<i64>,
    /// The revision of the last restore of the whole cluster that discarded changes. It invalidates the timeline.
    pub(crate) rollback: Option<i64>,
    pub(crate) spool: Spool,
    versions: BTreeMap<Name, Vec<Version>>,
    deferred: Deferred,
    /// When each Node's Lease was last renewed in the window.
    heartbeats: BTreeMap<String, Timestamp>,
    /// The backup time of the last renewal of a Lease in `kube-system`.
    last_renewal: Option<Timestamp>,
    /// The versions up to this revision may be needed to undo a deletion.
    pinned_until: i64,
    keyring: &'a Keyring,
}

impl<'a> Timeline<'a> {
    pub(crate) fn new(keyring: &'a Keyring, revision: i64) -> Result<Self> {
        Ok(Self {
            window: Window { after: revision, until: revision },
            creations: Vec::new(),
            edits: BTreeMap::new(),
            adoptions: BTreeMap::new(),
            stalls: Vec::new(),
            deletions: Vec::new(),
            later_deletions: BTreeMap::new(),
            deletions_of_silent_nodes: BTreeSet::new(),
            rollback: None,
            spool: Spool::new()?,
            versions: BTreeMap::new(),
            deferred: Deferred::default(),
            heartbeats: BTreeMap::new(),
            last_renewal: None,
            pinned_until: revision,
            keyring,
        })
    }

    /// Reads the selected objects at the start of the window.
    pub(crate) async fn read_state(&mut self, backups: &Backups, selects: Selects<'_>) -> Result<()> {
        let revision = self.window.after;
        let mut add = |moment: Moment, event: Event<'_>| match &event {
            Event::Put { name, .. } if !selects(name) => Ok(()),
            _ => self.add_to_state(moment, event),
        };
        backups.state(PREFIX, revision, &mut add).await
    }

    fn add_to_state(&mut self, moment: Moment, event: Event<'_>) -> Result<()> {
        match event {
            // Events expire with their etcd lease, and are never restored.
            Event::Put { name, stored, .. } if name.resource != "events" => {
                let plain = self.keyring.decrypt(&name, stored).unwrap_or_default();
                let version = Version::new(moment.revision, self.spool.push(stored)?, &plain);
                self.versions.insert(name, vec![version]);
            }
            Event::Delete(name) => drop(self.versions.remove(&name)),
            _ => {}
        }
        Ok(())
    }

    /// Extends the window to a revision, or to the latest backup.
    pub(crate) async fn read_changes(
        &mut self,
        backups: &Backups,
        until: Option<i64>,
        selects: Selects<'_>,
    ) -> Result<()> {
        let log = self.start_log(backups, until)?;
        self.read_log(log, until, selects).await
    }

    fn start_log<'b>(&self, backups: &'b Backups, until: Option<i64>) -> Result<Log<'b>> {
        let after = Some(Point::Revision(self.window.after));
        backups.start_log(LogQuery { after, until, with_values: true, ..LogQuery::default() })
    }

    async fn read_log(&mut self, log: Log<'_>, until: Option<i64>, selects: Selects<'_>) -> Result<()> {
        let mut record = |moment, event: Event<'_>| match &event {
            Event::Put { name, .. } | Event::Delete(name) if !selects(name) => Ok(()),
            _ => self.record(moment, event),
        };
        let reached = log.read(&mut record).await?;

        self.window.until = reached.min(until.unwrap_or(reached));
        Ok(())
    }

    fn record(&mut self, moment: Moment, event: Event<'_>) -> Result<()> {
        match event {
            // A resumed cluster continues where it stopped.
            Event::Restore(restored) if restored >= self.window.until => return Ok(()),
            Event::Restore(_) => self.rollback = Some(moment.revision),
            Event::Put { name, .. } | Event::Delete(name) if name.resource == "events" => {}
            Event::Put { name, is_new: false, stored } if name.resource == "leases" => self.renew(name, moment, stored),
            Event::Put { name, stored, .. } => self.put(name, moment, stored)?,
            Event::Delete(name) => self.delete(name, moment)?,
        }

        self.window.until = moment.revision;
        Ok(())
    }

    fn renew(&mut self, lease: Name, moment: Moment, stored: &[u8]) {
        match lease.namespace.as_deref() {
            Some(NODE_LEASES) => drop(self.heartbeats.insert(lease.name, moment.time)),
            Some(SYSTEM_NAMESPACE) => {
                self.stalls.extend(self.stall(&lease, moment, stored));
                self.last_renewal = Some(moment.time);
            }
            _ => {}
        }
    }

    /// The control plane renews its Leases every few seconds, and each renewal has the time at which it was made.
    fn stall(&self, lease: &Name, moment: Moment, stored: &[u8]) -> Option<Stall> {
        let is_long_before = |time: Timestamp| moment.time.duration_since(time) > MAX_BACKUP_DELAY;
        if !self.last_renewal.is_none_or(is_long_before) {
            return None;
        }

        let renewal = document::parse(&self.keyring.decrypt(lease, stored).ok()?).ok()?;
        let began = renewal["spec"]["renewTime"].as_str()?.parse().ok()?;
        is_long_before(began).then_some(Stall { began, ended: moment.time })
    }

    fn put(&mut self, name: Name, moment: Moment, stored: &[u8]) -> Result<()> {
        self.index_if_deferred(&name)?;

        let plain = self.keyring.decrypt(&name, stored).unwrap_or_default();
        let version = Version::new(moment.revision, self.spool.push(stored)?, &plain);

        let previous = self.at(&name, moment.revision).filter(|previous| previous.state == State::Live).cloned();
        let gains_owner = previous.as_ref().is_some_and(|previous| {
            previous.uid == version.uid && version.parents.iter().any(|parent| !previous.parents.contains(parent))
        });
        if gains_owner {
            self.adoptions.insert(name.clone(), version.span);
        }

        match previous {
            // An undo replaces an object with one write.
            Some(previous) if previous.uid != version.uid => self.add_deletion(&name, moment),
            Some(_) if version.state == State::Terminating => self.add_deletion(&name, moment),
            Some(previous) if !quick::have_same_content(&self.plain(&name, previous.span)?, &plain) => {
                self.edits.entry(name.clone()).or_default().push(Edit::new(moment, &previous, &version));
            }
            _ => {}
        }

        let is_new = version.state == State::Live && !self.live_versions(&name).any(|one| one.uid == version.uid);
        if is_new {
            self.creations.push((name.clone(), moment));
        }

        self.push_version(name, version);
        Ok(())
    }

    fn push_version(&mut self, name: Name, version: Version) {
        // The revert of a scale-down needs claims and volumes as they were before it.
        let keeps_all = matches!(name.resource.as_str(), CLAIMS | VOLUMES);

        let versions = self.versions.entry(name).or_insert_with(|| Vec::with_capacity(1));
        let is_like_new = |other: &Version| other.uid == version.uid && other.state == version.state;
        if let [.., earlier, last] = &versions[..]
            && last.revision > self.pinned_until
            && is_like_new(earlier)
            && is_like_new(last)
            && !keeps_all
        {
            versions.pop();
        }
        versions.push(version);
    }

    fn delete(&mut self, name: Name, moment: Moment) -> Result<()> {
        self.index_if_deferred(&name)?;

        let versions = self.versions.get(&name).map_or_default(Vec::as_slice);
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
        Ok(())
    }

    fn add_deletion(&mut self, name: &Name, moment: Moment) {
        self.deletions.push((name.clone(), moment));
        if !change::is_transient(name) {
            self.pinned_until = moment.revision;
        }

        let is_silent = |heartbeat| moment.time.duration_since(heartbeat) > MAX_SILENCE;
        if name.resource == "nodes" && self.last_heartbeat(&name.name, moment).is_some_and(is_silent) {
            self.deletions_of_silent_nodes.insert(moment.revision);
        }
    }

    fn last_heartbeat(&self, node: &str, moment: Moment) -> Option<Timestamp> {
        let lease = Name { namespace: Some(NODE_LEASES.into()), ..Name::global("leases", node) };
        let stored = self.document(&lease, self.at(&lease, moment.revision)?.span).ok()?;

        let before_window = stored["spec"]["renewTime"].as_str()?.parse().ok();
        before_window.max(self.heartbeats.get(node).copied())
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

    /// Like [`Self::at`], but not if the object was being deleted.
    pub(crate) fn intact_at(&self, name: &Name, revision: i64) -> Option<&Version> {
        self.at(name, revision).filter(|version| version.state == State::Live)
    }

    /// Returns the versions in which the objects with a name were intact, oldest first.
    pub(crate) fn live_versions(&self, name: &Name) -> impl DoubleEndedIterator<Item = &Version> + use<'_> {
        self.versions.get(name).into_iter().flatten().filter(|version| version.state == State::Live)
    }

    pub(crate) fn object(&self, name: &Name, version: &Version) -> Result<Object> {
        self.decode(name, version.revision, version.span)
    }

    pub(crate) fn object_before(&self, name: &Name, edit: &Edit) -> Result<Object> {
        self.decode(name, edit.previous_revision, edit.before)
    }

    pub(crate) fn object_after(&self, name: &Name, edit: &Edit) -> Result<Object> {
        self.decode(name, edit.moment.revision, edit.after)
    }

    fn decode(&self, name: &Name, revision: i64, span: Span) -> Result<Object> {
        Ok(Object::decode(name, revision, &self.spool.get(span)?, self.keyring))
    }

    pub(crate) fn document(&self, name: &Name, span: Span) -> Result<Value> {
        document::parse(&self.plain(name, span)?)
    }

    /// Returns `None` if the edit did not change the content after all.
    pub(crate) fn author(&self, name: &Name, edit: &Edit) -> Result<Option<Author>> {
        Ok(edits::author(name, &self.plain(name, edit.before)?, &self.plain(name, edit.after)?))
    }

    /// Returns whether the edit lost anything that a person had written, other than one of these programs.
    pub(crate) fn is_damage(&self, name: &Name, edit: &Edit, programs: &[&str]) -> Result<bool> {
        let (old, new) = (self.plain(name, edit.before)?, self.plain(name, edit.after)?);
        Ok(change::damage::is_done_by(name, &old, &new, programs))
    }

    /// Returns a decrypted value, which is empty if it cannot be decrypted.
    fn plain(&self, name: &Name, span: Span) -> Result<Vec<u8>> {
        let stored = self.spool.get(span)?;
        Ok(self.keyring.decrypt(name, &stored).unwrap_or_default().into_owned())
    }
}
