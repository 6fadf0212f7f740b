//! The disk space that backups must leave free.
//!
//! Backups may be stored or extracted on etcd's disk, and etcd stops when that disk is full.

use e2d_pace::Writeback;
use rustix::io::Errno;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};

/// The reserve is a tenth of the file system, up to this limit.
const MAX_RESERVE_BYTES: u64 = 1024 * 1024 * 1024;
const RESERVE_DIVISOR: u64 = 10;
/// How much is written between two checks of the free space.
const STEP_BYTES: u64 = 1024 * 1024;

#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskSpace {
    pub(crate) size_bytes: u64,
    pub(crate) available_bytes: u64,
}

impl DiskSpace {
    pub(crate) fn of(file: &File) -> Result<Self, Errno> {
        let found = rustix::fs::fstatvfs(file)?;
        let bytes = |blocks: u64| blocks.saturating_mul(found.f_frsize);
        Ok(Self { size_bytes: bytes(found.f_blocks), available_bytes: bytes(found.f_bavail) })
    }

    pub(crate) fn reserved_bytes(self) -> u64 {
        MAX_RESERVE_BYTES.min(self.size_bytes / RESERVE_DIVISOR)
    }
}

/// A scratch file whose writes fail before they would use the disk reserve.
#[derive(Debug)]
pub struct ReservedFile {
    file: File,
    /// How much can be written before the next check.
    allowance_bytes: u64,
    writeback: Option<Writeback>,
}

impl ReservedFile {
    #[must_use]
    pub fn new(file: File) -> Self {
        Self { file, allowance_bytes: 0, writeback: Writeback::of_current_job() }
    }

    /// Returns a file that may fill the disk.
    pub(crate) fn unlimited(file: File) -> Self {
        Self { file, allowance_bytes: u64::MAX, writeback: None }
    }

    #[must_use]
    pub fn into_inner(self) -> File {
        self.file
    }
}

/// Returns how much can be written before the next check, which is at least `wanted_bytes`.
fn allowance(space: DiskSpace, wanted_bytes: u64) -> io::Result<u64> {
    let spare_bytes = space.available_bytes.saturating_sub(space.reserved_bytes());
    if spare_bytes < wanted_bytes {
        let reserved = space.reserved_bytes() >> 20;
        let why = format!("not enough disk space; {reserved} MiB are reserved for etcd and other processes");
        return Err(io::Error::new(io::ErrorKind::StorageFull, why));
    }
    Ok(spare_bytes.min(STEP_BYTES).max(wanted_bytes))
}

impl Write for ReservedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let wanted_bytes = bytes.len() as u64;
        if self.allowance_bytes < wanted_bytes {
            self.allowance_bytes = allowance(DiskSpace::of(&self.file)?, wanted_bytes)?;
        }

        let written = match &mut self.writeback {
            Some(writeback) => writeback.to(&self.file).write(bytes)?,
            None => self.file.write(bytes)?,
        };
        self.allowance_bytes -= written as u64;
        e2d_pace::spend_blocking(written);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Read for ReservedFile {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.file.read(buffer)
    }
}

impl Seek for ReservedFile {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.file.seek(position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn no_allowance_reaches_into_the_reserve() {
        let disk = |available_bytes| DiskSpace { size_bytes: 100 * MIB, available_bytes };

        assert_eq!(allowance(disk(50 * MIB), 10).unwrap(), MIB);
        assert_eq!(allowance(disk(50 * MIB), 3 * MIB).unwrap(), 3 * MIB);
        assert_eq!(allowance(disk(10 * MIB + 20), 10).unwrap(), 20);
        assert_eq!(allowance(disk(12 * MIB), 3 * MIB).unwrap_err().kind(), io::ErrorKind::StorageFull);
    }
}
