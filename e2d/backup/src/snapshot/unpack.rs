//! Decodes a snapshot that is being downloaded into a temporary file, on a blocking thread.

use super::Manifest;
use super::decode::{Checksums, DecodeError, decode_with};
use super::read::FetchError;
use super::temp_file::TempFile;
use crate::database::{self, Database, Position};
use crate::disk_reserve::DiskSpace;
use crate::keys::DataKey;
use crate::page_cache;
use crate::pipe::{self, ThreadReader};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_pace::Writeback;
use rustix::fs::Advice;
use std::fs::File;
use std::io::{self, BufWriter, Seek as _, Write};
use std::num::NonZeroU64;
use std::ops::Range;

/// Allowance for file system overhead.
const OVERHEAD_BYTES: u64 = 1024 * 1024;
/// How much is written between requests for writeback, unless the job is paced.
const WRITEBACK_BYTES: u64 = 4 * 1024 * 1024;
/// A manifest that states a larger database is refused for lack of space, before its data is read.
const MAX_ABRIDGED_BYTES: u64 = 64 << 30;

/// A snapshot's stored data, and what is needed to unpack it.
pub(super) struct Source {
    pub(super) stored: ThreadReader,
    pub(super) manifest: Manifest,
    pub(super) key: Option<DataKey>,
    pub(super) checksums: Checksums,
    /// Whether a reserve of disk space must stay free throughout, for an etcd on the same disk.
    pub(super) protects_etcd: bool,
    pub(super) dir: Utf8PathBuf,
}

impl Source {
    /// Decrypts, decompresses and verifies the data into a temporary file. Returns the file, positioned at its end.
    ///
    /// Fails before writing if the database would not fit.
    pub(super) fn unpack(mut self) -> Result<TempFile, FetchError> {
        let mut temp_file = TempFile::new(&self.dir).map_err(|source| self.file_error(source))?;

        let file = self.writer(&mut temp_file, self.manifest.plain.size_bytes)?;
        self.decode_into(file).map_err(|source| self.classify(&temp_file, source))?;

        temp_file.file().seek(io::SeekFrom::End(0)).map_err(|source| self.file_error(source))?;
        Ok(temp_file)
    }

    /// Like [`Self::unpack`], but writes an abridged copy, and returns what `read` finds in it. Returns `None` if the
    /// database does not suit that.
    pub(super) fn read_abridged<T>(
        mut self,
        keeps_value: impl Fn(Position, &[u8]) -> bool + Send,
        read: impl FnOnce(Database<&mut File>) -> Option<T>,
    ) -> Result<Option<T>, FetchError> {
        if self.manifest.plain.size_bytes > MAX_ABRIDGED_BYTES {
            return Ok(None);
        }
        let mut temp_file = TempFile::new(&self.dir).map_err(|source| self.file_error(source))?;

        // The size of the copy depends on that of the values, so only the writer can find that it does not fit.
        let file = BufWriter::with_capacity(pipe::CHUNK_BYTES, self.writer(&mut temp_file, 0)?);
        let mut sink = database::abridger(file, keeps_value);
        let abridged = self.decode_into(&mut sink).and_then(|()| sink.finish().map_err(DecodeError::Plain));
        let has_given_up = sink.has_given_up();
        drop(sink);

        match abridged {
            Ok(abridged) => Ok(abridged.database(temp_file.file()).ok().and_then(read)),
            Err(_) if has_given_up => Ok(None),
            Err(source) => Err(self.classify(&temp_file, source)),
        }
    }

    /// Returns a writer for the file, if the disk has space for `size_bytes`.
    fn writer<'a>(&self, temp_file: &'a mut TempFile, size_bytes: u64) -> Result<ReserveWriter<'a>, FetchError> {
        let space = temp_file.space().map_err(|source| self.file_error(source))?;
        let reserved_bytes = self.reserved_bytes(&space);
        let needed_bytes = needed_bytes(size_bytes, reserved_bytes);
        if space.available_bytes < needed_bytes {
            let available_bytes = space.available_bytes;
            return Err(FetchError::NoSpace { path: self.dir.clone(), needed_bytes, available_bytes });
        }

        Ok(ReserveWriter { file: temp_file.file(), reserved_bytes, flushing: self.flushing() })
    }

    fn reserved_bytes(&self, space: &DiskSpace) -> u64 {
        if self.protects_etcd { space.reserved_bytes() } else { 0 }
    }

    fn flushing(&self) -> Flushing {
        match Writeback::of_current_job() {
            // A slowed job can outlast the 30 s for which Linux keeps dirty pages.
            Some(writeback) => Flushing::Paced(writeback),
            None if self.protects_etcd && page_cache::can_hold(self.manifest.plain.size_bytes) => Flushing::Never,
            None => Flushing::Eager(0..0),
        }
    }

    fn decode_into(&mut self, sink: impl Write + Send) -> Result<(), DecodeError> {
        let Self { stored, manifest, key, checksums, .. } = self;
        let decode = |plain: &mut _| decode_with(stored, manifest, key.as_ref(), *checksums, &mut Paced(plain));
        pipe::write_in_thread(sink, decode).map_err(DecodeError::Plain).flatten()
    }

    fn classify(&self, temp_file: &TempFile, source: DecodeError) -> FetchError {
        // Measure again, because other processes also write to this disk.
        let (available_bytes, reserved_bytes) =
            temp_file.space().map_or((0, 0), |space| (space.available_bytes, self.reserved_bytes(&space)));
        classify_decode_error(&self.manifest, &self.dir, available_bytes, reserved_bytes, source)
    }

    fn file_error(&self, source: io::Error) -> FetchError {
        FetchError::File { path: self.dir.clone(), source }
    }
}

