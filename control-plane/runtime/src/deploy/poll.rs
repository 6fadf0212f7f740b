//! Paces a polling loop against AWS: progress, backoff and a deadline.

use crate::code::Code;
use crate::error::Coded;
use crate::support::progress::{self, Progress};
use e2d_terminal::exit::Exit;
use std::time::Duration;

const FIRST_INTERVAL: Duration = Duration::from_millis(50);
/// Stays well below the rate limits of the describe calls, which the whole account shares.
const MAX_INTERVAL: Duration = Duration::from_secs(3);

pub(crate) struct Poll {
    code: Code,
    timeout: Duration,
    min_interval: Duration,
    progress: Progress,
}

impl Poll {
    pub(crate) fn new(code: Code, timeout: Duration) -> Self {
        Self { code, timeout, min_interval: FIRST_INTERVAL, progress: Progress::start() }
    }

    /// Sets the shortest interval, for waits that are never short.
    pub(crate) fn at_least(self, min_interval: Duration) -> Self {
        Self { min_interval, ..self }
    }

    /// Reports `status` and sleeps until the next attempt. Fails once the deadline has passed.
    pub(crate) async fn wait(&mut self, status: &str) -> Result<(), Coded> {
        self.wait_for_each(status, &[]).await
    }

    /// Like [`Self::wait`], with the state of each machine or resource that is not done yet.
    pub(crate) async fn wait_for_each(&mut self, status: &str, items: &[String]) -> Result<(), Coded> {
        let elapsed = self.progress.elapsed();
        if elapsed >= self.timeout {
            let status = progress::join(status, items);
            let error = self.code.error(format!("timed out after {}s {status}", elapsed.as_secs()));
            return Err(error
                .hint("AWS continues the operation; run the command again to resume")
                .exit(Exit::TryAgain));
        }
        self.progress.report_each(self.code, status, items);
        tokio::time::sleep((elapsed / 4).min(MAX_INTERVAL).max(self.min_interval)).await;
        Ok(())
    }
}
