//! Tests the WAL reader on synthetic logs: intact, torn, corrupt and malicious.

use super::segment::Record;
use super::*;
use crc32c::crc32c_append;
use proptest::prelude::*;

const CLUSTER: u64 = 0xc1;
const MEMBER: u64 = 0x3e;

/// Builds WAL segments in etcd's format.
struct Writer {
    bytes: Vec<u8>,
    crc: u32,
}

impl Writer {
    fn first() -> Self {
        let mut writer = Self::after(0);
        writer.put(5, &SnapshotRecord { index: 0, term: 0 });
        writer
    }

    /// Starts a segment that continues the CRC chain from `crc`.
    fn after(crc: u32) -> Self {
        let mut writer = Self { bytes: Vec::new(), crc };
        writer.frame(&Record { kind: 4, crc, data: Vec::new() });
        writer.put(1, &Metadata { node: MEMBER, cluster: CLUSTER });
        writer
    }

    fn put(&mut self, kind: i64, message: &impl Message) {
        let data = message.encode_to_vec();
        self.crc = crc32c_append(self.crc, &data);
        self.frame(&Record { kind, crc: self.crc, data });
    }

    fn entry(&mut self, term: u64, index: u64, data: &[u8]) {
        self.put(2, &Entry { kind: 0, term, index, data: data.to_vec() });
    }

    fn state(&mut self, term: u64, commit: u64) {
        self.put(3, &State { term, vote: MEMBER, commit });
    }

    fn frame(&mut self, record: &Record) {
        let record = record.encode_to_vec();
        let padding = (8 - record.len() % 8) % 8;
        let top = if padding == 0 { 0 } else { (0x80 | padding as u64) << 56 };
        self.bytes.extend((record.len() as u64 | top).to_le_bytes());
        self.bytes.extend(record);
        self.bytes.extend(std::iter::repeat_n(0, padding));
    }

    /// Returns the segment with trailing zeros, like etcd's preallocated files.
    fn preallocated(&self) -> Vec<u8> {
        let mut bytes = self.bytes.clone();
        bytes.resize(bytes.len() + 4096, 0);
        bytes
    }
}

fn read_segments(segments: &[(u64, &[u8])]) -> Result<Wal, WalError> {
    let dir = tempfile::tempdir().unwrap();
    for (sequence, bytes) in segments {
        std::fs::write(dir.path().join(format!("{sequence:016x}-{:016x}.wal", 0)), bytes).unwrap();
    }
    std::fs::write(dir.path().join("0.tmp"), b"next").unwrap();
    read(Utf8Path::from_path(dir.path()).unwrap())
}

fn damage(result: Result<Wal, WalError>) -> (u64, String) {
    match result.unwrap_err() {
        WalError::Damaged { offset, what, .. } => (offset, what),
        other => panic!("{other}"),
    }
}

/// Writes ten 300-byte entries, each followed by a hard state that commits the previous entry.
fn ten_entries() -> Writer {
    let mut writer = Writer::first();
    for index in 1..=10 {
        writer.entry(2, index, &[b'x'; 300]);
        writer.state(2, index - 1);
    }
    writer
}

#[test]
fn last_entry_and_hard_state_are_read() {
    let wal = read_segments(&[(0, &ten_entries().preallocated())]).unwrap();
    assert_eq!((wal.cluster, wal.member), (ClusterId(CLUSTER), MemberId(MEMBER)));
    assert_eq!(wal.last, Position { term: 2, index: 10 });
    assert_eq!(wal.hard_state, HardState { term: 2, vote: Some(MemberId(MEMBER)), commit: 9 });
    assert_eq!(wal.torn, None);
}

#[test]
fn new_term_overwrites_uncommitted_entries() {
    let mut writer = ten_entries();
    writer.entry(3, 9, b"other");
    writer.state(3, 8);
    assert_eq!(read_segments(&[(0, &writer.bytes)]).unwrap().last, Position { term: 3, index: 9 });
}

#[test]
fn committed_snapshot_advances_the_last_position() {
    let mut writer = ten_entries();
    writer.put(5, &SnapshotRecord { index: 500, term: 4 });
    let before = read_segments(&[(0, &writer.bytes)]).unwrap();
    assert_eq!(before.last.index, 10, "an uncommitted snapshot record is ignored");
    writer.state(4, 500);
    let wal = read_segments(&[(0, &writer.bytes)]).unwrap();
    assert_eq!((wal.last, wal.snapshot.index), (Position { term: 4, index: 500 }, 500));
    writer.entry(4, 501, b"");
    assert_eq!(read_segments(&[(0, &writer.bytes)]).unwrap().last.index, 501);
}

