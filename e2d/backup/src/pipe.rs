//! Byte pipes in both directions between async stores and blocking compression or file I/O.
//!
//! Unlike with a plain channel, **EOF is explicit**. If one side is dropped after a failure or cancellation, the
//! other gets an error, so a truncated stream never looks complete.
//!
//! A pipe holds at most `DEPTH` + 2 chunks of `CHUNK_BYTES`: 768 KiB.

use bytes::{Bytes, BytesMut};
use std::io::{self, Read, Write};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncReadExt, ReadBuf};
use tokio::sync::mpsc;

pub(crate) const CHUNK_BYTES: usize = 128 * 1024;
/// The channel capacity, in chunks.
const DEPTH: usize = 4;

enum Message {
    Chunk(Bytes),
    End,
}

fn broken() -> io::Error {
    io::Error::new(io::ErrorKind::BrokenPipe, "stream closed unexpectedly")
}

/// Creates a pipe from a blocking thread to async code.
pub(crate) fn out_of_thread() -> (ThreadWriter, TaskReader) {
    let (sender, receiver) = mpsc::channel(DEPTH);
    let writer = ThreadWriter { sender, chunk: BytesMut::with_capacity(CHUNK_BYTES) };
    (writer, TaskReader { receiver, chunk: Bytes::new(), ended: false })
}

/// Creates a pipe from async code to a blocking thread.
pub(crate) fn into_thread() -> (TaskWriter, ThreadReader) {
    let (sender, receiver) = mpsc::channel(DEPTH);
    (TaskWriter { sender }, ThreadReader { receiver, chunk: Bytes::new(), ended: false })
}

/// Runs `produce`, and writes its output to `sink` on a second thread, which inherits the caller's priority.
///
/// An error of the sink takes precedence, because `produce` then sees only a closed pipe.
pub(crate) fn write_in_thread<T>(
    mut sink: impl Write + Send,
    produce: impl FnOnce(&mut ThreadWriter) -> T,
) -> io::Result<T> {
    std::thread::scope(|scope| {
        let (mut writer, TaskReader { mut receiver, .. }) = out_of_thread();
        let thread = std::thread::Builder::new().spawn_scoped(scope, move || {
            while let Some(Message::Chunk(chunk)) = receiver.blocking_recv() {
                sink.write_all(&chunk)?;
            }
            sink.flush()
        })?;
        let produced = produce(&mut writer);
        let finished = writer.finish();
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)).and(finished).map(|()| produced)
    })
}

/// The writing end in a blocking thread. Must not be used in asynchronous code.
pub(crate) struct ThreadWriter {
    sender: mpsc::Sender<Message>,
    chunk: BytesMut,
}

impl ThreadWriter {
    /// Flushes the buffer and sends EOF.
    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.flush()?;
        self.sender.blocking_send(Message::End).map_err(|_| broken())
    }
}

impl Write for ThreadWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let taken = bytes.len().min(CHUNK_BYTES - self.chunk.len());
        self.chunk.extend_from_slice(&bytes[..taken]);
        if self.chunk.len() == CHUNK_BYTES {
            self.flush()?;
        }
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.chunk.is_empty() {
            return Ok(());
        }
        let chunk = std::mem::replace(&mut self.chunk, BytesMut::with_capacity(CHUNK_BYTES));
        self.sender.blocking_send(Message::Chunk(chunk.freeze())).map_err(|_| broken())
    }
}

/// The reading end in asynchronous code.
pub(crate) struct TaskReader {
    receiver: mpsc::Receiver<Message>,
    chunk: Bytes,
    ended: bool,
}

impl AsyncRead for TaskReader {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        while self.chunk.is_empty() && !self.ended {
            match ready!(self.receiver.poll_recv(cx)) {
                Some(Message::Chunk(chunk)) => self.chunk = chunk,
                Some(Message::End) => self.ended = true,
                None => return Poll::Ready(Err(broken())),
            }
        }
        let taken = self.chunk.len().min(buf.remaining());
        buf.put_slice(&self.chunk.split_to(taken));
        Poll::Ready(Ok(()))
    }
}

/// The writing end in asynchronous code.
pub(crate) struct TaskWriter {
    sender: mpsc::Sender<Message>,
}

impl TaskWriter {
    pub(crate) async fn send(&mut self, chunk: Bytes) -> io::Result<()> {
        self.sender.send(Message::Chunk(chunk)).await.map_err(|_| broken())
    }

    pub(crate) async fn finish(self) -> io::Result<()> {
        self.sender.send(Message::End).await.map_err(|_| broken())
    }

    /// Copies a source into the pipe, and then sends EOF. Sends no EOF if the source fails.
    pub(crate) async fn pump(mut self, source: &mut (dyn AsyncRead + Send + Unpin)) -> Result<(), PumpError> {
        loop {
            let mut chunk = BytesMut::with_capacity(CHUNK_BYTES);
            let mut ended = false;
            while chunk.len() < CHUNK_BYTES && !ended {
                ended = source.read_buf(&mut chunk).await.map_err(PumpError::Source)? == 0;
            }
            if !chunk.is_empty() {
                self.send(chunk.freeze()).await.map_err(|_| PumpError::Reader)?;
            }
            if ended {
                return self.finish().await.map_err(|_| PumpError::Reader);
            }
        }
    }
}

