//! One node's decisions during a change of CA.

use super::{Choice, Pending};
use crate::base::id::NodeId;
use crate::base::quorum;
use crate::base::time::Moment;
use crate::observe::Turn;
use crate::state::trust::{Ca, Issuers, TlsFiles, Trust, issuer_set};
use std::collections::BTreeSet;
use std::time::Duration;

/// How long a claim is gossiped before the restart. Two members restart together only if gossip takes longer.
pub(super) const ANNOUNCE_DELAY: Duration = Duration::from_secs(2);
/// How long a member fails to serve before it restarts out of turn. An election is over sooner.
const MIN_OUTAGE: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Etcd {
    Stopped,
    Serving,
    /// etcd runs, and has not served for this long.
    Failing(Duration),
    /// e2d cannot log in, so it cannot tell whether etcd serves.
    Locked,
}

/// Another member whose e2d is reachable.
pub(super) struct Peer<'a> {
    pub(super) node: NodeId,
    pub(super) is_voter: bool,
    pub(super) serves: bool,
    /// An older e2d gossips none. Its operator restarts it in time, so it is taken to trust every certificate.
    pub(super) trust: Option<&'a Trust>,
}

impl Peer<'_> {
    fn trusts(&self, certificates: &Issuers) -> bool {
        self.trust.is_none_or(|trust| certificates.is_trusted_by(&trust.trusted))
    }

    fn claims_turn(&self) -> bool {
        self.trust.is_some_and(|trust| trust.claims_turn)
    }
}

pub(super) struct View<'a> {
    pub(super) now: Moment,
    pub(super) node: NodeId,
    pub(super) files: &'a TlsFiles,
    pub(super) etcd: Etcd,
    pub(super) is_voter: bool,
    pub(super) voter_count: usize,
    pub(super) peers: Vec<Peer<'a>>,
    pub(super) has_other_work: bool,
}

