//! Formats an undo's plan and result.

use super::{Undo, Verdict};
use crate::{Name, objects};
use e2d_terminal::output::Table;
use serde_json::{Value, json};

/// The actions, and their past tenses.
const ACTIONS: [(&str, &str); 4] =
    [("restore", "restored"), ("replace", "replaced"), ("rescue", "rescued"), ("revert", "reverted")];

impl Undo<'_> {
    /// Describes the plan, and what to do next if [`Self::run`] has succeeded.
    pub fn text(&self, is_accepted: bool) -> String {
        if is_accepted { plan(self) + &conclusion(self, self.request.is_confirmed) } else { plan(self) }
    }

    pub fn json(&self, is_accepted: bool) -> Value {
        json(self, self.request.is_confirmed, is_accepted)
    }
}

fn describe(verdict: &Verdict) -> (&'static str, Option<&str>) {
    match verdict {
        Verdict::Restore => ("restore", None),
        Verdict::RestoreUnbound => ("restore", Some("it gets a new, empty volume")),
        Verdict::Replace => ("replace", Some("a newer object has its name")),
        Verdict::Rescue => ("rescue", Some("its deletion has not finished")),
        Verdict::Revert => ("revert", None),
        Verdict::Exists => ("exists", None),
        Verdict::Changed => ("exists", Some("it was changed; --revert undoes that")),
        Verdict::Skip(reason) => ("skip", Some(reason)),
        Verdict::Refuse(reason) => ("refuse", Some(reason)),
    }
}

fn explain<'a>(undo: &'a Undo<'_>, name: &Name, verdict: &'a Verdict) -> (&'static str, Option<&'a str>) {
    let (action, reason) = describe(verdict);
    (action, if *verdict == Verdict::Revert { undo.edited_fields(name) } else { reason })
}

pub(super) fn has_actions(undo: &Undo<'_>) -> bool {
    undo.verdicts().values().any(Verdict::is_action)
}

fn json(undo: &Undo<'_>, is_confirmed: bool, is_accepted: bool) -> Value {
    let row = |Name { resource, namespace, name }: &Name, (action, reason): (&str, Option<&str>)| json!({"resource": resource, "namespace": namespace, "name": name, "action": action, "reason": reason});
    let objects: Value =
        undo.verdicts().iter().map(|(name, verdict)| row(name, explain(undo, name, verdict))).collect();
    let left_out: Value =
        undo.left_out.objects.iter().map(|(name, reason)| row(name, ("leave out", Some(reason)))).collect();

    let lifetime = undo.target.as_ref().map(|(_, lifetime)| lifetime);
    let can_confirm = is_accepted && !is_confirmed && has_actions(undo);
    json!({
        "revision": undo.revision(),
        "uid": lifetime.map(|lifetime| &lifetime.uid),
        "created": lifetime.map(|lifetime| lifetime.created),
        "deleted": lifetime.map(|lifetime| lifetime.deleted),
        "applied": is_confirmed && is_accepted,
        "objects": objects,
        "left_out": left_out,
        "routine": undo.left_out.routine,
        "warnings": undo.warnings(),
        "command": can_confirm.then(|| undo.confirmation().trim_matches('`').to_owned()),
    })
}

fn plan(undo: &Undo<'_>) -> String {
    // Objects to write come first, and refused ones last.
    let mut rows: Vec<_> = undo.verdicts().iter().map(|(name, verdict)| (name, explain(undo, name, verdict))).collect();
    rows.extend(undo.left_out.objects.iter().map(|(name, reason)| (name, ("leave out", Some(reason.as_str())))));
    rows.sort_by_key(|(_, (action, _))| (*action == "refuse", !ACTIONS.iter().any(|(one, _)| one == action)));

    let mut lines = Vec::new();
    if !rows.is_empty() {
        let mut table = Table::new(&["ACTION", "OBJECT", "REASON"]);
        for (name, (action, reason)) in rows {
            table.row([action.into(), name.to_string(), reason.unwrap_or_default().into()]);
        }
        lines.push(table.text());
    }

    if let Some((name, lifetime)) = &undo.target {
        lines.push(format!("{name}: {lifetime}\n"));
    }
    if !undo.left_out.routine.is_empty() {
        let counts: Vec<String> =
            undo.left_out.routine.iter().map(|(resource, count)| format!("{resource} ({count})")).collect();
        lines.push(format!("Routine deletions are left out: {}.\n", counts.join(", ")));
    }
    lines.extend(undo.warnings().iter().map(|warning| format!("Warning: {warning}.\n")));
    lines.concat()
}

fn conclusion(undo: &Undo<'_>, is_applied: bool) -> String {
    let mut lines = Vec::new();
    if let Some(command) = undo.revert_command() {
        lines.push(format!("To revert the changed objects too, run {command}\n"));
    }
    if let Some(command) = &undo.left_out.command {
        lines.push(format!("To include the other deletions, run {command}\n"));
    }

    let count = |action: &str| undo.verdicts().values().filter(|verdict| describe(verdict).0 == action).count();
    let taken = ACTIONS.into_iter().filter(|(action, _)| count(action) > 0);
    let taken: Vec<String> = taken
        .map(|(action, done)| format!("{} {}", if is_applied { done } else { action }, objects(count(action))))
        .collect();
    let mut summary = format!("{} from {}", taken.join(", "), undo.origin());
    let omissions =
        format!("{} skipped, {} refused, {} left out", count("skip"), count("refuse"), undo.left_out.objects.len());
    let bypasses_admission = undo.verdicts().values().any(|verdict| verdict.is_action() && *verdict != Verdict::Revert);

    if taken.is_empty() {
        lines.push(format!("There is nothing to restore from {} ({omissions}).\n", undo.origin()));
    } else if is_applied {
        summary[..1].make_ascii_uppercase();
        let manner = if bypasses_admission { ", bypassing admission" } else { "" };
        lines.push(format!("{summary}{manner} ({omissions}).\n"));
    } else {
        lines.push(format!("This would {summary} ({omissions}).\n"));
        if bypasses_admission {
            lines.push("Writing to etcd bypasses admission: webhooks, policies and quotas do not apply.\n".into());
        }
        lines.push(format!("Nothing was changed. To apply this plan, run {}\n", undo.confirmation()));
    }
    lines.concat()
}
