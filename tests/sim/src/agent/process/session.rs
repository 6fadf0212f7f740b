//! Models a writer's snapshots, drills and audits.

use super::deltas::DeltaWriter;
use super::{Process, Work};
use crate::agent::store::Snapshot;
use crate::agent::{COPY, Sim, invariants};
use e2d_agent::drill::{Votes, members_to_ask};
use e2d_agent::{Assignments, Outcome};
use e2d_core::base::id::{Digest, SnapshotId};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::{Action, Kind};
use e2d_core::observe::Proof;
use e2d_core::protocol::audit::{self, Duty};
use rand::RngExt;
use std::time::Duration;

const AUDIT_RETRY_DELAY: Duration = Duration::from_secs(10);

pub(in crate::agent) struct Session {
    pub(in crate::agent) number: u64,
    pub(super) deltas: DeltaWriter,
    pub(super) is_uploading: bool,
    pub(in crate::agent) last_upload_at: Moment,
    /// The last audit, and when it started.
    audited: Option<(Duty, Moment)>,
    is_auditing: bool,
}

pub(in crate::agent) enum SessionWork {
    WriteDelta,
    DeltaPut(bool),
    BeginSnapshot,
    SnapshotUploaded(Box<Snapshot>),
    SnapshotRead(SnapshotId),
    Drilled(SnapshotId),
    Audited(Box<Duty>, Moment),
}

impl Process {
    pub(in crate::agent) fn session_number(&self) -> Option<u64> {
        self.session.as_ref().map(|session| session.number)
    }

    pub(super) fn start_session(&mut self, sim: &mut Sim) {
        sim.ledger.was_copy_the_writer |= self.cluster(sim) == COPY;
        self.started += 1;
        self.session = Some(Session {
            number: self.started,
            deltas: DeltaWriter::default(),
            is_uploading: false,
            last_upload_at: Moment::default(),
            audited: None,
            is_auditing: false,
        });
        self.agent.allow_drills();
        self.request_hashes(sim);
        self.continue_after(sim, Duration::ZERO, SessionWork::WriteDelta);
    }

    pub(super) fn continue_after(&self, sim: &mut Sim, delay: Duration, work: SessionWork) {
        if let Some(number) = self.session_number() {
            self.schedule(sim, delay, Work::Session(number, work));
        }
    }

    pub(super) fn start_action(&mut self, sim: &mut Sim, action: &Action) {
        let (delay, work) = match action {
            Action::Drill { archive } => {
                invariants::on_download(sim, self.owner.host);
                (2 * sim.transfer_time(self.owner.host), SessionWork::Drilled(*archive))
            }
            _ => (sim.latency(self.owner.host), SessionWork::BeginSnapshot),
        };
        self.continue_after(sim, delay, work);
    }

    pub(super) fn advance_session(&mut self, sim: &mut Sim, work: SessionWork) {
        let (kind, result) = match work {
            SessionWork::WriteDelta => return self.write_delta(sim),
            SessionWork::DeltaPut(is_stored) => return self.on_delta_put(sim, is_stored),
            SessionWork::Audited(duty, at) => return self.on_audited(sim, &duty, at),
            SessionWork::BeginSnapshot => (Kind::Archive, self.begin_snapshot(sim).err().map(Err)),
            SessionWork::SnapshotUploaded(snapshot) => {
                (Kind::Archive, self.store_snapshot(sim, *snapshot).err().map(Err))
            }
            SessionWork::SnapshotRead(id) => (Kind::Archive, Some(self.verify(sim, id))),
            SessionWork::Drilled(id) => (Kind::Drill, Some(self.drill(sim, id))),
        };

        if let Some(result) = result {
            sim.note(|| format!("agent{} {kind:?}: {result:?}", self.owner.host));
            self.agent.on_action_done(kind, result.map_err(str::to_owned));
        }
    }

