//! S25, S26, S3: lost backups are replaced, a graceful stop loses nothing, and no restore silently skips a backup.
//!
//! All three are judged by the store's true contents, not by a node's listing. Not checked: a cluster while it has a
//! diverged member, and a stop while etcd is already down. After a rollback, [`super::proved_backups`] applies instead.

use crate::sim::Sim;
use crate::store::Access;
use e2d_core::base::id::{ClusterId, Revision};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Action;
use e2d_core::state::lineage::{Lineage, LineageState};
use e2d_core::state::local_state::Phase;
use std::time::Duration;

/// How long a healthy cluster may take to replace lost backups.
const REPAIR_TIMEOUT: Duration = Duration::from_secs(90);
/// How far a cached listing can be behind the store when it is acted on.
const MAX_LISTING_AGE: Duration = Duration::from_secs(10);

/// A loss that has not been repaired.
#[derive(Clone, Copy, Debug)]
pub struct Loss {
    cluster: ClusterId,
    /// What was restorable before.
    revision: Revision,
    /// Since when nothing has prevented a repair.
    healthy_since: Moment,
}

fn live_cluster(sim: &Sim, store: usize) -> Option<ClusterId> {
    sim.stores[store].lineage().filter(|lineage| lineage.state == LineageState::Live).map(Lineage::cluster_id)
}

fn restorable(sim: &Sim, store: usize, cluster: ClusterId) -> Option<Revision> {
    sim.stores[store].latest_restorable(cluster, sim.queue.now()).map(|keys| keys.revision)
}

fn is_exempt(sim: &Sim, cluster: ClusterId) -> bool {
    let mut disks = sim.hosts.iter().filter_map(|host| host.volume.data.as_ref());
    let has_diverged_member = disks.any(|disk| disk.cluster == cluster && sim.ledger.diverged.contains(&disk.member));
    has_diverged_member || sim.ledger.exempt.contains(&cluster)
}

/// Records what is restorable before the store loses an object. Returns the live cluster, if it has backups.
pub fn before_loss(sim: &mut Sim) -> Option<ClusterId> {
    let cluster = live_cluster(sim, 0)?;
    let revision = restorable(sim, 0, cluster)?;
    sim.ledger.backup_loss = Some(Loss { cluster, revision, healthy_since: sim.queue.now() });
    Some(cluster)
}

/// S25: checks that a leader which can reach the store repairs a loss in time.
pub fn check(sim: &mut Sim) {
    let Some(loss) = sim.ledger.backup_loss.take() else { return };
    let is_over = live_cluster(sim, 0) != Some(loss.cluster) || is_exempt(sim, loss.cluster);
    if is_over || restorable(sim, 0, loss.cluster) >= Some(loss.revision) {
        return;
    }

    let now = sim.queue.now();
    let leader = crate::faults::leader(sim).map(|h| &sim.hosts[h]);
    let can_repair = leader
        .is_some_and(|host| host.runs() && host.process.is_some() && host.store == 0 && host.access == Access::Open);
    let healthy_since = if can_repair { loss.healthy_since } else { now };
    if now.since(healthy_since) > REPAIR_TIMEOUT {
        sim.breach("S25", &format!("revision {} was backed up, and is still not restorable", loss.revision));
    }
    sim.ledger.backup_loss = Some(Loss { healthy_since, ..loss });
}

/// S26: checks that all writes of a member that has shut down are restorable, if it could reach the store.
pub fn on_graceful_stop(sim: &mut Sim, h: usize) {
    let host = &sim.hosts[h];
    let Some(disk) = &host.volume.data else { return };
    let has_served = host.volume.state.opened && matches!(host.volume.state.phase, Phase::Founding | Phase::Member);
    let is_live = live_cluster(sim, host.store) == Some(disk.cluster);
    if !has_served || !is_live || !host.access.is_available() || is_exempt(sim, disk.cluster) {
        return;
    }

    // A copy is fenced, or warns that the backups are of another history.
    let branching = host.process.as_ref().map(|process| &process.branching);
    let has_warned = branching.is_some_and(|state| state.final_destination.is_none() || state.contradicts_deltas);
    if (has_warned || host.is_fenced_copy()) && sim.ledger.copied.contains(&disk.cluster) {
        return;
    }

    let revision = disk.applied.keys.revision;
    if restorable(sim, host.store, disk.cluster) < Some(revision) {
        sim.breach("S26", &format!("host{h} stops gracefully, but its revision {revision} is not restorable"));
    }
}

/// S3: checks that an automatic restore reaches every backup of the live epoch that it ends.
pub fn on_action_start(sim: &mut Sim, h: usize, action: &Action) {
    let Action::WriteLineage { lineage, .. } = action else { return };
    let host = &sim.hosts[h];
    let known = host.volume.recall.lineage.as_ref().filter(|known| known.state == LineageState::Live);
    let (Some(ended), Some(source)) = (known, lineage.claim.source) else { return };
    if lineage.state != LineageState::Forming || host.is_duplicate {
        return;
    }

    let now = sim.queue.now();
    let visible_at = if host.stale { now - MAX_LISTING_AGE } else { now };
    let written = sim.store(h).last_delta(ended.cluster_id(), visible_at);
    if written > source.revision {
        sim.breach("S3", &format!("revision {} is restored, but revision {written} is backed up", source.revision));
    }
}
