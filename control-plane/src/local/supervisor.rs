//! The supervisor of a local control plane: one process for all of its controllers, for as long as they are wanted.

use super::machine::Machine;
use super::place::{ControllerPicture, ORDER, Order, PICTURE, Picture, Place, Setting};
use super::proxy::{self, Serving};
use crate::cluster::{self, Cluster, ClusterFile};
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

/// What a controller cannot do without.
pub(super) const PROGRAMS: [&str; 4] = ["e2d", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
/// How often orders are read and the picture is written.
const TICK: Duration = Duration::from_millis(200);
/// The port of the API server on each controller.
const API_PORT: u16 = 6443;

/// Looks after the control plane in `place` until it is gone.
///
/// # Errors
///
/// Another process does so already, a program is missing, or there can be no such machines.
pub fn run(place: &Place) -> Result<()> {
    let lock = fs_err::File::create(place.lock())?;
    if lock.file().try_lock().is_err() {
        bail!("another process looks after {} already", place.0);
    }
    let setting = place.setting()?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (name, mut cluster) = named(&setting)?;
    // AWS knows none of these machines.
    cluster.enable_iam_authenticator = false;
    if setting.controllers == 1 {
        // Nobody listens in its place.
        cluster.api_port = setting.port;
    }
    let vault = Folder(place.vault());
    let owner = secrets::Owner { cluster: &name, environment: "local", key_type: cluster.key_type.into() };
    runtime.block_on(secrets::complete(&vault, owner, Timestamp::now()))?;
    let secrets = runtime.block_on(SharedSecrets::read(&vault))?;
    let programs = find(&setting.programs)?;
    let folders = setting.programs.iter().map(|folder| folder.as_str().to_owned());
    let path = folders.chain(std::env::var("PATH")).collect::<Vec<_>>().join(":");
    let network = if setting.controllers > 1 { Some(Network::new(setting.controllers)?) } else { None };
    let addresses: Vec<IpAddr> = match &network {
        Some(network) => (1..=setting.controllers).map(|number| network.node(number).address().into()).collect(),
        None => vec![own_address()?],
    };
    let serving = Serving::default();
    if let Some(network) = &network {
        proxy::open(setting.port, network.node(Network::HUB).door()?, serving.clone())
            .with_context(|| format!("cannot listen on port {}", setting.port))?;
    }
    let (orders, order) = watch::channel(Order::Up);
    let mut pictures = Vec::new();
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
        let door = network.as_ref().map(|network| network.node(number).door()).transpose()?;
        pictures.push(start(machine, door, order.clone())?);
    }
    runtime.block_on(watch(place, &orders, &pictures))
}

/// Passes orders on and writes down how things are, until nothing is left of what is not wanted.
async fn watch(
    place: &Place,
    orders: &watch::Sender<Order>,
    pictures: &[watch::Receiver<ControllerPicture>],
) -> Result<()> {
    let mut former = None;
    loop {
        if let Some(dead) = pictures.iter().position(|picture| picture.has_changed().is_err()) {
            bail!("nobody looks after controller {} any more", dead + 1);
        }
        let order = place.read(ORDER)?.unwrap_or(Order::Up);
        orders.send_if_modified(|current| std::mem::replace(current, order) != order);
        let picture = Picture { controllers: pictures.iter().map(|picture| picture.borrow().clone()).collect() };
        let is_over = picture.controllers.iter().all(|controller| controller.programs.is_empty());
        if former.as_ref() != Some(&picture) {
            place.write(PICTURE, &picture)?;
        }
        for controller in picture.controllers.iter().filter(|controller| controller.programs.is_empty()) {
            let death = place.death(controller.number);
            if death.exists() && !place.disk(controller.number).exists() {
                fs_err::remove_file(death)?;
            }
        }
        former = Some(picture);
        let is_as_wanted = match order {
            Order::Up => false,
            Order::Off => true,
            Order::Gone => (1..).zip(pictures).all(|(number, _)| !place.disk(number).exists()),
        };
        if is_over && is_as_wanted {
            return Ok(());
        }
        tokio::time::sleep(TICK).await;
    }
}

/// Starts the thread of a controller.
fn start(
    machine: Machine,
    door: Option<Door>,
    order: watch::Receiver<Order>,
) -> Result<watch::Receiver<ControllerPicture>> {
    let (number, address) = (machine.number, machine.controller.machine.address);
    let nothing = ControllerPicture { number, address, trouble: None, has_rights: false, programs: Vec::new() };
    let (pictures, picture) = watch::channel(nothing);
    std::thread::Builder::new().name(format!("controller-{number}")).spawn(move || -> Result<()> {
        if let Some(door) = door {
            door.enter()?;
        }
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        runtime.block_on(machine.tend(order, pictures));
        Ok(())
    })?;
    Ok(picture)
}

/// The cluster and its name.
pub(super) fn named(setting: &Setting) -> Result<(String, Cluster)> {
    let file = match &setting.file {
        Some(path) => cluster::read(path)?,
        None => ClusterFile::local(API_PORT),
    };
    let cluster = file.clusters.first().context("the cluster file has no cluster")?.clone();
    Ok((file.name(&cluster).context("the cluster has no name")?, cluster))
}

/// Where each program is.
fn find(folders: &[Utf8PathBuf]) -> Result<Vec<(&'static str, Utf8PathBuf)>> {
    PROGRAMS.into_iter().map(|name| Ok((name, find_one(folders, name)?))).collect()
}

/// Where a program is: in the first of these folders that has it, else in `PATH`.
pub(super) fn find_one(folders: &[Utf8PathBuf], name: &str) -> Result<Utf8PathBuf> {
    let path = std::env::var("PATH").unwrap_or_default();
    let places = folders.iter().map(Utf8PathBuf::as_path).chain(path.split(':').map(Utf8Path::new));
    let found = places.map(|folder| folder.join(name)).find(|program| program.is_file());
    found.with_context(|| format!("{name} is neither in a folder of --programs nor in PATH"))
}

/// The address by which this machine reaches others: an API server does not announce a loopback address.
fn own_address() -> Result<IpAddr> {
    let socket = std::net::UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    // Nothing is sent: the system only looks for the way there. The address is one of those for documentation.
    socket.connect((Ipv4Addr::new(192, 0, 2, 1), 9)).context("this machine has no address but loopback")?;
    Ok(socket.local_addr()?.ip())
}
