//! The HTTP client, with its timeouts and retries.

use crate::failure::Failure;
use crate::variables::Variables;
use backon::ExponentialBuilder;
use bytes::Bytes;
use e2d_backup::store::with_backoff;
use e2d_backup::transfer::{Body, Link, RangeResponse};
use futures_util::stream;
use object_store::client::{HttpClient, HttpConnector};
use object_store::{ClientOptions, RetryConfig};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::{CONTENT_LENGTH, CONTENT_RANGE};
use reqwest::{Client, ClientBuilder, Method, NoProxy, Proxy, Request, Response, Url, redirect};
use std::convert::Infallible;
use std::io;
use std::time::Duration;
use tokio::io::AsyncReadExt as _;
use tokio::time::{Instant, timeout};
use tokio_util::io::StreamReader;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// From the start of a small request to the start of its response, and between two chunks of a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// The lowest upload bandwidth that the timeouts allow for.
const MIN_BYTES_PER_SECOND: u64 = 64 << 10;
/// Azure's load balancers drop an idle connection silently after four minutes.
const IDLE_TIMEOUT: Duration = Duration::from_mins(1);
/// A listing of 1,000 objects with the longest names is smaller.
const MAX_DOCUMENT_BYTES: u64 = 8 << 20;

const RETRIES: usize = 4;
/// It doubles each time, and jitter adds up to 100%.
const FIRST_DELAY: Duration = Duration::from_millis(100);
/// No retry starts after this long, so a request that timed out is retried once.
const RETRY_DEADLINE: Duration = Duration::from_secs(15);

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

#[derive(Clone, Debug)]
pub(crate) struct Http {
    client: Client,
    /// The client for credentials, which limits the time of a whole request.
    token_client: Client,
    link: Link,
}

impl Http {
    pub(crate) fn new(variables: &Variables, link: Link) -> Result<Self, Failure> {
        let build = |builder: ClientBuilder| {
            let failed = |error| format!("cannot set up TLS: {}", e2d_support::error::chain(&error));
            builder.build().map_err(|error| Failure::Settings(failed(error)))
        };

        let client = build(client_builder(variables)?)?;
        let token_client = build(client_builder(variables)?.timeout(RESPONSE_TIMEOUT))?;
        Ok(Self { client, token_client, link })
    }

    pub(crate) fn token_client(&self) -> &Client {
        &self.token_client
    }

    /// Sends a request once. `body` replaces that of the request.
    pub(crate) async fn send(&self, mut request: Request, body: Payload) -> Result<Response, Failure> {
        let limit = match body {
            Payload::None => RESPONSE_TIMEOUT,
            Payload::Small(bytes) => {
                let limit = upload_timeout(bytes.len() as u64);
                *request.body_mut() = Some(bytes.into());
                limit
            }
            Payload::Part(bytes) => {
                let limit = upload_timeout(PARTS_ON_A_THIN_LINK * bytes.len() as u64);
                let pieces = self.link.pace(stream::iter([Ok::<_, Infallible>(bytes)]));
                *request.body_mut() = Some(reqwest::Body::wrap_stream(pieces));
                limit
            }
        };

        match timeout(limit, self.client.execute(request)).await {
            Ok(response) => response.map_err(transport_failure),
            Err(_) => Err(Failure::NoResponse(format!("no response within {} s", limit.as_secs()).into())),
        }
    }
}

/// How many parts may share the lowest bandwidth.
pub(crate) const PARTS_ON_A_THIN_LINK: u64 = 3;

pub(crate) fn upload_timeout(bytes: u64) -> Duration {
    RESPONSE_TIMEOUT + Duration::from_secs(bytes / MIN_BYTES_PER_SECOND)
}

fn client_builder(variables: &Variables) -> Result<ClientBuilder, Failure> {
    // HTTP/2 would put all ranges, and the deltas, on one connection.
    let builder = Client::builder()
        .http1_only()
        .user_agent(concat!("e2d/", env!("CARGO_PKG_VERSION")))
        .redirect(redirect::Policy::none())
        .connect_timeout(CONNECT_TIMEOUT)
        .pool_idle_timeout(IDLE_TIMEOUT)
        .no_proxy();

    // Plain HTTP is never proxied, which keeps the metadata services' tokens away from the proxy.
    let Some(url) = variables.first(&["HTTPS_PROXY", "https_proxy"]) else { return Ok(builder) };
    let proxy = Proxy::https(url).map_err(|_| Failure::Settings("HTTPS_PROXY is not a valid URL".into()))?;
    let exempt = variables.first(&["NO_PROXY", "no_proxy"]).and_then(NoProxy::from_string);
    Ok(builder.proxy(proxy.no_proxy(exempt)))
}

impl HttpConnector for Http {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.token_client.clone()))
    }
}

/// Returns the retries of a request for a token. `object_store` would otherwise try for three minutes.
pub(crate) fn token_retries() -> RetryConfig {
    RetryConfig { max_retries: 2, retry_timeout: CONNECT_TIMEOUT, ..RetryConfig::default() }
}

