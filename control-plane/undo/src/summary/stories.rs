//! Moves a change to the request that it belongs to, so that one mistake has one command.

use super::Requests;
use crate::Name;
use crate::backups::Moment;
use crate::change::{Action, Change, damage};
use crate::name::VOLUMES;
use crate::timeline::Timeline;
use std::collections::{BTreeMap, BTreeSet};

/// The moments of some changes of each object, with the request that each belongs to.
type Index<'a> = BTreeMap<&'a Name, BTreeMap<Moment, Moment>>;

fn index<'a>(requests: &Requests<'a>, is_wanted: impl Fn(&Action<'_>) -> bool) -> Index<'a> {
    let mut index = Index::new();
    for (request, changes) in requests {
        for change in changes.iter().filter(|change| is_wanted(&change.action)) {
            index.entry(change.name).or_default().insert(change.moment, *request);
        }
    }
    index
}

/// Joins each creation to the deletion that freed its name. Undoing it alone would leave no object at all.
pub(super) fn join_recreations<'a>(requests: &mut Requests<'a>, doubtful: &mut Requests<'a>) {
    let is_deletion = |action: &Action<'_>| matches!(action, Action::Deleted);
    let (deletions, doubtful_deletions) = (index(requests, is_deletion), index(doubtful, is_deletion));
    let deleting_request = |deletions: &Index<'_>, change: &Change<'_>| {
        // An undo never replaces a volume.
        let can_be_replaced = matches!(change.action, Action::Created) && change.name.resource != VOLUMES;
        let (_, request) = deletions.get(change.name)?.range(..=change.moment).next_back()?;
        can_be_replaced.then_some(*request)
    };

    for (request, changes) in std::mem::take(requests) {
        for change in changes {
            let deletion = deleting_request(&deletions, &change);
            match deleting_request(&doubtful_deletions, &change).filter(|doubted| Some(*doubted) > deletion) {
                Some(doubted) => doubtful.entry(doubted).or_default().push(change),
                None => requests.entry(deletion.unwrap_or(request)).or_default().push(change),
            }
        }
    }
}

/// Joins damage to the last edit of the object that caused it. Returns the damage that has no such edit.
pub(super) fn join_damage<'a>(requests: &mut Requests<'a>, all: Vec<Change<'a>>) -> Vec<Change<'a>> {
    let edits = index(requests, |action| matches!(action, Action::Edited(_)));
    let causing_request = |change: &Change<'_>| {
        let (_, request) = edits.get(&damage::cause(change.name)?)?.range(..change.moment).next_back()?;
        Some(*request)
    };

    let mut unexplained = Vec::new();
    let mut explained = BTreeSet::new();
    for change in all {
        match causing_request(&change) {
            Some(request) if explained.insert((change.name, request)) => {
                requests.entry(request).or_default().push(change);
            }
            Some(_) => {}
            None => unexplained.push(change),
        }
    }
    unexplained
}

/// Returns whether a deleted Node's machine is back, and so was not terminated.
pub(super) fn has_registered_again(timeline: &Timeline<'_>, deletion: &Change<'_>) -> bool {
    deletion.name.resource == "nodes" && timeline.intact_at(deletion.name, timeline.window.until).is_some()
}
