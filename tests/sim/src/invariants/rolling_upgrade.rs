//! S4, S6, S15: an upgrade restarts one member of a healthy cluster at a time, after a verified snapshot. No member
//! runs below the cluster version or loses its data, and all end on one version.
//!
//! Not checked: failures in the last few seconds before a restart, which no node can know yet.

use super::quorum_preserved::is_absent;
use crate::faults::scenarios::Scenario;
use crate::sim::Sim;
use e2d_core::base::id::Epoch;
use e2d_core::decision::action::{Action, StopReason};
use e2d_core::plan::Track;

/// Checks the decision to stop a member for an upgrade.
pub fn on_action_start(sim: &mut Sim, h: usize, action: &Action) {
    let (Action::Stop { why: StopReason::Upgrade(release) }, Some(disk)) = (action, &sim.hosts[h].volume.data) else {
        return;
    };
    let (member, voters) = (disk.member, disk.applied.voters());
    let is_down = |id| id != member && (is_absent(sim, id) || sim.upgrade.restarting.contains(&id));
    if voters.len() < sim.setup.size || voters.into_iter().any(is_down) {
        sim.breach("S4", &format!("host{h} restarts for an upgrade while another member is down"));
    }
    let snapshot = sim.store(h).lineage().and_then(|lineage| lineage.etcd.as_ref()?.snapshot);
    let snapshot = snapshot.and_then(|snapshot| sim.store(h).snapshot(snapshot.archive));
    if *release == sim.upgrade.to && !snapshot.is_some_and(|snapshot| snapshot.seen.verified) {
        sim.breach("S15", &format!("host{h} changes its etcd version without a verified snapshot"));
    }
    sim.upgrade.restarting.insert(member);
}

/// Checks the running versions, and that no voter's data is in quarantine.
pub fn check(sim: &mut Sim) {
    if sim.setup.scenario != Scenario::Upgrade {
        return;
    }
    for h in 0..sim.hosts.len() {
        if sim.hosts[h].volume.quarantine.iter().any(|disk| disk.applied.is_voter(disk.member)) {
            sim.breach("S6", &format!("host{h} quarantined healthy data during an upgrade"));
        }
        let host = &sim.hosts[h];
        let (Some(member), Some(disk)) = (host.running_member(), &host.volume.data) else { continue };
        let is_stopping = host.process.as_ref().is_some_and(|process| process.busy[Track::Node as usize]);
        if !is_stopping && sim.serving(h).is_some() {
            sim.upgrade.restarting.remove(&member);
        }
        if sim.upgrade.running.get(&h).map(|release| &release.minor) < sim.upgrade.cluster.get(&disk.cluster) {
            sim.breach("S4", &format!("host{h} runs an etcd below the cluster version"));
        }
    }
}

/// Returns whether all members run the stored version, which only an abort or a restore may have changed.
#[must_use]
pub fn is_finished(sim: &Sim) -> bool {
    let is_finished = || {
        let lineage = sim.stores[0].lineage()?;
        let version = lineage.etcd.as_ref().filter(|target| target.rollout.is_none())?.version;
        let is_expected = version == sim.upgrade.to || sim.upgrade.abort_at.is_some() || lineage.epoch > Epoch(1);
        let mut running = sim.upgrade.running.iter().filter(|(h, _)| sim.hosts[**h].etcd.is_some());
        Some(is_expected && running.all(|(_, release)| *release == version))
    };
    sim.setup.scenario != Scenario::Upgrade || is_finished() == Some(true)
}