/// Why [`TaskWriter::pump`] stopped early. The reader gets an error instead of EOF.
#[derive(Debug)]
pub(crate) enum PumpError {
    Source(io::Error),
    /// The reading thread stopped, and reports the cause in its own result.
    Reader,
}

/// The reading end in a blocking thread. Must not be used in asynchronous code.
pub(crate) struct ThreadReader {
    receiver: mpsc::Receiver<Message>,
    chunk: Bytes,
    ended: bool,
}

impl Read for ThreadReader {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        while self.chunk.is_empty() && !self.ended {
            match self.receiver.blocking_recv() {
                Some(Message::Chunk(chunk)) => self.chunk = chunk,
                Some(Message::End) => self.ended = true,
                None => return Err(broken()),
            }
        }
        let taken = self.chunk.len().min(buf.len());
        buf[..taken].copy_from_slice(&self.chunk.split_to(taken));
        Ok(taken)
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use tokio::task::spawn_blocking;

    pub(crate) fn pattern(length: usize) -> Vec<u8> {
        (0..length).map(|n| (n % 251) as u8).collect()
    }

    #[test]
    fn a_writer_thread_writes_everything_or_returns_its_error() {
        let bytes = pattern(9 * CHUNK_BYTES + 17);
        let write = |sink: &mut [u8]| write_in_thread(sink, |writer| writer.write_all(&bytes));
        let mut sink = vec![0; bytes.len()];
        write(&mut sink).unwrap().unwrap();
        assert!(sink == bytes);
        for capacity in [0, bytes.len() - 1] {
            assert_eq!(write(&mut sink[..capacity]).unwrap_err().kind(), io::ErrorKind::WriteZero);
        }
    }

    #[tokio::test]
    async fn bytes_round_trip_in_both_directions() {
        let bytes = pattern(5 * CHUNK_BYTES + 17);
        let (mut writer, mut reader) = out_of_thread();
        let given = bytes.clone();
        let thread = spawn_blocking(move || writer.write_all(&given).and_then(|()| writer.finish()));
        let mut seen = Vec::new();
        reader.read_to_end(&mut seen).await.unwrap();
        thread.await.unwrap().unwrap();
        assert!(seen == bytes);

        let (writer, mut reader) = into_thread();
        let thread = spawn_blocking(move || {
            let mut seen = Vec::new();
            reader.read_to_end(&mut seen).map(|_| seen)
        });
        writer.pump(&mut bytes.as_slice()).await.unwrap();
        assert!(thread.await.unwrap().unwrap() == bytes);
    }

    /// A truncated upload must not look complete to the store.
    #[tokio::test]
    async fn dropped_writer_causes_an_error_not_eof() {
        let (mut writer, mut reader) = out_of_thread();
        let thread = spawn_blocking(move || writer.write_all(b"half").and_then(|()| writer.flush()));
        let mut seen = Vec::new();
        let error = reader.read_to_end(&mut seen).await.unwrap_err();
        thread.await.unwrap().unwrap();
        assert_eq!((error.kind(), seen.as_slice()), (io::ErrorKind::BrokenPipe, b"half".as_slice()));

        let (mut writer, mut reader) = into_thread();
        writer.send(Bytes::from_static(b"half")).await.unwrap();
        drop(writer);
        let thread = spawn_blocking(move || reader.read_to_end(&mut Vec::new()).map_err(|error| error.kind()));
        assert_eq!(thread.await.unwrap(), Err(io::ErrorKind::BrokenPipe));
    }

    #[tokio::test]
    async fn a_dropped_reader_stops_the_writer() {
        let (mut writer, reader) = out_of_thread();
        drop(reader);
        let wrote = spawn_blocking(move || writer.write_all(&pattern(2 * CHUNK_BYTES)).is_ok()).await.unwrap();
        assert!(!wrote);
        let (writer, reader) = into_thread();
        drop(reader);
        assert!(matches!(writer.pump(&mut b"x".as_slice()).await, Err(PumpError::Reader)));
    }

    #[tokio::test]
    async fn source_failure_is_distinguished_from_a_closed_reader() {
        let (writer, mut reader) = into_thread();
        let thread = spawn_blocking(move || reader.read_to_end(&mut Vec::new()).is_err());
        let mut source = AsyncReadExt::chain(b"half".as_slice(), failing());
        assert!(matches!(writer.pump(&mut source).await, Err(PumpError::Source(_))));
        assert!(thread.await.unwrap());
    }

    fn failing() -> impl AsyncRead + Unpin {
        let (writer, reader) = out_of_thread();
        drop(writer);
        reader
    }
}
