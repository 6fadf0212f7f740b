//! Keeps a connection to an etcd member that has quorum, and polls it.

use super::event::Event;
use super::writer::{self, AgentStoreError, Opened};
use super::{Context, problem};
use crate::agent::source::{self, Connection, SourceError};
use e2d_agent::Problem;
use e2d_terminal::exit::Failure;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tokio_util::task::TaskTracker;

pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The delay after an attempt that only an operator can make succeed. Each may cost a login and store requests.
const REFUSED_DELAY: Duration = Duration::from_secs(5);

/// Why an attempt to connect failed.
struct ConnectError {
    problem: Problem,
    /// The process's exit status, if a setting is wrong.
    misconfiguration: Option<Failure>,
}

impl From<SourceError> for ConnectError {
    fn from(error: SourceError) -> Self {
        Self {
            problem: problem(error.code(), &error, &error.hint()),
            misconfiguration: error.is_permanent().then(|| error.into()),
        }
    }
}

impl From<AgentStoreError> for ConnectError {
    fn from(error: AgentStoreError) -> Self {
        Self {
            problem: problem(error.code(), &error, &error.hint()),
            misconfiguration: error.is_refusal().then(|| error.into()),
        }
    }
}

/// Connects and polls until the driver exits. Once the settings have worked, no error ends the agent.
pub(super) async fn run(context: Arc<Context>, events: mpsc::Sender<Event>) {
    let mut has_connected = false;

    while !events.is_closed() {
        let (event, delay) = match Box::pin(connect(&context)).await {
            Ok(connection) => {
                // Only now, because the engine may add lifecycle rules to a bucket.
                if !has_connected {
                    context.engine.start(&TaskTracker::new());
                }
                has_connected = true;

                let _ = events.send(Event::Connected(Box::new(connection.clone()))).await;
                let Err(error) = poll(&context, &connection, &events).await else { continue };
                (Event::Disconnected(ConnectError::from(error).problem), POLL_INTERVAL / 10)
            }
            Err(ConnectError { misconfiguration: Some(failure), .. }) if !has_connected => {
                (Event::Misconfigured(failure), REFUSED_DELAY)
            }
            Err(ConnectError { problem, misconfiguration: Some(_) }) => (Event::Disconnected(problem), REFUSED_DELAY),
            Err(ConnectError { problem, .. }) => (Event::Disconnected(problem), POLL_INTERVAL),
        };

        let _ = events.send(event).await;
        sleep(delay).await;
    }
}

async fn connect(context: &Context) -> Result<Connection, ConnectError> {
    let avoided = *context.avoided_member.borrow();
    let connection = source::connect(&context.config.source, avoided).await?;
    open_store(context, &connection).await?;
    Ok(connection)
}

/// Reads the store's current epoch. Fails unless the store may hold this cluster's backups.
pub(super) async fn open_store(context: &Context, connection: &Connection) -> Result<Opened, AgentStoreError> {
    let engine = &context.engine;
    writer::open(&engine.store, &engine.keys, connection.cluster(), context.config.accepted_cluster).await
}

/// Polls until the connection fails, or the driver asks for a new one.
async fn poll(context: &Context, connection: &Connection, events: &mpsc::Sender<Event>) -> Result<(), SourceError> {
    loop {
        let at = context.engine.now();
        let seen = Box::new(connection.observe().await?);
        let _ = events.send(Event::Etcd { at, seen }).await;

        if timeout(POLL_INTERVAL, context.reconnect.notified()).await.is_ok() {
            return Ok(());
        }
    }
}
