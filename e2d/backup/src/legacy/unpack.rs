//! Detects an imported backup's format and extracts the database. Blocking.

use super::decrypt::{self, ENCRYPTED_MAGIC, LegacyKey};
use super::format::{Format, HEAD_BYTES};
use super::lzw::LzwDecoder;
use super::{BackupImportError, ExtractedBackup};
use crate::database::Database;
use crate::hashed::Hashed;
use crate::snapshot::{TempFile, fill};
use bzip2::bufread::MultiBzDecoder;
use camino::Utf8Path;
use flate2::bufread::{MultiGzDecoder, ZlibDecoder};
use lzma_rust2::XzReader;
use std::cell::Cell;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek as _, Write as _};
use zip::ZipArchive;
use zip::result::ZipError;

/// Maximum nesting of compression and archive formats.
const MAX_DEPTH: usize = 8;
/// The memory limit of the xz decoder: twice what `xz -9` needs.
const XZ_MEMORY_KIB: u32 = 130 * 1024;
const TAR_HEADER_BYTES: usize = 1024 * 1024;
const CHUNK_BYTES: usize = 128 * 1024;
const DIGEST_BYTES: u64 = 32;

/// Extracts the database into a temporary file, and validates it.
pub(super) fn unpack(
    mut source: impl Read,
    key: Option<&LegacyKey>,
    dir: &Utf8Path,
) -> Result<ExtractedBackup, BackupImportError> {
    let failed = scratch_error(dir);
    let mut temp_file = TempFile::new(dir).map_err(failed)?;
    let mut search = Search {
        key,
        scratch: dir,
        database: temp_file.file(),
        found: None,
        missing: BackupImportError::UnknownFormat,
    };
    search.layer(&mut source, "", 0)?;
    search.found.ok_or(search.missing)?;
    if !strip_trailer(temp_file.file()).map_err(failed)? {
        return Err(BackupImportError::Changed);
    }
    let facts = Database::open(temp_file.file())
        .and_then(|mut database| database.facts())
        .map_err(BackupImportError::Database)?;
    Ok(ExtractedBackup { temp_file, facts })
}

/// Strips the SHA-256 trailer of an `etcdctl` snapshot, if there is one. Returns `false` if the trailer or the file
/// size is wrong. Like etcd, this detects the trailer by a size of 32 modulo 512.
fn strip_trailer(file: &mut File) -> io::Result<bool> {
    let size_bytes = file.metadata()?.len();
    if size_bytes % 512 != DIGEST_BYTES {
        return Ok(size_bytes.is_multiple_of(512));
    }
    let database_bytes = size_bytes - DIGEST_BYTES;
    file.rewind()?;
    let mut hashed = Hashed::new(io::sink());
    io::copy(&mut Read::by_ref(file).take(database_bytes), &mut hashed)?;
    let mut digest = [0; DIGEST_BYTES as usize];
    file.read_exact(&mut digest)?;
    file.set_len(database_bytes)?;
    Ok(hashed.finish().0.sha256.0 == digest)
}

/// A search through the layers of a backup for its one database.
struct Search<'a> {
    key: Option<&'a LegacyKey>,
    scratch: &'a Utf8Path,
    database: &'a mut File,
    /// The name of the archive entry that held the database.
    found: Option<String>,
    /// The error to return if no database is found.
    missing: BackupImportError,
}

