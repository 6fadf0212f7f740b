//! Installs Debian packages with apt.
//!
//! This needs root or passwordless sudo; otherwise the error prints the command to run. Packages that would start a
//! service are only downloaded and unpacked.

use crate::out;
use crate::program::{command_line, find, read, run};
use anyhow::{Context, Result, bail};
use camino::Utf8Path;
use std::process::Command;

/// Installs `packages` unless `program` is found and `works` returns true. On failure, the error gives the command to
/// run manually.
pub(super) fn install(program: &str, works: impl Fn() -> bool, packages: &[&str]) -> Result<()> {
    if find(program).is_some() && works() {
        return Ok(());
    }
    let arguments = [&["install", "--yes", "--no-install-recommends"], packages].concat();
    let install_hint =
        || format!("{program} is missing or incomplete; install it: sudo apt-get {}", arguments.join(" "));
    let mut apt = apt_get_as_root().with_context(install_hint)?;
    apt.args(&arguments);
    if run(&mut apt).is_ok() {
        return Ok(());
    }
    out::note("apt's package lists may be missing or outdated; updating them");
    update().with_context(install_hint)?;
    run(&mut apt).with_context(install_hint)
}

/// Downloads packages and unpacks them into `dir`, without installing them. Requires `apt-get` and `dpkg`.
pub(super) fn unpack(packages: &[&str], dir: &Utf8Path) -> Result<()> {
    if find("apt-get").is_none() || find("dpkg").is_none() {
        bail!("{} come from Debian's packages, and this machine has no apt-get", packages.join(" and "));
    }
    let mut fetch = Command::new("apt-get");
    fetch.arg("download").args(packages).current_dir(dir);
    if run(&mut fetch).is_err() {
        out::note("apt's package lists may be missing or outdated; updating them");
        update().with_context(|| format!("cannot fetch {}; try: sudo apt-get update", packages.join(" and ")))?;
        run(&mut fetch)?;
    }
    for entry in dir.read_dir_utf8()? {
        let path = entry?.into_path();
        if path.extension() == Some("deb") {
            read(Command::new("dpkg").arg("--extract").arg(&path).arg(dir))?;
        }
    }
    Ok(())
}

/// Returns the packages, and those of their dependencies that are not installed.
pub(super) fn with_missing_dependencies(packages: &[&str]) -> Result<Vec<String>> {
    let mut simulate = Command::new("apt-get");
    simulate.args(["install", "--simulate", "--reinstall", "--no-install-recommends"]).args(packages);

    let plan = read(&mut simulate).or_else(|_| update().and_then(|()| read(&mut simulate)))?;
    let names = plan.lines().filter_map(|line| line.strip_prefix("Inst ")?.split(' ').next());
    Ok(names.map(str::to_owned).collect())
}

fn update() -> Result<()> {
    run(apt_get_as_root()?.arg("update"))
}

/// Returns a non-interactive `apt-get` command that runs as root, through `sudo` if necessary.
fn apt_get_as_root() -> Result<Command> {
    if find("apt-get").is_none() {
        bail!("this machine has no apt-get: use the system's package manager");
    }
    let mut apt = if rustix::process::geteuid().is_root() {
        Command::new("apt-get")
    } else {
        let mut sudo = Command::new("sudo");
        sudo.args(["--non-interactive", "DEBIAN_FRONTEND=noninteractive", "apt-get"]);
        let mut probe = Command::new("sudo");
        read(probe.args(["--non-interactive", "true"]))
            .with_context(|| format!("`{}` is refused", command_line(&probe)))?;
        sudo
    };
    apt.env("DEBIAN_FRONTEND", "noninteractive");
    Ok(apt)
}
