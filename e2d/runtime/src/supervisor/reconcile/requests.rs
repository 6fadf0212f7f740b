//! Handles operator requests: the core validates them, the executor applies them, and the decision log records them.
//!
//! Requests share the tracks of planned actions, so only one runs at a time on each (S5). A queued request is validated
//! when its track becomes idle.

mod upgrade;

mod resize;

use super::Reconciler;
use crate::admin::request::{Operation, Reply, Request, RequestError};
use crate::code::Code;
use crate::supervisor::event::{Event, Outcome};
use e2d_core::base::id::MemberId;
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::decision::reason::Reason;
use e2d_core::observe::{Hold, World};
use e2d_core::operator::{self, RequestKind, RequestRefusedError, abandoned};
use e2d_core::plan::{TRACKS, Track};
use e2d_core::protocol::{branches, liveness};
use e2d_core::state::lineage::LineageState;
use e2d_support::error::chain;
use std::collections::VecDeque;
use std::time::Duration;

/// The maximum number of queued requests.
const MAX_WAITING: usize = 4;

/// How long a cluster-wide request waits for a fresh poll of the store.
const POLL_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a cluster-wide request waits for the result of a challenge.
const CHALLENGE_TIMEOUT: Duration = Duration::from_secs(40);

/// How long a change in a peer's state may take to arrive.
const GOSSIP_DELAY: Duration = Duration::from_secs(3);

/// How long a defragmentation waits for transient obstacles, such as the previous member catching up.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(30);

/// The queued requests and, for each track, the running request with the reply to send if it succeeds.
#[derive(Debug, Default)]
pub(super) struct Requests {
    waiting: VecDeque<PendingRequest>,
    current: [Option<(PendingRequest, Reply)>; TRACKS.len()],
}

impl Requests {
    pub(super) fn has_queued(&self) -> bool {
        !self.waiting.is_empty()
    }
}

/// A request that has no reply yet.
#[derive(Debug)]
struct PendingRequest {
    request: Request,
    /// When it arrived.
    since: Moment,
    /// When it last requested a poll of the store.
    poll_requested_at: Moment,
}

fn track(operation: &Operation) -> Track {
    match operation {
        Operation::Save => Track::Backup,
        Operation::Quarantine { .. } => Track::Node,
        _ => Track::Members,
    }
}

/// Returns whether a request is validated against a poll of the store that started after its arrival.
fn needs_store(operation: &Operation) -> bool {
    matches!(
        operation,
        Operation::End { .. }
            | Operation::Quarantine { .. }
            | Operation::Resize { .. }
            | Operation::Upgrade { .. }
            | Operation::Save
    )
}

/// A full disk does not clear by itself, so that wait is only for the report of space that was just freed.
fn settle_timeout(world: &World, operation: &Operation) -> Duration {
    match operation {
        Operation::Defragment(member) if operator::lacks_space_to_defragment(world, *member) => GOSSIP_DELAY,
        _ => SETTLE_TIMEOUT,
    }
}

fn request_error(refused: &RequestRefusedError) -> RequestError {
    let error = match refused {
        RequestRefusedError::NoMember(_) => RequestError::NotFound(refused.to_string()),
        RequestRefusedError::NotLeading { leader: None }
        | RequestRefusedError::HeirsAway
        | RequestRefusedError::NotLooked => RequestError::Later(refused.to_string()),
        _ => RequestError::Refused(refused.to_string()),
    };
    error.with_reason(refused.code())
}

