//! Finds deletions in the backups' log of changes.

use super::Cluster;
use crate::deploy::history::object::Object;
use crate::deploy::history::{Name, Row};
use anyhow::Result;
use jiff::Timestamp;
use std::collections::BTreeMap;

/// A deletion that has at least begun. A graceful one begins with the put that sets `deletionTimestamp`.
#[derive(Clone, Debug)]
pub(super) struct Deletion {
    /// The last revision before it began.
    pub(super) before: i64,
    /// The time of the delta in which it began.
    pub(super) time: Timestamp,
    /// The object's last state. The log lacks that of an object that had not changed for long.
    pub(super) object: Option<Object>,
    /// The last stored value that the log has.
    pub(super) value: Vec<u8>,
}

impl Deletion {
    pub(super) fn uid(&self) -> Option<&str> {
        let uid = self.object.as_ref()?.uid.as_str();
        if uid.is_empty() { None } else { Some(uid) }
    }
}

/// Returns the deletions of the objects that have had this name, oldest first.
pub(super) async fn of(cluster: &Cluster, name: &Name) -> Result<Vec<Deletion>> {
    let mut found = read(cluster, &["log", &name.key(), "--values"]).await?;
    Ok(found.remove(name).unwrap_or_default())
}

/// Returns the deletions of all claims and volumes, whose keys share a prefix.
pub(super) async fn of_storage(cluster: &Cluster) -> Result<BTreeMap<Name, Vec<Deletion>>> {
    read(cluster, &["log", "/registry/persistentvolume", "--prefix", "--values"]).await
}

async fn read(cluster: &Cluster, arguments: &[&str]) -> Result<BTreeMap<Name, Vec<Deletion>>> {
    let mut logs = BTreeMap::<Name, KeyLog>::new();
    let follow = |row: Row| {
        if row.event == "restore" {
            for log in logs.values_mut() {
                log.roll_back(row.restored_revision.unwrap_or_default());
            }
            return Ok(());
        }

        let Some(name) = row.name() else { return Ok(()) };
        let log = logs.entry(name.clone()).or_default();
        if row.event == "delete" {
            log.delete(&row);
        } else {
            let value = row.value()?;
            log.put(&row, Object::decode(&name, row.revision, &value, &cluster.keyring));
            log.value = value;
        }
        Ok(())
    };
    cluster.e2d.keys(arguments, follow).await?;

    Ok(logs.into_iter().map(|(name, log)| (name, log.finish())).collect())
}

/// Follows the changes of one key.
#[derive(Default)]
struct KeyLog {
    deletions: Vec<Deletion>,
    /// The revision and time at which the current object began to terminate.
    began: Option<(i64, Timestamp)>,
    object: Option<Object>,
    value: Vec<u8>,
}

impl KeyLog {
    fn put(&mut self, row: &Row, object: Object) {
        if object.is_terminating {
            self.began.get_or_insert((row.revision, row.time));
        } else {
            self.began = None;
        }
        self.object = Some(object);
    }

    fn delete(&mut self, row: &Row) {
        self.began.get_or_insert((row.revision, row.time));
        self.record();
    }

    /// Forgets the state that a restore of the whole cluster discarded.
    fn roll_back(&mut self, restored_revision: i64) {
        self.began.take_if(|(revision, _)| *revision > restored_revision);
        self.object.take_if(|object| object.revision > restored_revision);
    }

    fn record(&mut self) {
        let Some((revision, time)) = self.began.take() else { return };
        self.deletions.push(Deletion {
            before: revision - 1,
            time,
            object: self.object.take(),
            value: std::mem::take(&mut self.value),
        });
    }

    fn finish(mut self) -> Vec<Deletion> {
        self.record();
        self.deletions
    }
}
