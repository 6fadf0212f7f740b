//! Models the backup store and its replica.

use super::etcd::{CLUSTER_ID, Histories, Keys};
use super::process::{SessionWork, Work};
use super::{Event, Link, Owner, Sim, invariants};
use e2d_agent::lease::{self, Lease, REQUEST_TIMEOUT, Response};
use e2d_agent::lineage::Recorded;
use e2d_core::base::id::{Epoch, LineageId, NodeId, Revision, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::observe::{DrillInfo, SnapshotInfo, StoreView, StoredBranches, Version};
use e2d_core::protocol::retention::{DeltaEntry, Retention, Rules, SnapshotEntry};
use e2d_core::state::branches::BranchId;
use e2d_core::state::epoch_log::Position;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug)]
pub(super) struct Snapshot {
    pub(super) id: SnapshotId,
    pub(super) lineage: LineageId,
    pub(super) epoch: Epoch,
    pub(super) keys: Keys,
    pub(super) position: Position,
    pub(super) taken_at: Moment,
    pub(super) is_corrupt: bool,
    pub(super) is_verified: bool,
    pub(super) has_failed_drill: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Delta {
    pub(super) epoch: Epoch,
    pub(super) branch: Option<BranchId>,
    pub(super) follows: Revision,
    /// The state after its last change.
    pub(super) keys: Keys,
    /// Whether its checksums come from a corrupt member.
    pub(super) is_corrupt: bool,
    pub(super) written_at: Moment,
}

/// What a restore gets.
#[derive(Clone, Copy, Debug)]
pub(super) struct RestorePoint {
    pub(super) base: Snapshot,
    pub(super) keys: Keys,
    /// Whether the deltas are of several histories.
    pub(super) is_mixed: bool,
    /// Whether some of the backups are from a corrupt member, and others are not.
    pub(super) has_mixed_sources: bool,
}

#[derive(Default)]
pub(super) struct Store {
    pub(super) is_down: bool,
    /// Other files have filled the disk, and only pruning makes room.
    pub(super) is_full: bool,
    versions: u64,
    pub(super) lease: Option<(Version, Box<Lease>)>,
    pub(super) lineage: Option<(Version, Recorded)>,
    pub(super) branches: StoredBranches,
    /// The last delta that the branch record has excluded. The other fields have only live backups.
    pub(super) left_out: Option<Delta>,
    /// Ordered by epoch and revision.
    pub(super) snapshots: Vec<Snapshot>,
    /// By epoch, last revision and the revision before the first.
    pub(super) deltas: BTreeMap<(Epoch, Revision, Revision), Delta>,
    pub(super) drill: Option<(Epoch, Moment, bool)>,
    /// The latest verified snapshot with its deltas. It is cached, because every step needs it.
    pub(super) latest: Option<RestorePoint>,
}

#[derive(Default)]
pub(super) struct Replica {
    pub(super) is_down: bool,
    pub(super) lineage: Option<Recorded>,
    pub(super) reaches: Option<(Epoch, Revision)>,
}

/// The requests whose fate does not depend on their sender.
pub(super) enum Request {
    Lease(lease::Request),
    PutDelta { session: u64, delta: Delta },
}

pub(super) fn serve(sim: &mut Sim, owner: Owner, request: Request) {
    let is_reachable = sim.reaches_store(owner.host);
    let is_write = !matches!(request, Request::Lease(lease::Request::Read));
    let is_applied = is_reachable && !(is_write && sim.store.is_full);
    let is_reply_lost = is_write && sim.hosts[owner.host].link == Link::LosesReplies;
    let has_succeeded = is_applied && !is_reply_lost;

    let reply = match request {
        Request::Lease(request) => {
            let response = is_applied.then(|| sim.store.serve_lease(request)).filter(|_| has_succeeded);
            Work::Lease(response.unwrap_or_else(|| Response::Failed("the store failed".to_owned())))
        }
        Request::PutDelta { session, delta } => {
            if is_applied && sim.store.is_live(&delta) {
                invariants::on_backup(sim, owner, session, delta.epoch, delta.keys);
                sim.store.put_delta(&sim.histories, delta);
            } else if is_applied {
                sim.store.left_out = Some(delta);
            }
            Work::Session(session, SessionWork::DeltaPut(has_succeeded))
        }
    };

    let delay = if is_reply_lost { REQUEST_TIMEOUT } else { sim.latency(owner.host) };
    sim.queue.after(delay, Event::Work(owner, reply));
}

pub(super) fn unix_seconds(time: Moment) -> i64 {
    (time.0 / 1_000_000).cast_signed()
}

impl Store {
    pub(super) fn next_version(&mut self) -> Version {
        self.versions += 1;
        Version(self.versions.to_string())
    }

