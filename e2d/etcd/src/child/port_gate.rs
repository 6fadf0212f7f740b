//! Holds etcd's client ports shut while etcd already listens on them, so that opening them needs no restart.
//!
//! Each port gets an `SO_REUSEPORT` group whose first socket is ours, and a BPF program that sends every connection to
//! that socket. etcd joins the group, and inherits our socket, so the port stays shut if e2d dies. `shutdown` removes the
//! socket from the group, whoever else holds it.

use super::{Child, ProcessRecord};
use crate::launch::Gate;
use nix::libc;
use nix::sys::socket::{setsockopt, sockopt::AttachReusePortCbpf};
use rustix::io::FdFlags;
use rustix::net::{Shutdown, sockopt};
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinSet;

/// The etcd flag that makes it join the group.
pub(super) const FLAG: &str = "socket-reuse-port";
/// If the kernel ignored the program, each test connection would miss our socket with a probability of one half.
const PROOF_CONNECTIONS: usize = 40;
const BACKLOG: u32 = 128;
const TIMEOUT: Duration = Duration::from_secs(1);

/// Client ports that are held shut. Dropping the gate does not open them.
#[derive(Debug)]
pub struct PortGate {
    sockets: Vec<Arc<TcpListener>>,
    /// Reset each connection, so that clients try another member at once.
    rejecters: JoinSet<()>,
}

impl PortGate {
    /// Shuts the client ports, and proves that a second listener receives no connection.
    ///
    /// Fails if one of them or the peer port is in use, which etcd no longer reports once it shares its ports.
    pub async fn shut(clients: &[SocketAddr], peer: SocketAddr) -> io::Result<Self> {
        for address in clients.iter().chain([&peer]) {
            // Go binds these in another address family, and so would not join the group.
            if address.ip().is_unspecified() || address.ip() != address.ip().to_canonical() {
                return Err(io::Error::other(format!("{address} is a wildcard or IPv4-mapped address")));
            }
            drop(TcpListener::bind(address).await?);
        }
        let mut gate = Self { sockets: Vec::new(), rejecters: JoinSet::new() };
        for address in clients {
            let socket = Arc::new(listen(*address)?);
            let mut select_first =
                [libc::sock_filter { code: (libc::BPF_RET | libc::BPF_K) as u16, jt: 0, jf: 0, k: 0 }];
            setsockopt(&socket, AttachReusePortCbpf, &libc::sock_fprog { len: 1, filter: select_first.as_mut_ptr() })?;
            prove_shut(&socket, *address).await?;
            gate.rejecters.spawn(reject_all(socket.clone()));
            gate.sockets.push(socket);
        }
        Ok(gate)
    }

    /// Makes the command's process inherit the sockets.
    #[expect(unsafe_code, reason = "clearing FD_CLOEXEC before the fork would leak the sockets to other children")]
    pub(super) fn pass_to(&self, command: &mut Command) {
        let sockets = self.sockets.clone();
        let inherit =
            move || Ok(sockets.iter().try_for_each(|socket| rustix::io::fcntl_setfd(socket, FdFlags::empty()))?);
        // SAFETY: `inherit` only makes system calls, and neither allocates nor takes a lock.
        unsafe { command.pre_exec(inherit) };
    }

    pub(super) fn open(mut self) -> io::Result<()> {
        self.rejecters.abort_all();
        Ok(self.sockets.iter().try_for_each(|socket| rustix::net::shutdown(socket, Shutdown::Both))?)
    }
}

impl Child {
    /// Returns whether [`Self::open_gate`] can open the client port.
    #[must_use]
    pub fn has_port_gate(&self) -> bool {
        self.port_gate.lock().unwrap_or_else(PoisonError::into_inner).is_some()
    }

    /// Opens the client port of an etcd from [`super::spawn_behind`]. After a failure, only a restart opens it.
    pub fn open_gate(&self) -> io::Result<()> {
        self.take_port_gate().ok_or_else(|| io::Error::other("etcd does not run behind a port gate"))?.open()?;
        // If e2d dies here, the next one restarts etcd. In the other order, the port would stay shut.
        ProcessRecord { gate: Gate::Open, ..self.record.clone() }.save(&self.home)?;
        self.was_opened.store(true, Ordering::Relaxed);
        Ok(())
    }

    pub(super) fn take_port_gate(&self) -> Option<PortGate> {
        self.port_gate.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.set_reuseport(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Listens on the port as etcd will, and checks that `gate` still receives every connection.
async fn prove_shut(gate: &TcpListener, address: SocketAddr) -> io::Result<()> {
    let _second = listen(address)?;
    for _ in 0..PROOF_CONNECTIONS {
        let client = TcpStream::connect_timeout(&address, TIMEOUT)?;
        let arrives = async {
            // Real clients may be connecting too.
            while reject(gate).await? != client.local_addr()? {}
            io::Result::Ok(())
        };
        let missed = |_| io::Error::other(format!("a test connection to {address} bypassed the gate"));
        tokio::time::timeout(TIMEOUT, arrives).await.map_err(missed)??;
    }
    Ok(())
}

/// Resets the next connection, and returns its source.
async fn reject(socket: &TcpListener) -> io::Result<SocketAddr> {
    let (connection, source) = socket.accept().await?;
    sockopt::set_socket_linger(&connection, Some(Duration::ZERO))?;
    Ok(source)
}

async fn reject_all(socket: Arc<TcpListener>) {
    loop {
        if reject(&socket).await.is_err() {
            tokio::time::sleep(TIMEOUT).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANY_PORT: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), 0);

    #[tokio::test]
    async fn the_proof_fails_without_the_program() {
        let socket = listen(ANY_PORT).unwrap();
        let error = prove_shut(&socket, socket.local_addr().unwrap()).await.unwrap_err();
        assert!(error.to_string().contains("bypassed the gate"), "{error}");
    }

    #[tokio::test]
    async fn a_port_of_another_reuseport_listener_is_not_shared() {
        let other = listen(ANY_PORT).unwrap();
        let taken = other.local_addr().unwrap();
        for (client, peer) in [(taken, ANY_PORT), (ANY_PORT, taken)] {
            assert_eq!(PortGate::shut(&[client], peer).await.unwrap_err().kind(), io::ErrorKind::AddrInUse);
        }
    }
}
