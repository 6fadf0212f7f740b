//! Corrupts and copies disks and backup stores, and changes their permissions.

use crate::cluster::Cluster;
use crate::inspect::files;
use anyhow::Result;
use camino::Utf8Path;
use e2d_testkit::copy;
use std::os::unix::fs::FileExt as _;

impl Cluster {
    /// Copies a powered-off machine's disk, store URL and TLS flags to another machine.
    pub fn clone_machine(&mut self, from: u8, to: u8) -> Result<()> {
        copy(self.data_dir(from), self.data_dir(to))?;
        let (store, security) = (self.machine(from).store.clone(), self.machine(from).security.clone());
        let copy = self.machine_mut(to);
        (copy.store, copy.security) = (store, security);
        Ok(())
    }

    /// Corrupts the data of every snapshot in the store, but not its manifest or verification record. Returns the
    /// number of snapshots.
    pub fn corrupt_snapshots(&self) -> Result<usize> {
        let paths = files(&self.dir.join("store/archives"))?;
        let data: Vec<_> = paths.iter().filter(|path| path.extension() == Some("zst")).collect();
        data.iter().try_for_each(|path| flip_a_byte(path))?;
        Ok(data.len())
    }
}

pub fn truncate(path: &Utf8Path, bytes: u64) -> Result<()> {
    Ok(std::fs::File::options().write(true).open(path)?.set_len(bytes)?)
}

/// Flips the byte in the middle of a file.
pub fn flip_a_byte(path: &Utf8Path) -> Result<()> {
    let file = std::fs::File::options().read(true).write(true).open(path)?;
    let middle = file.metadata()?.len() / 2;
    let mut byte = [0];
    file.read_exact_at(&mut byte, middle)?;
    file.write_all_at(&[!byte[0]], middle)?;
    Ok(())
}
