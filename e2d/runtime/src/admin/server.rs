//! Serves the admin API on the Unix socket.

use super::keys::LentConnection;
use super::relay::Router;
use super::service::AdminService;
use crate::code::Code;
use crate::status::proof::Proof;
use camino::{Utf8Path, Utf8PathBuf};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use tokio::net::UnixListener;
use tokio::sync::watch;
use tokio_stream::wrappers::UnixListenerStream;
use tonic::service::Routes;

/// Why the socket could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// Another process is listening on it.
    #[error("another e2d is already listening on {0}")]
    Taken(Utf8PathBuf),
    /// Binding failed.
    #[error("failed to create the socket {path}")]
    Bind { path: Utf8PathBuf, source: io::Error },
}

/// What one kind of daemon serves besides the common services.
#[derive(Default)]
pub(crate) struct Additions {
    pub(crate) services: Routes,
    pub(crate) connection: Option<Box<dyn LentConnection>>,
}

/// Binds the socket with mode 0600, and returns a server that runs until it is dropped.
///
/// A stale socket is replaced.
pub async fn serve(
    path: &Utf8Path,
    service: AdminService,
) -> Result<impl Future<Output = ()> + Send + use<>, ServeError> {
    listen(path, service, None, Additions::default()).await
}

/// Like [`serve`], and also reports the last proof of the backups.
pub(crate) async fn serve_with(
    path: &Utf8Path,
    service: AdminService,
    proof: watch::Receiver<Option<Proof>>,
    additions: Additions,
) -> Result<impl Future<Output = ()> + Send + use<>, ServeError> {
    listen(path, service, Some(proof), additions).await
}

async fn listen(
    path: &Utf8Path,
    service: AdminService,
    proof: Option<watch::Receiver<Option<Proof>>>,
    additions: Additions,
) -> Result<impl Future<Output = ()> + Send + use<>, ServeError> {
    if e2d_etcd::socket::connect(path).await.is_ok() {
        return Err(ServeError::Taken(path.to_owned()));
    }
    let failed = |source| ServeError::Bind { path: path.to_owned(), source };
    e2d_etcd::durable::remove(path).map_err(failed)?;
    let listener = bind(path).map_err(failed)?;
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o600)).map_err(failed)?;
    let server = tonic::transport::Server::builder()
        .add_routes(additions.services)
        .add_optional_service(proof.map(super::proofs::server))
        .add_service(super::keys::server(service.clone(), additions.connection))
        .add_service(Router(service));
    Ok(async move {
        if let Err(error) = server.serve_with_incoming(UnixListenerStream::new(listener)).await {
            tracing::error!(%error, reason = %Code::AdminApiFailed, "admin socket server failed");
        }
    })
}

/// Binds through the directory's file descriptor, to avoid the length limit on socket paths.
fn bind(path: &Utf8Path) -> io::Result<UnixListener> {
    let (Some(dir), Some(name)) = (path.parent(), path.file_name()) else {
        return Err(io::ErrorKind::InvalidInput.into());
    };
    let flags = rustix::fs::OFlags::PATH | rustix::fs::OFlags::DIRECTORY | rustix::fs::OFlags::CLOEXEC;
    let dir = rustix::fs::open(dir.as_std_path(), flags, rustix::fs::Mode::empty())?;
    UnixListener::bind(format!("/proc/self/fd/{}/{name}", std::os::fd::AsRawFd::as_raw_fd(&dir)))
}
