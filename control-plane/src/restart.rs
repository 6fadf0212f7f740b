//! Whose turn it is to restart programs: never two controllers at once by our own hand, and none that the cluster cannot spare.
//!
//! The turn is a Lease in the cluster. It is given back when everything runs again, so a change that one controller does not survive goes no further:
//! nobody follows while an API server of another controller is not ready, or its etcd is gone.

use crate::controller::Controller;
use crate::probe;
use crate::registration::{Registrar, RegistrationError, refused};
use crate::service::Service;
use camino::Utf8Path;
use e2d_pki::cluster::Program;
use e2d_terminal::output;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::api::{Api, ObjectMeta, PostParams};
use serde_json::Value;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::process::Command;

/// The Lease, in the namespace `kube-system`.
const LEASE: &str = "control-plane-boot";
/// For how long a controller that did not come back keeps the others from the same.
const LEASE_SECONDS: i32 = 3600;
/// How long a controller waits for its turn.
const PATIENCE: Duration = Duration::from_mins(15);
/// For how long this machine's API server must not have been ready, without a break, until it counts as that which has to be mended; and for how long etcd must
/// not have served here, until nothing is taken away with it.
const BROKEN: Duration = Duration::from_mins(1);
const TICK: Duration = Duration::from_secs(1);

/// It was not this controller's turn for a quarter of an hour. Nothing was restarted.
#[derive(Debug, thiserror::Error)]
#[error("it is not the time to restart {program}: {obstacle}")]
pub struct NotYet {
    program: &'static str,
    obstacle: String,
}

/// The turn of one controller.
pub(crate) struct Turn<'a> {
    controller: &'a Controller,
    root: &'a Utf8Path,
    /// What vouches for API servers.
    authority: &'a Utf8Path,
    is_taken: bool,
    /// Since when the Lease is out of reach with this machine's API server.
    lost: Option<Instant>,
    /// When etcd served here last.
    served: Instant,
}

impl<'a> Turn<'a> {
    pub(crate) fn of(controller: &'a Controller, root: &'a Utf8Path, authority: &'a Utf8Path) -> Self {
        Self { controller, root, authority, is_taken: false, lost: None, served: Instant::now() }
    }

    /// Waits until a program may be restarted here.
    pub(crate) async fn take(&mut self, service: &Service) -> Result<(), NotYet> {
        let begun = Instant::now();
        let mut told = String::new();
        while !self.is_taken {
            let Err(obstacle) = self.look(service.program == Program::E2d).await else {
                self.is_taken = true;
                break;
            };
            if begun.elapsed() > PATIENCE {
                return Err(NotYet { program: service.name, obstacle });
            }
            if told != obstacle {
                output::note(&format!("{} is not restarted yet: {obstacle}", service.name));
                told = obstacle;
            }
            tokio::time::sleep(TICK).await;
        }
        Ok(())
    }

    /// Lets others have theirs. Who never took it may have done so before it was interrupted.
    pub(crate) async fn give_back(self) {
        if let Err(error) = self.lease(false).await {
            output::note(&format!("others may have to wait for an hour: {}", chain(&error)));
        }
    }

    /// Fails with what this controller has to wait for. `with_etcd`: that would be away for a time.
    async fn look(&mut self, with_etcd: bool) -> Result<(), String> {
        if probe::is_ready(&self.controller.e2d().ready, self.authority).await {
            self.served = Instant::now();
        }
        match self.lease(true).await {
            Ok(None) => {
                self.lost = None;
                let outcome = self.is_spared(with_etcd).await;
                if outcome.is_err() {
                    // Whom this one waits for may need it. If it is not given back now, it is the next time.
                    let _ = self.lease(false).await;
                }
                outcome
            }
            Ok(Some(holder)) => {
                self.lost = None;
                Err(format!("{holder} restarts its programs"))
            }
            // It is well and gives no Lease, as when etcd's quota is used up: all others may hear the same.
            Err(error)
                if self.controller.controllers.len() > 1
                    && probe::answers(&self.controller.own_api(), "/readyz", self.authority).await =>
            {
                self.lost = None;
                Err(chain(&error))
            }
            Err(error) if self.lost.get_or_insert_with(Instant::now).elapsed() < BROKEN => Err(chain(&error)),
            Err(_) => self.is_next(with_etcd).await,
        }
    }

    /// With the Lease: all others must be ready.
    async fn is_spared(&self, with_etcd: bool) -> Result<(), String> {
        let port = self.controller.cluster.api_port;
        let others = others(&self.status().await?, with_etcd)?;
        self.are_ready(others.into_iter().map(|host| format!("{host}:{port}"))).await
    }

    /// Without it: those with lower addresses come first, and must be ready.
    async fn is_next(&self, with_etcd: bool) -> Result<(), String> {
        let Controller { controllers, machine, cluster, .. } = self.controller;
        let before = controllers.range(..machine.address);
        self.are_ready(before.map(|address| SocketAddr::new(*address, cluster.api_port).to_string())).await?;
        if with_etcd && self.served.elapsed() < BROKEN {
            others(&self.status().await?, with_etcd)?;
        }
        Ok(())
    }

    async fn are_ready(&self, api_servers: impl Iterator<Item = String>) -> Result<(), String> {
        for server in api_servers {
            if !probe::answers(&format!("https://{server}"), "/readyz", self.authority).await {
                return Err(format!("the API server at {server} is not ready"));
            }
        }
        Ok(())
    }

