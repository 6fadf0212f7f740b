//! Formats the output of the `addons` subcommands.

use super::failure::failure;
use addons::{Action, Addon, Plan, Readiness, Rendered, Retention};
use e2d_terminal::exit::Failure;
use e2d_terminal::output::{self, Format, Table};
use std::collections::BTreeMap;

pub(super) fn list(addons: &[Addon], format: Format) -> Result<(), Failure> {
    if format == Format::Json {
        return output::print(&output::json(&addons)?);
    }
    let mut table = Table::new(&["ADD-ON", "ENABLED", "DESCRIPTION"]);
    let mut images = Table::new(&["IMAGE", "REFERENCE"]);
    for addon in addons {
        table.row([addon.name, if addon.enabled { "yes" } else { "no" }, &addon.description].map(String::from));
        for (name, reference) in &addon.images {
            images.row([name.clone(), reference.clone()]);
        }
    }
    output::print(&format!("{}\n{}", table.text(), images.text()))
}

pub(super) fn manifests(mut rendered: Rendered, show_secrets: bool) -> Result<(), Failure> {
    for secret in rendered.objects.extract_if(.., |object| object.is_sensitive() && !show_secrets) {
        output::note(&format!("omitted {}; --show-secrets includes it", secret.id));
    }
    for chart in &rendered.charts {
        output::note(&format!("omitted {}; Helm charts are not rendered offline", chart.id()));
    }
    output::print(&rendered.to_yaml().map_err(failure)?)
}

pub(super) fn plan(plan: &Plan, format: Format) -> Result<(), Failure> {
    match format {
        Format::Json => output::print(&output::json(plan)?),
        Format::Table => changes(plan).and_then(|()| summary(plan, "to change")),
    }
}

pub(super) fn changes(plan: &Plan) -> Result<(), Failure> {
    for change in &plan.changes {
        output::print(&format!("{change}\n"))?;
        if let Action::Update { fields, .. } = &change.action {
            fields.iter().try_for_each(|field| output::print(&format!("    {field}\n")))?;
        }
    }
    Ok(())
}

pub(super) fn summary(plan: &Plan, verb: &str) -> Result<(), Failure> {
    if plan.changes.iter().any(|change| matches!(change.action, Action::Keep { reason: Retention::UserData })) {
        output::note("to delete kept objects and their data, run `control-plane addons prune --delete-data`");
    }
    let kept = plan.changes.len() - plan.writes();
    output::print(&format!("{} {verb}, {} unchanged, {kept} kept\n", plan.writes(), plan.unchanged))
}

pub(super) fn status(states: &[Readiness], format: Format) -> Result<(), Failure> {
    if format == Format::Json {
        return output::print(&output::json(&states)?);
    }
    let mut addons = BTreeMap::<&str, Vec<&Readiness>>::new();
    for state in states {
        addons.entry(&state.addon).or_default().push(state);
    }
    let mut table = Table::new(&["ADD-ON", "READY", "WAITING FOR"]);
    for (name, objects) in addons {
        let ready = objects.iter().filter(|state| state.waiting.is_none()).count();
        let first = objects.iter().find_map(|state| Some(format!("{}: {}", state.object, state.waiting.as_ref()?)));
        table.row([name.into(), format!("{ready}/{}", objects.len()), first.unwrap_or_default()]);
    }
    output::print(&table.text())
}
