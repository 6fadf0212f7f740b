//! Test environments for control planes: [`Laptop`] runs `control-plane local`, and [`Machine`] runs systemd.

mod caller;
pub mod identities;
mod informer;
mod machine;
mod workload;

pub use caller::Caller;
pub use informer::Informer;
pub use machine::{Cgroups, Machine, only_child};

use anyhow::{Context, Result, bail};
use camino::Utf8PathBuf;
use control_plane::local::commands::is_running;
use control_plane::local::place::{PICTURE, Picture, Place};
use control_plane::systemd::children;
use e2d_testkit::{EtcdVersion, LogGate, Network, Parts, Process, Scratch, Signal};
use rustix::process::{Pid, kill_process};
use std::process::{Command, Output, Stdio};

/// The default state directory of `control-plane local`, relative to `XDG_STATE_HOME`.
const FOLDER: &str = "control-plane";
/// A user and group ID that has no account.
const ANYBODY: u32 = 4242;

/// A simulated developer machine that runs `control-plane local`. It has its own network namespace, so that concurrent
/// tests can use the same ports.
#[derive(Debug)]
pub struct Laptop {
    _plane: Plane,
    network: Network,
    scratch: Scratch,
    programs: Vec<Utf8PathBuf>,
    is_root: bool,
}

impl Laptop {
    /// Creates the environment without starting a control plane. Requires root.
    pub fn new(test: &str) -> Result<Self> {
        let parts = Parts::locate()?;
        let own = Parts::e2d()?;
        let own = own.parent().context("e2d is in no folder")?.to_owned();
        let programs = vec![own, parts.kubernetes()?, parts.etcd(EtcdVersion::DEFAULT)?];
        let scratch = Scratch::new(test)?;
        let plane = Plane { program: programs[0].join("control-plane"), folder: scratch.path().join(FOLDER) };
        Ok(Self { _plane: plane, network: Network::new(1)?, scratch, programs, is_root: true })
    }

    /// Makes [`Laptop::local`] run as a non-root user, with `CAP_DAC_READ_SEARCH` so that it can read the binaries
    /// wherever they are.
    pub fn of_anybody(self) -> Result<Self> {
        std::os::unix::fs::chown(self.scratch.path(), Some(ANYBODY), Some(ANYBODY))?;
        Ok(Self { is_root: false, ..self })
    }

    /// Returns the control plane's state directory.
    #[must_use]
    pub fn place(&self) -> Place {
        Place(self.scratch.path().join(FOLDER))
    }

    /// Runs `control-plane local` with these arguments, and returns its standard output.
    pub fn local(&self, arguments: &[&str]) -> Result<String> {
        let program = self.programs[0].join("control-plane");
        let node = self.network.node(1);
        let mut local = if self.is_root {
            node.command(program)
        } else {
            let mut other = node.command("setpriv");
            other.args([format!("--reuid={ANYBODY}"), format!("--regid={ANYBODY}"), "--clear-groups".into()]);
            other.args(["--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"]).arg(program);
            other
        };
        local.arg("local").args(arguments).args(["--folder", self.place().0.as_str()]);
        said(&mut local)
    }

    /// Runs a shell script with the binaries in `PATH`, and returns its standard output and standard error.
    pub fn types(&self, commands: &str) -> Result<[String; 2]> {
        let mut shell = self.network.node(1).command("bash");
        let folders = self.programs.iter().map(|folder| folder.as_str().to_owned());
        let path = folders.chain(std::env::var("PATH")).collect::<Vec<_>>().join(":");
        capture(shell.args(["-euc", commands]).env("PATH", path).env("XDG_STATE_HOME", self.scratch.path()))
    }

    /// Starts a control plane and waits until it is ready.
    pub fn up(&self, controllers: u8) -> Result<String> {
        let controllers = controllers.to_string();
        let programs = self.programs.iter().flat_map(|folder| ["--programs", folder.as_str()]);
        self.local(&["up", "--controllers", &controllers].into_iter().chain(programs).collect::<Vec<_>>())
    }

