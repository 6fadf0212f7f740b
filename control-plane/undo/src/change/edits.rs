//! Tells the edits of people from those of Kubernetes and of other programs, by their field managers.

use super::{
    Action, Cause, Change, OWN_MANAGERS, UNDO_MANAGER, Visitor, damage, is_infrastructure, is_own, is_transient,
};
use crate::document::{self, Inverse, is_kubernetes, quick};
use crate::name::Name;
use crate::timeline::{Edit, Timeline};
use anyhow::Result;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::collections::BTreeMap;

/// A manager that edits an object more often in one window is a program that keeps its state there.
const MAX_EDITS: usize = 10;
/// A person can apply one manifest many times, but a script that runs kubectl does so more often still.
const MAX_KUBECTL_EDITS: usize = 50;
/// For this long after a Node registers, add-ons label and annotate it.
const SETUP_TIME: SignedDuration = SignedDuration::from_mins(10);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Author {
    Kubernetes,
    Manager(String),
    /// An update that only removes fields leaves no record of its manager.
    Unknown,
}

impl Author {
    fn of(manager: String) -> Self {
        if is_kubernetes(&manager) { Self::Kubernetes } else { Self::Manager(manager) }
    }

    fn manager(&self) -> Option<&str> {
        if let Self::Manager(manager) = self { Some(manager) } else { None }
    }

    fn is_program(&self, edits: usize) -> bool {
        let may_be_kubectl = self.manager().is_none_or(|manager| manager.starts_with("kubectl"));
        edits > if may_be_kubectl { MAX_KUBECTL_EDITS } else { MAX_EDITS }
    }

    pub(crate) fn is(&self, name: &str) -> bool {
        self.manager() == Some(name)
    }
}

/// Returns who changed the content between two decrypted values, or `None` if it is the same.
pub(crate) fn author(name: &Name, old: &[u8], new: &[u8]) -> Option<Author> {
    if quick::have_same_content(old, new) {
        return None;
    }
    if let Some(manager) = quick::manager(old, new) {
        return Some(Author::of(manager));
    }

    // An unreadable object may have been edited.
    let (Ok(old), Ok(new)) = (document::parse(old), document::parse(new)) else { return Some(Author::Unknown) };
    if document::has_kept_content(&old, &new) {
        return None;
    }

    let by_manager = document::managers(&old, &new).into_iter().map(Author::of).max();
    let is_by_kubernetes = || document::is_status_write(&old, &new) || is_removal_by_kubernetes(name, &old, &new);
    Some(by_manager.unwrap_or_else(|| if is_by_kubernetes() { Author::Kubernetes } else { Author::Unknown }))
}

/// A controller removes what it has set, such as the last address of a Service or the last taint of a Node.
fn is_removal_by_kubernetes(name: &Name, old: &Value, new: &Value) -> bool {
    let is_controlled =
        document::items(&new["metadata"]["ownerReferences"]).iter().any(|one| one["controller"] == true);
    let is_maintained = is_controlled || matches!(name.resource.as_str(), "csinodes" | "endpoints" | "nodes");

    // The kubelet sets labels, but removes none. Endpoints and their slices follow the labels of their Service.
    let copies_labels = name.resource.starts_with("endpoint") && !damage::has_persons_content(old);
    let has_same_labels = copies_labels || old["metadata"]["labels"] == new["metadata"]["labels"];
    let has_same_taints = document::lasting_taints(old) == document::lasting_taints(new);

    is_maintained && has_same_labels && has_same_taints && Inverse::to_state(new.clone(), old).is_empty()
}

pub(super) fn for_each<'a>(timeline: &'a Timeline<'a>, each: Visitor<'a, '_>) -> Result<()> {
    for (name, edits) in &timeline.edits {
        for (edit, cause) in classify(timeline, name, edits)? {
            each(Change { name, moment: edit.moment, action: Action::Edited(edit), cause });
        }
    }
    Ok(())
}

