//! Runs a command of this binary, shows and keeps its output, and decides whether it gets the operator's signals.

use super::report::Verdict;
use crate::support::progress;
use anyhow::{Context as _, Result};
use e2d_terminal::output::note;
use nix::sys::signal::{self, kill};
use nix::unistd::Pid;
use std::io::{BufRead as _, BufReader};
use std::process::Stdio;
use tokio::process::Command;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// While this exists, Ctrl-C, SIGTERM and a closed terminal do not end the process.
pub(super) struct Signals([Signal; 3]);

impl Signals {
    pub(super) fn new() -> Result<Self> {
        Ok(Self([signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?, signal(SignalKind::hangup())?]))
    }

    pub(super) async fn next(&mut self) {
        let [interrupt, terminate, hangup] = &mut self.0;
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnSignal {
    /// Passes it on, and waits for the command to stop in its own way.
    Interrupt,
    Continue,
}

pub(super) async fn run(
    arguments: &[String],
    signals: &mut Signals,
    on_signal: OnSignal,
    output: &mut Vec<String>,
) -> Result<Verdict> {
    // In a process group of its own, the command does not get the terminal's Ctrl-C.
    let (reader, writer) = std::io::pipe()?;
    let mut command = Command::new(std::env::current_exe()?);
    command.args(arguments).process_group(0).stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer);
    let mut child = command.spawn().context("cannot start control-plane")?;
    // The pipe ends only when this process has closed its copies too.
    drop(command);

    let lines = tokio::task::spawn_blocking(move || {
        let lines = BufReader::new(reader).split(b'\n').map_while(Result::ok);
        let lines = lines.map(|line| String::from_utf8_lossy(&line).into_owned());
        lines.inspect(|line| progress::line(line)).collect::<Vec<_>>()
    });

    let mut is_interrupted = false;
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            () = signals.next() => {}
        }

        if on_signal == OnSignal::Continue {
            note("the cleanup continues, because AWS charges for what it would leave");
        } else if let Some(id) = child.id() {
            is_interrupted = true;
            kill(Pid::from_raw(id.cast_signed()), signal::SIGTERM)?;
        }
    };
    output.extend(lines.await?);

    Ok(match (is_interrupted, status.success()) {
        (true, _) => Verdict::Interrupted,
        (false, true) => Verdict::Passed,
        (false, false) => Verdict::Failed,
    })
}
