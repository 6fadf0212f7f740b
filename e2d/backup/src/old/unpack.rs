//! Detects an imported backup's format and extracts the database. Blocking.

use super::sealed::{self, MARK, OldKey};
use super::{OldBackup, OldError};
use crate::archive::{Unnamed, fill};
use crate::database::Database;
use crate::summed::Summed;
use camino::Utf8Path;
use flate2::read::MultiGzDecoder;
use std::fs::File;
use std::io::{self, BufWriter, Cursor, Read, Seek as _, Write as _};

const GZIP: &[u8] = &[0x1f, 0x8b];
const CHUNK_BYTES: usize = 128 * 1024;
const DIGEST_BYTES: u64 = 32;

/// Writes the database into a file without a name, and opens it.
pub(super) fn unpack(mut source: impl Read, key: Option<&OldKey>, folder: &Utf8Path) -> Result<OldBackup, OldError> {
    let failed = |source| OldError::Scratch { folder: folder.to_owned(), source };
    let mut unnamed = Unnamed::new(folder).map_err(failed)?;
    let mut file = BufWriter::with_capacity(CHUNK_BYTES, unnamed.file());
    let write = |bytes: &[u8]| file.write_all(bytes).map_err(failed);

    let (head, is_gzip) = begins(&mut source, GZIP)?;
    let whole = head.chain(source);
    if is_gzip { open(MultiGzDecoder::new(whole), key, write) } else { open(whole, key, write) }?;
    file.flush().map_err(failed)?;
    drop(file);

    if !drop_digest(unnamed.file()).map_err(failed)? {
        return Err(OldError::Changed);
    }
    let facts = Database::open(unnamed.file()).and_then(|mut database| database.facts()).map_err(OldError::Database)?;
    Ok(OldBackup { unnamed, facts })
}

/// Takes the digest off that `etcdctl` ends a snapshot with, and returns whether it was the right one. etcd's own mark for it is a
/// size of 32 above a multiple of 512.
fn drop_digest(file: &mut File) -> io::Result<bool> {
    let size_bytes = file.metadata()?.len();
    if size_bytes % 512 != DIGEST_BYTES {
        return Ok(size_bytes.is_multiple_of(512));
    }
    let database_bytes = size_bytes - DIGEST_BYTES;
    file.rewind()?;
    let mut summed = Summed::new(io::sink());
    io::copy(&mut Read::by_ref(file).take(database_bytes), &mut summed)?;
    let mut digest = [0; DIGEST_BYTES as usize];
    file.read_exact(&mut digest)?;
    file.set_len(database_bytes)?;
    Ok(summed.so_far().sha256.0 == digest)
}

/// Takes the encryption off, if there is any.
fn open(
    mut source: impl Read,
    key: Option<&OldKey>,
    mut write: impl FnMut(&[u8]) -> Result<(), OldError>,
) -> Result<(), OldError> {
    let (head, is_sealed) = begins(&mut source, MARK)?;
    if is_sealed {
        return sealed::open(key.ok_or(OldError::NoKey)?, &mut source, write);
    }
    let (mut whole, mut chunk) = (head.chain(source), vec![0; CHUNK_BYTES]);
    loop {
        let read = fill(&mut whole, &mut chunk).map_err(OldError::Packed)?;
        if read == 0 {
            return Ok(());
        }
        write(&chunk[..read])?;
    }
}

/// Whether a source begins with a mark, and what was read of it to see that.
fn begins(source: &mut impl Read, mark: &[u8]) -> Result<(Cursor<Vec<u8>>, bool), OldError> {
    let mut head = vec![0; mark.len()];
    let read = fill(source, &mut head).map_err(OldError::Packed)?;
    head.truncate(read);
    let is_marked = head == mark;
    Ok((Cursor::new(head), is_marked))
}
