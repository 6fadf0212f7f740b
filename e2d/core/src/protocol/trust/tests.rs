//! Runs the rules on a model of a cluster, with delayed gossip and files that arrive at random times.

use super::rules::{ANNOUNCE_DELAY, Etcd, Peer, View};
use super::{Choice, Pending};
use crate::base::id::NodeId;
use crate::base::quorum;
use crate::base::time::Moment;
use crate::observe::Turn;
use crate::state::trust::{Ca, Issuers, TlsFiles, Trust, issuer_set};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

const TICK: Duration = Duration::from_millis(250);
/// The longest delay of gossip that the rules tolerate, in ticks.
const MAX_LAG: usize = (ANNOUNCE_DELAY.as_millis() / TICK.as_millis()) as usize - 2;
/// Enough ticks for every member to restart twice.
const SETTLE: usize = 600;

fn ca(name: &str) -> Ca {
    Ca::new(name, name)
}

fn issued_by(name: &str) -> Issuers {
    Issuers::new(&[vec![ca(name)]])
}

/// An edit of a node's files: the CAs in its bundle, and the issuer of its certificates.
type Files = (&'static [&'static str], &'static str);

const OLD: Files = (&["old"], "old");
const REPLACED: Files = (&["new"], "new");

struct Node {
    files: TlsFiles,
    turn: Turn,
    /// The tick at which a stopped etcd starts.
    starts_at: Option<usize>,
    served_at: usize,
    restarts: usize,
    is_cut_off: bool,
}

struct Cluster {
    tick: usize,
    nodes: Vec<Node>,
    /// What each node gossiped, and whether it served, latest tick first.
    gossip: VecDeque<Vec<(Trust, bool)>>,
    /// How many ticks each node's view of its peers is behind.
    lags: Vec<usize>,
}

impl Cluster {
    fn new(lags: Vec<usize>) -> Self {
        let bundle = BTreeSet::from([ca("old")]);
        let files =
            TlsFiles { configured: bundle.clone(), loaded: bundle, served: issued_by("old"), ..TlsFiles::default() };
        let trust = Trust { trusted: issuer_set(&files.loaded), served: files.served.clone(), claims_turn: false };

        let node = |_| Node {
            files: files.clone(),
            turn: Turn::Unclaimed,
            starts_at: None,
            served_at: 0,
            restarts: 0,
            is_cut_off: false,
        };
        let gossip = vec![vec![(trust, true); lags.len()]; MAX_LAG + 1].into();
        Self { tick: 0, nodes: lags.iter().map(node).collect(), gossip, lags }
    }

    fn edit(&mut self, index: usize, (bundle, issuer): Files) {
        let files = &mut self.nodes[index].files;
        files.configured = bundle.iter().map(|name| ca(name)).collect();
        files.next = Some(issued_by(issuer)).filter(|next| *next != files.served);
    }

    fn can_connect(one: &Node, other: &Node) -> bool {
        let accepts = |node: &Node, peer: &Node| {
            node.starts_at.is_none()
                && !node.is_cut_off
                && peer.files.served.is_trusted_by(&issuer_set(&node.files.loaded))
        };
        accepts(one, other) && accepts(other, one)
    }

    fn serves(&self, index: usize) -> bool {
        let connected = self.nodes.iter().filter(|other| Self::can_connect(&self.nodes[index], other));
        quorum::reached(connected.count(), self.nodes.len())
    }

    fn view(&self, index: usize) -> View<'_> {
        let node = &self.nodes[index];
        let etcd = match node.starts_at {
            Some(_) => Etcd::Stopped,
            None if self.serves(index) => Etcd::Serving,
            None => Etcd::Failing(TICK * u32::try_from(self.tick - node.served_at).unwrap()),
        };

        let id = |index: usize| NodeId(u64::try_from(index).unwrap() + 1);
        let is_heard = |other: usize| other != index && !node.is_cut_off && !self.nodes[other].is_cut_off;
        let heard = self.gossip[self.lags[index]].iter().enumerate().filter(|(other, _)| is_heard(*other));
        let peers = heard.map(|(other, (trust, serves))| Peer {
            node: id(other),
            is_voter: true,
            serves: *serves,
            trust: Some(trust),
        });

