//! Chooses the revisions that an undo restores from. It never chooses between objects that have had the same name.

use super::deletions::{self, Deletion, KeyLog};
use super::plan::World;
use super::recent::Recent;
use super::request::Range;
use super::{Cluster, LeftOut, Request, When, refused};
use crate::Point;
use crate::backups::{Event, Moment};
use crate::name::{HELM_PREFIX, PREFIX};
use crate::object::Object;
use crate::{Name, Window};
use anyhow::Result;
use e2d_terminal::output::note;
use jiff::Timestamp;
use std::collections::BTreeSet;
use std::fmt;

const NO_DELETION: &str = "has no deletion in the searched backups";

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
    pub(super) range: Range,
    /// What was read to find the range.
    search: Option<(Recent, Deletion)>,
}

impl From<Range> for Choice {
    fn from(range: Range) -> Self {
        Self { range, search: None }
    }
}

pub(super) async fn choose(cluster: &Cluster, request: &Request) -> Result<Choice> {
    let range = match (&request.when, &request.filter.helm_release) {
        (When::At(Point::Revision(revision)), _) => Range::At(*revision),
        (When::At(time), _) => Range::At(cluster.backups.revision(time).await?),
        (When::Revisions(window), _) => Range::Window(*window),
        (When::Times { since, until }, _) => Range::Window(between(cluster, request, since, until.as_ref()).await?),
        (When::Unspecified, Some(release)) => Range::Window(uninstall(cluster, request, release).await?),
        (When::Unspecified, None) => return by_name(cluster, request).await,
    };
    Ok(range.into())
}

async fn between(cluster: &Cluster, request: &Request, since: &str, until: Option<&String>) -> Result<Window> {
    let until = match until {
        Some(time) => cluster.backups.revision(&Point::Time(time.clone())).await?,
        None => cluster.wait_for_backups(&request.commands).await?,
    };
    let after = cluster.backups.start(Some(Point::Time(since.into()))).await?;

    if until < after && matches!(request.when, When::Times { until: Some(_), .. }) {
        let hint = format!("swap the two times, or find the window with {}", request.commands.summary());
        return Err(refused("--until is earlier than --since".into(), &hint));
    }
    Ok(Window { after, until: until.max(after) })
}

/// Returns the window in which Helm uninstalled a release. It starts by marking the release's record.
async fn uninstall(cluster: &Cluster, request: &Request, release: &str) -> Result<Window> {
    let current = cluster.wait_for_backups(&request.commands).await?;

    let mut all = Vec::new();
    for resource in ["secrets", "configmaps"] {
        let records = Name { namespace: request.filter.namespace.clone(), ..Name::global(resource, HELM_PREFIX) };
        let logs = deletions::read(cluster, &records.key(), None, &|name| name.helm_release() == Some(release)).await?;
        all.extend(logs.into_values().flat_map(|log| log.deletions));
    }
    all.sort_by_key(|deletion| deletion.before);

    if let Some(problem) = all.last().and_then(|deletion| deletion.object.as_ref()?.problem.as_ref()) {
        let hint = format!(
            "supply its key, and run {}",
            request.commands.control_plane("undo", &request.filter.arguments(), &[])
        );
        return Err(refused(format!("cannot read the record of the Helm release {release:?}: {problem}"), &hint));
    }

    // An uninstall was undone if its record was deleted again. Only the last one can then still be meant.
    let last = all.iter().rfind(|deletion| deletion.is_uninstall).cloned();
    let mut uninstalls = last_of_each(all);
    uninstalls.retain(|deletion| deletion.is_uninstall);
    uninstalls.extend(last);
    uninstalls.dedup_by_key(|deletion| deletion.before);

    let window = |deletion: &Deletion| Window { after: deletion.before, until: deletion.ended.unwrap_or(current) };
    match &uninstalls[..] {
        [only] => Ok(window(only)),
        [] => {
            let namespace = request.filter.namespace.as_deref().unwrap_or_default();
            let message =
                format!("the backups show no uninstall of the Helm release {release:?} in namespace {namespace}");
            let hint = format!(
                "check -n, or add --since if its objects were deleted another way; see {}",
                request.commands.summary()
            );
            Err(refused(message, &hint))
        }
        several => {
            let message = format!("the Helm release {release:?} was uninstalled {} times", several.len());
            Err(ambiguous(&message, several, |deletion| request.rerun(Range::Window(window(deletion)), &[])))
        }
    }
}

