//! An open-loop client that writes at a fixed interval and records acknowledgements.
//!
//! It runs on its own thread, so the benchmark cannot delay it.

use crate::member;
use crate::patience::{PATIENCE, until};
use anyhow::{Context, Result, bail};
use e2d_etcd::client::Client;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

/// A write that was acknowledged.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ack {
    /// Which: they are counted from 0.
    pub(crate) number: u64,
    /// Its revision.
    pub(crate) revision: i64,
    /// When it was begun.
    pub(crate) begun: Instant,
    /// When the acknowledgement came.
    pub(crate) at: Instant,
}

impl Ack {
    /// How long it took, in milliseconds.
    pub(crate) fn took_ms(&self) -> f64 {
        (self.at - self.begun).as_secs_f64() * 1000.0
    }
}

/// Small writes whose keys are their numbers behind a prefix.
pub(crate) fn numbered(prefix: String) -> impl Fn(u64) -> (String, String) {
    move |number| (format!("{prefix}{number:06}"), "0123456789abcdef".to_owned())
}

/// The client.
pub(crate) struct Writer {
    thread: JoinHandle<Result<Vec<Ack>>>,
    stop: watch::Sender<()>,
}

impl Writer {
    /// Begins to write through a member, once it has taken a first write. `what` says which key and value each number has.
    pub(crate) async fn start(
        address: &str,
        every: Duration,
        what: impl Fn(u64) -> (String, String) + Send + 'static,
    ) -> Result<Self> {
        let (stop, stopped) = watch::channel(());
        let ready = member::client(address).await?;
        until("a write", async || member::put(&ready, "bench/ready".into(), vec![1]).await).await?;
        let address = address.to_owned();
        let thread = tokio::task::spawn_blocking(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async { write(member::client(&address).await?, every, what, stopped).await })
        });
        Ok(Self { thread, stop })
    }

    /// Ends, and tells what was acknowledged, in the order of revisions.
    pub(crate) async fn finish(self) -> Result<Vec<Ack>> {
        if self.stop.send(()).is_err() {
            // Then it has ended by itself, and says why.
            self.thread.await??;
            bail!("the writing ended by itself");
        }
        let mut acks = self.thread.await??;
        acks.sort_by_key(|ack| ack.revision);
        Ok(acks)
    }
}

/// Begins writes until told to stop, or until nobody is there to tell; returns those that were acknowledged.
async fn write(
    client: Client,
    every: Duration,
    what: impl Fn(u64) -> (String, String),
    mut stopped: watch::Receiver<()>,
) -> Result<Vec<Ack>> {
    let mut writes = JoinSet::new();
    let mut acks = Vec::new();
    let mut ticks = tokio::time::interval(every);
    for number in 0.. {
        tokio::select! {
            _ = ticks.tick() => {}
            stopped = stopped.changed() => match stopped {
                Ok(()) => break,
                Err(_) => return Ok(acks),
            },
        }
        let (client, (key, value)) = (client.clone(), what(number));
        writes.spawn(async move {
            let begun = Instant::now();
            // One that was not acknowledged is none, for whatever reason.
            let revision = member::put(&client, key, value.into()).await.ok()?;
            Some(Ack { number, revision, begun, at: Instant::now() })
        });
        while let Some(write) = writes.try_join_next() {
            acks.extend(write?);
        }
    }
    while let Some(write) = tokio::time::timeout(PATIENCE, writes.join_next()).await.context("writes under way")? {
        acks.extend(write?);
    }
    Ok(acks)
}
