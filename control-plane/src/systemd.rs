//! A controller's programs under systemd: each is enabled, runs with what is said of it today, and is ready before the next one starts.
//!
//! What a program was started with is read off its process, so nobody has to remember what was changed since.

use crate::probe;
use crate::restart::{NotYet, Turn};
use crate::service::Service;
use camino::Utf8Path;
use e2d_pki::cluster::Program;
use rustix::time::{ClockId, clock_gettime};
use std::io;
use std::time::{Duration, Instant, SystemTime};
use tokio::process::Command;

/// How long a program may take to be ready: e2d and the API server wait for the other controllers.
const READY_WITHIN: Duration = Duration::from_mins(15);
/// How often a program must have ended before nobody waits for it any more.
const HOPELESS: u32 = 5;
const TICK: Duration = Duration::from_millis(500);
/// How long systemd may take to make a program's sandbox, until it counts as one that does not run.
const MADE_WITHIN: Duration = Duration::from_mins(1);
/// What the kernel puts after the name of a program that is no longer on the disk.
const REPLACED: &str = " (deleted)";

/// Why a program is not ready. Its unit stays as it is, and systemd goes on with it.
#[derive(Debug, thiserror::Error)]
pub enum UnitError {
    /// There is no such unit.
    #[error("systemd has no unit {0}")]
    Unknown(&'static str),
    /// systemd did not do what it was told.
    #[error("`systemctl {verb} {name}` failed: {said}")]
    Refused {
        /// What it was told.
        verb: &'static str,
        /// The unit.
        name: &'static str,
        /// What it said.
        said: String,
    },
    /// There is no systemctl.
    #[error("systemctl cannot be called")]
    NoSystemctl(#[from] io::Error),
    /// It ends whenever it is started.
    #[error("{name} ends again and again; it said last: {said}")]
    Hopeless {
        /// The unit.
        name: &'static str,
        /// The last line of its journal.
        said: String,
    },
    /// Its unit does not pass on what boot has written for it.
    #[error(
        "{0} runs without what /etc/kubernetes/{0}.env says: its unit has to have $ARGUMENTS in ExecStart (`systemctl cat {0}`)"
    )]
    Deaf(&'static str),
    /// It is another controller's turn.
    #[error(transparent)]
    NotYet(#[from] NotYet),
    /// It runs, and does not say that it is ready.
    #[error("{0} is not ready after {READY_WITHIN:?}")]
    Late(&'static str),
}

/// What systemd says of a unit.
#[derive(Debug)]
struct Seen {
    is_known: bool,
    is_enabled: bool,
    /// `active`, `failed` and the like.
    state: String,
    is_about_to_change: bool,
    /// 0: it does not run.
    pid: u32,
    /// What it was started with.
    variables: Vec<String>,
    arguments: Vec<String>,
    /// Since its process was started.
    age: Duration,
    restarts: u32,
    /// How its unit starts it.
    command: String,
}

impl Seen {
    /// Whether its process was started with the file of arguments of a service.
    fn runs(&self, service: &Service) -> bool {
        self.pid != 0 && service.told().iter().all(|(name, value)| self.variables.contains(&format!("{name}={value}")))
    }

    /// Whether it heeds that file. A unit may give it more arguments.
    fn heeds(&self, service: &Service) -> bool {
        service.arguments.iter().all(|argument| self.arguments.contains(argument))
    }

    /// Whether its unit passes on what that file says.
    fn passes_arguments(&self) -> bool {
        ["$ARGUMENTS", "${ARGUMENTS}"].iter().any(|name| self.command.contains(name))
    }

    /// Whether it is still run by the programs of the disk.
    fn is_current(&self) -> bool {
        !std::iter::once(self.pid).chain(children(self.pid).unwrap_or_default()).any(is_replaced)
    }
}

/// The variables and the arguments that a process was started with. `None`: it is still systemd, which makes the program's sandbox.
fn started_with(pid: u32) -> io::Result<Option<[Vec<String>; 2]>> {
    let texts = |file: &str| -> io::Result<Vec<String>> {
        let bytes = std::fs::read(format!("/proc/{pid}/{file}"))?;
        Ok(String::from_utf8_lossy(&bytes).split_terminator('\0').map(str::to_owned).collect())
    };
    let program = std::fs::read_link(format!("/proc/{pid}/exe"))?;
    let program = program.file_name().unwrap_or_default().to_string_lossy();
    let is_systemd = ["systemd", "systemd-executor"].contains(&program.trim_end_matches(REPLACED));
    let given = [texts("environ")?, texts("cmdline")?];
    // They are empty for a moment after the program has taken over.
    Ok(if is_systemd || given.iter().any(Vec::is_empty) { None } else { Some(given) })
}

/// Whether another file has taken the place of a process's program, as packages do it: so the kernel marks it then.
fn is_replaced(pid: u32) -> bool {
    let program = std::fs::read_link(format!("/proc/{pid}/exe")).unwrap_or_default();
    program.as_os_str().as_encoded_bytes().ends_with(REPLACED.as_bytes())
}

/// The children of a process, of all its threads, as e2d has etcd.
///
/// # Errors
///
/// The process, or one of its threads, has ended meanwhile.
pub fn children(pid: u32) -> io::Result<Vec<u32>> {
    let mut found = Vec::new();
    for thread in fs_err::read_dir(format!("/proc/{pid}/task"))? {
        let text = fs_err::read_to_string(thread?.path().join("children"))?;
        found.extend(text.split_whitespace().filter_map(|child| child.parse::<u32>().ok()));
    }
    Ok(found)
}

/// Enables and starts a program and waits until it is ready, or, without a turn, only tells. Returns what was not so. `authority` vouches for
/// where it tells whether it is ready.
pub(crate) async fn bring_up(
    service: &Service,
    authority: &Utf8Path,
    turn: Option<&mut Turn<'_>>,
) -> Result<Option<String>, UnitError> {
    let name = service.name;
    let seen = see(name).await?;
    let (runs, heeds) = (seen.pid != 0, seen.heeds(service));
    if seen.runs(service) && !heeds && !seen.passes_arguments() {
        // Nor would it after another start.
        return Err(UnitError::Deaf(name));
    }
    let is_as_told = seen.runs(service) && heeds && seen.is_current();
    let difference = match () {
        () if !seen.is_known => return Err(UnitError::Unknown(name)),
        () if !seen.is_enabled => "is not enabled",
        () if !runs => "does not run",
        () if !is_as_told => "was started with something else, or from a program that was replaced",
        () if !probe::is_ready(&service.ready, authority).await => "is not ready",
        () => return Ok(None),
    };
    if let Some(turn) = turn {
        if !seen.is_enabled {
            tell("enable", name).await?;
        }
        // Nobody but its own Node needs a kubelet.
        if runs && !is_as_told && service.program != Program::Kubelet {
            turn.take(service).await?;
        }
        if !is_as_told {
            tell(if runs { "restart" } else { "start" }, name).await?;
        }
        let former = if is_as_told { None } else { Some(seen.pid) };
        wait_until_ready(service, authority, former, seen.restarts).await?;
    }
    Ok(Some(format!("{name} {difference}")))
}

/// Waits for another process than `former`, which may still answer.
async fn wait_until_ready(
    service: &Service,
    authority: &Utf8Path,
    former: Option<u32>,
    restarts: u32,
) -> Result<(), UnitError> {
    let begun = Instant::now();
    loop {
        let seen = see(service.name).await?;
        if Some(seen.pid) != former && seen.runs(service) && probe::is_ready(&service.ready, authority).await {
            return if seen.heeds(service) { Ok(()) } else { Err(UnitError::Deaf(service.name)) };
        }
        let has_failed = seen.state == "failed" && !seen.is_about_to_change;
        if has_failed || seen.restarts >= restarts + HOPELESS {
            return Err(UnitError::Hopeless { name: service.name, said: last_line(service.name).await? });
        }
        if begun.elapsed() > READY_WITHIN {
            return Err(UnitError::Late(service.name));
        }
        tokio::time::sleep(TICK).await;
    }
}

async fn see(name: &str) -> io::Result<Seen> {
    let begun = Instant::now();
    loop {
        let (seen, is_being_made) = look(name).await?;
        if !is_being_made || begun.elapsed() > MADE_WITHIN {
            return Ok(seen);
        }
        tokio::time::sleep(TICK / 10).await;
    }
}

/// Also tells whether its process is still systemd.
async fn look(name: &str) -> io::Result<(Seen, bool)> {
    let mut show = Command::new("systemctl");
    show.args(["show", "--property=LoadState,UnitFileState,Job,ActiveState,MainPID,NRestarts,ExecStart"]);
    show.args(["--property=ExecMainStartTimestampMonotonic", name]);
    let said = String::from_utf8_lossy(&show.output().await?.stdout).into_owned();
    let property = |name: &str| {
        let lines = said.lines().filter_map(|line| line.split_once('='));
        lines.into_iter().find(|(key, _)| *key == name).map_or("", |(_, value)| value)
    };
    let number = |name: &str| property(name).parse().unwrap_or(0);
    let started = property("ExecMainStartTimestampMonotonic").parse().unwrap_or(0);
    let now = Duration::try_from(clock_gettime(ClockId::Monotonic)).unwrap_or_default();
    let pid = number("MainPID");
    let given = started_with(pid);
    let is_being_made = matches!(given, Ok(None));
    let (pid, [variables, arguments]) = given.ok().flatten().map_or_else(Default::default, |given| (pid, given));
    let seen = Seen {
        is_known: property("LoadState") == "loaded",
        is_enabled: property("UnitFileState") == "enabled",
        state: property("ActiveState").to_owned(),
        is_about_to_change: number("Job") != 0,
        pid,
        variables,
        arguments,
        age: now.saturating_sub(Duration::from_micros(started)),
        restarts: number("NRestarts"),
        command: property("ExecStart").to_owned(),
    };
    Ok((seen, is_being_made))
}

async fn tell(verb: &'static str, name: &'static str) -> Result<(), UnitError> {
    let output = Command::new("systemctl").args([verb, "--quiet", "--no-block", name]).output().await?;
    if output.status.success() {
        return Ok(());
    }
    Err(UnitError::Refused { verb, name, said: String::from_utf8_lossy(&output.stderr).trim().to_owned() })
}

/// Has a timer run, or only tells. Returns what was not so.
pub(crate) async fn set_timer(name: &'static str, apply: bool) -> Result<Option<String>, UnitError> {
    let seen = see(name).await?;
    if !seen.is_known {
        return Err(UnitError::Unknown(name));
    }
    if seen.is_enabled && seen.state == "active" {
        return Ok(None);
    }
    if apply {
        tell("enable", name).await?;
        tell("start", name).await?;
    }
    Ok(Some(format!("{name} does not run")))
}

/// Restarts those units that run since before what they read was written, or only tells, and waits for nothing. Returns what was not so.
pub(crate) async fn restart_older(
    names: &[&'static str],
    written: SystemTime,
    apply: bool,
) -> Result<Vec<String>, UnitError> {
    let mut changes = Vec::new();
    for name in names {
        let seen = see(name).await?;
        // A clock that was set back must not have it restarted at each boot.
        if seen.pid == 0 || seen.age <= written.elapsed().unwrap_or(Duration::MAX) {
            continue;
        }
        if apply {
            tell("restart", name).await?;
        }
        changes.push(format!("{name} runs since before its files were written"));
    }
    Ok(changes)
}

async fn last_line(name: &str) -> io::Result<String> {
    // Of its own processes: systemd's remarks say only that it ended.
    let own = format!("_SYSTEMD_UNIT={name}.service");
    let journal = Command::new("journalctl").args([&own, "--output=cat", "--lines=1"]).output().await?;
    let said = String::from_utf8_lossy(&journal.stdout).trim().to_owned();
    Ok(if said.is_empty() { "nothing".into() } else { said })
}
