//! Starts, adopts, monitors and stops the etcd process, and reports why it exited.
//!
//! etcd outlives e2d: it has its own process group, logs to a file instead of a pipe, and is not killed when a handle
//! is dropped. A state file, made durable before the spawn and completed after it, lets the next e2d find and
//! identify the process ([`find`]). Monitoring and signals use a pidfd, which is safe against PID reuse. The same
//! code handles a direct child, an etcd started by an earlier e2d, and a child inherited across `exec`.
//!
//! The caller decides when to start and stop. [`spawn`] refuses a data directory that is in use, because a second
//! etcd would block forever on the database lock.

mod exit;
mod flags;
mod log;
mod port_gate;
mod process;
mod record;

pub use exit::{Cause, Exit, MAX_LINE_CHARS, MAX_LINES};
pub use port_gate::PortGate;
pub use record::{ProcessRecord, RunId};

use crate::datadir;
use crate::durable;
use crate::launch::{Gate, Launch, LaunchError, extra};
use crate::programs::Program;
use crate::socket;
use camino::{Utf8Path, Utf8PathBuf};
use e2d_support::code::Code;
use process::Identity;
use rustix::process::Signal;
use std::fmt;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::sync::OnceCell;

#[doc(hidden)]
pub use crate::compat::child::*;

/// The only environment variables that etcd inherits. etcd exits if an `ETCD_` variable conflicts with a flag,
/// `NOTIFY_SOCKET` would let it notify systemd on e2d's behalf, and other variables may hold secrets.
const INHERITED_VARIABLES: &[&str] =
    &["PATH", "HOME", "LANG", "TZ", "TMPDIR", "GODEBUG", "GOGC", "GOMAXPROCS", "GOMEMLIMIT", "GOTRACEBACK"];

/// The environment variable that holds the run ID. It identifies the etcd process when the state file has no PID.
const RUN_VARIABLE: &str = "E2D_CHILD";

/// A handle to an etcd process started by e2d, which is running or has just exited. Dropping it does not stop etcd.
#[derive(Debug)]
pub struct Child {
    pidfd: AsyncFd<OwnedFd>,
    identity: Identity,
    record: ProcessRecord,
    home: Utf8PathBuf,
    exit: OnceCell<Exit>,
    signaled: AtomicBool,
    /// Set only in the process that started etcd, until the gate is opened or etcd exits.
    port_gate: Mutex<Option<PortGate>>,
    was_opened: AtomicBool,
}

/// The state of the etcd process that was last started on a data directory.
#[derive(Debug)]
pub enum Found {
    /// No etcd was started, or its exit has already been reported.
    Nothing,
    Running(Box<Child>),
    /// etcd exited while no e2d was monitoring it. The cause is taken from its log.
    Ended(Exit),
}

/// The process that is using a data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum User {
    Process(i32),
    /// A process that holds the database lock but is not visible in `/proc`.
    Unseen,
}

impl fmt::Display for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Process(pid) => write!(f, "process {pid}"),
            Self::Unseen => f.write_str("another process"),
        }
    }
}

/// A failure to start etcd. At most e2d's state file and the etcd log were changed, unless a variant says otherwise.
#[derive(Debug, thiserror::Error)]
pub enum SpawnError {
    #[error("invalid etcd configuration")]
    Launch(#[from] LaunchError),
    #[error("data directory {data_dir} is in use by {user}; stop it, or use `e2d agent` to back up a running etcd")]
    InUse { data_dir: Utf8PathBuf, user: User },
    /// The check for another process on the data directory failed. Nothing was changed.
    #[error("cannot check whether data directory {data_dir} is in use")]
    Unseen { data_dir: Utf8PathBuf, source: io::Error },
    /// e2d's state directory, or a file in it, could not be read or written.
    #[error("cannot prepare state directory {home}")]
    Prepare {
        /// e2d's state directory, `<data-dir>/e2d`.
        home: Utf8PathBuf,
        source: io::Error,
    },
    /// The etcd binary could not be executed.
    #[error("cannot start {program}")]
    Start { program: Utf8PathBuf, source: io::Error },
    /// etcd started but could not be monitored. It was killed, because it would otherwise run unsupervised.
    #[error("stopped {program} after starting it because the process cannot be monitored")]
    Watch { program: Utf8PathBuf, source: io::Error },
}

/// A failure to determine whether etcd is running. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum FindError {
    /// The state file could not be read or written, or the process that it names could not be inspected.
    #[error("cannot find the etcd process from its state file in {home}")]
    Record {
        /// e2d's state directory, `<data-dir>/e2d`.
        home: Utf8PathBuf,
        source: io::Error,
    },
    /// The process is running but could not be monitored.
    #[error("cannot monitor etcd process {pid}")]
    Process { pid: i32, source: io::Error },
}

