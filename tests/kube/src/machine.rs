//! A test machine: a minimal Debian 12 under `systemd-nspawn`, with this repository's units and the binaries under test.

use anyhow::{Context, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use control_plane::node::systemd::children;
use e2d_testkit::{
    EtcdVersion, LogGate, NamespaceHandle, Network, Parts, Process, Scratch, repository_path, run_command, wait_for,
};
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

const BOOT_TIMEOUT: Duration = Duration::from_secs(30);

/// A running test machine. Dropping it kills the machine.
#[derive(Debug)]
pub struct Machine {
    journal: Journal,
    process: Process,
    _cgroups: Cgroups,
    scratch: Scratch,
    network: Arc<Network>,
    number: u8,
}

impl Machine {
    /// Starts this many machines on one network. Requires root.
    pub fn start_all(test: &str, machines: u8) -> Result<Vec<Self>> {
        let network = Arc::new(Network::new(machines)?);
        (1..=machines).map(|number| Self::start(test, &network, number)).collect()
    }

    /// Starts a machine that has etcd in `/usr/local/bin`, and nothing from this repository.
    pub fn start_clean(test: &str) -> Result<Self> {
        let etcd = Parts::locate()?.etcd(EtcdVersion::DEFAULT)?;
        Self::boot(Scratch::new(test)?, &Arc::new(Network::new(1)?), 1, &[format!("{etcd}:/usr/local/bin")])
    }

    /// Starts a machine that has no etcd, and nothing from this repository.
    pub fn start_bare(test: &str) -> Result<Self> {
        Self::boot(Scratch::new(test)?, &Arc::new(Network::new(1)?), 1, &[])
    }

    /// Starts a machine that can run Pods. It has `binaries` in `/usr/bin`, and none of this repository's units.
    pub fn start_node(test: &str, network: &Arc<Network>, number: u8, binaries: &[Utf8PathBuf]) -> Result<Self> {
        let mut mounts = Vec::new();
        for binary in binaries {
            let name = binary.file_name().context("the binary has no file name")?;
            mounts.push(format!("{binary}:/usr/bin/{name}"));
        }

        let machine = Self::boot(Scratch::new(test)?, network, number, &mounts)?;
        machine.write("/etc/cni/net.d/10-pods.conflist", CNI_CONFIG)?;
        machine.run("sh", &["-c", PREPARE])?;
        Ok(machine)
    }

    /// Starts a machine with the binaries and units of a controller.
    fn start(test: &str, network: &Arc<Network>, number: u8) -> Result<Self> {
        let (parts, scratch) = (Parts::locate()?, Scratch::new(test)?);
        let e2d = Parts::e2d()?;
        let built = e2d.parent().context("the e2d binary has no parent directory")?;
        let (kubernetes, etcd) = (parts.kubernetes()?, parts.etcd(EtcdVersion::DEFAULT)?);
        let authenticator = parts.binary("aws-iam-authenticator")?;
        let authenticator = authenticator.parent().context("the binary has no parent directory")?;
        let binaries = [
            (built, &["e2d", "control-plane"][..]),
            (&etcd, &["etcd", "etcdctl", "etcdutl"]),
            (authenticator, &["aws-iam-authenticator"]),
            (&kubernetes, &["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kubectl"]),
        ];
        install_units(&scratch)?;
        let mut mounts = Vec::new();
        for (dir, names) in binaries {
            mounts.extend(names.iter().map(|name| format!("{dir}/{name}:/usr/bin/{name}")));
        }
        let machine = Self::boot(scratch, network, number, &mounts)?;
        machine.run("sh", &["-c", PREPARE])?;
        Ok(machine)
    }

    /// The command line that runs a machine of a Debian release with read-only bind mounts (`SOURCE:TARGET`). Its files
    /// are in `directory/upper`. Further arguments go to `systemd-nspawn`.
    pub fn command_line(release: &str, directory: &Utf8Path, mounts: &[String]) -> Result<Vec<String>> {
        let unshare =
            ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "--propagation=private"];
        let image = Parts::locate()?.machine(release)?;
        let script = repository_path("tests/kube/src/machine.sh");
        let arguments =
            unshare.into_iter().chain(["sh", script.as_str(), image.as_str(), directory.as_str()]).map(String::from);
        Ok(arguments.chain(mounts.iter().map(|mount| format!("--bind-ro={mount}"))).collect())
    }

    /// Boots a machine, and waits until systemd has started all units.
    fn boot(scratch: Scratch, network: &Arc<Network>, number: u8, mounts: &[String]) -> Result<Self> {
        let arguments = Self::command_line("bookworm", scratch.path(), mounts)?;
        let mut machine = network.node(number).command(&arguments[0]);
        machine.args(&arguments[1..]);
        let process = scratch.spawn("machine", &mut machine)?;
        let leader = wait_for(BOOT_TIMEOUT, "systemd to start on the machine", || {
            // The child of `unshare` is `systemd-nspawn`, whose child becomes systemd.
            let leader = only_child(only_child(process.pid())?)?;
            let name = fs_err::read_to_string(format!("/proc/{leader}/comm"))?;
            ensure!(name == "systemd\n", "PID 1 is still {name}");
            Ok(leader)
        })?;
        let cgroups = Cgroups::of(scratch.path())?;
        let journal = Journal { leader, print_on_drop: true };
        let machine = Self { journal, process, _cgroups: cgroups, scratch, network: Arc::clone(network), number };
        wait_for(BOOT_TIMEOUT, "the machine to finish booting", || {
            machine.run("systemctl", &["is-system-running", "--wait"])
        })?;
        Ok(machine)
    }

    /// Returns a command that runs as root on the machine.
    #[must_use]
    pub fn command(&self, binary: &str) -> Command {
        nsenter(self.journal.leader, binary)
    }

    /// Runs a command on the machine, and returns its standard output.
    pub fn run(&self, binary: &str, arguments: &[&str]) -> Result<String> {
        run_command(self.command(binary).args(arguments))
    }

    /// Runs a shell script, such as a runbook block, on the machine with these environment variables. Returns its
    /// standard output.
    pub fn shell(&self, script: &str, variables: &[(&str, &str)]) -> Result<String> {
        let mut shell = self.command("sh");
        run_command(shell.args(["-euc", script]).envs(variables.iter().copied()))
    }

    /// Returns the host path of a file on the machine.
    #[must_use]
    pub fn file(&self, path: &str) -> Utf8PathBuf {
        Utf8PathBuf::from(format!("/proc/{}/root{path}", self.journal.leader))
    }

    /// Writes a file on the machine, and creates its parent directories.
    pub fn write(&self, path: &str, text: &str) -> Result<()> {
        let path = self.file(path);
        fs_err::create_dir_all(path.parent().context("the path has no parent directory")?)?;
        Ok(fs_err::write(path, text)?)
    }

    #[must_use]
    pub fn address(&self) -> String {
        self.network.node(self.number).address().to_string()
    }

    /// Returns a handle with which a thread can enter the machine's network namespace.
    pub fn network_namespace(&self) -> Result<NamespaceHandle> {
        Ok(self.network.node(self.number).handle()?)
    }

    /// Finishes a successful test: kills the machine without printing its journal, and removes its cgroups and
    /// directory.
    pub fn passed(self) -> Result<()> {
        let Self { mut journal, mut process, scratch, _cgroups: cgroups, .. } = self;
        journal.print_on_drop = false;
        process.kill()?;
        drop(cgroups);
        scratch.passed(&LogGate::new())
    }
}

