//! The client for the admin socket.

use crate::proto::admin_client::AdminClient;
use crate::proto::keys_client::KeysClient;
use camino::{Utf8Path, Utf8PathBuf};
use std::io;
use std::time::Duration;
use tonic::transport::{Channel, Endpoint, Uri};
use tower::service_fn;

/// The timeout for connecting, and for read-only calls.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Why a call to the daemon failed.
#[derive(Debug, thiserror::Error)]
pub enum AdminCallError {
    /// Nothing is listening on the socket.
    #[error("cannot connect to the daemon at {socket}")]
    Down { socket: Utf8PathBuf, source: io::Error },
    /// The socket is open, but the gRPC connection failed.
    #[error("the gRPC connection to the daemon at {socket} failed")]
    Broken { socket: Utf8PathBuf, source: tonic::transport::Error },
    /// The daemon returned an error.
    #[error("the daemon rejected the request")]
    Refused(#[from] tonic::Status),
}

/// Connects to the admin socket, with a timeout on each call.
pub async fn connect(socket: &Utf8Path) -> Result<AdminClient<Channel>, AdminCallError> {
    connect_endpoint(socket, Endpoint::from(Uri::from_static("http://e2d")).timeout(CALL_TIMEOUT))
        .await
        .map(AdminClient::new)
}

/// Connects to the admin socket without a call timeout, for long-running requests.
pub async fn connect_without_call_timeout(socket: &Utf8Path) -> Result<AdminClient<Channel>, AdminCallError> {
    connect_endpoint(socket, Endpoint::from(Uri::from_static("http://e2d"))).await.map(AdminClient::new)
}

/// Connects to the `Keys` service on the admin socket.
pub async fn connect_keys(socket: &Utf8Path) -> Result<KeysClient<Channel>, AdminCallError> {
    let endpoint = Endpoint::from(Uri::from_static("http://e2d")).timeout(Duration::from_mins(2));
    Ok(KeysClient::new(connect_endpoint(socket, endpoint).await?)
        .max_decoding_message_size(super::keys::MAX_MESSAGE_BYTES))
}

pub(crate) async fn connect_endpoint(socket: &Utf8Path, endpoint: Endpoint) -> Result<Channel, AdminCallError> {
    let path = socket.to_owned();
    // Probe first to get the OS error, which tonic would wrap.
    drop(
        e2d_etcd::socket::connect(&path)
            .await
            .map_err(|source| AdminCallError::Down { socket: path.clone(), source })?,
    );
    let connector = service_fn(move |_: Uri| {
        let path = path.clone();
        async move { e2d_etcd::socket::connect(&path).await.map(hyper_util::rt::TokioIo::new) }
    });
    endpoint
        .connect_timeout(CALL_TIMEOUT)
        .connect_with_connector(connector)
        .await
        .map_err(|source| AdminCallError::Broken { socket: socket.to_owned(), source })
}
