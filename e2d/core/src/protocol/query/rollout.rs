//! The state of a rolling upgrade: each node's etcd version, what blocks the upgrade, and which stage is next (S4, S5).

use crate::base::code::Code;
use crate::base::id::NodeId;
use crate::base::version::{Release, Server, Versions};
use crate::decision::safety;
use crate::observe::{Member, Process, World};
use crate::protocol::query::node_state;
use crate::protocol::upgrade;
use crate::state::lineage::LineageState;
use crate::state::node_state::{Departure, NodeState};
use crate::state::rollout::{Condition, Rollout, Target};
use crate::state::source::Source;
use std::time::Duration;

/// How long every member must have run before the next one is stopped.
const SOAK_TIME: Duration = Duration::from_secs(5);
/// More entries than etcd applies between two raft snapshots (`--snapshot-count`).
pub(crate) const SNAPSHOT_ENTRIES: u64 = 10_001;

/// A voter that is healthy enough for the rollout to continue.
pub(crate) struct Voter {
    pub(crate) node: NodeId,
    pub(crate) server: Server,
    pub(crate) state: NodeState,
}

/// The next stage of a rollout in a healthy cluster.
pub(crate) enum Stage {
    /// A verified snapshot from this raft index or later is needed.
    Snapshot(u64),
    /// The raft log must advance by this many entries.
    AdvanceLog(u64),
    /// The cluster version must be lowered.
    Downgrade,
    /// The leader writes this progress to the lineage object.
    Store(Target),
    /// Nothing to do until the described step completes.
    Await(String),
}

/// Returns the target version and its unfinished rollout, if the epoch is live.
pub(crate) fn current(world: &World) -> Option<(&Target, &Rollout)> {
    let target = world.lineage().filter(|lineage| lineage.state == LineageState::Live)?.etcd.as_deref()?;
    Some((target, target.rollout.as_ref()?))
}

/// Returns the name and versions of every reachable node, including spares. An older e2d publishes no versions.
pub(crate) fn nodes(world: &World) -> Vec<(String, Option<Versions>)> {
    let others = world.peer_states().map(|(_, peer_state)| (peer_state.name.clone(), peer_state.versions.clone()));
    let mut nodes: Vec<_> = others.chain([(world.name(), Some(upgrade::versions(world)))]).collect();
    nodes.sort_by(|a, b| a.0.cmp(&b.0));
    nodes
}

/// Checks that every reachable node can run `release`.
pub(crate) fn check_installed(world: &World, release: Release) -> Result<(), Condition> {
    let problem = |(name, versions): (String, Option<Versions>)| match versions {
        None => Some(format!("{name} runs an older e2d; upgrade e2d there first")),
        Some(of) if !of.installed.contains(&release) => {
            Some(format!("etcd {release} is not installed on {name}; unpack it in --etcd-versions-dir"))
        }
        Some(of) if of.usable.contains(&release) || of.server.is_some_and(|server| server.release == release) => None,
        Some(_) => Some(format!("etcd {release} on {name} lacks etcdutl or rejects an --etcd-arg; see its log")),
    };
    let problems: Vec<String> = nodes(world).into_iter().filter_map(problem).collect();
    if problems.is_empty() { Ok(()) } else { Err(Condition::new(Code::EtcdVersionMissing, problems.join("; "))) }
}

/// Describes a node on which the target version fails. Returns `None` during a rollback, which is never halted.
pub(crate) fn failure(world: &World, target: &Target, rollout: &Rollout) -> Option<String> {
    if rollout.reverting {
        return None;
    }

    nodes(world).into_iter().find_map(|(name, versions)| {
        let (release, error) = versions?.failure.filter(|(release, _)| *release == target.version)?;
        Some(format!("etcd {release} failed on {name}: {error}"))
    })
}

/// Returns all members if the cluster is complete and healthy.
pub(crate) fn voters(world: &World) -> Result<Vec<Voter>, Condition> {
    let blocked = |why: String| Condition::new(Code::UpgradeBlocked, format!("all members must be healthy: {why}"));
    let members = world.members().ok_or_else(|| blocked(format!("{} is not serving", world.name())))?;
    let size = world.size();
    if members.len() < size {
        return Err(blocked(format!("the cluster has {} of {size} members", members.len())));
    }

    let agreement = &world.etcd.accord;
    if agreement.alarm && upgrade::is_mixed(world) {
        let next = "compare `etcdctl endpoint hashkv --cluster`, then run `etcdctl alarm disarm`";
        return Err(blocked(format!("e2d cannot clear the CORRUPT alarm while etcd versions differ; {next}")));
    }
    if agreement.alarm || agreement.is_split || !agreement.strays.is_empty() || !world.etcd.full.is_empty() {
        return Err(blocked("an etcd alarm is raised, or keyspace hashes differ".to_owned()));
    }

    let name = |member: &Member| if member.has_started() { member.name.clone() } else { member.id.to_string() };
    members.iter().map(|of| voter(world, of).map_err(|why| blocked(format!("{} {why}", name(of))))).collect()
}