impl Search<'_> {
    /// Searches a backup that is being imported for its etcd database, and writes that to `self.database`.
    ///
    /// Detects the format of `source` from its first bytes, and recurses into compression and archive layers. `name` is
    /// the archive entry being read. Anything unknown is skipped, because archives also hold certificates and
    /// manifests, so `Ok` does not mean that a database was found. A second database is an error.
    fn layer(&mut self, source: &mut dyn Read, name: &str, depth: usize) -> Result<(), BackupImportError> {
        if depth > MAX_DEPTH {
            return Err(BackupImportError::TooDeep(MAX_DEPTH));
        }

        let mut head = Vec::new();
        (&mut *source).take(HEAD_BYTES).read_to_end(&mut head).map_err(BackupImportError::Packed)?;
        let mut whole = BufReader::with_capacity(CHUNK_BYTES, head.as_slice().chain(source));

        let mut decoder: Box<dyn Read + '_> = match Format::of(&head) {
            Format::Gzip => Box::new(MultiGzDecoder::new(whole)),
            Format::Zlib => Box::new(ZlibDecoder::new(whole)),
            Format::Zstd => Box::new(zstd::Decoder::with_buffer(whole).map_err(BackupImportError::Packed)?),
            Format::Xz => Box::new(XzReader::new_mem_limit(whole, true, XZ_MEMORY_KIB)),
            Format::Bzip2 => Box::new(MultiBzDecoder::new(whole)),
            Format::Lzw => Box::new(LzwDecoder::new(whole)),
            Format::Tar => return self.tar(&mut whole, depth),
            Format::Zip => return self.zip(&mut whole, depth),
            Format::Database => {
                return self.record_database(name).and_then(|()| copy(&mut whole, self.database, self.scratch));
            }
            Format::GoEncrypted => return self.record_database(name).and_then(|()| self.decrypt(&mut whole)),
            Format::Encrypted(tool) => {
                // Another tool encrypted this. Report that only if no other entry holds a database.
                self.missing = BackupImportError::Encrypted(tool);
                return Ok(());
            }
            Format::Unknown => return Ok(()),
        };

        self.layer(&mut decoder, name, depth + 1)?;
        // The checksum of a compressed stream is at its end.
        io::copy(&mut decoder, &mut io::sink()).map(drop).map_err(BackupImportError::Packed)
    }

    fn record_database(&mut self, name: &str) -> Result<(), BackupImportError> {
        let name: String = name.chars().take(200).collect();
        self.found.replace(name.clone()).map_or(Ok(()), |first| Err(BackupImportError::Ambiguous(first, name)))
    }

    fn decrypt(&mut self, source: &mut dyn Read) -> Result<(), BackupImportError> {
        source.read_exact(&mut [0; ENCRYPTED_MAGIC.len()]).map_err(BackupImportError::Packed)?;
        let key = self.key.ok_or(BackupImportError::NoKey)?;
        decrypt::decrypt(key, source, |bytes| self.database.write_all(bytes).map_err(scratch_error(self.scratch)))
    }

    fn tar(&mut self, source: &mut dyn Read, depth: usize) -> Result<(), BackupImportError> {
        self.missing = BackupImportError::NoDatabase;
        let budget = Cell::new(TAR_HEADER_BYTES);
        let mut archive = tar::Archive::new(Limited { source, budget: &budget });
        for entry in archive.entries().map_err(BackupImportError::Packed)? {
            let mut entry = entry.map_err(BackupImportError::Packed)?;
            let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
            budget.set(usize::MAX);
            self.layer(&mut entry, &name, depth + 1)?;
            io::copy(&mut entry, &mut io::sink()).map_err(BackupImportError::Packed)?;
            budget.set(TAR_HEADER_BYTES);
        }
        Ok(())
    }

    /// Spools to a file, because Go's `archive/zip` writes an entry's size only after its data.
    fn zip(&mut self, source: &mut dyn Read, depth: usize) -> Result<(), BackupImportError> {
        self.missing = BackupImportError::NoDatabase;
        let failed = |error| match error {
            ZipError::UnsupportedArchive(ZipError::PASSWORD_REQUIRED) => BackupImportError::Encrypted("zip"),
            ZipError::Io(_) | ZipError::InvalidArchive(_) => BackupImportError::Packed(error.into()),
            _ => BackupImportError::UnknownFormat,
        };
        let mut spool = TempFile::new(self.scratch).map_err(scratch_error(self.scratch))?;
        copy(source, spool.file(), self.scratch)?;
        let mut archive = ZipArchive::new(spool.file()).map_err(failed)?;
        for index in 0..archive.len() {
            let mut entry = archive.by_index(index).map_err(failed)?;
            let name = String::from_utf8_lossy(entry.name_raw()).into_owned();
            self.layer(&mut entry, &name, depth + 1)?;
            io::copy(&mut entry, &mut io::sink()).map_err(BackupImportError::Packed)?;
        }
        Ok(())
    }
}

/// Bounds the extended headers that the tar crate reads into memory (S22).
struct Limited<'a> {
    source: &'a mut dyn Read,
    budget: &'a Cell<usize>,
}

impl Read for Limited<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(buffer)?;
        let left = self.budget.get().checked_sub(read).ok_or_else(|| io::Error::other("tar header is too large"))?;
        self.budget.set(left);
        Ok(read)
    }
}

/// Like [`io::copy`], but tells a damaged backup from a full disk.
fn copy(mut source: &mut dyn Read, file: &mut File, scratch: &Utf8Path) -> Result<(), BackupImportError> {
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        match fill(&mut source, &mut chunk).map_err(BackupImportError::Packed)? {
            0 => return Ok(()),
            read => file.write_all(&chunk[..read]).map_err(scratch_error(scratch))?,
        }
    }
}

fn scratch_error(dir: &Utf8Path) -> impl Fn(io::Error) -> BackupImportError + Copy {
    move |source| BackupImportError::Scratch { folder: dir.to_owned(), source }
}
