//! The disk space that backups must leave free.
//!
//! Backups may be stored or extracted on etcd's disk, and etcd stops when that disk is full.

use rustix::io::Errno;
use std::fs::File;

/// The reserve is a tenth of the file system, up to this limit.
const MAX_RESERVE_BYTES: u64 = 1024 * 1024 * 1024;
const RESERVE_DIVISOR: u64 = 10;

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