    fn serve_lease(&mut self, request: lease::Request) -> Response {
        match (request, &self.lease) {
            (lease::Request::Read, None) => Response::Missing,
            (lease::Request::Read, Some((version, lease))) => Response::Found(version.clone(), Some(lease.clone())),
            (lease::Request::Write { lease, expected }, stored) => {
                if expected.as_ref() != stored.as_ref().map(|(version, _)| version) {
                    return Response::Conflict;
                }
                let version = self.next_version();
                self.lease = Some((version.clone(), lease));
                Response::Written(version)
            }
        }
    }

    pub(super) fn lease_holder(&self) -> Option<NodeId> {
        self.lease.as_ref().filter(|(_, lease)| !lease.released).map(|(_, lease)| lease.node)
    }

    pub(super) fn recorded(&self) -> Option<&Recorded> {
        self.lineage.as_ref().map(|(_, recorded)| recorded)
    }

    pub(super) fn empty(&mut self) {
        *self = Self { is_down: self.is_down, versions: self.versions, ..Self::default() };
    }

    fn is_live(&self, delta: &Delta) -> bool {
        let history = self.branches.branches.history(delta.epoch, CLUSTER_ID, None);
        history.contains(BranchId::nonce(delta.branch, 0), delta.keys.revision)
    }

    /// Sets aside the backups that have arrived between a writer's listing and the start of its branch.
    pub(super) fn end_branch(&mut self, histories: &Histories, epoch: Epoch, last: Revision) {
        let late = self.deltas.extract_if(.., |_, delta| delta.epoch == epoch && delta.keys.revision > last).last();
        self.left_out = late.map(|(_, delta)| delta).or(self.left_out);

        self.snapshots.retain(|snapshot| snapshot.epoch != epoch || snapshot.keys.revision <= last);
        self.reindex(histories);
    }

    /// Returns whether an ended branch has changes after a restore point's snapshot that the restore point lacks.
    pub(super) fn has_other_history(&self, histories: &Histories, point: &RestorePoint) -> bool {
        self.left_out.is_some_and(|late| {
            let follows_snapshot = late.epoch == point.base.epoch && late.keys.revision > point.base.keys.revision;
            follows_snapshot && !histories.contains(point.keys, late.keys)
        })
    }

    /// Returns the epoch's newest snapshot, verified or not.
    pub(super) fn newest_snapshot(&self, epoch: Epoch) -> Option<Snapshot> {
        self.snapshots.iter().rfind(|snapshot| snapshot.epoch == epoch).copied()
    }

    /// Lists the deltas that end after a revision.
    pub(super) fn deltas_after(&self, epoch: Epoch, revision: Revision) -> impl DoubleEndedIterator<Item = &Delta> {
        let first = (epoch, Revision(revision.0 + 1), Revision(0));
        self.deltas.range(first..(epoch.next(), Revision(0), Revision(0))).map(|(_, delta)| delta)
    }

    /// Applies every delta that connects to `point`, up to a revision.
    pub(super) fn replay(&self, histories: &Histories, mut point: RestorePoint, until: Revision) -> RestorePoint {
        for delta in self.deltas_after(point.base.epoch, point.keys.revision) {
            let reached = point.keys.revision;
            if reached >= until || delta.follows > reached || delta.keys.revision <= reached {
                continue;
            }
            point.has_mixed_sources |= delta.is_corrupt != point.base.is_corrupt;
            point.is_mixed |= !histories.contains(delta.keys, point.keys);
            point.keys = histories.at(delta.keys, delta.keys.revision.min(until));
        }
        point
    }