    /// Takes or renews the Lease, or gives it back. Returns who else has it.
    async fn lease(&self, take: bool) -> Result<Option<String>, RegistrationError> {
        let now = Timestamp::now();
        let client = Registrar::new(self.controller, self.root, now).await?.client();
        let leases: Api<Lease> = Api::namespaced(client, "kube-system");
        let failed = |source| refused(&format!("Lease {LEASE}"), source);
        let found = leases.get_opt(LEASE).await.map_err(failed)?;
        let own = &self.controller.machine.node;
        match found.as_ref().and_then(|lease| holder_at(lease, now)) {
            Some(other) if other != *own => return Ok(Some(other)),
            None if !take => return Ok(None),
            _ => {}
        }
        let spec = LeaseSpec {
            holder_identity: take.then(|| own.clone()),
            lease_duration_seconds: Some(LEASE_SECONDS),
            renew_time: Some(MicroTime(now)),
            ..LeaseSpec::default()
        };
        // Of two that do this at once, the API server takes the first.
        let how = PostParams::default();
        let written = if let Some(lease) = found {
            leases.replace(LEASE, &how, &Lease { spec: Some(spec), ..lease }).await
        } else {
            let metadata = ObjectMeta { name: Some(LEASE.into()), ..ObjectMeta::default() };
            leases.create(&how, &Lease { metadata, spec: Some(spec) }).await
        };
        match written {
            Ok(_) => Ok(None),
            Err(kube::Error::Api(status)) if status.is_conflict() || status.is_already_exists() => {
                Ok(Some("another controller".into()))
            }
            Err(source) => Err(failed(source)),
        }
    }

    async fn status(&self) -> Result<Value, String> {
        let failed = |error: &dyn std::error::Error| format!("`e2d status` cannot be read: {error}");
        let folder = self.controller.root.join("var/lib/etcd/data");
        let said = Command::new("e2d").args(["status", "--output", "json", "--data-dir", folder.as_str()]).output();
        serde_json::from_slice(&said.await.map_err(|error| failed(&error))?.stdout).map_err(|error| failed(&error))
    }
}

/// Who has a Lease, unless it has ended.
fn holder_at(lease: &Lease, now: Timestamp) -> Option<String> {
    let spec = lease.spec.as_ref()?;
    let ends = spec.renew_time.as_ref()?.0 + SignedDuration::from_secs(spec.lease_duration_seconds?.into());
    spec.holder_identity.clone().filter(|holder| !holder.is_empty() && now < ends)
}

/// The hosts of all other members, by what e2d says of its cluster. Fails if one is away, or if the cluster cannot spare this one `with_etcd`.
fn others(status: &Value, with_etcd: bool) -> Result<Vec<String>, String> {
    let list = |name: &str| status[name].as_array().cloned().unwrap_or_default();
    let (members, peers) = (list("members"), list("peers"));
    if status["down"] == true || members.is_empty() {
        return Err("e2d does not say who else is there".into());
    }
    let others: Vec<&Value> = members.iter().filter(|member| member["client_url"] != status["client_url"]).collect();
    if with_etcd && others.len() == 1 {
        // One of three was removed, most likely.
        return Err("etcd has two members, and stands still without either".into());
    }
    let host = |member: &Value| {
        let is_open = |peer: &Value| {
            peer["client_url"] == member["client_url"] && peer["alive"] == true && peer["etcd"] == "open"
        };
        let uri = member["client_url"].as_str().filter(|_| peers.iter().any(is_open))?.parse::<http::Uri>().ok()?;
        uri.host().map(Into::into)
    };
    others
        .into_iter()
        .map(|member| host(member).ok_or_else(|| format!("the etcd at {} is away", member["peer_url"])))
        .collect()
}

fn chain(error: &dyn std::error::Error) -> String {
    std::iter::successors(Some(error), |error| error.source()).map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_cluster_spares_one_where_all_others_serve() {
        let url = |host: &str| format!("https://{host}:2379");
        let member = |host: &str| json!({"client_url": url(host), "peer_url": host});
        let peer = |host: &str, alive: bool, etcd: &str| json!({"client_url": url(host), "alive": alive, "etcd": etcd});
        let status = |members: &[&str], peers: &[Value]| {
            let members: Vec<Value> = members.iter().map(|host| member(host)).collect();
            others(&json!({"client_url": url("a"), "members": members, "peers": peers}), true)
        };
        let well = peer("b", true, "open");
        assert_eq!(status(&["a"], &[]).unwrap(), Vec::<String>::new());
        assert_eq!(status(&["a", "b", "c"], &[peer("c", true, "open"), well.clone()]).unwrap(), ["b", "c"]);
        for other in [peer("c", false, "open"), peer("c", true, "gated"), peer("d", true, "open")] {
            let refused = status(&["a", "b", "c"], &[well.clone(), other.clone()]);
            assert!(refused.as_ref().is_err_and(|refused| refused.contains("\"c\"")), "{other}: {refused:?}");
        }
        // The third was removed since it was dead.
        assert!(status(&["a", "b"], std::slice::from_ref(&well)).unwrap_err().contains("two members"));
        assert!(status(&[], &[well]).is_err());
    }

    #[test]
    fn a_lease_ends() {
        let since = Timestamp::now();
        let after = |seconds| since + SignedDuration::from_secs(seconds);
        let lease = |holder: Option<&str>| Lease {
            spec: Some(LeaseSpec {
                holder_identity: holder.map(Into::into),
                lease_duration_seconds: Some(10),
                renew_time: Some(MicroTime(since)),
                ..LeaseSpec::default()
            }),
            ..Lease::default()
        };
        assert_eq!(holder_at(&lease(Some("n1")), after(9)).as_deref(), Some("n1"));
        assert_eq!(holder_at(&lease(Some("n1")), after(10)), None);
        assert_eq!(holder_at(&lease(None), after(1)), None);
    }
}
