//! Explains the waits that a mistake in the setup causes, which look like a missing node or a slow start. Pure.

use e2d_core::base::id::MemberId;
use e2d_core::base::quorum;
use e2d_core::observe::Member;
use e2d_core::state::node_state::{EtcdState, NodeState, StoreState};

/// Names a setting in which a peer differs from this node, so that they cannot start a cluster together.
pub(super) fn differing_setting(has_store: bool, size: usize, peer: &NodeState) -> Option<String> {
    let name = &peer.name;

    let peer_has_store = peer.store != StoreState::None;
    if has_store != peer_has_store {
        let (theirs, ours) = if has_store { ("no", "one") } else { ("a", "none") };
        return Some(format!(
            "node {name} has {theirs} backup store, but this node has {ours}; restart the nodes with the same \
             --snapshot-url"
        ));
    }

    let peer_size = peer.vow.as_ref()?.founders.len();
    (peer_size != size).then(|| {
        format!(
            "node {name} expects {peer_size} members, but this node expects {size}; restart the nodes with the same \
             --required-cluster-size"
        )
    })
}

/// Explains why a node on the network cannot reach a member that was started without `--host`.
pub(super) fn loopback_member(own_url: &str, member_url: &str) -> Option<String> {
    let is_loopback = |url: &str| url.contains("://127.") || url.contains("://[::1]");

    (is_loopback(member_url) && !is_loopback(own_url)).then(|| {
        format!(
            "the member at {member_url} may be running, but only its own machine can reach that address; restart it \
             with --host, and with TLS or --insecure"
        )
    })
}

/// Names a voter that `etcdctl member add` has added. It counts towards quorum, but no node of e2d takes its place.
pub(super) fn added_voter(listed: &[Member], stored: &[MemberId]) -> Option<String> {
    let is_added = |member: &&Member| !member.learner && !member.has_started() && !stored.contains(&member.id);

    // etcd lists its members only with a quorum, so the last list may be from before the addition.
    let cause = match (listed.iter().find(is_added), stored) {
        (Some(Member { id, peer_url, .. }), _) => {
            format!("member {id} ({peer_url}) was added outside e2d, and has not started")
        }
        (None, [_]) => {
            "a single member lacks quorum if its etcd is blocked, or `etcdctl member add` has added another".into()
        }
        (None, _) => return None,
    };
    Some(format!("{cause}; `e2d recover` rebuilds the cluster without an added member, and `e2d resize` adds members"))
}

/// Explains a lack of quorum after TLS was turned on or off. etcd goes on using the URLs in its member list.
///
/// `other_urls` are the other members' URLs in the lineage object. In a rolling restart, that object may get the new
/// scheme of the first node before quorum is lost, so one URL alone proves nothing.
pub(crate) fn changed_scheme(own_url: &str, other_urls: &[&str]) -> Option<String> {
    let uses_tls = |url: &str| url.starts_with("https://");
    let example = other_urls.first()?;
    let (now, before) = if uses_tls(own_url) { ("on", "without") } else { ("off", "with") };

    other_urls.iter().all(|other| uses_tls(other) != uses_tls(own_url)).then(|| {
        format!(
            "TLS is now {now}, but the cluster's members have URLs such as {example}; restart the nodes {before} TLS, \
             and then follow docs/e2d/certificates.md#turn-tls-on-or-off"
        )
    })
}

