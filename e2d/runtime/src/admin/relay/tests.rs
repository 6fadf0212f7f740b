//! Tests the relay without a network.

use super::wire::{CHUNK_BYTES, Call, Part, Query};
use super::{Responder, Target, sender};
use crate::admin::request::Request;
use crate::admin::{AdminService, GossipSession, reason};
use crate::proto::{Member, Peer, StatusReply};
use bytes::Bytes;
use e2d_core::base::id::BootId;
use prost::Message as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};

fn responder() -> (Responder, mpsc::Receiver<Request>) {
    let (sender, requests) = mpsc::channel(4);
    let service = AdminService {
        picture: watch::channel(Arc::default()).1,
        orders: sender,
        home: "e2d".into(),
        gossip: GossipSession::default(),
        revision: crate::admin::RevisionProbe::default(),
    };
    (Responder::new(service, BootId(7)), requests)
}

fn query(method: &str, may_operate: bool) -> Query {
    let (path, empty_message) = (format!("/e2d.admin.v1.Admin/{method}"), Bytes::from_static(&[0; 5]));
    let call = Call { path, body: empty_message, caller: "operator".into(), may_operate };
    Query { id: 1, boot: 7, call: Some(call), offset: 0 }
}

/// Sends a query, and retransmits it a second later.
async fn send_twice(responder: &mut Responder, query: &Query) -> Part {
    responder.answer(&query.to_bytes()).unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;
    Part::decode(responder.answer(&query.to_bytes()).unwrap()).unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_call_runs_once_and_is_cancelled_when_polling_stops() {
    let (mut responder, mut requests) = responder();
    for _ in 0..60 {
        assert!(!send_twice(&mut responder, &query("SaveSnapshot", true)).await.is_last);
    }
    let request = requests.try_recv().unwrap();
    assert!(requests.is_empty() && !request.answer.is_closed());
    tokio::time::sleep(Duration::from_secs(11)).await;
    assert!(request.answer.is_closed());
}

/// S18: a relayed call with too weak a role, a method that cannot be relayed or a stale boot ID is rejected.
#[tokio::test(start_paused = true)]
async fn refused_calls_never_reach_the_reconciler() {
    for (query, expected) in [
        (query("SaveSnapshot", false), "PermissionDenied"),
        (query("Release", true), "InvalidRequest"),
        (query("Upgrade", true), "InvalidRequest"),
        (Query { boot: 6, ..query("SaveSnapshot", true) }, "PeerUnreachable"),
    ] {
        let (mut responder, requests) = responder();
        let status = send_twice(&mut responder, &query).await.error().unwrap();
        assert_eq!((reason(&status), requests.len()), (Some(expected), 0));
    }
}

#[test]
fn a_large_reply_is_split() {
    let reply = Ok(Bytes::from(vec![1; CHUNK_BYTES + 3]));
    let parts = [0, CHUNK_BYTES as u64, u64::MAX].map(|offset| Part::of(&reply, offset));
    assert_eq!(parts.map(|part| (part.body.len(), part.is_last)), [(CHUNK_BYTES, false), (3, true), (0, true)]);
}

#[tokio::test]
async fn relaying_to_an_older_peer_fails_with_its_name() {
    let peer = Peer { name: "b-02".into(), accepts_relay: Some(false), ..Peer::default() };
    let status = sender::send(&GossipSession::default(), &peer, Call::default()).await.unwrap_err();
    assert_eq!(reason(&status), Some("PeerTooOld"));
    assert!(status.message().contains("b-02"), "{status}");
}

#[test]
fn targets_resolve_by_node_member_name_or_leadership() {
    let peer = |node: &str, alive| Peer { node: node.into(), alive, leads: true, ..Peer::default() };
    let status = StatusReply {
        node: "01".into(),
        members: vec![Member { id: "bb".into(), name: "b-02".into(), ..Member::default() }],
        peers: vec![peer("02", true), peer("03", false)],
        ..StatusReply::default()
    };
    let resolve = |target: Target| match target.resolve(&status) {
        Ok(peer) => peer.map_or("local", |peer| &peer.node).to_owned(),
        Err(status) => reason(&status).unwrap().to_owned(),
    };
    let found = ["01", "02", "bb", "b-02", "03", "04"].map(|name| resolve(Target::Node(name.into())));
    assert_eq!(found, ["local", "02", "02", "02", "PeerUnreachable", "MemberNotFound"]);
    assert_eq!(resolve(Target::Leader), "02");
    let unnamed = StatusReply { role: "leader".into(), leader: "aa".into(), ..status.clone() };
    assert_eq!(Target::Leader.resolve(&unnamed).unwrap(), None);
}
