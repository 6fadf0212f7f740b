//! Writes scripts and key files, and copies directories.

use crate::run_command;
use anyhow::Result;
use camino::Utf8Path;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

pub fn set_mode(path: impl AsRef<Path>, mode: u32) -> Result<()> {
    Ok(fs_err::set_permissions(path, Permissions::from_mode(mode))?)
}

/// Writes a file with mode 0755.
pub fn write_executable(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> Result<()> {
    fs_err::write(&path, content)?;
    set_mode(path, 0o755)
}

/// Writes a file with mode 0600, as e2d requires of keys and passwords.
pub fn write_private(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> Result<()> {
    fs_err::write(&path, content)?;
    set_mode(path, 0o600)
}

/// Copies a directory recursively, with its owners, modes and times. `to` must not exist yet.
pub fn copy(from: &Utf8Path, to: &Utf8Path) -> Result<()> {
    run_command(Command::new("cp").arg("--archive").args([from, to])).map(drop)
}
