//! Indexes an object of the initial state only once it changes. Most objects of a cluster do not change in a day.

use super::Timeline;
use crate::backups::{Backups, Event, Moment};
use crate::name::{Name, PREFIX};
use crate::spool::Span;
use anyhow::Result;
use std::collections::HashMap;
use std::hash::BuildHasher as _;

/// The objects that are in the spool but not in the index, by a hash of their name.
#[derive(Default)]
pub(super) struct Deferred(HashMap<u64, Stored>);

struct Stored {
    revision: i64,
    span: Span,
}

impl Deferred {
    fn insert(&mut self, name: &Name, stored: Stored) {
        self.0.insert(self.0.hasher().hash_one(name), stored);
    }

    fn remove(&mut self, name: &Name) -> Option<Stored> {
        self.0.remove(&self.0.hasher().hash_one(name))
    }
}

impl Timeline<'_> {
    /// Reads all changes up to the latest backup, in order to classify them. The timeline lacks the unchanged objects.
    pub(crate) async fn read_changed_objects(&mut self, backups: &Backups) -> Result<()> {
        let log = self.start_log(backups, None)?;
        self.read_state_on_demand(backups).await?;
        self.read_log(log, None, &|_| true).await
    }

    async fn read_state_on_demand(&mut self, backups: &Backups) -> Result<()> {
        let revision = self.window.after;
        let mut add = |moment: Moment, event: Event<'_>| match event {
            Event::Put { name, stored, .. } if can_be_deferred(&name) => {
                let span = self.spool.push(stored)?;
                self.deferred.insert(&name, Stored { revision: moment.revision, span });
                Ok(())
            }
            Event::Delete(name) if can_be_deferred(&name) => {
                self.deferred.remove(&name);
                Ok(())
            }
            other => self.add_to_state(moment, other),
        };
        backups.state(PREFIX, revision, &mut add).await
    }

    /// Call it before an object changes.
    pub(super) fn index_if_deferred(&mut self, name: &Name) -> Result<()> {
        let Some(Stored { revision, span }) = self.deferred.remove(name) else { return Ok(()) };

        let version = super::Version::new(revision, span, &self.plain(name, span)?);
        self.versions.insert(name.clone(), vec![version]);
        Ok(())
    }
}

/// A Node's Lease, and the other records of a Helm release, explain a deletion without changing themselves. Events are
/// not kept at all.
fn can_be_deferred(name: &Name) -> bool {
    !matches!(name.resource.as_str(), "events" | "leases") && name.helm_release().is_none()
}
