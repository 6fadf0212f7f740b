//! Size-limited reads of key and certificate files, and their modes. Writes use [`e2d_support::durable`].

pub use e2d_support::durable::{Owner, write};
pub(crate) use e2d_support::durable::{create, lock, parent_dir, rename};

use camino::{Utf8Path, Utf8PathBuf};
use e2d_support::input;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use zeroize::Zeroizing;

/// The size limit for key and certificate files, far above the size of any CA bundle.
pub const MAX_FILE_BYTES: u64 = 1024 * 1024;

/// The mode of a file with a private key.
pub(crate) const SECRET_MODE: u32 = 0o600;
/// The mode of a file with a certificate.
pub(crate) const PUBLIC_MODE: u32 = 0o644;

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error("{} does not exist", input::display(.0))]
    Missing(Utf8PathBuf),
    #[error("{0} is not a regular file")]
    NotAFile(Utf8PathBuf),
    #[error("{0} is larger than {MAX_FILE_BYTES} bytes")]
    TooLarge(Utf8PathBuf),
    #[error("cannot read {}", input::display(path))]
    Io { path: Utf8PathBuf, source: io::Error },
}

impl ReadError {
    #[must_use]
    pub fn path(&self) -> &Utf8Path {
        match self {
            Self::Missing(path) | Self::NotAFile(path) | Self::TooLarge(path) | Self::Io { path, .. } => path,
        }
    }
}

/// A file's content, which may be secret, and its mode.
pub(crate) struct Content {
    pub(crate) bytes: Zeroizing<Vec<u8>>,
    /// The permission bits, without the file type.
    pub(crate) mode: u32,
}

/// Returns a file's owner and permission bits, or `None` if it is missing or inaccessible.
pub(crate) fn owner_and_mode(path: &Utf8Path) -> Option<(Owner, u32)> {
    let metadata = std::fs::metadata(path).ok()?;
    Some((Owner { uid: metadata.uid(), gid: metadata.gid() }, metadata.mode() & 0o7777))
}

/// Reads a regular file.
pub(crate) fn read(path: &Utf8Path) -> Result<Content, ReadError> {
    let failed = |source: io::Error| match source.kind() {
        io::ErrorKind::NotFound => ReadError::Missing(path.into()),
        _ => ReadError::Io { path: path.into(), source },
    };
    // Check first: opening a pipe blocks until it has a writer.
    if !std::fs::metadata(path).map_err(failed)?.is_file() {
        return Err(ReadError::NotAFile(path.into()));
    }
    let file = File::open(path).map_err(failed)?;
    let metadata = file.metadata().map_err(failed)?;
    if metadata.len() > MAX_FILE_BYTES {
        return Err(ReadError::TooLarge(path.into()));
    }
    // The spare byte prevents a reallocation, which would leave a copy in freed memory.
    let mut bytes = Zeroizing::new(Vec::with_capacity(metadata.len() as usize + 1));
    file.take(metadata.len()).read_to_end(&mut bytes).map_err(failed)?;
    Ok(Content { bytes, mode: metadata.mode() & 0o7777 })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn temp_dir() -> (tempfile::TempDir, Utf8PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let path = Utf8PathBuf::try_from(dir.path().to_path_buf()).unwrap();
        (dir, path)
    }

    #[test]
    fn only_regular_files_within_the_size_limit_are_read() {
        let (_guard, dir) = temp_dir();
        let error = |path: &Utf8Path| read(path).err().unwrap().to_string();
        let missing = dir.join("missing");
        assert_eq!(error(&missing), format!("{missing} does not exist"));
        assert_eq!(error(&dir), format!("{dir} is not a regular file"));
        assert_eq!(error("/dev/zero".into()), "/dev/zero is not a regular file");
        let large = dir.join("large");
        File::create(&large).unwrap().set_len(MAX_FILE_BYTES + 1).unwrap();
        assert_eq!(error(&large), format!("{large} is larger than 1048576 bytes"));
    }
}
