//! What this crate needs from the program that runs it.

use crate::Code;
use anyhow::Result;
use futures_util::future::LocalBoxFuture;
use std::ops::ControlFlow;
use std::time::Duration;
use tokio::time::Instant;

/// Takes the next bytes of a command's standard output, and can stop the command.
pub type Reader<'a> = &'a mut dyn FnMut(&[u8]) -> Result<ControlFlow<()>>;

pub trait Host {
    /// Starts `e2d` on the cluster's backup store, with JSON output, in order to `action`.
    fn start_e2d(&self, arguments: &[&str], action: &'static str) -> Result<Box<dyn Process + '_>>;

    fn start_progress(&self) -> Box<dyn Progress>;
}

/// A running `e2d` command. Dropping it ends the command.
pub trait Process {
    /// Reads its output, and returns its notes. If the command fails, the error is [`crate::Error::of_e2d`].
    fn read<'a>(self: Box<Self>, reader: Reader<'a>) -> LocalBoxFuture<'a, Result<Vec<String>>>
    where
        Self: 'a;
}

/// Shows one wait, until it is dropped.
pub trait Progress {
    /// Shows the status on a terminal.
    fn show(&self, status: &str);

    /// Also prints it to a log or a pipe.
    fn report(&mut self, code: Code, status: &str);
}

pub trait Disks {
    /// Returns whether the disk of a CSI volume exists and is not being deleted, or `None` if that is unknown.
    fn exists<'a>(&'a self, driver: &'a str, handle: &'a str) -> LocalBoxFuture<'a, Result<Option<bool>>>;
}

/// A wait, with its progress.
pub(crate) struct Wait {
    started: Instant,
    pub(crate) progress: Box<dyn Progress>,
}

impl Wait {
    pub(crate) fn start(host: &dyn Host) -> Self {
        Self { started: Instant::now(), progress: host.start_progress() }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    pub(crate) fn show(&self, status: &str) {
        self.progress.show(status);
    }
}
