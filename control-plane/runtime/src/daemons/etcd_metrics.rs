//! Relays the metrics of etcd and e2d from e2d's loopback port to the network, without authentication.
//!
//! On any other address e2d requires a client certificate, which also gives full access to etcd. The relay has no
//! credentials, and forwards no part of a request.

use crate::node::probe;
use http::{HeaderValue, Method, Request, Response, StatusCode, header};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, Semaphore};

const LOG_TARGET: &str = "control_plane::daemons::etcd_metrics";

const MAX_CONNECTIONS: usize = 64;
const MAX_HEADER_BYTES: usize = 16 * 1024;
/// The lifetime of a connection, which serves one request. It is Prometheus' default scrape timeout.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(10);
/// Longer than e2d waits for etcd.
const E2D_TIMEOUT: Duration = Duration::from_secs(6);

const TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Serves until the process is stopped. `e2d` is the URL of e2d's metrics port.
pub async fn serve(listener: TcpListener, e2d: String) {
    // One request at a time, so that scrapers cannot use up the connections that the watchdog needs.
    let e2d = Arc::new(Mutex::new(e2d));
    let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));

    while let Ok(slot) = slots.clone().acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                let e2d = e2d.clone();
                tokio::spawn(async move {
                    let _ = tokio::time::timeout(CONNECTION_TIMEOUT, serve_connection(stream, &e2d)).await;
                    drop(slot);
                });
            }
            Err(error) => {
                tracing::debug!(target: LOG_TARGET, %error, "failed to accept a connection");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn serve_connection(stream: TcpStream, e2d: &Mutex<String>) {
    let service = service_fn(|request: Request<Incoming>| async move {
        Ok::<_, Infallible>(respond(request.method(), request.uri().path(), e2d).await)
    });

    let mut http = http1::Builder::new();
    http.keep_alive(false).max_buf_size(MAX_HEADER_BYTES);
    if let Err(error) = http.serve_connection(TokioIo::new(stream), service).await {
        tracing::debug!(target: LOG_TARGET, %error, "metrics connection failed");
    }
}

async fn respond(method: &Method, path: &str, e2d: &Mutex<String>) -> Response<String> {
    let (source, content_type) = match (method, path) {
        (&Method::GET, "/metrics") => ("/metrics/etcd", TEXT),
        (&Method::GET, "/metrics/e2d") => ("/metrics", OPEN_METRICS),
        _ => return response(StatusCode::NOT_FOUND, TEXT, "not found; GET /metrics or /metrics/e2d\n".into()),
    };

    let url = e2d.lock().await;
    // Plain HTTP needs no CA.
    match probe::get(&url, source, "".into(), E2D_TIMEOUT).await {
        Ok((status, body)) => response(status, content_type, body),
        Err(_) => response(StatusCode::BAD_GATEWAY, TEXT, "e2d does not answer; see `systemctl status e2d`\n".into()),
    }
}

fn response(status: StatusCode, content_type: &'static str, body: String) -> Response<String> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn listen() -> (TcpListener, String) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        (listener, url)
    }

    /// Answers two requests with their own URI, and then closes every connection.
    async fn fake_e2d(listener: TcpListener) {
        let echo =
            |request: Request<Incoming>| async move { Ok::<_, Infallible>(Response::new(request.uri().to_string())) };
        for _ in 0..2 {
            let (stream, _) = listener.accept().await.unwrap();
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service_fn(echo)));
        }
        while listener.accept().await.is_ok() {}
    }

    #[tokio::test]
    async fn only_metrics_are_relayed_and_an_outage_fails_the_scrape() {
        let (listener, e2d) = listen().await;
        tokio::spawn(fake_e2d(listener));
        let (listener, relay) = listen().await;
        tokio::spawn(serve(listener, e2d));
        let get = async |path: &str| probe::get(&relay, path, "".into(), CONNECTION_TIMEOUT).await.ok().unwrap();

        assert_eq!(get("/readyz").await.0, StatusCode::NOT_FOUND);
        assert_eq!(get("/metrics?a=b").await, (StatusCode::OK, "/metrics/etcd".into()));
        assert_eq!(get("/metrics/e2d").await, (StatusCode::OK, "/metrics".into()));
        assert_eq!(get("/metrics").await.0, StatusCode::BAD_GATEWAY);
    }
}
