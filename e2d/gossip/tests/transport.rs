//! Tests the engine's guarantees over real UDP and TCP on loopback, including with unauthenticated clients and slow
//! callers.
#![expect(clippy::unwrap_used, reason = "a setup error should fail the test")]

use bytes::Bytes;
use e2d_core::base::id::{BootId, NodeId};
use e2d_gossip::{
    AskError, Gossip, IncomingRequest, Keyring, MAX_ITEM_BYTES, MasterSecret, Peer, PublishError, Rejection, Settings,
    StartError, State, Timing, TransportSettings, View,
};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpListener, TcpSocket, UdpSocket};
use tokio::sync::mpsc;

/// Long enough that only a real failure reaches it.
const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

fn keyring(first: u8, second: Option<u8>) -> Keyring {
    let secret = |byte: u8| MasterSecret::new(vec![byte; 32].into()).unwrap();
    Keyring::new(&secret(first), second.map(secret).as_ref()).unwrap()
}

fn settings(node: u64, boot: u64, listen: SocketAddr) -> TransportSettings {
    let engine = Settings {
        node: NodeId(node),
        boot: BootId(boot),
        addr: listen,
        keys: keyring(1, None),
        timing: Timing::default(),
    };
    TransportSettings { engine, listen, epoch: Instant::now() }
}

fn any_port() -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, 0))
}

async fn start(node: u64) -> (Gossip, mpsc::Receiver<IncomingRequest>) {
    Gossip::start(settings(node, node + 1000, any_port())).await.unwrap()
}

async fn wait_for(gossip: &Gossip, what: &str, condition: impl Fn(&View) -> bool) {
    let mut view = gossip.view();
    let waited = tokio::time::timeout(WAIT_TIMEOUT, view.wait_for(|view| condition(view))).await;
    assert!(waited.is_ok(), "timed out waiting for {what}: {:?}", *gossip.view().borrow());
}

fn sees(view: &View, peer: Peer) -> bool {
    view.peers.iter().any(|status| status.peer == peer && status.state == State::Alive && status.last_heard.is_some())
}

fn has_item(view: &View, node: u64, topic: u8, body: &[u8]) -> bool {
    view.items.iter().any(|item| item.origin == NodeId(node) && item.topic == topic && item.body == body)
}

/// Starts three nodes and waits until each sees the others as alive.
async fn cluster() -> Vec<(Gossip, mpsc::Receiver<IncomingRequest>)> {
    let all = vec![start(1).await, start(2).await, start(3).await];
    let seeds: Vec<SocketAddr> = all.iter().map(|(gossip, _)| gossip.me().addr).collect();
    for (gossip, _) in &all {
        gossip.set_seeds(seeds.clone()).await;
    }
    let peers: BTreeSet<Peer> = all.iter().map(|(gossip, _)| gossip.me()).collect();
    for (gossip, _) in &all {
        let others = peers.iter().filter(|peer| **peer != gossip.me());
        wait_for(gossip, "the cluster to converge", |view| others.clone().all(|peer| sees(view, *peer))).await;
    }
    all
}

#[tokio::test]
async fn three_nodes_share_small_and_large_items() {
    let all = cluster().await;
    let long = Bytes::from(vec![7; MAX_ITEM_BYTES]);
    all[0].0.publish(0, Bytes::from_static(b"short")).await.unwrap();
    all[1].0.publish(1, long.clone()).await.unwrap();
    for (gossip, _) in &all {
        wait_for(gossip, "both items", |view| has_item(view, 1, 0, b"short") && has_item(view, 2, 1, &long)).await;
    }
    let too_long = all[0].0.publish(0, Bytes::from(vec![7; MAX_ITEM_BYTES + 1])).await;
    assert_eq!(too_long, Err(PublishError::TooLong { bytes: MAX_ITEM_BYTES + 1 }));
}

#[tokio::test]
async fn requests_get_a_response_or_time_out() {
    let (requester, _requests) = start(1).await;
    let (other, mut requests) = start(2).await;
    let responder = other.clone();
    let responses = tokio::spawn(async move {
        while let Some(request) = requests.recv().await {
            let answer = [b"you asked ", request.body.as_ref()].concat();
            responder.answer(&request, answer.into()).await;
        }
    });
    let (from, answer) = requester.ask(other.me().addr, Bytes::from_static(b"who"), WAIT_TIMEOUT).await.unwrap();
    assert_eq!((from, answer.as_ref()), (other.me(), b"you asked who".as_slice()));
    let (_, answer) = requester.ask(other.me().addr, Bytes::from(vec![7; 60_000]), WAIT_TIMEOUT).await.unwrap();
    assert_eq!(answer.len(), 60_010);

    let unused_addr = UdpSocket::bind(any_port()).await.unwrap().local_addr().unwrap();
    let result = requester.ask(unused_addr, Bytes::from_static(b"who"), Duration::from_millis(300)).await;
    assert_eq!(result, Err(AskError::Silent { addr: unused_addr }));
    other.leave().await;
    drop(other);
    responses.await.unwrap();
}

