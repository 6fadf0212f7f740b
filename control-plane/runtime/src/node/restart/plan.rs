//! Decides whether this controller may restart a component now. Pure: no IO and no clock.
//!
//! Normally it needs the Lease, and a ready etcd member and API server on every other controller. A controller whose
//! own API server is down cannot get the Lease, and the restart may be the fix, so it falls back to address order.
//! A missing observation never permits a restart: the decision asks for it instead.

#[cfg(test)]
mod tests;

use super::LEASE;
use crate::code::Code;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::coordination::v1::Lease;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// How long the local API server or etcd member must be down continuously to count as broken.
const BROKEN_AFTER: Duration = Duration::from_mins(1);

/// The restart under consideration.
pub(super) struct Request {
    pub(super) address: IpAddr,
    /// All controllers, including this one.
    pub(super) controllers: BTreeSet<IpAddr>,
    pub(super) api_port: u16,
    /// Whether the restart takes the local etcd member down.
    pub(super) stops_etcd: bool,
}

/// The result of trying to take the Lease.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum LeaseState {
    Acquired,
    HeldBy(String),
    Failed { error: String, is_api_ready: bool },
}

/// The observations of one attempt.
pub(super) struct Observed {
    pub(super) lease: LeaseState,
    /// How long [`is_api_outage`] has been true.
    pub(super) api_down_for: Duration,
    /// The time since the local etcd member was last ready.
    pub(super) etcd_down_for: Duration,
    /// The output of `e2d status --output json`, once read.
    pub(super) etcd_status: Option<Result<Value, String>>,
    /// Readiness of the API servers probed so far, by `host:port`.
    pub(super) api_servers: BTreeMap<String, bool>,
}

/// A verdict, or the next observation needed to reach one.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Restart,
    Wait(Blocker),
    ReadEtcdStatus,
    ProbeApiServer(String),
}

/// Why a restart is not safe now.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Blocker {
    #[error("{0} holds Lease kube-system/{LEASE}")]
    LeaseHeld(String),
    #[error("{0}")]
    LeaseUnavailable(String),
    #[error("the API server at {0} is not ready")]
    ApiServerNotReady(String),
    #[error("the etcd member at {0} is not serving clients")]
    MemberNotReady(String),
    #[error("etcd has only 2 members and would lose quorum")]
    TwoMembers,
    #[error("cannot get the member list from `e2d status`: {0}")]
    MembersUnknown(String),
}

impl Blocker {
    pub(super) fn code(&self) -> Code {
        match self {
            Self::LeaseHeld(_) => Code::RestartLeaseHeld,
            Self::LeaseUnavailable(_) => Code::RestartLeaseUnavailable,
            Self::ApiServerNotReady(_) => Code::PeerApiServerNotReady,
            Self::MemberNotReady(_) => Code::PeerEtcdNotReady,
            Self::TwoMembers => Code::RestartWouldLoseQuorum,
            Self::MembersUnknown(_) => Code::EtcdMembersUnknown,
        }
    }
}

pub(super) fn decide(request: &Request, observed: &Observed) -> Decision {
    let checks = match &observed.lease {
        LeaseState::Acquired => check_all_peers(request, observed),
        LeaseState::HeldBy(holder) => Err(Decision::Wait(Blocker::LeaseHeld(holder.clone()))),
        lease if is_api_outage(request, lease) && observed.api_down_for >= BROKEN_AFTER => {
            check_address_order(request, observed)
        }
        LeaseState::Failed { error, .. } => Err(Decision::Wait(Blocker::LeaseUnavailable(error.clone()))),
    };
    checks.err().unwrap_or(Decision::Restart)
}

/// Whether a failed Lease request counts towards the fallback to address order.
///
/// A ready API server that refuses the Lease, as on NOSPACE, does not: every controller would get the same answer, and
/// all would restart at once. A single controller has no such risk.
pub(super) fn is_api_outage(request: &Request, lease: &LeaseState) -> bool {
    matches!(lease, LeaseState::Failed { is_api_ready, .. } if !is_api_ready || request.controllers.len() <= 1)
}

fn check_all_peers(request: &Request, observed: &Observed) -> Result<(), Decision> {
    let hosts = check_etcd(request, observed)?;
    hosts.iter().try_for_each(|host| check_api_server(observed, format!("{host}:{}", request.api_port)))
}

/// Controllers with lower addresses restart first, and must be ready again.
fn check_address_order(request: &Request, observed: &Observed) -> Result<(), Decision> {
    for address in request.controllers.range(..request.address) {
        check_api_server(observed, SocketAddr::new(*address, request.api_port).to_string())?;
    }
    // Restarting a member that is already broken costs the cluster nothing.
    if request.stops_etcd && observed.etcd_down_for < BROKEN_AFTER {
        check_etcd(request, observed)?;
    }
    Ok(())
}

fn check_api_server(observed: &Observed, server: String) -> Result<(), Decision> {
    match observed.api_servers.get(&server) {
        Some(true) => Ok(()),
        Some(false) => Err(Decision::Wait(Blocker::ApiServerNotReady(server))),
        None => Err(Decision::ProbeApiServer(server)),
    }
}

fn check_etcd(request: &Request, observed: &Observed) -> Result<Vec<String>, Decision> {
    match &observed.etcd_status {
        Some(Ok(status)) => serving_peers(status, request.stops_etcd).map_err(Decision::Wait),
        Some(Err(error)) => Err(Decision::Wait(Blocker::MembersUnknown(error.clone()))),
        None => Err(Decision::ReadEtcdStatus),
    }
}

/// Returns the hosts of the other etcd members. Fails if one is not serving, or the restart would lose quorum.
fn serving_peers(status: &Value, stops_etcd: bool) -> Result<Vec<String>, Blocker> {
    let list = |name: &str| status[name].as_array().map_or(&[][..], Vec::as_slice);
    let (members, peers) = (list("members"), list("peers"));
    if status["down"] == true || members.is_empty() {
        return Err(Blocker::MembersUnknown("e2d is not running or reports no members".into()));
    }
    let others: Vec<&Value> = members.iter().filter(|member| member["client_url"] != status["client_url"]).collect();
    if stops_etcd && others.len() == 1 {
        // Typically the third member failed and was removed.
        return Err(Blocker::TwoMembers);
    }
    let host = |member: &Value| {
        let is_serving = |peer: &Value| {
            peer["client_url"] == member["client_url"] && peer["alive"] == true && peer["etcd"] == "open"
        };
        let uri = member["client_url"].as_str().filter(|_| peers.iter().any(is_serving))?.parse::<http::Uri>().ok()?;
        uri.host().map(Into::into)
    };
    let not_ready = |member: &Value| Blocker::MemberNotReady(member["peer_url"].as_str().unwrap_or_default().into());
    others.into_iter().map(|member| host(member).ok_or_else(|| not_ready(member))).collect()
}

/// Returns the holder of a Lease, unless it has expired.
pub(super) fn holder_at(lease: &Lease, now: Timestamp) -> Option<String> {
    let spec = lease.spec.as_ref()?;
    let expires = spec.renew_time.as_ref()?.0 + SignedDuration::from_secs(spec.lease_duration_seconds?.into());
    spec.holder_identity.clone().filter(|holder| !holder.is_empty() && now < expires)
}
