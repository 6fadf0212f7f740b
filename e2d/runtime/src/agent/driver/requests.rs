//! Handles operator requests. An agent takes snapshots on request, and refuses all that would change the cluster.

use super::Driver;
use crate::admin::request::{Operation, Reply, Request, RequestError};
use crate::agent::REQUEST_QUEUE;
use crate::agent::event::Outcome;
use crate::code::Code;
use e2d_core::base::code::Code as CoreCode;
use e2d_core::decision::action::Kind;
use e2d_core::operator::RequestKind;
use std::time::Duration;

/// How long after its start an agent delays a request for a snapshot, if it does not know its role yet.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(30);

impl Driver {
    pub(super) fn on_request(&mut self, request: Request) {
        self.queued.retain(|queued| !queued.answer.is_closed());
        self.early.retain(|early| !early.answer.is_closed());

        let must_wait = matches!(request.order, Operation::Save) && self.is_starting();
        if must_wait && self.early.len() < REQUEST_QUEUE {
            self.early.push(request);
            return;
        }

        if let Some(error) = self.refusal(&request.order) {
            let _ = request.answer.send(Err(error));
            return;
        }

        self.queued.push(request);
        self.agent.is_snapshot_requested = true;
    }

    pub(super) fn handle_early_requests(&mut self) {
        if self.is_starting() {
            return;
        }

        for request in std::mem::take(&mut self.early) {
            self.on_request(request);
        }
    }

    /// Returns whether a new agent is still finding out whether it writes the backups.
    fn is_starting(&self) -> bool {
        let election = self.agent.election();
        let has_role = self.can_write() || self.agent.other_writer().is_some();
        let has_failed = self.outage.is_some() || election.error().is_some();

        let is_new = self.context.engine.started.elapsed() < STARTUP_TIMEOUT;
        is_new && !has_role && !has_failed && !self.agent.is_stopping()
    }

    fn can_write(&self) -> bool {
        self.agent.election().term().is_some() && self.context.connection.borrow().is_some()
    }

    fn refusal(&self, operation: &Operation) -> Option<RequestError> {
        if let Some(instead) = alternative(operation) {
            let message = format!("this is `e2d agent`, which only backs up etcd; {instead}");
            return Some(RequestError::Refused(message).with_reason(Code::AgentUnsupported));
        }
        if self.agent.is_stopping() {
            return Some(RequestError::stopping());
        }
        if let Some(writer) = self.agent.other_writer() {
            let message = format!("this agent is a standby; run the command on the writer, {}", writer.name);
            return Some(RequestError::Refused(message).with_reason(Code::NotBackupWriter));
        }
        if !self.can_write() {
            let message = "this agent cannot write backups now; see `e2d status`".to_owned();
            return Some(RequestError::Later(message).with_reason(Code::NotBackupWriter));
        }
        if self.agent.world.etcd.accord.alarm {
            let message = "backups are suspended while etcd has a CORRUPT alarm".to_owned();
            return Some(RequestError::Refused(message).with_reason(CoreCode::CorruptAlarm));
        }

        let is_queue_full = self.queued.len() >= REQUEST_QUEUE;
        is_queue_full
            .then(|| RequestError::Later("too many requests are queued".to_owned()).with_reason(Code::TooManyRequests))
    }

    pub(super) fn interrupt_queued(&mut self, why: &str) {
        self.agent.is_snapshot_requested = false;
        self.queued.drain(..).for_each(|request| interrupt(request, why));
    }
}

/// Says what to do instead of an operation that an agent does not support.
fn alternative(operation: &Operation) -> Option<&'static str> {
    Some(match operation {
        Operation::Save => return None,
        Operation::Defragment(_) => "use `etcdctl defrag`",
        Operation::Remove { .. } | Operation::Resize { .. } => "use `etcdctl member`",
        Operation::StepDown | Operation::TakeOver => "use `etcdctl move-leader`",
        Operation::Hold { .. } | Operation::Release => "to suspend the backups, stop the agents",
        Operation::End { will: RequestKind::Recover | RequestKind::Restore { .. }, .. } => {
            "use `e2d snapshot export` and `etcdutl snapshot restore`"
        }
        _ => "use the tool that runs etcd",
    })
}

/// Sends the outcome of a snapshot to those who requested it.
pub(super) fn answer(requests: Vec<Request>, outcome: &Result<Outcome, String>) {
    let reply = match outcome {
        Ok(Outcome::Snapshot(receipt)) => Ok(Reply::Saved(receipt.clone())),
        Err(error) => Err(RequestError::Failed(error.clone()).with_reason(Kind::Archive.code())),
        Ok(_) => return,
    };
    for request in requests {
        let _ = request.answer.send(reply.clone());
    }
}

pub(super) fn interrupt(request: Request, why: &str) {
    let error = RequestError::Failed(format!("the snapshot was cancelled: {why}"));
    let _ = request.answer.send(Err(error.with_reason(Kind::Archive.code())));
}
