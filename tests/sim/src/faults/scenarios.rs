//! Scenarios for failures that a random schedule rarely produces.
//!
//! Each has a fixed setup and sequence, with timing that varies by seed. All must pass without a mutant.

use super::Fault;
use super::schedule::{Drawn, enqueue, schedule};
use crate::setup::Setup;
use crate::sim::Sim;
use crate::store::Access;
use e2d_core::operator::RequestKind;
use rand::RngExt;
use std::time::Duration;

/// A fault scenario. The variant names are the values of `--scenario`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scenario {
    /// A random fault schedule.
    Random,
    /// No faults, except those that the caller injects.
    NoFaults,
    /// All disks are lost at once, followed by store outages, power losses and crashes during the restore.
    AllDisksLost,
    /// All disks are lost, and the initial members are partitioned while they restore.
    PartitionedRestore,
    /// All disks are lost, and the store is unavailable or has only corrupt snapshots.
    UnusableStore,
    /// Partitions and store faults alternate during bootstrap.
    PartitionedBootstrap,
    /// Five hosts vote to bootstrap three members without a store, under changing partitions.
    PartitionedBootstrapVote,
    /// Two spares are partitioned from all members.
    PartitionedSpares,
    /// Spares replace two members during a store outage, so the stored member list is outdated. The original hosts then
    /// return with empty disks.
    OutdatedMemberList,
    /// A member is partitioned, with its e2d running or killed, and then all other members lose their disks.
    Straggler,
    /// Operators pause, resume, recover or restore the cluster while machines fail.
    OperatorRequests,
    /// The cluster is paused while only its leader has some writes, and resumes from its disks. It then loses all disks
    /// before the next snapshot is due.
    DisksLostAfterResume,
    /// Spares resume a paused cluster while its members can reach neither the spares nor the store.
    ResumeWithoutMembers,
    /// One member at a time is partitioned, blocked on one port, wiped or frozen.
    Replacements,
    /// One member is lost permanently, the others lose power, and the spare's gossip flaps.
    MemberLost,
    /// Six hosts for a cluster of three start in two partitioned halves, with a slow store.
    TwoHalves,
    /// All e2d services or all machines stop together, and restart at different times.
    Outages,
    /// The cluster imports a Go e2d backup during crashes and store outages, and later loses all its disks.
    Import,
    /// Instances are terminated, stopped or missing from EC2 listings, with no operator: see [`crate::ec2`].
    Ec2,
    /// A minority of members silently diverges: see [`crate::divergence`].
    Divergence,
    /// Operators resize the cluster and drain nodes: see [`crate::resize`].
    Resize,
    /// The etcd version changes under faults: see [`crate::upgrade`].
    Upgrade,
    /// A leader is cut off with uncommitted writes. The others acknowledge fewer, and then lose their disks.
    Survivor,
    /// A restore is rehearsed in a duplicate network: see [`crate::rehearsal`].
    Rehearsal,
    /// Several members, but not all, get a termination notice at once, with no spare and often during another fault.
    Terminations,
    /// A single node's disk image from before a restore starts while the store is down.
    OldImage,
    /// The store loses a delta or a snapshot, and later all disks are lost: see [`crate::backups`].
    LostObjects,
    /// All members upload a last snapshot slowly, while their replacements start in another network.
    SlowShutdown,
    /// A random fault schedule for members with names: see [`crate::pods`] and [`crate::dns`].
    Pods,
    /// Pods are deleted, with or without their volumes, and there is no operator.
    DeletedPods,
    /// Force-deleted Pods keep running beside their successors.
    ForceDeletedPods,
    /// The Pods are cloned with their volumes into another network, with the same names and backup store.
    ClonedPods,
    /// All disks are rolled back: see [`crate::histories`].
    Rollback,
    /// A copy starts while the cluster cannot reach the store, and both take writes.
    SiteFailover,
    /// A copy takes writes beside a cluster that can reach the store.
    WritingCopy,
}

