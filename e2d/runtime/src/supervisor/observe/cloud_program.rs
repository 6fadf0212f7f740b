//! Asks `--cloud-program` whether the machines of unreachable members still exist (S12).
//!
//! Without arguments, the program prints this machine's name. Given names, it prints `NAME running` or `NAME gone` for
//! each. `gone` is trusted only if the same output lists this machine as running, because every machine appears gone
//! from the wrong account or region. Nothing waits for the program, so a cloud outage blocks nothing (S17).

use crate::code::Code;
use crate::status::redact::redact;
use crate::supervisor::event::Event;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_support::error::chain;
use std::collections::BTreeSet;
use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::AsyncReadExt as _;
use tokio::process::{ChildStderr, Command};
use tokio::sync::{mpsc, watch};

/// The polling interval while a member is unreachable or the program fails.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// The timeout of one invocation.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The output limit of one invocation.
const MAX_OUTPUT_BYTES: u64 = 64 * 1024;
/// How long to wait for a failed program's stderr to close. A background process that it started can keep it open.
const STDERR_TIMEOUT: Duration = Duration::from_secs(1);
/// The length limit of a quoted line, in characters.
const MAX_CAUSE_CHARS: usize = 300;
/// Words that mark a line of stderr as an error message.
const ERROR_WORDS: [&str; 8] = ["error", "exception", "fatal", "fail", "denied", "unable", "cannot", "not found"];

