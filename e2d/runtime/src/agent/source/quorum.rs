//! Checks the connected member's keyspace hash against the other endpoints' (S32).
//!
//! The backups are proved against one member, so a corrupt member would prove its own backups.

use super::member::Member;
use e2d_agent::HashRound;
use e2d_core::base::id::{MemberId, Revision};
use e2d_core::base::quorum;
use e2d_etcd::client::Consistency;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

const MIN_INTERVAL: Duration = Duration::from_mins(5);
/// A hash reads a member's whole database, so the interval is also at least this multiple of a round's duration.
const IDLE_FACTOR: u32 = 300;

/// Only the hashes of one etcd release and one compaction are comparable.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Hash {
    version: String,
    compacted: Revision,
    value: u32,
}

fn judge(revision: Revision, own: &Hash, others: &[Hash], voters: usize) -> HashRound {
    let is_comparable = |other: &&Hash| (&other.version, other.compacted) == (&own.version, own.compacted);
    let comparable = || others.iter().chain([own]).filter(is_comparable);
    let has_majority = |hash: &&Hash| quorum::reached(comparable().filter(|other| other == hash).count(), voters);

    match comparable().find(has_majority) {
        Some(majority) if majority == own => HashRound::Confirmed(revision),
        Some(_) => HashRound::Outvoted,
        None => HashRound::Undecided,
    }
}

/// The schedule of the comparisons on one connection. The first is due at once.
#[derive(Default)]
pub(super) struct Rounds {
    next_at: Option<Instant>,
    undecided: u32,
}

impl Rounds {
    /// Compares the hash of `chosen` with the other members', if a round is due.
    pub(super) async fn run_if_due(&mut self, chosen: &Member, members: &[Member]) -> Option<HashRound> {
        let started = Instant::now();
        if self.next_at.is_some_and(|at| started < at) {
            return None;
        }

        let compared = Box::pin(compare(chosen, members)).await;
        let verdict = compared.unwrap_or(HashRound::Undecided);
        self.undecided = if compared == Some(HashRound::Undecided) { self.undecided + 1 } else { 0 };

        // A compaction during a round leaves it undecided, and too few members may answer only for a moment.
        let is_worth_repeating = self.undecided == 1 || compared.is_none();
        let interval = if is_worth_repeating { Duration::ZERO } else { MIN_INTERVAL };
        self.next_at = Some(Instant::now() + interval.max(started.elapsed() * IDLE_FACTOR));
        Some(verdict)
    }
}

async fn compare(chosen: &Member, members: &[Member]) -> Option<HashRound> {
    let listed = chosen.client.members(Consistency::Local).await.ok()?;
    let voters: Vec<MemberId> = listed.iter().filter(|member| !member.learner).map(|member| member.id).collect();

    // Two endpoints may be one member.
    let is_other_voter = |id: &MemberId| *id != chosen.status.member && voters.contains(id);
    let by_id = members.iter().map(|member| (member.status.member, member));
    let others: BTreeMap<MemberId, &Member> = by_id.filter(|(id, _)| is_other_voter(id)).collect();
    if !quorum::reached(others.len(), voters.len()) {
        return None;
    }

    let revision = chosen.confirm().await.ok()?;
    let (own, others) =
        tokio::join!(hash_at(chosen, revision), join_all(others.into_values().map(|other| hash_at(other, revision))));
    Some(judge(revision, &own?, &others.into_iter().flatten().collect::<Vec<_>>(), voters.len()))
}

async fn hash_at(member: &Member, revision: Revision) -> Option<Hash> {
    // A linearizable read waits until the member has applied that revision.
    member.confirm().await.ok()?;

    let (version, hash) = Box::pin(member.client.comparable_hash(revision)).await.ok()?;
    Some(Hash { version, compacted: hash.compacted, value: hash.hash })
}

#[cfg(test)]
mod tests {
    use super::*;

    const REVISION: Revision = Revision(20);

    fn hash(value: u32) -> Hash {
        Hash { version: "3.6.5".into(), compacted: Revision(7), value }
    }

    #[test]
    fn only_a_majority_of_comparable_hashes_decides() {
        let compacted_later = Hash { compacted: Revision(9), ..hash(2) };
        let other_release = Hash { version: "3.5.21".into(), ..hash(2) };
        let cases = [
            (vec![hash(1), hash(2)], 3, HashRound::Confirmed(REVISION)),
            (vec![hash(2), hash(2)], 3, HashRound::Outvoted),
            (vec![hash(2), hash(3)], 3, HashRound::Undecided),
            (vec![hash(2), hash(2)], 5, HashRound::Undecided),
            (vec![compacted_later.clone(), compacted_later], 3, HashRound::Undecided),
            (vec![other_release.clone(), other_release], 3, HashRound::Undecided),
        ];

        for (others, voters, expected) in cases {
            assert_eq!(judge(REVISION, &hash(1), &others, voters), expected, "{others:?} of {voters}");
        }
    }
}
