//! Condenses the progress of single objects to one line per add-on.

use addons::{Action, Change, Readiness};
use std::collections::BTreeMap;

/// The progress of a plan.
pub(super) struct Tally {
    total: usize,
    addons: BTreeMap<String, Counts>,
}

#[derive(Default)]
struct Counts {
    remaining: usize,
    created: usize,
    updated: usize,
}

impl Tally {
    pub(super) fn new(changes: &[Change]) -> Self {
        let mut addons = BTreeMap::<String, Counts>::new();
        for change in changes {
            addons.entry(change.addon.clone()).or_default().remaining += 1;
        }
        Self { total: changes.len(), addons }
    }

    /// Records a finished change, and returns the lines to print. Objects that were created or updated are counted until
    /// their add-on is done. Other changes, such as deletions, are rare and matter, so each keeps its line.
    pub(super) fn record(&mut self, change: &Change) -> Vec<String> {
        let counts = self.addons.entry(change.addon.clone()).or_default();
        counts.remaining = counts.remaining.saturating_sub(1);
        let mut lines = Vec::new();
        match change.action {
            Action::Create(_) => counts.created += 1,
            Action::Update { .. } => counts.updated += 1,
            _ => lines.push(format!("  {change}")),
        }
        let parts = [(counts.created, "created"), (counts.updated, "updated")].into_iter();
        let parts: Vec<String> =
            parts.filter(|(count, _)| *count > 0).map(|(count, verb)| format!("{count} {verb}")).collect();
        if counts.remaining == 0 && !parts.is_empty() {
            lines.push(format!("  {}: {}", change.addon, parts.join(", ")));
        }
        lines
    }

    pub(super) fn status(&self) -> String {
        let remaining: usize = self.addons.values().map(|counts| counts.remaining).sum();
        format!("applying the add-ons: {} of {} changes done", self.total - remaining, self.total)
    }
}

/// The objects that are not ready, by add-on.
#[derive(Default)]
pub(super) struct Pending(BTreeMap<String, BTreeMap<String, String>>);

impl Pending {
    pub(super) fn update(&mut self, state: &Readiness) {
        let objects = self.0.entry(state.addon.clone()).or_default();
        match &state.waiting {
            Some(reason) => objects.insert(state.object.to_string(), reason.clone()),
            None => objects.remove(&state.object.to_string()),
        };
    }

    /// Describes the first pending object of each add-on.
    pub(super) fn lines(&self) -> Vec<String> {
        let line = |(addon, objects): (&String, &BTreeMap<String, String>)| {
            let (object, reason) = objects.first_key_value()?;
            let more = if objects.len() > 1 { format!(" (and {} more)", objects.len() - 1) } else { String::new() };
            Some(format!("{addon}: {object}: {reason}{more}"))
        };
        self.0.iter().filter_map(line).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use addons::Object;
    use control_plane_runtime::cluster::ClusterFile;
    use std::collections::BTreeSet;

    fn objects() -> Vec<Object> {
        let mut file = ClusterFile::local(6443);
        file.clusters[0].addons.aws = false;
        file.clusters[0].addons.api_host = Some("127.0.0.1".into());
        addons::render(&file.addons(&file.clusters[0], addons::Facts::default())).unwrap().objects
    }

    fn change(object: &Object, action: fn(Object) -> Action) -> Change {
        Change { addon: object.addon.clone(), object: object.id.clone(), action: action(object.clone()) }
    }

    #[test]
    fn an_installation_prints_one_line_per_addon() {
        let changes: Vec<Change> = objects().iter().map(|object| change(object, Action::Create)).collect();
        let mut tally = Tally::new(&changes);
        let lines: Vec<String> = changes.iter().flat_map(|change| tally.record(change)).collect();
        let addons: BTreeSet<&String> = changes.iter().map(|change| &change.addon).collect();
        assert_eq!(lines.len(), addons.len(), "{lines:#?}");
        let count = changes.iter().filter(|change| change.addon == "coredns").count();
        assert!(lines.contains(&format!("  coredns: {count} created")), "{lines:#?}");
        assert_eq!(tally.status(), format!("applying the add-ons: {0} of {0} changes done", changes.len()));
    }

    #[test]
    fn a_deletion_keeps_its_own_line() {
        let deletion = [change(&objects()[0], Action::Delete)];
        assert_eq!(Tally::new(&deletion).record(&deletion[0]), [format!("  {}", deletion[0])]);
    }

    #[test]
    fn an_addon_has_one_live_line_until_all_its_objects_are_ready() {
        let objects: Vec<Object> = objects().into_iter().filter(|object| object.addon == "coredns").collect();
        let mut pending = Pending::default();
        let mut update = |index: usize, waiting: Option<&str>| {
            let (addon, object) = ("coredns".into(), objects[index].id.clone());
            pending.update(&Readiness { addon, object, waiting: waiting.map(Into::into) });
            pending.lines()
        };
        update(0, Some("starting"));
        assert!(update(1, Some("starting")).concat().ends_with(": starting (and 1 more)"));
        assert_eq!(update(0, None), [format!("coredns: {}: starting", objects[1].id)]);
        assert_eq!(update(1, None), [""; 0]);
    }
}