/// Why the program gave no usable result.
#[derive(Debug, thiserror::Error)]
enum CloudError {
    #[error("failed to run the program or read its output")]
    Io(#[from] io::Error),
    #[error("timed out after {} s", TIMEOUT.as_secs())]
    Timeout(#[from] tokio::time::error::Elapsed),
    #[error("failed with {0}{1}")]
    Failed(ExitStatus, String),
    #[error("expected this machine's name, got {0:?}")]
    InvalidName(String),
    #[error("this machine ({0}) is not reported as running; check the account and region")]
    OwnMachineMissing(String),
}

/// Runs the operator's `--cloud-program` to learn this machine's name, and then to ask which of `suspects`, the
/// machines of unreachable members, were terminated. Sends each answer as an event, until the reconciler exits.
pub(super) async fn run(
    program: Utf8PathBuf,
    events: mpsc::Sender<Event>,
    mut suspects: watch::Receiver<BTreeSet<String>>,
) {
    let mut own_name = None;
    let mut last_error = String::new();

    loop {
        let suspect_names = suspects.borrow_and_update().clone();
        let has_nothing_to_ask = own_name.is_some() && suspect_names.is_empty();
        if has_nothing_to_ask {
            match suspects.changed().await {
                Ok(()) => continue,
                Err(_) => return,
            }
        }

        let event = match &own_name {
            // `insert` keeps the name, so this is not asked again once it has succeeded.
            None => name(&program).await.map(|name| Event::Machine(own_name.insert(name).clone())),
            Some(own_name) => terminated(&program, own_name, &suspect_names).await.map(Event::Terminated),
        };
        match event {
            Ok(event) => {
                last_error.clear();
                if events.send(event).await.is_err() {
                    return;
                }
            }
            // Log a repeated error only once.
            Err(error) => {
                let error = chain(&error);
                if last_error != error {
                    tracing::warn!(
                        %program,
                        error,
                        reason = %Code::CloudProgramFailed,
                        "cloud program failed; retrying"
                    );
                    last_error = error;
                }
            }
        }

        let changed = tokio::time::timeout(POLL_INTERVAL, suspects.changed()).await;
        let has_reconciler_exited = matches!(changed, Ok(Err(_)));
        if has_reconciler_exited {
            return;
        }
    }
}

async fn name(program: &Utf8Path) -> Result<String, CloudError> {
    let answer = invoke(program, &[]).await?;
    let name = answer.trim();
    let is_name = !name.is_empty() && name.len() <= 200 && name.bytes().all(|byte| byte.is_ascii_graphic());
    if is_name { Ok(name.to_owned()) } else { Err(CloudError::InvalidName(name.chars().take(80).collect())) }
}

/// Returns those of `names` that are terminated.
async fn terminated(program: &Utf8Path, own: &str, names: &BTreeSet<String>) -> Result<BTreeSet<String>, CloudError> {
    let asked: Vec<&str> = std::iter::once(own).chain(names.iter().map(String::as_str)).collect();
    let answer = invoke(program, &asked).await?;
    let reports = |name: &str, state: &str| answer.lines().any(|line| line.split_whitespace().eq([name, state]));
    if !reports(own, "running") {
        return Err(CloudError::OwnMachineMissing(own.to_owned()));
    }
    Ok(names.iter().filter(|name| reports(name, "gone") && !reports(name, "running")).cloned().collect())
}

async fn invoke(program: &Utf8Path, names: &[&str]) -> Result<String, CloudError> {
    let mut command = Command::new(program);
    command.args(names).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    let mut child = command.spawn()?;
    let stderr = tokio::spawn(read_stderr(child.stderr.take()));
    let mut answer = String::new();
    let answered = async {
        if let Some(stdout) = child.stdout.take() {
            stdout.take(MAX_OUTPUT_BYTES).read_to_string(&mut answer).await?;
        }
        child.wait().await
    };
    let status = tokio::time::timeout(TIMEOUT, answered).await??;
    if status.success() {
        return Ok(answer);
    }
    let stderr = tokio::time::timeout(STDERR_TIMEOUT, stderr).await.ok().and_then(Result::ok).unwrap_or_default();
    Err(CloudError::Failed(status, cause(&stderr).map_or_default(|cause| format!(": {cause}"))))
}

/// Returns the start of stderr. The rest is drained, so that the program does not block.
async fn read_stderr(stderr: Option<ChildStderr>) -> String {
    let mut start = Vec::new();
    if let Some(mut stderr) = stderr {
        let _ = (&mut stderr).take(MAX_OUTPUT_BYTES).read_to_end(&mut start).await;
        let _ = tokio::io::copy(&mut stderr, &mut tokio::io::sink()).await;
    }
    String::from_utf8_lossy(&start).into_owned()
}

/// Picks the first error message in stderr, or else the last line, and masks credentials in it. Stack frames are
/// skipped, and so are shell traces, which show arguments.
fn cause(stderr: &str) -> Option<String> {
    let mut lines = stderr.lines().filter(|line| !line.is_empty() && !line.starts_with([' ', '\t', '+']));
    let is_error = |line: &&str| ERROR_WORDS.iter().any(|word| line.to_lowercase().contains(word));
    let line = lines.clone().find(is_error).or_else(|| lines.next_back())?;
    Some(redact(&line.chars().filter(|c| !c.is_control()).take(MAX_CAUSE_CHARS).collect::<String>()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes the script from a child process: an inherited write descriptor would make exec fail with ETXTBSY.
    fn program(dir: &Utf8Path, script: &str) -> Utf8PathBuf {
        let path = dir.join("cloud");
        let write = "printf '#!/bin/sh\\n%s\\n' \"$1\" > \"$0\" && chmod 700 \"$0\"";
        let written = std::process::Command::new("/bin/sh").args(["-c", write, path.as_str(), script]).status();
        assert!(written.unwrap().success());
        path
    }

    /// S6 S12: terminations are ignored unless this machine is reported as running.
    #[tokio::test]
    async fn gone_is_trusted_only_if_this_machine_is_running() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = Utf8Path::from_path(scratch.path()).unwrap();
        let names = ["a", "b", "c"].map(str::to_owned).into();
        let states = "for name; do case $name in me|a) echo $name running;; b) echo $name gone;; esac; done";
        assert_eq!(terminated(&program(dir, states), "me", &names).await.unwrap(), ["b".to_owned()].into());
        let wrong_account = program(dir, "for name; do echo $name gone; done");
        assert!(matches!(terminated(&wrong_account, "me", &names).await, Err(CloudError::OwnMachineMissing(_))));
        let failed = program(dir, "echo me running; echo a gone; exit 3");
        assert!(matches!(terminated(&failed, "me", &names).await, Err(CloudError::Failed(..))));
        assert_eq!(name(&program(dir, "echo i-1")).await.unwrap(), "i-1");
        assert!(matches!(name(&program(dir, "echo no such thing")).await, Err(CloudError::InvalidName(_))));
    }

    #[tokio::test]
    async fn failure_quotes_its_cause_without_credentials() {
        let scratch = tempfile::tempdir().unwrap();
        let script = "exec >&2; echo '+ login --fail hunter2'; echo 'Error: denied for token=hunter2'; \
            yes 'see --help' | head -n 20000; exit 3";
        let error = name(&program(Utf8Path::from_path(scratch.path()).unwrap(), script)).await.unwrap_err();
        assert_eq!(error.to_string(), "failed with exit status: 3: Error: denied for token=[redacted]");
    }
}
