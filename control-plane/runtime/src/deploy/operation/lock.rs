//! A lease on the state object. Each side times it on its own monotonic clock, so clock skew does not matter.

use super::holder::Holder;
use super::record::Record;
use super::store::{State, Store};
use crate::code::Code;
use crate::support::progress::Progress;
use anyhow::{Error, Result, bail};
use e2d_terminal::exit::Exit;
use e2d_terminal::output;
use std::cell::{Cell, RefCell};
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, sleep_until, timeout};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const RENEW_INTERVAL: Duration = Duration::from_secs(4);
const WRITE_TIMEOUT: Duration = Duration::from_secs(8);
/// Time without a renewal after which the holder stops.
const RENEW_DEADLINE: Duration = Duration::from_secs(25);
/// Time without a renewal after which another run takes over.
const LEASE: Duration = Duration::from_secs(30);

/// The held lock, and the only way to change the record.
pub struct Lock {
    store: Store,
    holder: Holder,
    state: RefCell<State>,
    /// When the last successful write was sent.
    renewed: Cell<Instant>,
    writing: Mutex<()>,
}

/// Why S3 refused a conditional write of the state object.
#[derive(Debug, PartialEq, Eq)]
enum Conflict {
    /// An earlier write of this run succeeded, but its response was lost.
    OwnWrite,
    /// The object is unchanged, or missing: for 15 minutes after versioning is enabled, a bucket can answer with 404.
    Spurious,
    OtherRun,
}

impl Conflict {
    fn between(expected: &State, stored: &State, own: &Holder) -> Self {
        if stored.etag.is_none() || stored.etag == expected.etag {
            Self::Spurious
        } else if stored.holder.as_ref() == Some(own) {
            Self::OwnWrite
        } else {
            Self::OtherRun
        }
    }
}

impl Store {
    /// Runs `work` under the lock, and cancels it on SIGINT, SIGTERM or loss of the lock.
    ///
    /// Renewals run in the same task, so `work` must not block the thread.
    pub async fn locked<T>(&self, command: &str, work: impl AsyncFnOnce(&Lock) -> Result<T>) -> Result<T> {
        let lock = Box::pin(Lock::acquire(self, Holder::current(command))).await?;
        let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
        let interrupted = || {
            let error = Code::OperationInterrupted.error(format!("`{command}` was interrupted"));
            Err(error.hint(format!("run `control-plane {command}` again to finish")).into())
        };
        let outcome = tokio::select! {
            // After a stall, the deadline must be checked before the work continues.
            biased;
            error = lock.expired() => Err(error),
            error = Box::pin(lock.keep_renewing()) => Err(error),
            _ = interrupt.recv() => interrupted(),
            _ = terminate.recv() => interrupted(),
            outcome = Box::pin(work(&lock)) => outcome,
        };
        // A lock that cannot be released expires.
        let _ = timeout(WRITE_TIMEOUT, Box::pin(lock.write(None, |_| ()))).await;
        outcome
    }
}

impl Lock {
    async fn acquire(store: &Store, holder: Holder) -> Result<Self> {
        let mut previous = wait_until_free(store).await?;
        let started = Instant::now();

        let (state, sent) = loop {
            let sent = Instant::now();
            if let Some(state) = store.swap(&previous, Some(holder.clone()), previous.record.clone()).await? {
                break (state, sent);
            }

            let stored = store.read().await?;
            match Conflict::between(&previous, &stored, &holder) {
                Conflict::OwnWrite => break (stored, sent),
                Conflict::OtherRun if stored.holder.is_some() => return Err(in_progress(&stored)),
                Conflict::OtherRun => previous = stored,
                Conflict::Spurious => {}
            }

            if started.elapsed() >= RENEW_DEADLINE {
                return Err(lost(&format!("S3 refused to write it for {}s", RENEW_DEADLINE.as_secs())));
            }
            sleep(POLL_INTERVAL).await;
        };

        let (state, renewed) = (RefCell::new(state), Cell::new(sent));
        Ok(Self { store: store.clone(), holder, state, renewed, writing: Mutex::new(()) })
    }

    pub fn record(&self) -> Record {
        self.state.borrow().record.clone()
    }

    /// Changes the record durably.
    pub(crate) async fn update(&self, change: impl FnOnce(&mut Record)) -> Result<()> {
        Box::pin(self.write(Some(&self.holder), change)).await
    }

