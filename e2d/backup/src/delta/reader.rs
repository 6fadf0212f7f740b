//! Reads a list of deltas in order, with concurrent downloads, and from packs where there are any.

use super::content::{decode, download};
use super::pack::{MAX_PACK_BYTES, PackName, Packs, Part, Summary, list_packs};
use super::{CheckedDelta, Delta, DeltaError, DeltaName, RecentDeltas};
use crate::keys::{DataKey, KeyError, Keys};
use crate::store::{Disposition, Store, StoreError, with_retries};
use bytes::Bytes;
use e2d_core::base::id::Nonce;
use prost::Message as _;
use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use tokio::task::JoinError;
use tokio_util::task::AbortOnDropHandle;

/// Maximum number of concurrent downloads.
pub(super) const CONCURRENCY: usize = 16;
/// A pack is used only if it saves this many requests.
const MIN_DELTAS_PER_PACK: usize = 4;

/// A delta and its stored size.
type Listed = (DeltaName, u64);

/// How far a reader downloads ahead.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Prefetch {
    Fast,
    /// For checks that run in the background.
    LowMemory,
}

impl Prefetch {
    /// Maximum total stored size of concurrent downloads. A larger object is downloaded alone.
    fn max_bytes(self) -> u64 {
        match self {
            Self::Fast => 32 << 20,
            Self::LowMemory => 1 << 20,
        }
    }
}

/// Reads whole deltas.
pub struct DeltaReader(Downloads);

impl DeltaReader {
    /// `deltas` belong to one stream, and come with their stored sizes.
    pub async fn new(store: &Arc<dyn Store>, keys: &Keys, deltas: &[Listed], packs: Packs) -> Self {
        Self(Downloads::plan(store, keys, deltas, (packs == Packs::Use).then_some(Part::Copies)).await)
    }

    /// Downloads less ahead.
    #[must_use]
    pub fn with_low_memory(self) -> Self {
        self.with_prefetch(Prefetch::LowMemory)
    }

    pub(crate) fn with_prefetch(mut self, prefetch: Prefetch) -> Self {
        self.0.prefetch = prefetch;
        self
    }

    /// Takes deltas from `recent` instead of downloading them. Call it before the first read.
    pub(crate) fn use_cache(&mut self, recent: &RecentDeltas) {
        let Downloads { requests, deltas, entries, data_keys, .. } = &mut self.0;
        requests.retain(|request| {
            let (name, _) = deltas[request.first];
            let Some((stored, key)) = recent.take(&name).filter(|_| request.pack.is_none()) else { return true };
            entries.insert(request.first, stored);
            data_keys.extend(key.map(|key| (name.writer, key)));
            false
        });
    }

    pub async fn next(&mut self) -> Result<Option<(DeltaName, Delta)>, DeltaError> {
        Ok(self.next_checked().await?.map(|(name, checked)| (name, checked.delta)))
    }

    /// Like [`Self::next`], with the delta's checksums.
    pub(crate) async fn next_checked(&mut self) -> Result<Option<(DeltaName, CheckedDelta)>, DeltaError> {
        let Some((name, content)) = self.0.next().await? else { return Ok(None) };
        if let Content::PackEntry(copy) = &content {
            match self.0.decode(name, copy.clone()).await {
                Err(error) if error.is_damage() => {}
                decoded => return Ok(Some((name, decoded?))),
            }
        }
        Ok(Some((name, self.0.original(name, content).await?)))
    }
}

/// Reads the changes of deltas without their values, which is much faster where packs exist.
pub struct SummaryReader(Downloads);

impl SummaryReader {
    /// `deltas` belong to one stream, and come with their stored sizes.
    pub async fn new(store: &Arc<dyn Store>, keys: &Keys, deltas: &[Listed]) -> Self {
        Self(Downloads::plan(store, keys, deltas, Some(Part::Index)).await)
    }

    pub async fn next(&mut self) -> Result<Option<(DeltaName, Summary)>, DeltaError> {
        let Some((name, content)) = self.0.next().await? else { return Ok(None) };
        if let Content::PackEntry(entry) = &content
            && let Ok(summary) = Summary::decode(&entry[..])
        {
            return Ok(Some((name, summary)));
        }
        let summary = Summary::of(&self.0.original(name, content).await?);
        Ok(Some((name, summary.map_err(|error| DeltaError::Damaged { segment: name, what: error.to_string() })?)))
    }
}

