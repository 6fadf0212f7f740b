//! A writer's session: the engine's tasks for one epoch, on one connection, in one term of the lease.
//!
//! A connection never redials, so all that a session reads is one history. The session writes no backup until it has
//! proved that this history continues the stored one, or has begun a new epoch (S28).

use super::assess::Problem;
use super::event::{Outcome, SessionEvent};
use super::plan::Break;
use super::{Context, EVENT_QUEUE, allocator, observe};
use crate::admin::request::Request;
use crate::agent_store::AgentStoreError;
use crate::code::Code;
use crate::config::{Site, etcd_path};
use crate::engine::{Engine, Etcd, audit, delta_writer};
use crate::source::continuity::{self, Verdict};
use crate::source::{AuthReader, Connection};
use e2d_core::base::id::Epoch;
use e2d_core::base::version::Release;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::observe::World;
use e2d_core::plan::deltas::DeltaStream;
use e2d_core::protocol::audit::Duty;
use e2d_core::protocol::upgrade;
use e2d_etcd::client::{CallError, Client};
use e2d_etcd::programs::{Alternatives, FindError};
use e2d_etcd::version::EtcdVersion;
use e2d_support::error::chain;
use std::collections::BTreeSet;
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
}

pub(super) struct Session {
    engine: Arc<Engine>,
    connection: Arc<Connection>,
    tasks: JoinSet<()>,
    events: mpsc::Sender<SessionEvent>,
    pub(super) inbox: mpsc::Receiver<SessionEvent>,
    /// What the delta writer should record.
    pub(super) recording: watch::Sender<Option<DeltaStream>>,
    pub(super) audit: watch::Sender<Option<Duty>>,
    /// The actions in progress.
    pub(super) running: BTreeSet<Kind>,
    /// The operators who wait for the snapshot in progress.
    pub(super) saving: Vec<Request>,
    /// `None` until the search for them has ended.
    pub(super) drill_tools: Option<Result<Arc<Alternatives>, String>>,
    /// Why the last poll of etcd's auth state failed.
    pub(super) auth_error: Option<String>,
}

impl Session {
    /// Starts the tasks. They stay idle until the driver has received [`SessionEvent::Opened`], and assigns them work.
    pub(super) fn start(
        context: Arc<Context>,
        connection: Connection,
        known_break: Option<Break>,
        last_epoch: Epoch,
    ) -> Self {
        let engine = context.engine.clone();
        let connection = Arc::new(connection);
        let (events, inbox) = mpsc::channel(EVENT_QUEUE);
        let recording = watch::Sender::new(None);
        let audit = watch::Sender::new(None);

        let mut tasks = JoinSet::new();
        tasks.spawn(delta_writer::run(engine.clone(), connection.clone(), events.clone(), recording.subscribe()));
        tasks.spawn(audit::run(engine.clone(), events.clone(), audit.subscribe()));
        tasks.spawn(poll_auth(context.clone(), connection.clone(), events.clone()));

        let mut session = Self {
            engine,
            connection: connection.clone(),
            tasks,
            events,
            inbox,
            recording,
            audit,
            running: BTreeSet::new(),
            saving: Vec::new(),
            drill_tools: None,
            auth_error: None,
        };
        session.spawn(async move {
            Box::pin(open_epoch(&context, &connection, known_break, last_epoch))
                .await
                .unwrap_or_else(SessionEvent::OpenFailed)
        });
        session
    }

    /// Cancels the tasks, and waits until they have ended. Returns the requests that are left unanswered.
    pub(super) async fn end(mut self) -> Vec<Request> {
        self.tasks.shutdown().await;
        self.saving
    }

    /// Returns whether the action's track is idle. Snapshots and pruning share one.
    pub(super) fn can_begin(&self, action: &Action) -> bool {
        let is_drill = action.kind() == Kind::Drill;
        !self.running.iter().any(|kind| (*kind == Kind::Drill) == is_drill)
    }

    /// Starts an action. Its outcome arrives as [`SessionEvent::Done`].
    pub(super) fn begin(&mut self, decision: &'static str, action: Action, world: World) {
        tracing::info!(decision, act = %action, "starting action");
        self.running.insert(action.kind());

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
            // The continuity proof and each action should not add their peak to what earlier work has freed.
            allocator::release_free_pages();
            let event = task.await;
            allocator::release_free_pages();

            let _ = events.send(event).await;
        });
    }
}

async fn poll_auth(context: Arc<Context>, connection: Arc<Connection>, events: mpsc::Sender<SessionEvent>) {
    let mut reader = AuthReader::default();
    while !events.is_closed() {
        let state = reader.read(&context.config.source, &connection).await;
        let _ = events.send(SessionEvent::Auth(state)).await;
        tokio::time::sleep(AUTH_POLL_INTERVAL).await;
    }
}

/// Continues the store's current epoch if etcd provably does, and otherwise begins the next.
async fn open_epoch(
    context: &Context,
    connection: &Connection,
    known_break: Option<Break>,
    last_epoch: Epoch,
) -> Result<SessionEvent, Problem> {
    let Engine { store, keys, state_dir, .. } = &*context.engine;
    let store_problem = |error: AgentStoreError| {
        // The observer then meets the same refusal, which gives up the lease.
        if error.is_refusal() {
            context.reconnect.notify_one();
        }
        Problem::of(error.code(), &error, &error.hint())
    };
    let opened = observe::open_store(context, connection).await.map_err(store_problem)?.having_seen(last_epoch);

    let why = match (opened.current(), known_break) {
        (None, _) if opened.was_emptied() => format!("the store lost all backups up to epoch {last_epoch}"),
        (None, _) => format!("the store has no current epoch of cluster {}", connection.cluster()),
        (Some(current), Some(known)) if known.claim == current.claim.nonce => known.why,
        (Some(current), _) => match continuity::prove(connection, store, keys, current, state_dir).await {
            Ok(Verdict::Continuous(revision)) => {
                tracing::info!(%revision, "etcd has the same keys as the backups");
                let lineage = Box::new(current.clone());
                return Ok(SessionEvent::Opened { lineage, began: None, proved: Some(revision) });
            }
            Ok(Verdict::Broken(discontinuity)) => discontinuity.to_string(),
            Err(error) => return Err(Problem::new(Code::ContinuityUnknown, chain(&error))),
        },
    };

    let lineage = opened.begin_epoch(&**store, context.node, &why).await.map_err(store_problem)?;
    Ok(SessionEvent::Opened { lineage: Box::new(lineage), began: Some(why), proved: None })
}

/// Applies the three actions that only read etcd (S27).
async fn apply(
    engine: &Engine,
    etcd: &Connection,
    tools: Option<&Alternatives>,
    action: &Action,
    world: &World,
) -> Result<Outcome, String> {
    match (action, tools) {
        (Action::Archive, _) => engine.snapshot(etcd, world).await.map(Outcome::Snapshot),
        (Action::Prune, _) => engine.prune(world).await.map(|()| Outcome::Pruned).map_err(|error| chain(&*error)),
        (Action::Drill { archive }, Some(tools)) => {
            engine.drill(etcd, tools, *archive, world).await.map(Outcome::Drilled)
        }
        _ => Err(format!("an agent cannot {action}")),
    }
}

/// Selects binaries of the cluster's minor version. With another, a drill could fail although the backup is sound.
async fn drill_tools(site: &Site, etcd_version: &str) -> Result<Arc<Alternatives>, String> {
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
