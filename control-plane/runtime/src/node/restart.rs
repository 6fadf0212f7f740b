//! Coordinates rolling restarts: one controller at a time, and only while the others are healthy.
//!
//! The lock is a Kubernetes Lease, released once all components are ready again. A change that breaks one controller
//! therefore stops there. `plan` makes the safety decision; this module gathers its inputs and manages the Lease.

mod plan;

use crate::code::Code;
use crate::node::controller::Controller;
use crate::node::probe;
use crate::node::registration::{Registrar, RegistrationError, api_error};
use crate::node::service::Service;
use crate::support::process;
use crate::support::progress::Progress;
use camino::Utf8Path;
use e2d_pki::cluster::Component;
use e2d_support::error::chain;
use e2d_terminal::output;
use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::{Api, ObjectMeta, PostParams};
use plan::{Blocker, Decision, LeaseState, Observed, Request};
use serde_json::Value;
use std::time::{Duration, Instant};
use tokio::process::Command;

/// The Lease's name in `kube-system`.
const LEASE: &str = "control-plane-boot";
/// How long a controller that never recovers keeps the Lease.
const LEASE_SECONDS: i32 = 3600;
const ACQUIRE_TIMEOUT: Duration = Duration::from_mins(15);
const STATUS_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A restart did not become safe within 15 minutes. The component was not restarted.
#[derive(Debug, thiserror::Error)]
#[error("timed out after {ACQUIRE_TIMEOUT:?} waiting to restart {component}: {blocker}")]
pub struct RestartTimeoutError {
    component: &'static str,
    blocker: Blocker,
}

impl RestartTimeoutError {
    /// Returns the reason code of the condition that last blocked the restart.
    #[must_use]
    pub fn code(&self) -> Code {
        self.blocker.code()
    }
}

/// One controller's permission to restart its components.
pub(crate) struct RestartLock<'a> {
    controller: &'a Controller,
    root: &'a Utf8Path,
    /// The CA that verifies API servers.
    ca: &'a Utf8Path,
    is_acquired: bool,
    /// Start of the current outage of the local API server, as [`plan::is_api_outage`] defines it.
    api_down_since: Option<Instant>,
    etcd_last_ready: Instant,
}

impl<'a> RestartLock<'a> {
    pub(crate) fn new(controller: &'a Controller, root: &'a Utf8Path, ca: &'a Utf8Path) -> Self {
        Self { controller, root, ca, is_acquired: false, api_down_since: None, etcd_last_ready: Instant::now() }
    }

