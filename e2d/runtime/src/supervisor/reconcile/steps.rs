//! Runs the steps of the schedule, one at a time, and applies their results.

use super::Reconciler;
use crate::code::Code;
use crate::node::journal::Topic;
use crate::supervisor::event::{Event, StepOutcome};
use e2d_core::base::time::Moment;
use e2d_core::decision::step::{NewBranch, Step};
use e2d_core::decision::wait::Wait;
use e2d_core::observe::Process;
use e2d_core::state::branches::Origin;
use std::mem::discriminant;

/// The name in the decision log of the steps that keep the branch record, and of their waits.
const BRANCH: &str = "branch";

fn decision(step: &Step) -> &'static str {
    if *step == Step::StopForCa { "trust" } else { BRANCH }
}

#[derive(Default)]
pub(super) struct Steps {
    is_busy: bool,
    /// What the last schedule waits for.
    pub(super) waits: Vec<Wait>,
}

impl Steps {
    pub(super) fn is_active(&self) -> bool {
        self.is_busy
    }
}

impl Reconciler {
    /// Logs a schedule's new waits, and starts its step unless one is running.
    pub(super) fn follow_schedule(&mut self, step: Option<Step>, waits: &[Wait]) {
        let previous = std::mem::replace(&mut self.steps.waits, waits.to_vec());
        let is_new = |wait: &&Wait| previous.iter().all(|logged| discriminant(logged) != discriminant(wait));

        // A failed step has its own entry.
        for wait in waits.iter().filter(is_new).filter(|wait| !matches!(wait, Wait::Backoff { .. })) {
            let code = wait.code();
            tracing::info!(waits = format!("{BRANCH}: {wait}"), reason = %code, "waiting");
            self.record(BRANCH, wait.to_string(), "waits".to_owned(), Some(code));
        }

        let Some(step) = step.filter(|_| !self.steps.is_busy && !self.service.reexec) else { return };
        tracing::info!(decision = decision(&step), act = %step, "starting action");
        self.steps.is_busy = true;

        let (executor, world) = (self.executor.clone(), self.world.clone());
        tokio::spawn(async move {
            let outcome = Box::new(executor.apply_step(&step, &world).await);
            let _ = executor.events().send(Event::StepDone { step: Box::new(step), at: world.now, outcome }).await;
        });
    }

    pub(super) fn on_step_done(&mut self, step: &Step, started_at: Moment, outcome: Result<StepOutcome, String>) {
        self.steps.is_busy = false;
        self.log_step(step, outcome.as_ref().err());

        let is_same_etcd = matches!(self.world.etcd.process, Process::Running { since, .. } if since <= started_at);
        match (step, outcome) {
            (Step::StopForCa, _) => {}
            (_, Ok(StepOutcome::Compared(comparison))) if is_same_etcd => {
                self.world.on_backups_compared(comparison, started_at);
            }
            (Step::BeginBranch(new), Ok(StepOutcome::BranchBegun(record))) => {
                self.world.on_branch_begun(&new.branch, record);
                self.store_polling.invalidate();
                if new.branch.is_fork() {
                    report_fork(new);
                }
            }
            (Step::BeginBranch(_), Err(error)) => self.world.on_branch_refused(error),
            (_, outcome) => self.world.on_step_done(outcome.map(drop)),
        }

        // Even a failed write of the lineage object may have landed.
        if matches!(step, Step::Action(_)) {
            self.world.store_is_outdated = true;
            self.store_polling.invalidate();
        }
    }

    /// An outage of etcd or of the store has its own warning, and the status shows a step that keeps failing.
    fn log_step(&mut self, step: &Step, error: Option<&String>) {
        if let Some(error) = error {
            tracing::info!(act = %step, error, "action failed; retrying");
        }

        let is_routine = match step {
            Step::BeginBranch(new) => !new.branch.is_fork(),
            other => *other == Step::CompareBackups,
        };
        let topic = is_routine.then_some(Topic::RoutineAction);
        let reason = error.map(|_| e2d_agent::Code::BackupPending.to_string());
        let message = error.map_or("done", String::as_str).to_owned();
        self.record_with_topic(topic, decision(step), step.to_string(), message, reason);
    }
}

fn report_fork(NewBranch { branch, record, .. }: &NewBranch) {
    let displaced = record.live(branch.epoch, branch.cluster).map_or(0, |live| live.id.0);
    let hint =
        format!("the other history is kept; `e2d snapshot export --branch {displaced} --at now --to FILE` reads it");

    let (reason, branch, origin) = (Code::ContinuityLost, branch.id, branch.origin);
    if origin == Origin::Reclaimed {
        tracing::warn!(%branch, hint, %reason, "took the backups back from a copy of this cluster");
    } else {
        tracing::warn!(%branch, hint, %reason, "etcd did not continue the backups; began a new history");
    }
}