        View {
            now: Moment::default() + TICK * u32::try_from(self.tick).unwrap(),
            node: id(index),
            files: &node.files,
            etcd,
            is_voter: true,
            voter_count: self.nodes.len(),
            peers: peers.collect(),
            has_other_work: false,
        }
    }

    fn step(&mut self) {
        self.tick += 1;

        let mut published = Vec::new();
        for index in 0..self.nodes.len() {
            self.reconcile(index);
            published.push((self.view(index).announcement(self.nodes[index].turn), self.serves(index)));
        }
        self.gossip.push_front(published);
        self.gossip.pop_back();
    }

    fn reconcile(&mut self, index: usize) {
        let is_starting = self.nodes[index].starts_at == Some(self.tick);
        let view = self.view(index);
        let Choice { serve, bridge } = if is_starting { view.choose_for_start() } else { view.choose() };
        let turn = view.next_turn(self.nodes[index].turn);
        let serves = view.etcd == Etcd::Serving;

        let node = &mut self.nodes[index];
        node.turn = turn;
        if let Some(next) = serve {
            (node.files.served, node.files.next) = (next, None);
        }
        if serves || is_starting {
            node.served_at = self.tick;
        }

        if is_starting {
            node.files.loaded = &node.files.configured | &bridge;
            (node.starts_at, node.turn) = (None, Turn::Unclaimed);
        } else if turn == Turn::Taken && node.starts_at.is_none() {
            node.starts_at = Some(self.tick + 2 + 3 * index);
            node.restarts += 1;
        }
    }

    /// Asserts at each tick that at most one reachable member is out of service.
    fn run(&mut self, ticks: usize) {
        for _ in 0..ticks {
            self.step();

            let is_down = |index: &usize| !self.nodes[*index].is_cut_off && !self.serves(*index);
            let down: Vec<usize> = (0..self.nodes.len()).filter(is_down).collect();
            assert!(down.len() <= 1, "members {down:?} do not serve at tick {}", self.tick);
            assert!(down.iter().all(|index| self.nodes[*index].starts_at.is_some()), "member {down:?} is rejected");
        }
    }

    fn assert_uses(&self, (bundle, issuer): Files) {
        for (index, node) in self.nodes.iter().enumerate() {
            assert_eq!(node.files.loaded, bundle.iter().map(|name| ca(name)).collect(), "the CAs of member {index}");
            assert_eq!(node.files.served, issued_by(issuer), "the certificates of member {index}");
            assert_eq!(self.view(index).pending(), None);
            assert!(self.serves(index), "member {index} does not serve");
        }
    }
}

/// For each member of a cluster, the lag of its gossip and the ticks after which the next member gets its files.
fn timings() -> impl Strategy<Value = Vec<(usize, usize)>> {
    let timing = (0..=MAX_LAG, prop_oneof![0..3_usize, 0..80_usize]);
    prop::sample::select(vec![1, 3, 5]).prop_flat_map(move |size| prop::collection::vec(timing.clone(), size))
}

fn roll_out(cluster: &mut Cluster, timings: &[(usize, usize)], first: usize, files: Files) {
    for (offset, (_, pause)) in timings.iter().enumerate() {
        cluster.edit((first + offset) % timings.len(), files);
        cluster.run(*pause);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(115), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_replaced_ca_takes_two_restarts_and_rejects_no_member(timings in timings(), first in 0..5_usize) {
        let mut cluster = Cluster::new(timings.iter().map(|(lag, _)| *lag).collect());

        roll_out(&mut cluster, &timings, first, REPLACED);
        cluster.run(SETTLE);

        cluster.assert_uses(REPLACED);
        prop_assert!(cluster.nodes.iter().all(|node| node.restarts <= 2));
    }

    #[test]
    fn the_steps_of_a_rotation_need_not_wait_for_each_other(timings in timings(), first in 0..5_usize) {
        let mut cluster = Cluster::new(timings.iter().map(|(lag, _)| *lag).collect());

        for files in [(&["old", "new"][..], "old"), (&["old", "new"], "new"), REPLACED] {
            roll_out(&mut cluster, &timings, first, files);
        }
        cluster.run(SETTLE);

        cluster.assert_uses(REPLACED);
    }

    #[test]
    fn a_change_that_reached_only_some_members_can_be_taken_back(timings in timings(), reached in 0..5_usize) {
        let mut cluster = Cluster::new(timings.iter().map(|(lag, _)| *lag).collect());

        roll_out(&mut cluster, &timings[..reached % timings.len()], 0, REPLACED);
        roll_out(&mut cluster, &timings, 0, OLD);
        cluster.run(SETTLE);

        cluster.assert_uses(OLD);
    }
}

#[test]
fn two_of_three_members_wait_for_the_third() {
    let mut cluster = Cluster::new(vec![0; 3]);
    cluster.nodes[2].is_cut_off = true;

    cluster.edit(0, REPLACED);
    cluster.edit(1, REPLACED);
    cluster.run(SETTLE);

    assert_eq!(cluster.nodes[0].restarts + cluster.nodes[1].restarts, 0);
    assert_eq!(cluster.view(0).pending(), Some(Pending::Quorum));
}

#[test]
fn a_member_that_missed_the_change_catches_up() {
    let mut cluster = Cluster::new(vec![1; 5]);
    cluster.nodes[4].is_cut_off = true;
    (0..4).for_each(|index| cluster.edit(index, REPLACED));
    cluster.run(SETTLE);
    assert_eq!(cluster.nodes[0].files.loaded, BTreeSet::from([ca("new")]));

    cluster.nodes[4].is_cut_off = false;
    cluster.edit(4, REPLACED);
    (0..SETTLE).for_each(|_| cluster.step());

    cluster.assert_uses(REPLACED);
}

#[test]
fn the_member_that_lacks_the_new_ca_is_named() {
    let mut cluster = Cluster::new(vec![0; 3]);

    cluster.edit(0, REPLACED);
    cluster.edit(1, REPLACED);
    cluster.run(SETTLE);

    assert_eq!(cluster.view(0).pending(), Some(Pending::Untrusted(vec![NodeId(3)])));
}

#[test]
fn a_renewed_ca_with_the_same_key_is_loaded_by_one_restart() {
    let mut cluster = Cluster::new(vec![0; 3]);
    let renewed = BTreeSet::from([Ca::new("old", "renewed")]);

    cluster.nodes.iter_mut().for_each(|node| node.files.configured = renewed.clone());
    cluster.run(SETTLE);

    for node in &cluster.nodes {
        assert_eq!(node.files.loaded, renewed);
        assert_eq!(node.restarts, 1);
    }
}
