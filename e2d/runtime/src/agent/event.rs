//! The events that the agent's tasks send to its driver.

use super::writer::Opened;
use crate::admin::request::SnapshotReceipt;
use crate::agent::source::{Connection, Observation};
use crate::engine::audit::Audited;
use crate::engine::drill::Drilled;
use crate::engine::poller::Polled;
use crate::engine::progress::DeltaProgress;
use e2d_agent::Problem;
use e2d_agent::continuity::{Compared, Comparison};
use e2d_agent::lineage::Recorded;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Action;
use e2d_core::observe::StoredBranches;
use e2d_core::state::auth::AuthState;
use e2d_etcd::programs::Alternatives;
use e2d_terminal::exit::Failure;
use std::sync::Arc;

pub(super) enum Event {
    /// etcd serves on a new connection, and the backup store accepts its cluster.
    Connected(Box<Connection>),
    /// The result of a linearizable poll that started at `at`.
    Etcd {
        at: Moment,
        seen: Box<Observation>,
    },
    /// The connection was lost, or an attempt to connect failed.
    Disconnected(Problem),
    /// Before the first connection, etcd or the store showed that a setting is wrong.
    Misconfigured(Failure),
    Store(Polled),
    /// SIGTERM or SIGINT.
    Stop,
}

pub(super) enum TaskResult {
    /// It includes the store as it was read.
    Compared(Comparison, Box<Result<(Compared, Option<Opened>), Problem>>),
    EpochBegun(Box<Result<Recorded, Problem>>),
    BranchBegun(Result<StoredBranches, Problem>),
}

/// Each session has its own queue, so nothing that a session reports arrives after its end.
pub(super) enum SessionEvent {
    /// The binaries for restore drills, or why there are none.
    DrillTools(Result<Arc<Alternatives>, String>),
    /// etcd's auth state, or why it cannot be read.
    Auth(Result<AuthState, String>),
    Deltas(DeltaProgress),
    Audited(Audited),
    Done {
        decision: &'static str,
        action: Box<Action>,
        outcome: Result<Outcome, String>,
    },
}

/// The result of a successful action.
pub(super) enum Outcome {
    Snapshot(SnapshotReceipt),
    Pruned,
    Drilled(Drilled),
}

impl From<Polled> for Event {
    fn from(polled: Polled) -> Self {
        Self::Store(polled)
    }
}

impl From<DeltaProgress> for SessionEvent {
    fn from(progress: DeltaProgress) -> Self {
        Self::Deltas(progress)
    }
}

impl From<Audited> for SessionEvent {
    fn from(audited: Audited) -> Self {
        Self::Audited(audited)
    }
}
