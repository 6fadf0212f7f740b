//! Derives the rounds of faults from a seed.

use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

const RANDOM_ROUNDS: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Agents {
    Writer,
    Standbys,
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AgentFault {
    None,
    Kill(Agents),
    Freeze(Agents),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EtcdFault {
    None,
    KillMember,
    FreezeMember,
    /// Cuts a machine off from the other two. Its agent still reaches its member and the store.
    Partition,
    Compact,
    /// Restores the snapshot from the start of the round.
    Restore {
        bump: Option<i64>,
    },
    /// Restores without a bump, and writes other data up to the old revision and beyond. The write at the old revision
    /// is the same in both histories, so comparing only that one would join them.
    RestoreAndOvertake,
    /// Replaces the cluster with an empty one that has the same IDs.
    Wipe,
}

impl EtcdFault {
    pub(super) fn keeps_history(self) -> bool {
        matches!(self, Self::None | Self::KillMember | Self::FreezeMember | Self::Partition)
    }
}

/// Every seed has these combinations.
const REQUIRED: [(AgentFault, EtcdFault); 12] = [
    (AgentFault::Kill(Agents::Writer), EtcdFault::None),
    (AgentFault::Freeze(Agents::Writer), EtcdFault::None),
    (AgentFault::None, EtcdFault::KillMember),
    (AgentFault::None, EtcdFault::FreezeMember),
    (AgentFault::None, EtcdFault::Partition),
    (AgentFault::Kill(Agents::Standbys), EtcdFault::Partition),
    (AgentFault::Kill(Agents::All), EtcdFault::Compact),
    (AgentFault::None, EtcdFault::Restore { bump: None }),
    (AgentFault::None, EtcdFault::Restore { bump: Some(1_000_000_000) }),
    (AgentFault::Freeze(Agents::Writer), EtcdFault::Restore { bump: None }),
    (AgentFault::Freeze(Agents::All), EtcdFault::RestoreAndOvertake),
    (AgentFault::None, EtcdFault::Wipe),
];

/// A fault of etcd during a fault of the agents.
#[derive(Clone, Copy, Debug)]
pub(super) struct Round {
    pub(super) agents: AgentFault,
    pub(super) etcd: EtcdFault,
    /// The member that fails. By default, the one that the writer reads from.
    pub(super) member: Option<u8>,
    /// Whether the faults end at once, instead of after the agents have reacted.
    pub(super) is_brief: bool,
}

impl Round {
    /// Otherwise, a restore may return etcd to exactly the last backup, which the agents can continue.
    pub(super) fn discards_backed_up_writes(self) -> bool {
        match self.etcd {
            EtcdFault::Restore { .. } => self.agents == AgentFault::None,
            EtcdFault::RestoreAndOvertake => true,
            _ => false,
        }
    }
}

pub(super) fn rounds(seed: u64) -> Vec<Round> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut rounds = REQUIRED.map(|(agents, etcd)| Round { agents, etcd, member: None, is_brief: false }).to_vec();

    for _ in 0..RANDOM_ROUNDS {
        rounds.push(Round {
            agents: REQUIRED[random.random_range(0..REQUIRED.len())].0,
            etcd: REQUIRED[random.random_range(0..REQUIRED.len())].1,
            member: Some(random.random_range(1..=3)),
            is_brief: random.random_bool(0.7),
        });
    }

    rounds.shuffle(&mut random);
    rounds
}
