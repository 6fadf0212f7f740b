//! The CPU architectures that releases are built for.

use camino::{Utf8Path, Utf8PathBuf};
use clap::ValueEnum;
use std::process::Command;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Arch {
    #[value(alias = "x86_64")]
    Amd64,
    #[value(alias = "aarch64")]
    Arm64,
}

impl Arch {
    pub(crate) const HOST: Self = if cfg!(target_arch = "aarch64") { Self::Arm64 } else { Self::Amd64 };
    pub(crate) const FOREIGN: Self = if cfg!(target_arch = "aarch64") { Self::Amd64 } else { Self::Arm64 };

    /// The name that Debian, Go and OCI use.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Amd64 => "amd64",
            Self::Arm64 => "arm64",
        }
    }

    /// The name that `uname`, Rust and RPM use.
    pub(crate) fn cpu(self) -> &'static str {
        match self {
            Self::Amd64 => "x86_64",
            Self::Arm64 => "aarch64",
        }
    }

    pub(crate) fn is_host(self) -> bool {
        self == Self::HOST
    }

    pub(crate) fn rust_target(self) -> String {
        format!("{}-unknown-linux-gnu", self.cpu())
    }

    /// Where Debian's `-cross` packages install this architecture's libraries.
    pub(crate) fn cross_root(self) -> Utf8PathBuf {
        format!("/usr/{}-linux-gnu", self.cpu()).into()
    }

    /// The `strip` program for this architecture's binaries.
    pub(crate) fn strip(self) -> String {
        if self.is_host() { "strip".into() } else { format!("{}-linux-gnu-strip", self.cpu()) }
    }

    /// Returns a command that runs a binary of this architecture, under qemu-user if necessary.
    pub(crate) fn command(self, binary: &Utf8Path) -> Command {
        if self.is_host() {
            return Command::new(binary);
        }

        let mut qemu = Command::new(format!("qemu-{}", self.cpu()));
        qemu.arg("-L").arg(self.cross_root()).arg(binary);
        qemu
    }
}
