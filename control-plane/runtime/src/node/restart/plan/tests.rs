//! Decision tables for rolling restarts, from the view of controller 2 of 3.

use super::Blocker::{ApiServerNotReady, LeaseHeld, LeaseUnavailable, MemberNotReady, MembersUnknown, TwoMembers};
use super::Decision::{ProbeApiServer, ReadEtcdStatus, Restart, Wait};
use super::*;
use k8s_openapi::api::coordination::v1::LeaseSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use serde_json::json;

fn request(controllers: &[u8], stops_etcd: bool) -> Request {
    let controllers = controllers.iter().map(|number| IpAddr::from([10, 0, 0, *number])).collect();
    Request { address: [10, 0, 0, 2].into(), controllers, api_port: 443, stops_etcd }
}

fn api(number: u8) -> String {
    format!("10.0.0.{number}:443")
}

fn status(members: &[u8], peers: &[(u8, bool, &str)]) -> Value {
    let url = |number: &u8| format!("https://10.0.0.{number}:2379");
    let members: Value = members.iter().map(|n| json!({"client_url": url(n), "peer_url": n.to_string()})).collect();
    let peers: Value =
        peers.iter().map(|(n, alive, etcd)| json!({"client_url": url(n), "alive": alive, "etcd": etcd})).collect();
    json!({"client_url": url(&2), "members": members, "peers": peers})
}

fn healthy() -> Observed {
    Observed {
        lease: LeaseState::Acquired,
        api_down_for: Duration::ZERO,
        etcd_down_for: Duration::ZERO,
        etcd_status: Some(Ok(status(&[1, 2, 3], &[(1, true, "open"), (3, true, "open")]))),
        api_servers: [(api(1), true), (api(3), true)].into(),
    }
}

fn lease_fails(seconds: u64, is_api_ready: bool) -> Observed {
    let lease = LeaseState::Failed { error: "refused".into(), is_api_ready };
    Observed { lease, api_down_for: Duration::from_secs(seconds), ..healthy() }
}

impl Observed {
    fn api_down(mut self, number: u8) -> Self {
        self.api_servers.insert(api(number), false);
        self
    }

    /// Of the other members, only member 1 serves.
    fn degraded(self, members: &[u8]) -> Self {
        Self { etcd_status: Some(Ok(status(members, &[(1, true, "open")]))), ..self }
    }
}

/// Checks rows of: whether the restart stops etcd, the observations, and the expected decision.
fn check(rows: Vec<(bool, Observed, Decision)>) {
    for (row, (stops_etcd, observed, expected)) in rows.into_iter().enumerate() {
        assert_eq!(decide(&request(&[1, 2, 3], stops_etcd), &observed), expected, "row {row}");
    }
}

#[test]
fn a_restart_needs_the_lease_and_healthy_peers() {
    check(vec![
        (true, healthy(), Restart),
        (false, Observed { lease: LeaseState::HeldBy("n1".into()), ..healthy() }, Wait(LeaseHeld("n1".into()))),
        (false, healthy().api_down(1), Wait(ApiServerNotReady(api(1)))),
        (false, healthy().api_down(3), Wait(ApiServerNotReady(api(3)))),
        (false, healthy().degraded(&[1, 2, 3]), Wait(MemberNotReady("3".into()))),
        (true, healthy().degraded(&[1, 2]), Wait(TwoMembers)),
        (false, healthy().degraded(&[1, 2]).api_down(3), Restart),
        (false, Observed { etcd_status: Some(Err("eof".into())), ..healthy() }, Wait(MembersUnknown("eof".into()))),
    ]);
}

#[test]
fn a_broken_api_server_falls_back_to_address_order() {
    let broken = || lease_fails(60, false);
    let etcd_down = |seconds| Observed { etcd_down_for: Duration::from_secs(seconds), ..broken() };
    check(vec![
        (true, lease_fails(59, false), Wait(LeaseUnavailable("refused".into()))),
        (true, lease_fails(600, true), Wait(LeaseUnavailable("refused".into()))),
        (true, broken(), Restart),
        (true, broken().api_down(1), Wait(ApiServerNotReady(api(1)))),
        (true, broken().api_down(3), Restart),
        (true, broken().degraded(&[1, 2]), Wait(TwoMembers)),
        (false, broken().degraded(&[1, 2, 3]), Restart),
        (true, etcd_down(59).degraded(&[1, 2, 3]), Wait(MemberNotReady("3".into()))),
        (true, etcd_down(60).degraded(&[1, 2, 3]), Restart),
        (true, etcd_down(60).api_down(1), Wait(ApiServerNotReady(api(1)))),
    ]);
}

#[test]
fn missing_observations_are_requested() {
    check(vec![
        (false, Observed { etcd_status: None, ..healthy() }, ReadEtcdStatus),
        (false, Observed { api_servers: [(api(1), true)].into(), ..healthy() }, ProbeApiServer(api(3))),
        (true, Observed { etcd_status: None, ..lease_fails(60, false) }, ReadEtcdStatus),
        (true, Observed { api_servers: [].into(), ..lease_fails(60, false) }, ProbeApiServer(api(1))),
    ]);
}

#[test]
fn a_single_controller_restarts_despite_a_refused_lease() {
    let after = |seconds| decide(&request(&[2], true), &lease_fails(seconds, true).degraded(&[2]));
    assert_eq!(after(59), Wait(LeaseUnavailable("refused".into())));
    assert_eq!(after(60), Restart);
}

#[test]
fn all_other_members_must_be_serving() {
    let with = |third| status(&[1, 2, 3], &[third, (1, true, "open")]);
    assert_eq!(serving_peers(&status(&[2], &[]), true), Ok(Vec::new()));
    assert_eq!(serving_peers(&with((3, true, "open")), true).unwrap(), ["10.0.0.1", "10.0.0.3"]);
    for third in [(3, false, "open"), (3, true, "gated"), (4, true, "open")] {
        assert_eq!(serving_peers(&with(third), true), Err(MemberNotReady("3".into())), "{third:?}");
    }
    let mut down = with((3, true, "open"));
    down["down"] = true.into();
    for unknown in [down, status(&[], &[(1, true, "open")])] {
        assert_eq!(serving_peers(&unknown, true).unwrap_err().code(), Code::EtcdMembersUnknown);
    }
}

#[test]
fn an_expired_or_released_lease_has_no_holder() {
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
