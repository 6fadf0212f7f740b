//! An open-loop client that writes at a fixed interval and records acknowledgements.
//!
//! It runs on its own thread, so the benchmark cannot delay it.

use crate::member;
use crate::wait::{WAIT_TIMEOUT, until};
use anyhow::{Context, Result, bail};
use e2d_etcd::client::Client;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

/// An acknowledged write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ack {
    /// Sequence number, from 0.
    pub(crate) number: u64,
    pub(crate) revision: i64,
    pub(crate) sent_at: Instant,
    /// When the acknowledgement arrived.
    pub(crate) at: Instant,
}

impl Ack {
    pub(crate) fn latency_ms(&self) -> f64 {
        (self.at - self.sent_at).as_secs_f64() * 1000.0
    }
}

/// Returns a generator of small key-value pairs, whose keys are `prefix` followed by the sequence number.
pub(crate) fn numbered(prefix: String) -> impl Fn(u64) -> (String, String) {
    move |number| (format!("{prefix}{number:06}"), "0123456789abcdef".to_owned())
}

pub(crate) struct Writer {
    thread: JoinHandle<Result<Vec<Ack>>>,
    stop: watch::Sender<()>,
}

impl Writer {
    /// Waits until the member accepts a write, and then starts writing to it. `generate` maps a sequence number to a
    /// key and value.
    pub(crate) async fn start(
        address: &str,
        interval: Duration,
        generate: impl Fn(u64) -> (String, String) + Send + 'static,
    ) -> Result<Self> {
        let (stop, stopped) = watch::channel(());
        let ready = member::client(address).await?;
        until("a write", async || member::put(&ready, "bench/ready".into(), vec![1]).await).await?;
        let address = address.to_owned();
        let thread = tokio::task::spawn_blocking(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async { write(member::client(&address).await?, interval, generate, stopped).await })
        });
        Ok(Self { thread, stop })
    }

    /// Stops writing and returns the acknowledgements, sorted by revision.
    pub(crate) async fn finish(self) -> Result<Vec<Ack>> {
        if self.stop.send(()).is_err() {
            // The thread has already exited, so propagate its error.
            self.thread.await??;
            bail!("the writing ended by itself");
        }
        let mut acks = self.thread.await??;
        acks.sort_by_key(|ack| ack.revision);
        Ok(acks)
    }
}

/// Issues writes until `stopped` is signalled or its sender is dropped. Returns the acknowledged writes.
async fn write(
    client: Client,
    interval: Duration,
    generate: impl Fn(u64) -> (String, String),
    mut stopped: watch::Receiver<()>,
) -> Result<Vec<Ack>> {
    let mut writes = JoinSet::new();
    let mut acks = Vec::new();
    let mut ticks = tokio::time::interval(interval);
    for number in 0.. {
        tokio::select! {
            _ = ticks.tick() => {}
            stopped = stopped.changed() => match stopped {
                Ok(()) => break,
                Err(_) => return Ok(acks),
            },
        }
        let (client, (key, value)) = (client.clone(), generate(number));
        writes.spawn(async move {
            let sent_at = Instant::now();
            // Unacknowledged writes are ignored, whatever the cause.
            let revision = member::put(&client, key, value.into()).await.ok()?;
            Some(Ack { number, revision, sent_at, at: Instant::now() })
        });
        while let Some(write) = writes.try_join_next() {
            acks.extend(write?);
        }
    }
    while let Some(write) = tokio::time::timeout(WAIT_TIMEOUT, writes.join_next()).await.context("writes under way")? {
        acks.extend(write?);
    }
    Ok(acks)
}
