//! The HTTP front end: identifies the calling instance by source address, injects faults, and routes by service.

use crate::api::Api;
use crate::autoscaling::GROUP_NAME;
use crate::iam::{self, Access};
use crate::query::{ApiError, Query};
use crate::state::Scope;
use crate::{Instance, imds, lock, s3};
use anyhow::{Context as _, Result, bail};
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::http::request::Parts;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};

/// What a listener serves.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Endpoint {
    Aws,
    Imds,
}

#[derive(Clone)]
pub(crate) struct Gateway {
    pub(crate) api: Arc<Api>,
    pub(crate) moto: SocketAddr,
    pub(crate) s3: SocketAddr,
}

impl Gateway {
    pub(crate) async fn serve(&self, listener: std::net::TcpListener, endpoint: Endpoint) -> Result<()> {
        listener.set_nonblocking(true)?;
        let listener = TcpListener::from_std(listener)?;
        loop {
            let (stream, peer) = listener.accept().await?;
            let gateway = self.clone();
            tokio::spawn(async move {
                let service = service_fn(|request| gateway.respond(endpoint, peer.ip(), request));
                hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service).await
            });
        }
    }

    async fn respond(
        &self,
        endpoint: Endpoint,
        peer: IpAddr,
        request: Request<Incoming>,
    ) -> Result<Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        let body = body.collect().await?.to_bytes();
        let caller = lock(&self.api.state).instances.iter().find(|instance| instance.address == peer).cloned();
        let response = match endpoint {
            Endpoint::Aws => self.route(caller.as_ref(), head, body).await,
            Endpoint::Imds => {
                self.outage("imds").await.and_then(|()| imds::respond(&caller.context("not an instance")?, &head))
            }
        };
        let response = response.or_else(|error| {
            let error = error.downcast().unwrap_or_else(|error| ApiError { status: 500, body: format!("{error:#}") });
            Response::builder().status(error.status).body(error.body.into())
        });
        Ok(response?.map(Full::new))
    }

    async fn route(&self, caller: Option<&Instance>, head: Parts, body: Bytes) -> Result<Response<Bytes>> {
        let mut credential = header(&head, "authorization").split('/').skip(2);
        let (region, service) = credential.next().zip(credential.next()).context("the request is not signed")?;
        let account =
            caller.map_or_else(|| lock(&self.api.state).conditions.scope().account, |caller| caller.account.clone());
        let scope = Scope { account, region: region.into() };
        let query = Query::parse(service, if service == "s3" { &[] } else { &body });
        let access = if service == "s3" { s3::access(&head, &body) } else { access(&scope, &head, &query) };
        if let Some(caller) = caller {
            self.outage(service).await?;
            self.admit(caller, &query, &access)?;
        }
        match service {
            // CloudFormation can launch instances too.
            "ec2" | "autoscaling" | "cloudformation" => {
                let api = self.api.clone();
                let response = tokio::task::spawn_blocking(move || api.call(&scope, &query)).await??;
                Ok(Response::builder().header("content-type", "text/xml").body(response.to_string().into())?)
            }
            // moto's conditional writes race, and versitygw has no lifecycle rules.
            "s3" if !access.operation.contains("Lifecycle") => forward(self.s3, head, body).await,
            _ => forward(self.moto, head, body).await,
        }
    }

    /// During an outage, hangs until it ends and then fails.
    async fn outage(&self, service: &str) -> Result<()> {
        let is_down = || lock(&self.api.state).conditions.outages.contains(&service);
        if !is_down() {
            return Ok(());
        }
        while is_down() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        bail!(ApiError::new(service, 503, "ServiceUnavailable", "Service is unavailable"))
    }

    /// Counts, authorizes and throttles a request from an instance.
    fn admit(&self, caller: &Instance, query: &Query, access: &Access) -> Result<(), ApiError> {
        let state = &mut *lock(&self.api.state);
        let (service, Access { operation, action, resource }) = (query.service.as_str(), access);
        *state.requests.counts.entry(operation.clone()).or_default() += 1;
        state.requests.paged += u64::from(query.params.contains_key("NextToken"));
        let allowed = state.conditions.policy.as_ref().is_none_or(|policy| iam::allows(policy, action, resource));
        if !allowed || state.conditions.denied_action.as_ref() == Some(action) {
            state.requests.denied.insert(format!("{action} on {resource}"));
            // AWS does not always name the action, so a client must not depend on that.
            let code = if service == "ec2" { "UnauthorizedOperation" } else { "AccessDenied" };
            return Err(ApiError::new(service, 403, code, "You are not authorized to perform this operation."));
        }
        let (status, code) = match service {
            "ec2" => (503, "RequestLimitExceeded"),
            "autoscaling" => (400, "Throttling"),
            _ => return Ok(()),
        };
        let calls = state.calls.entry(caller.id.clone()).or_default();
        *calls += 1;
        if state.conditions.throttle_every.is_some_and(|every| calls.is_multiple_of(every)) {
            state.requests.throttled += 1;
            return Err(ApiError::new(service, status, code, "Rate exceeded"));
        }
        Ok(())
    }
}

fn header<'a>(head: &'a Parts, name: &str) -> &'a str {
    head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

fn access(Scope { account, region }: &Scope, head: &Parts, query: &Query) -> Access {
    let name = header(head, "x-amz-target").rsplit_once('.').map_or(query.get("Action"), |(_, name)| name);
    let resource = if query.service == "autoscaling" && !name.starts_with("Describe") {
        format!(
            "arn:aws:autoscaling:{region}:{account}:autoScalingGroup:id:autoScalingGroupName/{}",
            query.get(GROUP_NAME)
        )
    } else {
        "*".into()
    };
    let action = format!("{}:{name}", query.service);
    Access { operation: action.clone(), action, resource }
}

/// Forwards a request unchanged, so that its signature stays valid.
async fn forward(server: SocketAddr, head: Parts, body: Bytes) -> Result<Response<Bytes>> {
    let stream = TcpStream::connect(server).await?;
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let (head, body) = sender.send_request(Request::from_parts(head, Full::new(body))).await?.into_parts();
    Ok(Response::from_parts(head, body.collect().await?.to_bytes()))
}
