//! Implements the admin API. Status calls read the last published status, so they never wait for the reconciler. Other
//! calls are authorized, validated and forwarded to it.

use super::request::{Operation, Reply, Request, RequestError};
use super::revision::RevisionProbe;
use super::session::GossipSession;
use crate::code::Code;
use crate::node::journal::Journal;
use crate::proto;
use crate::status::metrics::PublishedState;
use e2d_core::base::id::{MemberId, Revision, SnapshotId};
use e2d_core::observe;
use e2d_core::operator::RequestKind;
use e2d_core::protocol::hold::{MAX_DURATION, MAX_REASON};
use e2d_core::protocol::resize::Change;
use e2d_pki::Role;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tonic::transport::server::UdsConnectInfo;
use tonic::{Response, Status};

const MIN_HOLD: Duration = Duration::from_mins(1);

/// The gRPC metadata key of an error's reason code.
const REASON_KEY: &str = "e2d-reason";

/// Returns the reason code of an admin API error. Transport errors and older daemons have none.
#[must_use]
pub fn reason(status: &Status) -> Option<&str> {
    status.metadata().get(REASON_KEY)?.to_str().ok()
}

pub(crate) fn with_reason(mut status: Status, code: impl std::fmt::Display) -> Status {
    if let Ok(value) = code.to_string().parse() {
        status.metadata_mut().insert(REASON_KEY, value);
    }
    status
}

pub(super) fn invalid(message: impl Into<String>) -> Status {
    with_reason(Status::invalid_argument(message), Code::InvalidRequest)
}

fn to_status(error: RequestError) -> Status {
    match error {
        RequestError::Refused(why) => Status::failed_precondition(why),
        RequestError::NotFound(why) => Status::not_found(why),
        RequestError::Later(why) => Status::unavailable(why),
        RequestError::Failed(why) => Status::aborted(why),
        RequestError::Coded { reason, denial: error } => with_reason(to_status(*error), reason),
    }
}

/// The admin service, shared by both transports.
#[derive(Clone, Debug)]
pub struct AdminService {
    /// The status that the reconciler last published.
    pub picture: watch::Receiver<Arc<PublishedState>>,
    /// The queue of operator requests.
    pub orders: mpsc::Sender<Request>,
    /// The state directory, which contains the decision log.
    pub home: camino::Utf8PathBuf,
    /// The transport for calls to other nodes.
    pub gossip: GossipSession,
    /// The source of etcd's current revision.
    pub revision: RevisionProbe,
}

/// The authenticated caller.
#[derive(Clone, Debug)]
pub(crate) struct Caller {
    pub(super) role: Role,
    pub(super) name: String,
}

impl Caller {
    /// Identifies the caller. The Unix socket has mode 0600, so its callers have full access.
    fn of<T>(call: &tonic::Request<T>) -> Self {
        if let Some(caller) = call.extensions().get::<Self>() {
            return caller.clone();
        }
        match call.extensions().get::<UdsConnectInfo>() {
            Some(peer) => {
                let uid = peer.peer_cred.map_or_else(|| "unknown".to_owned(), |cred| cred.uid().to_string());
                Self { role: Role::Operate, name: format!("local operator (uid {uid})") }
            }
            None => Self { role: Role::None, name: "anonymous".to_owned() },
        }
    }

    pub(crate) fn authorize<T>(call: &tonic::Request<T>, role: Role) -> Result<Self, Box<Status>> {
        let caller = Self::of(call);
        if caller.role >= role {
            return Ok(caller);
        }
        let needed = role.organization().unwrap_or_default();
        let message =
            format!("{} has the role {}; this call requires a certificate with O={needed}", caller.name, caller.role);
        Err(Box::new(with_reason(Status::permission_denied(message), Code::PermissionDenied)))
    }
}

impl AdminService {
    async fn submit<T>(&self, call: &tonic::Request<T>, submit: Operation) -> Result<Reply, Status> {
        let by = Caller::authorize(call, Role::Operate).map_err(|refused| *refused)?.name;
        let (answer, answered) = oneshot::channel();
        let gone = || to_status(RequestError::stopping());
        self.orders.send(Request { order: submit, by, answer }).await.map_err(|_| gone())?;
        answered.await.map_err(|_| gone())?.map_err(to_status)
    }
}

impl From<observe::Hold> for proto::Hold {
    /// Rounds the remaining time up, so that an active hold never shows 0 s.
    fn from(hold: observe::Hold) -> Self {
        let seconds = hold.remaining.as_millis().div_ceil(1000);
        Self { reason: hold.reason, seconds: u64::try_from(seconds).unwrap_or(u64::MAX) }
    }
}