/// Writes no faster than the current job may.
struct Paced<W>(W);

impl<W: Write> Write for Paced<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.0.write(bytes)?;
        e2d_pace::spend_blocking(written);
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// When a file's pages go to the disk. Left to the kernel, they would go in bursts that delay etcd's fsyncs.
enum Flushing {
    /// The file is deleted before the kernel writes it.
    Never,
    /// As soon as possible, without waiting. Writeback of this byte range has not started.
    Eager(Range<u64>),
    Paced(Writeback),
}

/// A file writer that fails once the free disk space drops below the reserve.
struct ReserveWriter<'a> {
    file: &'a mut File,
    reserved_bytes: u64,
    flushing: Flushing,
}

impl Write for ReserveWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.reserved_bytes > 0 && DiskSpace::of(self.file)?.available_bytes < self.reserved_bytes {
            return Err(io::ErrorKind::StorageFull.into());
        }

        match &mut self.flushing {
            Flushing::Never => self.file.write(bytes),
            Flushing::Paced(writeback) => writeback.to(self.file).write(bytes),
            Flushing::Eager(range) => {
                let written = self.file.write(bytes)?;
                range.end += written as u64;
                if let Some(length) = NonZeroU64::new(range.end - range.start).filter(|of| of.get() >= WRITEBACK_BYTES)
                {
                    // Linux starts writing these pages without waiting, and keeps them cached because they are dirty.
                    let _ = rustix::fs::fadvise(&*self.file, range.start, Some(length), Advice::DontNeed);
                    range.start = range.end;
                }
                Ok(written)
            }
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Returns the free space that writing a file takes.
fn needed_bytes(size_bytes: u64, reserved_bytes: u64) -> u64 {
    size_bytes.saturating_add(OVERHEAD_BYTES.max(reserved_bytes))
}

/// Converts a decode error. A local write failure is reported with its path, and not as a corrupt snapshot.
fn classify_decode_error(
    manifest: &Manifest,
    dir: &Utf8Path,
    available_bytes: u64,
    reserved_bytes: u64,
    source: DecodeError,
) -> FetchError {
    let path = dir.to_owned();
    match source {
        DecodeError::Plain(source)
            if matches!(source.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) =>
        {
            let needed_bytes = needed_bytes(manifest.plain.size_bytes, reserved_bytes);
            FetchError::NoSpace { path, needed_bytes, available_bytes }
        }
        DecodeError::Plain(source) => FetchError::File { path, source },
        source => FetchError::Decode { archive: manifest.name(), source },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::io::Errno;

    /// S15 S21: the error for a disk that fills up during extraction gives the path and the space needed.
    #[test]
    fn full_disk_error_reports_path_and_needed_space() {
        let manifest = include_bytes!("../../tests/data/golden/manifest-v1.json");
        let manifest = Manifest::decode(manifest).unwrap().manifest;
        let classify =
            |errno: Errno| classify_decode_error(&manifest, "/scratch".into(), 9, 0, DecodeError::Plain(errno.into()));
        for errno in [Errno::NOSPC, Errno::DQUOT] {
            let error = classify(errno);
            let needed = (manifest.plain.size_bytes + OVERHEAD_BYTES).div_ceil(1 << 20);
            assert_eq!(
                error.to_string(),
                format!("not enough disk space for /scratch: need {needed} MiB, 0 MiB available")
            );
            assert!(!error.is_damage());
        }
        assert_eq!(classify(Errno::IO).to_string(), "cannot write /scratch");
    }

    /// An abridged copy finds out only while it is written that it would eat into the reserve.
    #[test]
    fn full_disk_error_counts_the_reserve_as_needed() {
        const RESERVED_BYTES: u64 = 1 << 30;
        let manifest = include_bytes!("../../tests/data/golden/manifest-v1.json");
        let manifest = Manifest::decode(manifest).unwrap().manifest;
        let full = DecodeError::Plain(io::ErrorKind::StorageFull.into());

        let error = classify_decode_error(&manifest, "/scratch".into(), RESERVED_BYTES - 1, RESERVED_BYTES, full);

        let FetchError::NoSpace { needed_bytes, .. } = error else { panic!("{error}") };
        assert_eq!(needed_bytes, manifest.plain.size_bytes + RESERVED_BYTES);
    }
}
