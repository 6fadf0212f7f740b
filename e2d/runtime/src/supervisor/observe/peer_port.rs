//! Checks that a learner's peer port accepts connections.

use crate::supervisor::event::Event;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

const INTERVAL: Duration = Duration::from_secs(3);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

pub(super) async fn run(events: mpsc::Sender<Event>, mut wanted: watch::Receiver<Option<String>>) {
    while wanted.wait_for(Option::is_some).await.is_ok() {
        // Most learners are promoted by then, and etcd logs each connection that sends nothing.
        sleep(INTERVAL).await;
        let Some(url) = wanted.borrow().clone() else { continue };

        let result = connect(&url).await;
        if events.send(Event::PeerPort { url, result }).await.is_err() {
            return;
        }
    }
}

async fn connect(url: &str) -> Result<(), String> {
    let address = url.split_once("://").map_or(url, |(_, rest)| rest).trim_end_matches('/');

    match timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
        Ok(connected) => connected.map(drop).map_err(|error| error.to_string()),
        Err(_) => Err(format!("no answer within {} s", CONNECT_TIMEOUT.as_secs())),
    }
}
