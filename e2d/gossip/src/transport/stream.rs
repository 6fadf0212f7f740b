//! The TCP transport: one frame per connection, with a 4-byte length prefix.
//!
//! Connections are limited in total and per address, and each has a timeout and one frame's memory. Anti-entropy
//! repairs lost frames.

use crate::connection_limit::ConnectionLimiter;
use crate::packet::MAX_FRAME_BYTES;
use bytes::Bytes;
use e2d_support::code::Code;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Limits on open incoming connections, in total and per address.
const MAX_CONNECTIONS: usize = 128;
const MAX_PER_ADDRESS: usize = 16;

/// How long a connection may take to transfer its frame, in either direction.
const FRAME_TIMEOUT: Duration = Duration::from_secs(3);

/// The capacity of the event loop's queue of received frames.
const MAX_WAITING: usize = 16;

/// The delay after a failed `accept`, for example for lack of file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// Accepts connections until stopped, and returns the receiver for their frames.
pub(super) fn accept(listener: TcpListener, tasks: &TaskTracker, stop: &CancellationToken) -> mpsc::Receiver<Bytes> {
    let (frames, arriving) = mpsc::channel(MAX_WAITING);
    let (tasks, stop) = (tasks.clone(), stop.clone());
    tasks.clone().spawn(async move {
        let limiter = ConnectionLimiter::new(MAX_CONNECTIONS, MAX_PER_ADDRESS);
        while let Some(connection) = stop.run_until_cancelled(listener.accept()).await {
            match connection {
                Ok((stream, from)) => {
                    let Some(permit) = limiter.try_acquire(from.ip()) else { continue };
                    let (frames, stop) = (frames.clone(), stop.clone());
                    tasks.spawn(async move {
                        let _permit = permit;
                        stop.run_until_cancelled(tokio::time::timeout(FRAME_TIMEOUT, receive(stream, frames))).await;
                    });
                }
                Err(error) => {
                    tracing::warn!(reason = %Code::GossipAcceptFailed, %error, "failed to accept gossip connection");
                    stop.run_until_cancelled(tokio::time::sleep(ACCEPT_RETRY_DELAY)).await;
                }
            }
        }
    });
    arriving
}

/// Reads one frame. The buffer grows with the bytes received, not with the announced length.
async fn receive(mut stream: TcpStream, frames: mpsc::Sender<Bytes>) -> io::Result<()> {
    let len = stream.read_u32().await? as usize;
    if len > MAX_FRAME_BYTES {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut frame = Vec::new();
    stream.take(len as u64).read_to_end(&mut frame).await?;
    if frame.len() < len {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    frames.send(frame.into()).await.map_err(|_| io::ErrorKind::BrokenPipe.into())
}

/// Sends one frame on a new connection.
pub(super) async fn send(to: SocketAddr, frame: Bytes) -> io::Result<()> {
    let sending = async {
        let mut stream = TcpStream::connect(to).await?;
        stream.write_u32(frame.len() as u32).await?;
        stream.write_all(&frame).await?;
        stream.shutdown().await
    };
    tokio::time::timeout(FRAME_TIMEOUT, sending).await?
}