/// Returns the process that is using a data directory, if any. Checks the etcd in the state file, then any etcd with
/// this `--data-dir`, and then the database lock.
pub fn user_of(data_dir: &Utf8Path) -> io::Result<Option<User>> {
    if let Some(record) = ProcessRecord::load(&datadir::state_dir(data_dir))?
        && let Some((identity, pidfd)) = process_of(&record, data_dir)?
        && !process::has_exited(&pidfd)
    {
        return Ok(Some(User::Process(identity.pid())));
    }
    process::user_of(data_dir)
}

/// Returns the identity and a pidfd of the recorded process if it still exists, possibly as a zombie.
fn process_of(record: &ProcessRecord, data_dir: &Utf8Path) -> io::Result<Option<(Identity, OwnedFd)>> {
    let identity = match record.identity {
        Some(identity) => Some(identity),
        None => process::with_environment(RUN_VARIABLE, &record.run.to_string())?,
    };

    // A copy of a data directory has the record of the original's process.
    let identity = identity.filter(|identity| !process::runs_elsewhere(identity.pid(), data_dir));
    let Some(identity) = identity else { return Ok(None) };
    Ok(identity.reopen()?.map(|pidfd| (identity, pidfd)))
}

/// Starts etcd on a data directory.
///
/// Creates `<data-dir>/e2d/` if necessary. Requires a tokio runtime.
pub fn spawn(program: &Program, launch: &Launch) -> Result<Child, SpawnError> {
    spawn_with(program, launch, &launch.args(program.version)?, None)
}

/// Starts etcd 3.5 or later with the flags of an open member, behind a gate that [`Child::open_gate`] opens.
pub fn spawn_behind(program: &Program, launch: &Launch, gate: PortGate) -> Result<Child, SpawnError> {
    let mut args = Launch { gate: Gate::Open, ..launch.clone() }.args(program.version)?;
    args.push(format!("--{}=true", port_gate::FLAG));
    let child = spawn_with(program, &Launch { gate: Gate::Gated, ..launch.clone() }, &args, Some(&gate))?;
    Ok(Child { port_gate: Mutex::new(Some(gate)), ..child })
}

