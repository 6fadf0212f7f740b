//! The HTTP front end: identifies the calling instance by source address, injects faults, and routes by service.

use crate::api::Api;
use crate::cloudformation::CloudFormation;
use crate::iam::{self, Access};
use crate::query::{ApiError, Query};
use crate::state::{OperatorFaults, Scope};
use crate::vpc::sts;
use crate::{Call, Element, Hold, Instance, access, events, imds, lag, lock, quotas, rate_limit, s3};
use anyhow::{Context as _, Result, bail};
use camino::Utf8PathBuf;
use e2d_testkit::S3Server;
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::http::request::Parts;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};

/// What a listener serves.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Endpoint {
    Aws,
    Imds,
    Mirror,
}

#[derive(Clone)]
pub(crate) struct Gateway {
    pub(crate) api: Arc<Api>,
    pub(crate) moto: SocketAddr,
    pub(crate) s3: SocketAddr,
    pub(crate) stacks: Arc<Mutex<CloudFormation>>,
    /// Directory of the files that instances can download.
    pub(crate) mirror: Utf8PathBuf,
}

impl Gateway {
    pub(crate) async fn serve(&self, listener: std::net::TcpListener, endpoint: Endpoint) -> Result<()> {
        listener.set_nonblocking(true)?;
        let listener = TcpListener::from_std(listener)?;
        loop {
            let (stream, peer) = listener.accept().await?;
            if endpoint == Endpoint::Imds {
                // As on EC2, the response then cannot cross the instance to a Pod.
                let caller = lock(&self.api.state).caller(peer.ip());
                caller.as_ref().and_then(imds::hop_limit).map_or(Ok(()), |limit| stream.set_ttl(limit))?;
            }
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
        let caller = lock(&self.api.state).caller(peer);
        let response = match endpoint {
            Endpoint::Aws => self.route(caller.as_ref(), head, body).await,
            Endpoint::Mirror => {
                let file = self.mirror.join(head.uri.path().rsplit('/').next().unwrap_or_default());
                Ok(Response::new(fs_err::tokio::read(file).await?.into()))
            }
            Endpoint::Imds => {
                let respond = |()| imds::respond(&lock(&self.api.state), &caller.context("not an instance")?, &head);
                self.outage("imds").await.and_then(respond)
            }
        };
        let response = response.or_else(|error| {
            let error = error.downcast().unwrap_or_else(|error| ApiError { status: 500, body: format!("{error:#}") });
            Response::builder().status(error.status).body(error.body.into())
        });
        Ok(response?.map(Full::new))
    }

    async fn route(&self, caller: Option<&Instance>, head: Parts, body: Bytes) -> Result<Response<Bytes>> {
        let unsigned = (!head.headers.contains_key("authorization")).then(|| Query::parse("sts", &body));
        if let Some(query) = unsigned.filter(|query| query.get("Action") == "AssumeRoleWithWebIdentity") {
            let response = tokio::task::block_in_place(|| sts::call(&self.api, &query, &head));
            return Ok(Response::new(response.map_err(sts::to_api_error)?.into()));
        }
        let mut credential = header(&head, "authorization").split('/').skip(2);
        let (region, service) = credential.next().zip(credential.next()).context("the request is not signed")?;
        let account =
            caller.map_or_else(|| lock(&self.api.state).conditions.scope().account, |caller| caller.account.clone());
        if lock(&self.api.state).conditions.lost_region.as_deref() == Some(region) {
            bail!(ApiError::new(service, 503, "ServiceUnavailable", "The region is unavailable"));
        }
        let scope = Scope { account, region: region.into() };
        let query = Query::parse(service, if service == "s3" { &[] } else { &body });
        let access = if service == "s3" {
            s3::access(&head, &body)
        } else {
            let json = serde_json::from_slice(&body).unwrap_or_default();
            tokio::task::block_in_place(|| {
                access::for_request(&self.api, &scope, operation(&head, &query), &query, &json)
            })
        };
        let call = Call {
            instance: caller.map(|caller| caller.id.clone()),
            role: sts::role(&lock(&self.api.state), caller, &head),
            action: access.action.clone(),
            resource: access.resource.clone(),
            context: access.context.clone(),
        };
        let resources = caller.map(|_| tokio::task::block_in_place(|| access::for_ec2(&self.api, &scope, &query)));
        let split = |Access { action, resource, context, .. }| Call { action, resource, context, ..call.clone() };
        let balancers = caller.map(|_| access::for_load_balancers(&self.api, &query));
        let calls: Vec<_> = resources.into_iter().chain(balancers).flatten().map(split).collect();
        lock(&self.api.state).log.extend(if calls.is_empty() { vec![call.clone()] } else { calls });
        if let Some(caller) = caller {
            self.outage(service).await?;
            self.admit(caller, &query, &access)?;
        } else {
            admit_operator(&lock(&self.api.state).conditions.operator, service, &call)?;
        }
        rate_limit::admit(&mut lock(&self.api.state), service, &access.action)?;
        lag::admit(&mut lock(&self.api.state), &query, &access)?;
        let response = self.dispatch(&scope, &query, &access, head, body).await;
        if caller.is_none() {
            self.hold(&call).await;
        }
        response
    }

    async fn dispatch(
        &self,
        scope: &Scope,
        query: &Query,
        access: &Access,
        head: Parts,
        body: Bytes,
    ) -> Result<Response<Bytes>> {
        let bucket = head.uri.path().split('/').nth(1).unwrap_or_default();
        let mut xml = match query.service.as_str() {
            "ec2" | "autoscaling" | "elasticloadbalancing" => {
                tokio::task::block_in_place(|| self.api.call(scope, query))?
            }
            "servicequotas" => {
                let quota = quotas::get(&lock(&self.api.state).conditions, &serde_json::from_slice(&body)?);
                return Ok(Response::new(quota.to_string().into()));
            }
            "freetier" => {
                let plan = quotas::account_plan(&lock(&self.api.state).conditions)?;
                return Ok(Response::new(plan.to_string().into()));
            }
            "sqs" => {
                let response = events::call_queue(&self.api, &access.action, serde_json::from_slice(&body)?).await?;
                return Ok(Response::new(response.to_string().into()));
            }
            "cloudformation" => {
                tokio::task::block_in_place(|| lock(&self.stacks).call(&self.api, &scope.region, query))?
            }
            // versitygw verifies signatures, but has no lifecycle rules.
            "s3" if bucket == S3Server::BUCKET && !access.operation.contains("Lifecycle") => {
                return forward(self.s3, head, body).await;
            }
            "s3" if access.operation == "s3:GetBucketPolicy" => return self.bucket_policy(bucket),
            // moto misnames the root element, which the Rust SDK checks.
            "s3" if access.operation == "s3:GetBucketVersioning" => {
                let response = forward(self.moto, head, body).await?;
                if !response.status().is_success() {
                    return Ok(response);
                }
                let mut configuration = Element::new("VersioningConfiguration", &[]);
                configuration.children = Element::parse(std::str::from_utf8(response.body())?)?.children;
                configuration
            }
            "kms" => {
                // Where KMS sends an empty body, moto sends `null`, which the Rust SDK rejects.
                let response = forward(self.moto, head, body).await?;
                return Ok(if response.body() == "null" { Response::default() } else { response });
            }
            _ => return forward(self.moto, head, body).await,
        };
        lag::apply_stale_reads(&mut lock(&self.api.state), query, &mut xml);
        Ok(Response::builder().header("content-type", "text/xml").body(xml.to_string().into())?)
    }

    /// Answers from the template. moto would enforce the policy's `Deny` without its conditions.
    fn bucket_policy(&self, bucket: &str) -> Result<Response<Bytes>> {
        let state = lock(&self.api.state);
        let policy = state.resources.iter().rfind(|resource| resource.text("Bucket") == bucket);
        let policy =
            policy.ok_or_else(|| ApiError::new("s3", 404, "NoSuchBucketPolicy", "The bucket policy does not exist"))?;
        Ok(Response::new(policy.properties["PolicyDocument"].to_string().into()))
    }

    async fn hold(&self, call: &Call) {
        if lock(&self.api.state).conditions.operator.hold.as_mut().is_some_and(|hold| hold.should_withhold(call)) {
            while lock(&self.api.state).conditions.operator.hold == Some(Hold::Reached) {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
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
        let (service, Access { operation, action, resource, .. }) = (query.service.as_str(), access);
        *state.requests.counts.entry(operation.clone()).or_default() += 1;
        state.requests.paged += u64::from(query.params.contains_key("NextToken"));
        let allowed = state.conditions.policy.as_ref().is_none_or(|policy| iam::allows(policy, action, resource));
        if !allowed || state.conditions.denied_action.as_ref() == Some(action) {
            state.requests.denied.insert(format!("{action} on {resource}"));
            return Err(denied(service));
        }
        let Some(throttled) = rate_limit::error(service) else { return Ok(()) };
        let calls = state.calls.entry(caller.id.clone()).or_default();
        *calls += 1;
        if state.conditions.throttle_every.is_some_and(|every| calls.is_multiple_of(every)) {
            state.requests.throttled += 1;
            return Err(throttled);
        }
        Ok(())
    }
}

pub(crate) fn header<'a>(head: &'a Parts, name: &str) -> &'a str {
    head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

fn operation<'a>(head: &'a Parts, query: &'a Query) -> &'a str {
    match (query.service.as_str(), head.method.as_str(), head.uri.path().trim_end_matches('/').rsplit('/').next()) {
        ("route53", "GET", Some("hostedzonesbyname")) => "ListHostedZonesByName",
        ("route53", "GET", Some("rrset")) => "ListResourceRecordSets",
        ("route53", "GET", _) => "GetHostedZone",
        _ => header(head, "x-amz-target").rsplit_once('.').map_or(query.get("Action"), |(_, name)| name),
    }
}

fn admit_operator(faults: &OperatorFaults, service: &str, call: &Call) -> Result<(), ApiError> {
    if faults.expired {
        let (status, code) = match service {
            "ec2" => (400, "RequestExpired"),
            "freetier" | "kms" | "ssm" | "servicequotas" => (400, "ExpiredTokenException"),
            "s3" => (400, "ExpiredToken"),
            _ => (403, "ExpiredToken"),
        };
        return Err(ApiError::new(service, status, code, "The security token included in the request is expired"));
    }
    if faults.denied_action.as_ref() == Some(&call.action) { Err(denied(service)) } else { Ok(()) }
}

/// Returns an access-denied error that does not name the action. AWS does not always name it, so a client must not
/// depend on that.
fn denied(service: &str) -> ApiError {
    let (status, code) = match service {
        "ec2" => (403, "UnauthorizedOperation"),
        "freetier" | "kms" | "ssm" | "servicequotas" => (400, "AccessDeniedException"),
        _ => (403, "AccessDenied"),
    };
    ApiError::new(service, status, code, "You are not authorized to perform this operation.")
}

/// Forwards a request unchanged, so that its signature stays valid.
async fn forward(server: SocketAddr, head: Parts, body: Bytes) -> Result<Response<Bytes>> {
    exchange(TcpStream::connect(server).await?, Request::from_parts(head, body)).await
}

/// Sends one request on a new connection.
pub(crate) async fn exchange(stream: TcpStream, request: Request<Bytes>) -> Result<Response<Bytes>> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let (head, body) = sender.send_request(request.map(Full::new)).await?.into_parts();
    Ok(Response::from_parts(head, body.collect().await?.to_bytes()))
}
