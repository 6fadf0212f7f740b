//! Shared fixtures. All tests go through the wire format.

mod answers;
mod protocol;
mod sockets;

use crate::message::{Transport, respond};
use crate::{Nodes, Services, Zones};
use hickory_server::proto::op::{Message, MessageType, OpCode, Query};
use hickory_server::proto::rr::Name;
use std::net::{Ipv4Addr, SocketAddr};

fn unsynced_zones() -> Zones {
    Zones::new(&["Prod.test.", "cluster.local"].map(|domain| domain.parse().unwrap()))
}

/// Returns synced test zones, in which the service `many` has `count` instances.
fn zones(count: u32) -> Zones {
    let mut nodes = Nodes::default();
    for (name, addresses) in [("a", "10.0.0.1 fd00::1 10.0.0.1"), ("ip-2.ec2.internal", "10.0.1.0"), ("new", "")] {
        nodes.set(name, addresses.split_whitespace().map(|address| address.parse().unwrap()).collect());
    }
    let db = ["10.1.0.1:80", "10.1.0.1:81", "[fd00::]:82"].map(|instance| instance.parse().unwrap());
    let many: Vec<SocketAddr> = (0..count).map(|index| (Ipv4Addr::from(0x0a02_0000 + index), 80).into()).collect();
    let mut zones = unsynced_zones();
    zones.nodes = Some(nodes);
    zones.services = Services::new([("db", &db[..]), ("down", &[]), ("many", &many)], true);
    zones
}

/// Parses `TYPE NAME`.
fn query(question: &str) -> Message {
    let (kind, name) = question.split_once(' ').unwrap();
    let mut message = Message::new(0, MessageType::Query, OpCode::Query);
    message.metadata.recursion_desired = true;
    message.add_query(Query::query(Name::from_ascii(name).unwrap(), kind.parse().unwrap()));
    message
}

fn exchange(zones: &Zones, query: &[u8], transport: Transport) -> Option<Vec<u8>> {
    respond(query, transport, |name, kind| zones.answer(name, kind))
}

fn resolve(zones: &Zones, query: &Message, transport: Transport) -> Message {
    Message::from_vec(&exchange(zones, &query.to_vec().unwrap(), transport).unwrap()).unwrap()
}
