//! The startup check, which a node runs before starting etcd on existing data.
//!
//! A node cannot tell from its own disk that it was removed, fenced or rolled back. It therefore increments its start
//! counter and queries the last known members. It starts once a majority, including itself, has answered without
//! objection (S3, S11, S16, S17). The check does not depend on EC2, the backup store or DNS.

pub use crate::observe::{Interview, Testimony};
pub use crate::query::membership::{Fellows, fellows};

use crate::id::{BootId, MemberId, NodeId};
use crate::memory::{Heard, Place, Recall};
use crate::observe::{DataDir, Peer, World};
use crate::query::membership;
use crate::word::Known;
use crate::{quorum, safety};
use serde::{Deserialize, Serialize};

/// A startup check request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    /// The starting node.
    pub node: NodeId,
    /// Its current process.
    pub boot: BootId,
    /// Its cluster and member IDs.
    pub place: Place,
    /// Its start counter, incremented for this request.
    pub start: u64,
}

impl Interview {
    /// Returns the recent answers. A peer that was serving earlier may have lost its data since.
    pub(crate) fn fresh<'a>(&'a self, world: &'a World) -> impl Iterator<Item = (NodeId, &'a Testimony)> {
        let spoke =
            |node: &NodeId| self.heard.get(node).is_some_and(|at| world.now.since(*at) <= world.policy.observation_ttl);
        let answers = self.answers.iter().filter(|(_, testimony)| testimony.start == self.start);
        answers.filter(move |(node, _)| spoke(node)).map(|(node, testimony)| (*node, testimony))
    }
}

/// Answers a request. The returned state must be persisted before the answer is sent, so that a reused start counter is
/// detected.
#[must_use]
pub fn testify(world: &World, question: &Question) -> (Testimony, Recall) {
    let mut recall = world.recall.clone();
    let heard = recall.heard.get(&question.node).copied();
    recall.hear(question.node, Heard { start: question.start, boot: Some(question.boot), ..Heard::default() });
    let here = world.state.place.is_some_and(|place| {
        (place.lineage, place.epoch, place.cluster)
            == (question.place.lineage, question.place.epoch, question.place.cluster)
    });
    let serves = here && world.serves();
    let listed = |id: MemberId| world.members().is_some_and(|members| members.iter().any(|member| member.id == id));
    let testimony = Testimony {
        start: question.start,
        known: world.lineage().map(|lineage| Known {
            lineage: lineage.lineage,
            epoch: lineage.epoch,
            seq: lineage.seq,
            state: lineage.state,
        }),
        removed: serves && is_current(world, question) && !listed(question.place.member),
        serves: serves && commits_without(world, question.place.member),
        heard,
        away: world.state.place.is_some_and(|place| membership::moved_from(world, &place).is_some()),
        index: if here { log_index(world) } else { 0 },
    };
    (testimony, recall)
}

/// Returns the highest known index of the local raft log.
fn log_index(world: &World) -> u64 {
    let on_disk = if let Some(DataDir::Member(data)) = &world.data { data.index } else { 0 };
    world.status().map_or(on_disk, |status| status.index.max(on_disk))
}

/// Returns whether the member list was read after the requester announced its member ID. An older list may predate its
/// addition.
fn is_current(world: &World, question: &Question) -> bool {
    let tells = |peer: &&Peer| {
        let place = peer.word.as_ref().and_then(|word| word.place);
        place.is_some_and(|place| place.member == question.place.member)
    };
    let since = world.peers.get(&question.node).filter(tells).map(|peer| peer.steady_since);
    let listed_at = world.members().and(world.etcd.members.as_ref()).map(|seen| seen.at);
    since.zip(listed_at).is_some_and(|(since, listed_at)| listed_at > since)
}

/// Returns whether the reachable voters have quorum without `member`.
fn commits_without(world: &World, member: MemberId) -> bool {
    let voters = || world.members().into_iter().flatten().filter(|listed| !listed.learner);
    let present = voters().filter(|listed| listed.id != member && safety::is_present(world, listed));
    quorum::reached(present.count(), voters().count())
}