/// Every scenario except `NoFaults`.
pub const ALL: [Scenario; 34] = [
    Scenario::Random,
    Scenario::AllDisksLost,
    Scenario::PartitionedRestore,
    Scenario::UnusableStore,
    Scenario::PartitionedBootstrap,
    Scenario::PartitionedBootstrapVote,
    Scenario::PartitionedSpares,
    Scenario::OutdatedMemberList,
    Scenario::Straggler,
    Scenario::OperatorRequests,
    Scenario::DisksLostAfterResume,
    Scenario::ResumeWithoutMembers,
    Scenario::Replacements,
    Scenario::MemberLost,
    Scenario::TwoHalves,
    Scenario::Outages,
    Scenario::Import,
    Scenario::Ec2,
    Scenario::Divergence,
    Scenario::Upgrade,
    Scenario::Resize,
    Scenario::Survivor,
    Scenario::Rehearsal,
    Scenario::Terminations,
    Scenario::OldImage,
    Scenario::LostObjects,
    Scenario::SlowShutdown,
    Scenario::Pods,
    Scenario::DeletedPods,
    Scenario::ForceDeletedPods,
    Scenario::ClonedPods,
    Scenario::Rollback,
    Scenario::SiteFailover,
    Scenario::WritingCopy,
];

impl Scenario {
    /// Adjusts a setup to this scenario's requirements.
    #[must_use]
    pub fn configure(self, setup: Setup) -> Setup {
        use crate::setup::{InitialData, StoreSharing};
        let setup = Setup { scenario: self, ..setup };
        let plain = Setup { initial_data: InitialData::Empty, sharing: StoreSharing::Shared, has_store: true, ..setup };
        match self {
            Self::Random | Self::NoFaults => setup,
            Self::AllDisksLost
            | Self::UnusableStore
            | Self::PartitionedBootstrap
            | Self::Outages
            | Self::OperatorRequests
            | Self::Upgrade
            | Self::LostObjects
            | Self::SlowShutdown
            | Self::Rehearsal => plain,
            Self::Ec2 => Setup { size: 3, hosts: 6, replace_after: Duration::from_mins(5), ..plain },
            Self::Divergence => Setup { size: setup.size.max(3), hosts: setup.hosts.max(3), ..plain },
            Self::Resize => crate::resize::configure(plain),
            Self::TwoHalves => Setup { size: 3, hosts: 6, ..plain },
            Self::PartitionedBootstrapVote => Setup { size: 3, hosts: 5, has_store: false, ..plain },
            Self::PartitionedRestore
            | Self::PartitionedSpares
            | Self::OutdatedMemberList
            | Self::ResumeWithoutMembers => Setup { size: 3, hosts: 5, ..plain },
            Self::Terminations => Setup { size: setup.size.max(3), hosts: setup.size.max(3), ..plain },
            Self::OldImage => Setup { size: 1, hosts: 1, ..plain },
            Self::DisksLostAfterResume | Self::Survivor | Self::ForceDeletedPods => {
                Setup { size: 3, hosts: 3, ..plain }
            }
            Self::Straggler | Self::MemberLost => Setup { size: 3, hosts: 4, ..plain },
            Self::Replacements => Setup { size: setup.size.max(3), hosts: setup.hosts.max(4), ..plain },
            Self::Pods => Setup { initial_data: setup.initial_data, ..plain },
            Self::DeletedPods | Self::ClonedPods | Self::Rollback | Self::SiteFailover | Self::WritingCopy => {
                Setup { hosts: setup.size, replace_after: Duration::from_mins(5), ..plain }
            }
            Self::Import => Setup { initial_data: InitialData::Import, ..plain },
        }
    }

    pub(crate) fn is_random(self) -> bool {
        matches!(self, Self::Random | Self::Pods)
    }

    /// Returns whether the cluster must heal without an operator.
    pub(crate) fn is_unattended(self) -> bool {
        matches!(
            self,
            Self::Ec2
                | Self::Divergence
                | Self::Upgrade
                | Self::DeletedPods
                | Self::ForceDeletedPods
                | Self::ClonedPods
        )
    }

    /// Returns whether the spares boot only after bootstrap, so that the first hosts are known to be the members.
    #[must_use]
    pub fn delays_spares(self) -> bool {
        !matches!(
            self,
            Self::Random
                | Self::Pods
                | Self::NoFaults
                | Self::PartitionedBootstrap
                | Self::PartitionedBootstrapVote
                | Self::TwoHalves
        )
    }

