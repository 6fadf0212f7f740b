//! `e2d run`: the I/O runtime around the pure core.
//!
//! The tasks in `observe` send events to the reconciler. `reconcile` applies them to the world and asks the core for a
//! plan. `apply` runs one action at a time on each of the plan's tracks, and reports the outcome as an event. State
//! that justifies an action is persisted before the action starts.

mod address;
mod apply;
mod context;
mod convert;
mod corrections;
#[cfg(feature = "ec2")]
mod ec2;
mod event;
mod gossip;
mod liveness;
mod machine;
mod name;
mod observe;
mod owner;
mod pool;
pub(crate) mod ports;
mod reconcile;
mod renewal;
mod signals;
mod veto;

pub(crate) use context::prepare_scratch_dir;
pub use context::prepare_state_dir;

use crate::admin;
use crate::code::Code;
use crate::config::{Config, MetricsTransport, RunConfig};
use crate::engine::Etcd as _;
use crate::node::disk::{files, mount};
use crate::status::findings::FindingLog;
use crate::status::http;
use context::Context;
use e2d_terminal::exit::{Exit, Failure};
use event::Event;
use reconcile::{LoopExit, Reconciler};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio_util::task::TaskTracker;

/// Capacity of the event queue. Senders wait when it is full, so no event is dropped.
const EVENT_QUEUE: usize = 64;

/// Capacity of the operator request queue.
const REQUEST_QUEUE: usize = 4;

/// Runs one node until it is stopped or hits a fatal error.
pub fn run(config: Config) -> Result<(), Failure> {
    supervise(config.into_current())
}

pub fn supervise(config: RunConfig) -> Result<(), Failure> {
    let signals = signals::Signals::listen().map_err(|error| {
        Failure::failed_with_hint(error, "e2d could not install its signal handlers").reason(Code::InternalError)
    })?;
    // One worker is enough: nothing here is CPU-bound, and disk I/O runs on blocking threads. Two workers would wake
    // each other for every packet.
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().map_err(|error| {
            Failure::failed_with_hint(error, "check the limits on threads and open files").reason(Code::InternalError)
        })?;
    // Run on the worker, with the other tasks: a cross-thread wake-up costs more than handling most events.
    let result = runtime.block_on(async { tokio::spawn(serve(config, signals.clone())).await });
    let result = result.unwrap_or_else(|panic| Err(Failure::failed(panic).reason(Code::InternalError)));
    if let Ok(AfterLoop::Reexec) = result {
        runtime.shutdown_timeout(THREAD_EXIT_TIMEOUT);
        return Err(reexec(&signals).reason(Code::ReexecFailed));
    }
    // Don't wait for threads that are blocked on the backup store or on DNS.
    runtime.shutdown_background();
    result.map(drop)
}

/// How long to wait for threads before a re-exec, which kills any that remain.
const THREAD_EXIT_TIMEOUT: Duration = Duration::from_secs(1);

/// What the process does after the reconciler returns.
enum AfterLoop {
    /// Exit.
    Exit,
    /// Re-exec the binary. etcd keeps running, and the new process adopts it.
    Reexec,
}

/// Re-executes e2d with the same arguments, picking up a replaced binary.
/// Returns only if that fails.
fn reexec(signals: &signals::Signals) -> Failure {
    use std::os::unix::process::CommandExt as _;
    let binary = match std::env::current_exe() {
        // The kernel adds this suffix if the binary was replaced while running.
        Ok(path) => match path.to_string_lossy().strip_suffix(" (deleted)") {
            Some(replaced) => std::path::PathBuf::from(replaced),
            None => path,
        },
        Err(error) => return Failure::failed_with_hint(error, "etcd is still running; start e2d again to adopt it"),
    };
    tracing::info!(program = %binary.display(), "re-executing e2d; etcd keeps running");
    signals.block_for_reexec();
    let error = std::process::Command::new(binary).args(std::env::args_os().skip(1)).exec();
    Failure::failed_with_hint(error, "etcd is still running; start e2d again to adopt it")
}

/// Starts the daemon's tasks and listeners, and runs the reconcile loop until it ends.
///
/// Returns whether the process should then exit or re-exec. Fails if startup fails or the planner refuses to run.
async fn serve(config: RunConfig, signals: signals::Signals) -> Result<AfterLoop, Failure> {
    let (events, mut inbox) = mpsc::channel(EVENT_QUEUE);
    let tasks = TaskTracker::new();

    // Signals that arrive during startup are queued for the reconciler.
    tasks.spawn(signals::forward(signals.clone(), events.clone()));
    if let Some(exit_or_reexec) = wait_for_disk(&config, &mut inbox).await {
        return Ok(exit_or_reexec);
    }

    let context = Arc::new(Context::prepare(config).await?);
    let files = files::load(&context.state_dir).map_err(|error| {
        let exit = if error.is_transient() { Exit::TryAgain } else { Exit::BadConfiguration };
        Failure::with_hint(exit, error, FILES_HINT).reason(Code::StateFileUnreadable)
    })?;

    let executor = apply::Executor::new(context.clone(), events.clone(), tasks.clone()).map_err(|error| {
        Failure::failed_with_hint(error, "check whether another e2d or etcd is using the data directory")
            .reason(Code::EtcdAdoptionFailed)
    })?;
    // An etcd that was adopted from a previous e2d process is already listening on these ports.
    if executor.child().is_none() {
        ports::wait_until_free(&context.config.network).await?;
    }

    let observers = observe::start(&context, &executor, &events, &tasks);
    let (state_sender, published) = watch::channel(Arc::default());
    let (requests, incoming) = mpsc::channel(REQUEST_QUEUE);
    tasks.spawn(forward_requests(context.clone(), incoming, events.clone()));

    let service = admin::AdminService {
        picture: published,
        orders: requests,
        home: context.state_dir.clone(),
        gossip: admin::GossipSession::default(),
        revision: revision_probe(executor.clone()),
    };
    let listeners = listen(&context, service.clone()).await?;
    tasks.spawn(renewal::watch_files(context.clone(), events.clone()));
    tasks.spawn(address::watch(context.clone(), events.clone()));
    if crate::config::mounted::is_in_chart() {
        tasks.spawn(corrections::watch(service.picture.clone(), events.clone()));
    }

    let gossip = gossip::GossipHandle::new(context.clone(), events.clone(), tasks.clone(), service);
    let reconciler = Reconciler::new(context, files, executor, observers, gossip, state_sender);
    let result = Box::pin(reconciler.run(inbox, signals)).await;

    listeners.iter().for_each(JoinHandle::abort);
    tasks.close();

    match result {
        LoopExit::Stopped => Ok(AfterLoop::Exit),
        LoopExit::Reexec => Ok(AfterLoop::Reexec),
        LoopExit::GossipFailed(error) => Err(listen_failed(error, "--gossip-addr")),
        LoopExit::Refused(why) => {
            let hint = why.hint();
            let code = why.0.code();
            Err(Failure::with_hint(Exit::BadConfiguration, why, hint).reason(code))
        }
    }
}

