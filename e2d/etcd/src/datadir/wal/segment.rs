//! Parses one WAL segment: framing, padding, CRCs and torn writes.
//!
//! A frame is an 8-byte little-endian length, a protobuf `Record`, and zero padding to a multiple of 8. If the
//! length's highest bit is set, its top byte holds the padding size. Segments are preallocated, so a zero length
//! marks the end.

use camino::Utf8Path;
use prost::Message;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

/// The largest record that is read. By default, etcd limits requests to 1.5 MiB.
const MAX_RECORD_BYTES: u64 = 128 << 20;
/// The most data that is scanned after the last record. etcd preallocates 64 MB per segment.
const MAX_TAIL_BYTES: u64 = 1 << 30;
/// The smallest unit that a disk writes atomically (etcd's `minSectorSize`).
const SECTOR: u64 = 512;
const FRAME: u64 = 8;

/// The type of a WAL record. CRC records are handled in this module and never returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Metadata,
    Entry,
    State,
    Snapshot,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step<'a> {
    Record {
        kind: Kind,
        data: &'a [u8],
    },
    /// The segment ends cleanly.
    End,
    /// The newest segment ends in a partially written record.
    Torn {
        lost_bytes: u64,
    },
    /// Corruption that a crash cannot explain.
    Damaged(&'static str),
}

#[derive(Message)]
pub(super) struct Record {
    #[prost(int64, tag = "1")]
    pub(super) kind: i64,
    #[prost(uint32, tag = "2")]
    pub(super) crc: u32,
    #[prost(bytes, tag = "3")]
    pub(super) data: Vec<u8>,
}

pub(super) struct Segment {
    file: BufReader<File>,
    size: u64,
    offset: u64,
    crc: u32,
    record: Record,
}

enum Fault {
    /// A partial write, which a crash explains if it is the last frame.
    Torn,
    /// Corruption that a crash cannot explain.
    Damaged(&'static str),
}

impl Segment {
    /// Opens a segment. `crc` is the running CRC at the end of the previous segment.
    pub(super) fn open(path: &Utf8Path, crc: u32) -> io::Result<Self> {
        let file = File::open(path)?;
        let size = file.metadata()?.len();
        Ok(Self { file: BufReader::with_capacity(1 << 16, file), size, offset: 0, crc, record: Record::default() })
    }

    /// Returns the offset of the next frame, just after the last complete record.
    pub(super) fn offset(&self) -> u64 {
        self.offset
    }

    pub(super) fn crc(&self) -> u32 {
        self.crc
    }

    /// Reads the next record, verifying and skipping CRC records. Do not call this again after any other result.
    pub(super) fn next(&mut self, is_last: bool) -> io::Result<Step<'_>> {
        loop {
            let frame = match self.size.saturating_sub(self.offset) {
                0 => return Ok(Step::End),
                1..FRAME => Err(Fault::Torn),
                _ => match self.length()? {
                    0 if is_last => return self.classify_tail(),
                    0 => return Ok(Step::End),
                    length => self.frame(length)?,
                },
            };
            match frame {
                Ok(None) => {}
                Ok(Some(kind)) => return Ok(Step::Record { kind, data: &self.record.data }),
                Err(Fault::Torn) if is_last => return self.classify_tail(),
                Err(Fault::Torn) => return Ok(Step::Damaged("truncated record before the last WAL segment")),
                Err(Fault::Damaged(what)) => return Ok(Step::Damaged(what)),
            }
        }
    }

    /// Reads the next frame's length field, which is zero in preallocated space.
    fn length(&mut self) -> io::Result<u64> {
        let mut bytes = [0; FRAME as usize];
        self.file.read_exact(&mut bytes)?;
        Ok(u64::from_le_bytes(bytes))
    }

    /// Reads and verifies the WAL record that follows `length_field`. On success, stores it in `self.record`, and
    /// advances the offset and the running CRC.
    ///
    /// Returns the record's type, or `None` for a CRC record, which only links a segment to the previous one. The outer
    /// error is an I/O failure, and the inner one a partly written (torn) or corrupt record.
    fn frame(&mut self, length_field: u64) -> io::Result<Result<Option<Kind>, Fault>> {
        let (record_bytes, padding) = split(length_field);
        let padded_bytes = record_bytes + padding;
        let remaining_bytes = self.size - self.offset - FRAME;
        if padded_bytes > remaining_bytes {
            return Ok(Err(Fault::Torn));
        }
        if padded_bytes > MAX_RECORD_BYTES {
            return Ok(Err(Fault::Damaged("record exceeds 128 MiB")));
        }

        let mut frame = vec![0; padded_bytes as usize];
        self.file.read_exact(&mut frame)?;

        // An invalid record with an all-zero sector is an interrupted write, not corruption.
        let torn_or_damaged =
            |what| if has_empty_sector(&frame, self.offset + FRAME) { Fault::Torn } else { Fault::Damaged(what) };
        let Some(Ok(record)) = frame.get(..record_bytes as usize).map(Record::decode) else {
            return Ok(Err(torn_or_damaged("record is not valid protobuf")));
        };

        let kind = match record.kind {
            1 => Some(Kind::Metadata),
            2 => Some(Kind::Entry),
            3 => Some(Kind::State),
            4 => None,
            5 => Some(Kind::Snapshot),
            _ => return Ok(Err(torn_or_damaged("unknown record type"))),
        };

        if kind.is_some() {
            let crc = crc32c::crc32c_append(self.crc, &record.data);
            if record.crc != crc {
                return Ok(Err(torn_or_damaged("record CRC mismatch")));
            }
            self.crc = crc;
        } else {
            // Older segments may have been purged, so the first remaining one starts the CRC chain.
            if self.crc != 0 && record.crc != self.crc {
                return Ok(Err(Fault::Damaged("CRC does not match the previous WAL segment")));
            }
            self.crc = record.crc;
        }

        self.record = record;
        self.offset += FRAME + padded_bytes;
        Ok(Ok(kind))
    }

