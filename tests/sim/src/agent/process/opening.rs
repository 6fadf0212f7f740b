//! Models the work before a session: comparing etcd with the backups, and beginning an epoch and a branch.

use super::{Process, Work};
use crate::agent::etcd::CLUSTER_ID;
use crate::agent::store::Snapshot;
use crate::agent::{Mutant, Sim, invariants};
use e2d_agent::continuity::{Compared, Comparison, Discontinuity, Finding, Opinion, StoredEpoch, judge_difference};
use e2d_agent::lineage::{Epochs, NewEpoch, Recorded, ReplicaLineage};
use e2d_agent::{Checkpoint, Code, Problem};
use e2d_core::base::id::Nonce;
use e2d_core::decision::step::NewBranch;
use e2d_core::observe::{StoredBranches, Version};
use e2d_core::state::lineage::Lineage;
use rand::RngExt;
use std::time::Duration;

pub(in crate::agent) enum TaskWork {
    ReadStore(Comparison),
    /// All of etcd's keys have been read.
    CompareKeys(Comparison, Checkpoint),
    BeginEpoch(NewEpoch),
    BeginBranch(Box<NewBranch>),
}

/// The store as the last comparison read it.
pub(super) struct Opened {
    epochs: Epochs,
    version: Option<Version>,
    record: StoredBranches,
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
            TaskWork::CompareKeys(comparison, backups) => (comparison, self.compare_keys(sim, backups)),
            TaskWork::BeginEpoch(epoch) => {
                let begun = self.begin_epoch(sim, epoch).map_err(problem);
                self.task = None;
                return self.agent.on_epoch_begun(begun);
            }
            TaskWork::BeginBranch(new) => {
                let begun = self.begin_branch(sim, &new).map_err(problem);
                self.task = None;
                return self.agent.on_branch_begun(begun);
            }
        };

        let Some(finding) = progress.transpose() else { return };
        let is_standby = self.agent.election().term().is_none();
        if is_standby && matches!(finding, Ok(Finding::Broken(Discontinuity::Compacted(_)))) {
            drop(self.checksum_at(sim, sim.clusters[self.cluster(sim)].keys.revision));
        }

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
        if let Comparison::Reported(reported) = comparison {
            return Ok(self.scan(sim, comparison, reported, Duration::ZERO));
        }

        let epoch = match self.open_store(sim)?.current() {
            Ok(lineage) => lineage.epoch,
            Err(why) => return Ok(Some(Finding::Broken(why))),
        };
        let Some(base) = sim.store.newest_snapshot(epoch) else {
            return Ok(Some(Finding::Broken(Discontinuity::NoSnapshot)));
        };

        let last_delta = sim.store.deltas_after(epoch, base.keys.revision).next_back();
        let (last, download_time) = match last_delta {
            Some(delta) => (sim.histories.checkpoint(delta.keys, delta.is_corrupt), Duration::ZERO),
            None => (sim.histories.checkpoint(base.keys, base.is_corrupt), self.read_checksum(sim, &base)?),
        };
        Ok(self.scan(sim, comparison, last, download_time))
    }

    /// Returns how long it takes to get a snapshot's checksum, which only its verification records.
    fn read_checksum(&self, sim: &mut Sim, snapshot: &Snapshot) -> Result<Duration, &'static str> {
        if snapshot.is_verified {
            return Ok(Duration::ZERO);
        }
        if sim.hosts[self.owner.host].is_disk_full {
            return Err("the scratch disk is full");
        }

        invariants::on_download(sim, self.owner.host);
        Ok(sim.transfer_time(self.owner.host))
    }

    /// Returns a finding only if etcd lacks the revision.
    fn scan(&self, sim: &mut Sim, comparison: Comparison, backups: Checkpoint, mut delay: Duration) -> Option<Finding> {
        if let Err(why) = self.check_revision(sim, backups.revision) {
            return Some(Finding::Broken(why));
        }

        if self.index_at(backups.revision).is_none() {
            invariants::on_download(sim, self.owner.host);
            delay += sim.scan_time();
        }
        self.schedule(sim, delay, Work::Task(self.started, TaskWork::CompareKeys(comparison, backups)));
        None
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
        let record = sim.store.branches.clone();
        Ok(&self.opened.insert(Opened { epochs, version, record, cannot_know_lineage }).epochs)
    }

    fn remember(&mut self, sim: &mut Sim, seen: &Recorded) {
        sim.hosts[self.owner.host].last_epoch = Some(seen.clone());
        self.remembered = Some(seen.clone());
    }

    fn compare_keys(&mut self, sim: &Sim, backups: Checkpoint) -> Progress {
        let own = self.serving_member(sim).ok_or("etcd does not answer")?;
        let revision = backups.revision;
        let found = match self.checksum_at(sim, revision) {
            Ok(found) => found,
            Err(why) => return Ok(Some(Finding::Broken(why))),
        };

        self.has_compared_all_keys = true;
        if found == backups {
            return Ok(Some(Finding::Continues(backups)));
        }

        let cluster = &sim.clusters[self.cluster(sim)];
        let keys = sim.histories.at(cluster.keys, revision);
        let opinion = |member: usize| match sim.histories.checkpoint(keys, cluster.members[member].is_corrupt) {
            _ if !cluster.serves(member) || revision < cluster.compacted => Opinion::NoAnswer,
            theirs if theirs == backups => Opinion::AsBackups,
            theirs if theirs == found => Opinion::AsConnectedMember,
            _ => Opinion::Neither,
        };
        let others = self.endpoints(sim).filter(|member| *member != own && !sim.is(Mutant::OneMemberDecides));
        Ok(Some(judge_difference(revision, &others.map(opinion).collect::<Vec<_>>())))
    }

    fn finish_comparison(&self, sim: &Sim, comparison: Comparison, finding: Finding) -> Result<Compared, &'static str> {
        let Some(opened) = self.opened.as_ref().filter(|_| comparison == Comparison::LastBackup) else {
            return Ok(finding.into());
        };
        if !sim.reaches_store(self.owner.host) {
            return Err("the store is unreachable");
        }

        let stored = opened.epochs.latest().map(|latest| {
            let at_snapshot = sim.store.newest_snapshot(latest.lineage.epoch).map(|snapshot| snapshot.position);
            StoredEpoch {
                lineage: Box::new(latest.lineage.clone()),
                position: at_snapshot.or(latest.start_position()),
                etcd: sim.clusters[self.cluster(sim)].position(),
            }
        });
        Ok(Compared { stored, record: opened.record.clone(), ..finding.into() })
    }

    fn begin_branch(&self, sim: &mut Sim, new: &NewBranch) -> Result<StoredBranches, &'static str> {
        if !sim.reaches_store(self.owner.host) || sim.store.is_full || !self.passes_fence(sim) {
            return Err("cannot write the branch record");
        }
        if sim.store.branches.version != new.replaces {
            return Err("the branch record has changed");
        }

        let record = StoredBranches::new(new.record.with_branch(new.branch, Nonce(0)), Some(sim.store.next_version()));
        if !sim.is(Mutant::BranchesAreIgnored) {
            sim.store.branches = record.clone();
            sim.store.end_branch(&sim.histories, new.branch.epoch, new.branch.from);
        }
        invariants::on_branch(sim, self.owner.host);
        Ok(record)
    }

    fn begin_epoch(&mut self, sim: &mut Sim, mut epoch: NewEpoch) -> Result<Lineage, &'static str> {
        let Opened { epochs, version, cannot_know_lineage, .. } =
            self.opened.as_ref().ok_or("the store was not read")?;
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