#[test]
fn uncommitted_snapshot_does_not_hide_the_previous_one() {
    let mut writer = ten_entries();
    writer.put(5, &SnapshotRecord { index: 500, term: 4 });
    writer.state(4, 500);
    writer.put(5, &SnapshotRecord { index: 900, term: 5 });

    let wal = read_segments(&[(0, &writer.bytes)]).unwrap();
    assert_eq!(wal.snapshot, Position { term: 4, index: 500 });
    assert_eq!(wal.last, wal.snapshot);
}

#[test]
fn segments_must_form_an_unbroken_crc_chain() {
    let first = ten_entries();
    let mut second = Writer::after(first.crc);
    second.entry(2, 11, b"");
    let wal = read_segments(&[(4, &first.bytes), (5, &second.bytes)]).unwrap();
    assert_eq!(wal.last.index, 11);
    assert_eq!(read_segments(&[(5, &second.bytes)]).unwrap().last.index, 11, "older segments may have been purged");

    let what = |result| damage(result).1;
    assert_eq!(what(read_segments(&[(3, &first.bytes), (5, &second.bytes)])), "previous WAL segment is missing");
    let unrelated = Writer::after(first.crc ^ 1);
    let error = what(read_segments(&[(4, &first.bytes), (5, &unrelated.bytes)]));
    assert_eq!(error, "CRC does not match the previous WAL segment");
    // Only the newest segment may end in a torn record.
    let cut = &first.bytes[..first.bytes.len() - 20];
    assert_eq!(what(read_segments(&[(4, cut), (5, &second.bytes)])), "truncated record before the last WAL segment");
}

#[test]
fn segment_of_another_member_is_detected() {
    let first = ten_entries();
    let mut second = Writer { bytes: Vec::new(), crc: first.crc };
    second.frame(&Record { kind: 4, crc: first.crc, data: Vec::new() });
    second.put(1, &Metadata { node: MEMBER + 1, cluster: CLUSTER });
    assert_eq!(
        damage(read_segments(&[(0, &first.bytes), (1, &second.bytes)])).1,
        "WAL segments belong to different members"
    );
}

#[test]
fn missing_entries_are_detected() {
    let mut writer = ten_entries();
    writer.entry(2, 12, b"");
    assert_eq!(damage(read_segments(&[(0, &writer.bytes)])).1, "raft entries are missing");
}

#[test]
fn flipped_byte_is_reported_with_offset_and_member_ids() {
    let writer = ten_entries();
    let mut bytes = writer.preallocated();
    let middle = writer.bytes.len() / 2;
    bytes[middle] ^= 0xff;
    match read_segments(&[(0, &bytes)]).unwrap_err() {
        WalError::Damaged { offset, what, ids, .. } => {
            assert!(offset <= middle as u64 && offset > middle as u64 - 400, "{offset}");
            assert_eq!(what, "record CRC mismatch");
            assert_eq!(ids, Some((ClusterId(CLUSTER), MemberId(MEMBER))));
        }
        other => panic!("{other}"),
    }
}

#[test]
fn corrupt_length_is_not_mistaken_for_a_torn_write() {
    let writer = ten_entries();
    let whole = read_segments(&[(0, &writer.bytes)]).unwrap();
    let fifth = frame_offsets(&writer.bytes)[8];
    for wrong in [u64::MAX >> 8, 1 << 20, 0] {
        let mut bytes = writer.preallocated();
        bytes[fifth..fifth + 8].copy_from_slice(&wrong.to_le_bytes());
        let (offset, what) = damage(read_segments(&[(0, &bytes)]));
        assert_eq!((offset, what.as_str()), (fifth as u64, "truncated record is followed by valid records"));
    }
    assert_eq!(whole.last.index, 10);
}

fn frame_offsets(bytes: &[u8]) -> Vec<usize> {
    let mut found = Vec::new();
    let mut at = 0;
    while let Some((length, _)) = bytes.get(at..).and_then(|rest| rest.split_first_chunk::<8>()) {
        found.push(at);
        let length = u64::from_le_bytes(*length);
        at += 8 + (length & 0xff_ffff_ffff) as usize + if length >> 63 == 1 { (length >> 56 & 7) as usize } else { 0 };
    }
    found
}

#[test]
fn cluster_version_is_read_from_v2_and_v3_proposals() {
    let mut writer = ten_entries();
    let old = V2Proposal { method: "PUT".to_owned(), path: "/0/version".to_owned(), value: "3.5.0".to_owned() };
    writer.entry(2, 11, &old.encode_to_vec());
    assert_eq!(read_segments(&[(0, &writer.bytes)]).unwrap().cluster_version, Some((3, 5)));
    let new = Proposal { cluster_version: Some(ClusterVersion { version: "3.6.0".to_owned() }) };
    writer.entry(2, 12, &new.encode_to_vec());
    assert_eq!(read_segments(&[(0, &writer.bytes)]).unwrap().cluster_version, Some((3, 6)));
}

