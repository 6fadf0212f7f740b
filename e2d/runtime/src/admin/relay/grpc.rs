//! Converts between gRPC over HTTP and plain bytes, so that the relay needs no code for individual RPCs.

use super::wire::{CHUNK_BYTES, Call, MAX_REPLY_BYTES};
use crate::admin::service::{AdminService, Caller, invalid, with_reason};
use crate::proto::admin_server::AdminServer;
use crate::status::code::Code;
use bytes::Bytes;
use e2d_pki::Role;
use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue, Request, Response};
use http_body_util::{BodyExt as _, Full, Limited};
use tonic::Status;
use tonic::body::Body;
use tower::ServiceExt as _;

/// Authenticates and reads a call. Its handler decides whether the role is sufficient.
pub(super) async fn read(request: Request<Body>) -> Result<Call, Status> {
    let path = request.uri().path().to_owned();
    let request = tonic::Request::from_http(request);
    let caller = Caller::authorize(&request, Role::Read).map_err(|refused| *refused)?;
    let body = Limited::new(request.into_inner(), CHUNK_BYTES).collect().await;
    let body = body.map_err(|error| invalid(format!("cannot relay the request: {error}")))?.to_bytes();
    Ok(Call { path, body, caller: caller.name, may_operate: caller.role >= Role::Operate })
}

/// Runs a call on this node, and returns the reply body.
pub(super) async fn run(service: AdminService, call: Call) -> Result<Bytes, Status> {
    let role = if call.may_operate { Role::Operate } else { Role::Read };
    let request = Request::post(call.path).extension(Caller { role, name: call.caller });
    let request = request.body(Body::new(Full::new(call.body))).map_err(|error| invalid(error.to_string()))?;
    let Ok(response) = AdminServer::new(service).oneshot(request).await;
    let (head, body) = response.into_parts();
    let body = Limited::new(body, MAX_REPLY_BYTES).collect().await.map_err(|error| {
        with_reason(Status::aborted(format!("cannot relay the reply: {error}")), Code::RequestFailed)
    })?;
    match Status::from_header_map(body.trailers().unwrap_or(&head.headers)) {
        Some(status) if status.code() != tonic::Code::Ok => Err(status),
        _ => Ok(body.to_bytes()),
    }
}

/// Builds the response of a successful call.
pub(super) fn response(body: Bytes) -> Response<Body> {
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", HeaderValue::from_static("0"));
    let body = Full::new(body).with_trailers(std::future::ready(Some(Ok(trailers))));
    let mut response = Response::new(Body::new(body));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
    response
}
