//! A client that writes continuously, to each server in turn with short timeouts. Only acknowledged writes are
//! recorded.

use crate::write_history::WriteHistory;
use anyhow::Result;
use e2d_testkit::Network;
use etcd_client::{Client, ConnectOptions};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

const CONNECT_TIMEOUT: Duration = Duration::from_millis(300);
const WRITE_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause between writes. About 30 writes per second leave enough CPU for the servers.
const WRITE_INTERVAL: Duration = Duration::from_millis(25);

/// The background client, which stops when dropped.
#[derive(Debug)]
pub(crate) struct Writer {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<Result<()>>>,
}

impl Writer {
    /// Starts writing from the network hub.
    pub(crate) fn start(network: Arc<Network>, endpoints: Vec<String>, history: Arc<Mutex<WriteHistory>>) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let should_stop = stop.clone();
        let thread = std::thread::spawn(move || {
            let hub = network.node(Network::HUB);
            hub.inside(|| -> Result<()> {
                let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
                runtime.block_on(write_loop(&endpoints, &history, &should_stop));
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
pub(crate) fn lock_history(history: &Mutex<WriteHistory>) -> MutexGuard<'_, WriteHistory> {
    history.lock().unwrap_or_else(PoisonError::into_inner)
}

async fn write_loop(endpoints: &[String], history: &Mutex<WriteHistory>, should_stop: &AtomicBool) {
    let mut clients: Vec<Option<Client>> = endpoints.iter().map(|_| None).collect();
    let mut turn = 0;
    while !should_stop.load(Ordering::Relaxed) {
        turn = (turn + 1) % endpoints.len();
        let number = lock_history(history).next_write();
        match write_once(&mut clients[turn], &endpoints[turn], number).await {
            Some(revision) => lock_history(history).acknowledge(number, revision),
            // The next write to this server reconnects.
            None => clients[turn] = None,
        }
        tokio::time::sleep(WRITE_INTERVAL).await;
    }
}

/// Sends one write to one server, and returns its revision if it was acknowledged.
async fn write_once(client: &mut Option<Client>, endpoint: &str, number: u32) -> Option<i64> {
    let put = async {
        if client.is_none() {
            let options = ConnectOptions::new().with_connect_timeout(CONNECT_TIMEOUT).with_timeout(WRITE_TIMEOUT);
            *client = Some(Client::connect([endpoint], Some(options)).await.ok()?);
        }
        let answer = client.as_mut()?.put(WriteHistory::key(number), "x", None).await.ok()?;
        answer.header().map(etcd_client::ResponseHeader::revision)
    };
    tokio::time::timeout(CONNECT_TIMEOUT + WRITE_TIMEOUT, put).await.ok().flatten()
}