/// Starts etcd with `args` as a process that can outlive e2d, and returns a handle that monitors it. Does not wait
/// until etcd serves.
///
/// The process is recorded in a state file, from which a restarted e2d adopts it. `port_gate` holds the sockets that
/// keep clients from reaching etcd's client ports, if those are to stay closed for now.
fn spawn_with(
    program: &Program,
    launch: &Launch,
    args: &[String],
    port_gate: Option<&PortGate>,
) -> Result<Child, SpawnError> {
    let data_dir = &launch.data_dir;
    let state_dir = datadir::state_dir(data_dir);
    let prepare_failed = |source| SpawnError::Prepare { home: state_dir.clone(), source };
    datadir::create(data_dir).map_err(prepare_failed)?;
    durable::private_dir(&state_dir).map_err(prepare_failed)?;

    // A second etcd on the same data would block forever on the database lock.
    let check_failed = |source| SpawnError::Unseen { data_dir: data_dir.clone(), source };
    if let Some(user) = user_of(data_dir).map_err(check_failed)? {
        return Err(SpawnError::InUse { data_dir: data_dir.clone(), user });
    }

    // A killed etcd leaves its socket files behind, and etcd 3.4 treats them as in use.
    for name in [socket::CLIENT, socket::CLIENT_TLS, socket::METRICS] {
        durable::remove(&state_dir.join(name)).map_err(prepare_failed)?;
    }

    // Save the state file first, so that the next e2d finds etcd even if this one dies right after the spawn. There is
    // no PID (`identity`) yet. Until there is, the random run ID in etcd's environment identifies the process.
    let record = ProcessRecord {
        run: RunId::random().map_err(prepare_failed)?,
        identity: None,
        args: process::digest(args),
        program: program.path.clone(),
        version: program.version,
        gate: launch.gate,
    };
    let log = log::open(&state_dir, record.run).map_err(prepare_failed)?;
    record.save(&state_dir).map_err(prepare_failed)?;

    // With its own process group, and a log file instead of a pipe, etcd is unaffected when e2d is interrupted or
    // exits.
    let stderr = log.try_clone().map_err(prepare_failed)?;
    let mut command = Command::new(&program.path);
    command.args(args).current_dir(&state_dir).process_group(0);
    command.stdin(Stdio::null()).stdout(log).stderr(stderr);

    // Pass on only a few variables: others may conflict with etcd's flags or hold secrets.
    command.env_clear().env(RUN_VARIABLE, record.run.to_string());
    for name in INHERITED_VARIABLES {
        if let Some(value) = std::env::var_os(name) {
            command.env(name, value);
        }
    }

    // etcd inherits the gate's sockets, so that the ports stay closed even if e2d dies.
    if let Some(gate) = port_gate {
        gate.pass_to(&mut command);
    }

    // If the start fails, remove the state file so that it does not describe a nonexistent process.
    let remove_record = || ProcessRecord::remove(&state_dir);
    let mut etcd = command.spawn().map_err(|source| {
        let _ = remove_record();
        SpawnError::Start { program: program.path.clone(), source }
    })?;

    // Add the PID to the state file and start monitoring. If etcd cannot be monitored, kill it rather than leave it
    // unsupervised.
    Child::from_spawned(&etcd, record, &state_dir).map_err(|source| {
        let _ = etcd.kill().and_then(|()| etcd.wait()).and_then(|_| remove_record());
        SpawnError::Watch { program: program.path.clone(), source }
    })
}

/// Finds the etcd process that was last started on this data directory, or the cause of its exit.
///
/// A process matches if its boot ID, PID and start time equal those in the state file. If the file has no PID yet, the
/// run ID in the process's environment is matched instead. An exit is reported only once, because this removes the
/// state file. Requires a tokio runtime.
pub fn find(data_dir: &Utf8Path) -> Result<Found, FindError> {
    let state_dir = datadir::state_dir(data_dir);
    let record_error = |source| FindError::Record { home: state_dir.clone(), source };
    let Some(mut record) = ProcessRecord::load(&state_dir).map_err(record_error)? else {
        return Ok(Found::Nothing);
    };

    let mut exit_status = None;
    if let Some((identity, pidfd)) = process_of(&record, data_dir).map_err(record_error)? {
        if record.identity.is_none() {
            record.save_identity(identity, &state_dir);
        }

        if !process::has_exited(&pidfd) {
            let pid = identity.pid();
            tracing::info!(pid, gate = ?record.gate, version = %record.version, "found running etcd process");
            let watched = Child::watch(pidfd, identity, record, state_dir);
            let child = watched.map_err(|source| FindError::Process { pid, source })?;
            return Ok(Found::Running(Box::new(child)));
        }

        // Only etcd's parent gets an exit status. Without one, the cause is taken from etcd's log.
        exit_status = process::reap(&pidfd);
    }

    let exit = explain_exit(&state_dir, record.run, exit_status).map_err(record_error)?;
    ProcessRecord::remove(&state_dir).map_err(record_error)?;

    // No PID and no log output: the previous e2d died before it spawned etcd.
    let never_started = record.identity.is_none() && exit.lines.is_empty();
    if never_started {
        return Ok(Found::Nothing);
    }
    Ok(Found::Ended(exit))
}

/// Classifies an exit from the exit status, the log and the free disk space.
fn explain_exit(home: &Utf8Path, run: RunId, status: Option<process::Status>) -> io::Result<Exit> {
    let exit = exit::classify(status, &log::tail(home, run)?);
    Ok(exit.with_free_space(durable::free_bytes(home)?))
}

/// Returns the log file of the etcd on a data directory.
pub(crate) fn log_path(data_dir: &Utf8Path) -> Utf8PathBuf {
    log::current_path(&datadir::state_dir(data_dir))
}

