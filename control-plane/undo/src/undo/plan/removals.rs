//! Decides which created objects are safe to remove.

use super::{Verdict, Verdicts, World};
use crate::name::{CLAIMS, VOLUMES};
use crate::object::{Details, Object};
use crate::timeline::Uid;
use crate::{Name, Window};
use std::collections::{BTreeMap, BTreeSet};

/// The objects that Kubernetes deletes with each UID.
pub(in super::super) type Dependents = BTreeMap<String, Vec<Dependent>>;

#[derive(Debug)]
pub(in super::super) struct Dependent {
    pub(in super::super) name: Name,
    pub(in super::super) uid: String,
}

/// The deletion of these destroys data, or objects that the undo knows nothing about.
pub(in super::super) fn is_never_removed(name: &Name) -> bool {
    name.is_container() || matches!(name.resource.as_str(), CLAIMS | VOLUMES)
}

impl World {
    pub(super) fn judge_removal(&self, name: &Name, created: &Object, verdicts: &Verdicts) -> Verdict {
        if let Some(problem) = &created.problem {
            return Verdict::Refuse(problem.clone());
        }
        let Some(live) = self.live.get(name).filter(|live| live.uid == created.uid && !live.is_terminating) else {
            return Verdict::Gone;
        };

        let owns_claims =
            matches!(&live.details, Details::StatefulSet(set) if set.deletes_with_set && !set.names.is_empty());
        let reason = if is_never_removed(name) {
            "an undo never removes this kind".into()
        } else if let Some(other) = self.protected_dependent(name, &self.dependents, verdicts) {
            // A token Secret goes with its account, but has no owner reference.
            if name.resource != "serviceaccounts" {
                let command = self.commands.kubectl("delete", name, &["--cascade=orphan"]);
                return Verdict::Skip(format!("its deletion would also delete {other}; to keep that, run {command}"));
            }
            format!("its deletion would also delete {other}")
        } else if owns_claims {
            "its deletion would also delete its claims".into()
        } else if self.edited_since.contains(name) {
            let command = self.remove_with_edits(name, live);
            return Verdict::Refuse(format!("it was edited afterwards; to remove it with those edits, run {command}"));
        } else {
            return Verdict::Remove;
        };
        Verdict::Skip(format!("{reason}; if you are sure, run {}", self.commands.kubectl("delete", name, &[])))
    }

    fn remove_with_edits(&self, name: &Name, live: &Object) -> String {
        if self.is_from_earlier_epoch {
            return self.commands.kubectl("delete", name, &[]);
        }

        let [flag, revisions] = Window { after: self.start, until: live.revision }.arguments();
        self.commands.undo(name, &[&flag, &revisions, "--delete-created"])
    }

    /// Returns an object that a removal would delete, although it is older, is being restored, or is never removed.
    pub(in super::super) fn protected_dependent<'a>(
        &'a self,
        name: &Name,
        dependents: &'a Dependents,
        verdicts: &'a Verdicts,
    ) -> Option<&'a Name> {
        let root = &self.created[name].uid;
        let mut deleted = BTreeSet::from([root]);
        let mut pending = vec![root];

        while let Some(owner) = pending.pop() {
            for Dependent { name, uid } in dependents.get(owner).into_iter().flatten() {
                if is_never_removed(name) || self.older.contains(&Uid::of(uid)) {
                    return Some(name);
                }
                if deleted.insert(uid) {
                    pending.push(uid);
                }
            }
        }

        let mut restored = verdicts.iter().filter(|(_, verdict)| verdict.is_write()).map(|(name, _)| name);
        restored.find(|name| self.past[*name].owners.iter().any(|uid| deleted.contains(uid)))
    }
}