enum Content {
    Delta(Bytes),
    PackEntry(Bytes),
}

/// The download of a delta, or of a pack that covers several.
struct Request {
    /// The index of the first delta that this request is for.
    first: usize,
    /// The pack, and the number of deltas to take from it.
    pack: Option<(PackName, usize)>,
    size_bytes: u64,
    task: Option<AbortOnDropHandle<Result<Bytes, DeltaError>>>,
}

struct Downloads {
    store: Arc<dyn Store>,
    keys: Keys,
    data_keys: HashMap<Nonce, Arc<DataKey>>,
    deltas: Vec<Listed>,
    /// The index of the next delta to return.
    position: usize,
    requests: VecDeque<Request>,
    prefetch: Prefetch,
    /// The remaining entries of the current pack, by the index of their delta.
    entries: HashMap<usize, Bytes>,
}

impl Downloads {
    async fn plan(store: &Arc<dyn Store>, keys: &Keys, deltas: &[Listed], part: Option<Part>) -> Self {
        let mut packs = Vec::new();
        if let Some((first, _)) = deltas.first().filter(|_| part.is_some() && deltas.len() > CONCURRENCY) {
            packs = list_packs(&**store, Some((first.stream, first.follows))).await.unwrap_or_default();
            packs.retain(|(pack, _)| Some(pack.part) == part);
        }
        let (mut requests, mut first) = (VecDeque::new(), 0);
        while let Some((name, size_bytes)) = deltas.get(first) {
            let count = |pack: &PackName| deltas[first..].iter().take_while(|(name, _)| pack.covers(name)).count();
            let later = &packs[packs.partition_point(|(pack, _)| pack.range.last < name.last)..];
            let found = later.iter().find(|(pack, _)| count(pack) >= MIN_DELTAS_PER_PACK);
            let pack = found.map(|(pack, _)| (*pack, count(pack)));
            let size_bytes = found.map_or(*size_bytes, |(_, size_bytes)| *size_bytes);
            requests.push_back(Request { first, pack, size_bytes, task: None });
            first += pack.map_or(1, |(_, count)| count);
        }

        Self {
            store: store.clone(),
            keys: keys.clone(),
            data_keys: HashMap::new(),
            deltas: deltas.to_vec(),
            position: 0,
            requests,
            prefetch: Prefetch::Fast,
            entries: HashMap::new(),
        }
    }

    async fn next(&mut self) -> Result<Option<(DeltaName, Content)>, DeltaError> {
        let Some(&(name, _)) = self.deltas.get(self.position) else { return Ok(None) };
        let content = loop {
            self.prefetch();
            if let Some(entry) = self.entries.remove(&self.position) {
                break Content::PackEntry(entry);
            }
            let Some(Request { pack, task: Some(task), .. }) = self.requests.pop_front() else {
                return Err(DeltaError::Gone(name));
            };
            let stored = task.await.map_err(|error| self.task_failed(name, error))??;
            match pack {
                Some((pack, count)) => self.open_pack(pack, count, stored).await?,
                None => break Content::Delta(stored),
            }
        };
        self.position += 1;
        Ok(Some((name, content)))
    }

