//! Runs external commands with a timeout.

use std::io;
use std::process::Output;
use std::time::Duration;
use tokio::process::Command;

/// Collects a command's output, or kills the command after `timeout`.
pub(crate) async fn output(command: &mut Command, timeout: Duration) -> io::Result<Output> {
    let finished = tokio::time::timeout(timeout, command.kill_on_drop(true).output()).await;
    finished.map_err(|_| io::Error::new(io::ErrorKind::TimedOut, format!("timed out after {timeout:?}")))?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_hung_command_times_out() {
        let error = output(Command::new("sleep").arg("600"), Duration::from_millis(10)).await.unwrap_err();
        assert_eq!(error.to_string(), "timed out after 10ms");
    }
}
