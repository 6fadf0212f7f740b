//! The way in from this machine: a port on loopback whose connections go to a controller that serves.

use e2d_netns::{Door, NetworkError};
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

/// How long a controller may take to accept a connection: all of them are on this machine.
const PATIENCE: Duration = Duration::from_millis(200);

/// The API servers that are ready, by the number of their controller.
#[derive(Clone, Debug, Default)]
pub(super) struct Serving(Arc<Mutex<BTreeMap<u8, SocketAddr>>>);

impl Serving {
    /// Says whether the API server of a controller is ready.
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

/// Opens the way through `door` on a thread of its own, which lives as long as the process.
///
/// The port is taken outside, and everything that the thread connects to is inside.
pub(super) fn open(port: u16, door: Door, serving: Serving) -> io::Result<JoinHandle<Result<(), NetworkError>>> {
    let listener = std::net::TcpListener::bind(("127.0.0.1", port))?;
    listener.set_nonblocking(true)?;
    std::thread::Builder::new().name("gate".into()).spawn(move || {
        door.enter()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        if let Ok(runtime) = runtime {
            runtime.block_on(async {
                let Ok(listener) = TcpListener::from_std(listener) else { return };
                let mut turn = 0;
                loop {
                    let Ok((client, _)) = listener.accept().await else {
                        // Such as too many open files: some of them may be closed meanwhile.
                        tokio::time::sleep(PATIENCE).await;
                        continue;
                    };
                    turn += 1;
                    tokio::spawn(pass(client, serving.all(), turn));
                }
            });
        }
        Ok(())
    })
}

/// Connects a client with one of the servers, each in its turn, or with the next that takes it.
async fn pass(mut client: TcpStream, mut servers: Vec<SocketAddr>, turn: usize) {
    let first = turn % servers.len().max(1);
    servers.rotate_left(first);
    for address in servers {
        if let Ok(Ok(mut server)) = tokio::time::timeout(PATIENCE, TcpStream::connect(address)).await {
            // Either side may end it, in whatever way.
            let _ = copy_bidirectional(&mut client, &mut server).await;
            return;
        }
    }
}
