//! Decides which change an operator means by some names, by two times, or by a Helm release. Does no I/O.

use crate::undo::point::deletions::Deletion;
use crate::{Name, Window};

/// What the deltas and the cluster say about one name.
#[derive(Debug)]
pub(super) struct Story {
    pub(super) name: Name,
    /// The last deletion of each object that has had the name, oldest first.
    pub(super) deletions: Vec<Deletion>,
    /// The revision of the last change of content since then.
    pub(super) last_edit: Option<i64>,
    /// That of a still later change of the owners or finalizers.
    pub(super) later_lifecycle_edit: Option<i64>,
    pub(super) now: Now,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Now {
    Absent,
    Terminating,
    Intact,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Decision<'a> {
    Deletion(&'a Deletion),
    /// From the first object's deletion to the last one's.
    Deletions(Window),
    LastEdit(&'a Name, i64),
    /// The object has been terminating for longer than the backups reach.
    OldDeletion,
    OldDeletionAmongOthers(&'a Name),
    /// The last edit cannot be reverted, and an earlier one must not be taken for it.
    Irreversible {
        name: &'a Name,
        revision: i64,
        earlier_edit: i64,
    },
    /// Several deleted objects have had the name.
    Ambiguous(&'a Story),
    NotDeleted(&'a Story),
}

/// There must be at least one story.
pub(super) fn decide(stories: &[Story], reverts: bool) -> Decision<'_> {
    if let [Story { name, last_edit: Some(edit), later_lifecycle_edit, .. }] = stories
        && reverts
    {
        return match *later_lifecycle_edit {
            Some(revision) => Decision::Irreversible { name, revision, earlier_edit: *edit },
            None => Decision::LastEdit(name, *edit),
        };
    }

    let mut deletions = Vec::new();
    for story in stories {
        match (&story.deletions[..], story.now) {
            ([only], _) => deletions.push(only),
            ([_, _, ..], _) => return Decision::Ambiguous(story),
            ([], Now::Absent | Now::Intact) => return Decision::NotDeleted(story),
            ([], Now::Terminating) if stories.len() == 1 => return Decision::OldDeletion,
            ([], Now::Terminating) => return Decision::OldDeletionAmongOthers(&story.name),
        }
    }

    deletions.sort_by_key(|deletion| deletion.before);
    match deletions[..] {
        [first, .., last] => Decision::Deletions(Window { after: first.before, until: last.before + 1 }),
        _ => Decision::Deletion(deletions[0]),
    }
}

/// An object that was restored and deleted again is still one object.
pub(super) fn last_of_each(all: Vec<Deletion>) -> Vec<Deletion> {
    let mut last: Vec<Deletion> = Vec::new();
    for deletion in all {
        if let Some(uid) = deletion.uid() {
            last.retain(|earlier| earlier.uid() != Some(uid));
        }
        last.push(deletion);
    }
    last
}

/// What the backups have of `--since`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Start {
    Revision(i64),
    BeforeBackups { oldest: i64 },
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Period {
    Covered(Window),
    /// The backups have only this part, and undoing a part must not pass for undoing the whole.
    PartlyCovered(Window),
    Reversed,
}

/// `last` is the revision of `--until`, or else the latest.
pub(super) fn period(start: Start, last: i64, has_until: bool) -> Period {
    match start {
        Start::BeforeBackups { oldest } => Period::PartlyCovered(Window { after: oldest, until: last }),
        Start::Revision(after) if last < after && has_until => Period::Reversed,
        // The latest revision was read first, so a `--since` of just now can be later.
        Start::Revision(after) => Period::Covered(Window { after, until: last.max(after) }),
    }
}

#[derive(Debug)]
pub(super) enum Uninstall {
    Only(Box<Deletion>),
    Several(Vec<Deletion>),
    NotFound,
    /// The last record does not show whether its deletion was an uninstall.
    Unreadable(String),
}

/// Takes the deletions of a release's records, oldest first.
pub(super) fn uninstall(all: Vec<Deletion>) -> Uninstall {
    if let Some(problem) = all.last().and_then(|deletion| deletion.object.as_ref()?.problem.as_ref()) {
        return Uninstall::Unreadable(problem.clone());
    }

    let mut found = uninstalls(all);
    match found.len() {
        0 => Uninstall::NotFound,
        1 => Uninstall::Only(Box::new(found.remove(0))),
        _ => Uninstall::Several(found),
    }
}

/// Returns the uninstalls that the operator may mean, among the deletions of a release's records, oldest first.
///
/// An uninstall was undone if its record was deleted again. Only the last one can then still be meant.
fn uninstalls(all: Vec<Deletion>) -> Vec<Deletion> {
    let last = all.iter().rfind(|deletion| deletion.is_uninstall).cloned();

    let mut uninstalls = last_of_each(all);
    uninstalls.retain(|deletion| deletion.is_uninstall);
    uninstalls.extend(last);
    uninstalls.dedup_by_key(|deletion| deletion.before);
    uninstalls
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::object::Object;

    fn deletion(before: i64, uid: &str, is_uninstall: bool) -> Deletion {
        let object = Some(Object { uid: uid.into(), ..Object::default() });
        Deletion { before, time: jiff::Timestamp::UNIX_EPOCH, ended: None, is_uninstall, object, value: Vec::new() }
    }

    fn story(deleted_after: &[i64], now: Now) -> Story {
        let deletions = deleted_after.iter().map(|before| deletion(*before, "", false)).collect();
        Story { name: Name::default(), deletions, last_edit: None, later_lifecycle_edit: None, now }
    }

    fn summary(decision: &Decision<'_>) -> String {
        match decision {
            Decision::Deletion(deletion) => format!("revision {}", deletion.before),
            Decision::Deletions(window) => format!("window {window}"),
            Decision::LastEdit(_, edit) => format!("edit {edit}"),
            Decision::OldDeletion => "now".into(),
            Decision::OldDeletionAmongOthers(_) => "on its own".into(),
            Decision::Irreversible { .. } => "irreversible".into(),
            Decision::Ambiguous(_) => "ambiguous".into(),
            Decision::NotDeleted(_) => "not deleted".into(),
        }
    }

    #[test]
    fn names_select_their_only_deletions_or_one_last_edit() {
        let edited = || Story { last_edit: Some(9), ..story(&[4], Now::Intact) };

        for (stories, reverts, expected) in [
            (vec![story(&[4], Now::Absent)], false, "revision 4"),
            (vec![story(&[7], Now::Absent), story(&[4], Now::Terminating)], false, "window 5..8"),
            (vec![story(&[4, 7], Now::Absent)], false, "ambiguous"),
            (vec![story(&[4], Now::Absent), story(&[], Now::Intact)], false, "not deleted"),
            (vec![story(&[], Now::Terminating)], false, "now"),
            (vec![story(&[], Now::Terminating), story(&[4], Now::Absent)], false, "on its own"),
            (vec![edited()], true, "edit 9"),
            (vec![edited()], false, "revision 4"),
            (vec![Story { later_lifecycle_edit: Some(12), ..edited() }], true, "irreversible"),
        ] {
            assert_eq!(summary(&decide(&stories, reverts)), expected, "{stories:?}");
        }
    }

    #[test]
    fn a_period_is_undone_whole_or_not_at_all() {
        let window = |after, until| Window { after, until };

        for (start, last, has_until, expected) in [
            (Start::Revision(4), 9, true, Period::Covered(window(4, 9))),
            (Start::Revision(9), 4, true, Period::Reversed),
            (Start::Revision(9), 4, false, Period::Covered(window(9, 9))),
            (Start::BeforeBackups { oldest: 6 }, 9, false, Period::PartlyCovered(window(6, 9))),
        ] {
            assert_eq!(period(start, last, has_until), expected, "{start:?} to {last}");
        }
    }

    #[test]
    fn an_uninstall_that_was_undone_is_not_meant_unless_it_is_the_last() {
        for (deletions, expected) in [
            (vec![deletion(1, "a", true), deletion(2, "a", true)], &[2][..]),
            (vec![deletion(1, "a", true), deletion(2, "b", true)], &[1, 2]),
            (vec![deletion(1, "a", true), deletion(2, "a", false)], &[1]),
            (vec![deletion(1, "a", false)], &[]),
        ] {
            let found: Vec<i64> = uninstalls(deletions).iter().map(|deletion| deletion.before).collect();

            assert_eq!(found, expected);
        }
    }
}
