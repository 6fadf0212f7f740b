//! Slows background work while it delays etcd's clients. See `docs/design/adr/0037-yielding-to-etcd.md`.
//!
//! A job runs in the scope of a [`Pace`], and its owner reports etcd's latency there. Code that moves a database calls
//! [`spend`] for each chunk, and writes files through a [`Writeback`]. Outside a scope neither waits, so a restore or a
//! final snapshot is never slowed.

mod rate;
mod writeback;

pub use rate::Probe;
pub use writeback::Writeback;

use rate::RateLimit;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// How much unused time a job may make up for. Timers are no finer than a millisecond, so shorter delays add up first.
const BURST: Duration = Duration::from_millis(4);
const MIN_DELAY: Duration = Duration::from_millis(2);

tokio::task_local! {
    static CURRENT: Pace;
}

/// The speed limit of one job.
#[derive(Clone, Debug)]
pub struct Pace(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    limit: RateLimit,
    is_lifted: bool,
    /// When the bytes so far are paid for.
    paid_until: Instant,
    probed_at: Instant,
    bytes_since_probe: u64,
}

impl Default for Pace {
    fn default() -> Self {
        let now = Instant::now();
        let limit = RateLimit::default();
        Self(Arc::new(Mutex::new(State {
            limit,
            is_lifted: false,
            paid_until: now,
            probed_at: now,
            bytes_since_probe: 0,
        })))
    }
}

impl Pace {
    /// Returns the pace of the job that this code runs in.
    #[must_use]
    pub fn current() -> Option<Self> {
        CURRENT.try_with(Clone::clone).ok()
    }

    /// Runs a job at this pace. The tasks and threads that it starts need [`inherit_async`] or [`inherit`].
    pub async fn scope<T>(&self, job: impl Future<Output = T>) -> T {
        CURRENT.scope(self.clone(), job).await
    }

    pub fn observe(&self, probe: Probe) {
        let now = Instant::now();
        let mut state = self.state();

        let interval = now - std::mem::replace(&mut state.probed_at, now);
        let bytes = std::mem::take(&mut state.bytes_since_probe);
        state.limit.observe(interval, bytes, probe);
    }

    /// Lets the job run at full speed from now on. Its writes to disk stay small.
    pub fn lift(&self) {
        self.state().is_lifted = true;
    }

    fn is_etcd_idle(&self) -> bool {
        self.state().limit.is_etcd_idle()
    }

    /// Counts a chunk, and returns how long the job must then wait.
    fn charge(&self, bytes: usize, now: Instant) -> Option<Duration> {
        let mut state = self.state();
        state.bytes_since_probe += bytes as u64;
        let limit = state.limit.bytes_per_second().filter(|_| !state.is_lifted)?;

        let earliest = now.checked_sub(BURST).unwrap_or(now);
        state.paid_until = state.paid_until.max(earliest) + Duration::from_secs_f64(bytes as f64 / limit);
        state.paid_until.checked_duration_since(now).filter(|delay| *delay >= MIN_DELAY)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn charge_current(bytes: usize) -> Option<Duration> {
    CURRENT.try_with(|pace| pace.charge(bytes, Instant::now())).ok().flatten()
}

/// Counts a chunk of the database, and waits until the current job may move the next.
pub async fn spend(bytes: usize) {
    if let Some(delay) = charge_current(bytes) {
        tokio::time::sleep(delay).await;
    }
}

/// Like [`spend`], on a blocking thread.
pub fn spend_blocking(bytes: usize) {
    if let Some(delay) = charge_current(bytes) {
        std::thread::sleep(delay);
    }
}

/// Makes work for another thread part of the current job.
pub fn inherit<T>(work: impl FnOnce() -> T) -> impl FnOnce() -> T {
    let pace = Pace::current();
    move || match pace {
        Some(pace) => CURRENT.sync_scope(pace, work),
        None => work(),
    }
}

/// Makes work for another task part of the current job.
pub fn inherit_async<T>(work: impl Future<Output = T>) -> impl Future<Output = T> {
    let pace = Pace::current();
    async move {
        match pace {
            Some(pace) => pace.scope(work).await,
            None => work.await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    fn beside_a_writer() -> Pace {
        let pace = Pace::default();
        pace.observe(Probe::Answered { latency: Duration::from_millis(1), has_writes: true });
        pace
    }

    #[test]
    fn delays_add_up_to_the_limit() {
        let pace = beside_a_writer();
        let now = Instant::now() + Duration::from_secs(1);

        let delays: Vec<_> = (0..32).filter_map(|_| pace.charge(MIB, now)).collect();

        assert_eq!(delays[31] + BURST, Duration::from_secs(1));
    }

    #[test]
    fn a_lifted_job_does_not_wait() {
        let pace = beside_a_writer();

        pace.lift();

        assert_eq!(pace.charge(100 * MIB, Instant::now()), None);
    }

    #[tokio::test]
    async fn only_work_that_inherits_a_scope_waits() {
        let is_delayed = || charge_current(100 * MIB).is_some();
        let job = async {
            let thread = tokio::task::spawn_blocking(inherit(is_delayed));
            let task = tokio::spawn(inherit_async(async move { is_delayed() }));
            let unrelated = tokio::task::spawn_blocking(is_delayed);
            [thread.await.unwrap(), task.await.unwrap(), unrelated.await.unwrap()]
        };

        assert_eq!(beside_a_writer().scope(job).await, [true, true, false]);
        assert!(!is_delayed(), "work outside a scope was delayed");
    }
}