/// Guards against a flaw of Go e2d, where a full queue of 100 events blocked the whole protocol.
#[tokio::test]
async fn unread_requests_do_not_block_gossip() {
    let all = cluster().await;
    let (requester, other) = (&all[0].0, &all[1].0);
    let requests: Vec<_> = (0..400)
        .map(|_| {
            let (requester, addr) = (requester.clone(), other.me().addr);
            tokio::spawn(async move { requester.ask(addr, Bytes::from_static(b"?"), WAIT_TIMEOUT).await })
        })
        .collect();
    wait_for(other, "unread requests to be dropped", |view| view.shell.untaken_questions > 0).await;
    for n in 0..500u32 {
        requester.publish(0, Bytes::copy_from_slice(&n.to_be_bytes())).await.unwrap();
    }
    wait_for(other, "the last published item", |view| has_item(view, 1, 0, &499u32.to_be_bytes())).await;
    assert!(other.view().borrow().peers.iter().all(|status| status.state == State::Alive));
    requests.iter().for_each(tokio::task::JoinHandle::abort);
}

#[tokio::test]
async fn garbage_datagram_flood_changes_nothing_and_gets_no_reply() {
    let all = cluster().await;
    let target = &all[0].0;
    let attacker = UdpSocket::bind(any_port()).await.unwrap();
    let before = target.view().borrow().clone();
    let (mut sent, mut noise) = (0, 1u64);
    let flood = async {
        // The kernel drops datagrams that are not read in time, so send until enough have been counted.
        while target.view().borrow().counters.rejected_total() < 10_000 {
            let mut bytes = vec![0; [1, 36, 37, 53, 54, 90, 1_200, 1_201, 2_000, 9_000][sent % 10]];
            for byte in &mut bytes {
                noise = noise.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                *byte = (noise >> 33) as u8;
            }
            bytes[0] = if sent % 3 == 0 { 1 } else { bytes[0] };
            attacker.send_to(&bytes, target.me().addr).await.unwrap();
            sent += 1;
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(WAIT_TIMEOUT, flood).await.unwrap();
    let after = target.view().borrow().clone();
    for why in [Rejection::Truncated, Rejection::Oversized, Rejection::Version, Rejection::UnknownKey] {
        assert!(after.counters.rejected(why) > before.counters.rejected(why), "{why}");
    }
    let known = |view: &View| view.peers.iter().map(|status| (status.peer, status.state)).collect::<Vec<_>>();
    assert_eq!(known(&before), known(&after));
    all[1].0.publish(0, Bytes::from_static(b"still here")).await.unwrap();
    wait_for(target, "an item published after the flood", |view| has_item(view, 2, 0, b"still here")).await;
    let answer = attacker.try_recv_from(&mut [0; 2_000]).map_err(|error| error.kind());
    assert_eq!(answer, Err(std::io::ErrorKind::WouldBlock), "an unauthenticated sender gets no reply");
}

#[tokio::test]
async fn idle_and_malformed_connections_do_not_block_frames() {
    let all = cluster().await;
    let target = all[0].0.me().addr;
    let mut held = Vec::new();
    // Unauthenticated clients on several addresses stay idle, announce an oversized frame, or never finish one.
    for n in 0..600u32 {
        let socket = TcpSocket::new_v4().unwrap();
        let from = Ipv4Addr::new(127, 0, 1, (n % 7) as u8 + 1);
        socket.bind(SocketAddr::new(IpAddr::V4(from), 0)).unwrap();
        let mut stream = socket.connect(target).await.unwrap();
        let opening: &[u8] = match n % 4 {
            0 => &[],
            1 => &[0, 0],
            2 => &u32::MAX.to_be_bytes(),
            _ => &[0, 1, 0, 0, 42],
        };
        // The server may already have closed the connection.
        let _ = stream.write_all(opening).await;
        held.push(stream);
    }
    let long = Bytes::from(vec![9; MAX_ITEM_BYTES]);
    all[1].0.publish(0, long.clone()).await.unwrap();
    wait_for(&all[0].0, "a large item sent over TCP", |view| has_item(view, 2, 0, &long)).await;
    drop(held);
}

#[tokio::test]
async fn new_node_on_the_same_port_is_reported_as_a_replacement() {
    let mut all = cluster().await;
    let (gone, requests) = all.pop().unwrap();
    let old = gone.me();
    // Stop the node without announcing a leave.
    drop((gone, requests));
    let starting = async {
        loop {
            match Gossip::start(settings(33, 77, old.addr)).await {
                Ok((successor, _)) => break successor,
                Err(StartError::Listen { addr, .. }) => assert_eq!(addr, old.addr, "the port is not yet free"),
                Err(other) => panic!("{other}"),
            }
            tokio::task::yield_now().await;
        }
    };
    let successor = tokio::time::timeout(WAIT_TIMEOUT, starting).await.unwrap();
    successor.set_seeds(vec![all[0].0.me().addr]).await;
    let new = successor.me();
    for (gossip, _) in &all {
        wait_for(gossip, "the replacement to be reported", |view| sees(view, new) && view.replaced == [(old, new)])
            .await;
    }
}

#[tokio::test]
async fn leaving_node_is_marked_down_immediately_and_frees_its_port() {
    let mut all = cluster().await;
    let (leaver, _requests) = all.pop().unwrap();
    let peer = leaver.me();
    leaver.leave().await;
    for (gossip, _) in &all {
        wait_for(gossip, "the leaving node to be marked down", |view| {
            view.peers.iter().any(|status| status.peer == peer && status.state == State::Down)
        })
        .await;
    }
    TcpListener::bind(peer.addr).await.unwrap();
    UdpSocket::bind(peer.addr).await.unwrap();
    assert_eq!(leaver.publish(0, Bytes::new()).await, Err(PublishError::Stopped));
    assert_eq!(leaver.ask(peer.addr, Bytes::new(), WAIT_TIMEOUT).await, Err(AskError::Stopped));
}

#[tokio::test]
async fn keys_rotate_without_a_restart() {
    let all = cluster().await;
    for (round, (first, second)) in [(1, Some(2)), (2, Some(1)), (2, None)].into_iter().enumerate() {
        for (gossip, _) in &all {
            gossip.set_keys(keyring(first, second)).await;
            // Commands run in order, so the new keys are in use once this item is visible.
            gossip.publish(1, Bytes::from(vec![round as u8])).await.unwrap();
            wait_for(gossip, "the node's own item", |view| has_item(view, gossip.me().node.0, 1, &[round as u8])).await;
        }
        let body = format!("round {round}");
        all[2].0.publish(0, Bytes::copy_from_slice(body.as_bytes())).await.unwrap();
        for (gossip, _) in &all {
            wait_for(gossip, "the item published with the new keys", |view| has_item(view, 3, 0, body.as_bytes()))
                .await;
        }
    }
}

#[tokio::test]
async fn keyless_node_joins_only_other_keyless_nodes() {
    let insecure = |node: u64| {
        let mut settings = settings(node, node, any_port());
        settings.engine.keys = Keyring::insecure().unwrap();
        settings
    };
    let (one, _one) = Gossip::start(insecure(1)).await.unwrap();
    let (two, _two) = Gossip::start(insecure(2)).await.unwrap();
    let (keyed, _keyed) = start(3).await;
    one.set_seeds(vec![two.me().addr, keyed.me().addr]).await;
    wait_for(&one, "the other keyless node", |view| sees(view, two.me())).await;
    wait_for(&keyed, "the keyless node's packets to be rejected", |view| {
        view.counters.rejected(Rejection::UnknownKey) >= 3
    })
    .await;
    assert_eq!(keyed.view().borrow().peers.len(), 0);
}

#[tokio::test]
async fn start_reports_a_busy_port_or_invalid_settings() {
    let taken = TcpListener::bind(any_port()).await.unwrap().local_addr().unwrap();
    let holder = UdpSocket::bind(taken).await.unwrap();
    let error = Gossip::start(settings(1, 1, taken)).await.err().unwrap();
    assert_eq!(error.to_string(), format!("cannot listen for gossip on {taken}"));
    drop(holder);
    let mut wrong = settings(1, 1, any_port());
    wrong.engine.addr = SocketAddr::from((Ipv4Addr::UNSPECIFIED, 7980));
    assert!(matches!(Gossip::start(wrong).await, Err(StartError::Settings(_))));
}
