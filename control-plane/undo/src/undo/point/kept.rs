//! Finds named objects in the backups that have outlived their deltas.

use super::Choice;
use crate::backups::Event;
use crate::catalog::Epoch;
use crate::code::is_not_covered;
use crate::name::PREFIX;
use crate::object::Object;
use crate::undo::request::Range;
use crate::undo::{Cluster, Request};
use crate::{Name, Point};
use anyhow::Result;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;

/// A state of the cluster whose later changes are unknown.
struct KeptState {
    revision: i64,
    /// `None` for the last backup of an epoch that has ended.
    time: Option<Timestamp>,
}

/// Returns the newest kept state, up to a time, in which the named objects existed and have something to undo.
pub(super) async fn find(
    cluster: &Cluster,
    request: &Request,
    epoch: &Epoch,
    until: Option<Timestamp>,
) -> Result<Option<Choice>> {
    let states = states(epoch, until).await?;

    let wait = epoch.backups.start_wait();
    for (done, state) in states.iter().enumerate() {
        wait.show(&format!("searching the kept snapshots ({done} of {})", states.len()));

        let is_found = match read_named(request, epoch, state.revision).await {
            Err(error) if is_not_covered(&error) => false,
            objects => is_wanted(cluster, request, &objects?, until.is_some()).await?,
        };
        if is_found {
            let choice = Choice::new(&epoch.backups, Range::At(state.revision));
            return Ok(Some(Choice { caveat: Some(state.caveat(epoch)), ..choice }));
        }
    }
    Ok(None)
}

/// Returns the states newest first.
async fn states(epoch: &Epoch, until: Option<Timestamp>) -> Result<Vec<KeptState>> {
    let mut states = Vec::new();

    let has_ended_by = |time| epoch.snapshots.first().is_some_and(|last| last.time <= time);
    if epoch.backups.epoch.is_some() && until.is_none_or(has_ended_by) {
        let (last, _) = epoch.backups.position(&Point::Time("now".into())).await?;
        states.push(KeptState { revision: last.revision, time: None });
    }

    // Without a time, the deltas have been searched, and have no change of the objects.
    let log_start = if until.is_some() { i64::MAX } else { epoch.backups.start(None).await? };
    for snapshot in &epoch.snapshots {
        if snapshot.revision <= log_start && until.is_none_or(|time| snapshot.time <= time) {
            states.push(KeptState { revision: snapshot.revision, time: Some(snapshot.time) });
        }
    }
    Ok(states)
}

/// Returns the stored values of the objects that the request mentions.
async fn read_named(request: &Request, epoch: &Epoch, revision: i64) -> Result<BTreeMap<Name, Vec<u8>>> {
    let mut objects = BTreeMap::new();
    let mut keep = |_, event: Event<'_>| {
        match event {
            Event::Put { name, stored, .. } if request.mentions(&name) => drop(objects.insert(name, stored.into())),
            Event::Delete(name) => drop(objects.remove(&name)),
            _ => {}
        }
        Ok(())
    };

    epoch.backups.state(PREFIX, revision, &mut keep).await?;
    Ok(objects)
}

/// With a time, the operator wants that state even if nothing has changed since.
async fn is_wanted(
    cluster: &Cluster,
    request: &Request,
    objects: &BTreeMap<Name, Vec<u8>>,
    has_time: bool,
) -> Result<bool> {
    let Ok(names) = request.find(objects.keys(), "") else { return Ok(false) };

    let mut has_changed = false;
    for name in &names {
        let stored = &objects[name];
        let past = Object::decode(name, 0, stored, &cluster.keyring);
        if past.is_terminating {
            return Ok(false);
        }

        let live = cluster.etcd.get(&name.key()).await?;
        let live = live.and_then(|live| cluster.content(name, &live.value).ok());
        has_changed |= match live {
            Some((uid, _)) if uid != past.uid => request.options.replace,
            Some(live) => request.options.revert && Some(live) != cluster.content(name, stored).ok(),
            None => true,
        };
    }
    Ok(has_changed || has_time)
}

impl KeptState {
    fn caveat(&self, epoch: &Epoch) -> String {
        let origin = match (self.time, &epoch.backups.epoch) {
            (Some(time), _) => {
                let age = SignedDuration::from_mins(Timestamp::now().duration_since(time).as_mins().max(1));
                format!("a snapshot from {time:.0}, which is {age:#} old")
            }
            (None, epoch) => format!("the last backup of epoch {}", epoch.as_deref().unwrap_or_default()),
        };
        format!("the objects come from {origin}; the backups do not show what was edited, added or deleted after it")
    }
}