/// Returns the error in the log file of a temporary etcd that explains its exit.
pub(crate) fn logged_error(log: &Utf8Path, status: ExitStatus) -> Option<String> {
    let status = status.code().map(process::Status::Code).or(status.signal().map(process::Status::Signal));
    exit::classify(status, &log::read_tail(log).ok()?).error
}

impl Child {
    /// Wraps a newly spawned process, and adds its identity to the state file.
    fn from_spawned(started: &std::process::Child, mut record: ProcessRecord, home: &Utf8Path) -> io::Result<Self> {
        // The PID cannot be reused until the child is reaped, and only this handle reaps it.
        let identity = Identity::of(started.id().cast_signed())?;
        let pidfd = identity.open()?;
        record.save_identity(identity, home);
        tracing::info!(pid = identity.pid(), gate = ?record.gate, version = %record.version, "etcd started");
        Self::watch(pidfd, identity, record, home.to_owned())
    }

    fn watch(pidfd: OwnedFd, identity: Identity, record: ProcessRecord, home: Utf8PathBuf) -> io::Result<Self> {
        #[expect(
            deprecated,
            reason = "the replacement is unsafe, to allow for types whose descriptor can change; an OwnedFd's cannot"
        )]
        let pidfd = AsyncFd::with_interest(pidfd, Interest::READABLE)?;
        let (exit, signaled, port_gate, was_opened) = Default::default();
        Ok(Self { pidfd, identity, record, home, exit, signaled, port_gate, was_opened })
    }

    #[must_use]
    pub fn pid(&self) -> i32 {
        self.identity.pid()
    }

    /// Returns the parameters that etcd was started with.
    #[must_use]
    pub fn record(&self) -> &ProcessRecord {
        &self.record
    }

    /// Returns whether etcd's client port is open.
    #[must_use]
    pub fn gate(&self) -> Gate {
        if self.was_opened.load(Ordering::Relaxed) { Gate::Open } else { self.record.gate }
    }

    /// Returns whether etcd was started with the initial corruption check, which compares its data with its peers'.
    #[must_use]
    pub fn ran_initial_corrupt_check(&self) -> bool {
        extra::has_initial_corrupt_check(|name| self.flag(name))
    }

    /// Returns whether etcd was started with this version and exactly these arguments.
    #[must_use]
    pub fn was_started_with(&self, program: &Program, args: &[String]) -> bool {
        self.record.version == program.version && self.record.args == process::digest(args)
    }

    /// Returns the value of one of etcd's flags, or `None` if it is not set or the command line is no longer readable.
    #[must_use]
    pub fn flag(&self, name: &str) -> Option<String> {
        let start = format!("--{name}=");
        flags::read(self.pid(), self.record.args)?.iter().find_map(|arg| arg.strip_prefix(&start).map(str::to_owned))
    }

    /// Returns the names, without dashes, of the flags that differ between the running etcd and `wanted`.
    /// Bootstrap-only flags are ignored. The result is empty if the command line is no longer readable.
    #[must_use]
    pub fn changed_flags(&self, wanted: &[String]) -> Vec<String> {
        flags::read(self.pid(), self.record.args).map_or_else(Vec::new, |args| flags::differences(&args, wanted))
    }

    /// Returns whether the process has exited. A frozen process has not.
    #[must_use]
    pub fn has_exited(&self) -> bool {
        self.exit.initialized() || process::has_exited(self.pidfd.get_ref())
    }

    /// Returns whether this handle has sent SIGTERM or SIGKILL.
    #[must_use]
    pub fn was_signaled(&self) -> bool {
        self.signaled.load(Ordering::Relaxed)
    }

    /// Waits for etcd to exit and returns the cause. Concurrent and repeated calls return the same result.
    pub async fn wait_for_exit(&self) -> &Exit {
        self.exit
            .get_or_init(|| async {
                // A pidfd becomes readable when its process exits, but a wakeup can be spurious.
                loop {
                    match self.pidfd.readable().await {
                        Ok(_) if process::has_exited(self.pidfd.get_ref()) => break,
                        Ok(mut woken) => woken.clear_ready(),
                        // The runtime is shutting down. etcd may still be running, so do not report an exit.
                        Err(_) => std::future::pending().await,
                    }
                }

                // Release any sockets that kept the client ports closed, so that the next etcd can bind them.
                let _ = self.take_port_gate().map(PortGate::open);

                // If etcd's log or the free disk space cannot be read, classify the exit by its status alone.
                let status = process::reap(self.pidfd.get_ref());
                let exit =
                    explain_exit(&self.home, self.record.run, status).unwrap_or_else(|_| exit::classify(status, ""));

                if let Err(error) = ProcessRecord::remove(&self.home) {
                    tracing::warn!(
                        reason = %Code::EtcdPidFileError,
                        %error,
                        "failed to remove etcd process state file"
                    );
                }

                tracing::info!(pid = self.pid(), cause = ?exit.cause, "etcd exited");
                exit
            })
            .await
    }

    /// Sends SIGTERM, followed by SIGKILL if etcd has not exited within the given timeout.
    ///
    /// etcd first drains requests, transfers leadership and closes its WAL. That takes up to 20 seconds at the default
    /// election timeout, so allow at least 30. From etcd 3.5, an open watch or snapshot stream on e2d's socket adds 7
    /// seconds, so close those first. If this future is dropped, etcd may still be shutting down.
    pub async fn stop(&self, patience: Duration) -> &Exit {
        self.signal(Signal::TERM);
        if let Ok(exit) = tokio::time::timeout(patience, self.wait_for_exit()).await {
            return exit;
        }
        tracing::warn!(
            reason = %Code::EtcdStopTimeout,
            pid = self.pid(),
            ?patience,
            "etcd did not stop gracefully; sending SIGKILL"
        );
        self.kill().await
    }

    /// Sends SIGKILL and waits for the exit. Acknowledged writes are already on disk.
    pub async fn kill(&self) -> &Exit {
        self.signal(Signal::KILL);
        self.wait_for_exit().await
    }

    /// Rotates etcd's log if it is too large, and returns whether it did. Call this periodically.
    pub fn rotate_log(&self) -> io::Result<bool> {
        log::rotate(&self.home)
    }

    fn signal(&self, signal: Signal) {
        self.signaled.store(true, Ordering::Relaxed);
        // This fails only if the process has already exited, which is the purpose of both signals.
        let _ = rustix::process::pidfd_send_signal(self.pidfd.get_ref(), signal);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct KillOnDrop(std::process::Child);

    impl Drop for KillOnDrop {
        fn drop(&mut self) {
            let _ = self.0.kill();
        }
    }

    /// Writes a state file without a PID, and spawns a stand-in for etcd.
    fn spawn_stand_in(home: &Utf8Path) -> (KillOnDrop, ProcessRecord) {
        let record = ProcessRecord {
            run: RunId::random().unwrap(),
            identity: None,
            args: process::digest(&[]),
            program: "/usr/bin/etcd".into(),
            version: "3.6.0".parse().unwrap(),
            gate: Gate::Gated,
        };
        durable::private_dir(home).unwrap();
        record.save(home).unwrap();
        let started = Command::new("sleep").arg("600").env(RUN_VARIABLE, record.run.to_string()).spawn().unwrap();
        (KillOnDrop(started), record)
    }

    /// If the disk fills up before the PID is saved, both this e2d and the next one still supervise etcd.
    #[tokio::test]
    async fn process_is_found_when_its_pid_cannot_be_saved() {
        let dir = tempfile::tempdir().unwrap();
        let data_dir = Utf8Path::from_path(dir.path()).unwrap();
        let home = datadir::state_dir(data_dir);
        let (process, record) = spawn_stand_in(&home);
        std::fs::create_dir(home.join(".child.tmp")).unwrap();
        let child = Child::from_spawned(&process.0, record.clone(), &home).unwrap();
        assert_eq!(ProcessRecord::load(&home).unwrap(), Some(record), "the state file was not updated");
        drop(child);
        // The environment is not visible in `/proc` during `exec`, so wait for it. A real e2d would not restart that
        // quickly.
        let is_seen = || process_of(&ProcessRecord::load(&home).unwrap().unwrap(), data_dir).unwrap().is_some();
        tokio::time::timeout(Duration::from_secs(30), async {
            while !is_seen() {
                tokio::task::yield_now().await;
            }
        })
        .await
        .unwrap();
        let Found::Running(child) = find(data_dir).unwrap() else { panic!("the running process was not found") };
        assert_eq!(child.pid(), process.0.id().cast_signed());
        assert_eq!(child.kill().await.cause, Cause::Killed);
    }
}
