//! Runs `e2d` and shows progress for the crate `control-plane-undo`.

use super::{E2dCli, Report, notes, wait_with_progress};
use crate::code::Code;
use crate::support::progress::Progress;
use anyhow::{Context as _, Result};
use control_plane_undo::{Error, Host, Process, Reader};
use futures_util::future::LocalBoxFuture;
use std::pin::pin;
use std::process::Output;
use tokio::io::AsyncReadExt as _;
use tokio::process::Child;

const READ_BYTES: usize = 256 << 10;
/// The most that Linux allows an unprivileged process by default.
#[cfg(target_os = "linux")]
const PIPE_BYTES: usize = 1 << 20;

struct Running<'a> {
    e2d: &'a E2dCli,
    child: Child,
    action: &'static str,
}

impl Host for E2dCli {
    fn start_e2d(&self, arguments: &[&str], action: &'static str) -> Result<Box<dyn Process + '_>> {
        Ok(Box::new(Running { e2d: self, child: self.spawn(arguments)?, action }))
    }

    fn start_progress(&self) -> Box<dyn control_plane_undo::Progress> {
        Box::new(Progress::start())
    }
}

impl control_plane_undo::Progress for Progress {
    fn show(&self, status: &str) {
        Self::show(self, status, &[]);
    }

    fn report(&mut self, code: control_plane_undo::Code, status: &str) {
        Self::report(self, Code::of_undo(code), status);
    }
}

impl Process for Running<'_> {
    fn read<'a>(self: Box<Self>, reader: Reader<'a>) -> LocalBoxFuture<'a, Result<Vec<String>>>
    where
        Self: 'a,
    {
        Box::pin(self.e2d.stream(self.child, self.action, reader))
    }
}

impl E2dCli {
    async fn stream(&self, mut child: Child, action: &str, reader: Reader<'_>) -> Result<Vec<String>> {
        let mut stdout = child.stdout.take().context("e2d has no output")?;
        // A larger pipe lets both processes run at once. It is only an optimization.
        #[cfg(target_os = "linux")]
        let _ = rustix::pipe::fcntl_setpipe_size(&stdout, PIPE_BYTES);

        let mut running = pin!(wait_with_progress(child, action));

        let mut outcome = None;
        let mut buffer = Vec::with_capacity(READ_BYTES);
        loop {
            buffer.clear();
            tokio::select! {
                biased;
                exited = &mut running, if outcome.is_none() => outcome = Some(exited),
                count = stdout.read_buf(&mut buffer) => if count? == 0 { break },
            }

            if reader(&buffer)?.is_break() {
                return Ok(Vec::new());
            }
        }

        let output = match outcome {
            Some(outcome) => outcome?,
            None => running.await?,
        };
        if output.status.success() { Ok(notes(&output)) } else { Err(self.explain(&output, action)) }
    }

    fn explain(&self, output: &Output, action: &str) -> anyhow::Error {
        let report = Report::parse(output, Code::HistoryUnavailable, action, self.command);

        let rejects_flag = ["'--binary'", "'--epoch'"].iter().any(|flag| report.message.contains(flag));
        if rejects_flag {
            let error = Code::E2dCommandFailed.error("the e2d on this machine is too old");
            return error.hint("install the same version of e2d as of control-plane").into();
        }
        Error::of_e2d(&report.reason, report.message, report.hint, report.exit).into()
    }
}
