//! The injectable faults and their repairs.
//!
//! Clock skew needs no fault, because the core never reads a wall clock. Neither does a crash in the middle of an
//! action: actions take time, and any kill can interrupt one.

pub mod exemptions;
pub mod operator;
pub mod scenarios;
pub mod schedule;

use crate::host::Volume;
use crate::invariants::proved_backups::Verdicts;
use crate::mutants::Mutant;
use crate::pods::{self, Isolation, NewVolume};
use crate::sim::{Event, Sim};
use crate::store::Access;
use e2d_core::base::id::{Epoch, SnapshotId};
use e2d_core::observe::ExitCause;
use e2d_core::operator::RequestKind;
use operator::submit_request;
use rand::RngExt;
use std::time::Duration;

/// A fault to inject, or its repair. A `usize` is a host index.
#[derive(Clone, Copy, Debug)]
pub enum Fault {
    /// e2d crashes, and etcd keeps running.
    KillE2d(usize),
    /// e2d is restarted.
    StartE2d(usize),
    /// An operator stops e2d gracefully, which also stops etcd.
    StopE2d(usize),
    /// etcd crashes, and e2d keeps running.
    KillEtcd(usize),
    PowerOff(usize),
    /// The machine boots with its disk intact.
    PowerOn(usize),
    /// The machine reboots with an empty disk.
    Wipe(usize),
    /// The machine is lost permanently, and nothing takes over its address.
    Gone(usize),
    /// All processes on the machine are suspended, as by SIGSTOP.
    Freeze(usize),
    /// The suspended processes resume.
    Thaw(usize),
    /// The etcd leader's machine freezes for this long.
    FreezeLeader(Duration),
    /// Packets from the first host to the second are dropped.
    Cut(usize, usize),
    /// The etcd leader's machine can send packets but not receive them.
    DeafLeader,
    /// The etcd leader's machine can receive packets but not send them.
    MuteLeader,
    /// The machine's gossip port is blocked.
    BlockGossip(usize),
    /// The machine's etcd peer port is blocked.
    BlockRaft(usize),
    /// All partitions and port blocks are removed.
    Heal,
    /// This percentage of datagrams is dropped.
    Loss(u32),
    /// Sets how the backup store responds to the machine.
    Store(usize, Access),
    /// Turns the loss of the store's replies to lineage writes on or off.
    Lossy(usize, bool),
    /// Turns stale store polls, up to two seconds old, on or off.
    Stale(usize, bool),
    /// The lineage object is deleted, and the snapshots remain.
    DeleteLineage,
    /// All snapshots are corrupted.
    CorruptSnapshots,
    /// An image of the disk is saved, for a later rollback.
    Copy(usize),
    /// The machine reboots with its disk rolled back to the saved image.
    SetBack(usize),
    /// The second host reboots with a copy of the first host's current disk.
    Clone(usize, usize),
    /// etcd's data is corrupted, and etcd exits.
    Damage(usize),
    /// The member's keyspace silently diverges.
    Diverge(usize),
    /// The member reports one wrong hash although its data is intact.
    HashGlitch(usize),
    /// Arms a crash of e2d in the middle of its next restore.
    TearRestore(usize),
    /// e2d crashes in the middle of a restore, and restarts two seconds later.
    TornRestore(usize),
    /// An operator sets or releases a hold on the host.
    Hold(usize, bool),
    /// An operator submits a cluster-wide request on this host, with this many retries if it is refused.
    Request(usize, RequestKind, u32),
    /// An operator requests a restore of a random snapshot that this host lists.
    RequestRestore(usize),
    /// An operator requests a resize or drain, with this many retries.
    Resize(crate::resize::Request, u32),
    /// A new machine with an empty disk takes the host's address.
    Replace(usize),
    /// The host gets a termination notice, and is replaced once it has drained.
    Terminate(usize),
    /// Empty hosts start in a duplicate network: see [`crate::rehearsal`].
    Rehearse,
    /// The client stops writing, or resumes.
    Idle(bool),
    /// EC2's API fails, or recovers.
    Ec2Outage(bool),
    /// The leader is cut off with writes that never commit. After this time, all other hosts lose their disks.
    StrandLeader(Duration),
    /// The store loses one of the live epoch's last deltas.
    LoseDelta,
    /// The store loses the live epoch's latest snapshot.
    LoseSnapshot,
    /// DNS fails, or recovers.
    DnsOutage(bool),
    /// The Pod with this ordinal is replaced, but keeps running for this long.
    ForceDelete(usize, NewVolume, Duration),
    /// The force-deleted Pods are partitioned.
    IsolateDeleted(Isolation),
    /// A copy of each host and its disk starts in a duplicate network, except for this one.
    CloneAll(Option<usize>),
    /// Injects a fault, which takes a host index, on each host in the duplicate network.
    OnCopies(fn(usize) -> Fault),
}

