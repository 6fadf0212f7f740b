//! Serves the status page. The cluster is only queried when a browser requests it.

use super::observe::Observed;
use super::render::{Mode, Page, REFRESH_SECONDS, render};
use crate::status::redact::redact;
use axum::response::{Html, IntoResponse as _, Response};
use axum::routing::get;
use e2d_support::error::chain;
use e2d_terminal::exit::Failure;
use http::uri::Authority;
use http::{HeaderMap, StatusCode, Uri, header};
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// How long an observation is reused, which bounds the load on the cluster.
const TTL: Duration = Duration::from_secs(1);
/// The TTL while the daemon is down. It is longer because each observation then downloads every snapshot manifest.
const OFFLINE_TTL: Duration = Duration::from_secs(30);

const HEADERS: [(&str, &str); 4] = [
    ("cache-control", "no-store"),
    ("cross-origin-resource-policy", "same-origin"),
    ("referrer-policy", "no-referrer"),
    ("x-content-type-options", "nosniff"),
];

/// The last observation and its expiry.
type Cache = Mutex<Option<(Observed, Instant)>>;

/// Answers GET and HEAD requests for `/` until the future is dropped.
pub async fn serve<F>(listener: TcpListener, observe: impl Fn() -> F + Clone + Send + Sync + 'static) -> io::Result<()>
where
    F: Future<Output = Result<Observed, Failure>> + Send + 'static,
{
    let cache = Arc::new(Cache::default());
    let handler = move |uri: Uri, headers: HeaderMap| async move {
        if !has_loopback_host(&headers) {
            return (StatusCode::FORBIDDEN, "the Host header must be localhost or a loopback address\n")
                .into_response();
        }
        let mode = if uri.query() == Some("refresh=off") { Mode::Still } else { Mode::Live };
        (HEADERS, respond(cached(&cache, observe(), mode).await)).into_response()
    };
    axum::serve(listener, axum::Router::new().route("/", get(handler))).await
}

/// Prevents DNS rebinding. Any port is accepted, because a tunnel can change it.
fn has_loopback_host(headers: &HeaderMap) -> bool {
    let authority = headers.get(header::HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok());
    authority.is_some_and(|authority| {
        let host = authority.host().trim_matches(['[', ']']);
        host.eq_ignore_ascii_case("localhost") || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    })
}

async fn cached(
    cache: &Cache,
    fresh: impl Future<Output = Result<Observed, Failure>>,
    mode: Mode,
) -> Result<Page, Failure> {
    let mut cache = cache.lock().await;
    if let Some((observed, _)) = cache.as_ref().filter(|(_, expiry)| Instant::now() < *expiry) {
        return render(observed, mode);
    }
    let observed = fresh.await?;
    let ttl = if observed.status.down && observed.status.store.is_some() { OFFLINE_TTL } else { TTL };
    render(&cache.insert((observed, Instant::now() + ttl)).0, mode)
}

fn respond(page: Result<Page, Failure>) -> Response {
    let error = match page {
        Ok(Page { html, policy }) => {
            let policy = format!("{policy}; frame-ancestors 'none'");
            return ([(header::CONTENT_SECURITY_POLICY, policy)], Html(html)).into_response();
        }
        Err(Failure::Other { complaints, .. }) => complaints.iter().map(|each| chain(&*each.error) + "\n").collect(),
        Err(Failure::Usage(error)) => error.to_string(),
    };
    let retry = [(header::REFRESH, REFRESH_SECONDS.to_string())];
    (StatusCode::SERVICE_UNAVAILABLE, retry, redact(&error) + "Next: e2d status\n").into_response()
}
