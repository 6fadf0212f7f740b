//! Decides whether an edited object is reverted.

use super::{Verdict, World};
use crate::document::FieldChange;
use crate::object::{ClaimTemplates, Details};
use crate::undo::cluster::api;
use crate::undo::point::deletions::is_uninstalled;
use crate::{Commands, Name};
use kube::core::Status;

const MAX_LISTED_FIELDS: usize = 5;

/// What a revert would do to an object as it is now.
#[derive(Debug)]
pub(in super::super) struct Edit {
    /// From the live values to the reverted ones. Those of a Secret are hidden.
    pub(in super::super) changes: Vec<FieldChange>,
    /// The edited fields that somebody has changed again.
    pub(in super::super) conflicts: Vec<String>,
    /// The edited fields that keep a later value without a conflict.
    pub(in super::super) kept: Vec<String>,
    /// Whether it would change a protobuf field that this release does not know.
    pub(in super::super) has_unknown_field: bool,
    /// Those of the reverted object.
    pub(in super::super) result: Details,
    pub(in super::super) dry_run: DryRun,
}

#[derive(Debug)]
pub(in super::super) enum DryRun {
    NotTried,
    /// The API server would store other values than the reverted ones in these fields.
    Accepted {
        unreverted: Vec<String>,
    },
    Rejected(Box<Status>),
}

/// Formats the first few paths.
pub(in super::super) fn list_fields<'a>(paths: impl IntoIterator<Item = &'a String>) -> String {
    let mut listed: Vec<&str> = paths.into_iter().map(String::as_str).collect();
    if listed.len() > MAX_LISTED_FIELDS {
        listed.truncate(MAX_LISTED_FIELDS);
        listed.push("and more");
    }
    listed.join(", ").replace(char::is_control, "?")
}

/// `kubectl scale` alone would delete the claims of a set that has `whenScaled: Delete`.
pub(in crate::undo) fn stop_stateful_set(name: &Name, commands: &Commands) -> String {
    let patch = r#"{"spec":{"replicas":0,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}"#;
    commands.kubectl("patch", name, &["-p", patch])
}

impl World {
    /// Marking a release's record was a part of Helm's deletion.
    pub(in super::super) fn wants_revert(&self, name: &Name) -> bool {
        self.options.revert || self.inherits(name) || is_uninstalled(&self.live[name])
    }

    /// Judges an object that still has its UID, or a successor.
    pub(super) fn judge_edit(&self, name: &Name) -> Verdict {
        let Some(edit) = self.edits.get(name).filter(|edit| !edit.changes.is_empty() || !edit.conflicts.is_empty())
        else {
            return Verdict::Exists;
        };
        if !self.wants_revert(name) {
            return Verdict::Changed;
        }

        let revision = self.past[name].revision.max(self.start).to_string();
        if !edit.conflicts.is_empty() {
            let command = self.commands.undo(name, &["--revision", &revision, "--revert"]);
            let fields = list_fields(&edit.conflicts);
            return Verdict::Refuse(format!("{fields} changed again; to discard all later edits too, run {command}"));
        }
        if let Some(reason) = self.would_delete_claims(name, &edit.result) {
            return Verdict::Refuse(reason);
        }

        let diff = self.commands.control_plane("history", &name.arguments(), &["--diff"]);
        let loses_retention = matches!(edit.result, Details::Volume { is_retained: false, .. });
        if loses_retention && edit.result != self.live[name].details {
            return Verdict::Skip(format!("its past claim or reclaim policy could delete its disk; see {diff}"));
        }
        if edit.has_unknown_field {
            return Verdict::Refuse(format!("it has fields that this release cannot convert to JSON; see {diff}"));
        }

        match &edit.dry_run {
            DryRun::Rejected(status) => Verdict::Refuse(self.explain_rejection(name, status, &revision, &diff)),
            DryRun::NotTried | DryRun::Accepted { .. } => Verdict::Revert,
        }
    }

    /// Returns whether a Service has a selector, and will have none.
    pub(super) fn loses_selector(&self, name: &Name, verdict: &Verdict) -> bool {
        let result = match verdict {
            Verdict::Revert => self.edits.get(name).map(|edit| &edit.result),
            Verdict::Replace => self.past.get(name).map(|past| &past.details),
            _ => None,
        };
        let live = self.live.get(name).map(|live| &live.details);

        matches!(live, Some(Details::Service { has_selector: true, .. }))
            && matches!(result, Some(Details::Service { has_selector: false, .. }))
    }

    /// With `whenScaled: Delete`, a `StatefulSet` deletes the claims of the replicas that it loses.
    pub(super) fn would_delete_claims(&self, name: &Name, result: &Details) -> Option<String> {
        let Details::StatefulSet(ClaimTemplates { ordinals, deletes_when_scaled: true, .. }) = result else {
            return None;
        };
        let Details::StatefulSet(live) = &self.live[name].details else { return None };

        let keeps_all_replicas = live.ordinals.clone().all(|ordinal| ordinals.contains(&ordinal));
        let command = stop_stateful_set(name, &self.commands);
        (!keeps_all_replicas)
            .then(|| format!("it would scale down and delete claims; to keep them, first stop it with {command}"))
    }

    fn explain_rejection(&self, name: &Name, status: &Status, revision: &str, diff: &str) -> String {
        if let Some((_, rest)) = status.message.split_once("failed calling webhook \"") {
            let webhook = rest.split('"').next().unwrap_or_default();
            return format!("the admission webhook {webhook:?} is unreachable; restore its server first");
        }

        let holds_data = super::is_never_removed(name) || name.resource == "statefulsets";
        let remedy = if name.resource == crate::name::CRDS && self.newer(name).is_some() {
            let delete = self.commands.kubectl("delete", name, &[]);
            format!("to get the old one back, first delete the newer one and all its objects with {delete}")
        } else if status.message.contains("immutable") && !holds_data {
            let delete = self.commands.kubectl("delete", name, &["--cascade=orphan"]);
            let restore = self.commands.undo(name, &["--revision", revision]);
            format!("to get the old object back, run {delete} and then {restore}")
        } else {
            format!("see {diff}")
        };
        format!("{}; {remedy}", api::rejection(name, status))
    }

    /// Names the likely cause why fields lack their reverted values.
    pub(in super::super) fn describe_unreverted(&self, name: &Name, fields: &[String]) -> String {
        let is_lost_on_write = self.edits.get(name).is_some_and(|edit| match &edit.dry_run {
            DryRun::Accepted { unreverted } => fields.iter().any(|field| unreverted.contains(field)),
            _ => false,
        });

        let cause = match (is_lost_on_write, name.crd()) {
            (true, Some(crd)) => format!("{crd} may be outdated and prune it, or a webhook or default changes it"),
            (true, None) => "a mutating webhook or a default changes it".into(),
            (false, _) => "a controller or a pipeline has changed it again".into(),
        };
        format!("the revert of {} does not hold: {cause}", list_fields(fields))
    }
}
