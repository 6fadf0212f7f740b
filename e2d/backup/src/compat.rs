//! Released names and paths of items that have since been renamed or moved. Nothing in this workspace uses them.

pub mod archive {
    pub use crate::snapshot::{
        Check, CheckError, Codec, Compaction, Compression, DatabaseSummary, DecodeError, Drill, DrillResult,
        DrillTimings, EncodeError, Encoded, Encryption, Export, Extent, FORMAT, FetchError, MAX_MANIFEST_BYTES,
        Manifest, ManifestError, Outcome, PREFIX, Part, Prefetched, Repairs, Replayed, ReplayedError, SCHEME,
        SnapshotForm, SnapshotMetadata, SnapshotName, StoredSnapshot, WrappedKey, WriteError, check, check_written,
        decode, encode, fetch, fetch_for_restore, fetch_unnamed, mark_damaged, read_back, record_check, record_drill,
        remove_stale_temp_files, repair, write, write_sized,
    };
    pub use crate::snapshot::{
        DatabaseSummary as Found, DrillTimings as Took, PREFIX as FOLDER, SnapshotMetadata as Statement,
        SnapshotName as ArchiveName, StoredSnapshot as Archive, fetch_for_restore as fetch_for_now,
        record_check as record, remove_stale_temp_files as clear_hidden,
    };
}

pub(crate) mod bolt {
    pub use crate::bolt::ReachedPages as Reached;
}

pub(crate) mod catalogue {
    pub use crate::catalogue::{
        DamagedSnapshot as Damaged, DeltaRange as Way, ListedSnapshot as Listed, UnreadableSnapshot as Unreadable,
    };
}

pub(crate) mod choice {
    pub use crate::choice::{SelectionCriteria as Wanted, SkipReason as Why, SkippedSnapshot as PassedOver};
}

pub(crate) mod keys {
    pub use crate::keys::KeyLocation as KeyPlace;
}

pub mod old {
    pub use crate::legacy::*;
    pub use crate::legacy::{
        BackupImportError as OldError, ExtractedBackup as OldBackup, LegacyKey as OldKey, LegacyStore as OldShelf,
    };
}

pub(crate) mod retention {
    pub use crate::retention::PrunableBackups as Superfluous;
}

pub(crate) mod secrets {
    pub use crate::secrets::{SecretsBackup as Kept, key_locations as key_places, save as keep};
}

pub mod segment {
    pub use crate::delta::{
        Chain, ChainEnd, Compared, Delta, DeltaError, DeltaName, DeltaReader, EncodedDelta, MAX_BYTES, PREFIX, Pack,
        Packs, RecentDeltas, ReplayError, RevisionDigest, Stream, Summary, SummaryReader, WriteError, Writer,
        all_deltas, compare, find_chain_end, find_overtaken_end, key_locations, list, list_between, list_usable, read,
        replay, replay_into, replay_using_reserve, replay_with_low_memory,
    };
    pub use crate::delta::{
        ChainEnd as End, Delta as Segment, DeltaError as SegmentError, DeltaName as SegmentName,
        EncodedDelta as Packed, PREFIX as FOLDER, RevisionDigest as Joint, all_deltas as all_segments,
        find_chain_end as end, key_locations as key_places, list_usable as usable,
    };
}

pub(crate) mod store {
    pub use crate::store::{
        DirectoryStore as FolderStore, InvalidKeyError as InvalidKey, RootPolicy as Base, with_retries as again,
    };
}

