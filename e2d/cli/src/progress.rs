//! Progress lines for long operator requests. They go to stderr, whether or not it is a terminal.

use super::output::note;
use std::pin::pin;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Interval at which an unchanged step is printed again.
const REPEAT_INTERVAL: Duration = Duration::from_secs(5);
/// How long a request that is usually instant may take without a progress line.
const QUIET_PERIOD: Duration = Duration::from_secs(2);
/// Interval at which a request that is being followed is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Awaits `work`, and calls `tick` after each `interval` that it takes.
pub(super) async fn with_ticks<T>(interval: Duration, work: impl Future<Output = T>, mut tick: impl FnMut()) -> T {
    let mut work = pin!(work);
    loop {
        match timeout(interval, &mut work).await {
            Ok(output) => return output,
            Err(_) => tick(),
        }
    }
}

/// Prints each new step at once, and repeats a slow one with the elapsed time.
pub(super) struct Progress {
    started: Instant,
    /// The key of the last printed step, and when it was printed.
    last: Option<(String, Instant)>,
}

impl Progress {
    pub(super) fn start() -> Self {
        Self { started: Instant::now(), last: None }
    }

    /// Reports the current step. `key` identifies it, so that a countdown in `message` is not a new step.
    pub(super) fn report(&mut self, key: &str, message: &str) {
        if let Some(line) = self.line(key, message) {
            note(&line);
        }
    }

    /// Reports the current step and sleeps until the next poll. Returns `false` instead if `limit` has elapsed.
    pub(super) async fn wait_to_poll(&mut self, key: &str, message: &str, limit: Duration) -> bool {
        if self.started.elapsed() >= limit {
            return false;
        }
        self.report(key, message);
        sleep(POLL_INTERVAL).await;
        true
    }

    /// Reports one step until `work` completes.
    pub(super) async fn during<T>(mut self, message: &str, work: impl Future<Output = T>) -> T {
        self.report(message, message);
        with_ticks(REPEAT_INTERVAL, Box::pin(work), || self.report(message, message)).await
    }

    /// Like [`Self::during`], but prints nothing if `work` completes quickly.
    pub(super) async fn if_slow<T>(self, message: &str, work: impl Future<Output = T>) -> T {
        let mut work = Box::pin(work);
        match timeout(QUIET_PERIOD, &mut work).await {
            Ok(output) => output,
            Err(_) => self.during(message, work).await,
        }
    }

    fn line(&mut self, key: &str, message: &str) -> Option<String> {
        if self.last.as_ref().is_some_and(|(last, at)| last == key && at.elapsed() < REPEAT_INTERVAL) {
            return None;
        }
        self.last = Some((key.to_owned(), Instant::now()));
        Some(match self.started.elapsed().as_secs() {
            0 => message.to_owned(),
            seconds => format!("{message} ({seconds} s elapsed)"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn new_steps_print_at_once_and_slow_steps_repeat() {
        let mut progress = Progress::start();
        assert_eq!(progress.line("wait", "9 s left").as_deref(), Some("9 s left"));
        assert_eq!(progress.line("wait", "8 s left"), None);
        tokio::time::advance(REPEAT_INTERVAL).await;
        assert_eq!(progress.line("wait", "4 s left").as_deref(), Some("4 s left (5 s elapsed)"));
        assert_eq!(progress.line("start", "starting").as_deref(), Some("starting (5 s elapsed)"));
    }
}
