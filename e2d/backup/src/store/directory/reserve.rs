//! Enforces the disk reserve ([`crate::disk_reserve`]), since a single node stores backups on etcd's disk by default. Objects
//! other than backup data are exempt: they are small and the cluster needs them.

use super::super::Key;
use super::location::DirectoryError;
use crate::delta;
use crate::disk_reserve::DiskSpace;
use e2d_pace::Writeback;
use rustix::fs::Advice;
use rustix::io::Errno;
use std::fs::File;
use std::io::{self, Read};
use std::num::NonZeroU64;

/// The number of bytes written between free space checks. Writeback starts after each step.
const STEP_BYTES: u64 = 1024 * 1024;

/// Returns whether a small object is a delta, which can arrive every second and so must respect the reserve. Streamed
/// objects always do.
pub(super) fn is_delta(key: &Key) -> bool {
    key.as_str().starts_with(delta::PREFIX)
}

/// Copies a source into a file, and fails if free space drops below the reserve.
///
/// Writeback is incremental, because one large flush at the end would stall the writes of an etcd on the same disk.
pub(super) fn copy(
    source: &mut impl Read,
    file: &mut File,
    space: fn(&File) -> Result<DiskSpace, Errno>,
) -> Result<u64, DirectoryError> {
    let mut writeback = Writeback::of_current_job();
    let mut size_bytes = 0;
    loop {
        let mut source = source.take(STEP_BYTES);
        let step = if let Some(writeback) = &mut writeback {
            io::copy(&mut source, &mut writeback.to(file))?
        } else {
            let step = io::copy(&mut source, file)?;
            // Start writeback of this step without waiting. Where this has no effect, `fsync` writes it later.
            let _ = rustix::fs::fadvise(&*file, size_bytes, NonZeroU64::new(step), Advice::DontNeed);
            step
        };
        size_bytes += step;

        let found = space(file)?;
        let (available_bytes, reserved_bytes) = (found.available_bytes, found.reserved_bytes());
        if available_bytes < reserved_bytes {
            return Err(DirectoryError::ReserveReached { available_bytes, reserved_bytes });
        }
        if step < STEP_BYTES {
            return Ok(size_bytes);
        }
    }
}