/// Describes a request for the decision log.
fn describe(request: &Request) -> String {
    let what = match &request.order {
        Operation::Hold { reason, span } => format!("hold automatic actions for {} s: {reason}", span.as_secs()),
        Operation::Upgrade { change, .. } => upgrade::describe(*change),
        Operation::UpgradeStatus => "list the etcd versions".to_owned(),
        Operation::Release => "release the hold".to_owned(),
        Operation::TakeOver => "take over leadership".to_owned(),
        Operation::StepDown => "transfer leadership".to_owned(),
        Operation::Remove { member, .. } => format!("remove member {member}"),
        Operation::Defragment(member) => format!("defragment member {member}"),
        Operation::Resize { change, .. } => change.to_string(),
        Operation::Save => "take and verify a snapshot".to_owned(),
        Operation::Quarantine { .. } => "quarantine this node's older data".to_owned(),
        Operation::End { will, .. } => match will {
            RequestKind::Pause => "pause the cluster".to_owned(),
            RequestKind::Resume => "resume the cluster".to_owned(),
            RequestKind::Recover => "recover the cluster from the latest surviving data".to_owned(),
            RequestKind::Restore { archive, .. } => format!("restore the cluster from snapshot {archive}"),
        },
    };
    format!("{what}; requested by {}", request.by)
}

/// Builds the reply to a successful action, or to a dry run.
fn success_reply(action: &Action, is_done: bool) -> Reply {
    match action {
        Action::Remove(evidence) => Reply::Removal { removed: is_done, because: evidence.because().to_owned() },
        Action::WriteLineage { lineage, .. } => {
            Reply::Ended { ordered: is_done, what: action.to_string(), seq: lineage.seq }
        }
        other => Reply::Removal { removed: is_done, because: other.to_string() },
    }
}

fn hold_reply(outcome: Result<Option<Hold>, String>) -> Result<Reply, RequestError> {
    outcome.map(Reply::Hold).map_err(|error| RequestError::Failed(error).with_reason(Code::LocalWriteFailed))
}

impl Reconciler {
    /// Handles an operator's request from the admin API.
    ///
    /// Queries, holds on automatic actions and leadership transfers start at once. The other requests must not overlap
    /// with planned actions, so they are queued and validated later. During a shutdown or re-exec, only the upgrade
    /// status is served.
    pub(super) async fn on_request(&mut self, request: Request) {
        let is_exiting = self.world.stopping || self.service.reexec;

        match &request.order {
            Operation::UpgradeStatus => {
                let overview = operator::upgrade::overview(&self.world, None);
                let _ = request.answer.send(Ok(Reply::Upgrade(overview)));
            }
            _ if is_exiting => self.reply(request, Err(RequestError::stopping())),

            Operation::Hold { reason, span } => {
                let reason = reason.clone();
                let span = *span;
                let outcome = self.issue_hold(&reason, span).await;
                if outcome.is_ok() {
                    tracing::info!(reason, seconds = span.as_secs(), "hold placed; automatic actions suspended");
                }
                self.reply(request, hold_reply(outcome));
            }
            Operation::Release => {
                // An empty reason releases the hold. The result is `Ok(None)` if there was none.
                let outcome = self.issue_hold("", Duration::ZERO).await;
                if matches!(outcome, Ok(Some(_))) {
                    tracing::info!("hold released; automatic actions resumed");
                }
                self.reply(request, hold_reply(outcome));
            }
            Operation::TakeOver => self.take_over(request),
            Operation::StepDown => self.step_down(request),
            Operation::Remove { member, dry_run: true } => {
                let validated = operator::remove(&self.world, *member, &request.by);
                let answer =
                    validated.map(|evidence| Reply::Removal { removed: false, because: evidence.because().to_owned() });
                // Dry runs are not recorded in the decision log.
                let _ = request.answer.send(answer.map_err(|refused| request_error(&refused)));
            }

            _ if self.requests.waiting.len() >= MAX_WAITING => {
                let error = RequestError::Later(format!("{MAX_WAITING} requests are already queued; retry later"));
                self.reply(request, Err(error.with_reason(Code::TooManyRequests)));
            }
            Operation::Remove { .. }
            | Operation::Defragment(_)
            | Operation::Upgrade { .. }
            | Operation::Save
            | Operation::End { .. }
            | Operation::Quarantine { .. }
            | Operation::Resize { .. } => {
                self.enqueue(request, self.world.now);
            }
        }
    }

