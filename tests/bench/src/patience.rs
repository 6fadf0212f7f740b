//! Polls at a short fixed interval, for timings accurate to a few milliseconds.

use crate::run::SETTLED;
use crate::stop;
use anyhow::{Context, Result, bail, ensure};
use std::process::Command;
use std::time::{Duration, Instant};

/// Timeout for any cluster operation. Exceeding it fails the run and invalidates its timings.
pub(crate) const PATIENCE: Duration = Duration::from_mins(5);
pub(crate) const PAUSE: Duration = Duration::from_millis(5);

/// Polls `probe` until it succeeds, and returns its value and the time of success.
///
/// Fails on an interrupt, or after [`PATIENCE`] with an error that names `what` and the last failure.
pub(crate) async fn until<T>(what: &str, mut probe: impl AsyncFnMut() -> Result<T>) -> Result<(T, Instant)> {
    let end = Instant::now() + PATIENCE;
    loop {
        stop::check()?;
        match patiently(what, Box::pin(probe())).await {
            Ok(value) => return Ok((value, Instant::now())),
            Err(error) if Instant::now() >= end => {
                return Err(error).with_context(|| format!("waited {PATIENCE:?} for {what}; last seen"));
            }
            Err(_) => tokio::time::sleep(PAUSE).await,
        }
    }
}

/// Flushes one run's writes to disk and waits, so that they do not slow down the next run.
pub(crate) async fn settle() -> Result<()> {
    rustix::fs::sync();
    rest(SETTLED / 3).await
}

/// Awaits `work`. Fails on an interrupt, or if it takes longer than [`PATIENCE`].
pub(crate) async fn patiently<T>(what: &str, work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        done = work => done,
        over = rest(PATIENCE) => over.and_then(|()| bail!("waited {PATIENCE:?} for {what}")),
    }
}

/// Runs a command to completion, within [`PATIENCE`]. If the command fails, the error includes its stderr.
pub(crate) async fn typed(command: Command) -> Result<()> {
    let line = format!("{command:?}");
    let output = async { Ok(tokio::process::Command::from(command).kill_on_drop(true).output().await?) };
    let output = patiently(&line, output).await?;
    ensure!(output.status.success(), "{line}: {}: {}", output.status, String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}

/// Sleeps, as part of a measurement or to isolate one run from the next. Fails on an interrupt.
pub(crate) async fn rest(time: Duration) -> Result<()> {
    let end = Instant::now() + time;
    while Instant::now() < end {
        stop::check()?;
        tokio::time::sleep(Duration::from_millis(50).min(end - Instant::now())).await;
    }
    Ok(())
}
