//! An in-memory store with fault injection, for tests and the simulator.
//!
//! It is deterministic, with no clock or randomness, and has no size limit.

use super::LIST_LIMIT;
use super::{
    BoxFuture, Condition, Download, Entry, Key, Object, Page, Prefix, Span, Stamp, Store, StoreError, Version,
};
use bytes::Bytes;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::io::{AsyncRead, AsyncReadExt as _};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The store is unreachable.
    Down,
    Denied,
    /// Calls fail with `EIO`, as on a failing disk.
    Spoilt,
    /// Writes fail for lack of space. Reads succeed.
    Full,
    /// A write's reply is lost. Reads succeed.
    LostReply {
        /// Whether the write takes effect.
        written: bool,
    },
    /// A write hangs forever, without consuming its source. Reads succeed.
    Silent,
    /// A download is interrupted. Other calls succeed.
    CutDownload {
        /// The number of bytes of the requested range that are delivered before the interruption.
        after_bytes: u64,
    },
}

#[derive(Debug, Default)]
struct State {
    objects: BTreeMap<Key, Bytes>,
    fault: Option<InjectedFault>,
}

#[derive(Debug)]
struct InjectedFault {
    fault: Fault,
    times: usize,
    suffix: String,
}

/// An in-memory store. Clones share the same objects.
#[derive(Clone, Debug, Default)]
pub struct MemoryStore {
    state: Arc<Mutex<State>>,
}

impl MemoryStore {
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Injects a fault into the next `times` calls that it applies to. Replaces any earlier fault.
    pub fn fail(&self, fault: Fault, times: usize) {
        self.fail_on("", fault, times);
    }

    /// Like [`Self::fail`], but only for keys with the given suffix.
    pub fn fail_on(&self, suffix: &str, fault: Fault, times: usize) {
        self.lock().fault = Some(InjectedFault { fault, times, suffix: suffix.to_owned() });
    }

    /// Removes the injected fault.
    pub fn heal(&self) {
        self.lock().fault = None;
    }

    /// Stores an object directly, bypassing preconditions and faults.
    pub fn insert(&self, key: Key, bytes: impl Into<Bytes>) {
        self.lock().objects.insert(key, bytes.into());
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the injected fault and decrements its count, if it applies to this call.
    fn take_fault(&self, key: &str, applies: impl Fn(Fault) -> bool) -> Option<Fault> {
        let mut state = self.lock();
        let injected = state.fault.as_mut()?;
        if injected.times == 0 || !key.ends_with(&injected.suffix) || !applies(injected.fault) {
            return None;
        }
        injected.times -= 1;
        Some(injected.fault)
    }

    fn read_fault(&self, object: &str) -> Result<(), StoreError> {
        match self.take_fault(object, |fault| matches!(fault, Fault::Down | Fault::Denied | Fault::Spoilt)) {
            Some(fault) => Err(injected_error(fault, object)),
            None => Ok(()),
        }
    }

    /// Never returns if a `Silent` fault applies.
    async fn hang_if_silent(&self, key: &Key) {
        if self.take_fault(key.as_str(), |fault| fault == Fault::Silent).is_some() {
            std::future::pending::<()>().await;
        }
    }

    /// Applies a change, subject to any injected fault.
    fn change<T>(
        &self,
        key: &Key,
        change: impl FnOnce(&mut BTreeMap<Key, Bytes>) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let fault = self.take_fault(key.as_str(), |fault| !matches!(fault, Fault::CutDownload { .. } | Fault::Silent));
        match fault {
            None => change(&mut self.lock().objects),
            Some(Fault::LostReply { written: true }) => {
                change(&mut self.lock().objects)?;
                Err(lost_reply(key))
            }
            Some(Fault::LostReply { written: false }) => Err(lost_reply(key)),
            Some(fault) => Err(injected_error(fault, key.as_str())),
        }
    }
}

fn url(key: &str) -> String {
    format!("memory:///{key}")
}

fn lost_reply(key: &Key) -> StoreError {
    StoreError::Ambiguous { object: url(key.as_str()), source: "the reply was lost".into() }
}

fn injected_error(fault: Fault, key: &str) -> StoreError {
    let object = url(key);
    match fault {
        Fault::Denied => StoreError::Denied { object, source: "injected fault".into() },
        Fault::Full => StoreError::Full { object, source: "injected fault".into() },
        Fault::Spoilt => StoreError::Unreachable { object, source: std::io::Error::from(Errno::IO).into() },
        _ => StoreError::Unreachable { object, source: "injected fault".into() },
    }
}

fn condition_holds(condition: &Condition, found: Option<&Bytes>) -> bool {
    match (condition, found) {
        (Condition::Absent, found) => found.is_none(),
        (Condition::Matches(seen), Some(bytes)) => Version::of(bytes) == *seen,
        (Condition::Matches(_), None) => false,
    }
}

fn put_if(
    objects: &mut BTreeMap<Key, Bytes>,
    key: &Key,
    bytes: Bytes,
    condition: &Condition,
) -> Result<Version, StoreError> {
    if !condition_holds(condition, objects.get(key)) {
        return Err(StoreError::Conflict { object: url(key.as_str()) });
    }
    let version = Version::of(&bytes);
    objects.insert(key.clone(), bytes);
    Ok(version)
}

impl Store for MemoryStore {
    fn describe(&self) -> String {
        url("")
    }

