//! Observes and controls systemd units. [`crate::node::boot`] decides what to do with them.
//!
//! A component's effective configuration is read from its running process, so boot needs no record of earlier changes.

use crate::code::Code;
use crate::node::probe;
use crate::node::restart::RestartTimeoutError;
use crate::node::service::Service;
use crate::support::child_log;
use crate::support::progress::Progress;
use camino::Utf8Path;
use rustix::time::{ClockId, clock_gettime};
use std::io;
use std::time::{Duration, Instant};
use tokio::process::Command;

const LOG_TARGET: &str = "control_plane::node::systemd";

/// How long a component may take to become ready. e2d and the API server wait for the other controllers.
const READY_TIMEOUT: Duration = Duration::from_mins(15);
/// The number of restarts that counts as a crash loop.
pub(crate) const CRASH_LOOP_RESTARTS: u32 = 5;
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long systemd may take to set up a sandbox before the component counts as not running.
const EXEC_TIMEOUT: Duration = Duration::from_mins(1);
/// The kernel's suffix on `/proc/PID/exe` once the binary has been unlinked.
const DELETED: &str = " (deleted)";

/// Why a component did not become ready. The unit is left as it is, under systemd's restart policy.
#[derive(Debug, thiserror::Error)]
pub enum UnitError {
    /// The unit is not loaded.
    #[error("systemd unit {0} is not installed or cannot be loaded; see `systemctl status {0}`")]
    Unknown(&'static str),
    /// systemctl reported an error.
    #[error("`systemctl {verb} {name}` failed: {said}")]
    Refused {
        /// The systemctl command.
        verb: &'static str,
        name: &'static str,
        /// The command's standard error.
        said: String,
    },
    /// systemctl or journalctl could not be run.
    #[error("cannot run systemctl or journalctl")]
    NoSystemctl(#[from] io::Error),
    /// The component has failed or keeps exiting.
    #[error("{name} has failed or is crash-looping (see `journalctl --unit {name}`): {said}")]
    Hopeless {
        name: &'static str,
        /// How it exited, and the cause from its journal.
        said: String,
    },
    /// The unit does not pass the generated arguments to the component.
    #[error(
        "{0} is running without the arguments in /etc/kubernetes/{0}.env; add $ARGUMENTS to its ExecStart (see `systemctl cat {0}`)"
    )]
    Deaf(&'static str),
    /// A restart did not become safe in time.
    #[error(transparent)]
    NotYet(#[from] RestartTimeoutError),
    /// The readiness check did not pass in time.
    #[error("{0} is not ready after {READY_TIMEOUT:?}; see `journalctl --unit {0}`")]
    Late(&'static str),
}

impl UnitError {
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            Self::Unknown(_) => Code::UnitNotFound,
            Self::Refused { .. } | Self::NoSystemctl(_) => Code::SystemctlFailed,
            Self::Hopeless { .. } => Code::ComponentCrashLooping,
            Self::Deaf(_) => Code::UnitArgumentsIgnored,
            Self::NotYet(error) => error.code(),
            Self::Late(_) => Code::ComponentNotReady,
        }
    }
}

/// The observed state of a unit.
pub(crate) struct UnitState {
    pub(crate) is_loaded: bool,
    pub(crate) is_enabled: bool,
    /// `active`, `failed` and so on.
    pub(crate) active_state: String,
    pub(crate) has_pending_job: bool,
    pub(crate) restarts: u32,
    pub(crate) exec_start: String,
    pub(crate) process: Option<Process>,
}

/// A unit's main process. Not `Debug`, because its environment may hold credentials.
pub(crate) struct Process {
    pub(crate) pid: u32,
    /// `NAME=value` entries.
    pub(crate) environment: Vec<String>,
    pub(crate) arguments: Vec<String>,
    pub(crate) age: Duration,
    /// Whether its binary or a child's has been replaced on disk, as by a package upgrade.
    pub(crate) is_binary_replaced: bool,
}

impl UnitState {
    /// Whether `ExecStart` uses the generated arguments.
    pub(crate) fn passes_arguments(&self) -> bool {
        ["$ARGUMENTS", "${ARGUMENTS}"].iter().any(|name| self.exec_start.contains(name))
    }
}

impl Process {
    /// Whether it was started with the service's current environment file.
    pub(crate) fn has_environment(&self, service: &Service) -> bool {
        service.unit_environment().iter().all(|(name, value)| self.environment.contains(&format!("{name}={value}")))
    }

