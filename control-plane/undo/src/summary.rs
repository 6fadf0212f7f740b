//! Groups changes into bursts, each of which may be one mistake.

use super::backups::Moment;
use super::timeline::Timeline;
use super::timeline::causes::{self, Cause};
use super::timeline::graph::Graph;
use super::{Backups, Commands, Filter, Keyring, Name, Window};
use crate::Point;
use anyhow::Result;
use e2d_terminal::output::note;
use jiff::{SignedDuration, Timestamp};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The longest pause between the requests of one burst.
const MAX_PAUSE: SignedDuration = SignedDuration::from_secs(5);
const DEFAULT_PERIOD: &str = "1h";

/// The fields are those of `--output json`.
#[derive(Debug, Serialize)]
pub struct Burst {
    pub(crate) time: Timestamp,
    /// `deleted` or `changed`.
    pub event: &'static str,
    pub(crate) first_revision: i64,
    pub(crate) last_revision: i64,
    pub(crate) namespaces: BTreeSet<String>,
    /// In the order of their changes.
    pub(crate) objects: Vec<Name>,
    /// The command that previews its undo.
    pub(crate) command: String,
}

impl Burst {
    pub fn describe(&self) -> String {
        let Burst { time, event, command, .. } = self;
        let count = crate::objects(self.objects.len());
        let place = if self.namespaces.is_empty() {
            "cluster-wide".into()
        } else {
            format!("in {}", first_few(self.namespaces.iter()))
        };
        format!("{time:.0}  {count} {event} {place}\n  {}\n  undo: `{command}`\n", first_few(self.objects.iter()))
    }
}

fn first_few(mut items: impl ExactSizeIterator<Item: ToString>) -> String {
    let shown: Vec<String> = items.by_ref().take(3).map(|item| item.to_string()).collect();
    match items.len() {
        0 => shown.join(", "),
        rest => format!("{} and {rest} more", shown.join(", ")),
    }
}

pub async fn read(
    backups: &Backups,
    keyring: &Keyring,
    filter: &Filter,
    since: Option<Point>,
    commands: &Commands,
) -> Result<Vec<Burst>> {
    let mut start = if since.is_some() { backups.start(since).await? } else { default_start(backups).await? };
    loop {
        let mut timeline = Timeline::new(keyring, start)?;
        timeline.read_state(backups, &|_| true).await?;
        timeline.read_changes(backups, None).await?;

        let Some(rollback) = timeline.rollback else {
            note(&format!("searched the changes from revision {start} to {}", timeline.window.until));
            return bursts(&timeline, filter, commands);
        };
        note(&format!("the cluster was restored at revision {rollback}, so earlier changes are left out"));
        start = rollback + 1;
    }
}

async fn default_start(backups: &Backups) -> Result<i64> {
    let start = match backups.start(Some(Point::Time(DEFAULT_PERIOD.into()))).await {
        Err(error) if crate::code::is_not_covered(&error) => return backups.start(None).await,
        other => other?,
    };
    note("showing the last hour; pass --since for more");
    Ok(start)
}

/// The changes that each request caused, with their revisions.
type Requests<'a> = BTreeMap<Moment, Vec<(&'a Name, i64)>>;

