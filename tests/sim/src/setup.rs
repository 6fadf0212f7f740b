//! Derives the cluster size, initial data and store layout from a seed.

use crate::faults::scenarios::Scenario;
use crate::mutants::Mutant;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::time::Duration;

/// The contents of the disks and the store before any node starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InitialData {
    Empty,
    /// A plain etcd cluster on the first `size` hosts, and an empty store.
    PlainEtcd,
    /// Go e2d backups in the store.
    OldBackups,
    /// Go e2d backups in the store, and all nodes run with `--import`.
    Import,
}

/// Which hosts share a backup store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreSharing {
    /// All hosts share one store, which is the correct configuration.
    Shared,
    /// The last of the first `size` hosts has a private store directory.
    OnePrivate,
    /// Every host has a private store directory.
    AllPrivate,
}

/// The parameters of one simulation run.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The seed of all randomness in the run.
    pub seed: u64,
    /// The required cluster size.
    pub size: usize,
    /// The number of hosts. Those beyond `size` are spares.
    pub hosts: usize,
    pub has_store: bool,
    pub sharing: StoreSharing,
    pub initial_data: InitialData,
    /// How long a voter must be unreachable before it is removed without other proof that it is gone.
    pub replace_after: Duration,
    pub scenario: Scenario,
    /// The injected bug, if any.
    pub mutant: Option<Mutant>,
}

impl Setup {
    /// Returns how long a restore takes, given its duration for a small database. One seed in eight has a large
    /// database, whose restore outlasts the timeout for a claim that makes no progress.
    #[must_use]
    pub fn restore_duration(&self, small: Duration) -> Duration {
        let is_large = self.seed % 8 == 5 && self.mutant.is_none();
        if is_large { Duration::from_secs(35) + small * 10 } else { small }
    }

    /// Returns whether the hosts are EC2 instances.
    #[must_use]
    pub fn has_ec2(&self) -> bool {
        self.scenario == Scenario::Ec2 || (self.scenario == Scenario::Random && self.seed % 5 < 2)
    }

    /// Returns whether the hosts are Pods, and the members are known by name.
    #[must_use]
    pub fn uses_names(&self) -> bool {
        let has_pods = matches!(
            self.scenario,
            Scenario::Pods | Scenario::DeletedPods | Scenario::ForceDeletedPods | Scenario::ClonedPods
        );
        has_pods || (self.has_other_histories() && self.seed % 7 < 3)
    }

    /// Returns whether the scenario is one of [`crate::histories`].
    #[must_use]
    pub fn has_other_histories(&self) -> bool {
        matches!(self.scenario, Scenario::Rollback | Scenario::SiteFailover | Scenario::WritingCopy)
    }

    /// Returns whether all hosts come from one image, with one machine ID.
    #[must_use]
    pub fn shares_machine_ids(&self) -> bool {
        self.seed % 11 < 4
    }

    /// Returns whether the members compare their keyspace hashes often, and not only when a writer starts.
    #[must_use]
    pub fn compares_hashes(&self) -> bool {
        matches!(self.scenario, Scenario::Random | Scenario::Pods | Scenario::Divergence | Scenario::Upgrade)
    }

    /// Derives a setup from a seed. With a mutant, it uses the scenario that exposes that mutant.
    #[must_use]
    pub fn new(seed: u64, mutant: Option<Mutant>) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed ^ 0x5eed);
        let size = [1, 3, 3, 3, 5][rng.random_range(0..5)];
        let spares = if size > 1 { [0, 0, 0, 1, 1, 2][rng.random_range(0..6)] } else { 0 };
        let has_store = rng.random_bool(0.85);
        let begin = match rng.random_range(0..40) {
            0..3 => InitialData::PlainEtcd,
            3 if has_store && seed % 2 == 1 => InitialData::Import,
            3 if has_store => InitialData::OldBackups,
            _ => InitialData::Empty,
        };
        let may_be_private = has_store && size > 1 && begin == InitialData::Empty;
        let sharing = match rng.random_range(0..50) {
            0 if may_be_private => StoreSharing::OnePrivate,
            1 if may_be_private => StoreSharing::AllPrivate,
            _ => StoreSharing::Shared,
        };
        let replace_after = Duration::from_secs(20);
        let hosts = size + spares;
        let plain = Self {
            seed,
            size,
            hosts,
            has_store,
            sharing,
            initial_data: begin,
            replace_after,
            scenario: Scenario::Random,
            mutant,
        };
        mutant.map_or(plain, |mutant| mutant.configure(plain))
    }
}
