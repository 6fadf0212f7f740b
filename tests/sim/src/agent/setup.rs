//! The settings and the surroundings of one run. They never change during it.

use super::Mutant;
use e2d_core::observe::Policy;
use e2d_core::protocol::retention::Rules;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::time::Duration;

/// The faults that a run has. The variant names are the values of `--scenario`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scenario {
    /// Any faults, which overlap.
    Random,
    /// A copy of the cluster runs its own agent, while the agents of both restart.
    Rehearsal,
    /// Every write to the store waits for seconds while a snapshot is uploaded.
    ThinUplink,
    /// etcd compacts sooner than a snapshot finishes, and the agents restart often.
    FastCompaction,
    /// Other files fill the store for longer than backups are kept.
    FullStore,
    /// After an outage, the writer catches up over a slow link.
    CatchUp,
    /// One member's data rots, and the agents may restart.
    CorruptMember,
    /// etcd is emptied and restored, and the first backups of an epoch expire.
    Restores,
    /// The store loses everything, but the replica does not.
    EmptiedStore,
    /// A copy of the disks takes writes while the original takes none, and the original's agents restart.
    IdleOriginal,
    /// A delta arrives after etcd was restored to the state before it, and another writer has continued from there.
    LateDelta,
}

impl Scenario {
    pub const ALL: [Self; 11] = [
        Self::Random,
        Self::Rehearsal,
        Self::ThinUplink,
        Self::FastCompaction,
        Self::FullStore,
        Self::CatchUp,
        Self::CorruptMember,
        Self::Restores,
        Self::EmptiedStore,
        Self::IdleOriginal,
        Self::LateDelta,
    ];
}

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent settings")]
pub struct Setup {
    pub(super) seed: u64,
    pub(super) scenario: Scenario,
    pub(super) mutant: Option<Mutant>,
    /// Rounds of faults are repeated for this long.
    pub(super) span: Duration,

    pub(super) agents: usize,
    /// Whether each agent knows all members, or only its own.
    pub(super) has_all_endpoints: bool,
    pub(super) is_metered: bool,
    pub(super) has_replica: bool,
    pub(super) poll_interval: Duration,
    pub(super) delta_interval: Duration,
    pub(super) snapshot_interval: Duration,
    pub(super) drill_interval: Duration,
    pub(super) retention: Rules,

    pub(super) has_thin_uplink: bool,
    /// How long the database takes to upload or download.
    pub(super) transfer_time: Duration,
    /// How much history etcd keeps.
    pub(super) compaction_age: Duration,
}

impl Setup {
    /// Returns a run with one round of faults and short intervals. Without a scenario, the seed selects one.
    #[must_use]
    pub fn new(seed: u64, scenario: Option<Scenario>, mutant: Option<Mutant>) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(!seed);
        let drawn = Scenario::ALL.choose(&mut rng).copied().filter(|_| rng.random_bool(0.25));
        let scenario = scenario.or(mutant.map(Mutant::scenario)).or(drawn).unwrap_or(Scenario::Random);
        let mut seconds = |choices: &[u64]| Duration::from_secs(choices.choose(&mut rng).copied().unwrap_or_default());

        let mut setup = Self {
            seed,
            scenario,
            mutant,
            span: Duration::ZERO,
            poll_interval: Duration::from_secs(1),
            delta_interval: seconds(&[1, 1, 5]),
            snapshot_interval: seconds(&[60, 300]),
            drill_interval: Duration::from_mins(10),
            retention: Rules::default().capped(Duration::from_mins(10)),
            transfer_time: seconds(&[1, 5, 40]),
            compaction_age: seconds(&[20, 300, 300]),
            agents: rng.random_range(1..=3),
            has_all_endpoints: rng.random(),
            is_metered: rng.random(),
            has_replica: rng.random(),
            has_thin_uplink: rng.random_bool(0.1),
        };

        match scenario {
            Scenario::Random | Scenario::Rehearsal | Scenario::IdleOriginal | Scenario::LateDelta => {}
            Scenario::ThinUplink => (setup.has_thin_uplink, setup.transfer_time) = (true, Duration::from_mins(1)),
            Scenario::FastCompaction => {
                (setup.transfer_time, setup.compaction_age) = (Duration::from_secs(40), Duration::from_secs(20));
            }
            Scenario::FullStore => setup.snapshot_interval = Duration::from_mins(1),
            Scenario::CatchUp => setup.compaction_age = Duration::from_mins(10),
            Scenario::CorruptMember => setup.has_all_endpoints = true,
            Scenario::Restores | Scenario::EmptiedStore => setup.has_replica = true,
        }
        setup
    }

    /// Returns a run of several days, with the default retention. Longer intervals keep it affordable.
    #[must_use]
    pub fn lasting(self, days: u64) -> Self {
        Self {
            span: Duration::from_hours(24 * days),
            poll_interval: Duration::from_secs(8),
            delta_interval: Duration::from_secs(15),
            snapshot_interval: Duration::from_hours(4),
            drill_interval: Duration::from_hours(24),
            retention: Rules::default().capped(Duration::from_hours(24 * 10)),
            compaction_age: Duration::from_mins(5),
            is_metered: true,
            ..self
        }
    }

    pub(super) fn policy(&self) -> Policy {
        Policy {
            archive_interval: self.snapshot_interval,
            prune_interval: self.snapshot_interval.min(Duration::from_hours(1)),
            drill_interval: self.drill_interval,
            ..Policy::default()
        }
    }

    pub(super) fn audit_interval(&self) -> Duration {
        Duration::from_secs(if self.is_metered { 60 } else { 10 })
    }
}
