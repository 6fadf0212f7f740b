//! The gRPC service in front of the admin API: handles a call locally, or relays it to its target.

use super::target::Target;
use super::wire::Call;
use super::{grpc, sender};
use crate::admin::service::{AdminService, reason};
use crate::proto::admin_server::{AdminServer, SERVICE_NAME};
use bytes::Bytes;
use e2d_core::base::code::Code;
use http::{Request, Response};
use std::convert::Infallible;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::Instant;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::BoxFuture;
use tonic::server::NamedService;
use tower::Service;

const MAX_REQUEST_BYTES: usize = 64 * 1024;
/// How long a call for the leader waits for an election.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Routes calls by their `e2d-target` metadata.
#[derive(Clone)]
pub(in crate::admin) struct Router(pub(in crate::admin) AdminService);

impl NamedService for Router {
    const NAME: &'static str = SERVICE_NAME;
}

impl Service<Request<Body>> for Router {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<Self::Response, Infallible>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let service = self.0.clone();
        let Some(target) = Target::of(request.headers()) else {
            return AdminServer::new(service).max_decoding_message_size(MAX_REQUEST_BYTES).call(request);
        };
        Box::pin(
            async move { Ok(route(&service, &target, request).await.map_or_else(Status::into_http, grpc::response)) },
        )
    }
}

/// Delivers a call to its target. Retries only if it missed the leader, because a call that is refused for that reason
/// has had no effect.
async fn route(service: &AdminService, target: &Target, request: Request<Body>) -> Result<Bytes, Status> {
    let call = grpc::read(request).await?;
    let deadline = Instant::now() + ELECTION_TIMEOUT;
    loop {
        match deliver(service, target, call.clone()).await {
            Err(status) if *target == Target::Leader && missed_leader(&status) && Instant::now() < deadline => {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            reply => return reply,
        }
    }
}

fn missed_leader(status: &Status) -> bool {
    [Code::NotLeader, Code::NoLeader].iter().any(|code| reason(status) == Some(code.to_string().as_str()))
}

async fn deliver(service: &AdminService, target: &Target, call: Call) -> Result<Bytes, Status> {
    let published = service.picture.borrow().clone();
    let Some(peer) = target.resolve(&published.status)? else { return grpc::run(service.clone(), call).await };
    let caller = format!("{} via {}", call.caller, published.status.name);
    sender::send(&service.gossip, peer, Call { caller, ..call }).await
}