    fn check_writable(&self, sim: &mut Sim) -> Result<(), &'static str> {
        let is_writable = sim.reaches_store(self.owner.host) && !sim.store.is_full && self.passes_fence(sim);
        if is_writable { Ok(()) } else { Err("cannot write to the store") }
    }

    fn begin_snapshot(&mut self, sim: &mut Sim) -> Result<(), &'static str> {
        let member = self.serving_member(sim).ok_or("etcd does not answer")?;
        let membership = self.agent.world.state.place.ok_or("no epoch")?;
        self.check_writable(sim)?;

        // A new snapshot would stay unverified too.
        let newest = sim.store.newest_snapshot(membership.epoch);
        let unverified = newest.filter(|snapshot| !snapshot.is_verified && !snapshot.has_failed_drill);
        let is_recent =
            unverified.is_some_and(|snapshot| sim.now().since(snapshot.taken_at) < sim.setup.snapshot_interval);
        if is_recent && sim.hosts[self.owner.host].is_disk_full {
            return Err("the scratch disk is full");
        }

        let cluster = &sim.clusters[self.cluster(sim)];
        let snapshot = Snapshot {
            id: SnapshotId(Digest(sim.rng.random())),
            lineage: membership.lineage,
            epoch: membership.epoch,
            keys: cluster.keys,
            position: cluster.position(),
            taken_at: sim.now(),
            is_corrupt: cluster.members[member].is_corrupt,
            is_verified: false,
            has_failed_drill: false,
        };
        self.set_uploading(true);
        let delay = sim.transfer_time(self.owner.host);
        self.continue_after(sim, delay, SessionWork::SnapshotUploaded(Box::new(snapshot)));
        Ok(())
    }

    fn set_uploading(&mut self, is_uploading: bool) {
        if let Some(session) = &mut self.session {
            session.is_uploading = is_uploading;
        }
    }

    fn store_snapshot(&mut self, sim: &mut Sim, snapshot: Snapshot) -> Result<(), &'static str> {
        self.set_uploading(false);
        self.check_writable(sim)?;

        invariants::on_backup(
            sim,
            self.owner,
            self.session_number().unwrap_or_default(),
            snapshot.epoch,
            snapshot.keys,
        );
        sim.store.snapshots.push(snapshot);
        sim.store.reindex(&sim.histories);
        if sim.hosts[self.owner.host].is_disk_full {
            return Err("the scratch disk is full");
        }

        invariants::on_download(sim, self.owner.host);
        let delay = sim.transfer_time(self.owner.host) / 2;
        self.continue_after(sim, delay, SessionWork::SnapshotRead(snapshot.id));
        Ok(())
    }

    fn verify(&self, sim: &mut Sim, id: SnapshotId) -> Result<Outcome, &'static str> {
        self.check_writable(sim)?;
        let snapshot =
            sim.store.snapshots.iter_mut().find(|snapshot| snapshot.id == id).ok_or("the snapshot is gone")?;
        snapshot.is_verified = true;

        let revision = snapshot.keys.revision;
        if snapshot.is_corrupt {
            sim.ledger.rot_hidden_at = sim.queue.now();
        }
        sim.store.reindex(&sim.histories);
        Ok(Outcome::Snapshot(revision))
    }

    fn drill(&self, sim: &mut Sim, id: SnapshotId) -> Result<Outcome, &'static str> {
        let own = self.serving_member(sim).ok_or("etcd does not answer")?;
        self.check_writable(sim)?;

        let cluster = &sim.clusters[self.cluster(sim)];
        let others: Vec<_> = self.endpoints(sim).filter(|member| *member != own && cluster.serves(*member)).collect();

        let mut hashes = members_to_ask(&own, &others).map(|member| cluster.members[*member].is_corrupt);
        let mut votes = Votes::new(hashes.next().ok_or("no member answers")?);
        hashes.for_each(|hash| votes.add(hash));
        let is_hash_corrupt = votes.trusted();

        let snapshot =
            sim.store.snapshots.iter_mut().find(|snapshot| snapshot.id == id).ok_or("the snapshot is gone")?;
        let passed = snapshot.is_corrupt == is_hash_corrupt;
        (snapshot.is_verified, snapshot.has_failed_drill) = (passed, !passed);

        sim.store.drill = Some((snapshot.epoch, sim.queue.now(), passed));
        sim.store.reindex(&sim.histories);
        if !passed {
            sim.ledger.damaged_at = Some(sim.now());
        }
        Ok(Outcome::Drilled { passed })
    }

    pub(super) fn assign_session_work(&mut self, sim: &mut Sim, assignments: &Assignments) {
        let now = sim.now();
        let Some(session) = &mut self.session else { return };
        session.deltas.wanted = assignments.deltas;

        let Some(duty) = assignments.audit.filter(|_| !session.is_auditing) else { return };
        let is_recent = |(last, at): (Duty, Moment)| {
            last.snapshot_at == duty.snapshot_at && now.since(at) < sim.setup.audit_interval()
        };
        if !session.audited.is_some_and(is_recent) {
            (session.audited, session.is_auditing) = (Some((duty, now)), true);
            let work = Work::Session(session.number, SessionWork::Audited(Box::new(duty), now));
            self.request(sim, work);
        }
    }

    fn on_audited(&mut self, sim: &Sim, duty: &Duty, at: Moment) {
        let Some(session) = &mut self.session else { return };
        session.is_auditing = false;
        if !sim.reaches_store(self.owner.host) {
            session.audited = Some((*duty, at + AUDIT_RETRY_DELAY - sim.setup.audit_interval()));
            self.agent.on_audit_failed();
            return self.agent.request_store_poll();
        }

        let point = sim.store.restore_point(&sim.histories, duty.membership.epoch);
        let proof = point.map_or(Proof::Inconclusive, |point| self.prove(sim, &point));
        let end = point.map(|point| sim.histories.checkpoint(point.keys, point.base.is_corrupt));
        let has_other_history = point.is_some_and(|point| sim.store.has_other_history(&sim.histories, &point));

        self.agent.on_audit(duty, proof, end.map(|end| end.checksum), has_other_history);
        self.agent.world.observe_proof(proof, has_other_history, at);
        self.agent.world.observe_audit(duty, at, point.map(|point| point.keys.revision));
        if audit::loss(&self.agent.world).is_some() {
            self.agent.request_store_poll();
        }

        if let Some(session) = self.session.as_mut().filter(|_| proof == Proof::Inconclusive) {
            session.audited = Some((*duty, at + AUDIT_RETRY_DELAY - sim.setup.audit_interval()));
        }
    }
}