/// Returns the revision before the named object's deletion or last edit, or the window of several deletions.
async fn by_name(cluster: &Cluster, request: &Request) -> Result<Choice> {
    let current = cluster.wait_for_backups(&request.commands).await?;
    let recent = Recent::read(cluster, request, None).await?;
    let names = resolve(cluster, request, &recent).await?;
    let mut logs = deletions::of(cluster, &names, None).await?;
    let is_single = names.len() == 1;

    let mut found = Vec::new();
    for name in &names {
        let mut log = logs.remove(name).unwrap_or_default();
        if is_single
            && request.options.revert
            && let Some(edit) = log.last_edit
        {
            let diff = request.commands.control_plane("history", &name.arguments(), &["--diff"]);
            note(&format!("this covers only the last edit, at revision {edit}; for earlier ones, see {diff}"));
            return Ok(Range::At(edit - 1).into());
        }

        let mut candidates = candidates(cluster, name, std::mem::take(&mut log.deletions)).await?;
        if candidates.len() > 1 {
            let message = format!("{} deleted objects have had the name {name}", candidates.len());
            return Err(ambiguous(&message, &candidates, |deletion| request.rerun(Range::At(deletion.before), &[])));
        }

        if let Some(deletion) = candidates.pop() {
            found.push(deletion);
        } else if cluster.get(name).await?.is_some_and(|object| object.is_terminating) {
            // It has been terminating for longer than the backups reach.
            if is_single {
                return Ok(Range::At(current).into());
            }
            let hint = format!("undo it on its own first: {}", request.commands.undo(name, &[]));
            return Err(refused(format!("the deletion of {name} began before the searched backups"), &hint));
        } else {
            return Err(not_deleted(request, name, &log, &recent));
        }
    }

    found.sort_by_key(|deletion| deletion.before);
    let first = found.remove(0);
    Ok(match found.last() {
        Some(last) => Range::Window(Window { after: first.before, until: last.before + 1 }).into(),
        None => Choice { range: Range::At(first.before), search: Some((recent, first)) },
    })
}

/// Looks for the named objects in the log, and then among those that exist.
async fn resolve(cluster: &Cluster, request: &Request, recent: &Recent) -> Result<BTreeSet<Name>> {
    if let Ok(names) = request.find(recent.mentioned.iter(), NO_DELETION) {
        return Ok(names);
    }

    let mut known = recent.mentioned.clone();
    cluster.etcd.objects(PREFIX, &mut |name, _| known.extend(request.mentions(&name).then_some(name))).await?;
    request.find(known.iter(), NO_DELETION)
}

fn not_deleted(request: &Request, name: &Name, log: &KeyLog, recent: &Recent) -> anyhow::Error {
    let hint = if let Some(command) = recent.undo_contents(name, &request.commands) {
        format!("some of its contents were deleted; to undo that, run {command}")
    } else if let Some(edit) = log.last_edit {
        let command = request.commands.undo(name, &["--revision", &(edit - 1).to_string(), "--revert"]);
        format!("it was changed; to revert its last change, run {command}")
    } else {
        request.search_hint()
    };
    refused(format!("{name} {NO_DELETION}"), &hint)
}

impl Choice {
    /// Describes the only named object, and adds what is known about its deletion to `world` and `left_out`.
    pub(super) async fn describe(
        &mut self,
        cluster: &Cluster,
        request: &Request,
        world: &mut World,
        left_out: &mut LeftOut,
    ) -> Option<(Name, Lifetime)> {
        let revision = match self.range {
            Range::At(revision) => revision,
            Range::Window(window) => {
                add_borderline(cluster, request, window, world, left_out).await;
                return None;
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
async fn add_borderline(cluster: &Cluster, request: &Request, window: Window, world: &World, left_out: &mut LeftOut) {
    if !matches!(request.when, When::Times { until: Some(_), .. }) {
        return;
    }
    let Ok(following) = Recent::read(cluster, request, Some(window.until)).await else { return };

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
    let names = BTreeSet::from([name.clone()]);
    let read = tokio::try_join!(
        Recent::read(cluster, request, Some(revision)),
        deletions::of(cluster, &names, Some(revision))
    );
    let Ok((recent, mut logs)) = read else {
        note("the changes after that revision cannot be read, so other deletions are not listed");
        return None;
    };

    let next = logs.remove(name)?.deletions.into_iter().next()?;
    let is_same_object = next.uid().is_none_or(|deleted| deleted == uid);
    is_same_object.then_some((recent, next))
}

/// Returns the last deletion of each object that has had this name, oldest first.
async fn candidates(cluster: &Cluster, name: &Name, mut all: Vec<Deletion>) -> Result<Vec<Deletion>> {
    if all.len() == 1 {
        return Ok(all);
    }

    for deletion in all.iter_mut().filter(|deletion| deletion.object.is_none()) {
        deletion.object = object_at(cluster, name, deletion.before).await?;
    }
    Ok(last_of_each(all))
}

/// An object that was restored and deleted again is still one object.
fn last_of_each(all: Vec<Deletion>) -> Vec<Deletion> {
    let mut last: Vec<Deletion> = Vec::new();
    for deletion in all {
        if let Some(uid) = deletion.uid() {
            last.retain(|earlier| earlier.uid() != Some(uid));
        }
        last.push(deletion);
    }
    last
}

async fn object_at(cluster: &Cluster, wanted: &Name, revision: i64) -> Result<Option<Object>> {
    let mut found = None;
    let mut keep = |moment: Moment, event: Event<'_>| {
        if let Event::Put { name, stored, .. } = event
            && name == *wanted
        {
            found = Some(Object::decode(&name, moment.revision, stored, &cluster.keyring));
        }
        Ok(())
    };
    cluster.backups.state(&wanted.key(), revision, &mut keep).await?;
    Ok(found)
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
