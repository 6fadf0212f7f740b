//! A client that never reconnects, so that all its responses come from one etcd process.

use super::error::{Call, ConnectError};
use super::{CallError, Client, DEFAULT_TIMEOUT};
use hyper_util::rt::TokioIo;
use std::io;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite};
use tonic::transport::{Endpoint, Uri};
use tower::service_fn;

/// How much of a response etcd may send ahead of its reader. The default of 2 MiB stays full throughout a snapshot.
const STREAM_WINDOW_BYTES: u32 = 512 << 10;

impl Client {
    /// Creates a client on an established connection. Once that closes, every call fails. `address` appears in errors.
    ///
    /// It sends no keepalive pings, so the caller must detect a silent peer with calls of its own.
    pub async fn pinned(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        address: String,
    ) -> Result<Self, CallError> {
        let mut stream = Some(TokioIo::new(stream));
        let connector = service_fn(move |_: Uri| {
            let closed = || ConnectError(io::Error::other("the connection was closed"));
            std::future::ready(stream.take().ok_or_else(closed))
        });
        let endpoint = Endpoint::from_static("http://etcd").initial_stream_window_size(STREAM_WINDOW_BYTES);
        let channel = endpoint.connect_with_connector_lazy(connector);

        let call = Call { name: "connect", address: &address, is_write: false };
        let raw = Box::pin(etcd_client::Client::from_channel(etcd_client::Channel::Tonic(channel.clone()), None)).await;
        let raw = raw.map_err(|error| call.failed(&error))?;
        Ok(Self { raw: Arc::new(raw), channel, session: None, address, timeout: DEFAULT_TIMEOUT })
    }
}
