//! Tests that the snapshot codec round-trips and rejects invalid input.

use e2d_backup::snapshot::{
    Check, Codec, Compression, DecodeError, EncodeError, Encoded, Manifest, ManifestError, Outcome, SnapshotForm,
    StoredSnapshot, WrappedKey, decode, encode,
};
use e2d_core::base::id::{Digest, SnapshotId};
use proptest::prelude::*;
use std::io::{self, Read, Write};

const GOLDEN: &[u8] = include_bytes!("../data/golden/manifest-v1.json");

fn golden() -> Manifest {
    Manifest::decode(GOLDEN).unwrap().manifest
}

fn manifest(encoded: Encoded) -> Manifest {
    Manifest { plain: encoded.plain, stored: encoded.stored, ..golden() }
}

/// Makes bytes look like a database to the codec: whole pages, with bbolt's magic number.
fn database(mut bytes: Vec<u8>) -> Vec<u8> {
    bytes.resize((bytes.len() / 512 + 1) * 512, 7);
    bytes[16..20].copy_from_slice(&0xED0C_DAED_u32.to_le_bytes());
    bytes
}

fn with_digest(database: &[u8]) -> Vec<u8> {
    [database, &Digest::of(database).0].concat()
}

fn packed(database: &[u8], compression: Compression) -> (Manifest, Vec<u8>) {
    let (encoded, stored) =
        encode(&mut with_digest(database).as_slice(), SnapshotForm::WithDigest, compression, None, Vec::new()).unwrap();
    (manifest(encoded), stored)
}

fn unpacked(stored: &[u8], manifest: &Manifest) -> Result<Vec<u8>, DecodeError> {
    let mut plain = Vec::new();
    decode(stored, manifest, None, &mut plain).map(|()| plain)
}

/// A reader that returns only a few bytes per call.
struct ShortReader<'a>(&'a [u8], usize);

impl Read for ShortReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let size = self.1.min(buffer.len());
        (&mut self.0).take(size as u64).read(buffer)
    }
}

