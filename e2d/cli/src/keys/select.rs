//! The arguments that select keys and points in time.

use super::KeysArgs;
use crate::exit::Failure;
use crate::output::note;
use crate::time;
use clap::Args;
use clap::error::ErrorKind;
use e2d_core::base::id::Revision;
use e2d_history::key::{KeyRange, unescape};
use e2d_history::{History, Point};
use e2d_runtime::store::scope::Wanted;
use jiff::Timestamp;
use std::ffi::OsStr;
use std::str::FromStr;

/// A TIME argument.
#[derive(Clone, Copy, Debug)]
pub(super) enum Time {
    Timestamp(Timestamp),
    Latest,
    /// A revision. It requires `--revision`, because a number could also be meant as a year or as Unix time.
    Number(Revision),
}

impl From<Time> for Wanted {
    fn from(time: Time) -> Self {
        match time {
            Time::Timestamp(time) => Self::Time(time),
            Time::Latest => Self::Latest,
            Time::Number(revision) => Self::Revision(revision),
        }
    }
}

impl FromStr for Time {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.trim().parse() {
            Ok(number @ 1..) => Ok(Self::Number(Revision(number))),
            _ => Ok(match time::parse(text, Timestamp::now())? {
                time if time == time::LATEST => Self::Latest,
                time => Self::Timestamp(time),
            }),
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct RevisionFlag {
    /// Use this etcd revision instead of a time; without NUMBER, read a number in TIME as a revision
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(i64).range(1..))]
    #[expect(clippy::option_option, reason = "this is how clap represents a flag with an optional value")]
    revision: Option<Option<i64>>,
}

impl RevisionFlag {
    /// Returns the command's main TIME argument, for which `--revision NUMBER` can stand.
    pub(super) fn or(&self, time: Option<Time>) -> Result<Option<Time>, Failure> {
        match (self.revision, time) {
            (Some(Some(_)), Some(_)) => Err(usage("pass either a time or --revision NUMBER, not both")),
            (Some(Some(number)), None) => Ok(Some(Time::Number(Revision(number)))),
            (Some(None), None) => Err(usage("--revision needs a number")),
            (_, time) => Ok(time),
        }
    }

    /// Like [`Self::or`], to select an epoch. The command itself reports a usage error.
    pub(super) fn wanted(&self, time: Option<Time>) -> Wanted {
        self.or(time).ok().flatten().map_or(Wanted::Latest, Wanted::from)
    }

    /// Converts a TIME argument to a revision. The default is the latest backup.
    pub(super) async fn resolve(&self, history: &mut History, time: Option<Time>) -> Result<Revision, Failure> {
        let wanted = match time {
            Some(Time::Number(revision)) if self.revision.is_some() => return Ok(revision),
            Some(Time::Number(number)) => {
                return Err(usage(&format!(
                    "{number} is not a time such as '10m ago'; if it is a revision, add --revision"
                )));
            }
            Some(Time::Timestamp(time)) => Some(time),
            Some(Time::Latest) | None => None,
        };
        let Point { revision, time } = history.point_at(wanted).await?;
        let limit = wanted.map_or_default(|wanted| format!(" up to {wanted:.0}"));
        note(&format!("the last backup{limit} is revision {revision}, from {time:.0}"));
        Ok(revision)
    }
}

#[derive(Debug, Args)]
pub(super) struct At {
    /// Point in time, such as '10m ago' or 2026-11-22T03:00:00Z [default: the latest backup]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    at: Option<Time>,
    #[command(flatten)]
    revision: RevisionFlag,
}

impl At {
    pub(super) fn wanted(&self) -> Wanted {
        self.revision.wanted(self.at)
    }

    pub(super) async fn resolve(&self, history: &mut History) -> Result<Revision, Failure> {
        self.revision.resolve(history, self.revision.or(self.at)?).await
    }
}

impl KeysArgs {
    pub(super) fn range(&self, key: &OsStr, is_prefix: bool) -> Result<KeyRange, Failure> {
        let key = key.as_encoded_bytes();
        if key.is_empty() && !is_prefix {
            return Err(usage("KEY is empty"));
        }
        let start = if self.escaped { unescape(key) } else { Some(key.to_vec()) };
        let start = start.ok_or_else(|| usage(r"with --escaped, each backslash must start a byte such as \x5c"))?;
        Ok(KeyRange { start, is_prefix })
    }
}

pub(super) fn usage(message: &str) -> Failure {
    Failure::Usage(clap::Error::raw(ErrorKind::ValueValidation, format!("{message}\n")))
}
