//! Reads the keys at one revision, from a temporary database that holds a snapshot and its deltas.

use super::key::KeyRange;
use super::sort::{Sorted, Sorter};
use super::{Event, History, HistoryError};
use camino::Utf8Path;
use e2d_backup::database::{Change, Database};
use e2d_backup::delta::{self, KeyLookup};
use e2d_backup::snapshot;
use e2d_core::base::id::Revision;
use std::fs::File;
use std::sync::atomic::AtomicU64;

/// A cursor over the keys that existed at a revision, in key order. Each key is represented by its last put.
pub struct State {
    database: Database<File>,
    changes: Sorted<Change>,
    current: Option<Change>,
}

impl State {
    /// Sorts the keys that a database had at a revision, with temporary files in `scratch`.
    pub fn read(
        mut database: Database<File>,
        revision: Revision,
        range: &KeyRange,
        scratch: &Utf8Path,
    ) -> Result<Self, HistoryError> {
        let mut changes = Sorter::new(scratch);
        for record in database.since(Revision(0))? {
            let record = record?;
            if record.position.revision > revision {
                break;
            }
            if let Some(change) = record.change_if(|key| range.contains(key))? {
                changes.push(change)?;
            }
        }

        let mut state = Self { database, changes: changes.finish()?, current: None };
        state.next()?;
        Ok(state)
    }

    pub fn peek(&self) -> Option<&Change> {
        self.current.as_ref()
    }

    pub fn next(&mut self) -> Result<Option<Change>, HistoryError> {
        while let Some(change) = self.changes.next()? {
            if !change.is_delete && self.changes.peek().is_none_or(|later| later.key != change.key) {
                return Ok(self.current.replace(change));
            }
        }
        Ok(self.current.take())
    }

    /// Advances past `key`, and returns it if it existed.
    pub fn take(&mut self, key: &[u8]) -> Result<Option<Change>, HistoryError> {
        while self.peek().is_some_and(|put| put.key.as_slice() < key) {
            self.next()?;
        }
        if self.peek().is_some_and(|put| put.key == key) { self.next() } else { Ok(None) }
    }

    pub fn value(&mut self, put: &Change) -> Result<Vec<u8>, HistoryError> {
        Ok(self.database.value(put)?)
    }
}

impl History {
    pub async fn state(&mut self, revision: Revision, range: &KeyRange) -> Result<State, HistoryError> {
        let database = self.database_at(revision).await?;
        State::read(database, revision, range, &self.scratch)
    }

    /// Returns the put that wrote a key's value at a revision, and that value.
    pub async fn get(&mut self, revision: Revision, key: &[u8]) -> Result<Option<(Change, Vec<u8>)>, HistoryError> {
        self.check_revision(revision).await?;
        let bases = self.inventory.bases(revision)?;
        match (self.get_from(bases[0], revision, key).await, bases.get(1)) {
            (Err(error), Some(fallback)) => self.get_from(*fallback, revision, key).await.or(Err(error)),
            (put, _) => put,
        }
    }

    async fn get_from(
        &self,
        snapshot: usize,
        revision: Revision,
        key: &[u8],
    ) -> Result<Option<(Change, Vec<u8>)>, HistoryError> {
        let (stored, stream) = (&self.snapshots[snapshot], self.inventory.snapshots[snapshot].stream);
        let lookup = Box::pin(KeyLookup::start(&*self.store, &self.keys, stored, &self.scratch, key, revision)).await;

        if let Some(lookup) = lookup.map_err(|error| HistoryError::Snapshot(error.into()))? {
            let Some(put) = Box::pin(lookup.finish(&self.store, &self.keys, stream)).await? else { return Ok(None) };
            return Ok(put.change()?.zip(Some(put.key_value()?.value)));
        }

        let range = KeyRange { start: key.to_vec(), is_prefix: false };
        let mut state = State::read(self.database(snapshot, revision).await?, revision, &range, &self.scratch)?;
        let Some(put) = state.next()? else { return Ok(None) };
        let value = state.value(&put)?;
        Ok(Some((put, value)))
    }

    /// Emits the puts and deletes whose result is the state at a revision, oldest first. This needs no sorting.
    pub async fn scan(
        &mut self,
        revision: Revision,
        range: &KeyRange,
        mut emit: impl FnMut(Event),
    ) -> Result<(), HistoryError> {
        let mut database = self.database_at(revision).await?;
        for record in database.since(Revision(0))? {
            let record = record?;
            if record.position.revision > revision {
                break;
            }
            if let Some(change) = record.change_if(|key| range.contains(key))? {
                emit(Event::Change(change, Some(record.key_value()?.value)));
            }
        }
        Ok(())
    }

    async fn database_at(&mut self, revision: Revision) -> Result<Database<File>, HistoryError> {
        self.check_revision(revision).await?;
        let bases = self.inventory.bases(revision)?;
        match (self.database(bases[0], revision).await, bases.get(1)) {
            (Err(error), Some(fallback)) => self.database(*fallback, revision).await.or(Err(error)),
            (database, _) => database,
        }
    }

    async fn database(&self, snapshot: usize, revision: Revision) -> Result<Database<File>, HistoryError> {
        let (file, stream) = (self.download(snapshot).await?, self.inventory.snapshots[snapshot].stream);
        let target = (file.try_clone()?, self.scratch.as_path());
        Box::pin(delta::replay_into(
            &self.store,
            &self.keys,
            stream,
            target,
            revision,
            delta::Packs::Use,
            &AtomicU64::new(0),
        ))
        .await?;
        Ok(Database::open(file)?)
    }

    pub(super) async fn download(&self, index: usize) -> Result<File, HistoryError> {
        let file =
            Box::pin(snapshot::fetch_unnamed(&*self.store, &self.keys, &self.snapshots[index], &self.scratch)).await;
        file.map_err(|error| HistoryError::Snapshot(error.into()))
    }
}

#[cfg(test)]
mod tests;
