//! A test's temporary directory, kept on failure.
//!
//! [`Scratch::passed`] checks the logs against the [`LogGate`] and deletes the directory. After a panic or early
//! return, the directory stays and its path is printed.

use crate::{LogGate, Process};
use anyhow::Result;
use camino::{Utf8Path, Utf8PathBuf};
use std::process::Command;

/// The variable that overrides the system's temporary directory as the parent of scratch directories.
const BASE: &str = "E2D_TEST_SCRATCH";
/// How many of each log's last lines a failure prints.
const TAIL_LINES: usize = 15;

/// A test's temporary directory, with mode 0700.
#[derive(Debug)]
pub struct Scratch {
    dir: Utf8PathBuf,
    passed: bool,
}

impl Scratch {
    /// Creates an empty directory whose name starts with `e2d-` and `test`.
    pub fn new(test: &str) -> Result<Self> {
        let base = std::env::var_os(BASE).map_or_else(std::env::temp_dir, Into::into);
        let dir = tempfile::Builder::new().prefix(&format!("e2d-{test}-")).tempdir_in(base)?.keep();
        Ok(Self { dir: dir.try_into()?, passed: false })
    }

    #[must_use]
    pub fn path(&self) -> &Utf8Path {
        &self.dir
    }

    /// Starts a process that logs to `<name>.log` in this directory.
    pub fn spawn(&self, name: &str, command: &mut Command) -> Result<Process> {
        Process::spawn(name, command, &self.dir.join(format!("{name}.log")))
    }

    /// Finishes a successful test: checks each top-level `*.log` file against `gate`, then removes the directory. If a
    /// log has an unexpected message, fails and keeps the directory.
    pub fn passed(mut self, gate: &LogGate) -> Result<()> {
        gate.check(self.logs()?)?;
        fs_err::remove_dir_all(&self.dir)?;
        self.passed = true;
        Ok(())
    }

    fn logs(&self) -> Result<Vec<Utf8PathBuf>> {
        let mut logs = Vec::new();
        for entry in fs_err::read_dir(&self.dir)? {
            let path = Utf8PathBuf::try_from(entry?.path())?;
            if path.extension() == Some("log") {
                logs.push(path);
            }
        }
        logs.sort();
        Ok(logs)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if self.passed {
            return;
        }
        eprintln!("logs and data are kept in {}", self.dir);
        for log in self.logs().unwrap_or_default() {
            let text = String::from_utf8_lossy(&fs_err::read(&log).unwrap_or_default()).into_owned();
            let lines: Vec<&str> = text.lines().collect();
            let tail = &lines[lines.len().saturating_sub(TAIL_LINES)..];
            eprintln!("-- end of {} --\n{}", log.file_name().unwrap_or_default(), tail.join("\n"));
        }
    }
}