    /// Schedules this scenario's faults, and returns the length of the safety phase.
    pub fn schedule_faults(self, sim: &mut Sim) -> Duration {
        let drawn = match self {
            Self::Random => {
                let from = Duration::from_secs(sim.rng.random_range(0..25));
                let span = Duration::from_secs(90);
                schedule(sim, from, span);
                return from + span + Duration::from_mins(1);
            }
            Self::Pods => return crate::pods::schedule_random(sim),
            Self::DeletedPods => crate::pods::deletions(sim),
            Self::ForceDeletedPods => crate::pods::force_deletions(sim),
            Self::ClonedPods => crate::pods::cloning(sim),
            Self::Rollback => crate::histories::rollback(sim),
            Self::SiteFailover => crate::histories::site_failover(sim),
            Self::WritingCopy => crate::histories::writing_copy(sim),
            Self::NoFaults => vec![],
            Self::AllDisksLost => all_disks_lost(sim),
            Self::PartitionedRestore => partitioned_restore(sim),
            Self::UnusableStore => disks_lost_with_unusable_store(sim),
            Self::PartitionedBootstrap => partitioned_bootstrap(sim),
            Self::PartitionedBootstrapVote => partitioned_bootstrap_vote(sim),
            Self::PartitionedSpares => partitioned_spares(sim),
            Self::OutdatedMemberList => outdated_member_list(sim),
            Self::Straggler => straggler(sim),
            Self::OperatorRequests => operator_requests(sim),
            Self::DisksLostAfterResume => disks_lost_after_resume(sim),
            Self::ResumeWithoutMembers => resume_without_members(sim),
            Self::Replacements => replacements(sim),
            Self::MemberLost => member_lost(sim),
            Self::TwoHalves => two_halves(sim),
            Self::Outages => outages(sim),
            Self::Import => imported(sim),
            Self::Resize => crate::resize::faults(sim),
            Self::Upgrade => crate::upgrade::faults(sim),
            Self::Survivor => vec![(jittered(sim, 35), Fault::StrandLeader(sim.millis(4_000, 9_000)))],
            Self::Rehearsal => crate::rehearsal::faults(sim),
            Self::SlowShutdown => crate::backups::slow_shutdown(sim),
            Self::Terminations => {
                let at = jittered(sim, 35);
                let mut drawn = crate::termination::notices(sim, at, sim.setup.size - 1);
                if !sim.setup.seed.is_multiple_of(4) {
                    let at = at.saturating_sub(Duration::from_secs(20)) + sim.millis(0, 25_000);
                    let (short, long) = (at + sim.millis(500, 30_000), at + sim.millis(5_000, 60_000));
                    let h = sim.rng.random_range(0..sim.setup.size);
                    drawn.extend(super::schedule::random_fault(sim, h, super::schedule::Span { at, short, long }));
                }
                drawn
            }
            Self::OldImage => old_image(sim),
            Self::LostObjects => crate::backups::faults(sim),
            Self::Ec2 => crate::ec2::faults(sim),
            Self::Divergence => crate::divergence::faults(sim),
        };
        let last = drawn.iter().map(|(when, _)| *when).max().unwrap_or_default();
        enqueue(sim, drawn);
        last + Duration::from_secs(30)
    }
}

/// Returns `seconds` plus up to 4 s of jitter.
fn jittered(sim: &mut Sim, seconds: u64) -> Duration {
    Duration::from_secs(seconds) + sim.millis(0, 4_000)
}

fn random_host(sim: &mut Sim) -> usize {
    sim.rng.random_range(0..sim.setup.size)
}

pub(crate) fn partition(at: Duration, left: &[usize], right: &[usize]) -> Drawn {
    let both = |(a, b): (usize, usize)| [(at, Fault::Cut(a, b)), (at, Fault::Cut(b, a))];
    left.iter().flat_map(|a| right.iter().map(move |b| (*a, *b))).flat_map(both).collect()
}

fn set_store_access(at: Duration, hosts: impl IntoIterator<Item = usize>, access: Access) -> Drawn {
    hosts.into_iter().map(|h| (at, Fault::Store(h, access))).collect()
}

fn all_disks_lost(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();
    for round in 0..2 {
        let at = jittered(sim, 30 + 60 * round);
        let hosts = 0..sim.hosts.len();
        drawn.extend(hosts.clone().map(|h| (at, Fault::Wipe(h))));
        for h in hosts {
            match sim.rng.random_range(0..4) {
                0 => drawn.push((at, Fault::TearRestore(h))),
                1 => {
                    let (from, to) = (at + sim.millis(0, 4_000), at + sim.millis(5_000, 15_000));
                    drawn.extend([(from, Fault::Store(h, Access::Down)), (to, Fault::Store(h, Access::Open))]);
                }
                2 => {
                    let (from, to) = (at + sim.millis(500, 6_000), at + sim.millis(7_000, 20_000));
                    drawn.extend([(from, Fault::PowerOff(h)), (to, Fault::PowerOn(h))]);
                }
                _ => {}
            }
        }
    }
    drawn
}