    /// Confirms that the lock is still held. Call it before a destructive step: the monotonic clock does not advance
    /// while a laptop is suspended.
    pub(crate) async fn renew(&self) -> Result<()> {
        self.update(|_| ()).await
    }

    async fn write(&self, holder: Option<&Holder>, change: impl FnOnce(&mut Record)) -> Result<()> {
        let _writing = self.writing.lock().await;
        let mut previous = self.state.borrow().clone();
        let mut record = previous.record.clone();
        change(&mut record);
        loop {
            let sent = Instant::now();
            if let Some(state) = self.store.swap(&previous, holder.cloned(), record.clone()).await? {
                self.state.replace(state);
                self.renewed.set(sent);
                return Ok(());
            }

            let stored = self.store.read().await?;
            match Conflict::between(&previous, &stored, &self.holder) {
                Conflict::OwnWrite => previous = stored,
                // The renewal deadline ends these retries.
                Conflict::Spurious => sleep(POLL_INTERVAL).await,
                Conflict::OtherRun => return Err(lost(&format!("{} took it over", holder_name(&stored)))),
            }
        }
    }

    /// Renews the lock periodically. Returns only once another run has taken over.
    async fn keep_renewing(&self) -> Error {
        loop {
            sleep(RENEW_INTERVAL).await;
            match timeout(WRITE_TIMEOUT, self.renew()).await.unwrap_or_else(|_| bail!("S3 request timed out")) {
                Ok(()) => {}
                Err(error) if Code::of(&error) == Code::OperationLockLost => return error,
                Err(error) => output::note(&format!("{}: cannot renew the lock: {error:#}", Code::RequestRetrying)),
            }
        }
    }

    /// Returns once the renewal deadline has passed, which is shortly before another run may take over.
    async fn expired(&self) -> Error {
        while self.renewed.get().elapsed() < RENEW_DEADLINE {
            sleep_until(self.renewed.get() + RENEW_DEADLINE).await;
        }
        lost(&format!("it was not renewed for {}s", RENEW_DEADLINE.as_secs()))
    }
}

/// Returns the state once it has no live holder. Fails as soon as a holder renews.
async fn wait_until_free(store: &Store) -> Result<State> {
    let mut state = store.read().await?;
    let (first, mut progress) = (state.etag.clone(), Progress::start());
    while let Some(holder) = &state.holder {
        if state.etag != first {
            return Err(in_progress(&state));
        }
        if holder.has_exited() || progress.elapsed() >= LEASE {
            output::note(&format!("taking over the abandoned lock of {holder}"));
            break;
        }
        let message = format!("checking for up to {}s whether {holder} is still running", LEASE.as_secs());
        progress.report(Code::OperationInProgress, &message);
        sleep(POLL_INTERVAL).await;
        state = store.read().await?;
    }
    Ok(state)
}

fn holder_name(state: &State) -> String {
    state.holder.as_ref().map_or_else(|| "another run".into(), ToString::to_string)
}

fn in_progress(state: &State) -> Error {
    let error = Code::OperationInProgress.error(format!("the cluster is locked by {}", holder_name(state)));
    error.hint("wait for that run or stop it, then retry").exit(Exit::TryAgain).into()
}

fn lost(cause: &str) -> Error {
    let error = Code::OperationLockLost.error(format!("stopped after losing the cluster lock: {cause}"));
    error.hint("check `control-plane status`, then run the command again").exit(Exit::TryAgain).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(etag: Option<&str>, holder: Option<&Holder>) -> State {
        let mut state = State::default();
        (state.etag, state.holder) = (etag.map(Into::into), holder.cloned());
        state
    }

    #[test]
    fn only_another_runs_write_is_a_takeover() {
        let (own, other) = (Holder::current("up"), Holder::current("roll"));
        let expected = state(Some("1"), Some(&own));

        for (stored, conflict) in [
            (state(None, None), Conflict::Spurious),
            (expected.clone(), Conflict::Spurious),
            (state(Some("2"), Some(&own)), Conflict::OwnWrite),
            (state(Some("2"), Some(&other)), Conflict::OtherRun),
            (state(Some("2"), None), Conflict::OtherRun),
        ] {
            assert_eq!(Conflict::between(&expected, &stored, &own), conflict, "{stored:?}");
        }
    }
}
