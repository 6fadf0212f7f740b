//! Chooses the revision that an undo restores from. It never chooses between objects that have had the same name.

use super::deletions::{self, Deletion};
use super::{Cluster, Request, refused};
use crate::deploy::backups::Selector;
use crate::deploy::history::name::PREFIX;
use crate::deploy::history::object::Object;
use crate::deploy::history::{self, Change, Name, Row};
use anyhow::Result;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::fmt;
use std::time::{Duration, Instant};

/// How long to wait for the backups to include a deletion that has just happened.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// What tells an object from the others that have had its name.
pub(crate) struct Lifetime {
    pub(crate) uid: Option<String>,
    pub(crate) created: Option<Timestamp>,
    pub(crate) deleted: Option<Timestamp>,
}

impl Lifetime {
    pub(super) fn new(object: Option<&Object>, deletion: Option<&Deletion>) -> Self {
        Self {
            uid: object.map(|object| object.uid.clone()).filter(|uid| !uid.is_empty()),
            created: object.and_then(|object| object.created),
            deleted: deletion.map(|deletion| deletion.time),
        }
    }
}

impl fmt::Display for Lifetime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UID {}", self.uid.as_deref().unwrap_or("unknown").escape_debug())?;
        if let Some(created) = self.created {
            write!(f, ", created {created:.0}")?;
        }
        match self.deleted {
            Some(deleted) => write!(f, ", deleted {deleted:.0}"),
            None => f.write_str(", no deletion found in the backups"),
        }
    }
}

/// Returns the requested revision, or else the last one before the target's deletion, with that deletion.
pub(super) async fn choose(cluster: &Cluster, request: &Request) -> Result<(i64, Option<Deletion>)> {
    if let Some(point) = &request.point {
        return Ok((cluster.e2d.revision(point).await?, None));
    }

    let current = wait_for_backups(cluster).await?;
    let name = match find_deleted(cluster, request).await {
        Ok(name) => name,
        Err(error) => find_terminating(cluster, request).await?.ok_or(error)?,
    };

    let mut candidates = candidates(cluster, &name).await?;
    if candidates.len() > 1 {
        return Err(ambiguous(request, &name, &candidates));
    }

    match candidates.pop() {
        Some(deletion) => Ok((deletion.before, Some(deletion))),
        // It has been terminating for longer than the backups reach.
        None => Ok((current, None)),
    }
}

/// Returns an object's first deletion after a revision. An undo from that revision needs no later delta, so an
/// unreadable one is no error.
pub(super) async fn deletion_after(cluster: &Cluster, name: &Name, uid: &str, revision: i64) -> Option<Deletion> {
    let all = deletions::of(cluster, name).await.ok()?;
    let next = all.into_iter().find(|deletion| deletion.before >= revision)?;

    let is_same_object = next.uid().is_none_or(|deleted| deleted == uid);
    is_same_object.then_some(next)
}

/// Returns etcd's current revision, once the backups have it.
async fn wait_for_backups(cluster: &Cluster) -> Result<i64> {
    let current = cluster.etcd.revision().await?;
    let started = Instant::now();

    while let Err(error) = cluster.e2d.revision(&Selector::Revision(current)).await {
        if started.elapsed() > BACKUP_TIMEOUT {
            return Err(error.context("the backups are not current, so the time of the deletion is unknown"));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(current)
}

async fn find_deleted(cluster: &Cluster, request: &Request) -> Result<Name> {
    let mut deleted = BTreeSet::new();
    let collect = |change: Change| {
        deleted.extend(change.name.filter(|name| request.target.matches(name)));
        Ok(())
    };
    history::changes(&cluster.e2d, None, true, collect).await?;

    request.find(deleted.iter(), "has no deletion in the searched backups")
}

/// A terminating object cannot be restored yet, but the disks of its dependents can be saved.
async fn find_terminating(cluster: &Cluster, request: &Request) -> Result<Option<Name>> {
    let mut existing = Vec::new();
    let collect = |row: Row| {
        existing.extend(row.name().filter(|name| request.target.matches(name)));
        Ok(())
    };
    cluster.e2d.keys(&["list", PREFIX], collect).await?;

    let Ok(name) = request.find(existing.iter(), "does not exist") else { return Ok(None) };
    let is_terminating = cluster.get(&name).await?.is_some_and(|object| object.is_terminating);
    Ok(is_terminating.then_some(name))
}

/// Returns the last deletion of each object that has had this name, oldest first.
async fn candidates(cluster: &Cluster, name: &Name) -> Result<Vec<Deletion>> {
    let all = deletions::of(cluster, name).await?;
    if all.len() == 1 {
        return Ok(all);
    }

    let mut candidates: Vec<Deletion> = Vec::new();
    for mut deletion in all {
        if deletion.object.is_none() {
            deletion.object = object_at(cluster, name, deletion.before).await?;
        }
        // An object that was restored and deleted again is still one object.
        if let Some(uid) = deletion.uid() {
            candidates.retain(|earlier| earlier.uid() != Some(uid));
        }
        candidates.push(deletion);
    }
    Ok(candidates)
}

async fn object_at(cluster: &Cluster, name: &Name, revision: i64) -> Result<Option<Object>> {
    let mut found = None;
    let keep = |row: Row| {
        if row.name().as_ref() == Some(name) {
            found = Some(Object::decode(name, row.mod_revision, &row.value()?, &cluster.keyring));
        }
        Ok(())
    };
    cluster.e2d.keys(&["list", &name.key(), "--values", &format!("--revision={revision}")], keep).await?;
    Ok(found)
}

fn ambiguous(request: &Request, name: &Name, candidates: &[Deletion]) -> anyhow::Error {
    for deletion in candidates {
        let lifetime = Lifetime::new(deletion.object.as_ref(), Some(deletion));
        let command = request.at_revision(name, deletion.before);
        e2d_terminal::output::note(&format!("{lifetime}: {command}"));
    }

    let message = format!("{} deleted objects have had the name {name}, so nothing was restored", candidates.len());
    refused(message, "run the listed command of the one that you want; the oldest is first")
}
