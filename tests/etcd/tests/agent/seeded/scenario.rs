//! Injects each round's faults, and holds the agents' status and their store against the oracle.

use super::schedule::{self, AgentFault, Agents, EtcdFault, Round};
use super::workload::Workload;
use crate::oracle::{Oracle, State, number};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{LogGate, wait_for};
use e2d_tests_etcd::{PlainCluster, Setup, WAIT_TIMEOUT};
use jiff::Timestamp;
use serde_json::Value;
use std::time::Duration;

const MACHINES: [u8; 3] = [1, 2, 3];
/// A healthy status allows backups to be 30 s behind. The rest is the time to observe that.
const MAX_HEALTHY_LAG: Duration = Duration::from_secs(35);
/// The pause between two polls during a fault, each of which starts several processes.
const POLL_PAUSE: Duration = Duration::from_millis(700);
const SNAPSHOT: &str = "round.db";

/// The members that each agent is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Endpoints {
    /// Only the one on its machine, as with `--kubeadm`.
    Local,
    All,
}

/// A moment at which the writer reported that it had backed up everything.
struct Checkpoint {
    at: Timestamp,
    state: State,
    epoch: i64,
    writer: u8,
    /// The member that the writer reads from.
    member: u8,
}

impl Checkpoint {
    fn check_kept(&self, cluster: &PlainCluster) -> Result<()> {
        let epoch = self.epoch.to_string();
        let revision = self.state.revision.to_string();
        let by_revision = State::of_backup(cluster, &["--epoch", &epoch, "--revision", &revision])?;
        by_revision.assert_equals(&self.state, &format!("epoch {epoch}"))?;

        let refusal = match State::of_backup(cluster, &["--at", &self.at.to_string()]) {
            Ok(by_time) => return by_time.assert_equals(&self.state, &format!("the backup at {}", self.at)),
            Err(error) => error.to_string(),
        };

        // The store cannot know what etcd did after an ended epoch's last backup, so it only points to that backup.
        let ends_epoch = State::of_backup(cluster, &["--epoch", &epoch])? == self.state;
        let expected = ["HistoryUnavailable", &format!("--revision {revision}"), &format!("--epoch {epoch}")];
        ensure!(ends_epoch && expected.iter().all(|text| refusal.contains(text)), "{refusal}");
        Ok(())
    }
}

pub(super) struct Scenario {
    cluster: PlainCluster,
    endpoints: Endpoints,
    oracle: Oracle,
    workload: Workload,
}

impl Scenario {
    pub(super) fn run(seed: u64, endpoints: Endpoints) -> Result<()> {
        let cluster = Setup::new("seeded", 3).plain()?;
        let mut scenario = Self { cluster, endpoints, oracle: Oracle::default(), workload: Workload::new(seed) };
        scenario.workload.write(&scenario.cluster, 1)?;
        MACHINES.into_iter().try_for_each(|n| scenario.start_agent(n))?;

        let mut checkpoints = vec![scenario.checkpoint()?];
        for (index, round) in schedule::rounds(seed).into_iter().enumerate() {
            let before = &checkpoints[index];
            eprintln!("{} round {index}, epoch {}, writer {}: {round:?}", before.at, before.epoch, before.writer);
            let after = scenario.play(index, round, before).with_context(|| format!("round {index}: {round:?}"))?;
            checkpoints.push(after);
        }

        MACHINES.into_iter().try_for_each(|n| scenario.cluster.stop_agent(n))?;
        scenario.cluster.destroy_members()?;
        let states = scenario.oracle.check_store(&scenario.cluster)?;
        eprintln!("{states} states match etcd");

        // Whatever happened later, each backup that the status has promised must still be there.
        checkpoints.iter().try_for_each(|checkpoint| checkpoint.check_kept(&scenario.cluster))?;
        scenario.cluster.finish(&log_gate())
    }

    fn start_agent(&mut self, n: u8) -> Result<()> {
        let endpoint = self.cluster.endpoint(n);
        let mut flags = vec!["--snapshot-interval=20s", "--drill-interval=0"];
        if self.endpoints == Endpoints::Local {
            flags.extend(["--endpoints", &endpoint]);
        }
        self.cluster.start_agent(n, &flags)
    }