/// Parses a pause, resume, recover, restore or quarantine request.
fn parse_end_request(request: &proto::EndRequest) -> Result<Operation, Box<Status>> {
    let bad = |what: String| Box::new(invalid(what));
    let will = match request.will() {
        proto::end_request::Will::Unspecified => {
            return Err(bad("will: must be one of pause, resume, recover, restore, quarantine".to_owned()));
        }
        proto::end_request::Will::Pause => RequestKind::Pause,
        proto::end_request::Will::Resume => RequestKind::Resume,
        proto::end_request::Will::Recover => RequestKind::Recover,
        proto::end_request::Will::Restore => RequestKind::Restore {
            archive: SnapshotId(request.archive.parse().map_err(|error| bad(format!("archive: {error}")))?),
            revision: (request.revision > 0).then_some(Revision(request.revision)),
        },
        proto::end_request::Will::Quarantine => return Ok(Operation::Quarantine { dry_run: request.dry_run }),
    };
    let lost = request.lost.iter().map(|member| member.parse()).collect::<Result<Vec<MemberId>, _>>();
    let lost = lost.map_err(|error| bad(format!("lost: {error}")))?;
    Ok(Operation::End { will, lost, dry_run: request.dry_run, force: request.force })
}

fn mismatched_reply() -> Status {
    with_reason(Status::internal("the reply does not match the request"), Code::InternalError)
}

#[tonic::async_trait]
impl proto::admin_server::Admin for AdminService {
    async fn status(&self, call: tonic::Request<proto::StatusRequest>) -> Result<Response<proto::StatusReply>, Status> {
        Caller::authorize(&call, Role::Read).map_err(|refused| *refused)?;
        let published = self.picture.borrow().clone();
        Ok(Response::new(self.revision.status(&published).await))
    }

    async fn decisions(
        &self,
        call: tonic::Request<proto::DecisionsRequest>,
    ) -> Result<Response<proto::DecisionsReply>, Status> {
        Caller::authorize(&call, Role::Read).map_err(|refused| *refused)?;
        let reply = super::decisions::read(Journal::new(&self.home), call.into_inner()).await;
        reply.map(Response::new).map_err(|error| {
            with_reason(Status::internal(format!("cannot read the decision log: {error}")), Code::StateFileUnreadable)
        })
    }

    async fn hold(&self, call: tonic::Request<proto::HoldRequest>) -> Result<Response<proto::HoldReply>, Status> {
        let proto::HoldRequest { reason, seconds } = call.get_ref();
        let (reason, span) = (reason.trim().to_owned(), Duration::from_secs(*seconds));
        if reason.is_empty() || reason.chars().count() > MAX_REASON || reason.chars().any(char::is_control) {
            let what = format!("reason: must be 1 to {MAX_REASON} characters, without control characters");
            return Err(invalid(what));
        }
        if !(MIN_HOLD..=MAX_DURATION).contains(&span) {
            return Err(invalid("seconds: must be between 1 minute and 365 days"));
        }
        match self.submit(&call, Operation::Hold { reason, span }).await? {
            Reply::Hold(held) => Ok(Response::new(proto::HoldReply { hold: held.map(proto::Hold::from) })),
            _ => Err(mismatched_reply()),
        }
    }

    async fn upgrade(
        &self,
        call: tonic::Request<proto::UpgradeRequest>,
    ) -> Result<Response<proto::UpgradeReply>, Status> {
        let operation = super::upgrade::parse_request(call.get_ref()).map_err(invalid)?;
        let Reply::Upgrade(overview) = self.submit(&call, operation).await? else { return Err(mismatched_reply()) };
        Ok(Response::new(super::upgrade::reply(overview, call.get_ref().dry_run)))
    }

    async fn upgrade_status(
        &self,
        call: tonic::Request<proto::UpgradeStatusRequest>,
    ) -> Result<Response<proto::UpgradeReply>, Status> {
        let Reply::Upgrade(overview) = self.submit(&call, Operation::UpgradeStatus).await? else {
            return Err(mismatched_reply());
        };
        Ok(Response::new(super::upgrade::reply(overview, false)))
    }

    async fn release(
        &self,
        call: tonic::Request<proto::ReleaseRequest>,
    ) -> Result<Response<proto::ReleaseReply>, Status> {
        match self.submit(&call, Operation::Release).await? {
            Reply::Hold(held) => Ok(Response::new(proto::ReleaseReply { released: held.map(proto::Hold::from) })),
            _ => Err(mismatched_reply()),
        }
    }