fn old_image(sim: &mut Sim) -> Drawn {
    let (at, back) = (jittered(sim, 20), jittered(sim, 110));
    vec![
        (at, Fault::Copy(0)),
        (jittered(sim, 26), Fault::Wipe(0)),
        (back, Fault::Store(0, Access::Down)),
        (back, Fault::SetBack(0)),
        (back + sim.millis(1_000, 20_000), Fault::Store(0, Access::Open)),
        (back + Duration::from_mins(1), Fault::Heal),
    ]
}

fn imported(sim: &mut Sim) -> Drawn {
    let mut drawn = all_disks_lost(sim);
    for h in 0..sim.hosts.len() {
        let (from, to) = (sim.millis(1_000, 8_000), sim.millis(9_000, 20_000));
        drawn.extend(match sim.rng.random_range(0..4) {
            0 => vec![(from, Fault::Store(h, Access::Down)), (to, Fault::Store(h, Access::Open))],
            1 => vec![(from, Fault::KillE2d(h)), (to, Fault::StartE2d(h))],
            2 => vec![(from, Fault::TearRestore(h))],
            _ => vec![],
        });
    }
    drawn
}

fn partitioned_restore(sim: &mut Sim) -> Drawn {
    let at = jittered(sim, 30);
    let cut = at + sim.millis(500, 8_000);
    let mut left: Vec<usize> = (0..5).collect();
    for n in (1..5).rev() {
        left.swap(n, sim.rng.random_range(0..=n));
    }
    let right = left.split_off(2);
    let mut drawn: Drawn = (0..5).map(|h| (at, Fault::Wipe(h))).collect();
    drawn.extend(partition(cut, &left, &right));
    drawn.extend(set_store_access(cut, left.clone(), Access::Denied));
    let end = cut + Duration::from_mins(1);
    drawn.extend(set_store_access(end, left, Access::Open));
    drawn.push((end, Fault::Heal));
    drawn
}

fn disks_lost_with_unusable_store(sim: &mut Sim) -> Drawn {
    let (at, hosts) = (jittered(sim, 30), 0..sim.hosts.len());
    let mut drawn: Drawn = hosts.clone().map(|h| (at, Fault::Wipe(h))).collect();
    if sim.rng.random_bool(0.5) {
        drawn.push((at, Fault::CorruptSnapshots));
    } else {
        let access = if sim.rng.random_bool(0.5) { Access::Down } else { Access::Denied };
        drawn.extend(set_store_access(at, hosts.clone(), access));
        drawn.extend(set_store_access(at + Duration::from_secs(40), hosts, Access::Open));
    }
    drawn
}

fn partitioned_bootstrap(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();
    let mut at = Duration::ZERO;
    for _ in 0..20 {
        at += sim.millis(500, 3_000);
        let h = random_host(sim);
        let others: Vec<usize> = (0..sim.hosts.len()).filter(|other| *other != h).collect();
        match sim.rng.random_range(0..4) {
            0 => drawn.extend(partition(at, &[h], &others)),
            1 => drawn.push((at, Fault::Heal)),
            2 => drawn.push((at, Fault::Lossy(h, true))),
            _ => {
                drawn.push((at, Fault::Store(h, Access::Slow)));
                drawn.push((at + Duration::from_secs(9), Fault::Store(h, Access::Open)));
            }
        }
    }
    drawn
}

fn partitioned_bootstrap_vote(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();
    let mut at = Duration::from_secs(1);
    for _ in 0..60 {
        at += sim.millis(50, 600);
        drawn.push((at, Fault::Heal));
        for (from, to) in (0..5).flat_map(|from| (0..5).map(move |to| (from, to))).filter(|(from, to)| from != to) {
            if sim.rng.random_bool(0.3) {
                drawn.push((at, Fault::Cut(from, to)));
            }
        }
        // A host may freeze or lose power just after it has voted, or just after it has seen all votes.
        let h = sim.rng.random_range(0..5);
        let back = at + sim.millis(500, 8_000);
        match sim.rng.random_range(0..4) {
            0 => drawn.extend([(at, Fault::Freeze(h)), (back, Fault::Thaw(h))]),
            1 => drawn.extend([(at, Fault::PowerOff(h)), (back, Fault::PowerOn(h))]),
            _ => {}
        }
    }
    drawn
}

fn two_halves(sim: &mut Sim) -> Drawn {
    let mut drawn = partition(Duration::ZERO, &[0, 1, 2], &[3, 4, 5]);
    drawn.extend(set_store_access(sim.millis(0, 3_000), 0..6, Access::Slow));
    let end = jittered(sim, 40);
    drawn.extend(set_store_access(end, 0..6, Access::Open));
    drawn.push((end, Fault::Heal));
    drawn
}