    pub(super) fn restore(&self, histories: &Histories, base: Snapshot, until: Revision) -> RestorePoint {
        self.replay(histories, RestorePoint { base, keys: base.keys, is_mixed: false, has_mixed_sources: false }, until)
    }

    /// Returns what a restore of one epoch gets.
    pub(super) fn restore_point(&self, histories: &Histories, epoch: Epoch) -> Option<RestorePoint> {
        self.latest.filter(|latest| latest.base.epoch == epoch).or_else(|| {
            let base = self.snapshots.iter().rfind(|snapshot| snapshot.epoch == epoch && snapshot.is_verified)?;
            Some(self.restore(histories, *base, Revision(i64::MAX)))
        })
    }

    /// Call it after any change but a new delta.
    pub(super) fn reindex(&mut self, histories: &Histories) {
        self.snapshots.sort_by_key(|snapshot| (snapshot.epoch, snapshot.keys.revision));
        let base = self.snapshots.iter().rfind(|snapshot| snapshot.is_verified);
        self.latest = base.map(|base| self.restore(histories, *base, Revision(i64::MAX)));
    }

    fn put_delta(&mut self, histories: &Histories, delta: Delta) {
        self.deltas.insert((delta.epoch, delta.keys.revision, delta.follows), delta);
        match self.latest {
            Some(latest) if delta.follows >= latest.keys.revision => {
                self.latest = Some(self.replay(histories, latest, Revision(i64::MAX)));
            }
            _ => self.reindex(histories),
        }
    }

    pub(super) fn view(&self, histories: &Histories, now: Moment) -> StoreView {
        let lineage = self.lineage.as_ref().map(|(version, recorded)| (recorded.lineage.clone(), version.clone()));
        let current = lineage.as_ref().and_then(|(lineage, _)| self.restore_point(histories, lineage.epoch));
        let list = |snapshot: &Snapshot| SnapshotInfo {
            id: snapshot.id,
            lineage: snapshot.lineage,
            epoch: snapshot.epoch,
            revision: snapshot.keys.revision,
            // Only the highest of these matters.
            reaches: current
                .filter(|point| point.base.id == snapshot.id)
                .map_or(snapshot.keys, |point| point.keys)
                .revision,
            term: 1,
            index: snapshot.position.index,
            node: NodeId(1),
            verified: snapshot.is_verified,
            etcd_minor: None,
            size_bytes: 1 << 20,
            sealed: false,
        };

        StoreView {
            lineage,
            archives: self.snapshots.iter().map(list).collect(),
            drill: self.drill.map(|(epoch, at, passed)| DrillInfo { epoch, ago: now.since(at), passed }),
            ..StoreView::default()
        }
    }

    /// Deletes what the real retention policy says, and returns the deleted snapshots.
    pub(super) fn prune(&mut self, histories: &Histories, rules: &Rules, now: Moment) -> Vec<Snapshot> {
        let Some((_, Recorded { lineage, log })) = &self.lineage else { return Vec::new() };
        let entry = |snapshot: &Snapshot| SnapshotEntry {
            id: snapshot.id,
            epoch: snapshot.epoch,
            revision: snapshot.keys.revision,
            taken_at: unix_seconds(snapshot.taken_at),
            verified: snapshot.is_verified,
            unusable: false,
        };
        let entries: Vec<_> =
            self.snapshots.iter().filter(|snapshot| snapshot.lineage == lineage.lineage).map(entry).collect();
        let retention = Retention::new(&entries, lineage, log, unix_seconds(now), rules);

        let expired = retention.expired_snapshots();
        let deleted: Vec<_> = self.snapshots.extract_if(.., |snapshot| expired.contains(&snapshot.id)).collect();
        self.deltas.retain(|&(epoch, last, follows), delta| {
            !retention.is_delta_expired(&DeltaEntry {
                epoch,
                follows,
                last,
                written_at: unix_seconds(delta.written_at),
            })
        });

        self.is_full &= deleted.is_empty();
        self.reindex(histories);
        deleted
    }
}