#[derive(Clone)]
pub(crate) enum Payload {
    None,
    Small(Bytes),
    /// A part of a large upload.
    Part(Bytes),
}

/// A request that is not signed yet.
#[derive(Clone)]
pub(crate) struct Draft {
    method: Method,
    url: String,
    headers: Vec<(&'static str, String)>,
    pub(crate) body: Payload,
}

impl Draft {
    pub(crate) fn new(method: Method, url: String) -> Self {
        Self { method, url, headers: Vec::new(), body: Payload::None }
    }

    /// Does nothing without a value.
    pub(crate) fn query<'a>(mut self, name: &str, value: impl Into<Option<&'a str>>) -> Self {
        if let Some(value) = value.into() {
            let separator = if self.url.contains('?') { '&' } else { '?' };
            self.url = format!("{}{separator}{name}={}", self.url, escape(value));
        }
        self
    }

    pub(crate) fn header(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }

    pub(crate) fn body(self, body: Payload) -> Self {
        Self { body, ..self }
    }

    /// Returns the request without its body.
    pub(crate) fn head(&self) -> Result<Request, Failure> {
        let url = Url::parse(&self.url).map_err(|error| Failure::Settings(format!("invalid endpoint: {error}")))?;
        let mut request = Request::new(self.method.clone(), url);

        for (name, value) in &self.headers {
            let value = value.parse().map_err(|_| Failure::invalid(format_args!("invalid value for {name}")))?;
            request.headers_mut().insert(*name, value);
        }
        if let Payload::Small(bytes) | Payload::Part(bytes) = &self.body {
            request.headers_mut().insert(CONTENT_LENGTH, bytes.len().into());
        }
        Ok(request)
    }
}

pub(crate) fn escape(text: &str) -> String {
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Checks an endpoint, and removes its trailing slash. The error omits the value, which may have a token.
pub(crate) fn endpoint(name: &str, value: &str) -> Result<String, Failure> {
    let is_plain = |url: Url| matches!(url.scheme(), "http" | "https") && url.query().is_none();
    if !Url::parse(value).is_ok_and(is_plain) {
        return Err(Failure::Settings(format!("{name} must be an http:// or https:// URL without a query")));
    }
    Ok(value.trim_end_matches('/').to_owned())
}

pub(crate) fn header(response: &Response, name: &str) -> Option<String> {
    Some(response.headers().get(name)?.to_str().ok()?.to_owned())
}

/// `version_header` names the header that identifies the object's content.
pub(crate) fn range_response(response: Response, version_header: &str) -> Result<RangeResponse, Failure> {
    Ok(RangeResponse {
        version: header(&response, version_header),
        content_range: header(&response, CONTENT_RANGE.as_str()),
        content_length: response.content_length().ok_or_else(|| Failure::invalid("the response has no length"))?,
        body: reader(response),
    })
}

fn reader(response: Response) -> Body {
    let chunks = stream::try_unfold(response, |mut response| async move {
        let chunk = timeout(RESPONSE_TIMEOUT, response.chunk()).await?;
        let chunk = chunk.map_err(|error| io::Error::other(transport_failure(error)))?;
        io::Result::Ok(chunk.map(|chunk| (chunk, response)))
    });
    Box::new(StreamReader::new(Box::pin(chunks)))
}

/// Reads a response that is a listing, an object's metadata or an error.
pub(crate) async fn document(response: Response) -> Result<Vec<u8>, Failure> {
    read_up_to(reader(response), MAX_DOCUMENT_BYTES).await
}

pub(crate) async fn read_up_to(body: Body, limit_bytes: u64) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    body.take(limit_bytes).read_to_end(&mut bytes).await.map_err(|error| Failure::NoResponse(error.into()))?;
    Ok(bytes)
}

/// The URL is left out, because it can have a SAS token or the ID of an upload.
pub(crate) fn transport_failure(error: reqwest::Error) -> Failure {
    if !error.is_connect() {
        return Failure::NoResponse(error.without_url().into());
    }

    let server = error.url().map_or_default(|url| url.origin().ascii_serialization());
    let cause = e2d_support::error::sources(&error).last().map_or_default(ToString::to_string);
    Failure::NoConnection(format!("cannot connect to {server}: {cause}").into())
}

/// Retries the transient failures of an idempotent request.
pub(crate) async fn retry<T, F: Future<Output = Result<T, Failure>>>(attempt: impl Fn() -> F) -> Result<T, Failure> {
    let started = Instant::now();
    let backoff = ExponentialBuilder::new().with_min_delay(FIRST_DELAY).with_jitter().with_max_times(RETRIES);

    with_backoff(backoff, |failure: &Failure| failure.is_transient() && started.elapsed() < RETRY_DEADLINE, attempt)
        .await
}

/// Retries the transient failures of a part, for longer than [`retry`], because the whole upload depends on it.
pub(crate) async fn retry_part<T, F: Future<Output = Result<T, Failure>>>(
    attempt: impl Fn() -> F,
) -> Result<T, Failure> {
    with_backoff((1..=RETRIES as u64).map(Duration::from_secs), Failure::is_transient, attempt).await
}
