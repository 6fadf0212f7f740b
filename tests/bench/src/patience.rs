//! Polls at a short fixed interval, for timings accurate to a few milliseconds.

use crate::run::SETTLED;
use crate::stop;
use anyhow::{Context, Result, bail, ensure};
use std::process::Command;
use std::time::{Duration, Instant};

/// How long a cluster may take for anything. Past it the run has failed, and has no speed.
pub(crate) const PATIENCE: Duration = Duration::from_mins(5);
/// The pause between two looks at something that is measured.
pub(crate) const PAUSE: Duration = Duration::from_millis(5);

/// Asks `probe` until it answers, and returns the answer and when it came.
///
/// # Errors
///
/// Past [`PATIENCE`]: names `what` and the last error. Or: interrupted.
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

/// Waits until what one run has written is on the disk, so that the next one does not pay for it.
pub(crate) async fn settle() -> Result<()> {
    rustix::fs::sync();
    rest(SETTLED / 3).await
}

/// Waits for something that takes its time.
///
/// # Errors
///
/// Its own. Or: not done within [`PATIENCE`], or interrupted.
pub(crate) async fn patiently<T>(what: &str, work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        done = work => done,
        over = rest(PATIENCE) => over.and_then(|()| bail!("waited {PATIENCE:?} for {what}")),
    }
}

/// Runs a program to its end, as somebody who types it.
///
/// # Errors
///
/// It failed: what it said. Or as [`patiently`].
pub(crate) async fn typed(command: Command) -> Result<()> {
    let line = format!("{command:?}");
    let output = async { Ok(tokio::process::Command::from(command).kill_on_drop(true).output().await?) };
    let output = patiently(&line, output).await?;
    ensure!(output.status.success(), "{line}: {}: {}", output.status, String::from_utf8_lossy(&output.stderr).trim());
    Ok(())
}

/// Lets a cluster rest. A rest is part of what is measured, or keeps one run out of the next.
///
/// # Errors
///
/// Interrupted.
pub(crate) async fn rest(time: Duration) -> Result<()> {
    let end = Instant::now() + time;
    while Instant::now() < end {
        stop::check()?;
        tokio::time::sleep(Duration::from_millis(50).min(end - Instant::now())).await;
    }
    Ok(())
}
