//! Polls at a short fixed interval, for timings accurate to a few milliseconds.
//!
//! The waits of the test kit back off to 200 ms and ignore Ctrl-C, so they cannot time an event.

use crate::interrupt;
use crate::run::SETTLE_TIME;
use anyhow::{Context, Result, bail, ensure};
use std::process::Command;
use std::time::{Duration, Instant};

/// Timeout for any cluster operation. Exceeding it fails the run and invalidates its timings.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_mins(5);
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Polls `probe` until it succeeds, and returns its value and the time of success.
///
/// Fails on an interrupt, or after [`WAIT_TIMEOUT`] with an error that names `what` and the last failure.
pub(crate) async fn until<T>(what: &str, mut probe: impl AsyncFnMut() -> Result<T>) -> Result<(T, Instant)> {
    let deadline = Instant::now() + WAIT_TIMEOUT;
    loop {
        interrupt::check()?;
        match with_timeout(what, Box::pin(probe())).await {
            Ok(value) => return Ok((value, Instant::now())),
            Err(error) if Instant::now() >= deadline => {
                return Err(error).with_context(|| format!("waited {WAIT_TIMEOUT:?} for {what}; last seen"));
            }
            Err(_) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    }
}

/// Flushes one run's writes to disk and waits, so that they do not slow down the next run.
pub(crate) async fn settle() -> Result<()> {
    rustix::fs::sync();
    sleep(SETTLE_TIME / 3).await
}

/// Awaits `work`. Fails on an interrupt, or if it takes longer than [`WAIT_TIMEOUT`].
pub(crate) async fn with_timeout<T>(what: &str, work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        done = work => done,
        over = sleep(WAIT_TIMEOUT) => over.and_then(|()| bail!("waited {WAIT_TIMEOUT:?} for {what}")),
    }
}

/// Runs a command to completion, within [`WAIT_TIMEOUT`]. If the command fails, the error includes its stderr.
pub(crate) async fn run_command(command: Command) -> Result<()> {
    let line = format!("{command:?}");
    let output = async { Ok(tokio::process::Command::from(command).kill_on_drop(true).output().await?) };
    let output = with_timeout(&line, output).await?;
    ensure!(output.status.success(), "{line}: {}: {}", output.status, String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}

/// Sleeps, as part of a measurement or to isolate one run from the next. Fails on an interrupt.
pub(crate) async fn sleep(time: Duration) -> Result<()> {
    let deadline = Instant::now() + time;
    while Instant::now() < deadline {
        interrupt::check()?;
        tokio::time::sleep(Duration::from_millis(50).min(deadline - Instant::now())).await;
    }
    Ok(())
}