    fn play(&mut self, index: usize, round: Round, before: &Checkpoint) -> Result<Checkpoint> {
        let member = round.member.unwrap_or(before.member);
        let intact_member = member % 3 + 1;
        let is_affected = |n: &u8| affects(round.agents, *n == before.writer);
        let (affected, running): (Vec<u8>, Vec<u8>) = MACHINES.into_iter().partition(is_affected);
        let marker = format!("/round/{index}");

        // Unless the round waits for them, the faults find these writes in the writer's memory.
        self.cluster.save_snapshot(SNAPSHOT)?;
        self.put(1, "/round", &marker)?;
        self.workload.write(&self.cluster, 1)?;
        self.put(1, &marker, "before")?;
        if round.discards_backed_up_writes() {
            self.cluster.wait_for_backup_of(&marker, "before")?;
        }

        for &n in &affected {
            match round.agents {
                AgentFault::Freeze(_) => self.cluster.agent(n)?.freeze()?,
                _ => self.cluster.kill_agent(n),
            }
        }
        self.break_etcd(round.etcd, member, before.state.revision, &marker)?;
        self.workload.write(&self.cluster, intact_member)?;
        self.put(intact_member, &marker, "during")?;

        if !round.is_brief {
            self.check_reaction(round.etcd, member, &running, &marker)?;
        }

        self.repair_etcd(round.etcd, member)?;
        for &n in &affected {
            match round.agents {
                AgentFault::Freeze(_) => self.cluster.agent(n)?.thaw()?,
                _ => self.start_agent(n)?,
            }
        }
        self.cluster.wait_for_etcd()?;
        self.workload.write(&self.cluster, member)?;

        let after = self.checkpoint()?;
        if round.etcd.keeps_history() {
            ensure!(after.epoch == before.epoch, "epoch {} began although etcd kept its history", after.epoch);
        }
        Ok(after)
    }

    fn put(&self, member: u8, key: &str, value: &str) -> Result<()> {
        wait_for(WAIT_TIMEOUT, "etcd to accept a write", || self.cluster.etcdctl_on(member, &["put", key, value]))?;
        Ok(())
    }

    fn break_etcd(&mut self, fault: EtcdFault, member: u8, snapshot_revision: i64, marker: &str) -> Result<()> {
        match fault {
            EtcdFault::None => {}
            EtcdFault::KillMember => self.cluster.kill_member(member),
            EtcdFault::FreezeMember => self.cluster.member(member)?.freeze()?,
            EtcdFault::Partition => self.cluster.base.network().isolate(member)?,
            EtcdFault::Compact => {
                self.workload.write(&self.cluster, member)?;
                let revision = self.oracle.record(&self.cluster)?.revision;
                self.cluster.etcdctl(&["compact", "--physical", &revision.to_string()])?;
            }
            EtcdFault::Restore { bump } => self.restore(snapshot_revision, bump)?,
            EtcdFault::RestoreAndOvertake => {
                let old_revision = self.cluster.revision()?;
                self.restore(snapshot_revision, None)?;
                while self.cluster.revision()? < old_revision - 1 {
                    self.put(member, "/rewritten", marker)?;
                }
                self.put(member, marker, "before")?;
            }
            EtcdFault::Wipe => {
                self.oracle.record(&self.cluster)?;
                self.cluster.destroy_members()?;
                self.cluster.start_members(&[])?;
                self.oracle.branch(&self.cluster, 0)?;
            }
        }
        Ok(())
    }

    fn restore(&mut self, snapshot_revision: i64, bump: Option<i64>) -> Result<()> {
        self.oracle.record(&self.cluster)?;
        self.cluster.restore_members(&self.cluster.base.dir().join(SNAPSHOT), bump)?;
        self.oracle.branch(&self.cluster, snapshot_revision)
    }