    fn prefetch(&mut self) {
        let count = prefetch_count(self.prefetch, self.requests.iter().map(|request| request.size_bytes));
        for request in self.requests.iter_mut().take(count).filter(|request| request.task.is_none()) {
            let (store, pack, (name, _)) = (self.store.clone(), request.pack, self.deltas[request.first]);
            request.task = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                let Some((pack, _)) = pack else { return download_with_retries(&*store, name).await };
                // A pack that cannot be downloaded counts as empty.
                let object = store.get(&pack.key(), MAX_PACK_BYTES).await.ok().flatten();
                Ok(object.map_or_default(|object| object.bytes.into()))
            })));
        }
    }

    /// Takes the next `count` deltas from a pack, and requests those that it lacks.
    async fn open_pack(&mut self, pack: PackName, count: usize, stored: Bytes) -> Result<(), DeltaError> {
        let key = self.data_key(self.deltas[self.position].0).await?;
        let mut entries = pack.decode(stored, key.as_deref()).unwrap_or_default();
        for index in (self.position..self.position + count).rev() {
            let (name, size_bytes) = self.deltas[index];
            match entries.remove(&(name.last, size_bytes)) {
                Some(entry) => drop(self.entries.insert(index, entry)),
                None => self.requests.push_front(Request { first: index, pack: None, size_bytes, task: None }),
            }
        }
        Ok(())
    }

    /// Decodes the delta's own object, and downloads it first if `content` came from a pack.
    async fn original(&mut self, name: DeltaName, content: Content) -> Result<CheckedDelta, DeltaError> {
        let stored = match content {
            Content::Delta(stored) => stored,
            Content::PackEntry(_) => download_with_retries(&*self.store, name).await?,
        };
        self.decode(name, stored).await
    }

    async fn decode(&mut self, name: DeltaName, stored: Bytes) -> Result<CheckedDelta, DeltaError> {
        let key = self.data_key(name).await?;
        let decoded = tokio::task::spawn_blocking(move || decode(&stored, &name, key.as_deref())).await;
        let decoded = decoded.map_err(|error| self.task_failed(name, error))?;
        decoded.map_err(|what| DeltaError::Damaged { segment: name, what })
    }

    async fn data_key(&mut self, name: DeltaName) -> Result<Option<Arc<DataKey>>, DeltaError> {
        if !name.encrypted {
            return Ok(None);
        }
        if !self.data_keys.contains_key(&name.writer) {
            let location = name.stream.key_location(name.writer);
            let key = with_retries(KeyError::disposition, || self.keys.load_data_key(&*self.store, &location)).await;
            let key = key.map_err(|source| DeltaError::Key { segment: name, source })?;
            self.data_keys.insert(name.writer, Arc::new(key));
        }
        Ok(self.data_keys.get(&name.writer).cloned())
    }

    fn task_failed(&self, segment: DeltaName, error: JoinError) -> DeltaError {
        let source = StoreError::Unreachable { object: self.store.describe(), source: error.into() };
        DeltaError::Store { segment, source }
    }
}

/// Returns how many of the next objects to download at once.
fn prefetch_count(prefetch: Prefetch, sizes: impl Iterator<Item = u64>) -> usize {
    let mut total = 0_u64;
    let fits = |size_bytes: &u64| {
        total = total.saturating_add(*size_bytes);
        total <= prefetch.max_bytes()
    };
    sizes.take(CONCURRENCY).take_while(fits).count().max(1)
}

/// An error specific to the object, such as a disk read error, is not retried, because another chain may bypass that
/// delta.
async fn download_with_retries(store: &dyn Store, name: DeltaName) -> Result<Bytes, DeltaError> {
    let disposition = |error: &DeltaError| match error {
        DeltaError::Store { source, .. } if source.is_object_specific() => Disposition::Fatal,
        error => error.disposition(),
    };
    with_retries(disposition, || download(store, name)).await.map(Bytes::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        /// Prefetched deltas stay within the byte limit, unless there is only one.
        #[test]
        fn prefetch_is_bounded_in_bytes(
            sizes in prop::collection::vec(prop_oneof![0..2_u64 << 20, 0..200_u64 << 20, Just(u64::MAX)], 1..60),
            prefetch in prop_oneof![Just(Prefetch::Fast), Just(Prefetch::LowMemory)],
        ) {
            let mut before = 0;
            for next in 0..sizes.len() {
                let until = next + prefetch_count(prefetch, sizes[next..].iter().copied());
                prop_assert!(until > next && until <= sizes.len() && until >= before);
                let bytes = sizes[next..until].iter().fold(0, |sum: u64, size| sum.saturating_add(*size));
                prop_assert!(bytes <= prefetch.max_bytes() || until == next + 1);
                before = until;
            }
        }
    }

    #[test]
    fn default_size_deltas_are_fetched_at_full_concurrency() {
        assert_eq!(prefetch_count(Prefetch::Fast, [1 << 20; 40].into_iter()), CONCURRENCY);
    }

    #[test]
    fn low_memory_limits_only_large_deltas() {
        assert_eq!(prefetch_count(Prefetch::LowMemory, [512 << 10; 40].into_iter()), 2);
        assert_eq!(prefetch_count(Prefetch::LowMemory, [50_000; 40].into_iter()), CONCURRENCY);
    }
}
