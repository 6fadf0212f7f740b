//! Tests importing snapshots in the compression and archive formats that other backup tools use.

use super::data;
use super::old::{ETCDCTL, read};
use e2d_backup::legacy::BackupImportError;
use std::io::Write as _;

const PACKED: [&str; 8] =
    ["go.zip", "go.zlib", "go.lzw", "db.xz", "db.bz2", "db.zst", "nested.tar.gz", "member.tar.xz"];

fn tar(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    for (name, bytes) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(bytes.len() as u64);
        builder.append_data(&mut header, name, *bytes).unwrap();
    }
    builder.into_inner().unwrap()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

#[tokio::test]
async fn every_compression_and_archive_format_yields_the_same_database() {
    let expected = read(&data(ETCDCTL), None).await.unwrap().facts;
    for name in PACKED {
        assert_eq!(read(&data(&format!("packed/{name}")), None).await.expect(name).facts, expected, "{name}");
    }
}

#[tokio::test]
async fn truncated_compressed_file_is_reported_as_corrupt() {
    for name in PACKED {
        let bytes = data(&format!("packed/{name}"));
        let error = read(&bytes[..bytes.len() * 3 / 4], None).await.expect_err(name);
        assert!(error.to_string().contains("corrupt"), "{name}: {error}");
    }
}

#[tokio::test]
async fn unrecognized_content_is_an_unknown_format() {
    let deep = (0..9).fold(data(ETCDCTL), |bytes, _| gzip(&bytes));
    let age = b"age-encryption.org/v1\n".to_vec();
    for bytes in [vec![], vec![7; 4096], b"x^2".to_vec(), gzip(b"[{}]"), tar(&[("ca.crt", b"text")]), age, deep] {
        let error = read(&bytes, None).await.unwrap_err().to_string();
        assert!(error.starts_with("unknown format"), "{error}");
    }
}

#[tokio::test]
async fn two_snapshots_in_one_tar_archive_are_rejected() {
    let snapshot = data(ETCDCTL);
    let error = read(&tar(&[("mon.db", &snapshot), ("tue.gz", &gzip(&snapshot))]), None).await.unwrap_err();
    assert!(matches!(&error, BackupImportError::Ambiguous(a, b) if a == "mon.db" && b == "tue.gz"), "{error}");
}

#[tokio::test]
async fn an_oversized_tar_header_is_refused() {
    let error = read(&tar(&[(&"n".repeat(2 << 20), b"")]), None).await.unwrap_err();
    assert!(matches!(error, BackupImportError::Packed(_)), "{error}");
}
