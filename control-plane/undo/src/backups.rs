//! Reads Kubernetes objects and their changes from the backups, through the `e2d` binary.

use crate::Commands;
use crate::code::{Code, Error};
use crate::host::{Host, Process, Wait};
use crate::name::{Name, PREFIX, rebase, system_namespace};
use crate::record::Record;
use anyhow::{Result, ensure};
use e2d_terminal::output::note;
use jiff::Timestamp;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::time::Duration;

/// How long to wait for the backups to include a change that has just happened.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(15);
const USUAL_DELAY: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// One history, in which a revision identifies a state. Each epoch of an agent's backups is a history of its own.
#[derive(Clone)]
pub struct Backups {
    host: Rc<dyn Host>,
    /// The API server's etcd prefix.
    pub(crate) prefix: String,
    /// `None` stands for the latest.
    pub(crate) epoch: Option<String>,
}

/// A point as the operator gives it. e2d parses the time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Point {
    Time(String),
    Revision(i64),
}

impl Point {
    fn argument(&self, time_flag: &str) -> String {
        match self {
            Self::Time(time) => format!("{time_flag}={time}"),
            Self::Revision(revision) => format!("--revision={revision}"),
        }
    }
}

/// A change's revision, and the time of its backup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Moment {
    pub(crate) revision: i64,
    pub(crate) time: Timestamp,
}

pub(crate) enum Event<'a> {
    Put {
        name: Name,
        is_new: bool,
        stored: &'a [u8],
    },
    Delete(Name),
    /// The whole cluster returned to this revision.
    Restore(i64),
}

pub(crate) type Handler<'a> = &'a mut dyn FnMut(Moment, Event<'_>) -> Result<()>;

#[derive(Default)]
pub(crate) struct LogQuery<'a> {
    /// A key prefix. The default is all objects.
    pub(crate) scope: Option<&'a str>,
    /// The default is as far back as the backups have no gap.
    pub(crate) after: Option<Point>,
    pub(crate) until: Option<i64>,
    pub(crate) with_values: bool,
    /// Whether to print e2d's notes on which backups it used.
    pub(crate) with_notes: bool,
}

/// A running `e2d keys log`.
pub(crate) struct Log<'a> {
    backups: &'a Backups,
    process: Box<dyn Process + 'a>,
    until: Option<i64>,
    with_notes: bool,
}

/// The output of `e2d keys revision`.
#[derive(Deserialize)]
pub(crate) struct Position {
    pub(crate) revision: i64,
    /// Set only in an agent's backups.
    pub(crate) epoch: Option<u64>,
}

impl Backups {
    pub fn new(host: Rc<dyn Host>, prefix: String) -> Self {
        Self { host, prefix, epoch: None }
    }

    /// Returns the same backups in another epoch.
    #[must_use]
    pub fn in_epoch(&self, epoch: Option<String>) -> Self {
        Self { epoch, ..self.clone() }
    }

    pub(crate) fn start_wait(&self) -> Wait {
        Wait::start(&*self.host)
    }

    /// Calls `each` with the puts and deletes whose result is the state at a revision. They have no time.
    pub(crate) async fn state(&self, scope: &str, revision: i64, each: Handler<'_>) -> Result<()> {
        // etcd's first revision has no keys, and can precede the first snapshot.
        if revision <= 1 {
            return Ok(());
        }

        let scope = rebase(scope, PREFIX, &self.prefix);
        let point = format!("--revision={revision}");
        read_records(self.start_keys(&["list", &scope, &point])?, &mut |record| self.dispatch(&record, each)).await?;
        Ok(())
    }

    /// Calls `each` with the changes, oldest first. Returns the revision at which it stopped reading.
    pub(crate) async fn log(&self, query: LogQuery<'_>, each: Handler<'_>) -> Result<i64> {
        self.start_log(query)?.read(each).await
    }

    /// Lets e2d search the backups while the caller does something else.
    pub(crate) fn start_log(&self, query: LogQuery<'_>) -> Result<Log<'_>> {
        let scope = rebase(query.scope.unwrap_or(PREFIX), PREFIX, &self.prefix);
        let after = query.after.map(|point| point.argument("--since"));
        let mut arguments = vec!["log", &scope, "--prefix"];
        arguments.extend(after.as_deref());
        if query.with_values {
            arguments.push("--values");
        }

        let process = self.start_keys(&arguments)?;
        Ok(Log { backups: self, process, until: query.until, with_notes: query.with_notes })
    }

    /// Returns the revision after which the changes since a point begin. The point may precede a young cluster.
    pub(crate) async fn start(&self, since: Option<Point>) -> Result<i64> {
        if let Some(Point::Revision(revision)) = since {
            return Ok(revision);
        }

        // The log's first record marks its start.
        self.log(LogQuery { after: since, until: Some(0), ..LogQuery::default() }, &mut |_, _| Ok(())).await
    }

    /// Returns the revision at a point that the backups cover.
    pub(crate) async fn revision(&self, point: &Point) -> Result<i64> {
        let (position, notes) = self.position(point).await?;
        repeat(&notes);
        Ok(position.revision)
    }

    pub(crate) async fn position(&self, point: &Point) -> Result<(Position, Vec<String>)> {
        let arguments = ["keys", "revision", &point.argument("--at"), "--epoch", self.epoch_argument()];
        self.json(&arguments, "find that point").await
    }

    /// Returns the entries of `e2d snapshot list`, of all epochs.
    pub(crate) async fn snapshot_list(&self) -> Result<Vec<serde_json::Value>> {
        Ok(self.json(&["snapshot", "list"], "list the snapshots").await?.0)
    }

    /// Returns the etcd cluster ID in the manifest of the latest verified snapshot.
    pub(crate) async fn cluster_id(&self) -> Result<String> {
        let (snapshot, _) =
            self.json::<serde_json::Value>(&["snapshot", "show", "latest"], "identify the backups").await?;
        let id = snapshot["manifest"]["cluster_id"].as_str().ok_or_else(unknown_output)?;
        Ok(id.into())
    }

    /// Fails if the backups have no cluster under the prefix. Reads a snapshot, so it suits only an empty result.
    pub async fn check_prefix(&self) -> Result<()> {
        let mut is_found = false;
        let mut note_record = |_: Record<'_>| {
            is_found = true;
            Ok(ControlFlow::Continue(()))
        };
        let key = system_namespace().key_under(&self.prefix);
        read_records(self.start_keys(&["list", &key])?, &mut note_record).await?;

        ensure!(is_found, Error::wrong_prefix("the backups", &self.prefix));
        Ok(())
    }

