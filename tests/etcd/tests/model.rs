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

/// The result of a membership change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Done,
    Refused(Refusal),
    /// There was no leader, or the change did not commit.
    NoAnswer,
}

/// An etcd cluster, real or simulated. Members 1 to 3 are the initial members, and more may join. Each method returns
/// once the cluster has settled.
trait Etcds {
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
    fn holds(&mut self, n: u8, write: u64) -> Result<bool>;
    /// Adds member `n` as a learner, through member `by`.
    fn add_learner(&mut self, by: u8, n: u8) -> Result<Change>;
    /// Promotes member `n`, through member `by`.
    fn promote(&mut self, by: u8, n: u8) -> Result<Change>;
    /// Removes member `n`, through member `by`.
    fn remove(&mut self, by: u8, n: u8) -> Result<Change>;
    /// Returns the voters and the learners, as member `by` lists them.
    fn members(&mut self, by: u8) -> Result<(Vec<u8>, Vec<u8>)>;
    /// Returns whether a member has learned that it was removed.
    fn is_out(&mut self, n: u8) -> Result<bool>;
    fn leader(&mut self) -> Result<u8>;
}

/// Runs the script, and returns a transcript of the results.
fn play(etcds: &mut dyn Etcds) -> Result<Vec<String>> {
    let mut told = Vec::new();
    let mut tell = |what: &str, answer: String| told.push(format!("{what}: {answer}"));
    (1..=3).try_for_each(|n| etcds.start(n))?;
    tell("three of three write", format!("{}", etcds.put(1, 1)?));
    tell("a URL that is taken", format!("{:?}", etcds.add_learner(1, 2)?));

    etcds.kill(3)?;
    tell("two of three write", format!("{}", etcds.put(1, 2)?));
    tell("a learner while one is away", format!("{:?}", etcds.add_learner(1, 4)?));
    etcds.kill(2)?;
    tell("one of three writes", format!("{}", etcds.put(1, 3)?));
    // One etcd version checks its peer connections before it checks for a leader, so only success or failure is
    // compared.
    tell("a learner without a quorum", format!("{}", etcds.add_learner(1, 4)? == Change::Done));
    etcds.start(2)?;
    etcds.start(3)?;
    tell("three again", format!("{} {}", etcds.put(3, 4)?, etcds.holds(3, 2)?));

    tell("a learner", format!("{:?}", etcds.add_learner(1, 4)?));
    tell("a second learner", format!("{:?}", etcds.add_learner(1, 5)?));
    tell("a vote for one that never ran", format!("{:?}", etcds.promote(1, 4)?));
    tell("members", format!("{:?}", etcds.members(1)?));
    etcds.start(4)?;
    tell("a vote for one that has caught up", format!("{:?}", etcds.promote(1, 4)?));
    tell("a vote for one that has it", format!("{:?}", etcds.promote(1, 4)?));
    tell("members", format!("{:?}", etcds.members(4)?));
    etcds.kill(1)?;
    etcds.kill(2)?;
    tell("two of four write", format!("{}", etcds.put(4, 5)?));
    etcds.start(1)?;
    etcds.start(2)?;
    tell("four write", format!("{} {}", etcds.put(4, 6)?, etcds.holds(4, 1)?));

    let leader = etcds.leader()?;
    let other = if leader == 3 { 1 } else { 3 };
    tell("the leader is removed", format!("{:?}", etcds.remove(other, leader)?));
    tell("it knows", format!("{}", etcds.is_out(leader)?));
    tell("the rest write", format!("{}", etcds.put(other, 7)?));
    etcds.start(leader)?;
    tell("started again it knows", format!("{}", etcds.is_out(leader)?));
    tell("three members are left", format!("{:?}", etcds.members(other)?.0.len()));

    let leader = etcds.leader()?;
    let follower = etcds.members(leader)?.0.into_iter().find(|n| *n != leader).context("no follower")?;
    etcds.isolate(leader)?;
    tell("a leader that is cut off writes", format!("{}", etcds.put(leader, 8)?));
    tell("the others write", format!("{}", etcds.put(follower, 9)?));
    etcds.heal()?;
    tell("after that", format!("{} {}", etcds.put(leader, 10)?, etcds.holds(leader, 9)?));

    let leader = etcds.leader()?;
    let follower = etcds.members(leader)?.0.into_iter().find(|n| *n != leader).context("no follower")?;
    etcds.cut_one_way(leader, follower)?;
    let third = etcds.members(leader)?.0.into_iter().find(|n| ![leader, follower].contains(n)).context("no third")?;
    tell("with one way cut the third writes", format!("{}", etcds.put(third, 11)?));
    etcds.heal()?;
    for n in etcds.members(third)?.0 {
        etcds.kill(n)?;
    }
    let all: Vec<u8> = (1..=4).filter(|n| [third, leader, follower].contains(n)).collect();
    all.iter().try_for_each(|n| etcds.start(*n))?;
    let kept = [1, 2, 4, 6, 7, 9, 10, 11].iter().map(|write| etcds.holds(third, *write)).collect::<Result<Vec<_>>>()?;
    tell("after all were killed", format!("{} {kept:?}", etcds.put(third, 12)?));
    Ok(told)
}

/// The model gives the same results as the newest covered etcd version, and as the oldest too if all versions are
/// covered.
#[test]
fn simulated_etcd_matches_real_etcd() -> Result<()> {
    let modelled = play(&mut Simulated::new())?;
    let covered = EtcdVersion::covered()?;
    let oldest = covered.first().filter(|_| covered.len() == EtcdVersion::ALL.len());
    for version in covered.last().into_iter().chain(oldest).copied() {
        let mut etcds = Real::new(version)?;
        let real = play(&mut etcds).with_context(|| format!("on etcd {version}"))?;
        ensure!(real == modelled, "etcd {version} says\n{}\nthe model says\n{}", real.join("\n"), modelled.join("\n"));
        etcds.passed()?;
    }
    Ok(())
}
