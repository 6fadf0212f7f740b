//! Repeats observe, plan and apply until the planner finishes, refuses, or makes no progress.

use super::Task;
use super::apply::apply;
use super::observe::Clients;
use super::plan::etcd;
use super::step::{Action, Step};
use super::tally::Tally;
use super::world::{Problem, World};
use crate::code::Code;
use crate::deploy::operation::Lock;
use crate::support::progress::{self, Mode, Progress};
use anyhow::{Error, Result};
use control_plane_aws::{AwsError, ErrorKind};
use jiff::Timestamp;
use std::net::IpAddr;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The maximum age of the observation that an action is based on.
const MAX_OBSERVATION_AGE: Duration = Duration::from_mins(1);
/// Machines take minutes to boot or terminate.
const REPEAT_INTERVAL: Duration = Duration::from_mins(1);
const MAX_MACHINES_SHOWN: usize = 10;

pub(super) struct Driver<'a> {
    clients: &'a Clients,
    lock: &'a Lock,
    /// The longest time without progress.
    timeout: Duration,
    soak: Duration,
    applied: Vec<Action>,
    tally: Tally,
    healthy_since: Option<Instant>,
    /// The controller that accepted a pause, until the backup replica has been waited for.
    paused_through: Option<IpAddr>,
    /// The last step's observation, if that step keeps it.
    reusable: Option<Observation>,
}

struct Observation {
    world: World,
    started_at: Timestamp,
}

enum Outcome {
    Advanced,
    Soaking,
    Blocked(Problem),
    Finished,
}

impl<'a> Driver<'a> {
    pub(super) fn new(clients: &'a Clients, lock: &'a Lock, timeout: Duration, soak: Duration) -> Self {
        Self {
            clients,
            lock,
            timeout,
            soak,
            applied: Vec::new(),
            tally: Tally::default(),
            healthy_since: None,
            paused_through: None,
            reusable: None,
        }
    }

