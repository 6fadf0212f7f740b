//! Selects the objects of a mistake from a timeline, and the version to which each returns.

#[cfg(test)]
mod tests;

use super::plan::{Ambiguity, World};
use super::request::Range;
use super::{Request, refused};
use crate::name::TEMPORARY_PREFIX;
use crate::spool::Span;
use crate::timeline::causes::{self, Cause};
use crate::timeline::graph::Graph;
use crate::timeline::{State, Timeline, Uid, Version};
use crate::{Name, Window};
use anyhow::Result;
use std::collections::{BTreeMap, BTreeSet};

/// The changes of an undo's window that it does not cover.
#[derive(Debug, Default)]
pub(crate) struct LeftOut {
    /// The reason for each object.
    pub(crate) objects: BTreeMap<Name, String>,
    /// How many objects of each resource were deleted routinely.
    pub(crate) routine: BTreeMap<String, usize>,
    /// The command that includes the objects that were not selected.
    pub(crate) command: Option<String>,
}

pub(super) struct Selection {
    /// Its live state is still empty.
    pub(super) world: World,
    pub(super) spans: BTreeMap<Name, Span>,
    /// The values of the edited objects at the end of the window.
    pub(super) edited: BTreeMap<Name, Span>,
    pub(super) left_out: LeftOut,
}

struct Selector<'a> {
    timeline: &'a Timeline<'a>,
    graph: Graph<'a>,
    request: &'a Request,
    targets: BTreeSet<Name>,
    versions: BTreeMap<Name, &'a Version>,
}

pub(super) fn select(timeline: &Timeline<'_>, request: &Request, range: Range) -> Result<Selection> {
    let mut selector = Selector {
        timeline,
        graph: Graph::new(timeline),
        request,
        targets: BTreeSet::new(),
        versions: BTreeMap::new(),
    };
    if request.filter.has_names() {
        selector.targets = request.find(timeline.names(), &format!("did not exist at {range}"))?;
    } else {
        check_filter(timeline, request, range)?;
    }

    match range {
        Range::At(revision) => selector.at(revision),
        Range::Window(window) => selector.during(window),
    }
}

/// A misspelt kind or namespace must not look like a window in which nothing happened.
fn check_filter(timeline: &Timeline<'_>, request: &Request, range: Range) -> Result<()> {
    let filter = &request.filter;
    let unknown_kind = filter.patterns.iter().find(|pattern| !timeline.names().any(|name| pattern.matches(name)));
    let unknown_namespace =
        filter.namespace.as_ref().filter(|wanted| !timeline.names().any(|name| name.scope() == Some(wanted)));

    let message = match (unknown_kind, unknown_namespace) {
        (Some(kind), _) => format!("no object of the kind {kind} existed at {range}"),
        (None, Some(namespace)) => format!("the namespace {namespace:?} did not exist at {range}"),
        (None, None) => return Ok(()),
    };
    Err(refused(message, &format!("check its spelling, or find the mistake with {}", request.commands.summary())))
}

