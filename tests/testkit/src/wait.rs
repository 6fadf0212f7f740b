//! Polls a condition until a deadline.
//!
//! A timeout reports the condition, the time waited and the last observed state.

use anyhow::{Result, anyhow};
use std::fmt::Display;
use std::time::{Duration, Instant};

/// The delay before the second poll. It doubles up to [`MAX_POLL_INTERVAL`].
const INITIAL_POLL_INTERVAL: Duration = Duration::from_millis(5);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Polls `probe` until it returns `Ok`, and returns that value.
///
/// An `Err` is the current status. On timeout, the error includes `what`, the timeout and the last status. The probe
/// runs at least once, and once more at the deadline. It is never interrupted, so a probe that may hang needs its own
/// timeout or [`wait_for_async`].
pub fn wait_for<T, S: Display>(deadline: Duration, what: &str, mut probe: impl FnMut() -> Result<T, S>) -> Result<T> {
    let end = Instant::now() + deadline;
    let mut pause = INITIAL_POLL_INTERVAL;
    loop {
        let last = Instant::now() >= end;
        match probe() {
            Ok(value) => return Ok(value),
            Err(status) if last => return Err(timed_out(deadline, what, &status)),
            Err(_) => {}
        }
        std::thread::sleep(pause.min(end.saturating_duration_since(Instant::now())));
        pause = (pause * 2).min(MAX_POLL_INTERVAL);
    }
}

/// Polls until `condition` holds. Prefer [`wait_for`] if there is a state to report on timeout.
pub fn wait_until(deadline: Duration, what: &str, mut condition: impl FnMut() -> Result<bool>) -> Result<()> {
    wait_for(deadline, what, || if condition()? { Ok(()) } else { Err(anyhow!("the condition is false")) })
}

/// Polls until the text that `read` returns, such as a log or a command's output, contains `expected`.
pub fn wait_for_text(deadline: Duration, expected: &str, mut read: impl FnMut() -> Result<String>) -> Result<()> {
    wait_for(deadline, &format!("the text {expected:?}"), || {
        let text = read()?;
        if text.contains(expected) { Ok(()) } else { Err(anyhow!(text)) }
    })
}

/// Like [`wait_for`], for an async probe. A probe that hangs is cancelled at the deadline.
pub async fn wait_for_async<T, S: Display>(
    deadline: Duration,
    what: &str,
    mut probe: impl AsyncFnMut() -> Result<T, S>,
) -> Result<T> {
    let end = tokio::time::Instant::now() + deadline;
    let mut pause = INITIAL_POLL_INTERVAL;
    let mut status = String::from("the first poll did not return");
    loop {
        let last = tokio::time::Instant::now() >= end;
        match tokio::time::timeout_at(end.max(tokio::time::Instant::now() + INITIAL_POLL_INTERVAL), probe()).await {
            Ok(Ok(value)) => return Ok(value),
            Ok(Err(now)) => status = format!("{now:#}"),
            Err(_) => {
                return Err(timed_out(deadline, what, &format!("{status} (the next poll did not return)")));
            }
        }
        if last {
            return Err(timed_out(deadline, what, &status));
        }
        tokio::time::sleep_until((tokio::time::Instant::now() + pause).min(end)).await;
        pause = (pause * 2).min(MAX_POLL_INTERVAL);
    }
}

fn timed_out(deadline: Duration, what: &str, status: &impl Display) -> anyhow::Error {
    anyhow!("waited {deadline:?} for {what}; last seen: {status:#}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::convert::Infallible;

    #[test]
    fn first_ok_result_is_returned() {
        let mut polls = 0;
        let answer = wait_for(Duration::from_mins(1), "three polls", || {
            polls += 1;
            if polls == 3 { Ok(polls) } else { Err("not there") }
        });
        assert_eq!(answer.unwrap(), 3);
    }

    #[test]
    fn timeout_error_has_the_condition_and_last_status() {
        let mut polls = 0;
        let error = wait_for::<(), _>(Duration::from_millis(20), "a leader", || {
            polls += 1;
            Err(anyhow!("no quorum").context(format!("poll {polls}")))
        })
        .unwrap_err();
        assert_eq!(error.to_string(), format!("waited 20ms for a leader; last seen: poll {polls}: no quorum"));
        assert!(polls >= 2, "polled only {polls} times");
    }

    #[test]
    fn probe_runs_once_with_a_zero_timeout() {
        assert_eq!(wait_for(Duration::ZERO, "nothing", || Ok::<_, Infallible>(7)).unwrap(), 7);
    }

    #[tokio::test]
    async fn hanging_async_probe_is_cancelled() {
        let mut polls = 0;
        let error = wait_for_async::<(), _>(Duration::from_millis(20), "an answer", async || {
            polls += 1;
            if polls > 1 {
                std::future::pending::<()>().await;
            }
            Err("connection refused")
        })
        .await
        .unwrap_err();
        let expected = "waited 20ms for an answer; last seen: connection refused (the next poll did not return)";
        assert_eq!(error.to_string(), expected);
    }

    #[tokio::test]
    async fn async_ok_result_is_returned() {
        let mut polls = 0;
        let answer = wait_for_async(Duration::from_mins(1), "two polls", async || {
            polls += 1;
            if polls == 2 { Ok(polls) } else { Err("not there") }
        });
        assert_eq!(answer.await.unwrap(), 2);
    }
}
