//! Reads what a binary needs from the system that runs it.

use crate::arch::Arch;
use crate::program::read;
use anyhow::{Context, Result, bail, ensure};
use camino::Utf8Path;
use std::fmt;
use std::process::Command;

/// Amazon Linux 2023's. Ubuntu 22.04 has 2.35, and Debian 12 has 2.36.
pub(super) const OLDEST_GLIBC: Glibc = Glibc(2, 34);

const GLIBC_LIBRARIES: [&str; 7] = ["ld-linux", "libc.", "libdl.", "libm.", "libpthread.", "librt.", "libutil."];

/// A major and minor version of glibc.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Glibc(u32, u32);

impl Glibc {
    /// Parses a symbol version such as `GLIBC_2.2.5`.
    fn parse(word: &str) -> Option<Self> {
        if word == "GLIBC_ABI_DT_RELR" {
            return Some(Self(2, 36));
        }

        let mut numbers = word.strip_prefix("GLIBC_")?.split('.');
        Some(Self(numbers.next()?.parse().ok()?, numbers.next()?.parse().ok()?))
    }
}

impl fmt::Display for Glibc {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}", self.0, self.1)
    }
}

#[derive(Debug)]
pub(super) struct Elf {
    pub(super) arch: Arch,
    /// `None` for a static binary.
    glibc: Option<Glibc>,
    needs_libgcc: bool,
}

impl Elf {
    pub(super) fn read(binary: &Utf8Path) -> Result<Self> {
        let mut readelf = Command::new("readelf");
        readelf.args(["--wide", "--file-header", "--dynamic", "--version-info"]).arg(binary).env("LC_ALL", "C");
        Self::parse(&read(&mut readelf)?).with_context(|| format!("cannot package {binary}"))
    }

    fn parse(readelf: &str) -> Result<Self> {
        let machine = readelf.lines().find_map(|line| line.trim().strip_prefix("Machine:"));
        let arch = match machine.context("readelf reports no machine")?.trim() {
            "Advanced Micro Devices X86-64" => Arch::Amd64,
            "AArch64" => Arch::Arm64,
            other => bail!("it is built for {other}, not for amd64 or arm64"),
        };

        let mut needs_libgcc = false;
        for (_, library) in readelf.lines().filter_map(|line| line.split_once("Shared library: [")) {
            let library = library.trim_end_matches(']');
            let is_glibc = GLIBC_LIBRARIES.iter().any(|prefix| library.starts_with(prefix));
            let is_libgcc = library == "libgcc_s.so.1";
            ensure!(is_glibc || is_libgcc, "it needs {library}, which the packages lack; link that statically");
            needs_libgcc |= is_libgcc;
        }

        let glibc = readelf.split_whitespace().filter_map(Glibc::parse).max();
        Ok(Self { arch, glibc, needs_libgcc })
    }

    /// Fails unless the binary `name` runs on every supported distribution.
    pub(super) fn check_portable(&self, name: &str) -> Result<()> {
        match self.glibc {
            Some(glibc) if glibc > OLDEST_GLIBC => {
                bail!("{name} needs glibc {glibc}, and the oldest supported distribution has {OLDEST_GLIBC}")
            }
            _ => Ok(()),
        }
    }

    /// The Debian packages of the binary's libraries. `dpkg-shlibdeps` knows only those of the build machine.
    pub(super) fn debian_dependencies(&self) -> Vec<String> {
        let mut packages = Vec::new();
        if let Some(glibc) = self.glibc {
            packages.push(format!("libc6 (>= {glibc})"));
        }
        if self.needs_libgcc {
            packages.push("libgcc-s1".into());
        }
        packages
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(machine: &str, library: &str, version: &str) -> Result<Elf> {
        Elf::parse(&format!(
            "  Machine:     {machine}
             0x0000000000000001 (NEEDED)   Shared library: [{library}]
             0x0010:   Name: {version}  Flags: none  Version: 3
             0x0020:   Name: GLIBC_2.9  Flags: none  Version: 2"
        ))
    }

    #[test]
    fn dependencies_name_the_newest_symbol_version() {
        let elf = parse("AArch64", "libgcc_s.so.1", "GLIBC_2.34").unwrap();
        assert_eq!(elf.arch, Arch::Arm64);
        assert_eq!(elf.debian_dependencies(), ["libc6 (>= 2.34)", "libgcc-s1"]);
        elf.check_portable("e2d").unwrap();
    }

    #[test]
    fn a_newer_glibc_is_not_portable() {
        for (version, message) in [("GLIBC_2.35", "needs glibc 2.35"), ("GLIBC_ABI_DT_RELR", "needs glibc 2.36")] {
            let error = parse("AArch64", "libc.so.6", version).unwrap().check_portable("e2d").unwrap_err();
            assert!(error.to_string().contains(message), "{error}");
        }
    }

    #[test]
    fn other_libraries_and_machines_are_refused() {
        let error = |machine, library| parse(machine, library, "GLIBC_2.17").unwrap_err().to_string();
        assert!(error("AArch64", "libcrypto.so.3").contains("needs libcrypto.so.3"));
        assert!(error("RISC-V", "libc.so.6").contains("built for RISC-V"));
    }

    #[test]
    fn a_real_binary_is_read() {
        let elf = Elf::read("/bin/true".into()).unwrap();
        assert_eq!(elf.arch, Arch::HOST);
        assert!(elf.glibc.is_some());
    }
}