mod methods {
    use crate::bolt::BoltError;
    use crate::bolt::Extension;
    use crate::bolt::Meta;
    use crate::bolt::ReachedPages;
    use crate::bolt::Tail;
    use crate::catalogue::Contents;
    use crate::catalogue::ListedSnapshot;
    use crate::database::Position;
    use crate::database::Record;
    use crate::delta::DeltaError;
    use crate::delta::DeltaName;
    use crate::delta::RevisionDigest;
    use crate::keys::KeyError;
    use crate::keys::KeyLocation;
    use crate::keys::Keys;
    use crate::keys::Rewrapped;
    use crate::legacy::ExtractedBackup;
    use crate::legacy::LegacyKey;
    use crate::legacy::LegacyStore;
    use crate::snapshot::Drill;
    use crate::snapshot::Encryption;
    use crate::snapshot::SnapshotName;
    use crate::snapshot::StoredSnapshot;
    use crate::snapshot::WriteError;
    use crate::store::Key;
    use crate::store::MemoryStore;
    use crate::store::Store;
    use crate::store::StoreError;
    use bytes::Bytes;
    use camino::Utf8Path;
    use e2d_core::base::id::Epoch;
    use e2d_core::base::id::LineageId;
    use e2d_core::base::id::Nonce;
    use e2d_core::base::id::Revision;
    use jiff::Timestamp;
    use std::io::Read;
    use std::io::Seek;
    use std::io::Write;

    #[doc(hidden)]
    impl SnapshotName {
        #[must_use]
        pub fn folder(epoch: Epoch) -> String {
            Self::epoch_prefix(epoch)
        }
    }

    #[doc(hidden)]
    impl Drill {
        #[must_use]
        pub fn fault(&self) -> Option<&str> {
            self.failure_reason()
        }
    }

    #[doc(hidden)]
    impl Encryption {
        #[must_use]
        pub fn is_known(&self) -> bool {
            self.is_supported()
        }
    }

    #[doc(hidden)]
    impl<F: Read + Write + Seek> Extension<F> {
        pub fn behind(&mut self, bucket: &[u8]) -> Result<Tail, BoltError> {
            self.begin_append(bucket)
        }
    }

    #[doc(hidden)]
    impl ReachedPages {
        #[must_use]
        pub fn none(meta: &Meta) -> Self {
            Self::new(meta)
        }
    }

    #[doc(hidden)]
    impl Contents {
        #[must_use]
        pub fn reaches(&self, listed: &ListedSnapshot) -> Revision {
            self.reachable_revision(listed)
        }
    }

    #[doc(hidden)]
    impl Position {
        #[must_use]
        pub fn is_next_to(self, before: Self) -> bool {
            self.directly_follows(before)
        }
    }

    #[doc(hidden)]
    impl Keys {
        #[must_use]
        pub fn only_to_open(self) -> Self {
            self.decrypt_only()
        }

        #[must_use]
        pub fn first(&self) -> Option<String> {
            self.primary_id()
        }

        pub async fn rewrap_place(&self, store: &dyn Store, location: &KeyLocation) -> Result<Rewrapped, KeyError> {
            self.rewrap_data_key(store, location).await
        }
    }

    #[doc(hidden)]
    impl ExtractedBackup {
        pub async fn archive(
            &mut self,
            store: &dyn Store,
            keys: &Keys,
            lineage: LineageId,
            nonce: Nonce,
            now: Timestamp,
        ) -> Result<StoredSnapshot, WriteError> {
            self.write_snapshot(store, keys, lineage, nonce, now).await
        }
    }

    #[doc(hidden)]
    impl LegacyKey {
        #[must_use]
        pub fn of_authority(der: &[u8]) -> Self {
            Self::from_ca_key(der)
        }
    }

    #[doc(hidden)]
    impl LegacyStore {
        #[must_use]
        pub fn folder(directory: &Utf8Path) -> Self {
            Self::directory(directory)
        }
    }

    #[doc(hidden)]
    impl RevisionDigest {
        pub fn note(&mut self, record: &Record) {
            self.add(record);
        }
    }

    #[doc(hidden)]
    impl DeltaError {
        #[must_use]
        pub fn is_closed(&self) -> bool {
            self.is_unusable()
        }
    }

    #[doc(hidden)]
    impl DeltaName {
        #[must_use]
        pub fn instant(&self) -> Timestamp {
            self.timestamp()
        }
    }

    #[doc(hidden)]
    impl MemoryStore {
        pub fn plant(&self, key: Key, bytes: impl Into<Bytes>) {
            self.insert(key, bytes);
        }
    }

    #[doc(hidden)]
    impl StoreError {
        #[must_use]
        pub fn is_of_the_object(&self) -> bool {
            self.is_object_specific()
        }
    }
}
