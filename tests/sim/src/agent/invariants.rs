//! Judges the agents by what etcd and the store really hold.

use super::etcd::{Cluster, Keys, MEMBERS};
use super::process::Process;
use super::store::{Snapshot, unix_seconds};
use super::{COPY, Link, Mutant, ORIGINAL, Owner, Sim};
use e2d_agent::epochs::epoch_at;
use e2d_agent::lease::LEASE_DURATION;
use e2d_agent::lineage::Recorded;
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::base::time::Moment;
use e2d_core::state::epoch_log::EpochLog;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::Duration;

/// With the default delta interval, this makes 30 s.
const MAX_LAG: Duration = Duration::from_secs(29);
/// How long after an audit a standby may still be healthy.
const REPORT_DELAY: Duration = Duration::from_secs(30);
/// How long a copy's agent must see the original's writer at work to know of it.
const WARNING_TIME: Duration = Duration::from_mins(1);
/// How long after the store was emptied a former writer's upload can arrive.
const MAX_UPLOAD_DELAY: Duration = Duration::from_mins(1);
/// How long an agent may take to prune, in addition to the interval.
const PRUNE_DELAY: Duration = Duration::from_mins(7);
/// Retention keeps three verified and two unverified snapshots of each history at any age.
const KEPT_PER_HISTORY: usize = 5;

/// The limits on what one host asks of the store.
const WINDOW: Duration = Duration::from_mins(10);
const MAX_REQUESTS: u32 = 2_400;
const MAX_DOWNLOADS: u32 = 40;

/// The facts that no agent knows.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(super) struct Ledger {
    /// How many restores, copies and corrupt members there were. Each may leave backups that never expire.
    pub(super) histories: usize,
    pub(super) last_fault_at: Moment,
    pub(super) damaged_at: Option<Moment>,
    /// When a corrupt member's snapshot was last new, or too few members answered to outvote that member.
    pub(super) rot_hidden_at: Moment,
    pub(super) was_copy_the_writer: bool,
    /// Whether S23's exception applies: an agent with a new data directory found the store empty and the replica
    /// unreachable, just as in a new installation.
    pub(super) has_lost_lineage: bool,
    pub(super) epochs_begun: u64,
    /// The cluster whose agent last changed the store.
    last_writer: usize,
    /// Whether S28's exception applies: the original and a copy took turns, and a compaction hid that their keys differ.
    has_joined_histories: bool,
    emptied_at: Option<Moment>,
    epochs: BTreeMap<Epoch, EpochFacts>,
    /// Since when the copy's agent can see the original's writer.
    watched_since: Option<Moment>,
    is_copy_warned: bool,
    /// Since when nothing has kept the agents from pruning.
    prunable_since: Option<Moment>,
    usage: BTreeMap<usize, Usage>,
}

struct EpochFacts {
    began_at: Moment,
    /// The latest state in any of its backups.
    furthest: Option<Keys>,
    /// Whether S28's exception applies: a former writer's upload arrived in an emptied store.
    has_late_upload: bool,
}

#[derive(Default)]
struct Usage {
    since: Moment,
    requests: u32,
    downloads: u32,
}

impl Ledger {
    pub(super) fn forget_copy(&mut self) {
        (self.watched_since, self.is_copy_warned) = (None, false);
    }

    pub(super) fn on_store_emptied(&mut self, now: Moment) {
        self.emptied_at = Some(now);
        self.epochs.clear();
    }
}

pub(super) fn is_healthy(sim: &Sim, process: &Process) -> bool {
    let has_uploaded =
        process.session.as_ref().is_some_and(|session| sim.now().since(session.last_upload_at) < MAX_LAG);
    process.agent.is_healthy()
        || (sim.is(Mutant::UploadsMeanHealth) && has_uploaded && process.agent.backed_up().is_some())
}

pub(super) fn is_restorable(sim: &Sim, keys: Keys) -> bool {
    sim.store.latest.is_some_and(|latest| !latest.is_mixed && sim.histories.contains(latest.keys, keys))
}

/// S25: an agent is healthy only if `latest` has every write of its etcd that is older than 30 s.
pub(super) fn check_health(sim: &mut Sim, process: &Process) {
    let now = sim.now();
    let cluster = &sim.clusters[process.cluster(sim)];
    let required = cluster.keys_at(now - MAX_LAG - sim.setup.delta_interval);
    check_source(sim, process);
    if is_restorable(sim, required) || !is_healthy(sim, process) {
        return;
    }

    let stopped_at = sim.clusters[process.cluster(sim)].stopped_at;
    let has_polled_etcd = process.serving_member(sim).is_some() || stopped_at < process.last_answer();
    if has_polled_etcd && !awaits_audit(sim) && !awaits_lease(sim, process) {
        let latest = sim.store.latest.map(|latest| (latest.base.epoch, latest.keys));
        sim.breach("S25", &format!("agent{} is healthy, but {required:?} is not in {latest:?}", process.owner.host));
    }
}

