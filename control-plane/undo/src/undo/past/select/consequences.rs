//! Accounts for what the selected edits have cost the objects that depend on them, however much later.

use super::{Selection, Selector};
use crate::Name;
use crate::change::{self, Cause, damage};
use crate::commands::Window;
use crate::document::{self, Inverse};
use crate::timeline::{Edit, Timeline};
use crate::undo::Request;
use crate::undo::plan::list_fields;
use anyhow::Result;
use serde_json::Value;
use std::collections::BTreeMap;

impl Selector<'_> {
    /// Returns [`Selection::exposed`].
    pub(super) fn exposed_objects(&self, selection: &Selection) -> BTreeMap<Name, i64> {
        let timeline = self.timeline;
        let mut exposed = BTreeMap::new();

        for (edited, first) in selection.edits.iter().filter_map(|(name, edits)| Some((name, edits.first()?))) {
            let revision = first.moment.revision;
            let has_persons_content = |name: &Name| {
                let object = timeline.intact_at(name, revision).map(|version| timeline.document(name, version.span));
                object.is_some_and(|object| object.is_ok_and(|object| damage::has_persons_content(&object)))
            };

            let owned = self.graph.dependents(first.uid, revision).filter(|name| !change::is_transient(name)).cloned();
            let dependents = damage::exposed_to(timeline, edited).into_iter().chain(owned);
            exposed.extend(dependents.filter(has_persons_content).map(|name| (name, revision)));
        }
        exposed
    }
}

impl Selection {
    /// Returns whether the undo reverts the cause of an object's damage, which would otherwise recur.
    pub(super) fn exposed_by_edit(&self, name: &Name) -> bool {
        damage::cause(name).is_some_and(|cause| self.edits.contains_key(&cause))
    }
}

/// Selects the damage that the selected edits have caused, and names what else the exposed objects have lost since.
///
/// The timeline must have their edits after its window.
pub(in crate::undo) fn add_consequences(
    timeline: &Timeline<'_>,
    request: &Request,
    selection: &mut Selection,
) -> Result<()> {
    for (name, mistake) in std::mem::take(&mut selection.exposed) {
        if timeline.later_deletions.contains_key(&name) && !selection.world.past.contains_key(&name) {
            let command = request.commands.undo(&name, &[]);
            let reason = format!("it was deleted after the edit that it depends on; to restore it, run {command}");
            selection.left_out.objects.insert(name.clone(), reason);
        }

        let (Some(edits), Some(exposed)) = (timeline.edits.get(&name), timeline.at(&name, mistake)) else { continue };

        // A deleted object returns in its last state, unless `--revert` asks for more.
        let is_restored = selection.world.past.contains_key(&name) && !selection.world.only_edited.contains(&name);
        let can_revert = selection.exposed_by_edit(&name) && (request.options.revert || !is_restored);
        let is_edited_by_mistake = selection.edits.get(&name).is_some_and(|all| all[0].moment.revision == mistake);

        for (edit, cause) in change::edits::classify(timeline, &name, edits)? {
            let is_selected =
                selection.edits.get(&name).is_some_and(|all| all.iter().any(|one| one.moment == edit.moment));
            if edit.moment.revision <= mistake || edit.uid != exposed.uid || is_selected {
                continue;
            }

            // A person's later edit of the same object is no consequence of the mistake.
            let may_follow = cause == Cause::Damage || !is_edited_by_mistake;

            if cause == Cause::Damage && can_revert {
                select_edit(timeline, &name, edit, selection)?;
            } else if let Some(last) = edits.iter().rfind(|last| may_follow && last.uid == edit.uid) {
                name_loss(timeline, request, &name, [edit, last], selection);
            }
        }
    }
    Ok(())
}

fn select_edit(timeline: &Timeline<'_>, name: &Name, edit: &Edit, selection: &mut Selection) -> Result<()> {
    let world = &mut selection.world;
    if !world.past.contains_key(name) {
        world.past.insert(name.clone(), timeline.object_after(name, edit)?);
        world.only_edited.insert(name.clone());
        selection.spans.insert(name.clone(), edit.after);
    }
    world.revertible.insert(name.clone());

    let edits = selection.edits.entry(name.clone()).or_default();
    edits.insert(edits.partition_point(|other| other.moment < edit.moment), *edit);
    Ok(())
}

/// Names the fields that an edit lost, and that the object still lacks after its `last` edit.
fn name_loss(
    timeline: &Timeline<'_>,
    request: &Request,
    name: &Name,
    [edit, last]: [&Edit; 2],
    selection: &mut Selection,
) {
    let [Ok(before), Ok(after), Ok(now)] =
        [edit.before, edit.after, last.after].map(|span| timeline.document(name, span))
    else {
        return;
    };

    let still_missing = damage::missing_fields(name, &before, &now);
    let mut fields = damage::missing_fields(name, &before, &after);
    fields.retain(|field| still_missing.contains(field));
    if fields.is_empty() {
        return;
    }

    let [flag, revisions] = Window::only(edit.moment.revision).arguments();
    let remedy = if can_keep_the_rest(name, &before, &after) {
        let command = request.commands.undo(name, &[&flag, &revisions, "--revert", "--removed-only"]);
        format!("to put that back afterwards, and keep the rest of that edit, run {command}")
    } else {
        format!("to revert that edit afterwards, run {}", request.commands.undo(name, &[&flag, &revisions, "--revert"]))
    };

    let text = format!("a later edit lost {}; {remedy}", list_fields(&fields));
    selection.world.cautions.entry(name.clone()).or_default().insert(text);
}

/// Returns whether an edit did more than remove fields, and lost nothing but those.
fn can_keep_the_rest(name: &Name, before: &Value, after: &Value) -> bool {
    let inverse = || Inverse::of_edit(before.clone(), after.clone());
    let reverted = inverse().apply(after).content;
    let repaired = inverse().of_removals().apply(after).content;

    let did_more = repaired != reverted;
    did_more && damage::missing_fields(name, before, &document::with_content(after.clone(), repaired)).is_empty()
}
