//! [`Scenario::Upgrade`]: an operator moves between etcd 3.5 and 3.6, with faults, a crashing binary or an abort.
//!
//! The model has etcd's cluster version and downgrade mode. Not modelled: storage versions, and the raft snapshot that
//! 3.7 needs.

use crate::faults::Fault;
use crate::faults::scenarios::Scenario;
use crate::faults::schedule::Drawn;
use crate::sim::Sim;
use crate::store::Access;
use e2d_core::base::code::Code;
use e2d_core::base::id::{ClusterId, MemberId};
use e2d_core::base::version::{Release, Server};
use e2d_core::observe::ExitCause;
use e2d_core::operator::upgrade::{self, Change};
use e2d_core::plan::Track;
use e2d_core::state::local_state::Phase;
use e2d_core::state::rollout::Step;
use rand::{Rng, RngExt};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const REQUEST_AT: Duration = Duration::from_secs(25);

/// The versions in the simulated cluster, and the operator's intent.
#[derive(Debug, Default)]
pub struct Model {
    from: Release,
    pub(crate) to: Release,
    /// The release that each host last started.
    pub(crate) running: BTreeMap<usize, Release>,
    pub(crate) cluster: BTreeMap<ClusterId, u16>,
    /// The members that were stopped for the upgrade and have not served since.
    pub(crate) restarting: BTreeSet<MemberId>,
    /// The host on which the target version crashes.
    broken: Option<usize>,
    pub(crate) abort_at: Option<Duration>,
    downgrading: bool,
}

pub(crate) fn faults(sim: &mut Sim) -> Drawn {
    let (old, new) = (Release { minor: 5, patch: 35 }, Release { minor: 6, patch: 16 });
    (sim.upgrade.from, sim.upgrade.to) = if sim.rng.random_bool(0.6) { (old, new) } else { (new, old) };
    let (size, hosts) = (sim.setup.size, sim.setup.hosts);
    let length = 8_000 * size as u64;
    match sim.rng.random_range(0..5) {
        0 => sim.upgrade.broken = Some(sim.rng.random_range(0..size)),
        1 => sim.upgrade.abort_at = Some(REQUEST_AT + sim.millis(0, length)),
        _ => {}
    }
    let h = sim.rng.random_range(0..size);
    // Shorter than the failure timeout, so that no member with data may be removed.
    let from = REQUEST_AT + sim.millis(0, length);
    let to = from + sim.millis(1_000, 10_000);
    match sim.rng.random_range(0..9) {
        0 => vec![(from, Fault::KillE2d(h)), (to, Fault::StartE2d(h))],
        1 => vec![(from, Fault::PowerOff(h)), (to, Fault::PowerOn(h))],
        2 => (0..hosts).flat_map(|h| [(from, Fault::PowerOff(h)), (to, Fault::PowerOn(h))]).collect(),
        3 => vec![(from, Fault::BlockGossip(h)), (to, Fault::Heal)],
        4 => vec![(from, Fault::BlockRaft(h)), (to, Fault::Heal)],
        5 => vec![(from, Fault::Freeze(h)), (to, Fault::Thaw(h))],
        6 => vec![(from, Fault::Store(h, Access::Slow)), (to, Fault::Store(h, Access::Open))],
        7 if sim.upgrade.broken.is_none() => vec![(from, Fault::Wipe(h))],
        _ => vec![(from, Fault::KillEtcd(h))],
    }
}

/// Reports the versions to a process that is about to plan.
pub(crate) fn observe(sim: &mut Sim, h: usize) {
    let (model, host) = (&sim.upgrade, &mut sim.hosts[h]);
    let Some(process) = host.process.as_mut().filter(|_| sim.setup.scenario == Scenario::Upgrade) else { return };
    let cluster = host.volume.data.as_ref().and_then(|disk| model.cluster.get(&disk.cluster)).copied();
    let binaries = &mut process.world.binaries;
    binaries.installed = vec![model.from, model.to];
    binaries.usable.clone_from(&binaries.installed);
    binaries.on_disk = cluster;
    process.world.etcd.server = host.etcd.as_ref().and(model.running.get(&h)).map(|&release| {
        let downgrading = model.downgrading && cluster < Some(release.minor);
        Server { release, cluster, downgrading, ..Server::default() }
    });
}

/// Crashes the etcd that a host has just started, if its version would crash there.
pub(crate) fn started(sim: &mut Sim, h: usize) {
    let process = sim.hosts[h].process.as_ref();
    let Some(release) = process.and_then(|process| e2d_core::protocol::upgrade::select(&process.world)) else { return };
    sim.upgrade.running.insert(h, release);
    if sim.upgrade.broken == Some(h) && release == sim.upgrade.to {
        sim.terminate_etcd(h, ExitCause::Crashed("panic".into()));
    } else if sim.hosts[h].volume.state.phase == Phase::Joining && sim.upgrade.downgrading {
        sim.terminate_etcd(h, ExitCause::Failed("incompatible with current running cluster".into()));
    }
}

pub(crate) fn apply(sim: &mut Sim, h: usize, step: Step) {
    if sim.serving(h).is_some() {
        sim.upgrade.downgrading = matches!(step, Step::EnableDowngrade(_));
    }
}

/// Runs etcd's version monitor and the operator on a host.
pub(crate) fn poll(sim: &mut Sim, h: usize) {
    if sim.setup.scenario == Scenario::Upgrade {
        monitor_version(sim, h);
        operate(sim, h);
    }
}

fn monitor_version(sim: &mut Sim, h: usize) -> Option<()> {
    let minor = |member: &MemberId| {
        let host = sim.hosts.iter().position(|host| host.running_member() == Some(*member))?;
        Some(sim.upgrade.running.get(&host)?.minor)
    };
    let minors: BTreeSet<u16> = sim.serving(h)?.members.keys().map(minor).collect::<Option<_>>()?;
    let model = &mut sim.upgrade;
    let version = model.cluster.entry(sim.hosts[h].volume.data.as_ref()?.cluster).or_default();
    *version = if model.downgrading { model.from.min(model.to).minor } else { (*version).max(*minors.first()?) };
    model.downgrading &= minors.last() != Some(version);
    Some(())
}

/// Requests the upgrade until it is accepted, and aborts it when due or some time after it has halted.
fn operate(sim: &mut Sim, h: usize) -> Option<()> {
    let now = sim.elapsed();
    let process = sim.hosts[h].process.as_mut().filter(|process| !process.busy[Track::Members as usize])?;
    let world = &mut process.world;
    if world.stored_lineage()?.0.seq < world.lineage()?.seq {
        // As the daemon does when gossip brings a newer lineage object.
        sim.poll_store_now(h);
        return None;
    }
    let overview = upgrade::overview(world, None);
    if overview.condition.is_some_and(|condition| condition.code == Code::UpgradeHalted) {
        sim.upgrade.abort_at.get_or_insert(now + Duration::from_secs(30));
    }
    let change = match overview.target.map(|target| target.rollout) {
        None if now >= REQUEST_AT => Change::To(sim.upgrade.to.into()),
        Some(Some(rollout)) if !rollout.reverting && now >= sim.upgrade.abort_at? => Change::Abort,
        _ => return None,
    };
    sim.rng.fill_bytes(&mut world.entropy);
    let action = upgrade::request(world, change).ok()?;
    process.busy[Track::Members as usize] = true;
    crate::actions::begin(sim, h, Track::Members, action);
    Some(())
}
