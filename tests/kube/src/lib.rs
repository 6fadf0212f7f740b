//! Test environments for control planes: [`Laptop`] runs `control-plane local`, and [`Machine`] runs systemd.

pub mod identities;
mod informer;
pub mod kubeadm;
mod machine;
mod random;
mod workload;
mod writer;

pub use informer::Informer;
pub use machine::{CNI_CONFIG, Cgroups, IMPORT_IMAGE, Machine, only_child};
pub use random::Random;

use anyhow::{Context, Result};
use camino::Utf8PathBuf;
use control_plane::local::commands::is_running;
use control_plane::local::state_dir::{ClusterStatus, STATUS_FILE, StateDir};
use control_plane::node::systemd::children;
use e2d_testkit::{
    EtcdVersion, LogGate, Network, Parts, Process, Scratch, Signal, capture, find_processes, run_command, send_signal,
};
use serde_json::{Value, json};
use std::process::Command;

/// The default state directory of `control-plane local`, relative to `XDG_STATE_HOME`.
const STATE_DIR: &str = "control-plane";
/// A user and group ID that has no account.
const UNPRIVILEGED_ID: u32 = 4242;

/// A simulated developer machine that runs `control-plane local`. It has its own network namespace, so that concurrent
/// tests can use the same ports.
#[derive(Debug)]
pub struct Laptop {
    _shutdown: ShutdownGuard,
    network: Network,
    scratch: Scratch,
    bin_dirs: Vec<Utf8PathBuf>,
    is_root: bool,
}

impl Laptop {
    /// Creates the environment without starting a control plane. Requires root.
    pub fn new(test: &str) -> Result<Self> {
        let parts = Parts::locate()?;
        let e2d_path = Parts::e2d()?;
        let e2d_path = e2d_path.parent().context("the e2d binary has no parent directory")?.to_owned();
        let bin_dirs = vec![e2d_path, parts.kubernetes()?, parts.etcd(EtcdVersion::DEFAULT)?];
        let scratch = Scratch::new(test)?;
        let shutdown =
            ShutdownGuard { binary: bin_dirs[0].join("control-plane"), state_dir: scratch.path().join(STATE_DIR) };
        Ok(Self { _shutdown: shutdown, network: Network::new(1)?, scratch, bin_dirs, is_root: true })
    }

    /// Makes [`Laptop::local`] run as a non-root user, with `CAP_DAC_READ_SEARCH` so that it can read the binaries
    /// wherever they are.
    pub fn unprivileged(self) -> Result<Self> {
        std::os::unix::fs::chown(self.scratch.path(), Some(UNPRIVILEGED_ID), Some(UNPRIVILEGED_ID))?;
        Ok(Self { is_root: false, ..self })
    }

    #[must_use]
    pub fn state_dir(&self) -> StateDir {
        StateDir(self.scratch.path().join(STATE_DIR))
    }

    /// Runs `control-plane local` with these arguments, and returns its standard output.
    pub fn local(&self, arguments: &[&str]) -> Result<String> {
        let binary = self.bin_dirs[0].join("control-plane");
        let node = self.network.node(1);
        let mut local = if self.is_root {
            node.command(binary)
        } else {
            let mut setpriv = node.command("setpriv");
            setpriv.args([
                format!("--reuid={UNPRIVILEGED_ID}"),
                format!("--regid={UNPRIVILEGED_ID}"),
                "--clear-groups".into(),
            ]);
            setpriv.args(["--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"]).arg(binary);
            setpriv
        };
        local.arg("local").args(arguments).args(["--state-dir", self.state_dir().0.as_str()]);
        run_command(&mut local)
    }

    /// Runs a shell script with the binaries in `PATH`, and returns its standard output and standard error.
    pub fn shell(&self, commands: &str) -> Result<[String; 2]> {
        let mut shell = self.network.node(1).command("bash");
        let dirs = self.bin_dirs.iter().map(|dir| dir.as_str().to_owned());
        let path = dirs.chain(std::env::var("PATH")).collect::<Vec<_>>().join(":");
        capture(shell.args(["-euc", commands]).env("PATH", path).env("XDG_STATE_HOME", self.scratch.path()))
    }

