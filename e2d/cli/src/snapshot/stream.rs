//! Reads a snapshot file from standard input, or writes one to standard output.
//!
//! Output is first completed and verified in the scratch directory, so a failure before that writes nothing.

use super::scratch_dir;
use crate::code::RunCode;
use crate::exit::Failure;
use crate::output::{note, print};
use camino::{Utf8Path, Utf8PathBuf};
use clap::error::ErrorKind;
use e2d_runtime::config::SiteConfig;
use e2d_runtime::engine::legacy_backup::ImportSource;
use std::fs::File;
use std::io::{self, IsTerminal, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use tempfile::TempDir;

/// Stands for standard input or output in place of a file.
pub(super) const NAME: &str = "-";

/// A private directory for the unencrypted file (S19). Dropping it deletes the file.
pub(super) struct Spool {
    _directory: TempDir,
    path: Utf8PathBuf,
}

impl Spool {
    /// Returns `None` if `destination` is a file.
    pub(super) fn for_destination(destination: &Utf8Path, site: &SiteConfig) -> Result<Option<Self>, Failure> {
        if destination != NAME {
            return Ok(None);
        }
        refuse_terminal(&io::stdout())?;

        let parent = scratch_dir(site);
        let created = tempfile::Builder::new().permissions(std::fs::Permissions::from_mode(0o700)).tempdir_in(&parent);
        let directory = created.map_err(|error| {
            let hint = format!("let this user write to {parent}, or set --scratch-dir to another directory");
            Failure::failed_with_hint(error, hint).reason(RunCode::LocalWriteFailed)
        })?;

        let path = Utf8Path::new(directory.path().to_string_lossy().as_ref()).join("snapshot.db");
        Ok(Some(Self { _directory: directory, path }))
    }

    pub(super) fn path(&self) -> &Utf8Path {
        &self.path
    }

    /// Unlike other output, a pipe that closes early is an error, because the reader has only a part of the snapshot.
    pub(super) async fn send(self) -> Result<(), Failure> {
        let failed = |error| Failure::failed_with_hint(error, "the output is incomplete").reason("OutputFailed");
        let mut file = File::open(&self.path).map_err(failed)?;
        drop(self);

        // The runtime would wait for one of its own threads, so a reader that stalls would block an interrupt.
        let (sender, receiver) = tokio::sync::oneshot::channel();
        std::thread::spawn(move || {
            let mut stdout = io::stdout().lock();
            let _ = sender.send(io::copy(&mut file, &mut stdout).and_then(|_| stdout.flush()));
        });
        receiver.await.map_err(io::Error::other).flatten().map_err(failed)
    }
}

pub(super) fn input() -> Result<ImportSource, Failure> {
    refuse_terminal(&io::stdin())?;
    Ok(ImportSource::stdin())
}

fn refuse_terminal(stream: &impl IsTerminal) -> Result<(), Failure> {
    if stream.is_terminal() {
        let message = "a snapshot is binary, so `-` needs a pipe or a redirection, not a terminal\n";
        return Err(Failure::Usage(clap::Error::raw(ErrorKind::ValueValidation, message)));
    }
    Ok(())
}

/// Prints a command's result, to stderr if stdout has the snapshot.
pub(super) fn report(destination: &Utf8Path, text: &str) -> Result<(), Failure> {
    if destination == NAME {
        note(text.trim_end());
        return Ok(());
    }
    print(text)
}
