//! A client that writes to every powered-on instance in turn and records acknowledgements.
//!
//! Writes overlap, so a hanging member does not take the load off the others.

use crate::api::Api;
use crate::{Cloud, lock};
use anyhow::{Context as _, Result};
use etcd_client::Client;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

pub(crate) const PREFIX: &str = "writer/";
const WRITE_TIMEOUT: Duration = Duration::from_secs(2);

/// An acknowledged write. Its value equals its key.
#[derive(Clone, Debug)]
pub(crate) struct Ack {
    pub(crate) key: String,
    pub(crate) sent: Instant,
    pub(crate) received: Instant,
}

#[derive(Default)]
pub(crate) struct History {
    sent: usize,
    revision: i64,
    pub(crate) acks: Vec<Ack>,
    /// The first write whose revision was not above every revision acknowledged before it was sent. This indicates a
    /// rollback or a split brain.
    pub(crate) regression: Option<String>,
}

/// Writes until dropped.
pub(crate) struct Writer(Option<(oneshot::Sender<()>, JoinHandle<()>)>);

impl Writer {
    pub(crate) fn start(cloud: &Cloud, history: Arc<Mutex<History>>, interval: Duration) -> Result<Self> {
        let (api, namespace) = (cloud.api.clone(), cloud.client().handle()?);
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, stopped) = oneshot::channel();
        let thread = std::thread::spawn(move || match namespace.enter() {
            Ok(()) => {
                runtime.spawn(run(api, history, interval));
                let _ = runtime.block_on(stopped);
            }
            Err(error) => api.report(Err(error.into())),
        });
        Ok(Self(Some((stop, thread))))
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.0.take() {
            drop(stop);
            // The thread's panic, if any, has already been printed.
            let _ = thread.join();
        }
    }
}

pub(crate) async fn connect(address: Ipv4Addr) -> Result<Client> {
    Ok(Client::connect([format!("http://{address}:2379")], None).await?)
}

async fn run(api: Arc<Api>, history: Arc<Mutex<History>>, interval: Duration) {
    let mut ticks = tokio::time::interval(interval);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    loop {
        let powered: Vec<Ipv4Addr> =
            lock(&api.state).instances.iter().filter(|i| i.booted.is_some()).map(|i| i.address).collect();
        if powered.is_empty() {
            ticks.tick().await;
        }
        for address in powered {
            ticks.tick().await;
            // A write that fails or times out may or may not be applied, so it is not recorded.
            tokio::spawn(tokio::time::timeout(WRITE_TIMEOUT, write(address, history.clone())));
        }
    }
}

async fn write(address: Ipv4Addr, history: Arc<Mutex<History>>) -> Result<()> {
    let sent = Instant::now();
    let (key, floor) = {
        let mut history = lock(&history);
        history.sent += 1;
        (format!("{PREFIX}{:06}", history.sent), history.revision)
    };
    let response = connect(address).await?.put(key.as_str(), key.as_str(), None).await?;
    let revision = response.header().context("no response header")?.revision();
    let mut history = lock(&history);
    if revision <= floor {
        history.regression.get_or_insert_with(|| format!("{address} gave {key} revision {revision} after {floor}"));
    }
    history.revision = history.revision.max(revision);
    history.acks.push(Ack { key, sent, received: Instant::now() });
    Ok(())
}