    fn step_down(&mut self, request: Request) {
        let successor = match operator::choose_transfer_target(&self.world) {
            Ok(successor) => successor,
            Err(RequestRefusedError::NotLeading { leader: Some((member, name)) }) => {
                self.reply(request, Ok(Reply::Leader { moved: false, member, name }));
                return;
            }
            Err(refused) => {
                self.reply(request, Err(request_error(&refused)));
                return;
            }
        };
        let (executor, events, planned) = (self.executor.clone(), self.executor.events(), self.world.now);
        tokio::spawn(async move {
            let outcome = executor.move_leader(successor, planned).await;
            let _ = events.send(Event::LeaderMoved { request, successor, outcome }).await;
        });
    }

    fn take_over(&mut self, request: Request) {
        let own = self.world.state.place.filter(|_| self.world.serves()).map(|membership| membership.member);
        let (Some(successor), Some((member, name))) = (own, operator::leader(&self.world)) else {
            let error = RequestError::Refused("this node is not a serving voter; run the command on one".to_owned());
            return self.reply(request, Err(error.with_reason(RequestRefusedError::NoHeir.code())));
        };
        if member == successor {
            return self.reply(request, Ok(Reply::Leader { moved: false, member, name }));
        }
        let (executor, events) = (self.executor.clone(), self.executor.events());
        tokio::spawn(async move {
            let outcome = executor.take_over(member, successor).await.map_err(|error| chain(&*error));
            let _ = events.send(Event::LeaderMoved { request, successor, outcome }).await;
        });
    }

    /// Replies to a finished leadership transfer.
    pub(super) fn on_leader_moved(&mut self, request: Request, successor: MemberId, outcome: Result<(), String>) {
        let listed = self.world.members().unwrap_or_default().iter().find(|member| member.id == successor);
        let name = listed.map_or_default(|member| member.name.clone());
        let answer = outcome.map(|()| Reply::Leader { moved: true, member: successor, name });
        self.reply(
            request,
            answer.map_err(|error| RequestError::Failed(error).with_reason(Code::LeadershipTransferFailed)),
        );
    }

    /// Queues a request. Cluster-wide requests and snapshots need a poll of the store that starts after this point.
    fn enqueue(&mut self, request: Request, since: Moment) {
        if needs_store(&request.order) {
            self.store_polling.invalidate();
        }
        self.requests.waiting.push_back(PendingRequest { request, since, poll_requested_at: self.world.now });
    }

    /// Returns whether a queued operator request must keep waiting for fresh observations before it is validated. After
    /// a timeout, it is validated against what is known.
    fn awaits_poll(&self, waiting: &PendingRequest) -> bool {
        let World { now, store, trouble: store_error, etcd, policy, .. } = &self.world;
        let operation = &waiting.request.order;
        let waited = now.since(waiting.since);

        // Confirm quorum before a pause. `read_at` is the time of the last successful linearizable read.
        let is_pause_with_quorum =
            matches!(operation, Operation::End { will: RequestKind::Pause, .. }) && self.world.serves();
        let awaits_read = etcd.read_at <= Some(waiting.poll_requested_at);
        if is_pause_with_quorum && awaits_read && now.since(waiting.poll_requested_at) < policy.observation_ttl {
            return true;
        }

        // A recovery is for a cluster without quorum, but quorum is still reported for a while after its loss. Wait
        // until a new read confirms it, or the reports expire.
        let is_recovery = matches!(operation, Operation::End { will: RequestKind::Recover, .. });
        let is_quorum_reported = self.world.serves() || self.world.peer_states().any(|(_, state)| state.serves());
        let may_expire = waited < policy.observation_ttl + GOSSIP_DELAY;
        let is_confirmed = etcd.read_at > Some(waiting.since);
        if is_recovery && is_quorum_reported && may_expire && !is_confirmed {
            return true;
        }

        // A challenge asks, through the backup store, whether members that were declared lost are still running.
        let awaits_challenge =
            matches!(operation, Operation::End { lost, .. } if liveness::is_pending(&self.world, lost));
        if awaits_challenge && waited < CHALLENGE_TIMEOUT {
            return true;
        }

        // A snapshot from before the cluster has a branch could be a copy's.
        let is_valid_save = matches!(operation, Operation::Save) && operator::check_snapshot(&self.world).is_ok();
        if is_valid_save && !branches::accepts_snapshot(&self.world) && waited < CHALLENGE_TIMEOUT {
            return true;
        }

        // A resize waits until every member is known to be up or down.
        let is_resize = matches!(operation, Operation::Resize { dry_run: false, .. });
        if is_resize && operator::resize::awaits_members(&self.world, waiting.since) {
            return true;
        }

        // A request that depends on the backup store waits for one new poll of it, successful or not.
        let store_poll_times = store.iter().map(|seen| seen.at).chain(store_error.iter().map(|seen| seen.at));
        let has_polled = store_poll_times.max().is_some_and(|at| at > waiting.poll_requested_at);
        needs_store(operation) && policy.has_store && waited < POLL_TIMEOUT && !has_polled
    }

