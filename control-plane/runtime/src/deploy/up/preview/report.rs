//! A plan as data, and its text form. The JSON form is documented in `docs/kubernetes/plan.md`.

use crate::deploy::cloudformation;
use crate::deploy::up::diff::{Change, Roll};
use crate::deploy::up::exposure::{self, Exposure};
use control_plane_aws::{ChangeAction, ResourceChange};
use serde::{Serialize, Serializer};
use serde_json::json;

#[derive(Default, Serialize)]
pub(super) struct Report {
    #[serde(skip)]
    pub(super) heading: Vec<String>,
    pub(super) cluster: String,
    pub(super) account: String,
    pub(super) region: String,
    pub(super) actions: Vec<Step>,
    /// The union of the rolls of all settings.
    pub(super) roll: Roll,
    pub(super) exposure: Vec<Exposure>,
    pub(super) warnings: Vec<String>,
    pub(super) next: Vec<String>,
}

/// One action of `up`. Only those on a stack have settings and resources.
#[derive(Default, Serialize)]
pub(super) struct Step {
    pub(super) action: &'static str,
    pub(super) description: String,
    pub(super) settings: Vec<Change>,
    #[serde(serialize_with = "serialize_resources")]
    pub(super) resources: Vec<ResourceChange>,
}

impl Report {
    /// The text form, without a final newline.
    pub(super) fn text(&self) -> String {
        let mut actions = Vec::new();
        for Step { description, settings, resources, .. } in &self.actions {
            actions.push(format!("* {description}"));
            let details = settings.iter().flat_map(Change::lines).chain(resources.iter().map(cloudformation::describe));
            actions.extend(details.map(|line| format!("    {line}")));
        }
        let table = if self.exposure.is_empty() { String::new() } else { exposure::table(&self.exposure) };
        let warnings = self.warnings.iter().map(|warning| format!("warning: {warning}"));
        let closing: Vec<String> = warnings.chain(self.next.iter().cloned()).collect();
        let paragraphs = [self.heading.join("\n"), actions.join("\n"), table.trim_end().into(), closing.join("\n")];
        paragraphs.into_iter().filter(|paragraph| !paragraph.is_empty()).collect::<Vec<_>>().join("\n\n")
    }
}

fn serialize_resources<S: Serializer>(changes: &[ResourceChange], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(changes.iter().map(|ResourceChange { action, logical_id, kind, properties }| {
        let action = match action {
            ChangeAction::Create => "create",
            ChangeAction::Update => "update",
            ChangeAction::Replace => "replace",
            ChangeAction::Delete => "delete",
        };
        json!({"action": action, "logical_id": logical_id, "type": kind, "properties": properties})
    }))
}