    /// Runs `kubectl` as the administrator.
    pub fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        let mut kubectl = self.network.node(1).command(self.programs[1].join("kubectl"));
        kubectl.env("KUBECONFIG", self.place().kubeconfig()).args(arguments);
        said(&mut kubectl)
    }

    /// Applies a Kubernetes object given as JSON.
    pub fn apply(&self, object: &str) -> Result<String> {
        let file = self.scratch.path().join("object.json");
        fs_err::write(&file, object)?;
        self.kubectl(&["apply", "-f", file.as_str()])
    }

    /// Runs a closure on a background thread in the laptop's network namespace. Its result is discarded.
    pub fn run_inside(&self, story: impl FnOnce() -> Result<()> + Send + 'static) -> Result<()> {
        let door = self.network.node(1).door()?;
        std::thread::spawn(move || -> Result<()> {
            door.enter()?;
            story()
        });
        Ok(())
    }

    /// Starts `kubectl get --watch` for a resource type.
    pub fn watch(&self, resource: &str) -> Result<Process> {
        let mut kubectl = self.network.node(1).command(self.programs[1].join("kubectl"));
        kubectl.env("KUBECONFIG", self.place().kubeconfig()).args(["get", resource, "--watch", "--output=name"]);
        Process::spawn("kubectl", &mut kubectl, &self.scratch.path().join("watch"))
    }

    /// Runs an `e2d` command on each controller in turn until it succeeds, because some commands work only on the node
    /// of etcd's leader. If it fails on all of them, returns the last error.
    pub fn tell_e2d(&self, arguments: &[&str]) -> Result<()> {
        let mut outcome = Err(anyhow::anyhow!("there are no controllers"));
        for controller in self.picture()?.controllers {
            let data = self.place().disk(controller.number).join("var/lib/etcd/data");
            let mut e2d = self.on_controller(controller.number, "e2d")?;
            outcome = said(e2d.args(arguments).args(["--data-dir", data.as_str()])).map(drop);
            if outcome.is_ok() {
                break;
            }
        }
        outcome
    }

    /// Sends SIGKILL to the supervisor process of `control-plane local`, and to no other process.
    pub fn lose_supervisor(&self) -> Result<()> {
        let own = format!("local\0tend\0--folder\0{}\0", self.place().0);
        for entry in fs_err::read_dir("/proc")? {
            let entry = entry?;
            let told = fs_err::read_to_string(entry.path().join("cmdline")).unwrap_or_default();
            if told.ends_with(&own) {
                let pid = Pid::from_raw(entry.file_name().to_string_lossy().parse()?).context("no process id")?;
                return Ok(kill_process(pid, Signal::KILL)?);
            }
        }
        bail!("nobody looks after it")
    }

    /// Sends a signal to every process on the given controllers. The supervisor restarts killed components.
    pub fn signal(&self, numbers: &[u8], signal: Signal) -> Result<()> {
        let mut pids = Vec::new();
        for controller in self.picture()?.controllers.iter().filter(|controller| numbers.contains(&controller.number)) {
            for program in &controller.programs {
                let pid = program.pid.with_context(|| format!("{} does not run", program.name))?;
                pids.extend(children(pid)?);
                pids.push(pid);
            }
        }
        send(&pids, signal)
    }

    /// Kills every e2d and etcd and deletes their data, while the API servers keep running.
    ///
    /// Before that, `last` runs while all e2d processes are frozen, so its writes are never backed up.
    pub fn lose_etcd(&self, last: impl FnOnce() -> Result<()>) -> Result<()> {
        let picture = self.picture()?;
        let programs = picture.controllers.iter().flat_map(|controller| &controller.programs);
        let pids: Vec<u32> =
            programs.filter(|program| program.name == "e2d").filter_map(|program| program.pid).collect();
        send(&pids, Signal::STOP)?;
        last()?;
        let mut all = Vec::new();
        for pid in &pids {
            all.extend(children(*pid)?);
        }
        send(&all, Signal::STOP)?;
        all.extend(pids);
        for controller in &picture.controllers {
            fs_err::remove_dir_all(self.place().disk(controller.number).join("var/lib/etcd/data"))?;
        }
        send(&all, Signal::KILL)
    }

    /// Returns the status that the supervisor last published.
    pub fn picture(&self) -> Result<Picture> {
        self.place().read(PICTURE)?.context("no supervisor has written anything")
    }

    /// Returns a command that runs in the network namespace of a controller, which must be running.
    pub fn on_controller(&self, number: u8, program: &str) -> Result<Command> {
        let picture = self.picture()?;
        let controller = picture.controllers.iter().find(|controller| controller.number == number);
        let pid = controller.and_then(|controller| controller.programs.iter().find_map(|program| program.pid));
        let pid = pid.with_context(|| format!("controller {number} does not run"))?;
        let mut command = Command::new("nsenter");
        command.arg(format!("--net=/proc/{pid}/ns/net")).arg("--");
        // Prefer the binaries under test, and fall back to `PATH`.
        let own = self.programs.iter().map(|folder| folder.join(program)).find(|program| program.is_file());
        command.arg(own.unwrap_or_else(|| program.into()));
        Ok(command)
    }

    /// Finishes a successful test. Fails if a log has a warning or error that `gate` does not allow. The control plane
    /// must already be stopped.
    pub fn passed(self, gate: &LogGate) -> Result<()> {
        let logs = self.place().0.join("logs");
        // `down --delete` removes the state directory.
        if self.place().0.exists() {
            let logs = logs.read_dir_utf8()?.filter_map(|entry| Some(entry.ok()?.into_path()));
            gate.check(logs.filter(|path| path.as_str().ends_with("-e2d.log")))?;
        }
        self.scratch.passed(gate)
    }
}

fn send(pids: &[u32], signal: Signal) -> Result<()> {
    for pid in pids {
        let pid = i32::try_from(*pid).ok().and_then(Pid::from_raw).context("no process id")?;
        kill_process(pid, signal)?;
    }
    Ok(())
}

/// Runs `control-plane local down` when dropped, because the control plane would otherwise outlive a failed test.
#[derive(Debug)]
struct Plane {
    program: Utf8PathBuf,
    folder: Utf8PathBuf,
}

impl Drop for Plane {
    fn drop(&mut self) {
        if is_running(&Place(self.folder.clone())).unwrap_or(false) {
            // The test has already failed, so ignore errors.
            let _ = said(Command::new(&self.program).args(["local", "down", "--folder", self.folder.as_str()]));
        }
    }
}

/// Runs a command and returns its standard output. If the command fails, the error includes its status and output.
pub fn said(command: &mut Command) -> Result<String> {
    capture(command).map(|[stdout, _]| stdout)
}

/// Returns the standard output and standard error of a command that must succeed.
fn capture(command: &mut Command) -> Result<[String; 2]> {
    let Output { status, stdout, stderr } =
        command.stdin(Stdio::null()).output().with_context(|| format!("{command:?}"))?;
    let [stdout, stderr] = [stdout, stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    if !status.success() {
        bail!("{command:?}: {status}: {stderr}{stdout}");
    }
    Ok([stdout, stderr])
}

/// Prints a measurement. To see it for a passing test, run nextest with `--success-output immediate`.
#[expect(clippy::print_stderr, reason = "figures are for people")]
pub fn measured(what: &str, value: &dyn std::fmt::Debug) {
    eprintln!("measured: {what}: {value:?}");
}