fn nsenter(leader: u32, binary: &str) -> Command {
    let mut command = Command::new("nsenter");
    command.args(["--target", &leader.to_string(), "--all", "--root", "--wd", binary]);
    command
}

/// Prints the last lines of a machine's journal when dropped, unless the test passed. It must be dropped before the
/// machine is killed.
#[derive(Debug)]
struct Journal {
    /// The host PID of the machine's systemd.
    leader: u32,
    print_on_drop: bool,
}

impl Drop for Journal {
    fn drop(&mut self) {
        if self.print_on_drop {
            let tail = run_command(nsenter(self.leader, "journalctl").args(["--lines=40", "--output=cat"]));
            eprintln!("last lines of the machine's journal:\n{}", tail.unwrap_or_default());
        }
    }
}

/// The cgroups that `machine.sh` creates. Drop this after the machine has stopped, to remove them.
#[derive(Debug)]
pub struct Cgroups(String);

impl Cgroups {
    /// Returns the cgroups of the machine in `directory`.
    pub fn of(directory: &Utf8Path) -> Result<Self> {
        Ok(Self(directory.file_name().context("the machine's directory has no name")?.to_owned()))
    }
}

impl Drop for Cgroups {
    fn drop(&mut self) {
        let dirs = || {
            // The root is the hierarchy of cgroup v2, or contains those of v1.
            let root = Utf8Path::new("/sys/fs/cgroup");
            let children = root.read_dir_utf8().into_iter().flatten().flatten().map(camino::Utf8DirEntry::into_path);
            let hierarchies = children.chain([root.to_owned()]);
            hierarchies.map(|hierarchy| hierarchy.join(&self.0)).filter(|dir| dir.exists()).collect::<Vec<_>>()
        };
        // A cgroup cannot be removed until its killed processes have exited.
        let _ = wait_for(BOOT_TIMEOUT, "the machine's cgroups to be removed", || {
            for dir in dirs() {
                remove_cgroup(&dir);
            }
            ensure!(dirs().is_empty(), "there are still {:?}", dirs());
            Ok(())
        });
    }
}