/// Checks that a member is a healthy, stable voter, as a rolling upgrade requires before each restart. Returns its
/// state and etcd version. The error completes a sentence that begins with the member's name.
fn voter(world: &World, member: &Member) -> Result<Voter, &'static str> {
    if member.learner {
        return Err("is still a learner");
    }

    let node = member.node().ok_or("is not managed by e2d")?;

    // The local member's state is known directly; any other comes from gossip.
    let (state, stable_since) = match world.etcd.process {
        Process::Running { since, .. } if Some(node) == world.node() => (node_state::own_state(world), since),
        _ => {
            let peer = world.peers.get(&node).filter(|peer| peer.alive).ok_or("is unreachable")?;
            let state = peer.word.clone().ok_or("has not reported its state")?;
            (state, peer.steady_since)
        }
    };

    // Only the leader sees the raft traffic of every member.
    let is_serving = state.serves_clients() && (!world.leads() || safety::is_present(world, member));
    if !is_serving {
        return Err("is not serving");
    }
    if state.departure != Departure::Staying {
        return Err("is being terminated");
    }
    if world.now.since(stable_since) < SOAK_TIME {
        return Err("has only just started");
    }

    match state.versions.as_ref().and_then(|versions| versions.server) {
        // `cluster` is etcd's cluster version.
        Some(server) if server.cluster.is_some() => Ok(Voter { node, server, state }),
        _ => Err("has not reported its etcd version"),
    }
}

/// Returns the next stage of a rolling etcd upgrade or downgrade, or what blocks it.
///
/// The order is: take a snapshot to fall back on, prepare etcd for the version change, restart the members one at a
/// time, and finish. `Stage::Store` asks the leader to save progress in the lineage object. `rollout.reverting` means
/// that an operator aborted the rollout, so that `target` is the original version.
pub(crate) fn stage(world: &World, target: &Target, rollout: &Rollout) -> Result<Stage, Condition> {
    if let Some(failure) = rollout.halted.clone().or_else(|| failure(world, target, rollout)) {
        return Err(Condition::new(Code::UpgradeHalted, failure));
    }
    if let Some(hold) = &world.hold {
        return Err(Condition::new(Code::HoldActive, format!("a hold suspends the upgrade: {}", hold.reason)));
    }

    // All members must be healthy. One that is down for its own restart is reported as progress, not as a fault.
    let voters = voters(world).map_err(|blocked| restarting(world, rollout).unwrap_or(blocked))?;
    let version = target.version;
    if voters.iter().all(|voter| voter.server.release == version) {
        return Ok(finish(world, target, rollout, &voters));
    }

    let is_newer = |minor: Option<u16>| minor > Some(version.minor);
    let cluster_is_newer = voters.iter().all(|voter| is_newer(voter.server.cluster));
    if rollout.reverting && cluster_is_newer {
        // The abort came too late: etcd has raised the cluster version. Resume the original upgrade.
        return Ok(Stage::Store(target.reversed(rollout)));
    }

    check_installed(world, version)?;

    let needs_snapshot = target.snapshot.is_none() && !rollout.reverting;
    if needs_snapshot {
        return Ok(match snapshot_since(world, rollout.start_index) {
            Some(snapshot) => Stage::Store(Target { snapshot: Some(snapshot), ..target.clone() }),
            None => Stage::Snapshot(rollout.start_index),
        });
    }

    // etcd 3.7 panics on old v2 entries in the WAL, so first write enough entries to force a raft snapshot.
    let entries = entries_to_snapshot(world, version, rollout);
    if entries > 0 {
        return Ok(Stage::AdvanceLog(entries));
    }

    // A downgrade lowers the cluster version and then every member's storage version, before any member restarts.
    if cluster_is_newer {
        return Ok(Stage::Downgrade);
    }
    let is_converting = voters.iter().any(|voter| is_newer(voter.server.cluster.max(voter.server.storage)));
    if is_converting {
        return Ok(Stage::Await(format!("waiting for etcd to convert its storage to 3.{}", version.minor)));
    }

    Ok(next_turn(world, target, rollout, &voters))
}

