//! Checks the addresses on which etcd listens. etcd would only report a problem after the node has joined or
//! bootstrapped.

use crate::code::Code;
use crate::config::Network;
use crate::status::http;
use e2d_terminal::exit::{Exit, Failure};
use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::time::Duration;
use tokio::time::Instant;

/// How long a killed etcd may hold its ports: the kernel frees its memory first.
const TIMEOUT: Duration = Duration::from_secs(5);
/// A shorter wait is not worth a line in the log.
const LOG_AFTER: Duration = Duration::from_millis(500);

/// An address of etcd, and the flag that sets it.
struct Listener {
    address: SocketAddr,
    flag: &'static str,
}

/// An IP address that is configured, but that this machine does not have.
pub(crate) struct MissingAddress {
    pub(crate) ip: IpAddr,
    pub(crate) fix: String,
}

fn listeners(network: &Network) -> Vec<Listener> {
    let clients = network.client_listen().into_iter().map(|address| Listener { address, flag: "--client-addr" });
    clients.chain([Listener { address: network.peer(), flag: "--peer-addr" }]).collect()
}

impl Listener {
    fn fix_for_missing_address(&self, network: &Network) -> String {
        let flag = if self.address.ip() == network.host() { "--host" } else { self.flag };
        format!("set {flag} to one that `ip address` lists")
    }

    /// Binds another port than etcd's, so it works beside a running etcd.
    fn is_address_missing(&self) -> bool {
        let mut any_port = self.address;
        any_port.set_port(0);
        TcpListener::bind(any_port).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
    }
}

pub(crate) fn missing_address(network: &Network) -> Option<MissingAddress> {
    let listener = listeners(network).into_iter().find(Listener::is_address_missing)?;
    Some(MissingAddress { ip: listener.address.ip(), fix: listener.fix_for_missing_address(network) })
}

/// Waits a few seconds for etcd's ports to be free.
pub(crate) async fn wait_until_free(network: &Network) -> Result<(), Failure> {
    let started = Instant::now();
    let mut has_logged = false;

    for listener in listeners(network) {
        while let Err(error) = http::listen(listener.address).await {
            if started.elapsed() >= TIMEOUT {
                let hint = if error.source.kind() == ErrorKind::AddrNotAvailable {
                    format!("this machine does not have that address; {}", listener.fix_for_missing_address(network))
                } else {
                    format!(
                        "check that no other etcd is running, or change {}; `e2d run` starts its own etcd, without the \
                         other one's data: to back that one up, use `e2d agent`, and to move its data, run \
                         `e2d snapshot import` before the first start",
                        listener.flag
                    )
                };
                return Err(Failure::with_hint(Exit::TryAgain, error, hint).reason(Code::ListenFailed));
            }

            if !has_logged && started.elapsed() >= LOG_AFTER {
                tracing::info!("waiting up to {TIMEOUT:?} to listen on {}: {}", listener.address, error.source);
                has_logged = true;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }
    Ok(())
}
