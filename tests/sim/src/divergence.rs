//! Silent data divergence: the faults of its scenario, and the hashing that the daemon does for the core.
//!
//! A diverged member keeps replicating but reports a wrong hash until it rejoins under a new member ID.
//!
//! Not modelled: compaction, etcd's CORRUPT alarm, and a learner that copies a diverged leader's data.

use crate::actions::data::hash;
use crate::faults::Fault;
use crate::faults::schedule::Drawn;
use crate::gossip::HASH;
use crate::sim::Sim;
use e2d_core::base::id::Revision;
use e2d_core::protocol::divergence::{Detector, HashReport, HashRequest};
use e2d_gossip::Input;
use rand::{Rng, RngExt};
use std::time::Duration;

/// The time between hashing rounds.
const INTERVAL: Duration = Duration::from_secs(10);

/// The hashing state of one e2d process.
#[derive(Debug, Default)]
pub struct Hashing {
    /// The detector under test.
    pub detector: Detector,
    /// Whether the next hash is wrong although the data is intact.
    pub glitch: bool,
    pending: Option<HashRequest>,
}

/// Gives a healthy member one wrong hash, then diverges a minority while another fault may be active.
pub(crate) fn faults(sim: &mut Sim) -> Drawn {
    let size = sim.setup.size;
    let first = sim.rng.random_range(0..size);
    let healthy = (first + size - 1) % size;
    let at = sim.millis(50_000, 60_000);
    let mut drawn = vec![(sim.millis(20_000, 30_000), Fault::HashGlitch(healthy))];
    drawn.extend((0..size / 2).map(|n| (at, Fault::Diverge((first + n) % size))));
    // Shorter than the failure timeout, so that no healthy member may be removed.
    let from = at + sim.millis(0, 12_000);
    let to = from + sim.millis(2_000, 10_000);
    drawn.extend(match sim.rng.random_range(0..5) {
        0 => vec![(from, Fault::KillE2d(healthy)), (to, Fault::StartE2d(healthy))],
        1 => vec![(from, Fault::PowerOff(healthy)), (to, Fault::PowerOn(healthy))],
        2 => vec![(from, Fault::BlockGossip(healthy)), (to, Fault::Heal)],
        3 => vec![(from, Fault::Loss(10))],
        _ => vec![],
    });
    drawn
}

/// Completes a host's pending hash, gossips it, and polls the detector.
pub(crate) fn poll(sim: &mut Sim, h: usize) {
    let interval = if sim.setup.compares_hashes() { INTERVAL } else { Duration::from_hours(1) };
    let host = &mut sim.hosts[h];
    let Some(process) = &mut host.process else { return };
    let hashing = &mut process.hashing;
    let mut body = None;
    if let Some(HashRequest { claim, round, revision }) = hashing.pending.take() {
        let report = host.etcd.as_ref().and(host.volume.data.as_ref()).map(|disk| {
            let mut keys = disk.applied.keys.clone();
            keys.writes.retain(|_, written| *written <= revision);
            keys.revision = revision;

            // All wrong hashes agree with each other, which is the hardest case.
            let is_wrong = std::mem::take(&mut hashing.glitch) || sim.ledger.diverged.contains(&disk.member);

            // Every etcd version hashes differently.
            let release = sim.upgrade.running.get(&h).copied().unwrap_or_default();
            let hash = hash(&keys) ^ u32::from(is_wrong) ^ u32::from(release.minor);
            HashReport { claim, round, etcd: release.to_string(), revision, compacted: Revision(0), hash }
        });
        body = report.as_ref().map(HashReport::encode);
        hashing.detector.on_hashed(&process.world, interval, report, Duration::ZERO);
    }
    let poll = hashing.detector.poll(&mut process.world, interval, sim.rng.next_u64());
    hashing.pending = poll.request;
    if poll.mismatched > 0 {
        sim.note(|| format!("host{h} finds {} mismatching hashes", poll.mismatched));
    }
    if let Some(body) = body {
        sim.feed_gossip(h, Input::Publish { topic: HASH, body: body.into() });
    }
}
