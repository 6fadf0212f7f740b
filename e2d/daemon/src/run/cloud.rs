//! What the cloud knows of its machines, asked through a program of the operator's while a member's node is silent (S12).
//!
//! Without arguments the program prints this machine's name. With names it prints a line for each: `NAME running`, or `NAME gone`.
//! *Gone* is believed only if the same answer shows this machine running: in a wrong account or region every machine looks gone.
//! Nothing waits for the program, so that it is in nobody's way when the cloud is down (S17).

use super::event::Event;
use camino::{Utf8Path, Utf8PathBuf};
use std::collections::BTreeSet;
use std::io;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;
use tokio::sync::{mpsc, watch};

/// How often it is asked while somebody is silent, or while it fails.
const ASK_EVERY: Duration = Duration::from_secs(10);
/// How long it may take.
const WITHIN: Duration = Duration::from_secs(30);
/// How much it may print.
const MAX_ANSWER_BYTES: u64 = 64 * 1024;

/// Why there is no answer.
#[derive(Debug, thiserror::Error)]
enum CloudError {
    #[error("it cannot be started, or not read")]
    Io(#[from] io::Error),
    #[error("it did not end within {} s", WITHIN.as_secs())]
    Late(#[from] tokio::time::error::Elapsed),
    #[error("it ended with {0}")]
    Failed(ExitStatus),
    #[error("it printed no name for this machine, but {0:?}")]
    Nameless(String),
    #[error("it does not say that this machine, {0}, is running: is it the right account and region?")]
    Blind(String),
}

/// Asks for this machine's name, and then about the machines that are `doubted`, for as long as they are.
pub(super) async fn look(
    program: Utf8PathBuf,
    facts: mpsc::Sender<Event>,
    mut doubted: watch::Receiver<BTreeSet<String>>,
) {
    let mut own = None;
    let mut told = String::new();
    loop {
        let names = doubted.borrow_and_update().clone();
        if own.is_some() && names.is_empty() {
            match doubted.changed().await {
                Ok(()) => continue,
                Err(_) => return,
            }
        }
        let fact = match &own {
            None => name(&program).await.map(|name| Event::Machine(own.insert(name).clone())),
            Some(own) => ended(&program, own, &names).await.map(Event::Ended),
        };
        match fact {
            Ok(fact) => {
                told.clear();
                if facts.send(fact).await.is_err() {
                    return;
                }
            }
            // Once: it is asked again and again.
            Err(error) => {
                let error = super::chain(&error);
                if told != error {
                    tracing::warn!(%program, error, "the cloud cannot be asked about its machines");
                    told = error;
                }
            }
        }
        if let Ok(Err(_)) = tokio::time::timeout(ASK_EVERY, doubted.changed()).await {
            return;
        }
    }
}

async fn name(program: &Utf8Path) -> Result<String, CloudError> {
    let answer = ask(program, &[]).await?;
    let name = answer.trim();
    let is_name = !name.is_empty() && name.len() <= 200 && name.bytes().all(|byte| byte.is_ascii_graphic());
    if is_name { Ok(name.to_owned()) } else { Err(CloudError::Nameless(name.chars().take(80).collect())) }
}

/// Which of these machines are gone.
async fn ended(program: &Utf8Path, own: &str, names: &BTreeSet<String>) -> Result<BTreeSet<String>, CloudError> {
    let asked: Vec<&str> = std::iter::once(own).chain(names.iter().map(String::as_str)).collect();
    let answer = ask(program, &asked).await?;
    let says = |name: &str, state: &str| answer.lines().any(|line| line.split_whitespace().eq([name, state]));
    if !says(own, "running") {
        return Err(CloudError::Blind(own.to_owned()));
    }
    Ok(names.iter().filter(|name| says(name, "gone") && !says(name, "running")).cloned().collect())
}

async fn ask(program: &Utf8Path, names: &[&str]) -> Result<String, CloudError> {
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
    let status = tokio::time::timeout(WITHIN, answered).await??;
    if status.success() { Ok(answer) } else { Err(CloudError::Failed(status)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Written by another process: one that has a program open for writing keeps everybody from starting it.
    fn program(folder: &Utf8Path, script: &str) -> Utf8PathBuf {
        let path = folder.join("cloud");
        let write = "printf '#!/bin/sh\\n%s\\n' \"$1\" > \"$0\" && chmod 700 \"$0\"";
        let written = std::process::Command::new("/bin/sh").args(["-c", write, path.as_str(), script]).status();
        assert!(written.unwrap().success());
        path
    }

    /// S6 S12: who cannot see its own machine sees nobody's.
    #[tokio::test]
    async fn gone_is_believed_of_who_sees_this_machine_run() {
        let scratch = tempfile::tempdir().unwrap();
        let folder = Utf8Path::from_path(scratch.path()).unwrap();
        let names = ["a", "b", "c"].map(str::to_owned).into();
        let states = "for name; do case $name in me|a) echo $name running;; b) echo $name gone;; esac; done";
        assert_eq!(ended(&program(folder, states), "me", &names).await.unwrap(), ["b".to_owned()].into());
        let blind = program(folder, "for name; do echo $name gone; done");
        assert!(matches!(ended(&blind, "me", &names).await, Err(CloudError::Blind(_))));
        let broken = program(folder, "echo me running; echo a gone; exit 3");
        assert!(matches!(ended(&broken, "me", &names).await, Err(CloudError::Failed(_))));
        assert_eq!(name(&program(folder, "echo i-1")).await.unwrap(), "i-1");
        assert!(matches!(name(&program(folder, "echo no such thing")).await, Err(CloudError::Nameless(_))));
    }
}
