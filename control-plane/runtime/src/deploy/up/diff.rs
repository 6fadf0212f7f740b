//! Compares the deployed template of a stack with the desired one, setting by setting. Pure.
//!
//! [`template`] reads a template, [`settings`] lists and names its values, and [`user_data`] decodes those inside the
//! machines' script. No change is left out: one without a name is listed by its logical ID and property path.

mod content;
mod settings;
pub(super) mod template;
#[cfg(test)]
pub(super) mod tests;
mod user_data;

use content::Difference;
use control_plane_aws::{ChangeAction, ResourceChange};
use serde::Serialize;
use settings::{Setting, Settings};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use template::{SECURITY_GROUP_RULE, Template};

/// Limits the added lines, and the removed lines, that are printed for one change. Security group rules are exempt.
const MAX_LINES: usize = 12;

/// A changed setting. It holds no secret. This is part of the JSON form of `plan`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Change {
    setting: String,
    #[serde(flatten)]
    difference: Difference,
    pub(super) roll: Roll,
    /// The logical IDs of the resources that have the setting.
    resources: BTreeSet<String>,
}

/// The machines that `roll` has to replace before a change takes effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Roll {
    pub(super) controllers: bool,
    pub(super) node_groups: BTreeSet<String>,
}

/// A change to one resource, before it is merged with equal changes to other resources.
struct Found {
    change: Change,
    is_named: bool,
    follows: Option<String>,
}

/// Returns the changed settings, those with a name first. `scripts` holds the settings that did not fit into the user
/// data of either template, by URL.
pub(super) fn changes(old: &Template, new: &Template, scripts: &BTreeMap<String, String>) -> Vec<Change> {
    let mut found = compare([old, new], [&settings::read(old, scripts), &settings::read(new, scripts)]);
    found.extend(unexplained(old, new, &found));
    // Derived settings come last, so that each can be merged into the change that it is derived from.
    found.sort_by_key(|one| one.follows.is_some());
    let mut merged: Vec<Found> = Vec::new();
    for one in found {
        match merged.iter_mut().find(|other| other.covers(&one)) {
            Some(other) => {
                other.change.roll.extend(&one.change.roll);
                other.change.resources.extend(one.change.resources);
            }
            None => merged.push(one),
        }
    }
    let mut changes: Vec<(bool, Change)> = merged.into_iter().map(|one| (!one.is_named, one.finish())).collect();
    changes.sort_by(|a, b| (a.0, &a.1.setting).cmp(&(b.0, &b.1.setting)));
    changes.into_iter().map(|(_, change)| change).collect()
}

/// Returns the resources that an update creates or deletes. Only a change set can tell which ones it replaces.
pub(super) fn resources(old: &Template, new: &Template) -> Vec<ResourceChange> {
    let mut changes = Vec::new();
    for (action, present, absent) in [(ChangeAction::Create, new, old), (ChangeAction::Delete, old, new)] {
        for resource in present.resources().filter(|resource| absent.resource(resource.id).is_none()) {
            let (logical_id, kind) = (resource.id.into(), resource.kind.into());
            changes.push(ResourceChange { action, logical_id, kind, properties: BTreeSet::new() });
        }
    }
    changes
}

fn compare(templates: [&Template; 2], settings: [&Settings; 2]) -> Vec<Found> {
    let mut found = Vec::new();
    for key in settings.iter().flat_map(|settings| settings.keys()).collect::<BTreeSet<_>>() {
        let ((owner, path), [old, new]) = (key, settings.map(|settings| settings.get(key)));
        let [old_content, new_content] = [old, new].map(|side| side.map(|setting| &setting.content));
        let Some(Setting { name, follows, roll, is_outline, .. }) = new.or(old) else { continue };
        let [existed, exists] = templates.map(|template| template.resource(owner).is_some());
        if old_content == new_content || (existed != exists && !is_outline) {
            continue;
        }
        let change = Change {
            setting: name.clone().unwrap_or_else(|| if existed { path.clone() } else { format!("{owner}.{path}") }),
            difference: Difference::between(old_content, new_content),
            roll: if existed && exists { roll.clone() } else { Roll::default() },
            resources: (existed || exists).then(|| owner.clone()).into_iter().collect(),
        };
        let follows = follows.clone().filter(|_| old.is_none_or(|old| old.follows == *follows));
        found.push(Found { change, is_named: name.is_some(), follows });
    }
    found
}

