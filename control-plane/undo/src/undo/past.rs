//! Reads the objects that a mistake changed from the backups.

use super::plan::World;
use super::request::Range;
use super::select::{self, LeftOut, Selection};
use super::{Cluster, Request, operators, refused, storage};
use crate::name::VOLUMES;
use crate::spool::{Span, Spool};
use crate::timeline::Timeline;
use crate::{Name, Window};
use anyhow::Result;
use e2d_terminal::output::note;
use std::collections::BTreeMap;

/// The stored values of past objects.
pub(super) struct Values {
    spool: Spool,
    spans: BTreeMap<Name, Span>,
    edited: BTreeMap<Name, Span>,
}

impl Values {
    pub(super) fn insert(&mut self, name: &Name, value: &[u8]) -> Result<()> {
        self.spans.insert(name.clone(), self.spool.push(value)?);
        Ok(())
    }

    pub(super) fn size(&self, name: &Name) -> usize {
        self.spans[name].length
    }

    pub(super) fn get(&self, name: &Name) -> Result<Vec<u8>> {
        self.spool.get(self.spans[name])
    }

    /// Returns an edited object's value at the end of the window.
    pub(super) fn after_edits(&self, name: &Name) -> Result<Option<Vec<u8>>> {
        self.edited.get(name).map(|span| self.spool.get(*span)).transpose()
    }
}

/// Returns the selected objects decoded in `World::past`, and their stored bytes in `Values`.
pub(super) async fn read(cluster: &Cluster, request: &Request, range: Range) -> Result<(World, Values, LeftOut)> {
    let (timeline, selection) = match select_in_namespace(cluster, request, range).await? {
        Some(found) => found,
        None => select_in_cluster(cluster, request, range).await?,
    };

    let Selection { mut world, mut spans, edited, mut left_out } = selection;
    world.powers = operators::powers(&timeline, &world);
    report_unreadable(&timeline, &world);

    // `storage::complete` adds claims whose deletion began earlier, and may need any of the volumes for them.
    let end = timeline.window.until;
    let mut volumes = BTreeMap::new();
    for name in timeline.names_of(VOLUMES).filter(|name| !world.past.contains_key(name)) {
        if let Some(version) = timeline.at(name, end) {
            volumes.insert(name.clone(), timeline.object(name, version)?);
            spans.insert(name.clone(), version.span);
        }
    }

    let mut values = Values { spool: timeline.spool, spans, edited };
    Box::pin(storage::complete(cluster, end, &volumes, &mut world, &mut values)).await?;
    left_out.objects.retain(|name, _| !world.past.contains_key(name));
    Ok((world, values, left_out))
}

/// Owner references point only from a dependent to its owner, so all objects are read to find the dependents.
async fn select_in_cluster<'a>(
    cluster: &'a Cluster,
    request: &Request,
    range: Range,
) -> Result<(Timeline<'a>, Selection)> {
    let mut timeline = Timeline::new(&cluster.keyring, range.start())?;
    timeline.read_state(&cluster.backups, &|_| true).await?;
    if let Range::Window(window) = range {
        timeline.read_changes(&cluster.backups, Some(window.until)).await?;
        check_window(&timeline, request, window)?;
    }

    let selection = select::select(&timeline, request, range)?;
    Ok((timeline, selection))
}

/// Skips the other namespaces, where a namespaced object can own nothing. Returns `None` if the selection needs them.
async fn select_in_namespace<'a>(
    cluster: &'a Cluster,
    request: &Request,
    range: Range,
) -> Result<Option<(Timeline<'a>, Selection)>> {
    let Range::At(revision) = range else { return Ok(None) };
    let Some(namespace) = &request.filter.namespace else { return Ok(None) };

    // These would have to be read twice, because they lead to a Namespace or a volume.
    if request.storage_targets().iter().any(|target| !target.resource.is_empty()) {
        return Ok(None);
    }

    let is_needed = |name: &Name| {
        let is_elsewhere = name.namespace.as_ref().is_some_and(|other| other != namespace);
        let grants_access = matches!(name.resource.as_str(), "roles" | "rolebindings");
        !is_elsewhere || grants_access || request.mentions(name)
    };
    let mut timeline = Timeline::new(&cluster.keyring, revision)?;
    timeline.read_state(&cluster.backups, &is_needed).await?;

    let selection = select::select(&timeline, request, range)?;
    let is_complete = selection.world.past.keys().all(|name| name.namespace.as_ref() == Some(namespace));
    Ok(is_complete.then_some((timeline, selection)))
}

fn check_window(timeline: &Timeline<'_>, request: &Request, window: Window) -> Result<()> {
    let reached = timeline.window.until;
    let (message, usable) = match timeline.rollback {
        Some(revision) => {
            let message = format!("the whole cluster was restored during that window, at revision {revision}");
            (message, Window { after: revision + 1, until: reached })
        }
        None if reached < window.until => (format!("the backups end at revision {reached}"), timeline.window),
        None => return Ok(()),
    };
    Err(refused(message, &format!("for the rest of the window, run {}", request.preview(Range::Window(usable), &[]))))
}

fn report_unreadable(timeline: &Timeline<'_>, world: &World) {
    let Some(target) = world.targets.first() else { return };

    let unknown =
        timeline.unreadable().filter(|name| name.namespace == target.namespace && !world.past.contains_key(name));
    match &unknown.collect::<Vec<_>>()[..] {
        [] => {}
        [name] => note(&format!("cannot read the past {name}, so it is left out even if {target} owned it")),
        [name, others @ ..] => note(&format!(
            "cannot read the past {name} and {} more, so they are left out even if {target} owned them",
            others.len()
        )),
    }
}
