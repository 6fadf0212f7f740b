//! Why the backups cannot answer a question. A point that they lack is never replaced by another one.

use super::Point;
use super::clock::Ambiguity;
use crate::code::Code;
use e2d_backup::database::DatabaseError;
use e2d_backup::delta::{DeltaError, ReplayError};
use e2d_backup::snapshot::FetchError;
use e2d_backup::store::{Disposition, StoreError};
use e2d_core::base::id::Revision;
use e2d_terminal::exit::{Exit, Failure};
use jiff::Timestamp;

const KEY_HINT: &str =
    "pass the master key with --config, --snapshot-key-file, --snapshot-passphrase-file or --snapshot-kms-key";

#[derive(Debug, thiserror::Error)]
pub enum HistoryError {
    #[error("{store} has no readable verified snapshot of this cluster{}", cause.as_ref().map_or_default(|cause| format!(": {cause}")))]
    NoSnapshot { store: String, cause: Option<String> },
    #[error("the readable backups do not cover {wanted}")]
    NotCovered { wanted: String, nearest: Vec<Point> },
    #[error("cannot determine the revision at {time:.0}, because {}", ambiguity.step)]
    Clock { time: Timestamp, ambiguity: Box<Ambiguity> },
    #[error("the readable backups lack the changes after revision {after}, up to revision {until}")]
    LogGap { after: Revision, until: Revision, source: Option<Box<DeltaError>> },
    #[error("the readable backups do not have every change since {time:.0}")]
    BeforeLog { time: Timestamp, start: Revision },
    #[error("cannot read the deltas after revision {reached}")]
    DeltasEnd { reached: Revision, source: Option<Box<DeltaError>> },
    #[error("cannot read the backup store")]
    Store(#[from] StoreError),
    #[error(transparent)]
    Snapshot(Box<FetchError>),
    #[error(transparent)]
    Delta(Box<DeltaError>),
    #[error("cannot read or write the temporary database")]
    Database(#[from] DatabaseError),
    #[error("cannot read or write a temporary file")]
    File(#[from] std::io::Error),
}

impl From<ReplayError> for HistoryError {
    fn from(error: ReplayError) -> Self {
        match error {
            ReplayError::Segment(error) => Self::Delta(error.into()),
            ReplayError::Gap { reaches, source, .. } => {
                Self::DeltasEnd { reached: reaches, source: source.map(Box::new) }
            }
            ReplayError::Database { source, .. } => source.into(),
        }
    }
}

impl From<HistoryError> for Failure {
    /// Converts the error to a command failure with a hint, which names the nearest readable revision where one is
    /// known.
    fn from(error: HistoryError) -> Self {
        let key_hint = |cause: &Option<Box<DeltaError>>| match cause.as_deref() {
            Some(DeltaError::Key { .. }) => format!("{KEY_HINT}; otherwise "),
            _ => String::new(),
        };

        let hint = match &error {
            HistoryError::NoSnapshot { cause: Some(_), .. } => {
                format!("{KEY_HINT}; if you did, it is the wrong key (docs/runbooks/wrong-key.md)")
            }
            HistoryError::NoSnapshot { .. } => {
                "check `e2d status` and `e2d snapshot list`; if the backups were deleted \
                from a versioned bucket, run `e2d snapshot versions`"
                    .into()
            }
            HistoryError::Database(DatabaseError::Record { .. }) => {
                "the backups are damaged; check them with `e2d snapshot verify --drill`, or read an earlier revision"
                    .into()
            }
            HistoryError::NotCovered { nearest, .. } => {
                let points =
                    nearest.iter().map(|Point { revision, time }| format!("`--revision {revision}` ({time:.0})"));
                format!("the nearest available point is {}", points.collect::<Vec<_>>().join(" or "))
            }
            HistoryError::BeforeLog { start, .. } => {
                format!("omit --since to start at the nearest available point, revision {start}")
            }
            HistoryError::Clock { ambiguity, .. } => format!("{}; use --revision", ambiguity.candidates()),
            HistoryError::LogGap { until, source, .. } => {
                format!("{}start after the gap, with `--revision {until}`", key_hint(source))
            }
            HistoryError::DeltasEnd { reached, source } => {
                format!("{}the nearest earlier point is `--revision {reached}`", key_hint(source))
            }
            _ => return read_failure(error),
        };

        Self::failed_with_hint(error, hint).reason(Code::HistoryUnavailable)
    }
}

fn read_failure(error: HistoryError) -> Failure {
    const STORE_HINT: &str = "check the backup store and the master key with `e2d snapshot verify latest`, and retry";
    let (disposition, hint) = match &error {
        HistoryError::Store(cause) => (cause.disposition(), STORE_HINT),
        HistoryError::Delta(cause) => (cause.disposition(), STORE_HINT),
        HistoryError::Snapshot(cause) if !matches!(**cause, FetchError::NoSpace { .. } | FetchError::File { .. }) => {
            (cause.disposition(), STORE_HINT)
        }
        _ => (Disposition::Wait, "set TMPDIR to a writable directory with space for the database"),
    };
    let exit = if disposition == Disposition::Retry { Exit::TryAgain } else { Exit::Failed };
    Failure::with_hint(exit, error, hint).reason(Code::HistoryUnreadable)
}
