//! A background client that writes continuously, and the check that no acknowledged write is lost.
//!
//! The caller supplies the request: an etcd put, or a `ConfigMap`. A write that fails or times out may or may not have
//! been applied, so only acknowledged writes are recorded.

use crate::Namespace;
use anyhow::{Result, anyhow, bail};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::task::{JoinSet, LocalSet};

/// An acknowledged write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ack {
    /// Sequence number, from 1.
    pub number: u64,
    pub revision: i64,
    pub sent_at: Instant,
    /// When the acknowledgement arrived.
    pub at: Instant,
}

/// A write that has a number and no acknowledgement yet.
#[derive(Clone, Copy, Debug)]
pub struct PendingWrite {
    pub number: u64,
    sent_at: Instant,
    /// The highest revision that was acknowledged before this write was sent.
    floor: i64,
}

/// The acknowledged writes to one cluster. Clones share the record, which can outlive several [`Writer`]s.
#[derive(Clone, Debug, Default)]
pub struct WriteHistory(Arc<Mutex<Record>>);

#[derive(Debug, Default)]
struct Record {
    sent: u64,
    acks: Vec<Ack>,
    latest_revision: i64,
    regression: Option<String>,
}

impl WriteHistory {
    fn lock(&self) -> MutexGuard<'_, Record> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Allocates the number of the next write. Numbers are never reused, even if the write is not acknowledged.
    #[must_use]
    pub fn begin(&self) -> PendingWrite {
        let mut record = self.lock();
        record.sent += 1;
        PendingWrite { number: record.sent, sent_at: Instant::now(), floor: record.latest_revision }
    }

    pub fn acknowledge(&self, write: PendingWrite, revision: i64) {
        let PendingWrite { number, sent_at, floor } = write;
        let mut record = self.lock();
        if revision <= floor {
            record.regression.get_or_insert_with(|| format!("write {number} has revision {revision}, after {floor}"));
        }
        record.latest_revision = record.latest_revision.max(revision);
        record.acks.push(Ack { number, revision, sent_at, at: Instant::now() });
    }

    /// Returns the writes that must still exist, in the order of their acknowledgement.
    #[must_use]
    pub fn acks(&self) -> Vec<Ack> {
        self.lock().acks.clone()
    }

    /// Returns the first acknowledgement of a write that was sent at or after `since`. Fails if there is none yet.
    pub fn first_ack_since(&self, since: Instant) -> Result<Ack> {
        let record = self.lock();
        let found = record.acks.iter().find(|ack| ack.sent_at >= since).copied();
        found.ok_or_else(|| {
            anyhow!("{} writes were sent, the last acknowledged is {:?}", record.sent, record.acks.last())
        })
    }

    /// Returns the highest revision that was ever acknowledged.
    #[must_use]
    pub fn latest_revision(&self) -> i64 {
        self.lock().latest_revision
    }

    /// Fails if a write's revision was not above every revision acknowledged before it was sent. That indicates a
    /// rollback (S9) or a split brain (S1).
    pub fn check_revisions(&self) -> Result<()> {
        self.lock().regression.as_ref().map_or(Ok(()), |write| Err(anyhow!("the revision decreased: {write}")))
    }

    /// Allows the loss of the writes acknowledged so far whose revision is above `revision`.
    pub fn allow_loss_above(&self, revision: i64) {
        self.lock().acks.retain(|ack| ack.revision <= revision);
    }
}

/// Returns the key of write `number`.
#[must_use]
pub fn write_key(prefix: &str, number: u64) -> String {
    format!("{prefix}{number:06}")
}

