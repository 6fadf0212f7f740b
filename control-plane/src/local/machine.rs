//! One local controller: a directory as its disk, and supervised components.
//!
//! It runs on its own thread. That thread enters the controller's network namespace, if there is one, so child
//! processes and readiness probes run there too.

use super::place::{ControllerPicture, Order, Place};
use super::proxy::Serving;
use super::unit::Unit;
use crate::boot::{Boot, Step};
use crate::code::Code;
use crate::controller::{Controller, FOLDER};
use crate::tree::Owners;
use crate::watchdog::{self, plan::Epoch};
use anyhow::{Context, Result};
use camino::Utf8PathBuf;
use e2d_pki::Owner;
use e2d_pki::cluster::{Program, Trust};
use jiff::Timestamp;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// How often the components are checked, and restarted if necessary.
const TICK: Duration = Duration::from_millis(200);
/// How long a graceful stop may take before the components are killed.
const STOP_WITHIN: Duration = Duration::from_secs(90);

pub(super) struct Machine {
    pub(super) number: u8,
    pub(super) place: Place,
    pub(super) controller: Controller,
    /// The name and path of each component's binary.
    pub(super) programs: Vec<(&'static str, Utf8PathBuf)>,
    /// The `PATH` of every component. e2d finds etcd through it.
    pub(super) path: String,
    pub(super) serving: Serving,
}

/// Leaves all files owned by the user who runs the supervisor.
struct Everybody;

impl Owners for Everybody {
    fn of(&self, _: Program) -> Option<Owner> {
        None
    }
}

/// The controller's runtime state, which is reset when it stops or is killed.
#[derive(Default)]
struct Running {
    units: Vec<Unit>,
    has_rights: bool,
    /// The last epoch that etcd served.
    epoch: Option<Epoch>,
    epoch_polled: Option<Instant>,
}

impl Machine {
    /// Converges the controller to the desired state and publishes its status. Never returns.
    pub(super) async fn tend(self, order: watch::Receiver<Order>, pictures: watch::Sender<ControllerPicture>) {
        let mut running = Running::default();
        loop {
            let outcome = match *order.borrow() {
                Order::Up => self.keep_up(&mut running).await,
                Order::Off => {
                    self.end(&mut running).await;
                    Ok(())
                }
                Order::Gone => {
                    self.end(&mut running).await;
                    self.lose_disk()
                }
            };
            self.tell(&running, outcome.err().map(|error| format!("{}: {error:#}", Code::of(&error))), &pictures);
            tokio::time::sleep(TICK).await;
        }
    }

    async fn keep_up(&self, running: &mut Running) -> Result<()> {
        if self.place.death(self.number).exists() {
            // The supervisor removes the kill request once it sees that the controller is gone. The replacement then
            // boots.
            return self.die(running).await;
        }
        if running.units.is_empty() {
            self.boot(&Step::DISK).await?;
            for folder in ["var/log/kubernetes", "var/lib/etcd", "../../logs"] {
                fs_err::create_dir_all(self.controller.root.join(folder))?;
            }
            running.units = self.units();
        }
        let mut may_start = true;
        for unit in &mut running.units {
            if may_start {
                unit.tend().await.with_context(|| format!("cannot run {}", unit.name()))?;
            }
            may_start &= unit.was_ready();
        }
        self.restart_after_restore(running).await;
        if may_start && !running.has_rights {
            self.boot(&[Step::Rights]).await?;
            running.has_rights = true;
        }
        Ok(())
    }

    /// Restarts the components that a restore leaves stale, as the watchdog does under systemd.
    async fn restart_after_restore(&self, running: &mut Running) {
        let is_serving = running.units.iter().any(|unit| unit.program() == Program::E2d && unit.is_ready());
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
        Trust::Kubernetes.files(&self.controller.root.join(FOLDER)).certificate
    }

    async fn boot(&self, steps: &[Step]) -> Result<()> {
        let root = &self.controller.root;
        let boot = Boot { controller: &self.controller, root, owners: &Everybody };
        for step in steps {
            boot.run(*step, Timestamp::now()).await?;
        }
        Ok(())
    }

    fn units(&self) -> Vec<Unit> {
        let services = self.controller.services().into_iter().filter_map(|mut service| {
            let (_, program) = self.programs.iter().find(|(name, _)| *name == service.binary)?;
            service.environment.insert("PATH".into(), self.path.clone());
            if service.program == Program::E2d {
                // Starting a paused local control plane always resumes it.
                service.environment.insert("E2D_RESUME".into(), "true".into());
            }
            let log = self.place.log(self.number, service.name);
            Some(Unit::new(service, program.clone(), log, self.ca()))
        });
        services.collect()
    }

    /// Simulates an instance termination: kills all components and deletes the disk.
    async fn die(&self, running: &mut Running) -> Result<()> {
        for unit in &running.units {
            unit.kill();
        }
        while !running.units.iter_mut().all(Unit::is_over) {
            tokio::time::sleep(TICK).await;
        }
        *running = Running::default();
        self.lose_disk()
    }

    /// Stops all components. Only e2d gets a graceful stop, so that it can write its last changes to the backup store.
    async fn end(&self, running: &mut Running) {
        for unit in &running.units {
            if unit.program() == Program::E2d { unit.stop() } else { unit.kill() }
        }
        let begun = Instant::now();
        while !running.units.iter_mut().all(Unit::is_over) {
            if begun.elapsed() > STOP_WITHIN {
                running.units.iter().for_each(Unit::kill);
            }
            tokio::time::sleep(TICK).await;
        }
        *running = Running::default();
    }

    fn lose_disk(&self) -> Result<()> {
        if self.controller.root.exists() {
            fs_err::remove_dir_all(&self.controller.root)?;
        }
        Ok(())
    }

    fn tell(&self, running: &Running, trouble: Option<String>, pictures: &watch::Sender<ControllerPicture>) {
        let address = self.controller.machine.address;
        let Running { units, has_rights, .. } = running;
        let serves = units.iter().any(|unit| unit.name() == "kube-apiserver" && unit.is_ready());
        self.serving.set(self.number, serves.then(|| SocketAddr::new(address, self.controller.cluster.api_port)));
        let programs = units.iter().map(Unit::picture).collect();
        let picture = ControllerPicture { number: self.number, address, trouble, has_rights: *has_rights, programs };
        pictures.send_if_modified(|former| std::mem::replace(former, picture.clone()) != picture);
    }
}
