//! Runs commands to completion.

use anyhow::{Context, Result, ensure};
use std::process::{Command, Output};

/// Runs a command and returns its stdout. If the command fails, the error includes its status and output.
pub fn run_command(command: &mut Command) -> Result<String> {
    capture(command).map(|[stdout, _]| stdout)
}

/// Like [`run_command`], but returns both stdout and stderr.
pub fn capture(command: &mut Command) -> Result<[String; 2]> {
    let Output { status, stdout, stderr } = command.output().with_context(|| format!("{command:?}"))?;
    let [stdout, stderr] = [stdout, stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    ensure!(status.success(), "{command:?}: {status}: {stderr}{stdout}");
    Ok([stdout, stderr])
}

/// Removes the test's own `E2D_*` variables from a command's environment, because e2d would read them as settings.
///
/// Also keeps it from asking the instance metadata service of the machine that runs the tests.
#[must_use]
pub fn without_e2d_variables(mut command: Command) -> Command {
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("E2D_")) {
        command.env_remove(name);
    }
    command.env("AWS_EC2_METADATA_DISABLED", "true");
    command
}
