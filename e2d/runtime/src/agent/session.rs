//! A writer's session: the engine's tasks for one epoch, on one connection, in one term of the lease.

use super::event::{Outcome, SessionEvent};
use super::{Context, EVENT_QUEUE};
use crate::admin::request::Request;
use crate::agent::source::{AuthReader, Connection};
use crate::config::{SiteConfig, etcd_path};
use crate::engine::delta_writer::Recording;
use crate::engine::{Engine, Etcd, allocator, audit, delta_writer};
use e2d_core::base::version::Release;
use e2d_core::decision::action::Action;
use e2d_core::observe::World;
use e2d_core::protocol::audit::Duty;
use e2d_core::protocol::upgrade;
use e2d_etcd::client::{CallError, Client};
use e2d_etcd::programs::{Alternatives, FindError};
use e2d_etcd::version::EtcdVersion;
use e2d_support::error::chain;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

/// Each poll makes etcd render all its metrics.
const AUTH_POLL_INTERVAL: Duration = Duration::from_secs(10);

impl Etcd for Connection {
    const IS_FOREIGN: bool = true;

    async fn client(&self) -> Result<Client, CallError> {
        Ok(Connection::client(self).clone())
    }

    async fn other_clients(&self) -> Vec<Client> {
        Connection::other_clients(self).await
    }
}

pub(super) struct Session {
    engine: Arc<Engine>,
    connection: Arc<Connection>,
    tasks: JoinSet<()>,
    events: mpsc::Sender<SessionEvent>,
    pub(super) inbox: mpsc::Receiver<SessionEvent>,
    /// What the delta writer should record.
    pub(super) recording: watch::Sender<Option<Recording>>,
    pub(super) audit: watch::Sender<Option<Duty>>,
    /// The operators who wait for the snapshot in progress.
    pub(super) saving: Vec<Request>,
    /// `None` until the search for them has ended.
    pub(super) drill_tools: Option<Result<Arc<Alternatives>, String>>,
    /// Why the last poll of etcd's auth state failed.
    pub(super) auth_error: Option<String>,
}

impl Session {
    /// Starts the tasks. They stay idle until the driver assigns them work.
    pub(super) fn start(context: Arc<Context>, connection: Connection) -> Self {
        connection.compare_hashes();

        let engine = context.engine.clone();
        let connection = Arc::new(connection);
        let (events, inbox) = mpsc::channel(EVENT_QUEUE);
        let recording = watch::Sender::new(None);
        let audit = watch::Sender::new(None);

        let mut tasks = JoinSet::new();
        let deltas = delta_writer::run(engine.clone(), connection.clone(), events.clone(), recording.subscribe());
        let audits = audit::run(engine.clone(), events.clone(), audit.subscribe());
        tasks.spawn(with_own_checksums(engine.clone(), connection.clone(), Box::pin(deltas)));
        tasks.spawn(with_own_checksums(engine.clone(), connection.clone(), Box::pin(audits)));
        tasks.spawn(poll_auth(context, connection.clone(), events.clone()));

        Self {
            engine,
            connection,
            tasks,
            events,
            inbox,
            recording,
            audit,
            saving: Vec::new(),
            drill_tools: None,
            auth_error: None,
        }
    }

    /// Cancels the tasks, and waits until they have ended. Returns the requests that are left unanswered.
    pub(super) async fn end(mut self) -> Vec<Request> {
        self.tasks.shutdown().await;
        self.saving
    }

    /// Starts an action. Its outcome arrives as [`SessionEvent::Done`].
    pub(super) fn begin(&mut self, decision: &'static str, action: Action, world: World) {
        tracing::info!(decision, act = %action, "starting action");

        let engine = self.engine.clone();
        let connection = self.connection.clone();
        let tools = self.drill_tools.clone().and_then(Result::ok);
        self.spawn(async move {
            let outcome = Box::pin(apply(&engine, &connection, tools.as_deref(), &action, &world)).await;
            SessionEvent::Done { decision, action: Box::new(action), outcome }
        });
    }

    pub(super) fn find_drill_tools(&mut self, etcd_version: String) {
        let site = self.engine.site.clone();
        self.spawn(async move { SessionEvent::DrillTools(drill_tools(&site, &etcd_version).await) });
    }

    fn spawn(&mut self, task: impl Future<Output = SessionEvent> + Send + 'static) {
        // The set keeps each finished task until it is joined.
        while self.tasks.try_join_next().is_some() {}

        let events = self.events.clone();
        self.tasks.spawn(async move {
            // An action should not add its peak to what earlier work has freed.
            allocator::release_free_pages();
            let event = task.await;
            allocator::release_free_pages();

            let _ = events.send(event).await;
        });
    }
}

/// Runs a task that uses the running checksums. A new epoch can begin without a comparison of checksums, so they may
/// still be those of the etcd before a restore.
async fn with_own_checksums(engine: Arc<Engine>, connection: Arc<Connection>, task: impl Future<Output = ()>) {
    connection.begin_tracking(&engine.checksums).await;
    task.await;
}

async fn poll_auth(context: Arc<Context>, connection: Arc<Connection>, events: mpsc::Sender<SessionEvent>) {
    let mut reader = AuthReader::default();
    while !events.is_closed() {
        let state = reader.read(&context.config.source, &connection).await;
        let _ = events.send(SessionEvent::Auth(state)).await;
        tokio::time::sleep(AUTH_POLL_INTERVAL).await;
    }
}

/// Applies a snapshot or a drill, which only read etcd (S27).
async fn apply(
    engine: &Engine,
    etcd: &Connection,
    tools: Option<&Alternatives>,
    action: &Action,
    world: &World,
) -> Result<Outcome, String> {
    match (action, tools) {
        (Action::Archive, _) => engine.snapshot(etcd, world).await.map(Outcome::Snapshot),
        (Action::Drill { archive }, Some(tools)) => {
            engine.drill(etcd, tools, *archive, world).await.map(Outcome::Drilled)
        }
        _ => Err(format!("an agent cannot {action}")),
    }
}

/// Selects binaries of the cluster's minor version. With another, a drill could fail although the backup is sound.
async fn drill_tools(site: &SiteConfig, etcd_version: &str) -> Result<Arc<Alternatives>, String> {
    let wanted = Release::from(etcd_version.parse::<EtcdVersion>().map_err(|error| chain(&error))?);
    let etcdutl = if wanted.minor < 5 { "the etcdutl of 3.5.10 or newer" } else { "etcdutl" };
    let missing =
        |cause: String| format!("{cause}; put etcd 3.{} and {etcdutl} in PATH or --etcd-bin-dir", wanted.minor);
    let unusable = |error| match error {
        FindError::Missing { name, .. } => missing(format!("{name} is not installed")),
        other => missing(chain(&other)),
    };

    let path = etcd_path::search_path();
    let found = Alternatives::find(site.etcd_bin_dir.as_deref(), &site.etcd_versions_dir, &path).await;
    let binaries = found.map_err(unusable)?;

    match upgrade::closest(&binaries.scan().await, wanted) {
        Some(release) if release.minor == wanted.minor => binaries.select(Some(release)),
        _ => return Err(missing(format!("etcd {} is installed", binaries.last_checked().version))),
    }
    binaries.restore().await.map_err(unusable)?;
    Ok(Arc::new(binaries))
}