/// Points to the peer port if a majority runs etcd and none serves. Call it once the local etcd has had time to start.
pub(crate) fn unconnected_members(size: usize, peers: &[&NodeState], peer_port: u16) -> Option<String> {
    let running = 1 + peers.iter().filter(|peer| peer.etcd != EtcdState::Stopped).count();
    let does_any_serve = peers.iter().any(|peer| peer.progress.is_some_and(|progress| progress.serves));

    (running > 1 && quorum::reached(running, size) && !does_any_serve).then(|| {
        format!(
            "etcd runs on {running} nodes, but has no quorum; unless it is still loading its data, open TCP \
             {peer_port} between the nodes, which `e2d doctor` tests"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use e2d_core::base::id::NodeId;
    use e2d_core::state::bootstrap_vote::BootstrapVote;
    use e2d_core::state::node_state::Progress;

    fn peer() -> NodeState {
        NodeState { name: "b".into(), ..NodeState::default() }
    }

    #[test]
    fn a_store_on_only_one_of_two_nodes_is_named_on_both() {
        let with_store = NodeState { store: StoreState::Unknown, ..peer() };

        assert!(differing_setting(false, 3, &with_store).unwrap().starts_with("node b has a backup store, but"));
        assert!(differing_setting(true, 3, &peer()).unwrap().starts_with("node b has no backup store, but"));
        assert_eq!(differing_setting(true, 3, &with_store), None);
        assert_eq!(differing_setting(false, 3, &peer()), None);
    }

    #[test]
    fn a_vote_for_another_cluster_size_is_named() {
        let vote = BootstrapVote { round: 1, founders: [1, 2, 3].map(NodeId).into() };
        let voter = NodeState { vow: Some(vote), ..peer() };

        assert!(differing_setting(false, 5, &voter).unwrap().contains("expects 3 members, but this node expects 5"));
        assert_eq!(differing_setting(false, 3, &voter), None);
    }

    #[test]
    fn a_loopback_member_is_a_mistake_only_for_a_node_on_the_network() {
        let (loopback, network) = ("http://127.0.0.1:2380", "http://10.0.0.2:2380");

        assert!(loopback_member(network, loopback).unwrap().contains("--host"));
        assert_eq!(loopback_member("http://127.0.0.2:2380", loopback), None);
        assert_eq!(loopback_member(network, "http://10.0.0.1:2380"), None);
    }

    #[test]
    fn only_an_unknown_voter_that_never_started_was_added_outside_e2d() {
        let member = |name: &str, learner| Member {
            id: MemberId(2),
            name: name.into(),
            peer_url: "http://10.0.0.2:2380".into(),
            more_urls: Vec::new(),
            learner,
        };

        let others = [1, 3].map(MemberId);

        assert!(added_voter(&[member("", false)], &others).unwrap().contains("was added outside e2d"));
        assert_eq!(added_voter(&[member("", false)], &[1, 2].map(MemberId)), None, "an initial member");
        assert_eq!(added_voter(&[member("", true)], &others), None, "a learner");
        assert_eq!(added_voter(&[member("b", false)], &others), None, "a member that has run");
    }

    #[test]
    fn a_single_member_without_quorum_is_told_about_member_add() {
        assert!(added_voter(&[], &[MemberId(1)]).unwrap().contains("`etcdctl member add`"));
    }

    #[test]
    fn a_scheme_that_differs_from_all_other_members_is_named() {
        let (plain, secure) = ("http://10.0.0.1:2380", "https://10.0.0.1:2380");

        assert!(changed_scheme(secure, &[plain, plain]).unwrap().contains("restart the nodes without TLS"));
        assert!(changed_scheme(plain, &[secure, secure]).unwrap().contains("restart the nodes with TLS"));
        assert_eq!(changed_scheme(plain, &[secure, plain]), None, "only the other node has changed");
        assert_eq!(changed_scheme(plain, &[plain, plain]), None);
        assert_eq!(changed_scheme(secure, &[]), None);
    }

    #[test]
    fn the_peer_port_is_suspected_only_if_a_majority_runs_and_none_serves() {
        let running = NodeState { etcd: EtcdState::Open, ..peer() };
        let progress = Some(Progress { serves: true, ..Progress::default() });
        let serving = NodeState { progress, ..running.clone() };

        assert!(unconnected_members(3, &[&running, &peer()], 2380).unwrap().contains("open TCP 2380"));
        assert_eq!(unconnected_members(5, &[&running, &peer()], 2380), None);
        assert_eq!(unconnected_members(3, &[&running, &serving], 2380), None);
        assert_eq!(unconnected_members(1, &[&peer()], 2380), None);
    }
}