    /// Whether it has all of the service's arguments. A drop-in may add more.
    pub(crate) fn has_arguments(&self, service: &Service) -> bool {
        service.arguments.iter().all(|argument| self.arguments.contains(argument))
    }

    /// Reads a process from `/proc`. Returns `None` while it is still systemd, setting up the sandbox.
    fn read(pid: u32, age: Duration) -> io::Result<Option<Self>> {
        let entries = |file: &str| -> io::Result<Vec<String>> {
            let bytes = std::fs::read(format!("/proc/{pid}/{file}"))?;
            Ok(String::from_utf8_lossy(&bytes).split_terminator('\0').map(str::to_owned).collect())
        };
        let binary = std::fs::read_link(format!("/proc/{pid}/exe"))?;
        let binary = binary.file_name().unwrap_or_default().to_string_lossy();
        let is_systemd = ["systemd", "systemd-executor"].contains(&binary.trim_end_matches(DELETED));
        let (environment, arguments) = (entries("environ")?, entries("cmdline")?);
        // Both are briefly empty after exec.
        if is_systemd || environment.is_empty() || arguments.is_empty() {
            return Ok(None);
        }
        let is_binary_replaced = std::iter::once(pid).chain(children(pid).unwrap_or_default()).any(is_binary_deleted);
        Ok(Some(Self { pid, environment, arguments, age, is_binary_replaced }))
    }
}

fn is_binary_deleted(pid: u32) -> bool {
    let binary = std::fs::read_link(format!("/proc/{pid}/exe")).unwrap_or_default();
    binary.as_os_str().as_encoded_bytes().ends_with(DELETED.as_bytes())
}

/// Lists the children of all threads of a process. Fails if the process or one of its threads has exited.
pub fn children(pid: u32) -> io::Result<Vec<u32>> {
    let mut found = Vec::new();
    for thread in fs_err::read_dir(format!("/proc/{pid}/task"))? {
        let text = fs_err::read_to_string(thread?.path().join("children"))?;
        found.extend(text.split_whitespace().filter_map(|child| child.parse::<u32>().ok()));
    }
    Ok(found)
}

/// Reads a unit's state. If systemd is still setting up the main process, waits for it to exec.
///
/// The state has no `process` if none is running, or if it has not called exec within `EXEC_TIMEOUT`.
pub(crate) async fn observe(name: &str) -> Result<UnitState, UnitError> {
    let started = Instant::now();
    loop {
        let mut show = Command::new("systemctl");
        show.args(["show", "--property=LoadState,UnitFileState,Job,ActiveState,MainPID,NRestarts,ExecStart"]);
        show.args(["--property=ExecMainStartTimestampMonotonic", name]);
        let output = String::from_utf8_lossy(&show.output().await?.stdout).into_owned();

        let property =
            |key: &str| output.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('=')).unwrap_or("");
        let number = |key: &str| property(key).parse::<u32>().unwrap_or(0);

        let forked_at = Duration::from_micros(property("ExecMainStartTimestampMonotonic").parse().unwrap_or(0));
        let now = Duration::try_from(clock_gettime(ClockId::Monotonic)).unwrap_or_default();
        let process_age = now.saturating_sub(forked_at);
        let process = Process::read(number("MainPID"), process_age);

        // An `Err` counts as no process: a stopped unit has PID 0, which is not in `/proc`.
        let is_before_exec = matches!(process, Ok(None));
        if !is_before_exec || started.elapsed() > EXEC_TIMEOUT {
            return Ok(UnitState {
                is_loaded: property("LoadState") == "loaded",
                is_enabled: property("UnitFileState") == "enabled",
                active_state: property("ActiveState").to_owned(),
                has_pending_job: number("Job") != 0,
                restarts: number("NRestarts"),
                exec_start: property("ExecStart").to_owned(),
                process: process.ok().flatten(),
            });
        }

        tokio::time::sleep(POLL_INTERVAL / 10).await;
    }
}

/// Runs a systemctl command on a unit, without waiting for the job to finish.
pub(crate) async fn systemctl(verb: &'static str, name: &'static str) -> Result<(), UnitError> {
    run_systemctl(verb, "--no-block", name).await
}

/// Sends SIGKILL to a unit's processes. Its restart policy then applies.
pub(crate) async fn kill(name: &'static str) -> Result<(), UnitError> {
    run_systemctl("kill", "--signal=KILL", name).await
}