    /// Starts a control plane and waits until it is ready.
    pub fn up(&self, controllers: u8) -> Result<String> {
        self.up_with_flags(controllers, &[])
    }

    /// Like [`Laptop::up`], with this `components` section in the cluster file.
    pub fn up_with_components(&self, controllers: u8, components: &Value) -> Result<String> {
        let cluster = json!({"name": "local", "service_cidr": "10.96.0.0/16", "components": components});
        let file = self.scratch.path().join("local-cluster.yaml");
        fs_err::write(&file, json!({"clusters": [cluster]}).to_string())?;

        self.up_with_flags(controllers, &["--file", file.as_str()])
    }

    fn up_with_flags(&self, controllers: u8, flags: &[&str]) -> Result<String> {
        let controllers = controllers.to_string();
        let mut arguments = [&["up", "--controllers", &controllers], flags].concat();
        arguments.extend(self.bin_dirs.iter().flat_map(|dir| ["--bin-dir", dir.as_str()]));
        self.local(&arguments)
    }

    /// Runs `kubectl` as the administrator.
    pub fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        let mut kubectl = self.network.node(1).command(self.bin_dirs[1].join("kubectl"));
        kubectl.env("KUBECONFIG", self.state_dir().kubeconfig()).args(arguments);
        run_command(&mut kubectl)
    }

    /// Applies a Kubernetes object given as JSON.
    pub fn apply(&self, object: &str) -> Result<String> {
        let file = self.scratch.path().join("object.json");
        fs_err::write(&file, object)?;
        self.kubectl(&["apply", "-f", file.as_str()])
    }

    /// Runs a closure on a background thread in the laptop's network namespace. Its result is discarded.
    pub fn spawn_in_namespace(&self, task: impl FnOnce() -> Result<()> + Send + 'static) -> Result<()> {
        let namespace = self.network.node(1).handle()?;
        std::thread::spawn(move || -> Result<()> {
            namespace.enter()?;
            task()
        });
        Ok(())
    }

    /// Starts `kubectl get --watch` for a resource type.
    pub fn watch(&self, resource: &str) -> Result<Process> {
        let mut kubectl = self.network.node(1).command(self.bin_dirs[1].join("kubectl"));
        kubectl.env("KUBECONFIG", self.state_dir().kubeconfig()).args(["get", resource, "--watch", "--output=name"]);
        Process::spawn("kubectl", &mut kubectl, &self.scratch.path().join("watch"))
    }

    /// Runs an `e2d` command on each controller in turn until it succeeds, because some commands work only on the node
    /// of etcd's leader. If it fails on all of them, returns the last error.
    pub fn run_e2d(&self, arguments: &[&str]) -> Result<()> {
        let mut outcome = Err(anyhow::anyhow!("there are no controllers"));
        for controller in self.status()?.controllers {
            let data = self.state_dir().disk(controller.number).join("var/lib/etcd/data");
            let mut e2d = self.on_controller(controller.number, "e2d")?;
            outcome = run_command(e2d.args(arguments).args(["--data-dir", data.as_str()])).map(drop);
            if outcome.is_ok() {
                break;
            }
        }
        outcome
    }

    /// Sends SIGKILL to the supervisor process of `control-plane local`, and to no other process.
    pub fn kill_supervisor(&self) -> Result<()> {
        let suffix = format!("local\0supervise\0--state-dir\0{}\0", self.state_dir().0);
        let pids = find_processes(|line| line.ends_with(&suffix))?;
        send_signal(*pids.first().context("the supervisor is not running")?, Signal::KILL)
    }

    /// Sends a signal to every process on the given controllers. The supervisor restarts killed components.
    pub fn signal(&self, numbers: &[u8], signal: Signal) -> Result<()> {
        let mut pids = Vec::new();
        for controller in self.status()?.controllers.iter().filter(|controller| numbers.contains(&controller.number)) {
            for component in &controller.programs {
                let pid = component.pid.with_context(|| format!("{} is not running", component.name))?;
                pids.extend(children(pid)?);
                pids.push(pid);
            }
        }
        signal_all(&pids, signal)
    }

    /// Kills every e2d and etcd and deletes their data, while the API servers keep running.
    ///
    /// Before that, `last_writes` runs while all e2d processes are frozen, so its writes are never backed up.
    pub fn destroy_etcd(&self, last_writes: impl FnOnce() -> Result<()>) -> Result<()> {
        let status = self.status()?;
        let components = status.controllers.iter().flat_map(|controller| &controller.programs);
        let pids: Vec<u32> =
            components.filter(|component| component.name == "e2d").filter_map(|component| component.pid).collect();
        signal_all(&pids, Signal::STOP)?;
        last_writes()?;
        let mut all = Vec::new();
        for pid in &pids {
            all.extend(children(*pid)?);
        }
        signal_all(&all, Signal::STOP)?;
        all.extend(pids);
        for controller in &status.controllers {
            fs_err::remove_dir_all(self.state_dir().disk(controller.number).join("var/lib/etcd/data"))?;
        }
        signal_all(&all, Signal::KILL)
    }

    /// Returns the status that the supervisor last published.
    pub fn status(&self) -> Result<ClusterStatus> {
        self.state_dir().read(STATUS_FILE)?.context("the supervisor has not written its status file")
    }

    /// Returns a command that runs in the network namespace of a controller, which must be running.
    pub fn on_controller(&self, number: u8, binary: &str) -> Result<Command> {
        let status = self.status()?;
        let controller = status.controllers.iter().find(|controller| controller.number == number);
        let pid = controller.and_then(|controller| controller.programs.iter().find_map(|binary| binary.pid));
        let pid = pid.with_context(|| format!("controller {number} is not running"))?;
        let mut command = Command::new("nsenter");
        command.arg(format!("--net=/proc/{pid}/ns/net")).arg("--");
        // Prefer the binaries under test, and fall back to `PATH`.
        let path = self.bin_dirs.iter().map(|dir| dir.join(binary)).find(|binary| binary.is_file());
        command.arg(path.unwrap_or_else(|| binary.into()));
        Ok(command)
    }

    /// Finishes a successful test. Fails if a log has a warning or error that `gate` does not allow. The control plane
    /// must already be stopped.
    pub fn passed(self, gate: &LogGate) -> Result<()> {
        let logs = self.state_dir().0.join("logs");
        // `down --delete` removes the state directory.
        if self.state_dir().0.exists() {
            let logs = logs.read_dir_utf8()?.filter_map(|entry| Some(entry.ok()?.into_path()));
            gate.check(logs.filter(|path| path.as_str().ends_with("-e2d.log")))?;
        }
        self.scratch.passed(gate)
    }
}

fn signal_all(pids: &[u32], signal: Signal) -> Result<()> {
    pids.iter().try_for_each(|pid| send_signal(*pid, signal))
}

/// Runs `control-plane local down` when dropped, because the control plane would otherwise outlive a failed test.
#[derive(Debug)]
struct ShutdownGuard {
    binary: Utf8PathBuf,
    state_dir: Utf8PathBuf,
}

impl Drop for ShutdownGuard {
    fn drop(&mut self) {
        if is_running(&StateDir(self.state_dir.clone())).unwrap_or(false) {
            // The test has already failed, so ignore errors.
            let _ =
                run_command(Command::new(&self.binary).args(["local", "down", "--state-dir", self.state_dir.as_str()]));
        }
    }
}

/// Prints a measurement. To see it for a passing test, run nextest with `--success-output immediate`.
pub fn print_measurement(what: &str, value: &dyn std::fmt::Debug) {
    eprintln!("measured: {what}: {value:?}");
}
