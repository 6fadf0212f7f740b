//! Checks the simulator's model of etcd against real etcd, by running one script on both. It covers write availability,
//! rejected membership changes, removed members and elections.

#[path = "model/real.rs"]
mod real;
#[path = "model/simulated.rs"]
mod simulated;

use anyhow::{Context as _, Result, ensure};
use e2d_sim::raft::Refusal;
use e2d_testkit::EtcdVersion;
use real::Real;
use simulated::Simulated;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Done,
    Refused(Refusal),
    /// There was no leader, or the change did not commit.
    NoAnswer,
}

/// An etcd cluster, real or simulated. Members 1 to 3 are the initial members, and more may join. Each method returns
/// once the cluster has settled.
trait EtcdCluster {
    /// Starts a member on its existing data.
    fn start(&mut self, n: u8) -> Result<()>;
    fn kill(&mut self, n: u8) -> Result<()>;
    /// Drops all packets from one member to another.
    fn cut_one_way(&mut self, from: u8, to: u8) -> Result<()>;
    /// Partitions a member from all others, in both directions.
    fn isolate(&mut self, n: u8) -> Result<()>;
    /// Removes all partitions.
    fn heal(&mut self) -> Result<()>;
    /// Writes through a member, and returns whether the write was acknowledged.
    fn put(&mut self, n: u8, write: u64) -> Result<bool>;
    /// Returns whether a read through a member finds an acknowledged write.
    fn has_write(&mut self, n: u8, write: u64) -> Result<bool>;
    /// Adds member `n` as a learner, through member `by`.
    fn add_learner(&mut self, by: u8, n: u8) -> Result<Change>;
    /// Promotes member `n`, through member `by`.
    fn promote(&mut self, by: u8, n: u8) -> Result<Change>;
    /// Removes member `n`, through member `by`.
    fn remove(&mut self, by: u8, n: u8) -> Result<Change>;
    /// Returns the voters and the learners, as member `by` lists them.
    fn members(&mut self, by: u8) -> Result<(Vec<u8>, Vec<u8>)>;
    /// Returns whether a member has learned that it was removed.
    fn is_removed(&mut self, n: u8) -> Result<bool>;
    fn leader(&mut self) -> Result<u8>;
}

/// Runs the script, and returns a transcript of the results.
fn run_script(cluster: &mut dyn EtcdCluster) -> Result<Vec<String>> {
    let mut transcript = Vec::new();
    let mut record = |what: &str, result: String| transcript.push(format!("{what}: {result}"));
    (1..=3).try_for_each(|n| cluster.start(n))?;
    record("write with 3 of 3 members", format!("{}", cluster.put(1, 1)?));
    record("add a learner with a peer URL in use", format!("{:?}", cluster.add_learner(1, 2)?));

    cluster.kill(3)?;
    record("write with 2 of 3 members", format!("{}", cluster.put(1, 2)?));
    record("add a learner while a member is down", format!("{:?}", cluster.add_learner(1, 4)?));
    cluster.kill(2)?;
    record("write with 1 of 3 members", format!("{}", cluster.put(1, 3)?));
    // One etcd version checks its peer connections before it checks for a leader, so only success or failure is
    // compared.
    record("add a learner without quorum", format!("{}", cluster.add_learner(1, 4)? == Change::Done));
    cluster.start(2)?;
    cluster.start(3)?;
    record("write and read after quorum returns", format!("{} {}", cluster.put(3, 4)?, cluster.has_write(3, 2)?));

    record("add a learner", format!("{:?}", cluster.add_learner(1, 4)?));
    record("add a second learner", format!("{:?}", cluster.add_learner(1, 5)?));
    record("promote a learner that never started", format!("{:?}", cluster.promote(1, 4)?));
    record("members", format!("{:?}", cluster.members(1)?));
    cluster.start(4)?;
    record("promote a learner that has caught up", format!("{:?}", cluster.promote(1, 4)?));
    record("promote a voter", format!("{:?}", cluster.promote(1, 4)?));
    record("members", format!("{:?}", cluster.members(4)?));
    cluster.kill(1)?;
    cluster.kill(2)?;
    record("write with 2 of 4 members", format!("{}", cluster.put(4, 5)?));
    cluster.start(1)?;
    cluster.start(2)?;
    record("write and read with 4 of 4 members", format!("{} {}", cluster.put(4, 6)?, cluster.has_write(4, 1)?));

    let leader = cluster.leader()?;
    let other = if leader == 3 { 1 } else { 3 };
    record("remove the leader", format!("{:?}", cluster.remove(other, leader)?));
    record("the member detects its removal", format!("{}", cluster.is_removed(leader)?));
    record("write after the removal", format!("{}", cluster.put(other, 7)?));
    cluster.start(leader)?;
    record("the member detects its removal after a restart", format!("{}", cluster.is_removed(leader)?));
    record("voters after the removal", format!("{:?}", cluster.members(other)?.0.len()));

    let leader = cluster.leader()?;
    let follower = cluster.members(leader)?.0.into_iter().find(|n| *n != leader).context("no follower")?;
    cluster.isolate(leader)?;
    record("write through an isolated leader", format!("{}", cluster.put(leader, 8)?));
    record("write through the majority", format!("{}", cluster.put(follower, 9)?));
    cluster.heal()?;
    record(
        "write and read after the partition heals",
        format!("{} {}", cluster.put(leader, 10)?, cluster.has_write(leader, 9)?),
    );

    let leader = cluster.leader()?;
    let follower = cluster.members(leader)?.0.into_iter().find(|n| *n != leader).context("no follower")?;
    cluster.cut_one_way(leader, follower)?;
    let third =
        cluster.members(leader)?.0.into_iter().find(|n| ![leader, follower].contains(n)).context("no third member")?;
    record("write through the third member during a one-way partition", format!("{}", cluster.put(third, 11)?));
    cluster.heal()?;
    for n in cluster.members(third)?.0 {
        cluster.kill(n)?;
    }
    let all: Vec<u8> = (1..=4).filter(|n| [third, leader, follower].contains(n)).collect();
    all.iter().try_for_each(|n| cluster.start(*n))?;
    let kept =
        [1, 2, 4, 6, 7, 9, 10, 11].iter().map(|write| cluster.has_write(third, *write)).collect::<Result<Vec<_>>>()?;
    record("write and read after all members restart", format!("{} {kept:?}", cluster.put(third, 12)?));
    Ok(transcript)
}

mod slow {
    use super::*;

    /// The simulator's model gives the same results as the newest etcd version under test. If all versions are under test,
    /// the oldest is compared too.
    #[test]
    fn simulated_etcd_matches_real_etcd() -> Result<()> {
        let modelled = run_script(&mut Simulated::new())?;
        let covered = EtcdVersion::covered()?;
        let oldest = covered.first().filter(|_| covered.len() == EtcdVersion::ALL.len());
        for version in covered.last().into_iter().chain(oldest).copied() {
            let mut cluster = Real::new(version)?;
            let real = run_script(&mut cluster).with_context(|| format!("on etcd {version}"))?;
            ensure!(
                real == modelled,
                "etcd {version} returned\n{}\nthe model returned\n{}",
                real.join("\n"),
                modelled.join("\n")
            );
            cluster.finish()?;
        }
        Ok(())
    }
}
