//! Models the work before a session: comparing etcd with the backups, and beginning an epoch.

use super::{Process, Work};
use crate::agent::etcd::{CLUSTER_ID, Keys};
use crate::agent::store::{RestorePoint, Snapshot};
use crate::agent::{Mutant, Sim, invariants};
use e2d_agent::continuity::{
    Compared, Comparison, Discontinuity, Finding, Method, Opinion, StoredEpoch, judge_difference,
};
use e2d_agent::lineage::{Epochs, NewEpoch, Recorded, ReplicaLineage};
use e2d_agent::{Checksum, Code, Problem};
use e2d_core::base::id::{Epoch, Revision};
use e2d_core::observe::Version;
use e2d_core::state::lineage::Lineage;
use rand::RngExt;

pub(in crate::agent) enum TaskWork {
    ReadStore(Comparison),
    /// The database is downloaded and replayed.
    CompareKeys(Comparison, Box<RestorePoint>),
    BeginEpoch(NewEpoch),
}

/// The store as the last comparison read it.
pub(super) struct Opened {
    epochs: Epochs,
    version: Option<Version>,
    /// Whether the replica was unreachable, and the host had never seen an epoch.
    cannot_know_lineage: bool,
}

/// `Ok(None)` means that the comparison continues.
type Progress = Result<Option<Finding>, &'static str>;

impl Process {
    pub(super) fn start_task(&mut self, sim: &mut Sim, work: TaskWork) {
        self.started += 1;
        self.task = Some(self.started);
        self.request(sim, Work::Task(self.started, work));
    }

    pub(super) fn advance_task(&mut self, sim: &mut Sim, work: TaskWork) {
        let (comparison, progress) = match work {
            TaskWork::ReadStore(comparison) => (comparison, self.begin_comparison(sim, comparison)),
            TaskWork::CompareKeys(comparison, point) => (comparison, self.compare_keys(sim, &point)),
            TaskWork::BeginEpoch(epoch) => {
                let begun = self.begin_epoch(sim, epoch).map_err(problem);
                self.task = None;
                return self.agent.on_epoch_begun(begun);
            }
        };

        let Some(finding) = progress.transpose() else { return };
        let compared = finding.and_then(|finding| self.finish_comparison(sim, comparison, finding));
        sim.note(|| {
            format!("agent{} finds {:?}", self.owner.host, compared.as_ref().map(|compared| &compared.finding))
        });
        self.task = None;
        self.agent.on_compared(compared.map_err(problem));
    }

    fn begin_comparison(&mut self, sim: &mut Sim, comparison: Comparison) -> Progress {
        self.has_compared_all_keys = false;
        self.serving_member(sim).ok_or("etcd does not answer")?;
        if let (Method::Checksum { after, expected }, Some(until)) = (comparison.method, comparison.until) {
            return Ok(Some(self.compare_checksum(sim, after, until, expected)));
        }

        let (epoch, claim) = match self.open_store(sim)?.current() {
            Ok(lineage) => (lineage.epoch, lineage.claim.nonce),
            Err(why) => return Ok(Some(Finding::Broken(why))),
        };
        let Some(base) = sim.store.newest_snapshot(epoch) else {
            return Ok(Some(Finding::Broken(Discontinuity::NoSnapshot)));
        };

        let proved = match comparison.method {
            Method::Deltas { claim: proved_claim, after } if proved_claim == claim => Some(after),
            _ => None,
        };
        let known = base.keys.revision.max(proved.unwrap_or_default());
        let last_stored = sim.store.deltas_after(epoch, known).next_back().map_or(known, |delta| delta.keys.revision);
        let target = comparison.until.unwrap_or(last_stored);

        match (proved, comparison.method) {
            (Some(after), _) => Ok(Some(self.compare_deltas(sim, epoch, after, target))),
            (None, Method::AllKeys) => self.download(sim, comparison, base, target.max(base.keys.revision)),
            (None, _) => Ok(Some(Finding::ChangesDiffer)),
        }
    }

