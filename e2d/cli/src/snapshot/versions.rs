//! `e2d snapshot versions`: shows when backups were deleted or overwritten, and how to get them back.

use super::as_of::{unlisted, view_failure};
use super::{StoreArgs, open};
use crate::code::{Code, CoreCode};
use crate::exit::{Exit, Failure};
use crate::output::{Format, Table, json, note, print};
use e2d_backup::delta;
use e2d_backup::replica::has_backups;
use e2d_backup::store::{Store, StoreError};
use e2d_core::base::id::Revision;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::store::incidents::{Past, Review, Verdict};
use e2d_runtime::store::{agent_store, versions};
use e2d_versions::{Incident, Survey};
use jiff::Timestamp;
use serde::Serialize;
use std::error::Error;
use std::fmt::Write as _;

const RESTART: &str =
    "If no node has its data any more, set any --snapshot-replica-url to an empty store, and start empty nodes with";

#[derive(Serialize)]
struct Report {
    store: String,
    /// Whether the bucket has an old version of any backup.
    has_old_versions: bool,
    now: State,
    /// Oldest first.
    incidents: Vec<Row>,
    /// The number of older incidents that are left out.
    omitted_incidents: usize,
    /// The time to recover from. It has a `problem` if the store was not whole even then.
    recovery: Option<State>,
    steps: Vec<Step>,
}

#[derive(Serialize)]
struct Row {
    began_at: Option<Timestamp>,
    ended_at: Option<Timestamp>,
    deleted: usize,
    overwritten: usize,
    before: State,
}

/// What a restore gets at a time. Without a `problem`, the store is whole.
#[derive(Serialize)]
struct State {
    time: Timestamp,
    revision: Option<Revision>,
    /// The highest revision that is known to have been backed up by then.
    written: Revision,
    problem: Option<String>,
}

#[derive(Serialize)]
struct Step {
    purpose: &'static str,
    /// A command, or flags of `e2d run`.
    text: String,
}

/// What the store holds now.
#[derive(Clone, Copy, Debug)]
enum Condition {
    Whole,
    Damaged,
    Emptied,
}

/// How to get back the state of an earlier time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Remedy {
    Export,
    /// The store has healed, so going back discards writes.
    RollBack,
    FromReplica,
    InPlace,
    IntoNewStore,
}

impl Remedy {
    fn choose(recovery: &Verdict, condition: Condition) -> Self {
        match condition {
            _ if recovery.is_agent => Self::Export,
            Condition::Whole => Self::RollBack,
            _ if recovery.is_replica => Self::FromReplica,
            Condition::Emptied => Self::InPlace,
            Condition::Damaged => Self::IntoNewStore,
        }
    }
}

#[derive(Debug, thiserror::Error)]
#[error("the backup store was not whole at any time that was checked: {0}")]
struct NeverWholeError(String);

impl From<Verdict> for State {
    fn from(Verdict { time, revision, written, problem, .. }: Verdict) -> Self {
        Self { time, revision, written, problem }
    }
}

impl Row {
    fn new(incident: &Incident, before: Verdict) -> Self {
        let (began_at, ended_at) = incident.period.unzip();
        Self { began_at, ended_at, deleted: incident.deleted, overwritten: incident.overwritten, before: before.into() }
    }

    fn cells(&self) -> [String; 5] {
        let time = |time: Option<Timestamp>| time.map_or("not recorded".to_owned(), |time| format!("{time:.0}"));
        let before = match &self.before {
            State { time, revision: Some(revision), problem: None, .. } => format!("{time}, with revision {revision}"),
            State { problem, .. } => format!("no: {}", problem.as_deref().unwrap_or_default()),
        };
        [time(self.began_at), time(self.ended_at), self.deleted.to_string(), self.overwritten.to_string(), before]
    }
}

pub(super) async fn show(args: &StoreArgs, site: &SiteConfig, format: Format) -> Result<(), Failure> {
    let (store, keys) = open(site)?;
    let versions = versions::of_site(site).map_err(view_failure)?;

    note(&format!("listing every version in {}", store.describe()));
    let past = Past { survey: Survey::of(&*versions).await.map_err(unlisted)?, versions, keys };
    let Review { now, incidents, omitted_incidents, recovery } = past.review(store.clone()).await.map_err(outage)?;

    let condition = match now.problem {
        None => Condition::Whole,
        Some(_) if is_empty(&*store).await.map_err(unlisted)? => Condition::Emptied,
        Some(_) => Condition::Damaged,
    };
    let best = recovery.as_ref().or(incidents.last().map(|(_, before)| before)).unwrap_or(&now);
    let remaining_problem = best.problem.clone().filter(|_| !now.is_whole());

    let report = Report {
        store: store.describe(),
        has_old_versions: past.survey.has_old_versions(),
        now: now.into(),
        incidents: incidents.into_iter().map(|(incident, before)| Row::new(&incident, before)).collect(),
        omitted_incidents,
        steps: recovery.as_ref().map_or_default(|recovery| steps(args, site, recovery, condition)),
        recovery: recovery.map(State::from),
    };
    print(&match format {
        Format::Json => json(&report)?,
        Format::Table => report.text(),
    })?;

    let Some(problem) = remaining_problem else { return Ok(()) };
    let hint =
        "if the backups are encrypted, pass their key, such as --snapshot-key-file; otherwise a replica may have more";
    Err(Failure::failed_with_hint(NeverWholeError(problem), hint).reason(Code::OldVersionsUnavailable))
}

