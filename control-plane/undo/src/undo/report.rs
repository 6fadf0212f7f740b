//! Formats an undo's plan and result.

use super::Undo;
use super::plan::{self, Verdict};
use crate::document::FieldChange;
use crate::{Name, objects};
use e2d_terminal::output::Table;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The actions, and their past tenses.
const ACTIONS: [(&str, &str); 5] = [
    ("restore", "restored"),
    ("replace", "replaced"),
    ("rescue", "rescued"),
    ("revert", "reverted"),
    ("remove", "removed"),
];
const LEAVE_OUT: &str = "leave out";

struct Row<'a> {
    name: &'a Name,
    action: &'static str,
    reason: Option<String>,
}

fn describe(verdict: &Verdict) -> (&'static str, Option<&str>) {
    match verdict {
        Verdict::Restore => ("restore", None),
        Verdict::RestoreUnbound => ("restore", Some("it gets a new, empty volume")),
        Verdict::Replace => ("replace", Some("a newer object has its name")),
        Verdict::Rescue => ("rescue", Some("its deletion has not finished")),
        Verdict::Revert => ("revert", None),
        Verdict::Remove => ("remove", Some("it was created")),
        Verdict::Gone => ("gone", None),
        Verdict::Exists => ("exists", None),
        Verdict::Changed => ("exists", Some("it was changed; --revert undoes that")),
        Verdict::Skip(reason) => ("skip", Some(reason)),
        Verdict::Refuse(reason) => ("refuse", Some(reason)),
    }
}

