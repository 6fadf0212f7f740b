//! Notices that this machine has lost the node's IP address, as when a DHCP server has assigned another.

use super::context::Context;
use super::event::Event;
use crate::code::Code;
use crate::config::default_route_address;
use std::io::ErrorKind;
use std::net::{IpAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

const INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug, PartialEq, Eq)]
enum Address {
    Kept,
    Lost,
    /// A restart would detect this address, and the member's name lets it keep its disk there.
    Moved(IpAddr),
}

/// `replacement` is the address that a restart would use, if the node may move.
fn assess(host: IpAddr, is_assigned: bool, replacement: Option<IpAddr>) -> Address {
    match replacement {
        _ if is_assigned => Address::Kept,
        Some(new) if new != host => Address::Moved(new),
        _ => Address::Lost,
    }
}

fn is_assigned(address: IpAddr) -> bool {
    !UdpSocket::bind((address, 0)).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
}

pub(super) async fn watch(context: Arc<Context>, events: mpsc::Sender<Event>) {
    let network = &context.config.network;
    let host = network.host();

    loop {
        tokio::time::sleep(INTERVAL).await;
        let replacement = network.follows_address().then(default_route_address).and_then(Result::ok);

        match assess(host, is_assigned(host), replacement) {
            Address::Kept => context.degraded.set(Code::AddressLost, None),
            Address::Lost => {
                let message = format!("this machine no longer has the node's address {host}, so no peer can reach it");
                context.degraded.set(Code::AddressLost, [message]);
            }
            Address::Moved(new) => {
                tracing::info!(old = %host, %new, "this machine's address has changed; restarting e2d and etcd");
                let _ = events.send(Event::AddressChanged).await;
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_moves_only_once_its_address_is_gone() {
        let [host, other] = [[10, 0, 0, 3], [10, 0, 0, 43]].map(IpAddr::from);

        assert_eq!(assess(host, true, Some(other)), Address::Kept);
        assert_eq!(assess(host, false, Some(other)), Address::Moved(other));
        assert_eq!(assess(host, false, Some(host)), Address::Lost);
        assert_eq!(assess(host, false, None), Address::Lost);
    }
}
