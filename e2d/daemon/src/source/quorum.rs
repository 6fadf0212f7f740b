//! Checks the connected member's keyspace hash against the other endpoints' (S32).
//!
//! The backups are proved against one member, so a corrupt member would prove its own backups.

use super::member::Member;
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

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Confirmed,
    Outvoted,
    /// No majority of the voters has one comparable hash.
    Undecided,
}

fn judge(own: &Hash, others: &[Hash], voters: usize) -> Verdict {
    let is_comparable = |other: &&Hash| (&other.version, other.compacted) == (&own.version, own.compacted);
    let comparable = || others.iter().chain([own]).filter(is_comparable);
    let has_majority = |hash: &&Hash| quorum::reached(comparable().filter(|other| other == hash).count(), voters);

    match comparable().find(has_majority) {
        Some(majority) if majority == own => Verdict::Confirmed,
        Some(_) => Verdict::Outvoted,
        None => Verdict::Undecided,
    }
}

/// The schedule of the comparisons on one connection. The first is due at once.
#[derive(Default)]
pub(super) struct Rounds {
    next_at: Option<Instant>,
    undecided: u32,
}

impl Rounds {
    /// Compares the hashes if a round is due. Returns whether most voters have other keys than `chosen`.
    pub(super) async fn is_outvoted(&mut self, chosen: &Member, members: &[Member]) -> bool {
        let started = Instant::now();
        if self.next_at.is_some_and(|at| started < at) {
            return false;
        }

        let verdict = Box::pin(compare(chosen, members)).await.unwrap_or(Verdict::Undecided);
        self.undecided = if verdict == Verdict::Undecided { self.undecided + 1 } else { 0 };

        // A compaction during a round leaves it undecided, so the first such round is repeated soon.
        let interval = if self.undecided == 1 { Duration::ZERO } else { MIN_INTERVAL };
        self.next_at = Some(Instant::now() + interval.max(started.elapsed() * IDLE_FACTOR));
        verdict == Verdict::Outvoted
    }
}

async fn compare(chosen: &Member, members: &[Member]) -> Option<Verdict> {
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
    Some(judge(&own?, &others.into_iter().flatten().collect::<Vec<_>>(), voters.len()))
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

    fn hash(value: u32) -> Hash {
        Hash { version: "3.6.5".into(), compacted: Revision(7), value }
    }

    #[test]
    fn only_a_majority_of_comparable_hashes_decides() {
        let compacted_later = Hash { compacted: Revision(9), ..hash(2) };
        let other_release = Hash { version: "3.5.21".into(), ..hash(2) };
        let cases = [
            (vec![hash(1), hash(2)], 3, Verdict::Confirmed),
            (vec![hash(2), hash(2)], 3, Verdict::Outvoted),
            (vec![hash(2), hash(3)], 3, Verdict::Undecided),
            (vec![hash(2), hash(2)], 5, Verdict::Undecided),
            (vec![compacted_later.clone(), compacted_later], 3, Verdict::Undecided),
            (vec![other_release.clone(), other_release], 3, Verdict::Undecided),
        ];

        for (others, voters, expected) in cases {
            assert_eq!(judge(&hash(1), &others, voters), expected, "{others:?} of {voters}");
        }
    }
}
