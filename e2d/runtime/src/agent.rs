//! `e2d agent`: drives the backup engine for an etcd that e2d does not run.
//!
//! [`e2d_agent`] makes every decision, and `driver` applies its steps. `observe` keeps one connection to etcd. `opening`
//! compares etcd with the backups, and begins epochs. A `session` runs the engine's tasks while this agent writes.

pub mod api;
mod continuity;
mod driver;
mod event;
mod master_keys;
mod observe;
mod opening;
mod saved;
mod session;
pub(crate) mod source;
pub(crate) mod writer;

use crate::admin::{self, AdminService, GossipSession, RevisionProbe};
use crate::agent::source::Connection;
use crate::code::Code;
use crate::config::AgentConfig;
use crate::config::value;
use crate::engine::replica::Replicator;
use crate::engine::{Engine, allocator};
use crate::status::findings::FindingLog;
use crate::status::http::{self, Endpoints, ServerState};
use crate::status::proof::Proof;
use crate::status::space::Disks;
use crate::store;
use crate::store::agent_store::DATA_DIR_MARKER;
use driver::Driver;
use e2d_agent::Problem;
use e2d_backup::replica::KeyedStore;
use e2d_backup::store::Store;
use e2d_core::base::id::{MemberId, NodeId};
use e2d_etcd::client::Consistency;
use e2d_etcd::datadir;
use e2d_support::error::chain;
use e2d_terminal::exit::{Exit, Failure};
use event::Event;
use std::fmt::Display;
use std::io;
use std::sync::Arc;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Notify, mpsc, watch};
use writer::Standing;

/// Capacity of each event queue. Senders wait when it is full, so no event is dropped.
const EVENT_QUEUE: usize = 64;
const REQUEST_QUEUE: usize = 4;

/// The configuration and resources of one agent process.
struct Context {
    config: AgentConfig,
    /// Random for each process.
    node: NodeId,
    name: String,
    /// Its store rejects writes unless this agent holds the writer's lease.
    engine: Arc<Engine>,
    /// The same store, for the lease itself and for pruning while that cannot be written.
    unfenced_store: Arc<dyn Store>,
    standing: watch::Sender<Standing>,
    /// The current connection to etcd.
    connection: watch::Sender<Option<Connection>>,
    /// Makes the observer drop its connection, and check etcd and the store again.
    reconnect: Notify,
    avoided_member: watch::Sender<Option<MemberId>>,
    proof: watch::Sender<Option<Proof>>,
}

/// Runs the agent until it is stopped, or finds at startup that it is misconfigured.
pub fn run(config: AgentConfig) -> Result<(), Failure> {
    fs_err::write(config.site.data_dir.join(DATA_DIR_MARKER), "")
        .map_err(|error| Failure::failed(error).reason(Code::LocalWriteFailed))?;

    allocator::map_large_buffers();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    let runtime = runtime.map_err(internal_error)?;
    let result = runtime.block_on(runtime.spawn(serve(config)));

    // Don't wait for threads that are blocked on the backup store or on DNS.
    runtime.shutdown_background();
    result.map_err(internal_error)?
}

fn internal_error(error: impl std::error::Error + Send + Sync + 'static) -> Failure {
    Failure::failed(error).reason(Code::InternalError)
}

fn problem(reason: impl Display, error: &dyn std::error::Error, hint: &str) -> Problem {
    Problem::new(reason, format!("{}; {hint}", chain(error)))
}

async fn serve(config: AgentConfig) -> Result<(), Failure> {
    let (events, inbox) = mpsc::channel(EVENT_QUEUE);
    forward_signals(events.clone()).map_err(internal_error)?;

    let context = Arc::new(Context::prepare(config)?);
    let (state_sender, published) = watch::channel(Arc::default());
    let driver = Driver::new(context.clone(), events.clone(), state_sender);

    let (requests, incoming) = mpsc::channel(REQUEST_QUEUE);
    let service = AdminService {
        picture: published,
        orders: requests,
        home: context.engine.state_dir.clone(),
        gossip: GossipSession::default(),
        revision: revision_probe(context.connection.subscribe()),
    };
    listen(&context, service).await?;
    notify_systemd(sd_notify::NotifyState::Ready);
    tracing::info!(name = context.name, store = context.engine.store.describe(), "agent started");

    tokio::spawn(Box::pin(observe::run(context, events)));
    Box::pin(driver.run(inbox, incoming)).await
}

