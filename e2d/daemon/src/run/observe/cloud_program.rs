//! Asks `--cloud-program` whether the machines of unreachable members still exist (S12).
//!
//! Without arguments, the program prints this machine's name. Given names, it prints `NAME running` or `NAME gone` for
//! each. `gone` is trusted only if the same output lists this machine as running, because every machine appears gone
//! from the wrong account or region. Nothing waits for the program, so a cloud outage blocks nothing (S17).

use crate::run::code::Code;
use crate::run::event::Event;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_support::error::chain;
use std::collections::BTreeSet;
use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;
use tokio::sync::{mpsc, watch};

/// The polling interval while a member is unreachable or the program fails.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// The timeout of one invocation.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The output limit of one invocation.
const MAX_ANSWER_BYTES: u64 = 64 * 1024;

/// Why the program gave no usable result.
#[derive(Debug, thiserror::Error)]
enum CloudError {
    #[error("failed to run the program or read its output")]
    Io(#[from] io::Error),
    #[error("timed out after {} s", TIMEOUT.as_secs())]
    Timeout(#[from] tokio::time::error::Elapsed),
    #[error("failed with {0}")]
    Failed(ExitStatus),
    #[error("expected this machine's name, got {0:?}")]
    InvalidName(String),
    #[error("this machine ({0}) is not reported as running; check the account and region")]
    OwnMachineMissing(String),
}

/// Resolves this machine's name, then polls the state of the machines in `suspects`.
pub(super) async fn run(
    program: Utf8PathBuf,
    events: mpsc::Sender<Event>,
    mut suspects: watch::Receiver<BTreeSet<String>>,
) {
    let mut own = None;
    let mut last_error = String::new();
    loop {
        let names = suspects.borrow_and_update().clone();
        if own.is_some() && names.is_empty() {
            match suspects.changed().await {
                Ok(()) => continue,
                Err(_) => return,
            }
        }
        let event = match &own {
            None => name(&program).await.map(|name| Event::Machine(own.insert(name).clone())),
            Some(own) => terminated(&program, own, &names).await.map(Event::Terminated),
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
        if let Ok(Err(_)) = tokio::time::timeout(POLL_INTERVAL, suspects.changed()).await {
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
    command.args(names).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
    let mut child = command.spawn()?;
    let mut answer = String::new();
    let answered = async {
        if let Some(stdout) = child.stdout.take() {
            stdout.take(MAX_ANSWER_BYTES).read_to_string(&mut answer).await?;
        }
        child.wait().await
    };
    let status = tokio::time::timeout(TIMEOUT, answered).await??;
    if status.success() { Ok(answer) } else { Err(CloudError::Failed(status)) }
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
    async fn gone_is_believed_of_who_sees_this_machine_run() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = Utf8Path::from_path(scratch.path()).unwrap();
        let names = ["a", "b", "c"].map(str::to_owned).into();
        let states = "for name; do case $name in me|a) echo $name running;; b) echo $name gone;; esac; done";
        assert_eq!(terminated(&program(dir, states), "me", &names).await.unwrap(), ["b".to_owned()].into());
        let wrong_account = program(dir, "for name; do echo $name gone; done");
        assert!(matches!(terminated(&wrong_account, "me", &names).await, Err(CloudError::OwnMachineMissing(_))));
        let failed = program(dir, "echo me running; echo a gone; exit 3");
        assert!(matches!(terminated(&failed, "me", &names).await, Err(CloudError::Failed(_))));
        assert_eq!(name(&program(dir, "echo i-1")).await.unwrap(), "i-1");
        assert!(matches!(name(&program(dir, "echo no such thing")).await, Err(CloudError::InvalidName(_))));
    }
}