fn outages(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();
    let mut at = jittered(sim, 25);
    for _ in 0..3 {
        let services = sim.rng.random_bool(0.5);
        for h in 0..sim.hosts.len() {
            let back = at + sim.millis(1_000, 12_000);
            drawn.extend(if services {
                [(at, Fault::StopE2d(h)), (back, Fault::StartE2d(h))]
            } else {
                [(at, Fault::PowerOff(h)), (back, Fault::PowerOn(h))]
            });
        }
        at += sim.millis(20_000, 30_000);
    }
    drawn
}

fn partitioned_spares(sim: &mut Sim) -> Drawn {
    let (at, end) = (jittered(sim, 30), jittered(sim, 90));
    let mut drawn = partition(at, &[3, 4], &[0, 1, 2]);
    drawn.push((end, Fault::Heal));
    drawn
}

fn outdated_member_list(sim: &mut Sim) -> Drawn {
    let outage_at = jittered(sim, 28);
    let mut drawn = set_store_access(outage_at, 0..5, Access::Down);
    drawn.push((jittered(sim, 34), Fault::PowerOff(0)));
    drawn.push((jittered(sim, 72), Fault::PowerOff(1)));
    let at = jittered(sim, 112);
    drawn.extend(partition(at, &[0, 1, 2], &[3, 4]));
    drawn.extend((0..3).map(|h| (at, Fault::Wipe(h))));
    drawn.extend(set_store_access(at, 0..3, Access::Open));
    let end = at + Duration::from_secs(50);
    drawn.extend(set_store_access(end, 3..5, Access::Open));
    drawn.push((end, Fault::Heal));
    drawn
}

fn straggler(sim: &mut Sim) -> Drawn {
    let mut drawn = vec![(jittered(sim, 15), Fault::PowerOff(0)), (jittered(sim, 60), Fault::PowerOn(0))];
    let cut = jittered(sim, 66);
    drawn.extend(partition(cut, &[3], &[0, 1, 2]));
    drawn.push((cut, Fault::Store(3, Access::Slow)));
    let without_e2d = sim.rng.random_bool(0.5);
    drawn.extend(without_e2d.then_some((cut, Fault::KillE2d(3))));
    let at = jittered(sim, 112);
    drawn.extend((0..3).map(|h| (at, Fault::Wipe(h))));
    let end = at + Duration::from_secs(40);
    drawn.extend([(end, Fault::Heal), (end, Fault::Store(3, Access::Open))]);
    drawn.push((end + sim.millis(2_000, 20_000), Fault::StartE2d(3)));
    drawn
}

fn resume_without_members(sim: &mut Sim) -> Drawn {
    let at = jittered(sim, 35);
    let cut = at + sim.millis(9_000, 14_000);
    let mut drawn =
        vec![(at, Fault::Request(0, RequestKind::Pause, 1)), (cut, Fault::Request(3, RequestKind::Resume, 5))];
    drawn.extend(partition(cut, &[0, 1, 2], &[3, 4]));
    drawn.extend(set_store_access(cut, 0..3, Access::Down));
    let end = cut + Duration::from_secs(40);
    drawn.extend(set_store_access(end, 0..3, Access::Open));
    drawn.push((end, Fault::Heal));
    drawn
}

fn operator_requests(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();
    let mut at = jittered(sim, 20);
    for _ in 0..3 {
        let (h, other) = (random_host(sim), random_host(sim));
        let soon = at + sim.millis(100, 15_000);
        let later = soon + sim.millis(5_000, 25_000);
        match sim.rng.random_range(0..10) {
            // One member is partitioned from all others and lags behind, but still reaches the store.
            8 | 9 => {
                let others: Vec<usize> = (0..sim.hosts.len()).filter(|n| *n != h).collect();
                drawn.extend(partition(at.saturating_sub(Duration::from_secs(14)), &[h], &others));
                drawn.extend(others.first().map(|other| (at, Fault::Request(*other, RequestKind::Pause, 2))));
                drawn.extend([(later, Fault::Heal), (later, Fault::Request(other, RequestKind::Resume, 2))]);
            }
            0..4 => {
                drawn.push((at, Fault::Request(h, RequestKind::Pause, 1)));
                drawn.extend(fault_during_request(sim, soon, later));
                drawn.push((later, Fault::Request(other, RequestKind::Resume, 2)));
            }
            4 | 5 => {
                drawn.extend((0..sim.setup.size).filter(|lost| *lost != h).map(|lost| (at, Fault::Wipe(lost))));
                drawn.push((soon, Fault::Request(h, RequestKind::Recover, 2)));
            }
            _ => {
                drawn.push((at, Fault::RequestRestore(h)));
                drawn.extend(fault_during_request(sim, soon, later));
            }
        }
        at = later + sim.millis(15_000, 30_000);
    }
    drawn
}