fn remove_cgroup(dir: &Utf8Path) {
    for entry in dir.read_dir_utf8().into_iter().flatten().flatten().filter(|entry| entry.path().is_dir()) {
        remove_cgroup(entry.path());
    }
    // This fails while the cgroup still has processes. The caller retries.
    let _ = std::fs::remove_dir(dir);
}

/// Returns the host PID of a process's child. Fails unless there is exactly one.
pub fn only_child(pid: u32) -> Result<u32> {
    let children = children(pid)?;
    ensure!(children.len() == 1, "the children of {pid}: {children:?}");
    Ok(children[0])
}

/// Completes the machine's setup: remounts the cgroups writable, adds a default route, and imports the busybox image.
const PREPARE: &str = "set -e
    [ -e /sys/fs/cgroup/cgroup.controllers ] || for group in /sys/fs/cgroup/*/; do mount -o remount,rw,bind $group; done
    ip route add default via 10.77.0.254 2>/dev/null || true
    ctr -n k8s.io images import /usr/share/busybox.tar";

/// A script that imports the binary on its standard input as an image. Its argument is the name.
pub const IMPORT_IMAGE: &str = include_str!("image.sh");

/// A Pod network that is local to each machine, which is enough for its Node to become Ready.
pub const CNI_CONFIG: &str = r#"{"cniVersion": "0.4.0", "name": "pods", "plugins": [
    {"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.88.0.0/24"}}]}"#;

/// The machine has no IMDS. Without this drop-in, `aws-iam-authenticator` spends 15 s querying it for the region at
/// each start.
const DISABLE_IMDS: &str = "[Service]\nEnvironment=AWS_EC2_METADATA_DISABLED=true\n";

/// Installs the units and configuration files of a controller's image on the machine's disk, before it boots.
fn install_units(scratch: &Scratch) -> Result<()> {
    let disk = scratch.path().join("upper");
    let [units, users, settings, network] =
        ["etc/systemd/system", "usr/lib/sysusers.d", "usr/lib/sysctl.d", "etc/cni/net.d"].map(|path| disk.join(path));
    let authenticator = units.join("aws-iam-authenticator.service.d");
    for dir in [&units, &users, &settings, &network, &authenticator] {
        fs_err::create_dir_all(dir)?;
    }
    fs_err::write(authenticator.join("no-cloud.conf"), DISABLE_IMDS)?;
    fs_err::write(network.join("10-pods.conflist"), CNI_CONFIG)?;
    let sources = repository_path("deploy/systemd");
    fs_err::copy(sources.join("controllers.sysusers"), users.join("controllers.conf"))?;
    fs_err::copy(sources.join("controllers.sysctl"), settings.join("50-controllers.conf"))?;
    for entry in sources.read_dir_utf8()? {
        let path = entry?.into_path();
        let name = path.file_name().context("the path has no file name")?;
        match path.extension() {
            Some("service" | "timer") => drop(fs_err::copy(&path, units.join(name))?),
            Some("d") => {
                fs_err::create_dir_all(units.join(name))?;
                for file in path.read_dir_utf8()? {
                    let file = file?;
                    fs_err::copy(file.path(), units.join(name).join(file.file_name()))?;
                }
            }
            _ => {}
        }
    }
    Ok(())
}