/// Returns the writes in `acks` whose [`write_key`] is not among the `stored` keys. If a writer is running, take `acks`
/// before reading the keys.
pub fn lost_writes(acks: &[Ack], prefix: &str, stored: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Vec<Ack> {
    let stored: BTreeSet<Vec<u8>> = stored.into_iter().map(|key| key.as_ref().to_vec()).collect();
    acks.iter().filter(|ack| !stored.contains(write_key(prefix, ack.number).as_bytes())).copied().collect()
}

/// Fails if there are [`lost_writes`].
pub fn check_no_loss(acks: &[Ack], prefix: &str, stored: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Result<()> {
    let lost: Vec<u64> = lost_writes(acks, prefix, stored).iter().map(|ack| ack.number).collect();
    if !lost.is_empty() {
        bail!("{} of {} acknowledged writes are lost: {lost:?}", lost.len(), acks.len());
    }
    Ok(())
}

/// Returns the longest interval between two consecutive `times`, which may be in any order.
pub fn longest_gap(times: impl IntoIterator<Item = Instant>) -> Duration {
    let mut times: Vec<Instant> = times.into_iter().collect();
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
}

/// When a [`Writer`] sends its next write, and how long it waits for each.
#[derive(Clone, Copy, Debug)]
pub enum Pace {
    /// Closed loop: one write at a time, with a pause after each.
    Sequential { pause: Duration, timeout: Duration },
    /// Open loop: writes overlap, so a server that hangs does not reduce the load.
    Concurrent { interval: Duration, timeout: Duration },
}

/// A client that writes until it is dropped. It has its own thread and runtime, so the caller cannot delay it.
#[derive(Debug)]
pub struct Writer {
    history: WriteHistory,
    running: Option<(oneshot::Sender<()>, JoinHandle<Result<()>>)>,
}

impl Writer {
    /// Starts writing from `namespace`, or from the caller's namespace if it is `None`.
    ///
    /// `connect` runs once, on the writer's runtime, and this call blocks until it has returned. Its result is the
    /// function that sends the write with a given number and returns the revision.
    pub fn start<W: AsyncFn(u64) -> Result<i64> + 'static>(
        namespace: Option<&Namespace>,
        history: &WriteHistory,
        pace: Pace,
        connect: impl AsyncFnOnce() -> Result<W> + Send + 'static,
    ) -> Result<Self> {
        let namespace = namespace.map(Namespace::handle).transpose()?;
        let (stop, stopped) = oneshot::channel();
        let (report_connected, connected) = mpsc::channel();
        let shared = history.clone();
        let thread = std::thread::spawn(move || -> Result<()> {
            if let Some(namespace) = namespace {
                namespace.enter()?;
            }
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let write = runtime.block_on(connect())?;
            report_connected.send(())?;
            LocalSet::new().block_on(&runtime, write_until_stopped(write, shared, pace, stopped))
        });
        if connected.recv().is_err() {
            join(thread)?;
            bail!("the writer exited before it connected");
        }
        Ok(Self { history: history.clone(), running: Some((stop, thread)) })
    }

    #[must_use]
    pub fn history(&self) -> &WriteHistory {
        &self.history
    }

    /// Stops writing, blocks until the writes in flight have completed, and returns the history sorted by revision.
    pub fn finish(mut self) -> Result<Vec<Ack>> {
        if let Some((stop, thread)) = self.running.take() {
            // If the thread has already exited, joining it returns the reason.
            let _ = stop.send(());
            join(thread)?;
        }
        let mut acks = self.history.acks();
        acks.sort_by_key(|ack| ack.revision);
        Ok(acks)
    }
}

impl Drop for Writer {
    /// Completes a sequential write that is in flight, and abandons concurrent ones.
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.running.take() {
            drop(stop);
            // Only `finish` reports a failed writer. A panic has already been printed.
            let _ = thread.join();
        }
    }
}

fn join(thread: JoinHandle<Result<()>>) -> Result<()> {
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Writes until `stopped` is signalled or its sender is dropped. Only a signal waits for concurrent writes in flight.
async fn write_until_stopped(
    write: impl AsyncFn(u64) -> Result<i64> + 'static,
    history: WriteHistory,
    pace: Pace,
    mut stopped: oneshot::Receiver<()>,
) -> Result<()> {
    let (Pace::Sequential { pause: interval, timeout } | Pace::Concurrent { interval, timeout }) = pace;
    let write = Rc::new(write);
    let mut in_flight = JoinSet::new();
    let mut ticks = tokio::time::interval(interval);
    loop {
        tokio::select! {
            biased;
            signal = &mut stopped => match signal {
                Ok(()) => break,
                Err(_) => return Ok(()),
            },
            _ = ticks.tick() => {}
        }
        let (write, history) = (Rc::clone(&write), history.clone());
        let attempt = async move {
            let pending = history.begin();
            if let Ok(Ok(revision)) = tokio::time::timeout(timeout, (*write)(pending.number)).await {
                history.acknowledge(pending, revision);
            }
        };
        if matches!(pace, Pace::Sequential { .. }) {
            attempt.await;
            ticks.reset();
        } else {
            in_flight.spawn_local(attempt);
        }
        while let Some(result) = in_flight.try_join_next() {
            result?;
        }
    }
    while let Some(result) = in_flight.join_next().await {
        result?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history_of(revisions: &[i64]) -> WriteHistory {
        let history = WriteHistory::default();
        for revision in revisions {
            history.acknowledge(history.begin(), *revision);
        }
        history
    }

    #[test]
    fn repeated_revision_is_reported_as_a_regression() {
        history_of(&[2, 3, 5]).check_revisions().unwrap();
        let error = history_of(&[2, 3, 5, 5]).check_revisions().unwrap_err();
        assert_eq!(error.to_string(), "the revision decreased: write 4 has revision 5, after 5");
    }

    #[test]
    fn only_writes_above_the_given_revision_may_be_lost() {
        let history = history_of(&[2, 3, 5]);
        history.allow_loss_above(3);
        check_no_loss(&history.acks(), "w/", ["w/000001", "w/000002"]).unwrap();
        let error = check_no_loss(&history.acks(), "w/", ["w/000001", "w/000003"]).unwrap_err();
        assert_eq!(error.to_string(), "1 of 2 acknowledged writes are lost: [2]");
    }
}