fn disks_lost_after_resume(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();
    let mut at = jittered(sim, 20);
    for _ in 0..4 {
        let (resume_at, wipe_at) = (at + sim.millis(8_000, 12_000), at + sim.millis(20_000, 26_000));
        drawn.extend([
            (at, Fault::DeafLeader),
            (at + sim.millis(0, 600), Fault::Request(random_host(sim), RequestKind::Pause, 2)),
            (at + sim.millis(2_000, 4_000), Fault::Heal),
            (resume_at, Fault::Request(random_host(sim), RequestKind::Resume, 2)),
        ]);
        drawn.extend((0..3).map(|n| (wipe_at, Fault::Wipe(n))));
        at = wipe_at + sim.millis(20_000, 25_000);
    }
    drawn
}

/// Picks a fault that lasts from `from` to `to`, while the cluster is pausing, paused or restoring.
fn fault_during_request(sim: &mut Sim, from: Duration, to: Duration) -> Drawn {
    let (h, hosts) = (random_host(sim), 0..sim.hosts.len());
    match sim.rng.random_range(0..8) {
        0 => hosts.flat_map(|n| [(from, Fault::PowerOff(n)), (to, Fault::PowerOn(n))]).collect(),
        1 => hosts.map(|n| (from, Fault::Wipe(n))).collect(),
        2 => vec![(from, Fault::Wipe(h))],
        3 => vec![(from, Fault::PowerOff(h)), (to, Fault::PowerOn(h))],
        4 => vec![(from, Fault::KillE2d(h)), (to, Fault::StartE2d(h))],
        5 => {
            let others: Vec<usize> = hosts.filter(|n| *n != h).collect();
            let mut drawn = partition(from, &[h], &others);
            drawn.push((to, Fault::Heal));
            drawn
        }
        6 => set_store_access(from, hosts.clone(), Access::Down)
            .into_iter()
            .chain(set_store_access(to, hosts, Access::Open))
            .collect(),
        _ => vec![],
    }
}

fn replacements(sim: &mut Sim) -> Drawn {
    let mut drawn = Drawn::new();
    let mut at = jittered(sim, 15);
    for _ in 0..3 {
        let h = random_host(sim);
        let end = at + sim.millis(15_000, 45_000);
        let others: Vec<usize> = (0..sim.hosts.len()).filter(|other| *other != h).collect();
        match sim.rng.random_range(0..7) {
            0 => drawn.extend(partition(at, &[h], &others)),
            1 => drawn.push((at, Fault::BlockGossip(h))),
            2 => drawn.push((at, Fault::BlockRaft(h))),
            3 => drawn.push((at, Fault::Wipe(h))),
            4 => drawn.extend([(at, Fault::Freeze(h)), (end, Fault::Thaw(h))]),
            5 => drawn.extend([(at, Fault::Wipe(h)), (at + sim.millis(1_000, 20_000), Fault::KillEtcd(h))]),
            _ => drawn.extend([(at, Fault::FreezeLeader(end.saturating_sub(at))), (at, Fault::Wipe(h))]),
        }
        drawn.push((end, Fault::Heal));
        at = end + sim.millis(1_000, 8_000);
    }
    drawn
}

fn member_lost(sim: &mut Sim) -> Drawn {
    let h = random_host(sim);
    let others: Vec<usize> = (0..3).filter(|other| *other != h).collect();
    let at = jittered(sim, 20);
    let mut drawn = vec![(at, Fault::Gone(h))];
    for n in 1..=8 {
        let flap = at + Duration::from_secs(n * 6);
        drawn.extend([(flap, Fault::BlockGossip(3)), (flap + Duration::from_secs(4), Fault::Heal)]);
    }
    let outage_at = at + sim.millis(2_000, 30_000);
    for other in others {
        drawn.extend([
            (outage_at, Fault::PowerOff(other)),
            (outage_at + sim.millis(1_000, 5_000), Fault::PowerOn(other)),
        ]);
    }
    drawn
}