fn some_database() -> impl Strategy<Value = Vec<u8>> {
    let noise = prop::collection::vec(any::<u8>(), 0..3000);
    let repeated =
        (prop::collection::vec(any::<u8>(), 1..200), 1_usize..2000).prop_map(|(part, times)| part.repeat(times));
    prop_oneof![noise, repeated].prop_map(database)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 96, ..ProptestConfig::default() })]

    #[test]
    fn encode_and_decode_round_trip(database in some_database(), level in 1_i32..10, window in prop::option::of(20_u8..=25), step in 1_usize..70_000) {
        let compression = Compression { codec: Codec::Zstd, level, window_log: window };
        let snapshot = with_digest(&database);
        for (form, bytes) in [(SnapshotForm::WithDigest, &snapshot), (SnapshotForm::Bare, &database)] {
            let (encoded, stored) = encode(&mut ShortReader(bytes, step), form, compression, None, Vec::new()).unwrap();
            prop_assert_eq!(encoded.plain.size_bytes, database.len() as u64);
            prop_assert_eq!(encoded.plain.sha256, Digest::of(&database));
            prop_assert_eq!(encoded.stored.sha256, Digest::of(&stored));
            let mut plain = Vec::new();
            decode(ShortReader(&stored, step), &manifest(encoded), None, &mut plain).unwrap();
            prop_assert!(plain == database);
        }
    }

    /// S22 S15: any flipped bit is reported as a checksum mismatch.
    #[test]
    fn flipped_data_bit_fails_the_stored_checksum(database in some_database(), at in any::<prop::sample::Index>(), bit in 0_u8..8) {
        let (manifest, mut stored) = packed(&database, Compression::default());
        let at = at.index(stored.len());
        stored[at] ^= 1 << bit;
        let refused = matches!(unpacked(&stored, &manifest), Err(DecodeError::StoredDigest { .. }));
        prop_assert!(refused);
    }

    /// If the stored checksum is forged too, zstd's format checks, the frame checksum or the database checksum detect
    /// the flip, unless it does not change the output.
    #[test]
    fn flipped_bit_is_detected_despite_a_forged_checksum(database in some_database(), at in any::<prop::sample::Index>(), bit in 0_u8..8) {
        let (mut manifest, mut stored) = packed(&database, Compression::default());
        let at = at.index(stored.len());
        stored[at] ^= 1 << bit;
        manifest.stored.sha256 = Digest::of(&stored);
        match unpacked(&stored, &manifest) {
            Ok(plain) => prop_assert!(plain == database),
            Err(error) => prop_assert!(error.is_damage(), "{error:?}"),
        }
    }

    #[test]
    fn truncated_or_extended_data_fails_the_size_check(database in some_database(), at in any::<prop::sample::Index>(), more in 1_usize..9) {
        let (manifest, mut stored) = packed(&database, Compression::default());
        let cut = &stored[..at.index(stored.len())];
        let error = unpacked(cut, &manifest).unwrap_err();
        let refused = matches!(error, DecodeError::StoredSize { found_bytes, .. } if found_bytes == cut.len() as u64);
        prop_assert!(refused);
        stored.resize(stored.len() + more, 0);
        let refused = matches!(unpacked(&stored, &manifest), Err(DecodeError::StoredSize { .. }));
        prop_assert!(refused);
    }

    #[test]
    fn encode_rejects_a_corrupt_snapshot_stream(database in some_database(), at in any::<prop::sample::Index>(), bit in 0_u8..8) {
        let mut snapshot = with_digest(&database);
        let at = at.index(snapshot.len());
        snapshot[at] ^= 1 << bit;
        let encoded = encode(&mut snapshot.as_slice(), SnapshotForm::WithDigest, Compression::default(), None, io::sink());
        let refused = matches!(encoded, Err(EncodeError::Digest { .. } | EncodeError::NotADatabase));
        prop_assert!(refused);
    }

    #[test]
    fn damaged_manifests_never_panic(damage in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..8), cut in any::<prop::sample::Index>()) {
        let mut bytes = GOLDEN.to_vec();
        for (index, byte) in damage {
            let at = index.index(bytes.len());
            bytes[at] = byte;
        }
        let _ = Manifest::decode(&bytes);
        let _ = Manifest::decode(&bytes[..cut.index(bytes.len())]);
    }

    #[test]
    fn arbitrary_text_is_not_a_valid_manifest(text in ".{0,400}") {
        prop_assert!(Manifest::decode(text.as_bytes()).is_err());
    }
}

/// Flipping any bit of a manifest either makes it invalid or changes the snapshot's ID.
#[test]
fn flipped_manifest_bit_changes_the_snapshot_id() {
    let original = Manifest::decode(GOLDEN).unwrap();
    for bit in 0..GOLDEN.len() * 8 {
        let mut bytes = GOLDEN.to_vec();
        bytes[bit / 8] ^= 1 << (bit % 8);
        if let Ok(snapshot) = Manifest::decode(&bytes) {
            assert_ne!(snapshot.id, original.id, "bit {bit}");
        }
    }
}

/// The golden file is format 1 as released. Its bytes, ID and object key must never change.
#[test]
fn manifest_v1_format_is_stable() {
    let StoredSnapshot { id, manifest } = Manifest::decode(GOLDEN).unwrap();
    assert_eq!(String::from_utf8(manifest.encode()).unwrap(), String::from_utf8(GOLDEN.to_vec()).unwrap());
    assert_eq!(id, SnapshotId("05acd0bd7aa81bc1797865526ad17d456300a03daf9ea3c1a3b8bec4c79f6b83".parse().unwrap()));
    assert_eq!(
        manifest.name().to_string(),
        "archives/00000000000000000003/00000000001000000014-0f0e0d0c0b0a09080706050403020100"
    );
}

#[test]
fn wrapped_key_v1_format_is_stable() {
    let bytes = include_bytes!("../data/golden/key-v1.json");
    let key: WrappedKey = serde_json::from_slice(bytes).unwrap();
    assert_eq!((key.format, key.master_key_id.as_str()), (1, "backup-2026"));
    assert_eq!(serde_json::to_string_pretty(&key).unwrap() + "\n", String::from_utf8(bytes.to_vec()).unwrap());
}

