//! Runs `e2d` and shows progress for the crate `control-plane-undo`.

use super::{E2dCli, Report, notes, wait_with_progress};
use crate::code::Code;
use crate::support::progress::Progress;
use anyhow::{Context as _, Result};
use control_plane_undo::{Error, Host, Reader};
use futures_util::future::LocalBoxFuture;
use std::pin::pin;
use std::process::Output;
use tokio::io::AsyncReadExt as _;

const READ_BYTES: usize = 256 << 10;

impl Host for E2dCli {
    fn run_e2d<'a>(
        &'a self,
        arguments: &'a [&'a str],
        action: &'a str,
        reader: Reader<'a>,
    ) -> LocalBoxFuture<'a, Result<Vec<String>>> {
        Box::pin(self.stream(arguments, action, reader))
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

impl E2dCli {
    async fn stream(&self, arguments: &[&str], action: &str, reader: Reader<'_>) -> Result<Vec<String>> {
        let mut child = self.spawn(arguments)?;
        let mut stdout = child.stdout.take().context("e2d has no output")?;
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