/// S32: an agent is not healthy while a restore would get a corrupt member's data.
fn check_source(sim: &mut Sim, process: &Process) {
    let is_corrupt = sim.store.latest.is_some_and(|latest| latest.base.is_corrupt);
    let is_detectable = sim.now().since(sim.ledger.rot_hidden_at) > sim.setup.audit_interval() + REPORT_DELAY;

    if is_corrupt && is_detectable && !awaits_audit(sim) && is_healthy(sim, process) {
        sim.breach("S32", &format!("agent{} is healthy, but the latest snapshot is corrupt", process.owner.host));
    }
}

/// A stopping writer reports success only if etcd's last revision is restorable.
pub(super) fn on_stop(sim: &mut Sim, process: &Process, backed_up: Option<Revision>, missing: Option<Revision>) {
    let Some(revision) = backed_up.filter(|_| missing.is_none() && process.serving_member(sim).is_some()) else {
        return;
    };
    let keys = sim.histories.at(sim.clusters[process.cluster(sim)].keys, revision);
    if !is_restorable(sim, keys) && !awaits_audit(sim) {
        sim.breach("S25", &format!("agent{} stops, and wrongly reports {keys:?} as backed up", process.owner.host));
    }
}

/// S29: only the holder of the lease starts a write. If the store loses the lease, that lasts until its next renewal.
pub(super) fn on_fenced_write(sim: &mut Sim, owner: Owner) {
    if sim.store.lease_holder() != Some(owner.node) && !has_lost_lease(sim) {
        sim.breach("S29", &format!("agent{} writes without the lease", owner.host));
    }
}

fn has_lost_lease(sim: &Sim) -> bool {
    sim.ledger.emptied_at.is_some_and(|at| sim.now().since(at) < LEASE_DURATION)
}

/// Returns whether S25's exception applies: another writer has begun an epoch since this standby last read the lease.
fn awaits_lease(sim: &Sim, process: &Process) -> bool {
    let began_at = sim.ledger.epochs.last_key_value().map(|(_, facts)| facts.began_at);
    let is_unseen = |at: Moment| at > process.lease_read_at && sim.now().since(at) < LEASE_DURATION;
    process.session.is_none() && began_at.is_some_and(is_unseen)
}

/// Returns whether S25's exception applies: the store has lost objects since the last audit.
fn awaits_audit(sim: &Sim) -> bool {
    sim.ledger.damaged_at.is_some_and(|at| sim.now().since(at) < sim.setup.audit_interval() + REPORT_DELAY)
}

/// S28: the live backups of an epoch are one history.
pub(super) fn on_backup(sim: &mut Sim, owner: Owner, session: u64, epoch: Epoch, keys: Keys) {
    on_store_changed(sim, owner.host);

    // A process that is handling an event is not in its host.
    let process = sim.hosts[owner.host].process.as_ref();
    let is_late =
        process.is_some_and(|process| process.owner.node != owner.node || process.session_number() != Some(session));
    let is_late = is_late || sim.store.lease_holder() != Some(owner.node);
    let may_be_from_emptied_store = sim.ledger.emptied_at.is_some_and(|at| sim.now().since(at) < MAX_UPLOAD_DELAY);
    let Some(facts) = sim.ledger.epochs.get_mut(&epoch) else { return };
    let furthest = *facts.furthest.get_or_insert(keys);

    facts.has_late_upload |= is_late && may_be_from_emptied_store;
    if sim.histories.contains(keys, furthest) {
        facts.furthest = Some(keys);
    } else if !sim.histories.contains(furthest, keys) && !facts.has_late_upload {
        sim.breach("S28", &format!("epoch {epoch} has both {keys:?} and {furthest:?}"));
    }
}

pub(super) fn on_branch(sim: &mut Sim, host: usize) {
    on_store_changed(sim, host);
    on_objects_lost(sim);
}

/// Later backups of an epoch must agree with those that the store still has.
pub(super) fn on_objects_lost(sim: &mut Sim) {
    for (epoch, facts) in &mut sim.ledger.epochs {
        let snapshot = sim.store.newest_snapshot(*epoch).map(|snapshot| snapshot.keys);
        let delta = sim.store.deltas_after(*epoch, Revision(0)).next_back().map(|delta| delta.keys);
        facts.furthest = snapshot.into_iter().chain(delta).max_by_key(|keys| keys.revision);
    }
}

