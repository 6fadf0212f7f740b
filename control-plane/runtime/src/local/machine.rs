//! One local controller: a directory as its disk, and supervised components.
//!
//! It runs on its own thread. That thread enters the controller's network namespace, if there is one, so child
//! processes and readiness probes run there too.

use super::proxy::Backends;
use super::state_dir::{ControllerStatus, DesiredState, StateDir};
use super::unit::Unit;
use crate::code::Code;
use crate::daemons::watchdog;
use crate::daemons::watchdog::plan::Epoch;
use crate::node::boot::{Boot, Step};
use crate::node::controller::{CONFIG_DIR, Controller};
use crate::node::tree::CurrentUser;
use anyhow::{Context, Result};
use camino::Utf8PathBuf;
use e2d_pki::cluster::{ClusterCa, Component};
use jiff::Timestamp;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// How often the components are checked, and restarted if necessary.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long a graceful stop may take before the components are killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(90);

pub(super) struct Machine {
    pub(super) number: u8,
    pub(super) dir: StateDir,
    pub(super) controller: Controller,
    /// The name and path of each component's binary.
    pub(super) binaries: Vec<(&'static str, Utf8PathBuf)>,
    /// The `PATH` of every component. e2d finds etcd through it.
    pub(super) path: String,
    pub(super) backends: Backends,
}

/// A controller's status after an attempt to converge.
#[derive(Clone)]
pub(super) struct Report {
    /// The desired state of that attempt.
    pub(super) applied: DesiredState,
    pub(super) status: ControllerStatus,
}

/// The controller's runtime state, which is reset when it stops or is killed.
#[derive(Default)]
struct Running {
    units: Vec<Unit>,
    has_rbac: bool,
    /// The last epoch that etcd served.
    epoch: Option<Epoch>,
    epoch_polled: Option<Instant>,
}

impl Machine {
    /// Converges the controller to the desired state and publishes its status. Never returns.
    pub(super) async fn run(self, desired: watch::Receiver<DesiredState>, reports: watch::Sender<Report>) {
        let mut running = Running::default();
        loop {
            // Copied, because holding the channel's read lock across an await would block the supervisor's next send.
            let applied = *desired.borrow();
            let outcome = match applied {
                DesiredState::Up => self.ensure_running(&mut running).await,
                DesiredState::Off => {
                    self.stop(&mut running).await;
                    Ok(())
                }
                DesiredState::Gone => {
                    self.stop(&mut running).await;
                    self.delete_disk()
                }
            };
            let error = outcome.err().map(|error| format!("{}: {error:#}", Code::of(&error)));
            let status = self.refresh_status(&running, error);
            reports.send_replace(Report { applied, status });
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Takes a local controller one step towards running, without waiting for readiness. Called at each poll.
    ///
    /// Writes its files on the first call, starts or restarts its components in order, and creates the RBAC objects
    /// once all have been ready. After `control-plane local kill`, instead kills the components and deletes the disk.
    async fn ensure_running(&self, running: &mut Running) -> Result<()> {
        if self.dir.kill_request(self.number).exists() {
            // The supervisor removes the kill request once it sees that the controller is gone. The replacement then
            // boots.
            return self.terminate(running).await;
        }

        if running.units.is_empty() {
            self.boot(&Step::DISK).await?;
            // `../../logs` is in the state directory, so it outlives this controller's disk.
            for dir in ["var/log/kubernetes", "var/lib/etcd", "../../logs"] {
                fs_err::create_dir_all(self.controller.root.join(dir))?;
            }
            running.units = self.units();
        }

        // A unit starts only after all earlier ones have been ready.
        let mut all_were_ready = true;
        for unit in &mut running.units {
            if all_were_ready {
                unit.supervise().await.with_context(|| format!("cannot run {}", unit.name()))?;
            }
            all_were_ready &= unit.was_ready();
        }

        self.restart_after_restore(running).await;
        if all_were_ready && !running.has_rbac {
            self.boot(&[Step::Rights]).await?;
            running.has_rbac = true;
        }

        Ok(())
    }

    /// Restarts the components that a restore leaves stale, as the watchdog does under systemd.
    async fn restart_after_restore(&self, running: &mut Running) {
        let is_serving = running.units.iter().any(|unit| unit.program() == Component::E2d && unit.is_ready());
        if !is_serving || running.epoch_polled.is_some_and(|at| at.elapsed() < watchdog::POLL_INTERVAL) {
            return;
        }
        running.epoch_polled = Some(Instant::now());
        let Some(epoch) = watchdog::observe::epoch(&self.ca()).await else { return };
        if running.epoch.replace(epoch.clone()).is_some_and(|previous| previous != epoch) {
            let stale = running.units.iter().filter(|unit| watchdog::STALE_AFTER_RESTORE.contains(&unit.name()));
            stale.for_each(Unit::kill);
        }
    }

    fn ca(&self) -> Utf8PathBuf {
        ClusterCa::Kubernetes.files(&self.controller.root.join(CONFIG_DIR)).certificate
    }

    async fn boot(&self, steps: &[Step]) -> Result<()> {
        let root = &self.controller.root;
        let boot = Boot { controller: &self.controller, root, owners: &CurrentUser };
        for step in steps {
            boot.run(*step, Timestamp::now()).await?;
        }
        Ok(())
    }

    fn units(&self) -> Vec<Unit> {
        let services = self.controller.services().into_iter().filter_map(|mut service| {
            let (_, program) = self.binaries.iter().find(|(name, _)| *name == service.binary)?;
            service.environment.insert("PATH".into(), self.path.clone());
            if service.program == Component::E2d {
                // Starting a paused local control plane always resumes it.
                service.environment.insert("E2D_RESUME".into(), "true".into());
            }
            let log = self.dir.log(self.number, service.name);
            Some(Unit::new(service, program.clone(), log, self.ca()))
        });
        services.collect()
    }

    /// Simulates an instance termination: kills all components and deletes the disk.
    async fn terminate(&self, running: &mut Running) -> Result<()> {
        for unit in &running.units {
            unit.kill();
        }
        while !running.units.iter_mut().all(Unit::has_exited) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        *running = Running::default();
        self.delete_disk()
    }

    /// Stops all components. Only e2d gets a graceful stop, so that it can write its last changes to the backup store.
    async fn stop(&self, running: &mut Running) {
        for unit in &running.units {
            if unit.program() == Component::E2d { unit.stop() } else { unit.kill() }
        }
        let started = Instant::now();
        while !running.units.iter_mut().all(Unit::has_exited) {
            if started.elapsed() > STOP_TIMEOUT {
                running.units.iter().for_each(Unit::kill);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        *running = Running::default();
    }

    fn delete_disk(&self) -> Result<()> {
        if self.controller.root.exists() {
            fs_err::remove_dir_all(&self.controller.root)?;
        }
        Ok(())
    }

    /// Returns the controller's status, and tells the proxy whether its API server is ready.
    fn refresh_status(&self, running: &Running, error: Option<String>) -> ControllerStatus {
        let address = self.controller.machine.address;
        let Running { units, has_rbac: has_rights, .. } = running;
        let serves = units.iter().any(|unit| unit.name() == "kube-apiserver" && unit.is_ready());
        self.backends.set(self.number, serves.then(|| SocketAddr::new(address, self.controller.cluster.api_port)));
        let programs = units.iter().map(Unit::status).collect();
        ControllerStatus { number: self.number, address, trouble: error, has_rights: *has_rights, programs }
    }
}
