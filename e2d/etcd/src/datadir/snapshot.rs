//! Reads etcd's raft snapshots, `member/snap/<term>-<index>.snap`.
//!
//! Only the newest intact snapshot's position and voters are extracted, in constant memory. Sources:
//! `server/etcdserver/api/snap/snapshotter.go`, `snappb/snap.proto`, `raftpb/raft.proto`.

use super::Position;
use camino::Utf8Path;
use e2d_core::base::id::MemberId;
use prost::Message;
use std::io::{self, Read};

/// How much of a snapshot's tail is buffered. The metadata is at the end and is always smaller than this.
const TAIL_BYTES: usize = 4096;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Snapshot {
    pub(super) position: Position,
    pub(super) voters: Vec<MemberId>,
}

#[derive(Message)]
struct Metadata {
    #[prost(message, optional, tag = "1")]
    members: Option<Members>,
}

#[derive(Message)]
struct Members {
    #[prost(uint64, repeated, packed = "false", tag = "1")]
    voters: Vec<u64>,
}

/// Returns the newest snapshot that has a valid CRC.
pub(super) fn newest(dir: &Utf8Path) -> io::Result<Option<Snapshot>> {
    let names = match super::names(dir) {
        Ok(names) => names,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(e) => return Err(e),
    };
    let mut found: Vec<_> = names.iter().filter_map(|name| Some((position(name)?, dir.join(name)))).collect();
    found.sort_unstable_by(|a, b| b.cmp(a));
    for (position, path) in found {
        if let Some(voters) = voters(&path)? {
            return Ok(Some(Snapshot { position, voters }));
        }
    }
    Ok(None)
}

fn position(name: &str) -> Option<Position> {
    let (term, index) = name.strip_suffix(".snap")?.split_once('-')?;
    let number = |text: &str| if text.len() == 16 { u64::from_str_radix(text, 16).ok() } else { None };
    Some(Position { term: number(term)?, index: number(index)? })
}

/// Returns the voting members in one of etcd's raft snapshot files, or `None` if the file is corrupt. The list is empty
/// if the CRC matches but the metadata cannot be parsed.
///
/// The file is a protobuf message with a CRC followed by a payload. The payload is another message, with data followed
/// by metadata. It is parsed by hand, so that memory use does not grow with the file.
fn voters(path: &Utf8Path) -> io::Result<Option<Vec<MemberId>>> {
    let mut file = io::BufReader::new(std::fs::File::open(path)?);

    // 0x08 and 0x12 are the protobuf tags of the CRC and the payload.
    let crc = match (byte(&mut file)?, varint(&mut file)?) {
        (Some(0x08), Some(crc)) if crc != 0 => crc,
        _ => return Ok(None),
    };
    let length = match (byte(&mut file)?, varint(&mut file)?) {
        (Some(0x12), Some(length)) if length != 0 => length,
        _ => return Ok(None),
    };

    // Checksum the whole payload, but keep only its first and last bytes, which locate and hold the metadata.
    let mut buffer = vec![0; 1 << 16];
    let mut checksum = 0;
    let mut read_bytes = 0;
    let mut payload_head = Vec::new();
    let mut payload_tail = Vec::new();
    loop {
        let count = file.read(&mut buffer)?;
        if count == 0 {
            break;
        }

        let part = buffer.get(..count).unwrap_or_default();
        checksum = crc32c::crc32c_append(checksum, part);
        read_bytes += count as u64;

        if payload_head.is_empty() {
            payload_head.extend_from_slice(part.get(..16).unwrap_or(part));
        }
        payload_tail.extend_from_slice(part);
        payload_tail.drain(..payload_tail.len().saturating_sub(TAIL_BYTES));
    }

    let is_intact = read_bytes == length && u64::from(checksum) == crc;
    if !is_intact {
        return Ok(None);
    }
    Ok(Some(metadata(&payload_head, &payload_tail, length).unwrap_or_default()))
}

/// Parses the voters from the metadata, given the payload's first bytes, last bytes and total length. Returns `None` if
/// the metadata is missing.
fn metadata(mut start: &[u8], end: &[u8], length: u64) -> Option<Vec<MemberId>> {
    let before = start.len();
    let data_end = match byte(&mut start).ok()?? {
        0x0a => {
            let data = varint(&mut start).ok()??;
            (before - start.len()) as u64 + data
        }
        _ => 0,
    };
    let at = end.len().checked_sub(usize::try_from(length.checked_sub(data_end)?).ok()?)?;
    let mut rest = end.get(at..)?;
    let (Some(0x12), Some(length)) = (byte(&mut rest).ok()?, varint(&mut rest).ok()?) else { return None };
    let metadata = Metadata::decode(rest.get(..usize::try_from(length).ok()?)?).ok()?;
    Some(metadata.members?.voters.into_iter().map(MemberId).collect())
}

fn byte(reader: &mut impl Read) -> io::Result<Option<u8>> {
    let mut byte = [0];
    Ok((reader.read(&mut byte)? == 1).then_some(byte[0]))
}

fn varint(reader: &mut impl Read) -> io::Result<Option<u64>> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let Some(byte) = byte(reader)? else { return Ok(None) };
        value |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Ok(Some(value));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(data: &[u8]) -> Vec<u8> {
        #[derive(prost::Message)]
        struct Snapshot {
            #[prost(uint32, tag = "1")]
            crc: u32,
            #[prost(bytes, tag = "2")]
            data: Vec<u8>,
        }
        prost::Message::encode_to_vec(&Snapshot { crc: crc32c::crc32c_append(0, data), data: data.to_vec() })
    }

    #[test]
    fn corrupt_snapshot_falls_back_to_the_previous_one() {
        let dir = tempfile::tempdir().unwrap();
        let path = Utf8Path::from_path(dir.path()).unwrap();
        assert_eq!(newest(&path.join("absent")).unwrap(), None);
        let name = |term, index| path.join(format!("{term:016x}-{index:016x}.snap"));
        std::fs::write(name(2, 10), file(&vec![7; 100_000])).unwrap();
        std::fs::write(name(2, 20), &file(b"later")[..8]).unwrap();
        std::fs::write(name(3, 5), [file(b"trailing"), vec![0]].concat()).unwrap();
        std::fs::write(name(4, 1), b"").unwrap();
        std::fs::write(path.join("000000000000000a.snap.db"), b"").unwrap();
        let position = || newest(path).unwrap().map(|snapshot| snapshot.position);
        assert_eq!(position(), Some(Position { term: 2, index: 10 }));
        std::fs::write(name(2, 20), file(b"later")).unwrap();
        assert_eq!(position(), Some(Position { term: 2, index: 20 }));
    }

    proptest::proptest! {
        #[test]
        fn arbitrary_snapshot_file_never_causes_a_panic_or_error(bytes: Vec<u8>) {
            let dir = tempfile::tempdir().unwrap();
            let path = Utf8Path::from_path(dir.path()).unwrap().join("0000000000000001-0000000000000001.snap");
            std::fs::write(&path, bytes).unwrap();
            voters(&path).unwrap();
        }
    }
}
