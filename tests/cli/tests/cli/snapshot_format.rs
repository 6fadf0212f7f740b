//! Checks that the documented snapshot format is enough to write an independent reader.

use crate::store_fixture::{LINEAGE, StoreFixture, etcd_snapshot};
use e2d_backup::keys::{FileKey, Keys};
use e2d_backup::snapshot::Part;
use e2d_core::base::id::Digest;
use e2d_testkit::{Parts, run_command};
use std::fs;
use std::process::Command;
use std::sync::Arc;

const REFERENCE: &str = include_str!("../../../../docs/reference/backup-format.md");

/// S15: the Python reader in the format reference, which shares no code with e2d, reads an encrypted snapshot. It runs
/// in moto's Python environment, which has the libraries that it needs.
#[test]
fn documented_reader_reads_an_encrypted_snapshot_moto() {
    let secret = Digest(std::array::from_fn(|n| 100 + n as u8));
    let keys = Keys::new(vec![Arc::new(FileKey::new(&secret.0))]);
    let store = StoreFixture::new().with_keys(keys);
    let written = store.write(LINEAGE, 1, 1);
    let (reader, key, out) = (store.base().join("reader.py"), store.base().join("key"), store.base().join("snap.db"));
    let script = REFERENCE.split("```python\n").nth(1).and_then(|rest| rest.split("```").next()).unwrap();
    fs::write(&reader, script).unwrap();
    fs::write(&key, secret.to_string()).unwrap();

    let python = Parts::locate().unwrap().binary("moto_server").unwrap().with_file_name("python");
    let name = store.file(written.name(), Part::Manifest).with_extension("");
    run_command(Command::new(python).arg(reader).args([name.as_std_path(), &key, &out])).unwrap();
    // etcd's trailing 32-byte digest is not part of the database.
    let original = etcd_snapshot();
    assert!(fs::read(out).unwrap() == original[..original.len() - 32], "another database");
}