    fn repair_etcd(&mut self, fault: EtcdFault, member: u8) -> Result<()> {
        match fault {
            EtcdFault::KillMember => self.cluster.start_member(member, &[]),
            EtcdFault::FreezeMember => self.cluster.member(member)?.thaw(),
            EtcdFault::Partition => Ok(self.cluster.base.network().heal_all()?),
            _ => Ok(()),
        }
    }

    /// Checks the agents that still run while the faults last: they back up the marker, or say that they cannot.
    fn check_reaction(&self, fault: EtcdFault, member: u8, running: &[u8], marker: &str) -> Result<()> {
        let lost_local_member = match fault {
            EtcdFault::Partition => true,
            EtcdFault::KillMember | EtcdFault::FreezeMember => self.endpoints == Endpoints::Local,
            _ => false,
        };
        let is_cut_off = |n: u8| lost_local_member && n == member;

        wait_for(MAX_HEALTHY_LAG, "every healthy status to be true", || {
            self.cluster.base.sleep(POLL_PAUSE);
            let is_backed_up = self.cluster.check_backup_of(marker, "during").is_ok();
            for &n in running {
                let status = self.cluster.status(n)?;
                let may_be_healthy = is_backed_up && !is_cut_off(n);
                ensure!(may_be_healthy || !is_healthy(&status), "agent {n} reports {status}");
            }
            Ok(())
        })?;

        if running.iter().any(|n| !is_cut_off(*n)) {
            self.cluster.wait_for_backup_of(marker, "during")?;
        }
        Ok(())
    }

    /// Waits until a writer is healthy and reports no lag. From that moment, a restore must equal etcd.
    fn checkpoint(&mut self) -> Result<Checkpoint> {
        let (state, writer, status) = wait_for(WAIT_TIMEOUT, "a healthy writer without lag", || -> Result<_> {
            self.cluster.base.sleep(POLL_PAUSE);
            let state = self.oracle.record(&self.cluster)?;
            let (writer, status) = self.only_writer()?;

            let is_current = status["revision"] == state.revision && status["store"]["lag_revisions"] == 0;
            ensure!(is_healthy(&status) && is_current, "etcd is at revision {}: {status}", state.revision);
            Ok((state, writer, status))
        })?;

        State::of_backup(&self.cluster, &[])?.assert_equals(&state, "the latest backup")?;
        State::of_restore(&self.cluster)?.assert_equals(&state, "the restored etcd")?;
        for n in MACHINES {
            self.cluster.wait_healthy(n)?;
        }

        // The times of deltas are whole seconds, so keep this one apart from the writes on both sides.
        self.cluster.base.sleep(Duration::from_secs(1));
        let at = Timestamp::now();
        self.cluster.base.sleep(Duration::from_secs(1));

        let member = MACHINES.into_iter().find(|n| status["client_url"] == self.cluster.endpoint(*n));
        let member = member.with_context(|| format!("{} is not a member", status["client_url"]))?;
        Ok(Checkpoint { at, state, epoch: number(&status["lineage"]["epoch"])?, writer, member })
    }

    fn only_writer(&self) -> Result<(u8, Value)> {
        let mut writers = Vec::new();
        for n in MACHINES {
            let status = self.cluster.status(n)?;
            if status["role"] == "writer" {
                writers.push((n, status));
            }
        }

        ensure!(writers.len() == 1, "{} agents report that they are the writer", writers.len());
        Ok(writers.remove(0))
    }
}

fn affects(fault: AgentFault, is_writer: bool) -> bool {
    let (AgentFault::Kill(agents) | AgentFault::Freeze(agents)) = fault else { return false };
    match agents {
        Agents::Writer => is_writer,
        Agents::Standbys => !is_writer,
        Agents::All => true,
    }
}

fn is_healthy(status: &Value) -> bool {
    status["health"]["state"] == "healthy"
}

fn log_gate() -> LogGate {
    LogGate::new()
        .allow("ContinuityLost", "etcd is restored, emptied and compacted")
        .allow("SourceUnreachable", "members are killed and frozen")
        .allow("SnapshotFailed", "members fail during snapshots")
        .allow("SourceNoLeader", "members are partitioned")
}