/// Reports readiness to systemd. Does nothing outside a `Type=notify` unit.
pub fn notify_ready() {
    if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Ready]) {
        tracing::warn!(target: LOG_TARGET, reason = %Code::SystemError, %error, "cannot report readiness to systemd");
    }
}

async fn run_systemctl(verb: &'static str, option: &str, name: &'static str) -> Result<(), UnitError> {
    let mut command = Command::new("systemctl");
    let output = command.args([verb, "--quiet", option, name]).env_remove("NOTIFY_SOCKET").output().await?;
    if output.status.success() {
        return Ok(());
    }
    Err(UnitError::Refused { verb, name, said: String::from_utf8_lossy(&output.stderr).trim().to_owned() })
}

/// Waits until the unit's process has the service's current environment and passes its readiness probe. `old_pid`, the
/// process from before a restart, may still answer probes, and does not count.
///
/// Fails with `Deaf` if the ready process lacks the generated arguments, with `Hopeless` if the unit has failed or is
/// crash-looping, and with `Late` after `READY_TIMEOUT`.
pub(crate) async fn wait_until_ready(
    service: &Service,
    ca: &Utf8Path,
    old_pid: Option<u32>,
    initial_restarts: u32,
) -> Result<(), UnitError> {
    let name = service.name;
    let mut progress = Progress::start();

    loop {
        progress.report(Code::ComponentNotReady, &format!("waiting for {name} to become ready"));
        let unit = observe(name).await?;
        if let Some(process) = &unit.process
            && Some(process.pid) != old_pid
            && process.has_environment(service)
            && probe::is_ready(&service.ready, ca).await
        {
            return if process.has_arguments(service) { Ok(()) } else { Err(UnitError::Deaf(name)) };
        }

        // A unit stays `failed` from an earlier run while its start job is queued.
        let has_failed = unit.active_state == "failed" && !unit.has_pending_job;
        let is_crash_looping = || unit.restarts >= initial_restarts + CRASH_LOOP_RESTARTS;
        if has_failed || is_crash_looping() {
            return Err(UnitError::Hopeless { name, said: describe_failure(name, progress.elapsed()).await? });
        }
        if progress.elapsed() > READY_TIMEOUT {
            return Err(UnitError::Late(name));
        }

        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Describes how a unit's process exited, and the cause that it logged during the wait.
async fn describe_failure(name: &str, waited: Duration) -> io::Result<String> {
    // Unlike `--unit`, this excludes systemd's own messages, which only report the exit.
    let filter = format!("_SYSTEMD_UNIT={name}.service");
    // The unit was started before the wait began.
    let since = format!("--since=-{}s", (waited + EXEC_TIMEOUT).as_secs());
    let mut journal = Command::new("journalctl");
    // With `--since`, `--lines` would select the oldest entries unless the order is reversed.
    let journal =
        journal.args([&filter, &since, "--output=cat", "--quiet", "--reverse", "--lines=5000"]).output().await?;
    let log = String::from_utf8_lossy(&journal.stdout).lines().rev().collect::<Vec<_>>().join("\n");
    let cause = child_log::exit_cause(&log);
    let mut show = Command::new("systemctl");
    let properties = show.args(["show", "--property=Result,ExecMainStatus", name]).output().await?.stdout;
    Ok(match describe_exit(&String::from_utf8_lossy(&properties)) {
        Some(exit) => format!("{exit}; {cause}"),
        None => cause,
    })
}

/// Returns `None` if the unit has already been restarted, which resets these properties.
fn describe_exit(properties: &str) -> Option<String> {
    let property = |key: &str| properties.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('='));
    Some(match (property("Result")?, property("ExecMainStatus")?) {
        ("oom-kill", _) => "killed for lack of memory".into(),
        ("timeout" | "watchdog", _) => "killed by systemd after a timeout".into(),
        ("signal" | "core-dump", signal) => format!("killed by signal {signal}"),
        (_, "0") => return None,
        (_, status) => format!("exit status {status}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_exit_is_described_only_while_systemd_remembers_it() {
        for (result, status, expected) in [
            ("oom-kill", 9, Some("killed for lack of memory")),
            ("signal", 9, Some("killed by signal 9")),
            ("exit-code", 78, Some("exit status 78")),
            ("success", 0, None),
        ] {
            assert_eq!(describe_exit(&format!("Result={result}\nExecMainStatus={status}\n")).as_deref(), expected);
        }
    }
}
