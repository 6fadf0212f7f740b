//! Applies the agent's steps, and logs them.

use super::{Driver, requests, spawn};
use crate::agent::event::TaskResult;
use crate::agent::session::Session;
use crate::agent::{continuity, opening, saved};
use crate::code::Code;
use e2d_agent::continuity::{Comparison, Discontinuity, Finding};
use e2d_agent::lineage::NewEpoch;
use e2d_agent::{EndCause, Problem, Rival, Step};
use e2d_core::base::id::Epoch;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::decision::step::NewBranch;
use e2d_support::error::chain;
use std::sync::Arc;

impl Driver {
    pub(super) async fn apply(&mut self, step: Step) {
        match step {
            Step::Reconnect => {
                self.context.avoided_member.send_replace(self.agent.assignments().avoided_member);
                self.context.connection.send_replace(None);
                self.context.reconnect.notify_one();
            }
            Step::SaveRival(rival) => self.save_rival(rival),
            Step::Compare(comparison) => self.compare(comparison),
            Step::BeginEpoch(epoch) => self.begin_epoch(epoch),
            Step::BeginBranch(new) => self.begin_branch(new),
            Step::CancelTask => self.task = None,
            Step::StartSession { epoch, began } => self.start_session(epoch, began),
            Step::EndSession { why, cancels_snapshot } => self.end_session(why, cancels_snapshot).await,
            Step::Act { decision, action } => self.act(decision, action),
            Step::Prune { has_lease } => self.prune(has_lease),
            Step::StopWriting { backed_up, missing } => {
                self.flushed = backed_up;
                if let Some(revision) = missing {
                    let reason = Code::WritesNotBackedUp;
                    tracing::warn!(%revision, %reason, "stopping before etcd's revision is backed up");
                }
            }
            Step::Exit => {}
        }
    }

    fn save_rival(&self, rival: Option<Rival>) {
        if let Some(Rival { name, epoch }) = &rival {
            let reason = e2d_agent::Code::StoreOfOtherHistory.to_string();
            tracing::warn!(writer = name, %epoch, reason, "another agent backs up a different etcd to this store");
            let outcome = format!("agent {name} backs up a different etcd in epoch {epoch}");
            self.record("writer", "stand by".to_owned(), outcome, Some(reason));
        }
        saved::save_rival(&self.context.engine, rival);
    }

    fn compare(&mut self, comparison: Comparison) {
        let (context, remembered) = (self.context.clone(), self.remembered.clone());
        let Some(connection) = context.connection.borrow().clone() else { return };
        let is_standby = self.agent.election().term().is_none();
        self.task = spawn(async move {
            let result = opening::compare(&context, &connection, comparison, remembered).await;

            let finding = result.as_ref().ok().map(|(compared, _)| &compared.finding);
            if is_standby && matches!(finding, Some(Finding::Broken(Discontinuity::Compacted(_)))) {
                continuity::track_from_now(&context.engine, &connection).await;
            }
            TaskResult::Compared(comparison, Box::new(result))
        });
    }

    fn begin_branch(&mut self, new: Box<NewBranch>) {
        let engine = self.context.engine.clone();
        let failed = |error| Problem::new(e2d_agent::Code::BackupPending, format!("cannot begin a branch: {error}"));
        self.task = spawn(async move { TaskResult::BranchBegun(engine.begin_branch(&new).await.map_err(failed)) });
    }

    fn begin_epoch(&mut self, epoch: NewEpoch) {
        let context = self.context.clone();
        let Some(opened) = self.opened.clone() else { return };
        self.task = spawn(async move {
            let begun = opened.begin_epoch(&*context.engine.store, &epoch).await;
            TaskResult::EpochBegun(Box::new(begun.map_err(|error| opening::store_problem(&context, &error))))
        });
    }

    fn start_session(&mut self, epoch: Epoch, began: Option<String>) {
        let Some(connection) = self.context.connection.borrow().clone() else { return };
        let mut session = Session::start(self.context.clone(), connection);
        if !self.context.config.snapshots.drill_interval.is_zero() {
            session.find_drill_tools(self.etcd_version.clone());
        }
        self.session = Some(session);

        let Some(why) = began else {
            tracing::info!(%epoch, "writing backups; etcd continues the epoch");
            return self.record("writer", format!("continue the backups of epoch {epoch}"), "done".to_owned(), None);
        };

        let reason = (epoch > Epoch(1)).then(|| Code::ContinuityLost.to_string());
        if let Some(reason) = &reason {
            tracing::warn!(%epoch, why, reason, "started a new epoch");
        } else {
            tracing::info!(%epoch, "writing backups; started the first epoch");
        }
        self.record("epoch", format!("start epoch {epoch}: {why}"), "done".to_owned(), reason);
    }

    async fn end_session(&mut self, why: EndCause, cancels_snapshot: bool) {
        let Some(session) = self.session.take() else { return };
        let message = why.to_string();
        for request in session.end().await {
            requests::interrupt(request, &message);
        }
        self.interrupt_queued(&message);

        if cancels_snapshot && why != EndCause::Stopping {
            let reason = Kind::Archive.code().to_string();
            tracing::warn!(why = message, reason, "cancelled a snapshot");
            *Arc::make_mut(&mut self.numbers).acts.entry((Kind::Archive, false)).or_default() += 1;
            self.record("archive", Action::Archive.to_string(), format!("cancelled: {why}"), Some(reason));
        }

        tracing::info!(why = message, "stopped writing backups");
        self.record("writer", format!("stop writing backups: {why}"), "done".to_owned(), None);
    }

    fn act(&mut self, decision: &'static str, action: Action) {
        let Some(session) = &mut self.session else { return };
        // A snapshot that was already running when a request arrived may lack its writes.
        if action == Action::Archive {
            session.saving = std::mem::take(&mut self.queued);
        }
        session.begin(decision, action, self.agent.world.clone());
    }

    fn prune(&mut self, has_lease: bool) {
        tracing::info!(decision = "prune", act = %Action::Prune, has_lease, "starting action");
        let (context, world) = (self.context.clone(), self.agent.world.clone());

        self.pruning = spawn(async move {
            let store = if has_lease { &context.engine.store } else { &context.unfenced_store };
            context.engine.prune_through(store, &world).await.map_err(|error| chain(&*error))
        });
    }
}