    fn open_store(&mut self, sim: &mut Sim) -> Result<&Epochs, &'static str> {
        if !sim.reaches_store(self.owner.host) {
            return Err("the store is unreachable");
        }

        let mut epochs = Epochs::new(CLUSTER_ID, sim.store.recorded().cloned(), sim.store.lineage.is_some());
        if !sim.is(Mutant::EmptiedStoreStartsLineage) {
            let replica = if epochs.is_empty() { read_replica(sim) } else { ReplicaLineage::None };
            epochs.remember(replica, self.remembered.clone());
        }
        if let Some(latest) = epochs.latest() {
            self.remember(sim, latest);
        }

        let cannot_know_lineage = sim.replica.is_down && sim.hosts[self.owner.host].last_epoch.is_none();
        let version = sim.store.lineage.as_ref().map(|(version, _)| version.clone());
        Ok(&self.opened.insert(Opened { epochs, version, cannot_know_lineage }).epochs)
    }

    fn remember(&mut self, sim: &mut Sim, seen: &Recorded) {
        sim.hosts[self.owner.host].last_epoch = Some(seen.clone());
        self.remembered = Some(seen.clone());
    }

    fn compare_checksum(&self, sim: &Sim, after: Revision, until: Revision, expected: Checksum) -> Finding {
        let cluster = &sim.clusters[self.cluster(sim)];
        if cluster.keys.revision < until {
            Finding::ChangesDiffer
        } else if after < cluster.compacted {
            Finding::ChangesUnavailable
        } else if sim.histories.checksum(sim.histories.at(cluster.keys, until), after) == expected {
            Finding::Continues(until)
        } else {
            Finding::ChangesDiffer
        }
    }

    fn compare_deltas(&self, sim: &Sim, epoch: Epoch, after: Revision, until: Revision) -> Finding {
        if until <= after {
            return Finding::Continues(after);
        }

        let mut expected = Checksum::default();
        let mut summed = after;
        for delta in sim.store.deltas_after(epoch, after) {
            let last = delta.keys.revision.min(until);
            if delta.follows <= summed && summed < last {
                expected += sim.histories.checksum(sim.histories.at(delta.keys, last), summed);
                summed = last;
            }
        }
        if summed < until { Finding::ChangesUnavailable } else { self.compare_checksum(sim, after, until, expected) }
    }

    fn download(&mut self, sim: &mut Sim, comparison: Comparison, base: Snapshot, target: Revision) -> Progress {
        if base.is_verified
            && let Err(why) = self.read_keys(sim, target)
        {
            return Ok(Some(Finding::Broken(why)));
        }
        if sim.hosts[self.owner.host].is_disk_full {
            return Err("the scratch disk is full");
        }

        let point = sim.store.restore(&sim.histories, base, target);
        if point.keys.revision < target {
            return Ok(Some(Finding::Broken(Discontinuity::Unreadable("a delta is missing".to_owned()))));
        }

        invariants::on_download(sim, self.owner.host);
        let delay = sim.transfer_time(self.owner.host);
        self.schedule(sim, delay, Work::Task(self.started, TaskWork::CompareKeys(comparison, Box::new(point))));
        Ok(None)
    }

    fn read_keys(&self, sim: &Sim, revision: Revision) -> Result<Keys, Discontinuity> {
        let cluster = &sim.clusters[self.cluster(sim)];
        if revision > cluster.keys.revision {
            return Err(Discontinuity::Behind(revision));
        }
        if revision < cluster.compacted {
            return Err(Discontinuity::Compacted(revision));
        }
        Ok(sim.histories.at(cluster.keys, revision))
    }

    fn compare_keys(&mut self, sim: &Sim, point: &RestorePoint) -> Progress {
        let own = self.serving_member(sim).ok_or("etcd does not answer")?;
        let revision = point.keys.revision;
        let is_same_history = match self.read_keys(sim, revision) {
            Ok(keys) => !point.is_mixed && sim.histories.contains(keys, point.keys),
            Err(why) => return Ok(Some(Finding::Broken(why))),
        };

        self.has_compared_all_keys = true;
        let cluster = &sim.clusters[self.cluster(sim)];
        let is_corrupt = |member: usize| cluster.members[member].is_corrupt;
        let has_backups_keys = |member| is_same_history && is_corrupt(member) == point.base.is_corrupt;
        if has_backups_keys(own) {
            return Ok(Some(Finding::Continues(revision)));
        }

        let opinion = |member| {
            if !cluster.serves(member) {
                Opinion::NoAnswer
            } else if has_backups_keys(member) {
                Opinion::AsBackups
            } else if is_corrupt(member) == is_corrupt(own) {
                Opinion::AsConnectedMember
            } else {
                Opinion::Neither
            }
        };
        let others = self.endpoints(sim).filter(|member| *member != own && !sim.is(Mutant::OneMemberDecides));
        Ok(Some(judge_difference(revision, &others.map(opinion).collect::<Vec<_>>())))
    }

    fn finish_comparison(&self, sim: &Sim, comparison: Comparison, finding: Finding) -> Result<Compared, &'static str> {
        let has_read_store = !matches!(comparison.method, Method::Checksum { .. });
        let latest = self.opened.as_ref().filter(|_| has_read_store).and_then(|opened| opened.epochs.latest());
        let Some(latest) = latest else { return Ok(Compared { stored: None, finding }) };
        if !sim.reaches_store(self.owner.host) {
            return Err("the store is unreachable");
        }

        let epoch = latest.lineage.epoch;
        if let (Finding::Continues(revision), None) = (&finding, comparison.until)
            && sim.store.deltas_after(epoch, *revision).next().is_some()
        {
            return Err("a previous writer's delta has arrived");
        }

        let stored = StoredEpoch {
            lineage: Box::new(latest.lineage.clone()),
            position: sim.store.newest_snapshot(epoch).map(|snapshot| snapshot.position).or(latest.start_position()),
            etcd: sim.clusters[self.cluster(sim)].position(),
        };
        Ok(Compared { stored: Some(stored), finding })
    }

    fn begin_epoch(&mut self, sim: &mut Sim, mut epoch: NewEpoch) -> Result<Lineage, &'static str> {
        let Opened { epochs, version, cannot_know_lineage } = self.opened.as_ref().ok_or("the store was not read")?;
        if !sim.reaches_store(self.owner.host) || sim.store.is_full || !self.passes_fence(sim) {
            return Err("cannot write the lineage object");
        }
        if sim.store.lineage.as_ref().map(|(stored, _)| stored) != version.as_ref() {
            return Err("the lineage object has changed");
        }

        let last_delta = sim.store.deltas.values().next_back().map(|delta| delta.epoch);
        let last_used = sim.store.snapshots.last().map(|snapshot| snapshot.epoch).max(last_delta);
        let began_at = (sim.now().0 / 1_000).cast_signed();
        let number = epochs.next_number(began_at).max(last_used.unwrap_or_default().next());
        sim.ledger.has_lost_lineage |= *cannot_know_lineage && sim.replica.lineage.is_some();

        epoch.continues_previous &= !sim.is(Mutant::EveryGapIsKept);
        let recorded: Recorded = epochs.begin(&epoch, number, began_at, || sim.rng.random());
        invariants::on_epoch(sim, self, &recorded);
        sim.store.lineage = Some((sim.store.next_version(), recorded.clone()));
        self.remember(sim, &recorded);
        Ok(recorded.lineage)
    }
}

fn read_replica(sim: &Sim) -> ReplicaLineage {
    match &sim.replica.lineage {
        _ if sim.replica.is_down && sim.is(Mutant::UnreachableReplicaIsEmpty) => ReplicaLineage::None,
        _ if sim.replica.is_down && sim.setup.has_replica => ReplicaLineage::Unreachable,
        Some(copy) => ReplicaLineage::Found(Box::new(copy.clone())),
        None => ReplicaLineage::None,
    }
}

fn problem(message: &str) -> Problem {
    Problem::new(Code::ContinuityUnknown, message)
}