    /// Starts the next eligible request on each idle track.
    pub(super) fn start_requests(&mut self) {
        for idle_track in TRACKS.into_iter().filter(|idle_track| self.is_idle(*idle_track)).collect::<Vec<_>>() {
            let is_due =
                |waiting: &PendingRequest| track(&waiting.request.order) == idle_track && !self.awaits_poll(waiting);
            let turn = self.requests.waiting.iter().position(is_due);
            if let Some(waiting) = turn.and_then(|turn| self.requests.waiting.remove(turn)) {
                self.start_request(idle_track, waiting);
            }
        }
    }

    /// Validates a dequeued operator request, and starts its action on the idle `track`. The reply is prepared here,
    /// and sent when the action has succeeded.
    ///
    /// Refusals and dry runs are answered at once. A refusal that may be transient puts the request back in the queue,
    /// until a timeout that counts from its arrival.
    fn start_request(&mut self, track: Track, waiting: PendingRequest) {
        let PendingRequest { request, since, .. } = &waiting;
        if self.world.stopping || self.service.reexec {
            self.reply(waiting.request, Err(RequestError::stopping()));
            return;
        }

        // The client has disconnected.
        if request.answer.is_closed() {
            return;
        }

        let mut custom_reply = None;
        let validated = match &request.order {
            Operation::Resize { change, dry_run } => match resize::validate(&self.world, change, *dry_run, &request.by)
            {
                // There is nothing to write.
                Ok((reply, None)) => {
                    let _ = waiting.request.answer.send(Ok(Reply::Resized(Box::new(reply))));
                    return;
                }
                Ok((reply, Some(write))) => {
                    custom_reply = Some(Reply::Resized(Box::new(reply)));
                    Ok(write)
                }
                Err(refused) => Err(refused),
            },
            &Operation::Upgrade { change, dry_run } => return self.start_upgrade(track, waiting, change, dry_run),
            Operation::Remove { member, .. } => operator::remove(&self.world, *member, &request.by).map(Action::Remove),
            Operation::Defragment(member) => operator::defragment(&self.world, *member),
            // A pause, resume, restore or recovery.
            Operation::End { will, lost, .. } => operator::request_epoch_end(&self.world, *will, lost, &request.by),
            Operation::Quarantine { dry_run } => {
                let seq = self.world.lineage().map_or(0, |lineage| lineage.seq);
                let what = abandoned::consequence(&self.world);
                custom_reply = what.map(|what| Reply::Ended { ordered: !dry_run, what, seq });
                abandoned::release(&self.world, &request.by)
            }
            // `Save` is the only other operation that is queued.
            _ => operator::check_snapshot(&self.world).map(|()| Action::Archive),
        };

        let is_dry_run =
            matches!(request.order, Operation::End { dry_run: true, .. } | Operation::Quarantine { dry_run: true });
        let is_resume = matches!(request.order, Operation::End { will: RequestKind::Resume, .. });
        // `poll_requested_at` advances each time the request is queued again.
        let is_retry = waiting.poll_requested_at > *since;
        match validated {
            // The last poll of the store is outdated, or members that may still be running have time left to respond.
            Err(RequestRefusedError::NotLooked | RequestRefusedError::Unsafe(Reason::ChallengePending { .. }))
                if self.world.now.since(*since) < CHALLENGE_TIMEOUT =>
            {
                let since = *since;
                self.enqueue(waiting.request, since);
            }
            // Defragmenting is not safe yet, for example while the previously defragmented member catches up.
            Err(RequestRefusedError::Unsafe(Reason::NotDefragmented { .. }))
                if self.world.now.since(*since) < settle_timeout(&self.world, &request.order) =>
            {
                let since = *since;
                self.enqueue(waiting.request, since);
            }
            // The cluster has already resumed: an earlier attempt's write landed although its response was lost.
            Err(RequestRefusedError::Stands { epoch, state: LineageState::Live }) if is_resume && is_retry => {
                let seq = self.world.lineage().map_or(0, |lineage| lineage.seq);
                let what = format!("epoch {epoch} is live");
                self.reply(waiting.request, Ok(Reply::Ended { ordered: true, what, seq }));
            }
            Err(refused) => self.reply(waiting.request, Err(request_error(&refused))),

            Ok(Action::Archive) if !branches::accepts_snapshot(&self.world) => {
                let message = "etcd is not known to continue the backups yet; see `e2d status` on the leader";
                let error = RequestError::Later(message.to_owned()).with_reason(e2d_agent::Code::BackupPending);
                self.reply(waiting.request, Err(error));
            }
            Ok(action) if is_dry_run => {
                let reply = custom_reply.unwrap_or_else(|| success_reply(&action, false));
                let _ = waiting.request.answer.send(Ok(reply));
            }
            Ok(action) => {
                tracing::info!(act = %action, by = request.by, "starting requested action");
                let reply = custom_reply.unwrap_or_else(|| success_reply(&action, true));
                self.requests.current[track as usize] = Some((waiting, reply));
                self.begin(track, "operator", action);
            }
        }
    }

