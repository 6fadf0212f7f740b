//! Timelines of etcd failures, and the watchdog's response.

use super::*;
use std::net::{IpAddr, Ipv4Addr};

const PEER: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::new(10, 0, 0, 2)), 443);
const STRANDED: ApiServer = ApiServer::WithoutEtcd { ready_peer: Some(PEER) };
const OUTAGE: ApiServer = ApiServer::WithoutEtcd { ready_peer: None };

/// Polls once a second through phases of the given lengths, and returns the second of the first action.
fn first_action(phases: &[(ApiServer, usize)]) -> Option<u64> {
    let mut state = State::default();
    let polls = phases.iter().flat_map(|(api_server, seconds)| std::iter::repeat_n(*api_server, *seconds));
    polls.zip(0..).find_map(|(api_server, second)| {
        state.plan(&Observed { api_server, epoch: None }, Duration::from_secs(second)).first().map(|_| second)
    })
}

#[test]
fn an_api_server_without_etcd_is_killed_while_a_peer_is_ready() {
    assert_eq!(first_action(&[(ApiServer::Responding, 100), (STRANDED, 60)]), Some(115));
}

#[test]
fn short_outages_do_not_add_up() {
    for between in [ApiServer::Responding, ApiServer::Down, OUTAGE] {
        assert_eq!(first_action(&[(STRANDED, 14), (between, 1), (STRANDED, 14)]), None, "{between:?}");
    }
}

#[test]
fn a_cluster_wide_outage_kills_nothing_even_if_a_peer_recovers_first() {
    assert_eq!(first_action(&[(OUTAGE, 3600), (STRANDED, 14), (ApiServer::Responding, 60)]), None);
}

#[test]
fn a_probe_timeout_neither_kills_nor_resets_the_timer() {
    assert_eq!(first_action(&[(STRANDED, 5), (ApiServer::Unknown, 600)]), None);
    assert_eq!(first_action(&[(STRANDED, 5), (ApiServer::Unknown, 5), (STRANDED, 60)]), Some(15));
}

#[test]
fn a_new_epoch_is_recorded_only_after_the_restart() {
    let epoch = |text: &str| Epoch(text.into());
    let plan = |recorded: Option<&str>, served: Option<&str>| {
        let observed = Observed { api_server: ApiServer::Responding, epoch: served.map(epoch) };
        State { epoch: recorded.map(epoch), stranded_since: None }.plan(&observed, Duration::ZERO)
    };
    assert_eq!(plan(None, Some("1")), [Action::RecordEpoch(epoch("1"))]);
    assert_eq!(plan(Some("1"), Some("1")), []);
    assert_eq!(plan(Some("1"), None), []);
    assert_eq!(
        plan(Some("1"), Some("2")),
        [Action::RestartStaleComponents(epoch("2")), Action::RecordEpoch(epoch("2"))]
    );
}
