//! Runs instances: one network namespace, one directory and one supervising thread each.

use crate::api::Api;
use crate::cloudformation::CloudFormation;
use crate::network::mac;
use crate::{InstanceState, TIMEOUT, lock};
use anyhow::{Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_testkit::{Namespace, Network, Process, wait_for};
use std::ffi::OsStr;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const HUB: Ipv4Addr = Ipv4Addr::new(10, 77, 0, Network::HUB);
pub(crate) const AWS_ADDRESS: SocketAddrV4 = SocketAddrV4::new(HUB, 4566);
pub(crate) const IMDS_ADDRESS: SocketAddrV4 = SocketAddrV4::new(HUB, 1338);
pub(crate) const MIRROR_ADDRESS: SocketAddrV4 = SocketAddrV4::new(HUB, 8080);
pub(crate) const DNS_ADDRESS: SocketAddrV4 = SocketAddrV4::new(HUB, 53);
/// The MTU of a VPC.
pub(crate) const MTU: &str = "9001";

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Time from SIGTERM to power-off.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_mins(2);

/// Returns an instance's main process; called at every boot. The process must run in the host's namespace and treat
/// SIGTERM as the power button. It is not restarted.
pub type Image = Box<dyn Fn(&Host) -> Result<Command> + Send + Sync>;

/// The machine behind an instance.
#[derive(Debug)]
pub struct Host {
    pub id: String,
    pub namespace: Namespace,
    /// Directory that survives a stop and start.
    pub disk: Utf8PathBuf,
    /// Decoded user data.
    pub user_data: Vec<u8>,
}

impl Host {
    /// The directory in [`Host::disk`] with a link to each attached volume, as in `/dev/disk/by-id`.
    pub const VOLUMES: &str = "by-id";

    /// Variables that point AWS clients on an instance at the emulator.
    #[must_use]
    pub fn environment() -> [(&'static str, String); 2] {
        [
            ("AWS_ENDPOINT_URL", format!("http://{AWS_ADDRESS}")),
            ("AWS_EC2_METADATA_SERVICE_ENDPOINT", format!("http://{IMDS_ADDRESS}")),
        ]
    }

    /// A command that runs on this instance. It inherits only `PATH`, so it cannot find the user's AWS credentials.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = self.namespace.command(program);
        command.env_clear().envs(Self::environment()).env("HOME", &self.disk).current_dir(&self.disk);
        // The default of one second is too short for a gateway that shares the CPU with every instance.
        command.env("AWS_METADATA_SERVICE_TIMEOUT", "20");
        command.env("PATH", std::env::var_os("PATH").unwrap_or_default());
        command
    }

    fn power_on(&self) -> Result<()> {
        self.namespace.ip(&["link", "set", "eth0", "up"])?;
        // A DHCP client removes the address when it stops.
        self.namespace.ip(&["address", "replace", &format!("{}/24", self.namespace.address()), "dev", "eth0"])?;
        Ok(self.namespace.ip(&["route", "replace", "default", "via", &HUB.to_string()])?)
    }

    fn power_off(&self, main: Process) -> Result<()> {
        // Take the link down first, because a machine that loses power does not reset its connections.
        self.namespace.ip(&["link", "set", "eth0", "down"])?;
        drop(main);
        wait_for(TIMEOUT, "the instance's processes to die", || {
            ensure!(self.namespace.kill_all()? == 0, "{} still has processes", self.id);
            Ok(())
        })
    }
}

/// Supervises every instance and stack until the cloud is closed.
pub(crate) fn run_all(
    api: &Api,
    stacks: &Mutex<CloudFormation>,
    network: &Network,
    directory: &Utf8Path,
    image: &Image,
) {
    std::thread::scope(|scope| {
        let mut started = 0;
        while !lock(&api.state).closed {
            api.report(api.tick());
            lock(stacks).tick(api);
            let launched = lock(&api.state).instances.len();
            for index in started..launched {
                scope.spawn(move || api.report(run(api, network, directory, image, index)));
            }
            started = launched;
            std::thread::sleep(POLL_INTERVAL);
        }
    });
}

fn run(api: &Api, network: &Network, directory: &Utf8Path, image: &Image, index: usize) -> Result<()> {
    let instance = lock(&api.state).instances[index].clone();
    if instance.is_simulated {
        return Ok(());
    }

    let number = instance.address.octets()[3];
    // The namespace of the previous instance at this address may still exist.
    let namespace = wait_for(TIMEOUT, "the instance's address", || network.attach(number))?;
    // A network interface keeps its MAC address from one instance to the next.
    namespace.ip(&["link", "set", "eth0", "address", &mac(instance.address), "mtu", MTU])?;
    network.node(Network::HUB).ip(&["link", "set", &format!("n{number}"), "mtu", MTU])?;
    let host = Arc::new(Host {
        namespace,
        disk: directory.join(&instance.id),
        id: instance.id,
        user_data: instance.user_data,
    });
    fs_err::create_dir(&host.disk)?;
    lock(&api.state).instances[index].host = Arc::downgrade(&host);
    while !lock(&api.state).closed {
        let mut state = lock(&api.state);
        let instance = &mut state.instances[index];
        instance.booted = None;
        instance.is_rebooting = false;
        match instance.state {
            InstanceState::Running => {
                drop(state);
                host.power_on()?;
                let mut main = Process::spawn(&host.id, &mut image(&host)?, &host.disk.with_extension("log"))?;
                wait_for_power_off(api, index, &mut main)?;
                host.power_off(main)?;
            }
            InstanceState::Stopping | InstanceState::Stopped => {
                instance.state = InstanceState::Stopped;
                drop(state);
                std::thread::sleep(POLL_INTERVAL);
            }
            InstanceState::ShuttingDown | InstanceState::Terminated => {
                instance.state = InstanceState::Terminated;
                drop(state);
                host.namespace.ip(&["link", "delete", "eth0"])?;
                return Ok(fs_err::remove_dir_all(&host.disk)?);
            }
        }
    }
    Ok(())
}

fn wait_for_power_off(api: &Api, index: usize, main: &mut Process) -> Result<()> {
    let booted = Instant::now();
    let mut signalled: Option<Instant> = None;
    while signalled.is_none_or(|at| at.elapsed() < SHUTDOWN_TIMEOUT) {
        std::thread::sleep(POLL_INTERVAL);
        let state = &mut *lock(&api.state);
        let instance = &mut state.instances[index];
        (instance.booted, instance.exit) = (Some(booted), main.exit_status()?);
        let stopping = instance.state != InstanceState::Running || instance.is_rebooting;
        let immediate = instance.exit.is_some() || instance.skip_os_shutdown || state.conditions.skip_os_shutdown;
        if state.closed || (stopping && immediate) {
            break;
        }
        // Signalling fails if the process has just exited, which the next iteration sees.
        if stopping && signalled.is_none() && main.terminate().is_ok() {
            signalled = Some(Instant::now());
        }
    }
    Ok(())
}