/// S28: a corrupt member does not end an epoch that the other members continue, and no epoch number is used twice.
pub(super) fn on_epoch(sim: &mut Sim, process: &Process, recorded: &Recorded) {
    let (epoch, host) = (recorded.lineage.epoch, process.owner.host);
    sim.note(|| format!("agent{host} begins epoch {epoch}, of history {}", recorded.log.history_of(epoch)));
    let follows_other_cluster = sim.ledger.last_writer == COPY || process.cluster(sim) == COPY;
    let is_unaware = sim.hosts[host].rival.is_none() && !process.has_compared_all_keys;
    sim.ledger.has_joined_histories |= follows_other_cluster && is_unaware && recorded.log.history_of(epoch) < epoch;
    on_store_changed(sim, host);

    let cluster = &sim.clusters[process.cluster(sim)];
    let is_corrupt = process.serving_member(sim).is_some_and(|member| cluster.members[member].is_corrupt);
    let could_ask = process.has_compared_all_keys && cluster.members.iter().all(|member| !member.is_partitioned);
    let is_sound = sim.store.latest.is_some_and(|latest| {
        latest.base.epoch.next() == epoch
            && !latest.base.is_corrupt
            && sim.histories.contains(cluster.keys, latest.keys)
    });
    if is_corrupt && could_ask && is_sound {
        sim.breach("S28", &format!("agent{host} ends a sound epoch because its member is corrupt"));
    }

    let replica = sim.replica.lineage.as_ref().map(|copy| &copy.lineage);
    let is_in_replica = replica.is_some_and(|copy| copy.lineage == recorded.lineage.lineage && copy.epoch >= epoch);
    if is_in_replica {
        sim.breach("S28", &format!("agent{host} begins epoch {epoch}, which the replica already has"));
    }

    sim.ledger.epochs_begun += 1;
    sim.ledger.epochs.insert(epoch, EpochFacts { began_at: sim.now(), furthest: None, has_late_upload: false });
}

/// S30: a copy that has seen the original's writer changes nothing in the store.
fn on_store_changed(sim: &mut Sim, host: usize) {
    sim.ledger.last_writer = sim.hosts[host].cluster;
    if sim.ledger.last_writer == COPY {
        sim.ledger.was_copy_the_writer = true;
        if sim.ledger.is_copy_warned {
            sim.breach("S30", "the copy's agent writes to the store, although it has seen the original's writer");
        }
    }
}

/// S14: a deleted snapshot's writes are in one that remains.
pub(super) fn on_pruned(sim: &mut Sim, deleted: &[Snapshot]) {
    if sim.ledger.has_joined_histories {
        return;
    }

    let is_replaced = |deleted: &&Snapshot| {
        sim.store.snapshots.iter().any(|kept| kept.is_verified && sim.histories.contains(kept.keys, deleted.keys))
    };
    if let Some(lost) = deleted.iter().filter(|snapshot| snapshot.is_verified).find(|snapshot| !is_replaced(snapshot)) {
        sim.breach("S14", &format!("pruning deletes the last backup of {:?}, in epoch {}", lost.keys, lost.epoch));
    }
    check_points_in_time(sim);
}

/// S28: a time selects a backup of the history that etcd had then, or none.
fn check_points_in_time(sim: &mut Sim) {
    let Some(Recorded { log, .. }) = sim.store.recorded() else { return };
    let log = if sim.is(Mutant::EpochStartsUnknown) { &EpochLog::default() } else { log };
    let timestamp = |time| Timestamp::from_second(unix_seconds(time)).unwrap_or_default();
    let snapshots: Vec<_> =
        sim.store.snapshots.iter().map(|snapshot| (snapshot.epoch, timestamp(snapshot.taken_at))).collect();

    let wrong = sim.ledger.epochs.iter().find_map(|(epoch, facts)| {
        let time = timestamp(facts.began_at + Duration::from_secs(1));
        let selected = epoch_at(&snapshots, log, time).ok()?.filter(|selected| selected < epoch)?;
        let snapshot =
            sim.store.snapshots.iter().rfind(|snapshot| snapshot.epoch == selected && snapshot.is_verified)?;
        let is_other_history = !sim.histories.contains(facts.furthest?, snapshot.keys);
        is_other_history.then(|| format!("a time in epoch {epoch} selects epoch {selected}, of another history"))
    });
    if let Some(why) = wrong {
        sim.breach("S28", &why);
    }
}

pub(super) fn on_request(sim: &mut Sim, host: usize) {
    let now = sim.now();
    let usage = sim.ledger.usage.entry(host).or_default();
    if now.since(usage.since) > WINDOW {
        *usage = Usage { since: now, ..Usage::default() };
    }

    usage.requests += 1;
    if usage.requests > MAX_REQUESTS {
        sim.breach("bounds", &format!("agent{host} sends more than {MAX_REQUESTS} requests in {WINDOW:?}"));
    }
}