fn revision_probe(executor: Arc<apply::Executor>) -> admin::RevisionProbe {
    admin::RevisionProbe::new(move || {
        let executor = executor.clone();
        async move { executor.applied().await.ok() }
    })
}

/// Waits for the data disk. Returns `Some` if a signal to exit or re-exec arrives first.
async fn wait_for_disk(config: &RunConfig, inbox: &mut mpsc::Receiver<Event>) -> Option<AfterLoop> {
    let signalled = async {
        loop {
            match inbox.recv().await {
                Some(Event::Stop) | None => return AfterLoop::Exit,
                Some(Event::Reexec) => return AfterLoop::Reexec,
                // There is nothing to reload yet.
                Some(_) => {}
            }
        }
    };
    tokio::select! {
        () = mount::wait(&config.site) => None,
        after = signalled => Some(after),
    }
}

/// Starts the listeners: the admin socket, metrics, probes, and the TCP admin API if TLS is configured.
async fn listen(context: &Context, service: admin::AdminService) -> Result<Vec<JoinHandle<()>>, Failure> {
    let network = &context.config.network;
    let invalid = |error: rustls::Error| {
        Failure::with_hint(Exit::BadConfiguration, error, "check the files with `e2d pki inspect`")
            .reason(Code::CertificateInvalid)
    };
    let acceptor =
        |http2: bool| context.certificates.as_ref().map(|all| all.acceptor(http2)).transpose().map_err(invalid);
    let socket = admin::serve_with(
        &context.config.site.socket(),
        service.clone(),
        context.proof.subscribe(),
        admin::Additions::default(),
    )
    .await
    .map_err(|error| {
        Failure::with_hint(Exit::TryAgain, error, "check whether another e2d is using this data directory")
            .reason(Code::ListenFailed)
    })?;

    let metrics = http::listen(network.metrics()).await.map_err(|error| listen_failed(error, "--metrics-addr"))?;
    let tls = acceptor(false)?.filter(|_| network.metrics_transport() == MetricsTransport::MutualTls);
    let disks = Arc::new(crate::status::space::Disks::of_node(&context.config));
    let endpoints = http::Endpoints::All { data_dir: context.config.site.data_dir.clone(), disks: disks.clone() };
    let published = http::ServerState { published: service.picture.clone(), endpoints };
    let mut listeners = vec![tokio::spawn(socket), tokio::spawn(http::serve(metrics, tls, published))];
    context.degraded.check_environment();
    listeners.extend([
        tokio::spawn(FindingLog::watch(service.picture.clone())),
        tokio::spawn(disks.watch(service.picture.clone(), context.degraded.clone())),
        tokio::spawn(crate::engine::scratch::watch(context.config.site.clone(), context.degraded.clone())),
        tokio::spawn(crate::node::disk::defrag_leftovers::watch(context.data_dir.clone())),
    ]);

    if let Some(address) = network.probe() {
        let probes = http::listen(address).await.map_err(|error| listen_failed(error, "--probe-addr"))?;
        let last_move = http::peer_moves::follow(service.picture.clone());
        let endpoints = http::Endpoints::Probes { last_move, has_login: Some(context.etcd_session.is_some()) };
        let published = http::ServerState { published: service.picture.clone(), endpoints };
        listeners.push(tokio::spawn(http::serve(probes, None, published)));
    }

    if let Some(tls) = acceptor(true)? {
        let admin = http::listen(network.admin()).await.map_err(|error| listen_failed(error, "--admin-addr"))?;
        listeners.push(tokio::spawn(admin::tcp::serve(admin, tls, service)));
    }
    Ok(listeners)
}

fn listen_failed(error: impl std::error::Error + Send + Sync + 'static, flag: &str) -> Failure {
    Failure::with_hint(Exit::TryAgain, error, format!("free the port, or change {flag}")).reason(Code::ListenFailed)
}

const FILES_HINT: &str = "state files are in e2d/ in the data directory; if a newer e2d wrote them, upgrade e2d";

/// Forwards operator requests to the reconciler, unless something that the planner does not observe forbids them.
async fn forward_requests(
    context: Arc<Context>,
    mut requests: mpsc::Receiver<admin::request::Request>,
    events: mpsc::Sender<Event>,
) {
    while let Some(request) = requests.recv().await {
        if let Some(refusal) = veto::check(&context, &request.order).await {
            let _ = request.answer.send(Err(refusal));
        } else if events.send(Event::Request(request)).await.is_err() {
            return;
        }
    }
}