/// Returns the condition to report while the member whose turn it is restarts, and is therefore expected to be
/// unhealthy.
fn restarting(world: &World, rollout: &Rollout) -> Option<Condition> {
    let turn = rollout.turn?;
    let name = match world.members() {
        Some(members) => members.iter().find(|of| of.node() == Some(turn) && voter(world, of).is_err())?.name.clone(),
        None => (world.node() == Some(turn)).then(|| world.name())?,
    };
    Some(Condition::new(Code::UpgradeInProgress, format!("waiting for {name} to be healthy after its restart")))
}

/// Returns how many more raft entries are needed to force a raft snapshot before an upgrade to etcd 3.7. That version
/// panics on the v2 entries that 3.5 leaves in the WAL, unless a raft snapshot follows them.
fn entries_to_snapshot(world: &World, version: Release, rollout: &Rollout) -> u64 {
    if (rollout.from.minor, version.minor) != (6, 7) || rollout.reverting {
        return 0;
    }
    let applied = world.status().map_or(0, |status| status.index);
    rollout.start_index.saturating_add(SNAPSHOT_ENTRIES).saturating_sub(applied)
}

fn next_turn(world: &World, target: &Target, rollout: &Rollout, voters: &[Voter]) -> Stage {
    let pending = || voters.iter().filter(|voter| voter.server.release != target.version);
    if let Some(voter) = pending().find(|voter| Some(voter.node) == rollout.turn) {
        return Stage::Await(format!("restarting {} on etcd {}", voter.state.name, target.version));
    }
    // A node with an older lineage object may still believe that it is its turn to restart.
    let seq = world.lineage().map(|lineage| lineage.seq);
    let are_informed = voters.iter().all(|voter| voter.state.known.map(|known| known.seq) == seq);
    let leader_last = pending().min_by_key(|voter| (voter.state.progress.is_some_and(|of| of.leads), voter.node));
    let Some(next) = leader_last.filter(|_| are_informed) else {
        return Stage::Await("waiting for all members to read the lineage object".to_owned());
    };
    let switched = voters.iter().filter(|voter| voter.node == next.node || voter.server.release == target.version);
    Stage::Store(target.with(Rollout {
        switched: switched.map(|voter| voter.node).collect(),
        turn: Some(next.node),
        committed: rollout.committed || pending().count() == 1,
        end_index: None,
        ..rollout.clone()
    }))
}

/// Returns the closing stages of a rollout. They include another snapshot, because a downgraded etcd cannot restore the
/// earlier ones.
fn finish(world: &World, target: &Target, rollout: &Rollout, voters: &[Voter]) -> Stage {
    let minor = target.version.minor;
    if voters.iter().any(|voter| voter.server.cluster != Some(minor)) {
        return Stage::Await(format!("waiting for etcd to raise the cluster version to 3.{minor}"));
    }
    let end_index = world.status().map(|status| status.index);
    match rollout.end_index {
        None => Stage::Store(target.with(Rollout { end_index, turn: None, committed: true, ..rollout.clone() })),
        Some(index) if snapshot_since(world, index).is_none() => Stage::Snapshot(index),
        Some(_) => Stage::Store(Target { rollout: None, ..target.clone() }),
    }
}

fn snapshot_since(world: &World, index: u64) -> Option<Source> {
    let membership = world.state.place?;
    let found = world
        .last_store_view()?
        .verified_snapshots(&membership)
        .find(|snapshot| snapshot.verified && snapshot.index >= index)?;
    Some(Source { archive: found.id, epoch: found.epoch, revision: found.revision, bump: 0 })
}

/// Describes a stage for `e2d status` and `e2d upgrade`.
pub(crate) fn describe(world: &World, target: &Target, stage: Result<Stage, Condition>) -> Condition {
    let message = match (stage, &world.trouble) {
        (Err(condition), _) => return condition,
        (Ok(Stage::Snapshot(_) | Stage::Store(_)), Some(error)) => {
            return Condition::new(error.value.code(), format!("the upgrade needs the backup store: {}", error.value));
        }
        (Ok(Stage::Snapshot(index)), _) => format!("saving and verifying a snapshot (raft index {index} or later)"),
        (Ok(Stage::AdvanceLog(_)), _) => "forcing a raft snapshot, which etcd 3.7 needs".to_owned(),
        (Ok(Stage::Downgrade), _) => format!("lowering the cluster version to 3.{}", target.version.minor),
        (Ok(Stage::Store(_)), _) => "saving progress in the lineage object".to_owned(),
        (Ok(Stage::Await(message)), _) => message,
    };
    Condition::new(Code::UpgradeInProgress, message)
}