    /// Says when the last backup was made. A running cluster writes every few seconds, so an old one is a warning.
    pub async fn report_age(&self) {
        let now = Point::Time("now".into());
        let recently = Some(Point::Time(format!("{}s", BACKUP_TIMEOUT.as_secs())));
        if let Ok((latest, earlier)) = tokio::try_join!(self.revision(&now), self.start(recently))
            && latest == earlier
        {
            note("unless the cluster is stopped, its backups are stalled, and later changes are missing here");
        }
    }

    pub(crate) async fn wait_for(&self, revision: i64, commands: &Commands) -> Result<()> {
        let wait = self.start_wait();
        while let Err(error) = self.revision(&Point::Revision(revision)).await {
            if wait.elapsed() > BACKUP_TIMEOUT {
                let message = format!("the backups do not have the cluster's latest changes: {error}");
                let hint = format!(
                    "check them with `e2d doctor` on a controller; to undo what they do have, use a command from {}",
                    commands.summary()
                );
                return Err(Code::HistoryUnavailable.error(message).hint(hint).into());
            }
            if wait.elapsed() > USUAL_DELAY {
                wait.show("waiting for the backups to catch up");
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    fn epoch_argument(&self) -> &str {
        self.epoch.as_deref().unwrap_or("latest")
    }

    /// Runs an `e2d` command, and returns its output and its notes.
    async fn json<T: DeserializeOwned>(&self, arguments: &[&str], action: &'static str) -> Result<(T, Vec<String>)> {
        let mut output = Vec::new();
        let mut collect = |bytes: &[u8]| {
            output.extend(bytes);
            Ok(ControlFlow::Continue(()))
        };
        let notes = self.host.start_e2d(arguments, action)?.read(&mut collect).await?;

        let parsed = serde_json::from_slice(&output).map_err(|_| unknown_output())?;
        Ok((parsed, notes))
    }

    fn start_keys(&self, arguments: &[&str]) -> Result<Box<dyn Process + '_>> {
        let arguments = [&["keys"], arguments, &["--binary", "--epoch", self.epoch_argument()]].concat();
        self.host.start_e2d(&arguments, "read the backups")
    }

    fn dispatch(&self, record: &Record<'_>, each: Handler<'_>) -> Result<ControlFlow<()>> {
        let name = std::str::from_utf8(record.key).ok().and_then(|key| Name::parse_under(key, &self.prefix));
        let event = match (record.kind, name) {
            // etcd's version counts the writes since the key was created.
            (b'P', Some(name)) => Event::Put { name, is_new: record.number == 1, stored: record.value },
            (b'D', Some(name)) => Event::Delete(name),
            (b'R', _) => Event::Restore(record.number),
            (b'P' | b'D' | b'M', _) => return Ok(ControlFlow::Continue(())),
            _ => return Err(unknown_output().into()),
        };

        let time = Timestamp::from_millisecond(record.unix_millis)?;
        each(Moment { revision: record.revision, time }, event)?;
        Ok(ControlFlow::Continue(()))
    }
}

impl Log<'_> {
    /// Calls `each` with the changes, oldest first. Returns the revision at which it stopped reading.
    pub(crate) async fn read(self, each: Handler<'_>) -> Result<i64> {
        let mut reached = 0;
        let mut handle = |record: Record<'_>| {
            reached = record.revision;
            if self.until.is_some_and(|until| reached > until) {
                return Ok(ControlFlow::Break(()));
            }
            self.backups.dispatch(&record, each)
        };
        let notes = read_records(self.process, &mut handle).await?;

        if self.with_notes {
            repeat(&notes);
        }
        Ok(reached)
    }
}

/// Calls `each` with the records of an `e2d keys` command. Returns its notes.
async fn read_records(
    process: Box<dyn Process + '_>,
    each: &mut dyn FnMut(Record<'_>) -> Result<ControlFlow<()>>,
) -> Result<Vec<String>> {
    let mut unread = Vec::new();
    let mut split = |bytes: &[u8]| {
        unread.extend(bytes);

        let mut rest = unread.as_slice();
        while let Some((record, following)) = Record::split(rest) {
            if each(record)?.is_break() {
                unread.clear();
                return Ok(ControlFlow::Break(()));
            }
            rest = following;
        }

        let consumed = unread.len() - rest.len();
        unread.drain(..consumed);
        Ok(ControlFlow::Continue(()))
    };

    let notes = process.read(&mut split).await?;
    ensure!(unread.is_empty(), "the output of e2d is truncated");
    Ok(notes)
}

fn repeat(notes: &[String]) {
    for text in notes {
        note(text);
    }
}

fn unknown_output() -> Error {
    let error = Code::E2dCommandFailed.error("cannot parse the output of e2d");
    error.hint("install the same version of e2d as of control-plane")
}
