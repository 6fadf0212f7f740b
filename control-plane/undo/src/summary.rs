//! Groups what people did into bursts, each of which may be one mistake.

mod command;
mod render;
mod stories;
#[cfg(test)]
mod tests;

pub use render::describe;

use crate::backups::Moment;
use crate::catalog::{self, Epoch};
use crate::change::edits::Author;
use crate::change::{self, Action, Cause, Change, UNDO_MANAGER};
use crate::code::is_not_covered;
use crate::timeline::graph::Graph;
use crate::timeline::{Stall, Timeline};
use crate::{Backups, Commands, Filter, Keyring, Name, Point, Window, objects};
use anyhow::Result;
use command::{command, flags, is_selected};
use e2d_terminal::output::note;
use jiff::{SignedDuration, Timestamp};
use render::first_few;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The longest pause between the requests of one burst.
const MAX_PAUSE: SignedDuration = SignedDuration::from_secs(5);
const DEFAULT_PERIOD: &str = "1h";

pub struct Query<'a> {
    pub filter: &'a Filter,
    pub since: Option<Point>,
    pub only_deletions: bool,
    pub commands: &'a Commands,
}

/// The changes of one kind in a burst. The fields are those of `--output json`.
#[derive(Debug, Serialize)]
pub struct Item {
    time: Timestamp,
    /// `deleted`, `changed` or `created`.
    event: &'static str,
    first_revision: i64,
    last_revision: i64,
    namespaces: BTreeSet<String>,
    /// In the order of their changes.
    objects: Vec<Name>,
    /// The command that previews the undo of the whole burst.
    command: String,
    /// Whether an earlier undo made edits in the burst, so that the command would bring its mistake back.
    #[serde(skip)]
    has_undo: bool,
}

/// Returns the bursts, oldest first.
pub async fn read(backups: &Backups, keyring: &Keyring, query: &Query<'_>) -> Result<Vec<Item>> {
    let since = query.since.clone().unwrap_or(Point::Time(DEFAULT_PERIOD.into()));

    let error = match backups.start(Some(since.clone())).await {
        Ok(start) => {
            if query.since.is_none() {
                note("showing the last hour; pass --since for more");
            }
            return read_epoch(backups, keyring, query, start).await;
        }
        Err(error) if is_not_covered(&error) => error,
        Err(error) => return Err(error),
    };

    let Point::Time(since) = since else { return Err(error) };
    let Some(time) = catalog::past_time(&since) else { return Err(error) };
    let earlier = earlier_epochs(backups, time).await?;
    if earlier.is_empty() && query.since.is_some() {
        return Err(error);
    }

    let mut items = Vec::new();
    for epoch in earlier.iter().rev() {
        items.extend(read_earlier_epoch(&epoch.backups, keyring, query, time).await);
    }
    items.extend(read_epoch(backups, keyring, query, backups.start(None).await?).await?);
    Ok(items)
}

/// Returns the earlier epochs that may have changes since a time, newest first.
async fn earlier_epochs(backups: &Backups, time: Timestamp) -> Result<Vec<Epoch>> {
    let epochs = catalog::epochs(backups).await?;

    let count = epochs.iter().take_while(|epoch| !epoch.began_by(time)).count();
    Ok(epochs.into_iter().skip(1).take(count).collect())
}

/// An epoch that cannot be read, such as one under a retired key, must not hide the later ones.
async fn read_earlier_epoch(backups: &Backups, keyring: &Keyring, query: &Query<'_>, since: Timestamp) -> Vec<Item> {
    let epoch = backups.epoch.as_deref().unwrap_or_default();
    let read = async {
        let start = match backups.start(Some(Point::Time(since.to_string()))).await {
            Err(error) if is_not_covered(&error) => backups.start(None).await?,
            other => other?,
        };
        read_epoch(backups, keyring, query, start).await
    };

    let mut items = read.await.unwrap_or_else(|error| {
        note(&format!("left out epoch {epoch}: {error}"));
        Vec::new()
    });
    note(&format!("the backups have a gap after epoch {epoch}, and the changes in it are missing here"));

    items.retain(|item| item.time >= since);
    items
}