impl Context {
    /// Opens the stores and loads their keys. Sends no request.
    fn prepare(config: AgentConfig) -> Result<Self, Failure> {
        let site = &config.site;
        let bad_path = |error: io::Error| {
            Failure::with_hint(Exit::BadConfiguration, error, "use absolute paths in --data-dir and --snapshot-url")
                .reason(Code::StorePathInvalid)
        };
        let state_dir = datadir::state_dir(&camino::absolute_utf8(&site.data_dir).map_err(bad_path)?);
        crate::supervisor::prepare_scratch_dir(site)?;
        let store = store::open_for_agent(site, &state_dir).map_err(bad_path)?;

        let bad_key = |error: store::KeysError| {
            let hint = error.hint();
            Failure::with_hint(Exit::BadConfiguration, error, hint).reason(Code::BackupKeyInvalid)
        };
        let keys = store::keys(site).map_err(bad_key)?;

        let node = NodeId(rand::random::<u64>().max(1));
        let name = config.label.as_ref().map_or_else(value::host_label, ToString::to_string);
        let standing = watch::Sender::default();
        let primary = KeyedStore { store: writer::fence(store.clone(), standing.subscribe()), keys };

        let open_replica = |settings| Replicator::open(settings, primary.clone(), &config.snapshots, site, &state_dir);
        let replica = config.replica.as_ref().map(open_replica).transpose().map_err(bad_key)?;
        let engine = Engine::new(primary, replica, site.clone(), config.snapshots, state_dir);

        Ok(Self {
            config,
            node,
            name,
            engine,
            unfenced_store: store,
            standing,
            connection: watch::Sender::new(None),
            reconnect: Notify::new(),
            avoided_member: watch::Sender::new(None),
            proof: watch::Sender::new(None),
        })
    }
}

/// Starts the admin socket, and the metrics and probe listeners that are configured.
async fn listen(context: &Context, service: AdminService) -> Result<(), Failure> {
    let config = &context.config;
    let last_move = http::peer_moves::follow(service.picture.clone());

    let disks = Arc::new(Disks::of_agent(config));
    tokio::spawn(disks.clone().watch(service.picture.clone(), context.engine.degraded.clone()));
    tokio::spawn(FindingLog::watch(service.picture.clone()));
    context.engine.degraded.check_environment();

    let listeners = [
        (config.metrics_addr, Endpoints::Agent { disks }, "--metrics-addr"),
        (config.probe_addr, Endpoints::Probes { last_move, has_login: None }, "--probe-addr"),
    ];
    for (address, endpoints, flag) in listeners {
        let Some(address) = address else { continue };
        let listener = http::listen(address).await.map_err(|error| {
            Failure::with_hint(Exit::TryAgain, error, format!("free the port, or change {flag}"))
                .reason(Code::ListenFailed)
        })?;
        tokio::spawn(http::serve(listener, None, ServerState { published: service.picture.clone(), endpoints }));
    }

    let additions = api::additions(context.connection.subscribe(), config.allow_writes);
    let socket = admin::serve_with(&config.site.socket(), service, context.proof.subscribe(), additions)
        .await
        .map_err(|error| {
            Failure::with_hint(Exit::TryAgain, error, "check whether another e2d is using this data directory")
                .reason(Code::ListenFailed)
        })?;
    tokio::spawn(socket);

    // Only now, because the socket shows that no other process uses the state directory.
    crate::node::disk::retention::save(&config.site, &context.engine.state_dir);
    crate::node::disk::scratch::Settings::save(&config.site, &config.snapshots, &context.engine.state_dir);
    tokio::spawn(crate::engine::scratch::watch(config.site.clone(), context.engine.degraded.clone()));
    Ok(())
}

/// The read is linearizable, because the connected member may be behind the leader.
fn revision_probe(connection: watch::Receiver<Option<Connection>>) -> RevisionProbe {
    RevisionProbe::new(move || {
        let connection = connection.borrow().clone();
        async move { connection?.client().revision(Consistency::Linearizable).await.ok() }
    })
}

fn forward_signals(events: mpsc::Sender<Event>) -> io::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    // These reload and re-execute `e2d run`, and must not kill an agent. A handler outlives its stream.
    drop(signal(SignalKind::hangup())?);
    drop(signal(SignalKind::user_defined2())?);

    tokio::spawn(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        let _ = events.send(Event::Stop).await;
    });
    Ok(())
}

fn notify_systemd(state: sd_notify::NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::warn!(%error, reason = %Code::SystemdNotifyFailed, "failed to notify systemd");
    }
}
