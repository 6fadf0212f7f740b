//! Keeps a job's writes from queueing in front of etcd's fsyncs.
//!
//! The kernel collects dirty pages and sends them to the disk together. A full queue of a gp3 volume takes 128 ms, and
//! a commit of etcd waits for it more than once. A slower job alone would only make those bursts rarer.

use crate::Pace;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd as _;

/// The most that is queued at the disk: 2 ms of a default gp3 volume.
const STEP_BYTES: usize = 256 << 10;
/// The same while etcd takes no writes.
const IDLE_STEP_BYTES: usize = 4 << 20;

/// Sends a file to the disk in small steps, each after the previous one has arrived.
#[derive(Debug)]
pub struct Writeback {
    pace: Pace,
    dirty_bytes: usize,
}

impl Writeback {
    /// Returns `None` outside a paced job.
    #[must_use]
    pub fn of_current_job() -> Option<Self> {
        Pace::current().map(|pace| Self { pace, dirty_bytes: 0 })
    }

    /// Returns a writer for the file. It must be the same file each time.
    pub fn to<'a>(&'a mut self, file: &'a File) -> impl Write + 'a {
        Writer { writeback: self, file }
    }
}

struct Writer<'a> {
    writeback: &'a mut Writeback,
    file: &'a File,
}

impl Write for Writer<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Writeback { pace, dirty_bytes } = self.writeback;
        let written = self.file.write(&bytes[..bytes.len().min(STEP_BYTES)])?;
        *dirty_bytes += written;

        let step_bytes = if pace.is_etcd_idle() { IDLE_STEP_BYTES } else { STEP_BYTES };
        if *dirty_bytes >= step_bytes {
            *dirty_bytes = 0;
            start_after_previous(self.file)?;
        }
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Waits for the file's pages that are on their way to the disk, and then sends the dirty ones. Unlike an fsync, this
/// commits no journal, for which etcd would have to wait.
#[expect(unsafe_code, reason = "sync_file_range has no safe wrapper")]
fn start_after_previous(file: &File) -> io::Result<()> {
    let flags = libc::SYNC_FILE_RANGE_WAIT_BEFORE | libc::SYNC_FILE_RANGE_WRITE;
    // SAFETY: the call takes only integers, and the descriptor is open. A length of 0 selects the whole file.
    if unsafe { libc::sync_file_range(file.as_raw_fd(), 0, 0, flags) } == 0 {
        return Ok(());
    }

    // The wait reports a failed write, which a later fsync then does not report again.
    let error = io::Error::last_os_error();
    let is_unsupported =
        matches!(error.raw_os_error(), Some(libc::ENOSYS | libc::EPERM | libc::EINVAL | libc::EOPNOTSUPP));
    if is_unsupported { Ok(()) } else { Err(error) }
}
