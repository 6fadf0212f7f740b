//! Downloads consecutive ranges of an object concurrently, and reads them in order.

use super::concurrency::{Concurrency, Reservation};
use super::link::Link;
use crate::store::{BoxFuture, Disposition, StoreError};
use bytes::{BufMut as _, Bytes, BytesMut};
use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _, ReadBuf};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

/// The length of each range but the last.
pub const RANGE_BYTES: u64 = RANGE_LENGTH as u64;
const RANGE_LENGTH: usize = 4 << 20;
const MIN_CONNECTIONS: usize = 2;

/// A range fails after this many attempts in a row that received nothing.
const MAX_FAILURES: u32 = 5;
/// The delay after the first of them. It doubles each time.
const FIRST_DELAY: Duration = Duration::from_millis(100);

/// A range straggles if it takes this many times as long as the last one, and at least [`MIN_PATIENCE`].
const STRAGGLER_FACTOR: u32 = 4;
const MIN_PATIENCE: Duration = Duration::from_secs(2);
/// How often a range moves to a new connection. If it is still slow then, so is the link.
const MAX_RECONNECTS: u32 = 2;

pub type Body = Box<dyn AsyncRead + Send + Unpin>;

/// Requests the ranges of one version of an object.
pub trait Ranges: Send + Sync + 'static {
    /// Makes one attempt. It must fail, and not as [`Disposition::Retry`], if the object has been replaced or deleted.
    fn open(&self, range: Range<u64>) -> BoxFuture<'_, Result<Body, StoreError>>;
}

/// Returns the bytes of `span`. `first` is the response that showed the object's size, and starts at `span.start`.
pub fn download(ranges: impl Ranges, span: Range<u64>, first: Body, link: &Link) -> Body {
    let concurrency = Concurrency::new(MIN_CONNECTIONS);

    Box::new(Reader {
        transfer: Arc::new(Transfer { ranges: Box::new(ranges), concurrency, link: link.clone() }),
        first: Some(first),
        unrequested: span,
        requested: VecDeque::new(),
        chunk: Bytes::new(),
    })
}

struct Reader {
    transfer: Arc<Transfer>,
    first: Option<Body>,
    unrequested: Range<u64>,
    requested: VecDeque<Requested>,
    /// What is left of the last chunk.
    chunk: Bytes,
}

struct Requested {
    /// The range's length bounds this channel.
    chunks: mpsc::UnboundedReceiver<io::Result<Bytes>>,
    unread_bytes: usize,
    _task: AbortOnDropHandle<()>,
    _memory: Reservation,
}

impl Reader {
    fn request_ranges(&mut self) {
        while !self.unrequested.is_empty()
            && let Some(memory) = self.transfer.concurrency.reserve(self.requested.len(), RANGE_LENGTH)
        {
            let Range { start, end } = self.unrequested;
            let length = usize::try_from(end - start).map_or(RANGE_LENGTH, |length| length.min(RANGE_LENGTH));
            self.unrequested.start += length as u64;

            let (sender, chunks) = mpsc::unbounded_channel();
            let piece =
                Piece { missing: start..self.unrequested.start, buffer: BytesMut::with_capacity(length), sender };
            let task = AbortOnDropHandle::new(tokio::spawn(self.transfer.clone().run(piece, self.first.take())));
            self.requested.push_back(Requested { chunks, unread_bytes: length, _task: task, _memory: memory });
        }
    }
}

impl AsyncRead for Reader {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        while self.chunk.is_empty() {
            self.request_ranges();
            let Some(range) = self.requested.front_mut() else { return Poll::Ready(Ok(())) };

            match ready!(range.chunks.poll_recv(cx)).transpose()? {
                Some(chunk) => {
                    range.unread_bytes -= chunk.len();
                    self.chunk = chunk;
                }
                None if range.unread_bytes == 0 => drop(self.requested.pop_front()),
                None => return Poll::Ready(Err(io::ErrorKind::UnexpectedEof.into())),
            }
        }

        let length = self.chunk.len().min(buf.remaining());
        buf.put_slice(&self.chunk.split_to(length));
        Poll::Ready(Ok(()))
    }
}

struct Transfer {
    ranges: Box<dyn Ranges>,
    concurrency: Concurrency,
    link: Link,
}

/// A range that is being downloaded.
struct Piece {
    missing: Range<u64>,
    /// One allocation for the whole range. Each chunk is split off it.
    buffer: BytesMut,
    sender: mpsc::UnboundedSender<io::Result<Bytes>>,
}

enum Interruption {
    Transient(io::Error),
    Permanent(StoreError),
}

impl Transfer {
    async fn run(self: Arc<Self>, mut piece: Piece, first: Option<Body>) {
        // A short last range says little about the link.
        let is_whole = piece.missing.end - piece.missing.start == RANGE_BYTES;
        let fetch = self.fetch(&mut piece, first);
        let result = if is_whole { self.concurrency.measure(RANGE_LENGTH, fetch).await } else { fetch.await };

        if let Err(error) = result {
            let _ = piece.sender.send(Err(error));
        }
    }

    /// Each attempt continues where the previous one ended.
    async fn fetch(&self, piece: &mut Piece, mut body: Option<Body>) -> io::Result<()> {
        let mut failures = 0;
        let mut reconnects = 0;

        loop {
            let start = piece.missing.start;
            let attempt = tokio::select! {
                attempt = self.attempt(piece, body.take()) => attempt,
                () = self.until_straggling(), if reconnects < MAX_RECONNECTS => {
                    reconnects += 1;
                    continue;
                }
            };

            let error = match attempt {
                Ok(()) => return Ok(()),
                Err(Interruption::Permanent(error)) => return Err(io::Error::other(error)),
                Err(Interruption::Transient(error)) => error,
            };

            failures = if piece.missing.start > start { 0 } else { failures + 1 };
            if failures == MAX_FAILURES {
                return Err(error);
            }
            tracing::debug!(%error, offset = piece.missing.start, "resuming a range of a download");
            sleep(FIRST_DELAY * (1 << failures) / 2).await;
        }
    }

    async fn attempt(&self, piece: &mut Piece, body: Option<Body>) -> Result<(), Interruption> {
        let mut body = match body {
            Some(body) => body,
            None => self.ranges.open(piece.missing.clone()).await.map_err(|error| match error.disposition() {
                Disposition::Retry => Interruption::Transient(io::Error::other(error)),
                _ => Interruption::Permanent(error),
            })?,
        };

        while !piece.missing.is_empty() {
            self.link.yield_to_small_requests().await;

            let room = usize::try_from(piece.missing.end - piece.missing.start).unwrap_or(RANGE_LENGTH);
            let length = body.read_buf(&mut (&mut piece.buffer).limit(room)).await.map_err(Interruption::Transient)?;
            if length == 0 {
                return Err(Interruption::Transient(io::ErrorKind::UnexpectedEof.into()));
            }

            piece.missing.start += length as u64;
            let _ = piece.sender.send(Ok(piece.buffer.split().freeze()));
        }
        Ok(())
    }

    async fn until_straggling(&self) {
        let started = Instant::now();
        sleep(MIN_PATIENCE).await;

        while self.concurrency.last_duration().is_none_or(|usual| started.elapsed() < usual * STRAGGLER_FACTOR) {
            sleep(MIN_PATIENCE / 4).await;
        }
    }
}
