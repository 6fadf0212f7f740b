//! The background process that runs all controllers of a local control plane.

use super::machine::Machine;
use super::place::{ControllerPicture, ORDER, Order, PICTURE, Picture, Place, Setting};
use super::proxy::{self, Serving};
use crate::cluster::{self, Cluster, ClusterFile};
use crate::code::Code;
use crate::controller::{Controller, SharedSecrets};
use crate::machine::Machine as Identity;
use anyhow::{Context, Result, bail};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_netns::{Door, Network};
use e2d_pki::cluster::secrets;
use e2d_pki::vault::Folder;
use jiff::Timestamp;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;
use tokio::sync::watch;

/// The binaries that every local controller needs.
pub(super) const PROGRAMS: [&str; 4] = ["e2d", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
/// Interval for reading the desired state and writing the status.
const TICK: Duration = Duration::from_millis(200);
/// The port of the API server on each controller.
const API_PORT: u16 = 6443;

/// Supervises the control plane in a state directory until it is stopped.
///
/// Fails if another supervisor is running, a binary is missing, or the network cannot be set up.
pub fn run(place: &Place) -> Result<()> {
    let lock = fs_err::File::create(place.lock())?;
    if lock.file().try_lock().is_err() {
        bail!(Code::LocalClusterAlreadyRunning.error(format!("another supervisor is running in {}", place.0)));
    }
    let setting = place.setting()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (name, mut cluster) = load_cluster(&setting)?;
    // Local controllers have no AWS identity.
    cluster.enable_iam_authenticator = false;
    if setting.controllers == 1 {
        // There is no proxy in front of a single controller.
        cluster.api_port = setting.port;
    }
    let vault = Folder(place.vault());
    let owner = secrets::Owner { cluster: &name, environment: "local", key_type: cluster.key_type.into() };
    runtime.block_on(secrets::complete(&vault, owner, Timestamp::now()))?;
    let secrets = runtime.block_on(SharedSecrets::read(&vault))?;
    let programs = find(&setting.programs)?;
    let directories = setting.programs.iter().map(|directory| directory.as_str().to_owned());
    let path = directories.chain(std::env::var("PATH")).collect::<Vec<_>>().join(":");
    let network = if setting.controllers > 1 { Some(Network::new(setting.controllers)?) } else { None };
    let addresses: Vec<IpAddr> = match &network {
        Some(network) => (1..=setting.controllers).map(|number| network.node(number).address().into()).collect(),
        None => vec![own_address()?],
    };
    let serving = Serving::default();
    if let Some(network) = &network {
        proxy::open(setting.port, network.node(Network::HUB).door()?, serving.clone())
            .with_context(|| Code::LocalNetworkFailed.error(format!("cannot listen on port {}", setting.port)))?;
    }
    let (requests, desired) = watch::channel(Order::Up);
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
            backups: Some(format!("file://{}/", place.backups())),
            retention_days: None,
            aws: crate::controller::AwsResources::default(),
            root: place.disk(number),
        };
        let machine = Machine {
            number,
            place: place.clone(),
            controller,
            programs: programs.clone(),
            path: path.clone(),
            serving: serving.clone(),
        };
        let namespace = network.as_ref().map(|network| network.node(number).door()).transpose()?;
        statuses.push(start(machine, namespace, desired.clone())?);
    }
    runtime.block_on(watch(place, &requests, &statuses))
}

/// Relays the desired state to the controllers and publishes their status, until they have stopped on request.
async fn watch(
    place: &Place,
    requests: &watch::Sender<Order>,
    statuses: &[watch::Receiver<ControllerPicture>],
) -> Result<()> {
    let mut previous = None;
    loop {
        if let Some(dead) = statuses.iter().position(|status| status.has_changed().is_err()) {
            bail!(Code::LocalSupervisorFailed.error(format!("the thread of controller {} exited", dead + 1)));
        }
        let desired = place.read(ORDER)?.unwrap_or(Order::Up);
        requests.send_if_modified(|current| std::mem::replace(current, desired) != desired);
        let status = Picture { controllers: statuses.iter().map(|status| status.borrow().clone()).collect() };
        let is_stopped = status.controllers.iter().all(|controller| controller.programs.is_empty());
        if previous.as_ref() != Some(&status) {
            place.write(PICTURE, &status)?;
        }
        for controller in status.controllers.iter().filter(|controller| controller.programs.is_empty()) {
            let kill_request = place.death(controller.number);
            if kill_request.exists() && !place.disk(controller.number).exists() {
                fs_err::remove_file(kill_request)?;
            }
        }
        previous = Some(status);
        let is_as_wanted = match desired {
            Order::Up => false,
            Order::Off => true,
            Order::Gone => (1..).zip(statuses).all(|(number, _)| !place.disk(number).exists()),
        };
        if is_stopped && is_as_wanted {
            return Ok(());
        }
        tokio::time::sleep(TICK).await;
    }
}

/// Starts the thread of a controller.
fn start(
    machine: Machine,
    namespace: Option<Door>,
    desired: watch::Receiver<Order>,
) -> Result<watch::Receiver<ControllerPicture>> {
    let (number, address) = (machine.number, machine.controller.machine.address);
    let nothing = ControllerPicture { number, address, trouble: None, has_rights: false, programs: Vec::new() };
    let (statuses, status) = watch::channel(nothing);
    std::thread::Builder::new().name(format!("controller-{number}")).spawn(move || -> Result<()> {
        if let Some(namespace) = namespace {
            namespace.enter()?;
        }
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(machine.tend(desired, statuses));
        Ok(())
    })?;
    Ok(status)
}

/// Loads the name and configuration of the first cluster.
pub(super) fn load_cluster(setting: &Setting) -> Result<(String, Cluster)> {
    let file = match &setting.file {
        Some(path) => cluster::read(path)?,
        None => ClusterFile::local(API_PORT),
    };
    let cluster = file.clusters.first().context("the cluster file has no cluster")?.clone();
    Ok((file.name(&cluster).context("the cluster has no name")?, cluster))
}

/// Locates all required binaries.
fn find(directories: &[Utf8PathBuf]) -> Result<Vec<(&'static str, Utf8PathBuf)>> {
    PROGRAMS.into_iter().map(|name| Ok((name, find_binary(directories, name)?))).collect()
}

/// Locates a binary in `directories`, then in `PATH`.
pub(super) fn find_binary(directories: &[Utf8PathBuf], name: &str) -> Result<Utf8PathBuf> {
    let path = std::env::var("PATH").unwrap_or_default();
    let places = directories.iter().map(Utf8PathBuf::as_path).chain(path.split(':').map(Utf8Path::new));
    let found = places.map(|directory| directory.join(name)).find(|program| program.is_file());
    found.with_context(|| Code::ComponentBinaryNotFound.error(format!("{name} not found in --programs or PATH")))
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
