//! The server and the relay on loopback. Port 0 gives UDP and TCP different ports.

use super::{query, zones};
use crate::message::Transport::{self, Tcp, Udp};
use crate::{Listener, relay, tcp};
use hickory_server::proto::op::{Message, ResponseCode};
use std::net::SocketAddr;
use tokio::net::TcpStream;
use tokio::sync::watch;

async fn bind(transport: Transport) -> (SocketAddr, Listener) {
    let listener = Listener::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
    let address = if transport == Udp { listener.udp.local_addr() } else { listener.tcp.local_addr() };
    (address.unwrap(), listener)
}

fn large_query() -> Vec<u8> {
    query("A many.service.prod.test").to_vec().unwrap()
}

#[tokio::test]
async fn relay_forwards_responses_and_survives_upstream_failure() {
    for transport in [Udp, Tcp] {
        let ((upstream, server), (address, listener)) = (bind(transport).await, bind(transport).await);
        let server = tokio::spawn(server.serve(watch::channel(zones(100)).1));
        let relay = tokio::spawn(listener.relay(upstream));
        let ask = async |query| Message::from_vec(&relay::forward(query, transport, address).await.unwrap()).unwrap();
        assert_eq!(ask(vec![1; 40]).await.response_code, ResponseCode::FormErr);
        let response = ask(large_query()).await;
        assert_eq!((response.truncation, response.answers.len() == 100), (transport == Udp, transport == Tcp));
        server.abort();
        server.await.unwrap_err();
        assert_eq!(ask(large_query()).await.response_code, ResponseCode::ServFail);
        assert!(!relay.is_finished());
    }
}

#[tokio::test]
async fn oldest_connection_is_closed_at_the_limit() {
    let (address, server) = bind(Tcp).await;
    tokio::spawn(server.serve(watch::channel(zones(1)).1));
    let is_served = async |stream: &mut TcpStream| {
        tcp::write(stream, &large_query()).await.is_ok() && tcp::read(stream).await.is_ok()
    };
    let mut streams = Vec::new();
    for _ in 0..=tcp::MAX_CONNECTIONS {
        let mut stream = TcpStream::connect(address).await.unwrap();
        assert!(is_served(&mut stream).await);
        streams.push(stream);
    }
    assert!(!is_served(&mut streams[0]).await);
    assert!(is_served(&mut streams[1]).await);
}