/// A scan of all keys counts as a download.
pub(super) fn on_download(sim: &mut Sim, host: usize) {
    let usage = sim.ledger.usage.entry(host).or_default();
    usage.downloads += 1;
    if usage.downloads > MAX_DOWNLOADS {
        sim.breach("bounds", &format!("agent{host} downloads more than {MAX_DOWNLOADS} databases in {WINDOW:?}"));
    }
}

/// Deltas cover the time that a snapshot takes, so that etcd's compaction meanwhile leaves no gap.
pub(super) fn on_gap(sim: &mut Sim, process: &Process) {
    let began_at = sim.ledger.epochs.get(&process.agent.epoch()).map(|facts| facts.began_at);
    let is_calm = Some(sim.ledger.last_fault_at + 2 * sim.setup.poll_interval) < began_at;
    let is_writable = sim.hosts[process.owner.host].link == Link::Fast && !sim.store.is_down && !sim.store.is_full;
    if is_calm && is_writable {
        sim.breach("S25", &format!("agent{} loses changes to a compaction, without any fault", process.owner.host));
    }
}

/// T18: a watch that starts after `start` skips no revision that follows the deltas and that etcd still has.
pub(super) fn on_watch(sim: &mut Sim, process: &Process, epoch: Epoch, start: Revision) {
    let Some(last) = sim.store.deltas_after(epoch, Revision(0)).next_back().map(|delta| delta.keys) else { return };
    let cluster = &sim.clusters[process.cluster(sim)];

    let has_later_revisions = last.revision >= cluster.compacted && sim.histories.contains(cluster.keys, last);
    if last.revision < start && has_later_revisions && sim.ledger.damaged_at.is_none() {
        let host = process.owner.host;
        sim.breach("T18", &format!("agent{host} leaves a gap in the deltas from {} to {start}", last.revision));
    }
}

pub(super) fn check_periodically(sim: &mut Sim) {
    if !(0..MEMBERS).all(|member| sim.clusters[ORIGINAL].serves(member)) {
        sim.ledger.rot_hidden_at = sim.now();
    }
    track_copy(sim);
    check_stored_bytes(sim);
}

/// Returns whether a host's agent runs, and nothing keeps it from its etcd or the store.
fn is_unhindered(sim: &Sim, host: usize) -> bool {
    let is_connected = sim.hosts[host]
        .process
        .as_ref()
        .is_some_and(|process| process.serving_member(sim).is_some() && !process.agent.is_stopping());
    is_connected && sim.hosts[host].frozen.is_none() && sim.hosts[host].link == Link::Fast && !sim.store.is_down
}

fn track_copy(sim: &mut Sim) {
    let (now, copy_host) = (sim.now(), sim.setup.agents);
    let (original, copy) = (&sim.clusters[ORIGINAL], &sim.clusters[COPY]);
    if !copy.is_running {
        return;
    }

    let is_writer = |host: usize| {
        let process = sim.hosts[host].process.as_ref().filter(|_| is_unhindered(sim, host));
        process.is_some_and(|process| process.agent.writes() && process.agent.is_healthy())
    };
    let lacks_writes_of =
        |cluster: &Cluster, other: &Cluster| !sim.histories.contains(cluster.keys, other.keys_at(now - MAX_LAG));
    let has_diverged = lacks_writes_of(copy, original) || lacks_writes_of(original, copy);
    let is_watching = has_diverged && is_unhindered(sim, copy_host) && (0..copy_host).any(is_writer);

    let ledger = &mut sim.ledger;
    ledger.watched_since = is_watching.then(|| ledger.watched_since.unwrap_or(now));
    ledger.is_copy_warned |=
        ledger.watched_since.is_some_and(|since| now.since(since) > WARNING_TIME + sim.setup.transfer_time);
}

/// The store keeps a bounded number of snapshots beyond their retention.
fn check_stored_bytes(sim: &mut Sim) {
    let now = sim.now();
    let can_prune = (0..sim.setup.agents).all(|host| is_unhindered(sim, host) && sim.hosts[host].rival.is_none());
    sim.ledger.prunable_since = can_prune.then(|| sim.ledger.prunable_since.unwrap_or(now));

    let delay = sim.setup.policy().prune_interval + PRUNE_DELAY;
    if sim.ledger.prunable_since.is_none_or(|since| now.since(since) < delay) {
        return;
    }

    let max_age = sim.setup.retention.steps.last().map_or(Duration::ZERO, |tier| tier.age) + delay;
    let overdue = sim.store.snapshots.iter().filter(|snapshot| now.since(snapshot.taken_at) > max_age).count();
    if overdue > KEPT_PER_HISTORY * (1 + sim.ledger.histories) {
        sim.breach("bounds", &format!("the store keeps {overdue} expired snapshots"));
    }
}
