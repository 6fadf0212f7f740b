//! Runs the calls that peers relay to this node, each at most once, and keeps their replies for collection.

use super::grpc;
use super::wire::{Call, Part, Query};
use crate::admin::service::{AdminService, invalid, with_reason};
use crate::code::Code as Run;
use crate::proto::admin_server::SERVICE_NAME;
use crate::status::code::Code;
use bytes::Bytes;
use e2d_core::base::id::BootId;
use prost::Message as _;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Notify;
use tonic::Status;

/// The RPC methods that a peer may relay to this node. Any node can handle the other methods itself.
const RELAYED: [&str; 6] = ["Status", "Decisions", "RemoveMember", "Defragment", "SaveSnapshot", "Resize"];
/// How long a call and its reply are kept after the last query for them. Exceeds the time for which a sender
/// retransmits a query.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_CALLS: usize = 128;
/// The limit on concurrent calls for callers with the read role. It is lower than `MAX_CALLS`, so that read-only
/// clients cannot crowd out operators.
const MAX_READER_CALLS: usize = 32;

/// Answers relay queries for one gossip session.
pub(crate) struct Responder {
    service: AdminService,
    boot: BootId,
    /// The calls by query ID. Each call is owned by its task, so its reply is freed even if no further query arrives.
    calls: BTreeMap<u64, std::sync::Weak<Running>>,
}

#[derive(Default)]
struct Running {
    reply: OnceLock<Result<Bytes, Status>>,
    polled: Notify,
}

impl Running {
    /// Runs the call until its sender stops polling. A request that is still queued by then is cancelled.
    async fn serve(self: Arc<Self>, service: AdminService, call: Call) {
        tokio::select! {
            reply = grpc::run(service, call) => drop(self.reply.set(reply)),
            () = self.abandoned() => return,
        }
        self.abandoned().await;
    }

    async fn abandoned(&self) {
        while tokio::time::timeout(IDLE_TIMEOUT, self.polled.notified()).await.is_ok() {}
    }
}

impl Responder {
    pub(crate) fn new(service: AdminService, boot: BootId) -> Self {
        Self { service, boot, calls: BTreeMap::new() }
    }

    /// Returns the answer to a gossip query, or `None` if it is not a relay query.
    pub(crate) fn answer(&mut self, query: &[u8]) -> Option<Bytes> {
        let query = Query::parse(query)?;
        let offset = query.offset;
        let part = match self.find_or_start(query) {
            Ok(running) => running.reply.get().map_or_default(|reply| Part::of(reply, offset)),
            Err(status) => Part::of(&Err(status), 0),
        };
        Some(part.encode_to_vec().into())
    }

    fn find_or_start(&mut self, query: Query) -> Result<Arc<Running>, Status> {
        self.calls.retain(|_, running| running.strong_count() > 0);
        if let Some(running) = self.calls.get(&query.id).and_then(std::sync::Weak::upgrade) {
            running.polled.notify_one();
            return Ok(running);
        }
        let Some(call) = query.call.filter(|_| query.boot == self.boot.0) else {
            let message = "the target node restarted or lost contact, and may have run the request";
            return Err(with_reason(Status::unavailable(message), Code::PeerUnreachable));
        };
        if !RELAYED.iter().any(|method| call.path == format!("/{SERVICE_NAME}/{method}")) {
            return Err(invalid(format!("{} cannot be relayed; send it to any node without a target", call.path)));
        }
        let limit = if call.may_operate { MAX_CALLS } else { MAX_READER_CALLS };
        if self.calls.len() >= limit {
            let message = format!("the target node is handling {limit} relayed requests; retry later");
            return Err(with_reason(Status::unavailable(message), Run::TooManyRequests));
        }
        let running = Arc::<Running>::default();
        self.calls.insert(query.id, Arc::downgrade(&running));
        tokio::spawn(running.clone().serve(self.service.clone(), call));
        Ok(running)
    }
}