    async fn step_down(
        &self,
        call: tonic::Request<proto::StepDownRequest>,
    ) -> Result<Response<proto::StepDownReply>, Status> {
        match self.submit(&call, Operation::StepDown).await? {
            Reply::Leader { moved, member, name } => {
                Ok(Response::new(proto::StepDownReply { moved, leader: member.to_string(), name }))
            }
            _ => Err(mismatched_reply()),
        }
    }

    async fn take_over(
        &self,
        call: tonic::Request<proto::TakeOverRequest>,
    ) -> Result<Response<proto::TakeOverReply>, Status> {
        match self.submit(&call, Operation::TakeOver).await? {
            Reply::Leader { moved, .. } => Ok(Response::new(proto::TakeOverReply { moved })),
            _ => Err(mismatched_reply()),
        }
    }

    async fn remove_member(
        &self,
        call: tonic::Request<proto::RemoveMemberRequest>,
    ) -> Result<Response<proto::RemoveMemberReply>, Status> {
        let proto::RemoveMemberRequest { member, dry_run } = call.get_ref();
        let member = member.parse().map_err(|error| invalid(format!("member: {error}")))?;
        match self.submit(&call, Operation::Remove { member, dry_run: *dry_run }).await? {
            Reply::Removal { removed, because } => Ok(Response::new(proto::RemoveMemberReply { removed, because })),
            _ => Err(mismatched_reply()),
        }
    }

    async fn defragment(
        &self,
        call: tonic::Request<proto::DefragmentRequest>,
    ) -> Result<Response<proto::DefragmentReply>, Status> {
        let member = &call.get_ref().member;
        let member = member.parse().map_err(|error| invalid(format!("member: {error}")))?;
        match self.submit(&call, Operation::Defragment(member)).await? {
            Reply::Defragmented(done) => Ok(Response::new(proto::DefragmentReply {
                database_bytes: done.left.file_bytes,
                millis: u64::try_from(done.took.as_millis()).unwrap_or(u64::MAX),
            })),
            _ => Err(mismatched_reply()),
        }
    }

    async fn save_snapshot(
        &self,
        call: tonic::Request<proto::SaveSnapshotRequest>,
    ) -> Result<Response<proto::SaveSnapshotReply>, Status> {
        match self.submit(&call, Operation::Save).await? {
            Reply::Saved(receipt) => Ok(Response::new(proto::SaveSnapshotReply {
                id: receipt.id.to_string(),
                name: receipt.name,
                epoch: receipt.epoch.0,
                revision: receipt.revision.0,
                keys: receipt.keys,
                plain_bytes: receipt.plain_bytes,
                stored_bytes: receipt.stored_bytes,
            })),
            _ => Err(mismatched_reply()),
        }
    }

    async fn resize(&self, call: tonic::Request<proto::ResizeRequest>) -> Result<Response<proto::ResizeReply>, Status> {
        let change = match call.get_ref().change.clone() {
            Some(proto::resize_request::Change::Size(size)) => Change::Size(size as usize),
            Some(proto::resize_request::Change::Drain(node)) => Change::Drain(node),
            Some(proto::resize_request::Change::Undrain(node)) => Change::Undrain(node),
            None => return Err(invalid("change: one of size, drain and undrain is required")),
        };
        match self.submit(&call, Operation::Resize { change, dry_run: call.get_ref().dry_run }).await? {
            Reply::Resized(reply) => Ok(Response::new(*reply)),
            _ => Err(mismatched_reply()),
        }
    }

    async fn end(&self, call: tonic::Request<proto::EndRequest>) -> Result<Response<proto::EndReply>, Status> {
        let operation = parse_end_request(call.get_ref()).map_err(|refused| *refused)?;
        match self.submit(&call, operation).await? {
            Reply::Ended { ordered, what, seq } => Ok(Response::new(proto::EndReply { ordered, what, seq })),
            _ => Err(mismatched_reply()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_code_is_sent_as_metadata_only() {
        let status = to_status(RequestError::Later("busy".into()).with_reason(Code::TooManyRequests));
        assert_eq!((status.code(), status.message()), (tonic::Code::Unavailable, "busy"));
        assert_eq!(status.metadata().get("e2d-reason").unwrap(), "TooManyRequests");
        assert_eq!(reason(&invalid("bad")), Some("InvalidRequest"));
        assert_eq!(reason(&Status::unavailable("from an older daemon")), None);
    }
}
