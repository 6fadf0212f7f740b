//! Compares the in-place restore with `etcdutl`'s restore of the whole database.

use super::*;
use e2d_backup::bolt::{Bolt, Cursor, Extension, ReachedPages};
use e2d_testkit::{EtcdVersion, Parts};
use std::collections::BTreeMap;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};

type Records = BTreeMap<Vec<u8>, Vec<u8>>;

/// Copies a real database, and adds a bucket that is unknown to etcd and spans many pages.
fn copy_fixture(name: &str, to: &Utf8Path) {
    fs_err::copy(format!("../backup/tests/data/{name}"), to).unwrap();
    let file = File::options().read(true).write(true).open(to).unwrap();
    let mut extension = Extension::new(Bolt::open(file).unwrap()).unwrap();
    let records = (0..5_000_u32).map(|n| (n.to_be_bytes().to_vec(), vec![7; 40])).collect();
    extension.merge(b"future", &records).unwrap();
    extension.finish().unwrap();
}

fn dump(path: &Utf8Path) -> BTreeMap<Vec<u8>, Records> {
    let mut bolt = Bolt::open(File::open(path).unwrap()).unwrap();
    let mut reached = ReachedPages::new(bolt.meta());
    let mut buckets = BTreeMap::new();
    for (name, bucket) in bolt.buckets(&mut reached).unwrap() {
        let (mut cursor, mut records) = (Cursor::new(bucket), Records::new());
        while cursor.advance(&mut bolt, &mut reached).unwrap() {
            cursor.value(&mut bolt, u64::MAX, records.entry(cursor.key().to_vec()).or_default()).unwrap();
        }
        buckets.insert(name, records);
    }
    buckets
}

async fn assert_same_result(version: EtcdVersion, fixture: &str) {
    let path = Parts::locate().unwrap().etcd(version).unwrap();
    let binaries = e2d_etcd::programs::find(None, path.as_ref()).await.unwrap().restore.unwrap();
    for bump in [0, 1_000_000_000] {
        let temp = tempfile::tempdir().unwrap();
        let dir = Utf8Path::from_path(temp.path()).unwrap();
        let database = dir.join("db");
        copy_fixture(fixture, &database);
        let inode = database.metadata().unwrap().ino();
        let whole = standalone_launch(&dir.join("whole")).unwrap();
        let in_place = Launch { data_dir: dir.join("in-place"), ..whole.clone() };
        restore::restore(&binaries, &whole, &database, bump).await.unwrap();
        restore::restore_in_place(&binaries, &in_place, &database, bump, Skeleton { extract, merge }).await.unwrap();

        let [expected, found] = [whole, in_place].map(|launch| launch.data_dir.join("member/snap/db"));
        assert!(dump(&found) == dump(&expected), "{version:?}, {fixture}, bump {bump}");
        assert_eq!(found.metadata().unwrap().ino(), inode, "the database was copied");
        // This command runs bbolt's consistency check.
        let mut check = std::process::Command::new(&binaries.etcdutl.path);
        let output = check.args(["snapshot", "status", found.as_str()]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

#[tokio::test]
async fn in_place_restore_equals_a_full_etcdutl_restore() {
    for fixture in ["etcd-3.4/snap.db", "etcd-3.6/snap.db", "etcd-3.6-raised/db"] {
        assert_same_result(EtcdVersion::V3_6, fixture).await;
    }
}

#[test]
fn an_unverified_snapshot_is_checked_in_full() {
    let temp = tempfile::tempdir().unwrap();
    let dir = Utf8Path::from_path(temp.path()).unwrap();
    let database = dir.join("db");
    copy_fixture("etcd-3.6/snap.db", &database);
    verify_and_extract(&database, &dir.join("sound")).unwrap();
    let first = open(&database).unwrap().since(Revision(0)).unwrap().next().unwrap().unwrap().value;
    let file = File::options().write(true).open(&database).unwrap();
    for (at, window) in fs_err::read(&database).unwrap().windows(first.len()).enumerate() {
        if window == first {
            file.write_all_at(&vec![0xff; first.len()], at as u64).unwrap();
        }
    }
    let error = verify_and_extract(&database, &dir.join("damaged")).unwrap_err();
    assert!(error.to_string().contains("corrupt record"), "{error}");
    assert_eq!(error.kind(), io::ErrorKind::InvalidData);
}

mod slow {
    use super::*;

    #[tokio::test]
    async fn in_place_restore_matches_etcdutl_3_5_and_3_7() {
        assert_same_result(EtcdVersion::V3_5, "etcd-3.4/snap.db").await;
        assert_same_result(EtcdVersion::V3_7, "etcd-3.6/snap.db").await;
    }
}
