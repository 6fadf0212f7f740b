//! The background process that runs all controllers of a local control plane.

use super::machine::{Machine, Report};
use super::proxy::{self, Backends};
use super::state_dir::{
    ClusterStatus, ControllerStatus, DESIRED_STATE_FILE, DesiredState, Options, STATUS_FILE, StateDir,
};
use crate::cluster::machine::Machine as Identity;
use crate::cluster::{self, Cluster, ClusterFile};
use crate::code::Code;
use crate::node::controller::{Controller, SharedSecrets};
use crate::support::runtime;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_netns::{NamespaceHandle, Network};
use e2d_pki::cluster::secrets;
use e2d_pki::secret_store::DirectorySecretStore;
use jiff::Timestamp;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;
use tokio::sync::watch;

/// The binaries that every local controller needs.
pub(super) const BINARIES: [&str; 4] = ["e2d", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
/// Interval for reading the desired state and writing the status.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The port of the API server on each controller.
const API_PORT: u16 = 6443;

/// Supervises the control plane in a state directory until it is stopped.
///
/// Fails if another supervisor is running, a binary is missing, or the network cannot be set up.
pub fn run(dir: &StateDir) -> Result<()> {
    let lock = fs_err::File::create(dir.lock())?;
    if lock.file().try_lock().is_err() {
        bail!(Code::LocalClusterAlreadyRunning.error(format!("another supervisor is running in {}", dir.0)));
    }

    let options = dir.options()?;
    let runtime = runtime::new()?;
    let (name, mut cluster) = load_cluster(&options)?;
    // Local controllers have no AWS identity.
    cluster.enable_iam_authenticator = false;
    if options.controllers == 1 {
        // There is no proxy in front of a single controller.
        cluster.api_port = options.port;
    }

    let store = DirectorySecretStore(dir.secret_store());
    let cluster_identity =
        secrets::ClusterIdentity { cluster: &name, environment: "local", key_type: cluster.key_type.into() };
    runtime.block_on(secrets::create_missing(&store, cluster_identity, Timestamp::now()))?;
    let secrets = runtime.block_on(SharedSecrets::read(&store))?;

    let binaries = find_binaries(&options.programs)?;
    let directories = options.programs.iter().map(|directory| directory.as_str().to_owned());
    let search_path = directories.chain(std::env::var("PATH")).collect::<Vec<_>>().join(":");

    // Controllers all use the same ports, so several need a network namespace each, and a proxy in front.
    let network = if options.controllers > 1 { Some(Network::new(options.controllers)?) } else { None };
    let addresses: Vec<IpAddr> = match &network {
        Some(network) => (1..=options.controllers).map(|number| network.node(number).address().into()).collect(),
        None => vec![own_address()?],
    };

    let backends = Backends::default();
    if let Some(network) = &network {
        proxy::open(options.port, network.node(Network::HUB).handle()?, backends.clone())
            .with_context(|| Code::LocalNetworkFailed.error(format!("cannot listen on port {}", options.port)))?;
    }

    // Each controller runs on its own thread, which follows the desired state and reports its status.
    let (requests, desired) = watch::channel(DesiredState::Up);
    let mut statuses = Vec::new();
    for (number, address) in (1..).zip(&addresses) {
        let controller = Controller {
            name: name.clone(),
            domain: cluster.cluster_domain.clone().unwrap_or_else(|| format!("{name}.local")),
            tag_namespace: "local".into(),
            cluster: cluster.clone(),
            endpoint: None,
            machine: Identity {
                node: format!("controller-{number}"),
                address: *address,
                zone: format!("local-{number}"),
                region: "local".into(),
                instance: None,
                labels: [].into(),
            },
            controllers: addresses.iter().copied().collect(),
            secrets: secrets.clone(),
            backups: Some(dir.backup_url()),
            retention_days: None,
            aws: crate::node::controller::AwsResources::default(),
            root: dir.disk(number),
        };
        let machine = Machine {
            number,
            dir: dir.clone(),
            controller,
            binaries: binaries.clone(),
            path: search_path.clone(),
            backends: backends.clone(),
        };

        let namespace = network.as_ref().map(|network| network.node(number).handle()).transpose()?;
        statuses.push(start(machine, namespace, desired.clone())?);
    }

    runtime.block_on(watch(dir, &requests, &statuses))
}

/// Relays the desired state to the controllers and publishes their status, until they have stopped on request.
///
/// The CLI writes the desired state to a file in `dir`, and reads the status from another. Fails if a controller's
/// thread exits.
async fn watch(
    dir: &StateDir,
    requests: &watch::Sender<DesiredState>,
    statuses: &[watch::Receiver<Report>],
) -> Result<()> {
    let mut last_written = None;
    loop {
        // `has_changed` fails once the thread has dropped its sender.
        if let Some(dead) = statuses.iter().position(|status| status.has_changed().is_err()) {
            bail!(Code::LocalSupervisorFailed.error(format!("the thread of controller {} exited", dead + 1)));
        }

        let desired = dir.read(DESIRED_STATE_FILE)?.unwrap_or(DesiredState::Up);
        requests.send_if_modified(|current| std::mem::replace(current, desired) != desired);

        let reports: Vec<Report> = statuses.iter().map(|status| status.borrow().clone()).collect();
        // A booting controller also has no components, so `is_stopped` counts only once all have applied the request.
        let is_applied = reports.iter().all(|report| report.applied == desired);
        let status = ClusterStatus { controllers: reports.into_iter().map(|report| report.status).collect() };
        let is_stopped = status.controllers.iter().all(|controller| controller.programs.is_empty());
        if last_written.as_ref() != Some(&status) {
            dir.write(STATUS_FILE, &status)?;
        }

        // A kill request is complete once the controller's components and disk are gone.
        for controller in status.controllers.iter().filter(|controller| controller.programs.is_empty()) {
            let kill_request = dir.kill_request(controller.number);
            if kill_request.exists() && !dir.disk(controller.number).exists() {
                fs_err::remove_file(kill_request)?;
            }
        }
        last_written = Some(status);

        let may_exit = match desired {
            DesiredState::Up => false,
            DesiredState::Off => true,
            // Unlike `Off`, this state also deletes the disks.
            DesiredState::Gone => (1..).zip(statuses).all(|(number, _)| !dir.disk(number).exists()),
        };
        if is_applied && is_stopped && may_exit {
            return Ok(());
        }

        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Starts the thread of a controller.
fn start(
    machine: Machine,
    namespace: Option<NamespaceHandle>,
    desired: watch::Receiver<DesiredState>,
) -> Result<watch::Receiver<Report>> {
    let (number, address) = (machine.number, machine.controller.machine.address);
    let initial = ControllerStatus { number, address, trouble: None, has_rights: false, programs: Vec::new() };
    let (statuses, status) = watch::channel(Report { applied: DesiredState::Up, status: initial });
    std::thread::Builder::new().name(format!("controller-{number}")).spawn(move || -> Result<()> {
        if let Some(namespace) = namespace {
            namespace.enter()?;
        }
        runtime::new()?.block_on(machine.run(desired, statuses));
        Ok(())
    })?;
    Ok(status)
}

/// Loads the name and configuration of the first cluster.
pub(super) fn load_cluster(options: &Options) -> Result<(String, Cluster)> {
    let file = match &options.file {
        Some(path) => cluster::read(path)?,
        None => ClusterFile::local(API_PORT),
    };
    let cluster = file.clusters.first().context("the cluster file has no cluster")?.clone();
    Ok((file.name(&cluster).context("the cluster has no name")?, cluster))
}

/// Locates all required binaries.
fn find_binaries(directories: &[Utf8PathBuf]) -> Result<Vec<(&'static str, Utf8PathBuf)>> {
    let missing: Vec<&str> = BINARIES.into_iter().filter(|name| find_binary(directories, name).is_err()).collect();
    if let [first, others @ ..] = &missing[..]
        && !others.is_empty()
    {
        let message = format!(
            "{first} not found in --bin-dir or PATH, nor {}; Kubernetes' are at https://kubernetes.io/releases/download/",
            others.join(", ")
        );
        return Err(Code::ComponentBinaryNotFound.error(message).into());
    }

    BINARIES.into_iter().map(|name| Ok((name, find_binary(directories, name)?))).collect()
}

/// Locates a binary in `directories`, then in `PATH`.
pub(crate) fn find_binary(directories: &[Utf8PathBuf], name: &str) -> Result<Utf8PathBuf> {
    let path = std::env::var("PATH").unwrap_or_default();
    let search_path = directories.iter().map(Utf8PathBuf::as_path).chain(path.split(':').map(Utf8Path::new));
    let found = search_path.map(|directory| directory.join(name)).find(|program| program.is_file());
    found.with_context(|| Code::ComponentBinaryNotFound.error(format!("{name} not found in --bin-dir or PATH")))
}

/// Returns the source address of the default route. An API server refuses to advertise a loopback address.
fn own_address() -> Result<IpAddr> {
    let socket = std::net::UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    // Connecting a UDP socket only looks up the route and sends nothing. The address is reserved for documentation.
    socket
        .connect((Ipv4Addr::new(192, 0, 2, 1), 9))
        .context(Code::LocalNetworkFailed.error("no default route; the API server needs a non-loopback address"))?;
    Ok(socket.local_addr()?.ip())
}