    /// Replies to the request behind a finished action, if any. The action is already in the decision log.
    pub(super) fn finish_request(&mut self, track: Track, kind: Kind, outcome: &Outcome) {
        let Some((PendingRequest { request, since, .. }, done)) = self.requests.current[track as usize].take() else {
            return;
        };
        let answer = match outcome {
            // Retry after a fresh poll: another node may have written first, or this write may have landed.
            Outcome::Conflict(_) | Outcome::Failed(_)
                if matches!(
                    request.order,
                    Operation::End { .. } | Operation::Resize { .. } | Operation::Upgrade { .. }
                ) && self.world.now.since(since) < POLL_TIMEOUT =>
            {
                self.enqueue(request, since);
                return;
            }
            Outcome::Conflict(why) | Outcome::Failed(why) => {
                Err(RequestError::Failed(why.clone()).with_reason(kind.code()))
            }
            Outcome::SnapshotTaken(receipt) => Ok(Reply::Saved((**receipt).clone())),
            Outcome::Defragmented(done) => Ok(Reply::Defragmented(*done)),
            _ => Ok(done),
        };
        let _ = request.answer.send(answer);
    }

    fn reply(&mut self, request: Request, answer: Result<Reply, RequestError>) {
        let outcome = match &answer {
            Ok(Reply::Leader { moved: false, member, .. }) => format!("nothing to do: member {member} is the leader"),
            Ok(Reply::Leader { member, .. }) => format!("done: member {member} is the leader"),
            Ok(_) => "done".to_owned(),
            Err(error) => error.to_string(),
        };
        let reason = answer.as_ref().err().and_then(RequestError::reason).map(str::to_owned);
        if let Some(reason) = &reason {
            tracing::info!(act = describe(&request), outcome, reason, "request denied");
        }
        self.record("operator", describe(&request), outcome, reason);
        let _ = request.answer.send(answer);
    }
}