pub fn inject(sim: &mut Sim, fault: Fault) {
    sim.note(|| format!("-- {fault:?}"));
    let now = sim.queue.now();
    crate::termination::record_failure(sim, &fault);
    match fault {
        Fault::KillE2d(h) => sim.kill_e2d(h),
        Fault::StartE2d(h) => sim.start_e2d(h),
        Fault::StopE2d(h) => {
            if let Some(process) = &mut sim.hosts[h].process {
                process.world.on_stop_requested();
            }
        }
        Fault::KillEtcd(h) => sim.terminate_etcd(h, ExitCause::Failed("killed".into())),
        Fault::PowerOff(h) => {
            sim.hosts[h].reboots += 1;
            sim.power_off(h);
        }
        Fault::PowerOn(h) => sim.boot(h),
        Fault::Wipe(h) => wipe(sim, h),
        Fault::Replace(h) => {
            let host = &mut sim.hosts[h];
            (host.generation, host.terminating, host.is_terminated) = (host.generation + 1, None, false);
            wipe(sim, h);
        }
        // Notices need --peer-discovery, which is refused with names.
        Fault::Terminate(_) if sim.setup.uses_names() => {}
        Fault::Terminate(h) => drop(sim.hosts[h].terminating.get_or_insert(now)),
        Fault::Rehearse => crate::rehearsal::start(sim),
        Fault::Idle(is_idle) => sim.is_idle = is_idle,
        Fault::Ec2Outage(is_down) => sim.is_ec2_down = is_down,
        Fault::StrandLeader(span) => strand_leader(sim, span),
        Fault::Gone(h) => {
            sim.power_off(h);
            sim.hosts[h].gone = true;
            exemptions::on_disk_lost(sim);
        }
        Fault::Freeze(h) => sim.freeze(h),
        Fault::Thaw(h) => sim.thaw(h),
        Fault::FreezeLeader(span) => {
            if let Some(h) = leader(sim) {
                sim.freeze(h);
                sim.queue.after(span, Event::Fault(Fault::Thaw(h)));
            }
        }
        Fault::Cut(a, b) => sim.network.cut(a, b, now),
        Fault::DeafLeader => partition_leader(sim, |h, other| (other, h)),
        Fault::MuteLeader => partition_leader(sim, |h, other| (h, other)),
        Fault::BlockGossip(h) => sim.network.block_gossip(h, now),
        Fault::BlockRaft(h) => sim.network.block_raft(h, now),
        Fault::Heal => sim.network.heal(now),
        Fault::Loss(percent) => (sim.network.loss, sim.network.changed) = (percent, now),
        Fault::Store(h, access) => sim.hosts[h].access = access,
        Fault::Lossy(h, lossy) => sim.hosts[h].lossy = lossy,
        Fault::Stale(h, stale) => sim.hosts[h].stale = stale,
        Fault::DeleteLineage => delete_lineage(sim),
        Fault::CorruptSnapshots => {
            sim.stores.iter_mut().flat_map(|store| &mut store.snapshots).for_each(|snapshot| snapshot.damaged = true);
        }
        Fault::LoseDelta => crate::backups::lose_delta(sim),
        Fault::LoseSnapshot => crate::backups::lose_snapshot(sim),
        Fault::DnsOutage(is_down) => sim.dns.is_down = is_down,
        Fault::ForceDelete(ordinal, volume, lifetime) => pods::force_delete(sim, ordinal, volume, lifetime),
        Fault::IsolateDeleted(isolation) => pods::isolate_deleted(sim, isolation),
        Fault::CloneAll(except) => crate::histories::clone_all(sim, except),
        Fault::OnCopies(fault) => (sim.setup.hosts..sim.hosts.len()).for_each(|h| inject(sim, fault(h))),
        Fault::Copy(h) => drop(sim.disk_images.insert(h, sim.hosts[h].volume.clone())),
        Fault::SetBack(h) => {
            if let Some(copy) = sim.disk_images.remove(&h).filter(|_| !sim.hosts[h].gone) {
                replace_disk(sim, h, Volume { rolled_back: true, ..copy });
            }
        }
        Fault::Clone(from, to) => {
            let copy = sim.hosts[from].volume.clone();
            if !sim.hosts[to].gone {
                replace_disk(sim, to, Volume { rolled_back: true, quarantine: vec![], ..copy });
            }
        }
        Fault::Damage(h) => {
            sim.terminate_etcd(h, ExitCause::Failed("input/output error".into()));
            sim.hosts[h].volume.damaged = sim.hosts[h].volume.data.is_some();
        }
        // All wrong hashes agree, so a second diverged member could outvote the healthy one.
        Fault::Diverge(_) if sim.setup.scenario.is_random() && !sim.ledger.diverged.is_empty() => {}
        Fault::Diverge(h) => sim.ledger.diverged.extend(sim.hosts[h].running_member()),
        Fault::HashGlitch(h) => sim.hosts[h].process.iter_mut().for_each(|process| process.hashing.glitch = true),
        Fault::TearRestore(h) => sim.hosts[h].crash_in_restore = true,
        Fault::TornRestore(h) => {
            sim.kill_e2d(h);
            if sim.setup.mutant == Some(Mutant::TornRestoreStarts) {
                crate::mutants::effects::leave_partial_restore(sim, h);
            }
            sim.queue.after(Duration::from_secs(2), Event::Fault(Fault::StartE2d(h)));
        }
        Fault::Hold(h, held) => {
            sim.hosts[h].held = held;
            sim.sync_hold(h);
        }
        Fault::Request(h, kind, tries) => submit_request(sim, h, kind, tries),
        Fault::Resize(request, retries) => crate::resize::submit(sim, request, retries),
        Fault::RequestRestore(h) => request_restore(sim, h),
    }
}

