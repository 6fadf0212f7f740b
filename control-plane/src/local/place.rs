//! The state directory of a local control plane: its layout, options, desired state and status.

use crate::code::Code;
use anyhow::Context;
use camino::Utf8PathBuf;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io;
use std::net::IpAddr;

/// The folder.
#[derive(Clone, Debug)]
pub struct Place(pub Utf8PathBuf);

/// What `up` was told.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    /// How many controllers: 1 or 3.
    pub controllers: u8,
    /// The port on loopback that clients find the API at.
    pub port: u16,
    /// Folders of programs, the first that has one counts; after them `PATH`.
    pub programs: Vec<Utf8PathBuf>,
    /// The cluster file; without one the cluster is called `local`.
    pub file: Option<Utf8PathBuf>,
}

/// What is wanted of it now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// All controllers run.
    Up,
    /// Nothing runs, and the disks are kept.
    Off,
    /// There are no machines and no disks; backups and secrets are kept.
    Gone,
}

/// How it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Picture {
    /// Its controllers.
    pub controllers: Vec<ControllerPicture>,
}

/// How one controller is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControllerPicture {
    /// Its number, from 1.
    pub number: u8,
    /// Its address.
    pub address: IpAddr,
    /// What keeps it from booting.
    pub trouble: Option<String>,
    /// Whether the cluster knows what its programs may do.
    pub has_rights: bool,
    /// Its programs.
    pub programs: Vec<ProgramPicture>,
}

/// How one program is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProgramPicture {
    /// Its name.
    pub name: String,
    /// Its process, while it runs.
    pub pid: Option<u32>,
    /// Whether it says that it is ready.
    pub is_ready: bool,
    /// How often it was started again.
    pub restarts: u32,
}

impl Picture {
    /// Its programs, each with the number of its controller.
    pub fn programs(&self) -> impl Iterator<Item = (u8, &ProgramPicture)> {
        self.controllers
            .iter()
            .flat_map(|controller| controller.programs.iter().map(|program| (controller.number, program)))
    }

    /// Whether every program of every controller is ready.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        let is_ready = |controller: &ControllerPicture| {
            controller.has_rights
                && !controller.programs.is_empty()
                && controller.programs.iter().all(|program| program.is_ready)
        };
        !self.controllers.is_empty() && self.controllers.iter().all(is_ready)
    }
}

impl Place {
    /// Where the cluster's secrets are.
    #[must_use]
    pub fn vault(&self) -> Utf8PathBuf {
        self.0.join("vault")
    }

    /// Where its backups are.
    #[must_use]
    pub fn backups(&self) -> Utf8PathBuf {
        self.0.join("backups")
    }

    /// Where the disks of all controllers are.
    #[must_use]
    pub fn disks(&self) -> Utf8PathBuf {
        self.0.join("disks")
    }

    /// Whether there is one.
    #[must_use]
    pub fn has_disks(&self) -> bool {
        self.disks().read_dir().is_ok_and(|mut disks| disks.next().is_some())
    }

    /// The root of a controller: its disk.
    #[must_use]
    pub fn disk(&self, number: u8) -> Utf8PathBuf {
        self.disks().join(number.to_string())
    }

    /// What a program of a controller says.
    #[must_use]
    pub fn log(&self, number: u8, program: &str) -> Utf8PathBuf {
        self.0.join("logs").join(format!("{number}-{program}.log"))
    }

    /// Held by the supervisor for as long as it runs.
    #[must_use]
    pub fn lock(&self) -> Utf8PathBuf {
        self.0.join("lock")
    }

    /// Makes a client of the API an administrator.
    #[must_use]
    pub fn kubeconfig(&self) -> Utf8PathBuf {
        self.0.join("kubeconfig")
    }

    /// There while a controller is to die.
    #[must_use]
    pub fn death(&self, number: u8) -> Utf8PathBuf {
        self.0.join(format!("kill-{number}"))
    }

    /// What `up` was told: whatever has it is the folder of a control plane, and of nothing else.
    ///
    /// # Errors
    ///
    /// There is none, or it cannot be read.
    pub fn setting(&self) -> anyhow::Result<Setting> {
        self.read(SETTING)?.with_context(|| {
            let message = format!("no local control plane in {}; create one with `control-plane local up`", self.0);
            Code::LocalClusterNotFound.error(message)
        })
    }

    /// Reads one of the small files. `None`: there is none.
    pub fn read<T: DeserializeOwned>(&self, name: &str) -> io::Result<Option<T>> {
        match fs_err::read(self.0.join(name)) {
            Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes)?)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes one of the small files.
    pub fn write<T: Serialize>(&self, name: &str, content: &T) -> io::Result<()> {
        e2d_pki::write_file(&self.0.join(name), &serde_json::to_vec_pretty(content)?, 0o600, None)
    }
}

/// The file of what `up` was told.
pub const SETTING: &str = "setting.json";
/// The file of what is wanted.
pub const ORDER: &str = "order.json";
/// The file of how it is.
pub const PICTURE: &str = "picture.json";
