//! Leader election on a Lease in `kube-system`.
//!
//! As in client-go, a candidate takes over a Lease that has not changed for its whole duration by the candidate's own
//! monotonic clock, so clock skew does not matter. The leader steps down after two thirds of the duration without a
//! renewal. This is not fencing: a frozen leader can still finish a request, so its writes need preconditions.

use crate::code::Code;
use crate::support::progress::Progress;
use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::PostParams;
use kube::{Api, Client};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout, timeout_at};

const ATTEMPTS_PER_DURATION: u32 = 8;

/// A failed attempt. The write may still have been applied.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ElectionError {
    #[error("{}", crate::support::kube_client::describe(.0))]
    Api(Box<kube::Error>),
    #[error("the API server did not respond in time")]
    Timeout,
}

/// One candidate for one Lease.
pub(crate) struct Election {
    api: Api<Lease>,
    name: String,
    holder: String,
    duration: Duration,
    /// The Lease as last read, and since when it has been unchanged.
    observed: (LeaseSpec, Instant),
    /// When the last successful attempt started.
    renewed: Instant,
}

impl Election {
    /// `holder` must be unique among the candidates. `duration` is in whole seconds.
    pub(crate) fn new(client: Client, lease: &str, holder: &str, duration: Duration) -> Self {
        let (api, now) = (Api::namespaced(client, "kube-system"), Instant::now());
        let observed = (LeaseSpec::default(), now);
        Self { api, name: lease.into(), holder: holder.into(), duration, observed, renewed: now }
    }

    /// Acquires or renews the Lease once. Returns whether this candidate is the leader.
    pub(crate) async fn try_acquire(&mut self) -> Result<bool, ElectionError> {
        let attempt = timeout(self.duration / 3, self.compare_and_swap()).await;
        attempt.map_err(|_| ElectionError::Timeout)?.map_err(|error| ElectionError::Api(Box::new(error)))
    }

    /// Waits until this candidate is the leader.
    pub(crate) async fn acquire(&mut self) {
        let mut progress = Progress::start();
        loop {
            match self.try_acquire().await {
                Ok(true) => return,
                Ok(false) => {}
                Err(error) => {
                    let message = format!("cannot acquire Lease kube-system/{}: {error}", self.name);
                    progress.warn(Code::LeaderElectionFailed, &message);
                }
            }
            sleep(self.duration / ATTEMPTS_PER_DURATION).await;
        }
    }

    /// Keeps renewing the Lease, and returns when leadership is lost.
    pub(crate) async fn hold(&mut self) {
        loop {
            let deadline = self.renewed + self.duration * 2 / 3;
            let renew = async {
                sleep(self.duration / ATTEMPTS_PER_DURATION).await;
                self.try_acquire().await
            };
            if matches!(timeout_at(deadline, renew).await, Err(_) | Ok(Ok(false))) {
                return;
            }
        }
    }

    /// Frees the Lease if this candidate holds it. If that fails, the Lease expires instead.
    pub(crate) async fn release(&mut self) {
        let release = async {
            let mut lease = self.api.get(&self.name).await.ok()?;
            lease.spec.as_mut()?.holder_identity.take_if(|holder| *holder == self.holder)?;
            self.api.replace(&self.name, &PostParams::default(), &lease).await.ok()
        };
        let _ = timeout(self.duration / ATTEMPTS_PER_DURATION, release).await;
    }

    async fn compare_and_swap(&mut self) -> kube::Result<bool> {
        let started = Instant::now();
        let mut lease = self.api.get_opt(&self.name).await?.unwrap_or_default();
        let current = lease.spec.take().unwrap_or_default();
        if current != self.observed.0 {
            self.observed = (current.clone(), Instant::now());
        }
        if !is_available(&current, &self.holder, started.saturating_duration_since(self.observed.1)) {
            return Ok(false);
        }
        lease.metadata.name = Some(self.name.clone());
        lease.spec = Some(self.claim(current));
        let written = match lease.metadata.resource_version {
            Some(_) => self.api.replace(&self.name, &PostParams::default(), &lease).await,
            None => self.api.create(&PostParams::default(), &lease).await,
        };
        match written {
            Ok(_) => self.renewed = started,
            Err(kube::Error::Api(status)) if status.code == 409 => return Ok(false),
            Err(error) => return Err(error),
        }
        Ok(true)
    }

    fn claim(&self, mut spec: LeaseSpec) -> LeaseSpec {
        spec.renew_time = Some(MicroTime(Timestamp::now()));
        spec.lease_duration_seconds = self.duration.as_secs().try_into().ok();
        if spec.holder_identity.as_ref() != Some(&self.holder) {
            spec.holder_identity = Some(self.holder.clone());
            spec.acquire_time.clone_from(&spec.renew_time);
            spec.lease_transitions = Some(spec.lease_transitions.map_or(0, |count| count.saturating_add(1)));
        }
        spec
    }
}

fn is_available(lease: &LeaseSpec, candidate: &str, unchanged_for: Duration) -> bool {
    let duration = Duration::from_secs(lease.lease_duration_seconds.unwrap_or_default().unsigned_abs().into());
    let holder = lease.holder_identity.as_deref().unwrap_or_default();
    holder.is_empty() || holder == candidate || unchanged_for >= duration
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_held_lease_expires_by_the_candidates_clock_and_not_by_its_timestamp() {
        let cases = [(None, 0, true), (Some("a"), 0, true), (Some("b"), 14, false), (Some("b"), 15, true)];
        for (holder, seconds, expected) in cases {
            let lease = LeaseSpec {
                holder_identity: holder.map(Into::into),
                lease_duration_seconds: Some(15),
                renew_time: Some(MicroTime(Timestamp::UNIX_EPOCH)),
                ..LeaseSpec::default()
            };
            assert_eq!(is_available(&lease, "a", Duration::from_secs(seconds)), expected, "{holder:?}, {seconds} s");
        }
    }
}