fn bursts(timeline: &Timeline<'_>, filter: &Filter, commands: &Commands) -> Result<Vec<Burst>> {
    let mut deletions = Requests::new();
    let mut doubtful = 0;
    for (name, moment, cause) in causes::of_deletions(&Graph::new(timeline))? {
        match cause {
            _ if !filter.matches_name(name) => {}
            Cause::Request(root) => deletions.entry(root).or_default().push((name, moment.revision)),
            Cause::Doubtful(_) => doubtful += 1,
            Cause::Routine => {}
        }
    }
    if doubtful > 0 {
        let command = commands.control_plane("history", &filter.arguments(), &["--deleted"]);
        note(&format!("left out {} that controllers may have deleted; see {command}", super::objects(doubtful)));
    }

    for name in timeline.rewritten().filter(|name| filter.matches_name(name)) {
        let command = commands.control_plane("history", &name.arguments(), &["--diff"]);
        note(&format!("left out {name}, which a program keeps rewriting; see {command}"));
    }

    let mut edits = Requests::new();
    for (name, moments) in timeline.edits().filter(|(name, _)| filter.matches_name(name)) {
        for moment in moments {
            edits.entry(*moment).or_default().push((name, moment.revision));
        }
    }

    let mut all = group(&deletions, "deleted");
    all.extend(group(&edits, "changed"));
    for burst in &mut all {
        burst.command = command(burst, filter, commands).trim_matches('`').into();
    }
    all.sort_by_key(|burst| burst.first_revision);
    Ok(all)
}

fn group(requests: &Requests<'_>, event: &'static str) -> Vec<Burst> {
    let moments: Vec<&Moment> = requests.keys().collect();
    let mut bursts = Vec::new();

    for moments in moments.chunk_by(|one, next| next.time.duration_since(one.time) <= MAX_PAUSE) {
        let mut seen = BTreeSet::new();
        let changes = moments.iter().flat_map(|moment| &requests[*moment]);
        let objects: Vec<Name> = changes.map(|(name, _)| *name).filter(|name| seen.insert(*name)).cloned().collect();

        // An undo follows a cascade by itself, so the window ends early, and stays clear of later requests. It must
        // only reach the objects of a request whose own object is filtered out.
        let end_of = |moment: &&Moment| match &requests[*moment][..] {
            [(_, first), ..] if *first == moment.revision => Some(*first),
            cascade => cascade.last().map(|(_, revision)| *revision),
        };
        bursts.push(Burst {
            time: moments[0].time,
            event,
            first_revision: moments[0].revision,
            last_revision: moments.iter().filter_map(end_of).max().unwrap_or_default(),
            namespaces: objects.iter().filter_map(Name::scope).cloned().collect(),
            objects,
            command: String::new(),
        });
    }
    bursts
}

fn command(burst: &Burst, filter: &Filter, commands: &Commands) -> String {
    let is_in_one_namespace = burst.namespaces.len() == 1 && burst.objects.iter().all(|name| name.scope().is_some());
    let mut filter = filter.clone();
    if is_in_one_namespace {
        filter.namespace = burst.namespaces.first().cloned();
    }

    let mut arguments = match &burst.objects[..] {
        [only] => only.arguments(),
        _ => filter.arguments(),
    };
    arguments.extend(Window { after: burst.first_revision - 1, until: burst.last_revision }.arguments());
    commands.control_plane("undo", &arguments, if burst.event == "changed" { &["--revert"] } else { &[] })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeline::fixture::owned_by;
    use serde_json::json;

    #[test]
    fn a_slow_cascade_is_one_burst_and_churn_is_none() {
        let keyring = Keyring::default();
        let mut timeline = Timeline::new(&keyring, 1).unwrap();
        timeline.write("deployments/shop/web", json!({}));
        timeline.write("replicasets/shop/web", owned_by("deployments/shop/web"));
        timeline.write("secrets/shop/login", json!({}));
        timeline.remove("deployments/shop/web");
        for turn in 0..20 {
            timeline.write("configmaps/shop/state", json!({"data": {"turn": turn.to_string()}}));
        }
        timeline.remove("replicasets/shop/web");
        timeline.write("secrets/shop/login", json!({"data": {"password": "bmV3"}}));

        let found = bursts(&timeline, &Filter::default(), &Commands::default()).unwrap();
        let found: Vec<_> = found.iter().map(|burst| (burst.objects.len(), burst.command.as_str())).collect();
        let expected = [
            (2, "control-plane undo -n shop --revisions 5..5"),
            (1, "control-plane undo secrets/login -n shop --revisions 27..27 --revert"),
        ];
        assert_eq!(found, expected);
    }
}