/// Lists the resources that differ although all their settings are equal. A launch template still gets a new version.
fn unexplained(old: &Template, new: &Template, found: &[Found]) -> Vec<Found> {
    let differing = new.resources().filter(|resource| {
        resource.kind != SECURITY_GROUP_RULE
            && old.resource(resource.id).is_some_and(|body| body != resource.body)
            && !found.iter().any(|one| one.change.resources.contains(resource.id))
    });
    let describe = |resource: template::Resource<'_>| Change {
        setting: "Properties".into(),
        difference: Difference::rearranged(),
        roll: settings::machines(new, &resource),
        resources: [resource.id.to_owned()].into(),
    };
    differing.map(|resource| Found { change: describe(resource), is_named: false, follows: None }).collect()
}

impl Found {
    /// Whether this change already tells the operator about another.
    fn covers(&self, other: &Self) -> bool {
        let (a, b) = (&self.change, &other.change);
        let is_followed = self.follows.is_none() && other.follows.as_ref() == Some(&a.setting);
        is_followed || (&a.setting, &a.difference) == (&b.setting, &b.difference)
    }

    /// Puts the logical IDs in front of a property path.
    fn finish(self) -> Change {
        let ids: Vec<&str> = self.change.resources.iter().map(String::as_str).collect();
        if self.is_named || ids.is_empty() {
            return self.change;
        }
        let owner = match ids[..] {
            [id] => id.to_owned(),
            [first, _, _, _, ..] => format!("{{{first} and {} more}}", ids.len() - 1),
            _ => format!("{{{}}}", ids.join(",")),
        };
        Change { setting: format!("{owner}.{}", self.change.setting), ..self.change }
    }
}

impl Roll {
    pub(super) fn extend(&mut self, other: &Self) {
        self.controllers |= other.controllers;
        self.node_groups.extend(other.node_groups.iter().cloned());
    }

    pub(super) fn is_needed(&self) -> bool {
        self.controllers || !self.node_groups.is_empty()
    }
}

impl fmt::Display for Roll {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<&str> = self.node_groups.iter().map(String::as_str).collect();
        let plural = if names.len() > 1 { "s" } else { "" };
        let groups = (!names.is_empty()).then(|| format!("node group{plural} {}", names.join(", ")));
        let parts: Vec<String> = self.controllers.then(|| "the controllers".into()).into_iter().chain(groups).collect();
        f.write_str(&parts.join(" and "))
    }
}

impl Change {
    /// Formats the change for `plan`: a heading marked `+`, `-` or `~`, then any removed and added items. Control
    /// characters are escaped.
    pub(super) fn lines(&self) -> Vec<String> {
        let setting = &self.setting;
        let Difference { old, new, removed, added } = &self.difference;

        let mut head = match (old, new) {
            // The values are summaries, such as the size of a file, and can be equal although the content differs.
            (Some(old), Some(new)) if old == new => format!("~ {setting}: {new}, with different content"),
            (Some(old), Some(new)) => format!("~ {setting}: {old} -> {new}"),
            (None, Some(new)) => format!("+ {setting}: {new}"),
            (Some(old), None) => format!("- {setting}: {old}"),
            // A list, whose changed items follow.
            (None, None) => format!("~ {setting}:"),
        };
        if self.roll.is_needed() {
            head = format!("{head}  # needs a roll of {}", self.roll);
        }

        // Long lists are cut off, but the operator must see every changed security group rule.
        let is_security_group = setting.ends_with(" ingress");
        let limit = if is_security_group { usize::MAX } else { MAX_LINES };
        let mut lines = vec![head];
        for (sign, all) in [('-', removed), ('+', added)] {
            lines.extend(all.iter().take(limit).map(|line| format!("    {sign} {line}")));
            if all.len() > limit {
                let omitted = all.len() - limit;
                lines.push(format!("    {sign} {omitted} more; `control-plane plan --output json` lists all"));
            }
        }

        lines.iter().map(|line| escape(line)).collect()
    }
}

/// Escapes control characters, which could move the cursor or forge a line of the plan.
fn escape(text: &str) -> String {
    let escape = |c: char| if c.is_control() { c.escape_default().collect() } else { String::from(c) };
    text.chars().map(escape).collect()
}
