//! Lets `etcdutl` restore a database without copying its keyspace.
//!
//! A skeleton is a database with only the last record of the keyspace, and every other bucket in full. That is all
//! that `etcdutl snapshot restore` uses (etcd `etcdutl/snapshot/v3_snapshot.go`). Merging the restored skeleton back
//! gives the same records as restoring the whole file.

use super::{Database, DatabaseError, Position, Record};
use crate::bolt::{Cursor, Extension};
use e2d_core::base::id::Revision;
use std::io::{Read, Seek, Write};

const KEYSPACE: &[u8] = b"key";

impl<R: Read + Seek> Database<R> {
    /// Writes this database's skeleton to an empty file: everything except the keyspace before its last record.
    pub fn write_skeleton<F: Read + Write + Seek>(&mut self, file: F) -> Result<F, DatabaseError> {
        let last = Cursor::last(&mut self.bolt, self.keyspace.clone(), &mut self.reached.clone())?;
        let mut skeleton = Extension::create(file, self.bolt.meta().page_size_bytes)?;
        skeleton.import(&mut self.bolt, KEYSPACE, &last.unwrap_or_default())?;
        Ok(skeleton.finish()?)
    }
}

impl<F: Read + Write + Seek> Database<F> {
    /// Raises the revision by appending the marker that `etcdutl --bump-revision` writes. No key changes.
    pub fn bump_revision(mut self, by: u64) -> Result<F, DatabaseError> {
        let (_, last) = self.revisions()?;
        let position = Position { revision: Revision(last.0.saturating_add_unsigned(by.max(1))), change: 0 };
        let mut file = Extension::new(self.bolt)?;
        let mut keyspace = file.begin_append(KEYSPACE)?;
        file.push(&mut keyspace, &Record { position, deletion: false, value: Vec::new() }.key(), &[])?;
        file.attach(KEYSPACE, keyspace)?;
        Ok(file.finish()?)
    }

    /// Applies the changes made to this database's skeleton. The returned file is not fsynced.
    pub fn merge_skeleton<R: Read + Seek>(self, skeleton: &mut Database<R>) -> Result<F, DatabaseError> {
        let mut merged = Extension::new(self.bolt)?;
        merged.import(&mut skeleton.bolt, KEYSPACE, &[])?;
        Ok(merged.finish()?)
    }
}
