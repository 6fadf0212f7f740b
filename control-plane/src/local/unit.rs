//! Supervises one component as systemd would: starts it, probes its readiness and restarts it when it exits.

use super::crash::EXIT_MARKER;
use super::place::ProgramPicture;
use super::session;
use crate::probe;
use crate::service::Service;
use camino::Utf8PathBuf;
use e2d_pki::cluster::Program;
use nix::sys::signal::Signal;
use std::io::{self, Write as _};
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::{Child, Command};

/// What its unit file waits before it starts it again.
const RESTART_AFTER: Duration = Duration::from_secs(1);
/// How long a program that was ready is taken to be.
const READY_FOR: Duration = Duration::from_secs(1);

/// One program.
pub(super) struct Unit {
    service: Service,
    program: Utf8PathBuf,
    log: Utf8PathBuf,
    authority: Utf8PathBuf,
    child: Option<Child>,
    ended: Option<Instant>,
    /// When it said so last, if it is ready.
    ready: Option<Instant>,
    was_ready: bool,
    restarts: u32,
    /// Of every start that left something running: that belongs to the next.
    sessions: Vec<u32>,
}

impl Unit {
    /// `program` runs it, `log` gets what it says, and `authority` vouches for where it tells whether it is ready.
    pub(super) fn new(service: Service, program: Utf8PathBuf, log: Utf8PathBuf, authority: Utf8PathBuf) -> Self {
        let (child, ended, sessions) = (None, None, Vec::new());
        Self { service, program, log, authority, child, ended, ready: None, was_ready: false, restarts: 0, sessions }
    }

    pub(super) fn name(&self) -> &'static str {
        self.service.name
    }

    pub(super) fn program(&self) -> Program {
        self.service.program
    }

    pub(super) fn is_ready(&self) -> bool {
        self.ready.is_some()
    }

    /// Whether it was ready once: then what comes after it may start.
    pub(super) fn was_ready(&self) -> bool {
        self.was_ready
    }

    pub(super) fn picture(&self) -> ProgramPicture {
        let pid = self.child.as_ref().and_then(Child::id);
        ProgramPicture { name: self.name().into(), pid, is_ready: self.is_ready(), restarts: self.restarts }
    }

    /// Starts it if it does not run and its pause is over; else asks it whether it is ready.
    pub(super) async fn tend(&mut self) -> io::Result<()> {
        if let Some(child) = &mut self.child {
            let Some(status) = child.try_wait()? else {
                if self.ready.is_none_or(|ready| ready.elapsed() >= READY_FOR) {
                    let is_ready = probe::is_ready(&self.service.ready, &self.authority).await;
                    self.ready = is_ready.then(Instant::now);
                    self.was_ready |= is_ready;
                }
                return Ok(());
            };
            // A full disk must not prevent the restart.
            let log = fs_err::OpenOptions::new().append(true).open(&self.log);
            let _ = log.and_then(|mut log| writeln!(log, "\n{EXIT_MARKER}{status}"));
            (self.child, self.ended, self.ready) = (None, Some(Instant::now()), None);
            self.restarts += 1;
        }
        if self.ended.is_none_or(|ended| ended.elapsed() >= RESTART_AFTER) {
            self.start()?;
        }
        Ok(())
    }

    fn start(&mut self) -> io::Result<()> {
        let log = fs_err::OpenOptions::new().create(true).append(true).open(&self.log)?.into_parts().0;
        // It ends when this process dies: e2d in order, and the others at once, since without etcd they take long. And it has a session of its own, by
        // which everything that it starts is found again.
        let signal = if self.service.program == Program::E2d { "TERM" } else { "KILL" };
        let child = Command::new("setpriv")
            .args(["--pdeathsig", signal, "setsid"])
            .arg(&self.program)
            .args(&self.service.arguments)
            // As systemd does it: nothing of whoever started the supervisor counts.
            .env_clear()
            .envs(&self.service.environment)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        // The number of a session that is over may be anybody's next.
        self.sessions.retain(|leader| !session::processes(&[*leader]).is_empty());
        self.sessions.extend(child.id());
        self.child = Some(child);
        Ok(())
    }

    /// Asks it to end, and what it started.
    pub(super) fn stop(&self) {
        session::signal(&self.sessions, Signal::SIGTERM);
    }

    /// Ends it, and what it started, at once.
    pub(super) fn kill(&self) {
        session::signal(&self.sessions, Signal::SIGKILL);
    }

    /// Whether anything of it still runs.
    pub(super) fn is_over(&mut self) -> bool {
        let is_over = self.child.as_mut().is_none_or(|child| child.try_wait().is_ok_and(|status| status.is_some()));
        is_over && session::processes(&self.sessions).is_empty()
    }
}