    /// Repeats observe, plan and apply until the task finishes, and reports what it is waiting for.
    ///
    /// Fails if the task refuses, on an error that a retry cannot fix, or if it is blocked and has not advanced within
    /// the timeout.
    pub(super) async fn run(mut self, task: Task<'_>) -> Result<()> {
        let mut progress = Progress::start().repeating_every(REPEAT_INTERVAL);
        loop {
            // `retry` turns a transient error into `Blocked`.
            let outcome = Box::pin(self.step(task)).await.or_else(retry)?;
            match outcome {
                Outcome::Finished => return Ok(()),
                Outcome::Advanced => {
                    // The timeout applies to each step.
                    progress = Progress::start().repeating_every(REPEAT_INTERVAL);
                    continue;
                }
                Outcome::Soaking => {
                    let message = format!("checking that the cluster stays healthy for {}s", self.soak.as_secs());
                    progress.report(Code::RollSoaking, &message);
                }

                Outcome::Blocked(problem) if progress.elapsed() >= self.timeout => {
                    let message = format!("timed out after {}s: {}", self.timeout.as_secs(), problem.message);
                    return Err(Problem { message, ..problem }.into());
                }
                // A log gets one short line, about the first machine.
                Outcome::Blocked(Problem { code, message, machines, .. })
                    if machines.is_empty() || progress::mode() == Mode::Plain =>
                {
                    progress.report(code, &self.tally.label(&message));
                }
                Outcome::Blocked(Problem { code, machines, .. }) => {
                    let shown = &machines[..machines.len().min(MAX_MACHINES_SHOWN)];
                    let message = format!("waiting for {} machines", machines.len());
                    progress.report_each(code, &self.tally.label(&message), shown);
                }
            }

            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Observes the cluster once, asks the task for the next step, and performs it: applies an action, or saves the
    /// operation record. An `Err` from the task is only a reason to wait, while `Refuse` and `Abort` fail the command.
    ///
    /// `Soak` saves its record only once the task has returned it without interruption for the whole soak period.
    async fn step(&mut self, task: Task<'_>) -> Result<Outcome> {
        // Any outcome but `Soaking` restarts the soak period.
        let healthy_since = self.healthy_since.take();

        let is_reused = self.reusable.is_some();
        let Observation { world, started_at } = match self.reusable.take() {
            Some(observation) => observation,
            None => self.observe(task).await?,
        };
        self.tally.update(task, &world, &self.lock.record());

        // If this run paused etcd, wait once for the backup replica to copy the final snapshot, before the next steps
        // terminate the controllers.
        let has_final_snapshot = etcd::snapshot(&world).is_some();
        if has_final_snapshot && let Some(controller) = self.paused_through.take() {
            if let Err(error) = self.clients.e2d.wait_for_replica(controller).await {
                progress::line(&format!("warning: a backup replica may lack the final snapshot: {error:#}"));
            }
            return Ok(Outcome::Advanced);
        }

        let plan = task.plan(&world, &self.lock.record(), &self.applied);
        let keeps_observation = plan.as_ref().is_ok_and(|step| step.keeps_observation(&world, is_reused));

        let (record, outcome) = match plan {
            Err(problem) => return Ok(Outcome::Blocked(problem)),
            Ok(Step::Refuse(problem)) => return Err(problem.into()),
            Ok(Step::Abort(record, problem)) => {
                self.lock.update(|stored| *stored = record).await?;
                return Err(problem.into());
            }
            Ok(Step::Apply(action)) => return Box::pin(self.apply(action, started_at)).await,
            Ok(Step::Soak(_)) if healthy_since.is_none_or(|since| since.elapsed() < self.soak) => {
                self.healthy_since = healthy_since.or_else(|| Some(Instant::now()));
                return Ok(Outcome::Soaking);
            }
            Ok(Step::Save(record) | Step::Soak(record)) => (record, Outcome::Advanced),
            Ok(Step::Finish(record)) => (record, Outcome::Finished),
        };

        self.lock.update(|stored| *stored = record).await?;
        self.reusable = keeps_observation.then_some(Observation { world, started_at });
        Ok(outcome)
    }

    async fn observe(&self, task: Task<'_>) -> Result<Observation> {
        let started_at = Timestamp::now();
        let mut world = self.clients.observe().await?;
        if matches!(task, Task::Roll { .. }) {
            let targets = Box::pin(self.clients.service_targets(&world)).await;
            world.service_targets = targets.map_err(|error| format!("{error:#}"));
        }
        Ok(Observation { world, started_at })
    }

    async fn apply(&mut self, action: Action, observed: Timestamp) -> Result<Outcome> {
        self.lock.renew().await?;
        // Unlike the monotonic clock, the wall clock advances while a laptop is suspended.
        if Timestamp::now().duration_since(observed).unsigned_abs() > MAX_OBSERVATION_AGE {
            return Ok(retrying("reading the cluster's state took too long".into()));
        }
        let is_repeat = action.repeats(&self.applied);
        if !is_repeat {
            progress::line(&action.to_string());
        }
        if let Action::PauseEtcd { through, dry_run: false, .. } = action {
            self.paused_through = Some(through);
        }
        apply(self.clients, &action, self.timeout).await?;
        if is_repeat {
            return Ok(retrying(format!("{action} had not taken effect")));
        }
        self.applied.push(action);
        Ok(Outcome::Advanced)
    }
}

/// Turns an error into a wait, unless it needs the operator. AWS reads are eventually consistent, so even a rejected
/// request may only mean that the previous one succeeded.
fn retry(error: Error) -> Result<Outcome> {
    let is_retryable = match error.downcast_ref::<AwsError>() {
        Some(error) => error.is_transient() || error.kind == ErrorKind::Other,
        None => matches!(Code::of(&error), Code::SystemError | Code::ApiUnreachable),
    };
    if is_retryable { Ok(retrying(format!("{error:#}"))) } else { Err(error) }
}

fn retrying(cause: String) -> Outcome {
    Outcome::Blocked(Problem::new(Code::RequestRetrying, cause, "fix the cause, then run the command again"))
}