async fn read_epoch(backups: &Backups, keyring: &Keyring, query: &Query<'_>, mut start: i64) -> Result<Vec<Item>> {
    let commands = query.commands.in_epoch(backups.epoch.clone());
    let query = Query { since: None, commands: &commands, ..*query };

    loop {
        let mut timeline = Timeline::new(keyring, start)?;
        timeline.read_changed_objects(backups).await?;

        let Some(rollback) = timeline.rollback else {
            let place = backups.epoch.as_ref().map_or_default(|epoch| format!(" of epoch {epoch}"));
            note(&format!("searched the changes from revision {start} to {}{place}", timeline.window.until));
            return bursts(&timeline, &query);
        };
        note(&format!("the cluster was restored at revision {rollback}, so earlier changes are left out"));
        start = rollback + 1;
    }
}

/// The changes that each request caused.
type Requests<'a> = BTreeMap<Moment, Vec<Change<'a>>>;

fn bursts(timeline: &Timeline<'_>, query: &Query<'_>) -> Result<Vec<Item>> {
    let mut requests = Requests::new();
    let mut doubtful_edits = Requests::new();
    let mut doubtful_deletions = 0;
    let mut damage = Vec::new();
    let mut older = BTreeSet::new();
    let mut by_programs = Vec::new();

    change::for_each(&Graph::new(timeline), &mut |change| {
        let is_deletion = matches!(change.action, Action::Deleted);
        match change.cause {
            _ if !query.filter.matches_name(change.name) || (query.only_deletions && !is_deletion) => {}
            Cause::Request(root) => requests.entry(root).or_default().push(change),
            Cause::Doubtful(_) if is_deletion && !stories::has_registered_again(timeline, &change) => {
                doubtful_deletions += 1;
            }
            Cause::Doubtful(_) if matches!(change.action, Action::Created) => drop(older.insert(change.name)),
            Cause::Doubtful(_) => doubtful_edits.entry(change.moment).or_default().push(change),
            Cause::Damage => damage.push(change),
            Cause::Program => by_programs.push(change),
            Cause::Routine | Cause::System => {}
        }
    })?;
    report_left_out(query, doubtful_deletions, &by_programs.iter().map(|change| change.name).collect());
    report_doubts(timeline, query, &older);

    stories::join_recreations(&mut requests, &mut doubtful_edits);
    for change in stories::join_damage(&mut requests, damage) {
        doubtful_edits.entry(change.moment).or_default().push(change);
    }

    by_programs.sort_by_key(|change| change.moment);
    let grouping = Grouping { timeline, query, by_programs };
    let mut items = grouping.group(&requests)?;
    items.extend(grouping.group(&doubtful_edits)?);
    items.sort_by_key(|item| item.first_revision);
    Ok(items)
}

fn report_left_out(query: &Query<'_>, doubtful_deletions: usize, rewritten: &BTreeSet<&Name>) {
    if doubtful_deletions > 0 {
        let command = query.commands.control_plane("history", &query.filter.arguments(), &["--deleted"]);
        note(&format!("left out {} that controllers may have deleted; see {command}", objects(doubtful_deletions)));
    }

    if let Some(first) = rewritten.first() {
        let command = query.commands.control_plane("history", &first.arguments(), &["--diff"]);
        note(&format!("left out what programs keep rewriting in {}; see {command}", first_few(rewritten.iter())));
    }
}