impl Selector<'_> {
    fn at(mut self, revision: i64) -> Result<Selection> {
        for target in self.targets.clone() {
            self.add(&target, revision)?;
        }

        let mut selection = self.finish()?;
        let world = &mut selection.world;
        for (name, object) in &world.past {
            let is_maintained = object.is_controlled || causes::is_maintained(name) || causes::is_usually_routine(name);
            if world.targets.contains(name) || !is_maintained {
                world.revertible.insert(name.clone());
            }
        }
        Ok(selection)
    }

    fn during(mut self, window: Window) -> Result<Selection> {
        let deletions = causes::of_deletions(&self.graph)?;

        // The UIDs of the deleted objects that have had each name, and the revision before each one's deletion.
        let mut deleted = BTreeMap::<&Name, BTreeMap<String, i64>>::new();
        for (name, moment, cause) in &deletions {
            let before = match cause {
                Cause::Request(root) => root.revision - 1,
                Cause::Doubtful(_) if !self.request.filter.patterns.is_empty() => moment.revision - 1,
                _ if self.targets.contains(*name) => moment.revision - 1,
                _ => continue,
            };
            let Some(version) = self.timeline.at(name, before) else { continue };
            if !self.matches(name, version)? {
                continue;
            }

            self.add(name, before)?;
            let object = self.timeline.object(name, version)?;
            if !object.is_controlled && !name.is_namespace_default() {
                deleted.entry(name).or_default().insert(object.uid, before);
            }
        }
        let removed: BTreeSet<Name> = self.versions.keys().cloned().collect();
        let edited = self.add_edits(window)?;

        let mut selection = self.finish()?;
        for (name, moment, cause) in deletions {
            self.leave_out(name, moment.revision - 1, cause, &mut selection.left_out);
        }
        self.leave_out_rewritten(&mut selection.left_out);

        let world = &mut selection.world;
        world.is_window = true;
        world.is_just_before_deletion = true;
        world.revertible = edited.keys().cloned().collect();
        world.only_edited = &world.revertible - &removed;
        for (name, candidates) in deleted {
            world.ambiguous.extend(self.ambiguity(candidates, window).map(|ambiguity| (name.clone(), ambiguity)));
        }
        Ok(Selection { edited, ..selection })
    }

    fn matches(&self, name: &Name, version: &Version) -> Result<bool> {
        if !self.targets.is_empty() {
            return Ok(self.targets.contains(name));
        }
        Ok(self.request.filter.matches(name, &self.timeline.object(name, version)?))
    }

    /// Selects an object and what belongs to it. An object that was deleted twice returns to its later state.
    fn add(&mut self, root: &Name, revision: i64) -> Result<()> {
        for (name, version) in self.graph.closure(root, revision)? {
            let selected = self.versions.entry(name).or_insert(version);
            if selected.uid == version.uid && version.state == State::Live && version.revision > selected.revision {
                *selected = version;
            }
        }
        Ok(())
    }

    /// Selects the first version of each edited object. Returns the last values of those that outlived the window.
    fn add_edits(&mut self, window: Window) -> Result<BTreeMap<Name, Span>> {
        let timeline = self.timeline;
        let candidates: BTreeSet<&Name> = timeline.edits().map(|(name, _)| name).chain(&self.targets).collect();

        let mut edited = BTreeMap::new();
        for name in candidates {
            let selected = self.versions.get(name).copied();
            let last = timeline.at(name, window.until).filter(|last| last.state == State::Live);
            let Some(uid) = selected.or(last).map(|version| version.uid) else { continue };
            let Some(first) = timeline.live_versions(name).find(|version| version.uid == uid) else { continue };

            let keeps_edits = selected.is_some() && !self.request.options.revert;
            if keeps_edits || (selected.is_none() && !self.matches(name, first)?) {
                continue;
            }
            self.versions.insert(name.clone(), first);
            edited.extend(last.map(|last| (name.clone(), last.span)));
        }
        Ok(edited)
    }

    fn ambiguity(&self, candidates: BTreeMap<String, i64>, window: Window) -> Option<Ambiguity> {
        let revisions: BTreeSet<i64> = candidates.values().copied().collect();
        let first = self.request.preview(Range::Window(Window { until: *revisions.iter().nth(1)?, ..window }), &[]);
        let last = self.request.preview(Range::Window(Window { after: *revisions.last()?, ..window }), &[]);

        let reason = format!(
            "{} deleted objects have had its name; for the first, run {first}; for the last, {last}",
            candidates.len()
        );
        Some(Ambiguity { uids: candidates.into_keys().collect(), reason })
    }

    fn leave_out(&self, name: &Name, before: i64, cause: Cause, left_out: &mut LeftOut) {
        if self.versions.contains_key(name) || name.name.starts_with(TEMPORARY_PREFIX) {
            return;
        }

        let commands = &self.request.commands;
        let is_bare_pod = name.resource == "pods" && self.timeline.at(name, before).is_some_and(Version::has_no_parent);
        let reason = match cause {
            Cause::Routine if is_bare_pod => "Pods are not restored, and no controller recreates this one".into(),
            Cause::Routine => {
                *left_out.routine.entry(name.resource.clone()).or_default() += 1;
                return;
            }
            Cause::Doubtful(why) => format!("{why}; to restore it, run {}", commands.undo(name, &[])),
            Cause::Request(_) => {
                left_out
                    .command
                    .get_or_insert_with(|| commands.control_plane("undo", &self.timeline.window.arguments(), &[]));
                "it is not selected".into()
            }
        };
        left_out.objects.insert(name.clone(), reason);
    }

    fn leave_out_rewritten(&self, left_out: &mut LeftOut) {
        if !self.request.options.revert {
            return;
        }

        let [flag, revisions] = self.timeline.window.arguments();
        for name in self.timeline.rewritten() {
            if self.request.filter.matches_name(name) && !self.versions.contains_key(name) {
                let command = self.request.commands.undo(name, &[&flag, &revisions, "--revert"]);
                left_out
                    .objects
                    .insert(name.clone(), format!("a program keeps rewriting it; to revert it, run {command}"));
            }
        }
    }

    fn finish(&self) -> Result<Selection> {
        let mut world = World {
            start: self.timeline.window.after,
            options: self.request.options,
            commands: self.request.commands.clone(),
            ..World::default()
        };
        world.targets = self.targets.iter().filter(|name| self.versions.contains_key(name)).cloned().collect();

        let mut spans = BTreeMap::new();
        for (name, version) in &self.versions {
            let object = self.timeline.object(name, version)?;
            for uid in &object.owners {
                world.owners.extend(self.graph.parent(Uid::of(uid)).map(|owner| (uid.clone(), owner.clone())));
            }
            // `storage::complete` adds claims whose deletion began earlier, and any selected object may own one.
            world.owners.insert(object.uid.clone(), name.clone());

            world.past.insert(name.clone(), object);
            spans.insert(name.clone(), version.span);
        }
        Ok(Selection { world, spans, edited: BTreeMap::new(), left_out: LeftOut::default() })
    }
}