impl Undo<'_> {
    /// Describes the plan, and what to do next. `has_succeeded` is the outcome of [`Self::run`].
    pub fn text(&self, has_succeeded: bool) -> String {
        let mut lines = vec![self.table(), self.reverted_values()];
        if let Some((name, lifetime)) = &self.target {
            lines.push(format!("{name}: {lifetime}\n"));
        }
        lines.extend(counts("deletions", &self.left_out.routine_deletions));
        lines.extend(counts("creations and edits", &self.left_out.routine_writes));
        lines.extend(self.warnings().iter().map(|warning| format!("Warning: {warning}.\n")));

        if has_succeeded {
            lines.extend(self.suggestions());
            lines.extend(self.conclusion());
        }
        lines.extend(self.take_back_command().map(|command| format!("To take this back, run {command}\n")));
        lines.concat()
    }

    pub fn json(&self, has_succeeded: bool) -> Value {
        let item = |Row { name, action, reason }: Row<'_>| {
            let mut item = json!(name);
            item["action"] = action.into();
            item["reason"] = reason.into();
            if self.has_reverted_fields(name) {
                item["fields"] = json!(self.reverted_fields(name).collect::<Vec<_>>());
            }
            item
        };
        let unquoted = |command: String| command.trim_matches('`').to_owned();

        let lifetime = self.target.as_ref().map(|(_, lifetime)| lifetime);
        let can_confirm = has_succeeded && !self.request.is_confirmed && self.plan.actions().next().is_some();
        json!({
            "revision": self.range.start(),
            "uid": lifetime.map(|lifetime| &lifetime.uid),
            "created": lifetime.map(|lifetime| lifetime.created),
            "deleted": lifetime.map(|lifetime| lifetime.deleted),
            "applied": self.request.is_confirmed && has_succeeded,
            "objects": self.planned_rows().map(item).collect::<Value>(),
            "left_out": self.left_out_rows().map(item).collect::<Value>(),
            "routine": self.left_out.routine_deletions,
            "routine_writes": self.left_out.routine_writes,
            "warnings": self.warnings(),
            "command": can_confirm.then(|| unquoted(self.confirmation())),
            "take_back": self.take_back_command().map(unquoted),
        })
    }

    fn planned_rows(&self) -> impl Iterator<Item = Row<'_>> {
        self.rows().map(|(name, verdict)| {
            let (action, reason) = describe(verdict);
            let fields = || plan::list_fields(self.reverted_fields(name).map(|field| &field.path));
            let reason = match verdict {
                Verdict::Revert if self.world.has_successor(name) => {
                    Some(format!("a newer one has its name, and gets {}", fields()))
                }
                Verdict::Revert => Some(fields()),
                Verdict::Restore => self.world.remarks.get(name).cloned(),
                _ => reason.map(Into::into),
            };
            Row { name, action, reason }
        })
    }

    fn left_out_rows(&self) -> impl Iterator<Item = Row<'_>> {
        self.left_out.objects.iter().map(|(name, reason)| Row { name, action: LEAVE_OUT, reason: Some(reason.clone()) })
    }

    fn reverted_fields(&self, name: &Name) -> impl Iterator<Item = &FieldChange> {
        let of_live = self.world.edits.get(name).map(|edit| &edit.changes);
        let fields = if self.plan.reverts.contains(name) { of_live } else { self.world.restored_fields.get(name) };
        fields.into_iter().flatten().filter(|field| !field.is_copy())
    }

    fn has_reverted_fields(&self, name: &Name) -> bool {
        let is_written = self.plan.verdicts.get(name).is_some_and(Verdict::is_write);
        self.plan.reverts.contains(name) || (is_written && self.reverted_fields(name).next().is_some())
    }

    fn warnings(&self) -> Vec<String> {
        self.caveat.iter().cloned().chain(plan::warnings(&self.world, &self.plan)).collect()
    }

    /// Objects to write come first, and refused ones last.
    fn table(&self) -> String {
        let mut rows: Vec<Row<'_>> = self.planned_rows().chain(self.left_out_rows()).collect();
        if rows.is_empty() {
            return String::new();
        }
        rows.sort_by_key(|row| (row.action == "refuse", !ACTIONS.iter().any(|(action, _)| *action == row.action)));

        let mut table = Table::new(&["ACTION", "OBJECT", "REASON"]);
        for Row { name, action, reason } in rows {
            table.row([action.into(), name.to_string(), reason.unwrap_or_default()]);
        }
        table.text()
    }

    fn reverted_values(&self) -> String {
        let paragraphs = self.plan.verdicts.keys().filter(|name| self.has_reverted_fields(name)).map(|name| {
            let fields: String = self.reverted_fields(name).map(FieldChange::brief).collect();
            format!("Fields of {name}:\n{fields}")
        });
        paragraphs.collect()
    }

    /// Returns the commands that undo more.
    fn suggestions(&self) -> Vec<String> {
        let with_flag = |flag| self.request.preview(self.range, &[flag]);
        let mut lines = Vec::new();

        if self.plan.verdicts.values().any(|verdict| *verdict == Verdict::Changed) {
            lines.push(format!("To revert the changed objects too, run {}\n", with_flag("--revert")));
        }
        if self.left_out.has_creations {
            lines.push(format!("To remove the created objects too, run {}\n", with_flag("--delete-created")));
        }
        if let Some(command) = &self.left_out.command {
            lines.push(format!("To include the changes that are not selected, run {command}\n"));
        }
        lines
    }

    fn conclusion(&self) -> Vec<String> {
        let is_applied = self.request.is_confirmed;
        let count = |action: &str| self.rows().filter(|(_, verdict)| describe(verdict).0 == action).count();
        let omissions =
            format!("{} skipped, {} refused, {} left out", count("skip"), count("refuse"), self.left_out.objects.len());

        let epoch = self.request.commands.epoch.as_ref().map_or_default(|epoch| format!(" of epoch {epoch}"));
        let origin = match self.request.take_back {
            Some(window) => super::Range::Window(window).to_string(),
            None => format!("{}{epoch}", self.range),
        };

        let taken = ACTIONS.into_iter().filter(|(action, _)| count(action) > 0);
        let taken: Vec<String> = taken
            .map(|(action, done)| format!("{} {}", if is_applied { done } else { action }, objects(count(action))))
            .collect();
        if taken.is_empty() {
            return vec![format!("There is nothing to restore from {origin} ({omissions}).\n")];
        }

        let mut summary = format!("{} from {origin}", taken.join(", "));
        let bypasses_admission = self.rows().any(|(_, verdict)| verdict.is_write() || *verdict == Verdict::Rescue);
        if is_applied {
            summary[..1].make_ascii_uppercase();
            let manner = if bypasses_admission { ", bypassing admission" } else { "" };
            return vec![format!("{summary}{manner} ({omissions}).\n")];
        }

        let mut lines = vec![format!("This would {summary} ({omissions}).\n")];
        if bypasses_admission {
            lines.push("Writing to etcd bypasses admission: webhooks, policies and quotas do not apply.\n".into());
        }
        lines.push(format!("Nothing was changed. To apply this plan, run {}\n", self.confirmation()));
        lines
    }
}

fn counts(what: &str, by_resource: &BTreeMap<String, usize>) -> Option<String> {
    let counts: Vec<String> = by_resource.iter().map(|(resource, count)| format!("{resource} ({count})")).collect();
    (!counts.is_empty()).then(|| format!("Routine {what} are left out: {}.\n", counts.join(", ")))
}
