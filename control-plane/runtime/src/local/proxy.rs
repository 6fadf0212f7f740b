//! A TCP load balancer from a loopback port to the ready API servers.

use e2d_netns::{NamespaceHandle, NetworkError};
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

/// Short, because all controllers are on this machine.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(200);

/// The API servers that are ready, by the number of their controller.
#[derive(Clone, Debug, Default)]
pub(super) struct Backends(Arc<Mutex<BTreeMap<u8, SocketAddr>>>);

impl Backends {
    /// Adds a controller's API server, or removes it with `None`.
    pub(super) fn set(&self, number: u8, address: Option<SocketAddr>) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match address {
            Some(address) => drop(all.insert(number, address)),
            None => drop(all.remove(&number)),
        }
    }

    fn all(&self) -> Vec<SocketAddr> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).values().copied().collect()
    }
}

/// Starts a TCP proxy from `port` to the API servers, on a thread that lives as long as the process.
///
/// It listens in the caller's network namespace and connects from `namespace`.
pub(super) fn open(
    port: u16,
    namespace: NamespaceHandle,
    backends: Backends,
) -> io::Result<JoinHandle<Result<(), NetworkError>>> {
    let listener = std::net::TcpListener::bind(("127.0.0.1", port))?;
    listener.set_nonblocking(true)?;

    std::thread::Builder::new().name("proxy".into()).spawn(move || {
        namespace.enter()?;

        if let Ok(runtime) = crate::support::runtime::new() {
            runtime.block_on(async {
                let Ok(listener) = TcpListener::from_std(listener) else { return };
                let mut sequence = 0;
                loop {
                    let Ok((client, _)) = listener.accept().await else {
                        // Errors such as too many open files are transient.
                        tokio::time::sleep(CONNECT_TIMEOUT).await;
                        continue;
                    };

                    sequence += 1;
                    tokio::spawn(forward(client, backends.all(), sequence));
                }
            });
        }
        Ok(())
    })
}

/// Forwards a connection round-robin, skipping servers that do not accept it.
async fn forward(mut client: TcpStream, mut servers: Vec<SocketAddr>, sequence: usize) {
    let first = sequence % servers.len().max(1);
    servers.rotate_left(first);
    for address in servers {
        if let Ok(Ok(mut server)) = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
            // A reset by either side is a normal way to close the connection.
            let _ = copy_bidirectional(&mut client, &mut server).await;
            return;
        }
    }
}