    /// Classifies what follows the last valid record of the newest WAL segment.
    ///
    /// Only zeros are a clean end. Other data is a write that a crash interrupted (torn), and `lost_bytes` is its
    /// length up to the last nonzero byte. If valid records follow, the segment counts as damaged instead.
    fn classify_tail(&mut self) -> io::Result<Step<'_>> {
        if self.size - self.offset > MAX_TAIL_BYTES {
            return Ok(Step::Damaged("more than 1 GiB follows the last record"));
        }

        self.file.seek(SeekFrom::Start(self.offset))?;
        let mut tail = Vec::new();
        let mut lost_bytes = 0;
        let mut scanned_bytes = 0;
        let mut buffer = vec![0; 1 << 16];
        let zeros = buffer.clone();

        loop {
            let count = self.file.read(&mut buffer)?;
            let Some(chunk) = buffer.get(..count).filter(|chunk| !chunk.is_empty()) else { break };

            // Most of the tail is preallocated zeros, so compare whole chunks before scanning bytes.
            let last_nonzero = if zeros.starts_with(chunk) { None } else { chunk.iter().rposition(|&byte| byte != 0) };
            if let Some(last) = last_nonzero {
                lost_bytes = scanned_bytes + last as u64 + 1;
            }

            // Buffer the tail only up to its last nonzero chunk.
            let has_unbuffered_data = lost_bytes > tail.len() as u64;
            if has_unbuffered_data && lost_bytes <= MAX_RECORD_BYTES {
                // Fill in the all-zero chunks that were skipped.
                tail.resize(scanned_bytes as usize, 0);
                tail.extend_from_slice(chunk);
            }
            scanned_bytes += count as u64;
        }

        if lost_bytes == 0 {
            return Ok(Step::End);
        }
        if has_intact_records(&tail) {
            return Ok(Step::Damaged("truncated record is followed by valid records"));
        }
        Ok(Step::Torn { lost_bytes })
    }
}

/// Encodes a hard state as a frame that continues the CRC chain from `crc`.
pub(super) fn encode_state_frame(crc: u32, state: &[u8]) -> Vec<u8> {
    let record = Record { kind: 3, crc: crc32c::crc32c_append(crc, state), data: state.to_vec() }.encode_to_vec();
    let padding = record.len().next_multiple_of(FRAME as usize) - record.len();
    let mark = if padding == 0 { 0 } else { (0x80 | padding as u64) << 56 };
    [&(record.len() as u64 | mark).to_le_bytes(), record.as_slice(), &vec![0; padding]].concat()
}

/// Splits a length field into the record size and the padding size.
fn split(length: u64) -> (u64, u64) {
    let padding = if length >> 63 == 1 { length >> 56 & 7 } else { 0 };
    (length & !(0xff << 56), padding)
}

/// Returns whether any disk sector of the frame is all zeros, and so was never written (etcd's `isTornEntry`).
fn has_empty_sector(mut frame: &[u8], mut offset: u64) -> bool {
    while !frame.is_empty() {
        let length = ((SECTOR - offset % SECTOR) as usize).min(frame.len());
        let (sector, rest) = frame.split_at(length);
        if sector.iter().all(|&byte| byte == 0) {
            return true;
        }
        frame = rest;
        offset += length as u64;
    }
    false
}

/// Returns whether the data after an invalid frame contains two consecutive records with chained CRCs.
fn has_intact_records(rest: &[u8]) -> bool {
    let aligned = (FRAME as usize..rest.len()).step_by(FRAME as usize);
    aligned.filter_map(|at| record_at(rest, at)).any(|(record, next)| {
        record_at(rest, next).is_some_and(|(second, _)| {
            second.kind != 4 && second.crc == crc32c::crc32c_append(record.crc, &second.data) && !second.data.is_empty()
        })
    })
}

/// Decodes the record at an offset, and returns it with the offset of the next frame.
fn record_at(rest: &[u8], at: usize) -> Option<(Record, usize)> {
    let (length, body) = rest.get(at..)?.split_first_chunk::<{ FRAME as usize }>()?;
    let (bytes, padding) = split(u64::from_le_bytes(*length));
    // A record starts with the tag of its type field. Check that first, because decoding is expensive.
    if bytes == 0 || bytes > body.len() as u64 || body.first() != Some(&0x08) {
        return None;
    }
    let record = Record::decode(body.get(..bytes as usize)?).ok()?;
    (1..=5).contains(&record.kind).then_some((record, at + FRAME as usize + (bytes + padding) as usize))
}
