//! Readiness probes for control plane components.

use crate::node::service::Ready;
use camino::Utf8Path;
use http::{Request, StatusCode};
use kube::client::Body;
use kube::{Client, Config};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio::process::Command;

/// How long a component may take to answer a probe.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(2);

/// Probes a component on this machine. `ca` is the CA file for an HTTPS probe.
pub async fn is_ready(ready: &Ready, ca: &Utf8Path) -> bool {
    match ready {
        Ready::Http { port, path } => is_healthy(&format!("http://127.0.0.1:{port}"), path, ca).await,
        Ready::Https { port, path } => is_healthy(&format!("https://127.0.0.1:{port}"), path, ca).await,
        Ready::Socket { path } => UnixStream::connect(path).await.is_ok(),
        Ready::Unit { name } => {
            let status = Command::new("systemctl").args(["is-active", "--quiet", name]).status().await;
            status.is_ok_and(|status| status.success())
        }
    }
}

/// Whether an anonymous GET of `path` succeeds.
pub(crate) async fn is_healthy(server: &str, path: &str, ca: &Utf8Path) -> bool {
    get(server, path, ca, TIMEOUT).await.is_ok_and(|(status, _)| status.is_success())
}

/// Why a probe got no HTTP response.
pub(crate) enum NoResponse {
    Failed,
    TimedOut,
}

/// Sends an anonymous GET on a new connection, and returns the status and the body.
pub(crate) async fn get(
    server: &str,
    path: &str,
    ca: &Utf8Path,
    timeout: Duration,
) -> Result<(StatusCode, String), NoResponse> {
    let exchange = async {
        let request = Request::get(path).body(Body::empty()).ok()?;
        let (head, body) = client(server, ca)?.send(request).await.ok()?.into_parts();
        Some((head.status, String::from_utf8_lossy(&body.collect_bytes().await.ok()?).into_owned()))
    };
    tokio::time::timeout(timeout, exchange).await.map_err(|_| NoResponse::TimedOut)?.ok_or(NoResponse::Failed)
}

fn client(server: &str, ca: &Utf8Path) -> Option<Client> {
    let certificates = CertificateDer::pem_file_iter(ca).into_iter().flatten();
    let mut config = Config::new(server.parse().ok()?);
    // Passed as a file, the CA would be added to the system's, which would be loaded for every probe.
    config.root_cert = Some(certificates.filter_map(|one| Some(one.ok()?.to_vec())).collect());
    config.default_retry = false;
    Client::try_from(config).ok()
}
