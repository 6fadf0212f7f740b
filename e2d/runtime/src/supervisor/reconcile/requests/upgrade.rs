//! Handles requests to change the etcd version.

use super::{POLL_TIMEOUT, PendingRequest, Reconciler, request_error};
use crate::admin::request::Reply;
use e2d_core::base::code::Code;
use e2d_core::decision::action::Action;
use e2d_core::operator::RequestRefusedError;
use e2d_core::operator::upgrade::{self, Change};
use e2d_core::plan::Track;
use std::time::Duration;

/// How long a request waits for a member that has just started, or a binary that was just installed.
const GRACE: Duration = Duration::from_secs(6);

pub(super) fn describe(change: Change) -> String {
    match change {
        Change::To(version) => format!("move the cluster to etcd {version}"),
        Change::Abort => "abort the etcd upgrade".to_owned(),
    }
}

impl Reconciler {
    pub(super) fn start_upgrade(&mut self, track: Track, waiting: PendingRequest, change: Change, dry_run: bool) {
        let waited = self.world.now.since(waiting.since);
        let may_clear =
            |refused: &RequestRefusedError| matches!(refused.code(), Code::UpgradeBlocked | Code::EtcdVersionMissing);
        match upgrade::request(&self.world, change) {
            Err(RequestRefusedError::NotLooked) if waited < POLL_TIMEOUT => {
                self.enqueue(waiting.request, waiting.since);
            }
            Err(refused) if waited < GRACE && may_clear(&refused) => self.requests.waiting.push_back(waiting),
            Err(refused) => self.reply(waiting.request, Err(request_error(&refused))),
            Ok(action) => {
                let planned = if let Action::WriteLineage { lineage, .. } = &action { Some(&**lineage) } else { None };
                let answer = Reply::Upgrade(upgrade::overview(&self.world, planned));
                if dry_run {
                    let _ = waiting.request.answer.send(Ok(answer));
                    return;
                }
                tracing::info!(act = %action, by = waiting.request.by, "starting requested action");
                self.requests.current[track as usize] = Some((waiting, answer));
                self.begin(track, "operator", action);
            }
        }
    }
}
