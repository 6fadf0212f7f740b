//! Rolls, pauses and resumes a cluster on AWS.
//!
//! Every step is planned from a fresh observation and the [operation record](crate::deploy::operation), so a rerun continues
//! wherever an earlier run stopped.

pub(crate) mod api_targets;
mod apply;
mod drain;
mod driver;
mod e2d;
pub(crate) mod health;
mod node_groups;
mod nodes;
mod observe;
mod plan;
pub(crate) mod skew;
mod step;
mod tally;
#[cfg(test)]
mod tests;
mod world;

pub use observe::Clients;
pub(crate) use plan::agents::sizes_to_restore;
pub use plan::roll::{RollOptions, Scope, roll_order};
pub use plan::workers::workers_to_replace;
pub(crate) use step::summarize;
pub use world::{Controller, Worker, World};
#[cfg(test)]
pub(crate) use world::{Etcd, Node};
pub(crate) use world::{EtcdState, NodeGroup, Problem};

use crate::deploy::deployed::Deployed;
use crate::deploy::operation::{Lock, Record};
use anyhow::Result;
use driver::Driver;
use std::time::Duration;
use step::{Action, Plan, Step};

/// A command with its options.
#[derive(Clone, Copy, Debug)]
pub enum Task<'a> {
    Roll {
        options: RollOptions<'a>,
        soak: Duration,
    },
    Pause {
        force: bool,
    },
    Resume {
        force: bool,
    },
    /// Stops etcd with a verified snapshot of every acknowledged write, unless no controller runs.
    FinalSnapshot,
}

impl Task<'_> {
    /// Runs the task to completion. `timeout` limits each step.
    pub async fn run(self, clients: &Clients, lock: &Lock, timeout: Duration) -> Result<()> {
        let soak = if let Self::Roll { soak, .. } = self { soak } else { Duration::ZERO };
        Driver::new(clients, lock, timeout, soak).run(self).await
    }

    /// Fails if the task would be refused. Otherwise returns what it would wait for first, if anything.
    pub fn preflight(self, world: &World, record: &Record) -> Result<Option<Problem>, Problem> {
        match self.plan(world, record, &[]) {
            Ok(Step::Refuse(problem)) => Err(problem),
            plan => Ok(plan.err()),
        }
    }

    fn plan(self, world: &World, record: &Record, applied: &[Action]) -> Plan {
        match self {
            Self::Roll { options, .. } => plan::roll::next(world, record, applied, options),
            Self::Pause { force } => plan::pause::next(world, record, applied, force),
            Self::Resume { force } => plan::resume::next(world, record, force),
            Self::FinalSnapshot if world.is_scaled_to_zero() || plan::etcd::snapshot(world).is_some() => {
                Ok(Step::Finish(record.clone()))
            }
            Self::FinalSnapshot => plan::etcd::pause_for_final_snapshot(world),
        }
    }
}

/// Checks `version` against the API servers and kubelets that can be reached.
pub(crate) async fn check_skew(deployed: &Deployed, version: &str) -> Result<()> {
    Ok(skew::check(&Clients::new(deployed).await?.observe().await?, version)?)
}