/// Returns whether a cluster could start in the store. Deltas without their snapshots prevent that too.
async fn is_empty(store: &dyn Store) -> Result<bool, StoreError> {
    let deltas = store.list(&agent_store::prefix(delta::PREFIX)?, None, 1).await?;
    Ok(deltas.entries.is_empty() && !has_backups(store).await?)
}

fn outage(error: impl Error + Send + Sync + 'static) -> Failure {
    Failure::with_hint(Exit::TryAgain, error, "repeat the command").reason(CoreCode::StoreUnreachable)
}

fn steps(args: &StoreArgs, site: &SiteConfig, recovery: &Verdict, condition: Condition) -> Vec<Step> {
    let time = recovery.time;
    let command = |verb: &str| args.append_to(&format!("e2d snapshot {verb} --as-of {time}"));
    let list = Step { purpose: "To list the backups of that time", text: command("list") };

    let from_store = format!("{} --restore-as-of {time}", source_flags(site));
    // The nodes' credentials already allow this prefix.
    let new_url = format!("{}restored-{}/", site.store, time.strftime("%Y%m%d-%H%M%S"));
    let into_new_store = format!("--snapshot-url {} {from_store}", shlex::try_quote(&new_url).unwrap_or_default());

    let (purpose, text) = match Remedy::choose(recovery, condition) {
        Remedy::Export => {
            ("To get a snapshot of that time for `etcdutl`", command("export --with-deltas --to restored.db"))
        }
        Remedy::RollBack => (
            "The store needs no recovery. Only to go back to that time and DISCARD every write since, start empty nodes \
             with an empty --snapshot-url and",
            from_store,
        ),
        Remedy::FromReplica => {
            ("If the primary store is lost too, start empty nodes with an empty --snapshot-url and", from_store)
        }
        Remedy::InPlace => (RESTART, format!("--restore-as-of {time}")),
        Remedy::IntoNewStore => (RESTART, into_new_store),
    };
    vec![list, Step { purpose, text }]
}

/// Returns the flags that make the site's store the source of a restore.
fn source_flags(site: &SiteConfig) -> String {
    let (url, keys) = (site.store.to_string(), &site.archive_keys);
    let join = |values: Vec<String>| values.join(",");

    let flags = [
        ("restore-from", url),
        ("restore-from-key-file", join(keys.files.iter().map(ToString::to_string).collect())),
        ("restore-from-passphrase-file", join(keys.passphrases.iter().map(ToString::to_string).collect())),
        ("restore-from-kms-key", join(keys.kms.iter().map(ToString::to_string).collect())),
    ];
    let given = flags.iter().filter(|(_, value)| !value.is_empty());
    given
        .map(|(name, value)| format!("--{name} {}", shlex::try_quote(value).unwrap_or_default()))
        .collect::<Vec<_>>()
        .join(" ")
}

impl Report {
    fn text(&self) -> String {
        let mut text = match (self.incidents.is_empty(), self.has_old_versions) {
            (false, _) => {
                let mut table = Table::new(&["FROM", "UNTIL", "DELETED", "OVERWRITTEN", "WHOLE AS OF"]);
                for row in &self.incidents {
                    table.row(row.cells());
                }
                table.wrapped()
            }
            (true, true) => "No backups were deleted or overwritten in bulk, apart from pruning.\n".to_owned(),
            (true, false) => {
                "The bucket has no old versions. Without versioning, a deletion leaves no trace.\n".to_owned()
            }
        };
        if self.omitted_incidents > 0 {
            let _ = writeln!(text, "Older incidents that are not shown: {}", self.omitted_incidents);
        }

        let _ = match &self.now {
            State { problem: Some(problem), .. } => writeln!(text, "\n{} is not whole now: {problem}.", self.store),
            State { revision, .. } => {
                writeln!(text, "\n{} is whole now, with revision {}.", self.store, revision.unwrap_or_default())
            }
        };
        if let Some(State { time, revision: Some(revision), problem, .. }) = &self.recovery {
            let _ = match problem {
                None => writeln!(text, "Before the damage, it was last whole as of {time}, with revision {revision}."),
                Some(problem) => {
                    writeln!(text, "Its old versions restore the most as of {time}, but with a loss: {problem}.")
                }
            };

            let later = self.now.written;
            if self.now.problem.is_some() && later > *revision {
                let _ = writeln!(
                    text,
                    "That time lacks the writes up to revision {later}, which were backed up after the damage."
                );
            }
        }

        for Step { purpose, text: step } in &self.steps {
            let _ = writeln!(text, "\n{purpose}:\n  {step}");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_primary_store_that_is_not_whole_is_recovered_by_its_nodes() {
        let primary = Verdict {
            time: Timestamp::UNIX_EPOCH,
            revision: Some(Revision(7)),
            written: Revision(7),
            problem: None,
            is_agent: false,
            is_replica: false,
        };
        let replica = Verdict { is_replica: true, ..primary.clone() };
        let agent = Verdict { is_agent: true, ..primary.clone() };

        for (recovery, condition, expected) in [
            (&primary, Condition::Emptied, Remedy::InPlace),
            (&primary, Condition::Damaged, Remedy::IntoNewStore),
            (&primary, Condition::Whole, Remedy::RollBack),
            (&replica, Condition::Emptied, Remedy::FromReplica),
            (&replica, Condition::Damaged, Remedy::FromReplica),
            (&replica, Condition::Whole, Remedy::RollBack),
            (&agent, Condition::Emptied, Remedy::Export),
        ] {
            assert_eq!(Remedy::choose(recovery, condition), expected, "{condition:?}, {recovery:?}");
        }
    }
}
