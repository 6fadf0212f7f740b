//! Sends a call to a peer, and polls until the whole reply has arrived.

use super::wire::{Call, MAX_REPLY_BYTES, Part, Query};
use crate::admin::service::with_reason;
use crate::admin::session::GossipSession;
use crate::proto::Peer;
use crate::status::code::Code;
use bytes::Bytes;
use e2d_gossip::{Gossip, State};
use prost::Message as _;
use std::time::Duration;
use tonic::Status;

/// How long the peer may take to answer one query. It also answers while the call is running.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
const MIN_POLL_INTERVAL: Duration = Duration::from_millis(5);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Relays an admin API call to `peer` through gossip queries, and returns the reply body.
///
/// The reply is fetched in parts. The call is sent only once: after a lost reply, the peer may have run it.
pub(super) async fn send(session: &GossipSession, peer: &Peer, call: Call) -> Result<Bytes, Status> {
    let name = if peer.name.is_empty() { &peer.node } else { &peer.name };
    let too_old = || {
        let message = format!("e2d on {name} is too old for this request; upgrade it, or run the command on that node");
        with_reason(Status::failed_precondition(message), Code::PeerTooOld)
    };
    if peer.accepts_relay == Some(false) {
        return Err(too_old());
    }

    let route = session.get().and_then(|gossip| Some((running_process(&gossip, peer)?, gossip)));
    let Some((process, gossip)) = route else {
        return Err(with_reason(Status::unavailable(format!("e2d on {name} is unreachable")), Code::PeerUnreachable));
    };
    let no_reply = |error: &dyn std::fmt::Display| {
        let message = format!("no reply from e2d on {name}, which may have run the request: {error}");
        with_reason(Status::unavailable(message), Code::PeerUnreachable)
    };

    // The boot ID addresses the query to the peer's current e2d process.
    let mut query = Query { id: rand::random(), boot: process.boot.0, call: Some(call), offset: 0 };
    let mut body = Vec::new();
    let mut poll_interval = MIN_POLL_INTERVAL;
    while body.len() <= MAX_REPLY_BYTES {
        let (_, part) =
            gossip.ask(process.addr, query.to_bytes(), QUERY_TIMEOUT).await.map_err(|error| no_reply(&error))?;
        let part = Part::decode(part).map_err(|error| no_reply(&error))?;
        if let Some(status) = part.error() {
            return Err(if status.code() == tonic::Code::Unimplemented { too_old() } else { status });
        }

        body.extend_from_slice(&part.body);
        if part.is_last {
            return Ok(body.into());
        }

        // Only the first query carries the call. Later ones poll for the rest of the reply.
        query.call = None;
        query.offset = body.len() as u64;
        // An empty part means that the call is still running.
        if part.body.is_empty() {
            tokio::time::sleep(poll_interval).await;
            poll_interval = MAX_POLL_INTERVAL.min(poll_interval * 2);
        }
    }

    Err(no_reply(&"the reply is too large"))
}

/// Returns the gossip entry, with the boot ID, of the e2d process that is running on `peer`.
fn running_process(gossip: &Gossip, peer: &Peer) -> Option<e2d_gossip::Peer> {
    let view = gossip.view().borrow().clone();
    let mut running = view.peers.iter().filter(|status| status.state != State::Down).map(|status| status.peer);
    running.find(|process| process.node.to_string() == peer.node && process.addr.to_string() == peer.address)
}