fn report_doubts(timeline: &Timeline<'_>, query: &Query<'_>, older: &BTreeSet<&Name>) {
    if !older.is_empty() {
        let names = first_few(older.iter());
        note(&format!("left out objects that are older than their backup, and may have been restored: {names}"));
    }

    let mut adopted = change::adopted(timeline);
    adopted.retain(|name| query.filter.matches_name(name) && !query.only_deletions);
    if let Some(first) = adopted.first() {
        let command = query.commands.control_plane("history", &first.arguments(), &["--diff"]);
        note(&format!("left out the new owners of {}; see {command}", first_few(adopted.iter())));
    }

    for Stall { began, ended } in &timeline.stalls {
        note(&format!("the backups were stalled from {began:.0}, so the changes until {ended:.0} have that time"));
    }
}

struct Grouping<'a> {
    timeline: &'a Timeline<'a>,
    query: &'a Query<'a>,
    /// The edits that the summary leaves out, in order.
    by_programs: Vec<Change<'a>>,
}

impl Grouping<'_> {
    fn group(&self, requests: &Requests<'_>) -> Result<Vec<Item>> {
        let moments: Vec<&Moment> = requests.keys().collect();
        let mut items = Vec::new();

        for moments in moments.chunk_by(|one, next| next.time.duration_since(one.time) <= MAX_PAUSE) {
            let changes: Vec<&Change<'_>> = moments.iter().flat_map(|moment| &requests[*moment]).collect();
            let until = moments.iter().map(|moment| last_needed_revision(**moment, &requests[*moment])).max();
            let window = Window { after: moments[0].revision - 1, until: until.unwrap_or_default() };

            // An undo finds the consequences and the newer objects by itself.
            let (inside, later): (Vec<_>, Vec<_>) = changes.iter().partition(|change| is_selected(change, window));
            let flags = flags(&inside, &later, &self.programs_in(window, &changes)?);
            let command = command(&inside, window, flags, self.query);
            let has_undo = self.managers(changes.iter().copied())?.contains(UNDO_MANAGER);

            for wanted in ["deleted", "changed", "created"] {
                let mut seen = BTreeSet::new();
                let names = changes.iter().filter(|change| event(change) == wanted).map(|change| change.name);
                let objects: Vec<Name> = names.filter(|name| seen.insert(*name)).cloned().collect();
                if objects.is_empty() {
                    continue;
                }

                items.push(Item {
                    time: moments[0].time,
                    event: wanted,
                    first_revision: window.after + 1,
                    last_revision: window.until,
                    namespaces: objects.iter().filter_map(Name::scope).cloned().collect(),
                    objects,
                    command: command.clone(),
                    has_undo,
                });
            }
        }
        Ok(items)
    }

    /// Returns the managers of the programs that wrote during a burst. Its short window does not show what they are.
    fn programs_in(&self, window: Window, burst: &[&Change<'_>]) -> Result<BTreeSet<String>> {
        let first = self.by_programs.partition_point(|change| change.moment.revision <= window.after);
        let during = self.by_programs[first..].iter().take_while(|change| change.moment.revision <= window.until);

        let programs = self.managers(during)?;
        if programs.is_empty() {
            return Ok(programs);
        }
        Ok(&programs - &self.managers(burst.iter().copied())?)
    }

    fn managers<'c>(&self, changes: impl Iterator<Item = &'c Change<'c>>) -> Result<BTreeSet<String>> {
        let mut managers = BTreeSet::new();
        for change in changes {
            if let Action::Edited(edit) = change.action
                && let Some(Author::Manager(manager)) = self.timeline.author(change.name, edit)?
            {
                managers.insert(manager);
            }
        }
        Ok(managers)
    }
}

/// An undo follows a cascade by itself, so its window ends early, and stays clear of later requests. It must only
/// reach the objects of a request whose own object is filtered out.
fn last_needed_revision(request: Moment, changes: &[Change<'_>]) -> i64 {
    let mut revisions = changes.iter().map(|change| change.moment.revision);
    if revisions.clone().any(|revision| revision == request.revision) {
        return request.revision;
    }
    revisions.next_back().unwrap_or(request.revision)
}

fn event(change: &Change<'_>) -> &'static str {
    match change.action {
        Action::Created => "created",
        Action::Edited(_) => "changed",
        Action::Deleted => "deleted",
    }
}