fn delete_lineage(sim: &mut Sim) {
    for store in &mut sim.stores {
        if store.snapshots.iter().any(|snapshot| snapshot.seen.epoch > Epoch(0)) {
            store.delete_lineage(sim.queue.now());
        }
    }
}

/// Requests a restore of a random snapshot.
fn request_restore(sim: &mut Sim, h: usize) {
    let view = sim.hosts[h].process.as_ref().and_then(|process| process.world.store_view());
    let snapshots: Vec<SnapshotId> = view.into_iter().flat_map(|view| &view.archives).map(|seen| seen.id).collect();
    if !snapshots.is_empty() {
        let snapshot = snapshots[sim.rng.random_range(0..snapshots.len())];
        sim.ledger.requested_snapshots.insert(snapshot);
        submit_request(sim, h, RequestKind::Restore { archive: snapshot, revision: None }, 3);
    }
}

pub(crate) fn wipe(sim: &mut Sim, h: usize) {
    if sim.hosts[h].gone {
        return;
    }
    // Without a store, nothing can fence a disk that returns after its lineage has ended.
    if !sim.setup.has_store {
        sim.disk_images.remove(&h);
    }
    let kept = sim.hosts[h].volume.clone();
    let volume = match sim.setup.mutant {
        Some(Mutant::AddressIsIdentity) => crate::mutants::effects::wipe_keeping_identity(sim, kept),
        Some(Mutant::FailedRestoreStartsOld) => {
            Volume { quarantine: kept.data.into_iter().map(|data| *data).collect(), ..Volume::default() }
        }
        _ => Volume::default(),
    };
    replace_disk(sim, h, volume);
}

/// Reboots a host with another disk.
fn replace_disk(sim: &mut Sim, h: usize, volume: Volume) {
    sim.power_off(h);
    sim.hosts[h].volume = volume;
    sim.hosts[h].verdicts = Verdicts::default();
    exemptions::on_disk_lost(sim);
    sim.boot(h);
}

pub(crate) fn leader(sim: &Sim) -> Option<usize> {
    let leads = |h: &usize| sim.hosts[*h].etcd.as_ref().is_some_and(|etcd| etcd.server.has_quorum());
    (0..sim.hosts.len()).find(leads)
}

fn partition_leader(sim: &mut Sim, link: impl Fn(usize, usize) -> (usize, usize)) {
    let (Some(h), now) = (leader(sim), sim.queue.now()) else { return };
    for other in (0..sim.hosts.len()).filter(|other| *other != h) {
        let (from, to) = link(h, other);
        sim.network.cut(from, to, now);
    }
}

fn strand_leader(sim: &mut Sim, span: Duration) {
    let Some(h) = leader(sim) else { return };
    partition_leader(sim, |h, other| (h, other));
    partition_leader(sim, |h, other| (other, h));
    for _ in 0..sim.rng.random_range(1..40) {
        crate::client::propose(sim, h);
    }
    for other in (0..sim.setup.hosts).filter(|other| *other != h) {
        sim.queue.after(span, Event::Fault(Fault::Wipe(other)));
    }
    sim.queue.after(span, Event::Fault(Fault::Heal));
}