/// The result of the startup check so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// A majority answered without objection.
    Clear,
    /// Too few members have answered.
    Missing {
        /// Members that did not answer.
        silent: Vec<NodeId>,
        /// Members that answered from an unexpected address.
        away: Vec<NodeId>,
        /// Required answers, including this node's.
        needed: usize,
    },
    /// A member with quorum reports that this one was removed.
    Removed {
        /// The reporting node.
        witness: NodeId,
    },
    /// A peer knows a newer epoch.
    NewerEpoch {
        /// The reporting node.
        witness: NodeId,
        /// Its lineage version.
        known: Known,
    },
    /// The disk was rolled back: a peer saw newer data on it than it has now.
    WentBack {
        /// The reporting node.
        witness: NodeId,
        /// The position it saw.
        heard: Heard,
        /// Whether there is a quorum to resync from.
        reseeded: bool,
    },
}

/// Evaluates the answers against the `term` and `index` of the local raft log.
#[must_use]
pub fn weigh(world: &World, place: &Place, term: u64, index: u64, interview: &Interview) -> Finding {
    let me = world.node();
    let answers = || interview.answers.iter().filter(|(_, testimony)| testimony.start == interview.start);
    // Conclusive outcomes are checked first, so that losing a reply cannot trigger a destructive one. A current
    // invitation overrides a reported removal, because it is newer than a member list without this member.
    let is_offered = membership::received_invitation(world).is_some_and(|offer| offer.member == place.member);
    if let Some((witness, _)) = interview.fresh(world).find(|(_, testimony)| testimony.removed && !is_offered) {
        return Finding::Removed { witness };
    }
    let reseeded = interview.fresh(world).any(|(_, testimony)| testimony.serves);
    let further = answers().find_map(|(&witness, testimony)| {
        let heard = testimony.heard?;
        went_back(world.me.boot, interview.start, (term, index), heard).then_some((witness, heard))
    });
    if let Some((witness, heard)) = further.filter(|_| reseeded) {
        return Finding::WentBack { witness, heard, reseeded };
    }
    let newer = |known: &Known| known.lineage == place.lineage && known.epoch > place.epoch;
    let newest = answers().find_map(|(&witness, testimony)| Some((witness, testimony.known.filter(newer)?)));
    if let Some((witness, known)) = newest {
        return Finding::NewerEpoch { witness, known };
    }
    if let Some((witness, heard)) = further {
        return Finding::WentBack { witness, heard, reseeded };
    }
    let Fellows { nodes, needed, .. } = membership::fellows(world, place);
    let others = nodes.into_iter().filter(|node| Some(*node) != me);
    let answer = |node: &NodeId| answers().find(|(witness, _)| *witness == node).map(|(_, told)| told.away);
    let (silent, heard): (Vec<NodeId>, Vec<NodeId>) = others.partition(|node| answer(node).is_none());
    let (away, heard): (Vec<NodeId>, Vec<NodeId>) = heard.into_iter().partition(|node| answer(node) == Some(true));
    // The local node counts as one reply.
    if heard.len() + 1 >= needed { Finding::Clear } else { Finding::Missing { silent, away, needed } }
}

/// Returns whether a peer saw a later position than the disk has now.
fn went_back(boot: BootId, start: u64, own: (u64, u64), heard: Heard) -> bool {
    let (term, index) = own;
    let same_start_of_another_run = heard.start == start && heard.boot.is_some_and(|told| told != boot);
    heard.start > start || same_start_of_another_run || heard.term > term || heard.index > index
}

#[cfg(test)]
mod tests {
    use super::*;

    const ME: BootId = BootId(1);

    /// S11: each of the four signs of a rollback is detected.
    #[test]
    fn disk_rollback_is_detected() {
        let heard = Heard { start: 5, boot: Some(BootId(9)), term: 3, index: 100 };
        assert!(!went_back(ME, 6, (3, 100), heard));
        assert!(went_back(ME, 4, (3, 100), heard), "fewer starts than heard");
        assert!(went_back(ME, 5, (3, 100), heard), "the same start, told by another run");
        assert!(went_back(ME, 6, (2, 100), heard), "an older term");
        assert!(went_back(ME, 6, (3, 99), heard), "fewer entries");
        assert!(!went_back(BootId(9), 5, (3, 100), heard), "our own question, asked again");
    }
}
