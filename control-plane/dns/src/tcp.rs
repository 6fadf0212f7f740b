//! DNS over TCP: length-prefixed messages on a bounded number of connections (RFC 7766).

use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};

pub(crate) const MAX_CONNECTIONS: usize = 256;
/// The time for one query and its response, including the idle time before them.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(15);
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// Serves TCP connections. At the limit, closes the oldest one, so that idle clients cannot lock out new ones.
pub(crate) async fn serve<R>(
    listener: &TcpListener,
    respond: impl Fn(Vec<u8>) -> R + Clone + Send + Sync + 'static,
) -> Infallible
where
    R: Future<Output = Option<Vec<u8>>> + Send + 'static,
{
    let mut tasks = JoinSet::new();
    let mut connections = VecDeque::<AbortHandle>::new();

    loop {
        let Ok((mut stream, _)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };

        // Forget the connections that have closed, so that they do not count towards the limit.
        while tasks.try_join_next().is_some() {}
        connections.retain(|task| !task.is_finished());
        if connections.len() >= MAX_CONNECTIONS
            && let Some(oldest) = connections.pop_front()
        {
            oldest.abort();
        }

        let respond = respond.clone();
        connections.push_back(tasks.spawn(async move {
            // Only the latency of pipelined queries depends on this.
            let _ = stream.set_nodelay(true);
            // Answer one query after another, until an exchange fails or times out.
            while let Ok(Some(())) = tokio::time::timeout(EXCHANGE_TIMEOUT, exchange(&mut stream, &respond)).await {}
        }));
    }
}

async fn exchange<R>(stream: &mut TcpStream, respond: &impl Fn(Vec<u8>) -> R) -> Option<()>
where
    R: Future<Output = Option<Vec<u8>>>,
{
    let response = respond(read(stream).await.ok()?).await?;
    write(stream, &response).await.ok()
}

pub(crate) async fn read(stream: &mut TcpStream) -> io::Result<Vec<u8>> {
    let mut message = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

pub(crate) async fn write(stream: &mut TcpStream, message: &[u8]) -> io::Result<()> {
    let length = u16::try_from(message.len()).map_err(io::Error::other)?;
    stream.write_all(&[&length.to_be_bytes(), message].concat()).await
}
