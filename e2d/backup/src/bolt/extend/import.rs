//! Copies buckets from another bbolt file.

use super::{Extension, Tail};
use crate::bolt::{Bolt, BoltError, Bucket, Cursor, Meta, ReachedPages};
use std::collections::BTreeMap;
use std::io::{Read, Seek, SeekFrom, Write};

impl<F: Read + Write + Seek> Extension<F> {
    /// Starts a database without buckets in an empty file.
    pub(crate) fn create(mut file: F, page_size_bytes: u32) -> Result<Self, BoltError> {
        let meta = Meta { page_size_bytes, pages: 3, transaction: 0, root: 2, freelist: None };
        file.seek(SeekFrom::Start(meta.offset()))?;
        file.write_all(&meta.encode())?;
        let (first_pending, bolt) = (meta.root, Bolt { file, meta, abridged: None });
        let mut created = Self { bolt, buckets: BTreeMap::new(), pending: Vec::new(), first_pending };
        // Writes the empty root page.
        created.close(&mut Tail::default())?;
        Ok(created)
    }

    /// Replaces this bbolt database's buckets with those of `source`, except that `appended_bucket` is extended
    /// instead.
    ///
    /// That bucket keeps its records, and gains those of `source` whose keys are after its last key and at or after
    /// `min_key`. Fails on a nested bucket, which etcd does not use.
    pub(crate) fn import<R: Read + Seek>(
        &mut self,
        source: &mut Bolt<R>,
        appended_bucket: &[u8],
        min_key: &[u8],
    ) -> Result<(), BoltError> {
        self.buckets.retain(|name, _| name == appended_bucket);

        let mut reached = ReachedPages::new(source.meta());
        let mut value = Vec::new();
        for (name, header) in source.bucket_values(&mut reached)? {
            let start_key = if name == appended_bucket { min_key } else { &[] };
            let mut cursor = Cursor::seek(source, Bucket::parse(&header)?, &mut reached, start_key)?;
            let mut tail = self.begin_append(&name)?;

            while cursor.advance(source, &mut reached)? {
                if cursor.is_bucket() {
                    return Err(BoltError::Page { page: source.meta.root, what: "unexpected nested bucket" });
                }
                let is_new = cursor.key() > tail.last.as_slice();
                if is_new {
                    cursor.value(source, u64::MAX, &mut value)?;
                    self.push(&mut tail, cursor.key(), &value)?;
                }
            }

            if self.buckets.contains_key(&name) {
                self.attach(&name, tail)?;
            } else {
                // Create the bucket here, because `attach` would omit an empty one. Its header is the new root page ID
                // followed by the source's sequence number. `Bucket::parse` has checked the header's length.
                let root = self.close(&mut tail)?;
                self.buckets.insert(name, [&root.to_le_bytes()[..], &header[8..16]].concat());
            }
        }

        Ok(())
    }
}
