//! The two private Unix sockets of the local etcd: one for clients, one for health and metrics.
//!
//! etcd runs in `<data-dir>/e2d/`, which only its owner can enter. Socket names are relative and look like
//! `host:port`, the form that all versions accept: etcd 3.4 rejects a URL with a path, but turns `unix://a:0` into
//! the socket `a:0` in its working directory. Relative names also avoid the 107-byte path limit, which [`connect`]
//! works around too.
//!
//! e2d therefore needs no certificate, which could expire, to reach its etcd, and no other client can connect until
//! the client port opens.

use camino::Utf8Path;
use rustix::fs::{Mode, OFlags};
use std::io;
use std::os::fd::AsRawFd;
use tokio::net::UnixStream;

/// The socket for clients, in [`crate::datadir::state_dir`].
pub const CLIENT: &str = "etcd-client:0";
/// The optional socket on which e2d authenticates with a client certificate, in [`crate::datadir::state_dir`].
pub const CLIENT_TLS: &str = "etcd-client-tls:0";
/// The socket for `/health`, `/readyz` and `/metrics`, in [`crate::datadir::state_dir`].
pub const METRICS: &str = "etcd-metrics:0";

/// The longest path that fits in a Unix socket address, excluding the terminating NUL.
const MAX_PATH_BYTES: usize = 107;

/// Connects to a Unix socket, even if its path is too long for a socket address.
pub async fn connect(socket: &Utf8Path) -> io::Result<UnixStream> {
    if socket.as_str().len() <= MAX_PATH_BYTES {
        return UnixStream::connect(socket).await;
    }
    let (Some(dir), Some(name)) = (socket.parent(), socket.file_name()) else {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, format!("invalid socket path `{socket}`")));
    };
    let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let dir = rustix::fs::open(dir.as_std_path(), flags, Mode::empty())?;
    UnixStream::connect(format!("/proc/self/fd/{}/{name}", dir.as_raw_fd())).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn connects_to_a_socket_path_longer_than_107_bytes() {
        let dir = tempfile::tempdir().unwrap();
        let deep = Utf8Path::from_path(dir.path()).unwrap().join("d".repeat(120));
        std::fs::create_dir(&deep).unwrap();
        // Bind through a short path, as etcd does by using its working directory.
        let deep_dir = std::fs::File::open(&deep).unwrap();
        let listener =
            tokio::net::UnixListener::bind(format!("/proc/self/fd/{}/{CLIENT}", deep_dir.as_raw_fd())).unwrap();
        let socket = deep.join(CLIENT);
        tokio::try_join!(listener.accept(), connect(&socket)).unwrap();
    }
}