    fn get<'a>(&'a self, key: &'a Key, limit_bytes: usize) -> BoxFuture<'a, Result<Option<Object>, StoreError>> {
        Box::pin(async move {
            self.read_fault(key.as_str())?;
            let Some(bytes) = self.lock().objects.get(key).cloned() else { return Ok(None) };
            if bytes.len() > limit_bytes {
                return Err(StoreError::TooLarge {
                    object: url(key.as_str()),
                    size_bytes: bytes.len() as u64,
                    limit_bytes: limit_bytes as u64,
                });
            }
            Ok(Some(Object { version: Version::of(&bytes), bytes: bytes.into() }))
        })
    }

    fn put<'a>(
        &'a self,
        key: &'a Key,
        bytes: &'a [u8],
        condition: Condition,
    ) -> BoxFuture<'a, Result<Version, StoreError>> {
        Box::pin(async move {
            self.hang_if_silent(key).await;
            self.change(key, |objects| put_if(objects, key, Bytes::copy_from_slice(bytes), &condition))
        })
    }

    fn list<'a>(
        &'a self,
        prefix: &'a Prefix,
        after: Option<&'a Key>,
        limit: usize,
    ) -> BoxFuture<'a, Result<Page, StoreError>> {
        Box::pin(async move {
            self.read_fault(prefix.as_str())?;
            let state = self.lock();
            let wanted =
                |key: &&Key| key.as_str().starts_with(prefix.as_str()) && after.is_none_or(|after| *key > after);
            let mut found = state.objects.iter().filter(|(key, _)| wanted(key));
            let entry = |(key, bytes): (&Key, &Bytes)| Entry {
                key: key.clone(),
                size_bytes: bytes.len() as u64,
                stamp: Stamp::of(bytes),
            };
            let entries = found.by_ref().take(limit.min(LIST_LIMIT)).map(entry).collect();
            Ok(Page { entries, more: found.next().is_some() })
        })
    }

    fn put_stream<'a>(
        &'a self,
        key: &'a Key,
        source: &'a mut (dyn AsyncRead + Send + Unpin),
    ) -> BoxFuture<'a, Result<u64, StoreError>> {
        Box::pin(async move {
            self.hang_if_silent(key).await;
            let mut bytes = Vec::new();
            let failed = |source| StoreError::Source { object: url(key.as_str()), source };
            let size_bytes = source.read_to_end(&mut bytes).await.map_err(failed)?;
            self.change(key, |objects| put_if(objects, key, bytes.into(), &Condition::Absent))?;
            Ok(size_bytes as u64)
        })
    }

    fn get_stream<'a>(&'a self, key: &'a Key, span: Span) -> BoxFuture<'a, Result<Option<Download>, StoreError>> {
        Box::pin(async move {
            self.read_fault(key.as_str())?;
            let Some(bytes) = self.lock().objects.get(key).cloned() else { return Ok(None) };
            let size_bytes = bytes.len() as u64;
            let start = span.start_bytes.min(size_bytes);
            let end = span.length_bytes.map_or(size_bytes, |length| size_bytes.min(start.saturating_add(length)));
            let part = bytes.slice(start as usize..end as usize);
            let body: Box<dyn AsyncRead + Send + Unpin> =
                match self.take_fault(key.as_str(), |fault| matches!(fault, Fault::CutDownload { .. })) {
                    Some(Fault::CutDownload { after_bytes }) if (part.len() as u64) > after_bytes => {
                        Box::new(io::Cursor::new(part).take(after_bytes).chain(Broken))
                    }
                    _ => Box::new(io::Cursor::new(part)),
                };
            Ok(Some(Download { size_bytes, body }))
        })
    }

    fn delete<'a>(&'a self, key: &'a Key) -> BoxFuture<'a, Result<(), StoreError>> {
        Box::pin(async move {
            self.change(key, |objects| {
                objects.remove(key);
                Ok(())
            })
        })
    }
}