#[test]
fn verification_result_v1_format_is_stable() {
    for (bytes, sound) in [
        (include_bytes!("../data/golden/check-v1-sound.json").as_slice(), true),
        (include_bytes!("../data/golden/check-v1-damaged.json").as_slice(), false),
        (include_bytes!("../data/golden/check-v1-drilled.json").as_slice(), true),
        (include_bytes!("../data/golden/check-v1-failed.json").as_slice(), true),
    ] {
        let check: Check = serde_json::from_slice(bytes).unwrap();
        assert_eq!(matches!(check.outcome, Outcome::Sound(_)), sound);
        assert_eq!(serde_json::to_string_pretty(&check).unwrap() + "\n", String::from_utf8(bytes.to_vec()).unwrap());
    }
}

fn edited(from: &str, to: &str) -> Result<StoredSnapshot, ManifestError> {
    let text = String::from_utf8(GOLDEN.to_vec()).unwrap();
    assert!(text.contains(from), "{from}");
    Manifest::decode(text.replace(from, to).as_bytes())
}

#[test]
fn unknown_manifest_fields_are_ignored_but_change_the_id() {
    let more = edited("\"format\": 1,", "\"format\": 1, \"shade\": {\"of\": [\"grey\", 50]},").unwrap();
    let golden = Manifest::decode(GOLDEN).unwrap();
    assert_eq!(more.manifest, golden.manifest);
    assert_ne!(more.id, golden.id);
}