#[test]
fn huge_sparse_segment_is_rejected_without_reading_it() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("0000000000000000-0000000000000000.wal");
    let mut bytes = ten_entries().bytes;
    bytes.extend((1_u64 << 39).to_le_bytes());
    std::fs::write(&path, &bytes).unwrap();
    std::fs::File::options().write(true).open(&path).unwrap().set_len(1 << 40).unwrap();
    let error = damage(read(Utf8Path::from_path(dir.path()).unwrap()));
    assert_eq!(error.1, "record exceeds 128 MiB");
    std::fs::write(&path, ten_entries().bytes).unwrap();
    std::fs::File::options().write(true).open(&path).unwrap().set_len(1 << 40).unwrap();
    let error = damage(read(Utf8Path::from_path(dir.path()).unwrap()));
    assert_eq!(error.1, "more than 1 GiB follows the last record");
}

proptest! {
    /// Truncating the newest segment at any point, as a crash can, yields a shorter WAL rather than corruption.
    #[test]
    fn truncation_at_any_offset_yields_a_shorter_wal(cut in 0_usize..4000, preallocated: bool) {
        let mut writer = ten_entries();
        let whole = writer.bytes.len();
        // The last entry precedes the last hard state. Its padding is zeros, so losing that changes nothing.
        let [.., entry, state] = frame_offsets(&writer.bytes)[..] else { unreachable!() };
        let padding = usize::from(writer.bytes[entry + 7] & 7);
        let mut cut = cut.min(whole);
        // Unwritten sectors of a preallocated file read as zeros.
        if preallocated {
            cut -= cut % 512;
            writer.bytes.truncate(cut);
            writer.bytes.resize(whole + 512, 0);
        } else {
            writer.bytes.truncate(cut);
        }
        match read_segments(&[(0, &writer.bytes)]) {
            Ok(wal) => {
                prop_assert!(wal.last.index <= 10 && wal.hard_state.commit <= wal.last.index);
                let kept = if preallocated { cut + padding >= state } else { cut >= state };
                prop_assert_eq!(wal.last.index == 10, kept);
            }
            // Without the metadata record, the member is unknown.
            Err(WalError::Damaged { what, .. }) => prop_assert_eq!(what, "metadata record is missing"),
            Err(other) => panic!("{other}"),
        }
    }

    #[test]
    fn arbitrary_wal_bytes_never_cause_a_panic(bytes: Vec<u8>) {
        let _ = read_segments(&[(0, &bytes)]);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(2_000))]

    /// Corruption never causes a panic, extra entries, or wrong cluster or member IDs.
    #[test]
    fn corruption_never_invents_entries_or_changes_ids(
        at in 0_usize..4000,
        near in prop::option::of((0_usize..4, 0_usize..32)),
        with in prop_oneof![prop::collection::vec(any::<u8>(), 1..4), prop::collection::vec(any::<u8>(), 1..40)],
        sequence in any::<u64>(),
    ) {
        let writer = ten_entries();
        let mut bytes = writer.preallocated();
        // Often corrupt the records that matter most: metadata, snapshot, last entry and last hard state.
        let [_, metadata, snapshot, .., entry, state] = frame_offsets(&writer.bytes)[..] else { unreachable!() };
        let at = near.map_or(at, |(frame, within)| [metadata, snapshot, entry, state][frame] + within);
        for (offset, byte) in with.iter().enumerate() {
            if let Some(target) = bytes.get_mut(at + offset) {
                *target = *byte;
            }
        }
        if let Ok(wal) = read_segments(&[(sequence, &bytes)]) {
            prop_assert_eq!((wal.cluster, wal.member), (ClusterId(CLUSTER), MemberId(MEMBER)));
            prop_assert!(wal.last.index <= 10 && wal.last.term <= 2 && wal.hard_state.commit <= 9);
        }
    }
}

/// etcd chains WAL records with CRC-32C (Castagnoli). See RFC 3720, appendix B.4.
#[test]
fn crc32c_matches_the_rfc_3720_test_vectors() {
    assert_eq!(crc32c_append(0, b"123456789"), 0xe306_9283);
    assert_eq!(crc32c_append(0, &[0; 32]), 0x8a91_36aa);
    assert_eq!(crc32c_append(0, &[0xff; 32]), 0x62a8_ab43);
}

proptest::proptest! {
    #[test]
    fn crc_can_be_computed_incrementally(bytes: Vec<u8>, cut: proptest::sample::Index) {
        let (head, tail) = bytes.split_at(cut.index(bytes.len() + 1));
        proptest::prop_assert_eq!(crc32c_append(crc32c_append(0, head), tail), crc32c_append(0, &bytes));
    }
}
