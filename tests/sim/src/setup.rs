//! Derives the cluster size, initial data and store layout from a seed.

use crate::faults::stories::Story;
use crate::mutants::Mutant;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use std::time::Duration;

/// The contents of the disks and the store before any node starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Begin {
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
pub enum Sharing {
    /// All hosts share one store, which is the correct configuration.
    One,
    /// The last of the first `size` hosts has a private store directory.
    OneApart,
    /// Every host has a private store directory.
    AllApart,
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
    pub sharing: Sharing,
    pub begin: Begin,
    /// How long a voter must be unreachable before it is removed without other proof that it is gone.
    pub replace_after: Duration,
    pub story: Story,
    /// The injected bug, if any.
    pub mutant: Option<Mutant>,
}

impl Setup {
    /// Returns how long a restore takes, given its duration for a small database. One seed in eight has a large
    /// database, whose restore outlasts the timeout for a claim that makes no progress.
    #[must_use]
    pub fn restores_within(&self, small: Duration) -> Duration {
        let is_large = self.seed % 8 == 5 && self.mutant.is_none();
        if is_large { Duration::from_secs(35) + small * 10 } else { small }
    }

    /// Returns whether the hosts are EC2 instances.
    #[must_use]
    pub fn has_ec2(&self) -> bool {
        self.story == Story::Ec2 || (self.story == Story::Any && self.seed % 5 < 2)
    }

    /// Returns whether the members compare their keyspace hashes.
    #[must_use]
    pub fn hashes(&self) -> bool {
        matches!(self.story, Story::Any | Story::Divergence | Story::Upgrade)
    }

    /// Derives a setup from a seed. With a mutant, it uses the scenario that exposes that mutant.
    #[must_use]
    pub fn new(seed: u64, mutant: Option<Mutant>) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed ^ 0x5eed);
        let size = [1, 3, 3, 3, 5][rng.random_range(0..5)];
        let spares = if size > 1 { [0, 0, 0, 1, 1, 2][rng.random_range(0..6)] } else { 0 };
        let has_store = rng.random_bool(0.85);
        let begin = match rng.random_range(0..40) {
            0..3 => Begin::PlainEtcd,
            3 if has_store && seed % 2 == 1 => Begin::Import,
            3 if has_store => Begin::OldBackups,
            _ => Begin::Empty,
        };
        let apart = has_store && size > 1 && begin == Begin::Empty;
        let sharing = match rng.random_range(0..50) {
            0 if apart => Sharing::OneApart,
            1 if apart => Sharing::AllApart,
            _ => Sharing::One,
        };
        let replace_after = Duration::from_secs(20);
        let hosts = size + spares;
        let plain = Self { seed, size, hosts, has_store, sharing, begin, replace_after, story: Story::Any, mutant };
        mutant.map_or(plain, |mutant| mutant.stage(plain))
    }
}
