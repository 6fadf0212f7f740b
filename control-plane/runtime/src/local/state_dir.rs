//! The state directory of a local control plane: its layout, options, desired state and status.

use crate::code::Code;
use anyhow::Context;
use camino::Utf8PathBuf;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io;
use std::net::IpAddr;

/// The state directory of a local control plane.
#[derive(Clone, Debug)]
pub struct StateDir(pub Utf8PathBuf);

/// The options of `local up`, saved for later commands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Options {
    /// The number of controllers: 1 or 3.
    pub controllers: u8,
    /// The loopback port of the Kubernetes API.
    pub port: u16,
    /// Directories to search for binaries, in order and before `PATH`.
    pub programs: Vec<Utf8PathBuf>,
    /// The cluster file; without one the cluster is called `local`.
    pub file: Option<Utf8PathBuf>,
}

/// The desired state, which commands write and the supervisor reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DesiredState {
    /// All controllers run.
    Up,
    /// All controllers are stopped, and their disks are kept.
    Off,
    /// All controllers are stopped, and their disks are deleted. Backups and secrets are kept.
    Gone,
}

/// The status that the supervisor publishes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterStatus {
    pub controllers: Vec<ControllerStatus>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControllerStatus {
    /// The controller's number, starting at 1.
    pub number: u8,
    pub address: IpAddr,
    /// The error that prevents the controller from booting or stopping.
    pub trouble: Option<String>,
    /// Whether boot has applied the components' RBAC objects.
    pub has_rights: bool,
    /// The controller's components. Empty while it is stopped.
    pub programs: Vec<ComponentStatus>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComponentStatus {
    pub name: String,
    /// `None` unless the component is running.
    pub pid: Option<u32>,
    /// Whether its readiness probe passes.
    pub is_ready: bool,
    pub restarts: u32,
}

impl ClusterStatus {
    /// Iterates over all components, each with the number of its controller.
    pub fn components(&self) -> impl Iterator<Item = (u8, &ComponentStatus)> {
        self.controllers
            .iter()
            .flat_map(|controller| controller.programs.iter().map(|program| (controller.number, program)))
    }

    /// Whether every controller has applied RBAC and all of its components are ready.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        let is_ready = |controller: &ControllerStatus| {
            controller.has_rights
                && !controller.programs.is_empty()
                && controller.programs.iter().all(|program| program.is_ready)
        };
        !self.controllers.is_empty() && self.controllers.iter().all(is_ready)
    }
}

impl StateDir {
    /// The directory of the cluster's secret store.
    #[must_use]
    pub fn secret_store(&self) -> Utf8PathBuf {
        self.0.join("vault")
    }

    /// The directory of the backup store.
    #[must_use]
    pub fn backups(&self) -> Utf8PathBuf {
        self.0.join("backups")
    }

    pub(crate) fn backup_url(&self) -> String {
        format!("file://{}/", self.backups())
    }

    /// The directory that holds the disks of all controllers.
    #[must_use]
    pub fn disks(&self) -> Utf8PathBuf {
        self.0.join("disks")
    }

    /// Whether any controller has a disk.
    #[must_use]
    pub fn has_disks(&self) -> bool {
        self.disks().read_dir().is_ok_and(|mut disks| disks.next().is_some())
    }

    /// The directory that is a controller's root file system.
    #[must_use]
    pub fn disk(&self, number: u8) -> Utf8PathBuf {
        self.disks().join(number.to_string())
    }

    /// The data directory of a controller's e2d.
    pub(crate) fn etcd_data(&self, number: u8) -> Utf8PathBuf {
        self.disk(number).join("var/lib/etcd/data")
    }

    /// The log file of one component of a controller.
    #[must_use]
    pub fn log(&self, number: u8, program: &str) -> Utf8PathBuf {
        self.0.join("logs").join(format!("{number}-{program}.log"))
    }

    /// The file that the supervisor keeps locked while it runs.
    #[must_use]
    pub fn lock(&self) -> Utf8PathBuf {
        self.0.join("lock")
    }

    /// The admin kubeconfig.
    #[must_use]
    pub fn kubeconfig(&self) -> Utf8PathBuf {
        self.0.join("kubeconfig")
    }

    /// A marker file that asks the supervisor to kill a controller. The supervisor removes it afterwards.
    #[must_use]
    pub fn kill_request(&self, number: u8) -> Utf8PathBuf {
        self.0.join(format!("kill-{number}"))
    }

    /// Reads the saved options.
    ///
    /// Their file marks a directory as a state directory, so commands call this before they change or delete anything.
    pub fn options(&self) -> anyhow::Result<Options> {
        self.read(OPTIONS_FILE)?.with_context(|| {
            let message = format!("no local control plane in {}; create one with `control-plane local up`", self.0);
            Code::LocalClusterNotFound.error(message)
        })
    }

    /// Reads a JSON state file. Returns `None` if it does not exist.
    pub fn read<T: DeserializeOwned>(&self, name: &str) -> io::Result<Option<T>> {
        match fs_err::read(self.0.join(name)) {
            Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes)?)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes a JSON state file atomically.
    pub fn write<T: Serialize>(&self, name: &str, content: &T) -> io::Result<()> {
        e2d_pki::write_file(&self.0.join(name), &serde_json::to_vec_pretty(content)?, 0o600, None)
    }
}

/// The file that holds the options of `local up`.
pub const OPTIONS_FILE: &str = "setting.json";
/// The file that holds the desired state.
pub const DESIRED_STATE_FILE: &str = "order.json";
/// The file that holds the supervisor's status.
pub const STATUS_FILE: &str = "picture.json";