/// Returns the cause of each of an object's edits that changed its content.
pub(crate) fn classify<'a>(timeline: &Timeline<'_>, name: &Name, edits: &'a [Edit]) -> Result<Vec<(&'a Edit, Cause)>> {
    if is_transient(name) {
        return Ok(edits.iter().map(|edit| (edit, Cause::Routine)).collect());
    }

    let mut authors = Vec::new();
    let mut counts = BTreeMap::<Author, usize>::new();
    for edit in edits {
        if let Some(author) = timeline.author(name, edit)? {
            *counts.entry(author.clone()).or_default() += 1;
            authors.push((edit, author));
        }
    }

    let is_by_kubernetes_alone = counts.keys().all(|author| *author == Author::Kubernetes);
    let controllers = match edits.last() {
        Some(last) if !is_by_kubernetes_alone => {
            timeline.document(name, last.after).ok().as_ref().and_then(damage::controllers)
        }
        _ => None,
    };

    let cause = |edit: &Edit, author: &Author| {
        let is_own_manager = OWN_MANAGERS.iter().any(|manager| author.is(manager));
        let is_controller = controllers.iter().flatten().any(|manager| author.is(manager));
        // An undo never writes these, and their controller corrects any edit.
        let is_generated = name.resource == "endpointslices" && controllers.is_some();
        let is_routine =
            is_own_manager || is_controller || is_generated || is_own(name) || name.helm_release().is_some();

        if *author == Author::Kubernetes {
            Cause::System
        } else if is_routine || sets_up_a_node(timeline, name, edit, author) {
            Cause::Routine
        } else if author.is_program(counts[author]) {
            Cause::Program
        } else if controllers.is_some() || is_infrastructure(name) {
            Cause::Doubtful("a controller may have changed it")
        } else {
            Cause::Request(edit.moment)
        }
    };
    let apparent = authors.iter().map(|(edit, author)| (*edit, author, cause(edit, author)));

    let programs =
        counts.iter().filter(|(author, count)| author.is_program(**count)).filter_map(|(author, _)| author.manager());
    find_damage(timeline, name, apparent, &programs.collect::<Vec<_>>())
}

/// An edit is routine only if it lost nothing that a person had written.
fn find_damage<'a, 'b>(
    timeline: &Timeline<'_>,
    name: &Name,
    edits: impl Iterator<Item = (&'a Edit, &'b Author, Cause)>,
    programs: &[&str],
) -> Result<Vec<(&'a Edit, Cause)>> {
    let mut causes: Vec<(&Edit, Cause)> = Vec::new();

    for (edit, author, cause) in edits {
        let looks_routine = matches!(cause, Cause::System | Cause::Routine | Cause::Program);
        let programs: Vec<&str> = programs.iter().copied().chain(author.manager()).collect();

        // Once Kubernetes has taken over hand-written Endpoints, it keeps rewriting them.
        let follows_damage = causes.last().is_some_and(|(_, previous)| *previous == Cause::Damage);
        let is_takeover = follows_damage && cause == Cause::System && name.resource == "endpoints";

        let is_damage = is_takeover || (looks_routine && timeline.is_damage(name, edit, &programs)?);
        causes.push((edit, if is_damage { Cause::Damage } else { cause }));
    }
    Ok(causes)
}

/// Returns whether a program changed only the labels or annotations of a new Node.
fn sets_up_a_node(timeline: &Timeline<'_>, name: &Name, edit: &Edit, author: &Author) -> bool {
    let is_by_program = matches!(author, Author::Manager(manager) if !manager.starts_with("kubectl"));
    if name.resource != "nodes" || !is_by_program || author.is(UNDO_MANAGER) {
        return false;
    }
    let (Ok(old), Ok(new)) = (timeline.document(name, edit.before), timeline.document(name, edit.after)) else {
        return false;
    };

    let created = new["metadata"]["creationTimestamp"].as_str().and_then(|time| time.parse::<Timestamp>().ok());
    old["spec"] == new["spec"] && created.is_some_and(|created| edit.moment.time.duration_since(created) < SETUP_TIME)
}
