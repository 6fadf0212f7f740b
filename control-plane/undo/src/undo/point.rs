//! Chooses the epoch and the revisions that an undo restores from.

mod by_name;
mod by_release;
mod by_time;
mod decision;
pub(super) mod deletions;
mod kept;
pub(super) mod recent;

use super::plan::World;
use super::request::Range;
use super::{Cluster, LeftOut, Request, When, refused};
use crate::object::Object;
use crate::{Backups, Name, Point, Window};
use anyhow::Result;
use deletions::Deletion;
use e2d_terminal::output::note;
use jiff::Timestamp;
use recent::Recent;
use std::collections::BTreeSet;
use std::fmt;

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

pub(super) struct Choice {
    pub(super) backups: Backups,
    pub(super) range: Range,
    /// What the backups cannot tell about that state.
    pub(super) caveat: Option<String>,
    /// What was read to find the range.
    search: Option<(Recent, Deletion)>,
}

pub(super) async fn choose(cluster: &Cluster, request: &Request) -> Result<Choice> {
    let backups = &cluster.backups_for(request);
    let range = match (&request.when, &request.filter.helm_release) {
        (When::At(Point::Revision(revision)), _) => Range::At(*revision),
        (When::Revisions(window), _) => Range::Window(*window),
        (When::Unspecified, Some(release)) => Range::Window(by_release::choose(cluster, request, release).await?),
        (When::Unspecified, None) => return Box::pin(by_name::choose(cluster, request)).await,
        (When::At(Point::Time(time)), _) => return Box::pin(by_time::at_time(cluster, request, time)).await,
        (When::Times { since, until }, _) => {
            return Box::pin(by_time::between(cluster, request, since, until.as_deref())).await;
        }
    };
    Ok(Choice::new(backups, range))
}

impl Choice {
    fn new(backups: &Backups, range: Range) -> Self {
        Self { backups: backups.clone(), range, caveat: None, search: None }
    }

    /// Describes the only named object, and adds what is known about its deletion to `world` and `left_out`.
    pub(super) async fn describe(
        &mut self,
        cluster: &Cluster,
        request: &Request,
        world: &mut World,
        left_out: &mut LeftOut,
    ) -> Option<(Name, Lifetime)> {
        if request.take_back.is_some() {
            return None;
        }

        let revision = match self.range {
            Range::At(revision) => revision,
            Range::Window(window) => {
                add_borderline(&self.backups, request, window, world, left_out).await;

                let is_last_edit = matches!(request.when, When::Unspecified) && world.targets.len() == 1;
                let target = world.targets.first().filter(|_| is_last_edit)?;
                return Some((target.clone(), Lifetime::new(Some(&world.past[target]), None)));
            }
        };
        let target = world.targets.first()?.clone();
        let object = &world.past[&target];

        if self.search.is_none() {
            self.search = search_after(cluster, request, &target, &object.uid, revision).await;
        }
        let deletion = self.search.as_ref().map(|(_, deletion)| deletion);
        let lifetime = Lifetime::new(Some(object), deletion);
        if let Some((recent, deletion)) = &self.search {
            *left_out = recent.left_out(world, deletion.time);
        }

        if world.targets.len() > 1 {
            return None;
        }
        world.is_just_before_deletion = deletion.is_some_and(|deletion| deletion.before == revision);
        Some((target, lifetime))
    }
}

/// A deletion just before `--until` can be in a backup from just after it.
async fn add_borderline(backups: &Backups, request: &Request, window: Window, world: &World, left_out: &mut LeftOut) {
    if !matches!(request.when, When::Times { until: Some(_), .. }) {
        return;
    }
    let Ok(following) = Recent::read(backups, request, Some(window.until)).await else { return };

    for (time, name) in following.borderline().filter(|(_, name)| !world.past.contains_key(name)) {
        left_out.objects.insert(name.clone(), format!("its deletion was backed up just after --until, at {time:.0}"));
    }
}

/// Finds an object's first deletion after a revision. An undo from that revision needs no later delta, so an
/// unreadable one is no error.
async fn search_after(
    cluster: &Cluster,
    request: &Request,
    name: &Name,
    uid: &str,
    revision: i64,
) -> Option<(Recent, Deletion)> {
    let backups = cluster.backups_for(request);
    let names = BTreeSet::from([name.clone()]);
    let read = tokio::try_join!(
        Recent::read(&backups, request, Some(revision)),
        deletions::of(&backups, &cluster.keyring, &names, Some(revision))
    );
    let Ok((recent, mut logs)) = read else {
        note("the changes after that revision cannot be read, so other deletions are not listed");
        return None;
    };

    let next = logs.remove(name)?.deletions.into_iter().next()?;
    let is_same_object = next.uid().is_none_or(|deleted| deleted == uid);
    is_same_object.then_some((recent, next))
}

fn ambiguous(message: &str, candidates: &[Deletion], command: impl Fn(&Deletion) -> String) -> anyhow::Error {
    for deletion in candidates {
        let lifetime = Lifetime::new(deletion.object.as_ref(), Some(deletion));
        note(&format!("{lifetime}: {}", command(deletion)));
    }

    let hint =
        format!("run the listed command of the one that you want; for the oldest, that is {}", command(&candidates[0]));
    refused(format!("{message}, so nothing was restored"), &hint)
}
