//! Readiness probes for control plane components.

use crate::service::Ready;
use camino::Utf8Path;
use http::{Request, Uri};
use kube::{Client, Config};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::time::Duration;
use tokio::net::UnixStream;

/// How long a program may take to answer.
const PATIENCE: Duration = Duration::from_secs(2);

/// Whether a program on this machine answers that it is ready. `authority` vouches for those that speak TLS.
pub async fn is_ready(ready: &Ready, authority: &Utf8Path) -> bool {
    match ready {
        Ready::Http { port, path } => answers(&format!("http://127.0.0.1:{port}"), path, authority).await,
        Ready::Https { port, path } => answers(&format!("https://127.0.0.1:{port}"), path, authority).await,
        Ready::Socket { path } => UnixStream::connect(path).await.is_ok(),
    }
}

/// Whether `server` answers at `path` that all is well, to somebody who shows no certificate.
pub(crate) async fn answers(server: &str, path: &str, authority: &Utf8Path) -> bool {
    let Ok(uri) = server.parse::<Uri>() else { return false };
    let authorities = CertificateDer::pem_file_iter(authority).into_iter().flatten();
    let mut config = Config::new(uri);
    // Given as a file, it would be taken beside all authorities of the system, which would be read each time.
    config.root_cert = Some(authorities.filter_map(|one| Some(one.ok()?.to_vec())).collect());
    config.default_retry = false;
    let (Ok(client), Ok(request)) = (Client::try_from(config), Request::get(path).body(Vec::new())) else {
        return false;
    };
    tokio::time::timeout(PATIENCE, client.request_text(request)).await.is_ok_and(|answer| answer.is_ok())
}
