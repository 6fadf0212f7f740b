//! A client that writes continuously, to each server in turn with short timeouts. Only acknowledged writes are
//! recorded.

use crate::diary::Diary;
use anyhow::Result;
use e2d_testkit::Network;
use etcd_client::{Client, ConnectOptions};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

const CONNECT_WITHIN: Duration = Duration::from_millis(300);
const WRITE_WITHIN: Duration = Duration::from_secs(1);
/// The pause between writes. About 30 writes per second leave enough CPU for the servers.
const PACE: Duration = Duration::from_millis(25);

/// The background client, which stops when dropped.
#[derive(Debug)]
pub(crate) struct Writer {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<Result<()>>>,
}

impl Writer {
    /// Starts writing from the network hub.
    pub(crate) fn start(network: Arc<Network>, endpoints: Vec<String>, diary: Arc<Mutex<Diary>>) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let over = stop.clone();
        let thread = std::thread::spawn(move || {
            let hub = network.node(Network::HUB);
            hub.inside(|| -> Result<()> {
                let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
                runtime.block_on(write(&endpoints, &diary, &over));
                Ok(())
            })?
        });
        Self { stop, thread: Some(thread) }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // The error can be ignored: a failed writer acknowledges nothing more, which makes the test fail.
            let _ = thread.join();
        }
    }
}

/// Locks the write history, ignoring poisoning.
pub(crate) fn open(diary: &Mutex<Diary>) -> MutexGuard<'_, Diary> {
    diary.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn write(endpoints: &[String], diary: &Mutex<Diary>, over: &AtomicBool) {
    let mut clients: Vec<Option<Client>> = endpoints.iter().map(|_| None).collect();
    let mut turn = 0;
    while !over.load(Ordering::Relaxed) {
        turn = (turn + 1) % endpoints.len();
        let number = open(diary).begin();
        match once(&mut clients[turn], &endpoints[turn], number).await {
            Some(revision) => open(diary).acknowledge(number, revision),
            // The next write to this server reconnects.
            None => clients[turn] = None,
        }
        tokio::time::sleep(PACE).await;
    }
}

/// Sends one write to one server, and returns its revision if it was acknowledged.
async fn once(client: &mut Option<Client>, endpoint: &str, number: u32) -> Option<i64> {
    let put = async {
        if client.is_none() {
            let options = ConnectOptions::new().with_connect_timeout(CONNECT_WITHIN).with_timeout(WRITE_WITHIN);
            *client = Some(Client::connect([endpoint], Some(options)).await.ok()?);
        }
        let answer = client.as_mut()?.put(Diary::key(number), "x", None).await.ok()?;
        answer.header().map(etcd_client::ResponseHeader::revision)
    };
    tokio::time::timeout(CONNECT_WITHIN + WRITE_WITHIN, put).await.ok().flatten()
}