impl View<'_> {
    pub(super) fn choose(&self) -> Choice {
        self.choice(self.files.next.as_ref().filter(|next| self.is_routine(next) || self.all_trust(next)))
    }

    /// A starting member keeps its old certificates only for a peer that needs them. So a copy of its disk among other
    /// peers never presents the original's.
    pub(super) fn choose_for_start(&self) -> Choice {
        self.choice(self.files.next.as_ref().filter(|next| self.objectors(next).is_empty()))
    }

    fn choice(&self, serve: Option<&Issuers>) -> Choice {
        let configured = issuer_set(&self.files.configured);
        let own = serve.unwrap_or(&self.files.served);
        let in_use = || self.peers.iter().filter_map(|peer| peer.trust).map(|trust| &trust.served).chain([own]);

        let is_needed = |ca: &&Ca| in_use().any(|certificates| certificates.needs(ca, &configured));
        Choice { serve: serve.cloned(), bridge: self.files.loaded.iter().filter(is_needed).copied().collect() }
    }

    /// Returns whether serving `next` can make no member reject this one: the issuers stay, or it is rejected already.
    fn is_routine(&self, next: &Issuers) -> bool {
        *next == self.files.served || !self.files.served.is_valid()
    }

    /// An unreachable voter may not trust `next`. It catches up alone, provided that the others have quorum.
    fn all_trust(&self, next: &Issuers) -> bool {
        let trusts_itself = self.etcd == Etcd::Stopped || next.is_trusted_by(&issuer_set(&self.files.loaded));
        let trusting_voters = self.other_voters().filter(|peer| peer.trusts(next)).count() + usize::from(self.is_voter);

        trusts_itself && self.objectors(next).is_empty() && quorum::reached(trusting_voters, self.voter_count)
    }

    /// Returns the peers that accept the served certificates, and would reject `next`.
    fn objectors(&self, next: &Issuers) -> Vec<NodeId> {
        let objects = |peer: &&Peer<'_>| peer.trusts(&self.files.served) && !peer.trusts(next);
        self.peers.iter().filter(objects).map(|peer| peer.node).collect()
    }

    fn other_voters(&self) -> impl Iterator<Item = &Peer<'_>> {
        self.peers.iter().filter(|peer| peer.is_voter)
    }

    pub(super) fn announcement(&self, turn: Turn) -> Trust {
        let claims_turn = turn != Turn::Unclaimed;
        if self.etcd != Etcd::Stopped {
            return Trust { trusted: issuer_set(&self.files.loaded), served: self.files.served.clone(), claims_turn };
        }

        let Choice { serve, bridge } = self.choose_for_start();
        let served = serve.unwrap_or_else(|| self.files.served.clone());
        Trust { trusted: issuer_set(self.files.configured.union(&bridge)), served, claims_turn }
    }

    fn needs_restart(&self) -> bool {
        let wanted: BTreeSet<Ca> = &self.files.configured | &self.choice(None).bridge;
        self.etcd != Etcd::Stopped && wanted != self.files.loaded
    }

    /// Of several claims, the one with the lowest node ID stays. A turn is taken only while no other claim is visible.
    pub(super) fn next_turn(&self, turn: Turn) -> Turn {
        if turn == Turn::Taken && self.etcd != Etcd::Stopped {
            return Turn::Taken;
        }
        if !self.needs_restart() || self.files.is_restart_manual || self.has_other_work {
            return Turn::Unclaimed;
        }
        if self.may_restart_out_of_turn() {
            return Turn::Taken;
        }

        let rivals: Vec<NodeId> = self.peers.iter().filter(|peer| peer.claims_turn()).map(|peer| peer.node).collect();
        let is_outranked = rivals.iter().any(|rival| *rival < self.node);
        if is_outranked || self.etcd != Etcd::Serving || !self.keeps_quorum() {
            return Turn::Unclaimed;
        }

        match turn {
            Turn::Claimed(at) if rivals.is_empty() && self.now.since(at) >= ANNOUNCE_DELAY => Turn::Taken,
            Turn::Claimed(_) => turn,
            Turn::Unclaimed | Turn::Taken => Turn::Claimed(self.now),
        }
    }

    /// A cluster of one has no quorum to keep.
    fn keeps_quorum(&self) -> bool {
        let all_serve = self.other_voters().all(|peer| peer.serves);
        self.voter_count == 1 || (all_serve && quorum::reached(self.other_voters().count(), self.voter_count))
    }

    /// A member that does not serve may be cut off by the very CA that it lacks. It may still vote, so it restarts only
    /// if the others do not need it, or do not serve either.
    fn may_restart_out_of_turn(&self) -> bool {
        let is_failing = matches!(self.etcd, Etcd::Failing(outage) if outage >= MIN_OUTAGE);
        let lacks_ca = !self.files.configured.is_subset(&self.files.loaded);

        let serving = self.other_voters().filter(|peer| peer.serves).count();
        is_failing && lacks_ca && (serving == 0 || quorum::reached(serving, self.voter_count))
    }

    fn restart_obstacle(&self) -> Pending {
        if self.files.is_restart_manual {
            Pending::ManualRestart
        } else if self.has_other_work {
            Pending::OtherWork
        } else if self.keeps_quorum() {
            Pending::Turn
        } else {
            Pending::Quorum
        }
    }

    pub(super) fn pending(&self) -> Option<Pending> {
        if self.needs_restart() {
            return Some(self.restart_obstacle());
        }
        if let Some(next) = &self.files.next {
            return Some(Pending::Untrusted(self.objectors(next)));
        }

        let configured = issuer_set(&self.files.configured);
        let is_bridged = |trust: &Trust| self.files.loaded.iter().any(|ca| trust.served.needs(ca, &configured));
        let bridged = self.peers.iter().filter(|peer| peer.trust.is_some_and(is_bridged));
        let nodes: Vec<NodeId> = bridged.map(|peer| peer.node).collect();
        (!nodes.is_empty()).then_some(Pending::Bridged(nodes))
    }
}