    /// Waits until it is safe to restart `service`. Once acquired, the lock also covers the later components.
    pub(crate) async fn acquire(&mut self, service: &Service) -> Result<(), RestartTimeoutError> {
        let request = Request {
            address: self.controller.machine.address,
            controllers: self.controller.controllers.clone(),
            api_port: self.controller.cluster.api_port,
            stops_etcd: service.program == Component::E2d,
        };
        let mut progress = Progress::start();
        while !self.is_acquired {
            match self.try_acquire(&request).await {
                Ok(()) => self.is_acquired = true,
                Err(blocker) if progress.elapsed() > ACQUIRE_TIMEOUT => {
                    return Err(RestartTimeoutError { component: service.name, blocker });
                }
                Err(blocker) => {
                    progress.report(blocker.code(), &format!("waiting to restart {}: {blocker}", service.name));
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
            }
        }
        Ok(())
    }

    /// Releases the Lease, including one left behind by an interrupted boot of this controller.
    pub(crate) async fn release(self) {
        if let Err(error) = self.set_holder(None).await {
            output::note(&format!(
                "{}: restarts on other controllers may be blocked for up to 1h; rerun `control-plane boot`: {}",
                Code::RestartLeaseNotReleased,
                chain(&error)
            ));
        }
    }

    /// Makes one attempt, with fresh observations.
    async fn try_acquire(&mut self, request: &Request) -> Result<(), Blocker> {
        let mut observed = self.claim_lease(request).await;
        loop {
            match plan::decide(request, &observed) {
                Decision::Restart => return Ok(()),
                Decision::ReadEtcdStatus => observed.etcd_status = Some(self.etcd_status().await),
                Decision::ProbeApiServer(server) => {
                    let is_ready = probe::is_healthy(&format!("https://{server}"), "/readyz", self.ca).await;
                    observed.api_servers.insert(server, is_ready);
                }
                Decision::Wait(blocker) => {
                    if observed.lease == LeaseState::Acquired {
                        // The unhealthy controller may need the Lease to recover. The next attempt retries a failure.
                        let _ = self.set_holder(None).await;
                    }
                    return Err(blocker);
                }
            }
        }
    }

    /// Tries to take the Lease, and observes the local etcd and API server.
    async fn claim_lease(&mut self, request: &Request) -> Observed {
        if probe::is_ready(&self.controller.e2d().ready, self.ca).await {
            self.etcd_last_ready = Instant::now();
        }
        let lease = match self.set_holder(Some(&self.controller.machine.node)).await {
            Ok(None) => LeaseState::Acquired,
            Ok(Some(holder)) => LeaseState::HeldBy(holder),
            Err(error) => LeaseState::Failed {
                error: chain(&error),
                is_api_ready: probe::is_healthy(&self.controller.local_api_url(), "/readyz", self.ca).await,
            },
        };
        self.api_down_since =
            plan::is_api_outage(request, &lease).then(|| self.api_down_since.unwrap_or_else(Instant::now));
        Observed {
            lease,
            api_down_for: self.api_down_since.map_or(Duration::ZERO, |since| since.elapsed()),
            etcd_down_for: self.etcd_last_ready.elapsed(),
            etcd_status: None,
            api_servers: [].into(),
        }
    }

    /// Acquires or renews (`Some`) or releases (`None`) the Lease that lets one controller at a time restart
    /// components.
    ///
    /// Returns `None` on success. If another controller holds the Lease or wins the race to write it, changes nothing
    /// and returns a name for that controller. An expired Lease counts as free.
    async fn set_holder(&self, holder: Option<&str>) -> Result<Option<String>, RegistrationError> {
        let now = Timestamp::now();
        let client = Registrar::new(self.controller, self.root, now).await?.client();
        let leases: Api<Lease> = Api::namespaced(client, "kube-system");
        let failed = |source| api_error(&format!("Lease {LEASE}"), source);

        let existing = leases.get_opt(LEASE).await.map_err(failed)?;
        let current_holder = existing.as_ref().and_then(|lease| plan::holder_at(lease, now));
        match current_holder {
            Some(other) if other != self.controller.machine.node => return Ok(Some(other)),
            // Already released.
            None if holder.is_none() => return Ok(None),
            _ => {}
        }

        let spec = LeaseSpec {
            holder_identity: holder.map(Into::into),
            lease_duration_seconds: Some(LEASE_SECONDS),
            renew_time: Some(MicroTime(now)),
            ..LeaseSpec::default()
        };

        // Both requests are conditional, so only one of several concurrent writers succeeds.
        let params = PostParams::default();
        let written = if let Some(lease) = existing {
            leases.replace(LEASE, &params, &Lease { spec: Some(spec), ..lease }).await
        } else {
            let metadata = ObjectMeta { name: Some(LEASE.into()), ..ObjectMeta::default() };
            leases.create(&params, &Lease { metadata, spec: Some(spec) }).await
        };

        match written {
            Ok(_) => Ok(None),
            Err(kube::Error::Api(status)) if status.is_conflict() || status.is_already_exists() => {
                Ok(Some("another controller".into()))
            }
            Err(source) => Err(failed(source)),
        }
    }

    async fn etcd_status(&self) -> Result<Value, String> {
        let data = self.controller.root.join("var/lib/etcd/data");
        let mut command = Command::new("e2d");
        command.args(["status", "--output", "json", "--data-dir", data.as_str()]);
        let output = process::output(&mut command, STATUS_TIMEOUT).await.map_err(|error| error.to_string())?;
        // The command also fails when it prints the status of an unhealthy cluster.
        serde_json::from_slice(&output.stdout).map_err(|_| crate::support::child_log::failure(&output))
    }
}
