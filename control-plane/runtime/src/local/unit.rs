//! Supervises one component as systemd would: starts it, probes its readiness and restarts it when it exits.

use super::crash::EXIT_MARKER;
use super::session;
use super::state_dir::ComponentStatus;
use crate::node::probe;
use crate::node::service::Service;
use camino::Utf8PathBuf;
use e2d_pki::cluster::Component;
use nix::sys::signal::Signal;
use std::io::{self, Write as _};
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::process::{Child, Command};

/// The delay before a restart, as in the component's systemd unit.
const RESTART_DELAY: Duration = Duration::from_secs(1);
/// How long a successful readiness probe stays valid.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// One supervised component.
pub(super) struct Unit {
    service: Service,
    binary: Utf8PathBuf,
    log: Utf8PathBuf,
    ca: Utf8PathBuf,
    child: Option<Child>,
    exited_at: Option<Instant>,
    /// The time of the last readiness probe, if it succeeded.
    ready_at: Option<Instant>,
    was_ready: bool,
    restarts: u32,
    /// The leaders of all sessions that may still have processes. What an earlier run left behind, such as etcd after a
    /// crash of e2d, is stopped together with the current run.
    sessions: Vec<u32>,
}

impl Unit {
    /// Creates a stopped unit. Its output goes to `log`, and `ca` is the CA file for an HTTPS readiness probe.
    pub(super) fn new(service: Service, binary: Utf8PathBuf, log: Utf8PathBuf, ca: Utf8PathBuf) -> Self {
        let (child, ended, sessions) = (None, None, Vec::new());
        Self {
            service,
            binary,
            log,
            ca,
            child,
            exited_at: ended,
            ready_at: None,
            was_ready: false,
            restarts: 0,
            sessions,
        }
    }

    pub(super) fn name(&self) -> &'static str {
        self.service.name
    }

    pub(super) fn program(&self) -> Component {
        self.service.program
    }

    pub(super) fn is_ready(&self) -> bool {
        self.ready_at.is_some()
    }

    /// Whether the component has ever been ready, which allows the next one to start.
    pub(super) fn was_ready(&self) -> bool {
        self.was_ready
    }

    pub(super) fn status(&self) -> ComponentStatus {
        let pid = self.child.as_ref().and_then(Child::id);
        ComponentStatus { name: self.name().into(), pid, is_ready: self.is_ready(), restarts: self.restarts }
    }

    /// Probes the component if it is running. Otherwise starts it, once the restart delay has passed.
    pub(super) async fn supervise(&mut self) -> io::Result<()> {
        if let Some(child) = &mut self.child {
            let Some(status) = child.try_wait()? else {
                if self.ready_at.is_none_or(|ready| ready.elapsed() >= PROBE_INTERVAL) {
                    let is_ready = probe::is_ready(&self.service.ready, &self.ca).await;
                    self.ready_at = is_ready.then(Instant::now);
                    self.was_ready |= is_ready;
                }
                return Ok(());
            };
            // A full disk must not prevent the restart.
            let log = fs_err::OpenOptions::new().append(true).open(&self.log);
            let _ = log.and_then(|mut log| writeln!(log, "\n{EXIT_MARKER}{status}"));
            (self.child, self.exited_at, self.ready_at) = (None, Some(Instant::now()), None);
            self.restarts += 1;
        }
        if self.exited_at.is_none_or(|ended| ended.elapsed() >= RESTART_DELAY) {
            self.start()?;
        }
        Ok(())
    }

    fn start(&mut self) -> io::Result<()> {
        let log = fs_err::OpenOptions::new().create(true).append(true).open(&self.log)?.into_parts().0;
        // When the supervisor dies, e2d stops gracefully. The other components are killed, because they are slow to
        // stop without etcd. Each gets its own session, which identifies all of its descendants.
        let signal = if self.service.program == Component::E2d { "TERM" } else { "KILL" };
        let child = Command::new("setpriv")
            .args(["--pdeathsig", signal, "setsid"])
            .arg(&self.binary)
            .args(&self.service.arguments)
            // As under systemd, the component inherits no environment variables.
            .env_clear()
            .envs(&self.service.environment)
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        // Forget empty sessions, because the kernel may reuse their IDs.
        self.sessions.retain(|leader| !session::processes(&[*leader]).is_empty());
        self.sessions.extend(child.id());
        self.child = Some(child);
        Ok(())
    }

    /// Sends SIGTERM to the component and its descendants.
    pub(super) fn stop(&self) {
        session::signal(&self.sessions, Signal::SIGTERM);
    }

    /// Sends SIGKILL to the component and its descendants.
    pub(super) fn kill(&self) {
        session::signal(&self.sessions, Signal::SIGKILL);
    }

    /// Whether the component and all of its descendants have exited.
    pub(super) fn has_exited(&mut self) -> bool {
        let is_over = self.child.as_mut().is_none_or(|child| child.try_wait().is_ok_and(|status| status.is_some()));
        is_over && session::processes(&self.sessions).is_empty()
    }
}