/// A reader that always fails, to end an interrupted download.
struct Broken;

impl AsyncRead for Broken {
    fn poll_read(
        self: std::pin::Pin<&mut Self>,
        _: &mut std::task::Context<'_>,
        _: &mut tokio::io::ReadBuf<'_>,
    ) -> std::task::Poll<io::Result<()>> {
        std::task::Poll::Ready(Err(io::Error::new(io::ErrorKind::ConnectionReset, "download interrupted")))
    }
}

#[cfg(test)]
mod tests {
    use super::super::Disposition;
    use super::*;

    fn key() -> Key {
        Key::new("lineage").unwrap()
    }

    #[tokio::test]
    async fn lost_reply_is_ambiguous_whether_or_not_the_write_succeeded() {
        for written in [true, false] {
            let store = MemoryStore::new();
            store.fail(Fault::LostReply { written }, 1);
            let error = store.put(&key(), b"x", Condition::Absent).await.unwrap_err();
            assert!(matches!(error, StoreError::Ambiguous { .. }), "{error:?}");
            assert_eq!(error.disposition(), Disposition::LookAgain);
            assert_eq!(store.get(&key(), 9).await.unwrap().is_some(), written);
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 4)]
    async fn memory_store_passes_the_conformance_suite() {
        let handles = || {
            let store = Arc::new(MemoryStore::new());
            let handles: crate::contract::Handles = vec![store.clone(), store];
            async { handles }
        };
        crate::contract::check(handles).await.unwrap();
    }

    /// S2: a failed read never looks like a missing object.
    #[tokio::test]
    async fn unreachable_or_denied_store_returns_errors() {
        let store = MemoryStore::new();
        for (fault, disposition) in [(Fault::Down, Disposition::Retry), (Fault::Denied, Disposition::Wait)] {
            store.fail(fault, usize::MAX);
            let errors = [
                store.get(&key(), 9).await.unwrap_err(),
                store.list(&Prefix::default(), None, 9).await.unwrap_err(),
                store.get_stream(&key(), Span::ALL).await.unwrap_err(),
                store.put(&key(), b"x", Condition::Absent).await.unwrap_err(),
                store.delete(&key()).await.unwrap_err(),
            ];
            assert!(errors.iter().all(|error| error.disposition() == disposition), "{errors:?}");
        }
        store.heal();
        assert_eq!(store.get(&key(), 9).await.unwrap(), None);
    }
}