#[test]
fn unknown_manifest_format_is_reported_before_invalid_fields() {
    assert_eq!(edited("\"format\": 1", "\"format\": 2").unwrap_err(), ManifestError::UnknownFormat(2));
    assert_eq!(Manifest::decode(br#"{"format": 7, "epoch": "seven"}"#).unwrap_err(), ManifestError::UnknownFormat(7));
}

#[test]
fn invalid_manifests_are_rejected() {
    let inconsistent = [
        ("\"epoch\": 3", "\"epoch\": 0"),
        ("\"revision\": 1000000014", "\"revision\": 0"),
        ("\"revision\": 1000000014", "\"revision\": -5"),
        ("\"3.6.16\"", "\"3.6.16\\n\""),
        ("\"size_bytes\": 102400", "\"size_bytes\": 102401"),
        ("\"size_bytes\": 102400", "\"size_bytes\": 0"),
        ("\"size_bytes\": 16384", "\"size_bytes\": 0"),
        ("\"level\": 1", "\"level\": 99"),
    ];
    for (from, to) in inconsistent {
        assert!(matches!(edited(from, to), Err(ManifestError::Inconsistent(_))), "{to}");
    }
    let malformed = [
        ("\"epoch\": 3", "\"epoch\": -3"),
        ("\"epoch\": 3", "\"epoch\": 3e99"),
        ("\"epoch\": 3", "\"epoch\": 3, \"epoch\": 4"),
        ("\"revision\": 1000000014", "\"revision\": 99999999999999999999"),
        ("\"size_bytes\": 102400", "\"size_bytes\": 18446744073709551616"),
        ("\"0f0e0d0c0b0a09080706050403020100\"", "\"../../../../etc/passwd\""),
        ("\"zstd\"", "\"lzma\""),
        ("2026-11-22", "2026-13-22"),
    ];
    for (from, to) in malformed {
        assert!(matches!(edited(from, to), Err(ManifestError::Malformed(_))), "{to}");
    }
    let deep = format!("{{\"format\": 1, \"x\": {}", "[".repeat(60_000));
    assert!(matches!(Manifest::decode(deep.as_bytes()), Err(ManifestError::Malformed(_))));
    assert!(matches!(Manifest::decode(&vec![b' '; 70_000]), Err(ManifestError::TooLarge(70_000))));
}

#[test]
fn decoding_an_encrypted_snapshot_requires_its_key() {
    let encryption = format!(
        "\"encryption\": {{\"scheme\": \"aes-256-gcm-stream\", \"frame_bytes\": 65536, \"data_key_id\": \"{}\"}}",
        Digest([1; 32])
    );
    let StoredSnapshot { manifest, .. } = edited("\"encryption\": null", &encryption).unwrap();
    let error = unpacked(b"whatever", &manifest).unwrap_err();
    assert_eq!(error.to_string(), "cannot decrypt the snapshot (encrypted with aes-256-gcm-stream)");
    assert!(!error.is_damage());
}

/// A writer that counts and discards its input.
#[derive(Default)]
struct Counter(u64);

impl Write for Counter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn forged_manifest(stored: &[u8], plain_bytes: u64) -> Manifest {
    let mut manifest = golden();
    manifest.stored.size_bytes = stored.len() as u64;
    manifest.stored.sha256 = Digest::of(stored);
    manifest.plain.size_bytes = plain_bytes;
    manifest
}

/// S22: highly compressed data cannot expand beyond the size in the manifest.
#[test]
fn decompression_bomb_stops_at_the_manifest_size() {
    let stored = zstd::encode_all(io::repeat(0).take(200 << 20), 1).unwrap();
    assert!(stored.len() < 100_000);
    let mut written = Counter::default();
    let error = decode(stored.as_slice(), &forged_manifest(&stored, 1 << 20), None, &mut written).unwrap_err();
    assert!(matches!(error, DecodeError::PlainSize { expected_bytes: 1_048_576, .. }), "{error:?}");
    assert!(written.0 <= 1 << 20, "{} bytes were written", written.0);
}

#[test]
fn oversized_zstd_window_is_rejected() {
    let mut encoder = zstd::Encoder::new(Vec::new(), 1).unwrap();
    encoder.window_log(27).unwrap();
    io::copy(&mut io::repeat(1).take(1 << 20), &mut encoder).unwrap();
    let stored = encoder.finish().unwrap();
    let error = unpacked(&stored, &forged_manifest(&stored, 1 << 20)).unwrap_err();
    assert!(matches!(error, DecodeError::Compression(_)), "{error:?}");
}

#[test]
fn data_after_the_zstd_frame_is_rejected() {
    let (mut manifest, stored) = packed(&database(vec![1; 5000]), Compression::default());
    for tail in [b"x".to_vec(), stored.clone(), vec![0; 100_000]] {
        let longer = [stored.clone(), tail].concat();
        manifest.stored.size_bytes = longer.len() as u64;
        manifest.stored.sha256 = Digest::of(&longer);
        assert!(matches!(unpacked(&longer, &manifest), Err(DecodeError::Trailing)));
    }
}

#[test]
fn database_checksum_and_size_must_match_the_manifest() {
    let (good, stored) = packed(&database(vec![1; 5000]), Compression::default());
    let mut manifest = good.clone();
    manifest.plain.sha256 = Digest([9; 32]);
    assert!(matches!(unpacked(&stored, &manifest), Err(DecodeError::PlainDigest { .. })));
    let mut manifest = good;
    manifest.plain.size_bytes += 512;
    assert!(matches!(unpacked(&stored, &manifest), Err(DecodeError::PlainSize { .. })));
}

/// A store or disk failure does not mean that the snapshot is corrupt.
#[test]
fn io_errors_are_not_classified_as_corruption() {
    struct Failing;
    impl Read for Failing {
        fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
            Err(io::Error::other("the network is gone"))
        }
    }
    impl Write for Failing {
        fn write(&mut self, _: &[u8]) -> io::Result<usize> {
            Err(io::Error::other("the disk is full"))
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    let (manifest, stored) = packed(&database(vec![1; 500_000]), Compression::default());
    let error = decode(stored[..10].chain(Failing), &manifest, None, &mut io::sink()).unwrap_err();
    assert!(matches!(&error, DecodeError::Stored(source) if source.to_string() == "the network is gone"), "{error:?}");
    assert!(!error.is_damage());
    let error = decode(stored.as_slice(), &manifest, None, &mut Failing).unwrap_err();
    assert!(matches!(error, DecodeError::Plain(_)) && !error.is_damage());
}
