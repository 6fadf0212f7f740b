//! Validates `e2d upgrade`, and reports its progress. Any node can do both.

use super::RequestRefusedError;
use crate::base::code::Code;
use crate::base::id::Nonce;
use crate::base::version::{Release, Requested, Versions};
use crate::decision::action::Action;
use crate::decision::reason::Reason;
use crate::observe::World;
use crate::protocol::query::{nonces, rollout, store};
use crate::protocol::upgrade;
use crate::state::lineage::{Lineage, LineageState};
use crate::state::rollout::{Condition, Rollout, Target};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Start or resume a rollout of this version.
    To(Requested),
    /// Return to the version before the unfinished rollout.
    Abort,
}

/// The cluster's etcd versions as one node sees them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Overview {
    /// The sequence number of the lineage object that this overview is based on.
    pub seq: u64,
    /// The stored version and rollout.
    pub target: Option<Box<Target>>,
    /// What the rollout is doing or waiting for.
    pub condition: Option<Condition>,
    /// Each reachable node's name and versions. An older e2d publishes none.
    pub nodes: Vec<(String, Option<Versions>)>,
}

/// Returns the cluster's current etcd versions, or those after the `planned` lineage object is written.
#[must_use]
pub fn overview(world: &World, planned: Option<&Lineage>) -> Overview {
    let lineage = planned.or(world.lineage());
    let condition = if planned.is_some() { None } else { rollout_condition(world) };

    Overview {
        seq: lineage.map_or(0, |lineage| lineage.seq),
        target: lineage.and_then(|lineage| lineage.etcd.clone()),
        condition,
        nodes: rollout::nodes(world),
    }
}

/// Returns what the unfinished rollout is doing or waiting for.
fn rollout_condition(world: &World) -> Option<Condition> {
    let Lineage { epoch, state, .. } = world.lineage().filter(|lineage| upgrade::in_progress(lineage))?;
    if *state != LineageState::Live {
        return Some(Condition::new(state.code(), format!("epoch {epoch} is {state}")));
    }

    let (target, current) = rollout::current(world)?;
    let stage = rollout::stage(world, target, current);
    Some(rollout::describe(world, target, stage))
}

/// Plans the lineage write that starts, resumes or aborts an upgrade. Repeating a request is harmless.
pub fn request(world: &World, change: Change) -> Result<Action, RequestRefusedError> {
    if !world.policy.has_store {
        return Err(RequestRefusedError::NoStore);
    }

    let (stored, version) =
        world.stored_lineage().ok_or_else(|| RequestRefusedError::Unsafe(store::wait_reason(world)))?;
    match world.lineage() {
        Some(known) if known == stored => {}
        Some(known) if known.lineage != stored.lineage => return Err(RequestRefusedError::NotCurrent),
        _ => return Err(RequestRefusedError::NotLooked),
    }
    if stored.state != LineageState::Live {
        return Err(RequestRefusedError::Stands { epoch: stored.epoch, state: stored.state });
    }

    let target = match (change, rollout::current(world)) {
        (Change::To(requested), None) => start(world, stored, requested),
        (Change::To(requested), Some((target, current))) => resume(world, target, current, requested),
        (Change::Abort, Some((target, current))) => abort(world, target, current),
        (Change::Abort, None) => Err(unsupported("no upgrade is in progress; to go back, run `e2d upgrade VERSION`")),
    };
    let target = target.map_err(|condition| RequestRefusedError::Unsafe(Reason::Upgrade(condition)))?;

    let lineage = Lineage { etcd: Some(Box::new(target)), ..stored.next(Nonce(nonces(world).0)) };
    Ok(Action::WriteLineage { replaces: Some(version.clone()), lineage: Box::new(lineage) })
}

/// Validates a new etcd upgrade or downgrade, and returns the target version and rollout to store in the lineage
/// object. The result has no rollout if every voter already runs that version. `Err` says why it cannot start.
fn start(world: &World, stored: &Lineage, requested: Requested) -> Result<Target, Condition> {
    if crate::protocol::resize::in_progress(stored) {
        let message = "a resize or drain is in progress; retry when it has finished";
        return Err(Condition::new(Code::ResizeInProgress, message));
    }
    if let Some(hold) = &world.hold {
        return Err(Condition::new(Code::HoldActive, format!("a hold is active ({}); run `e2d release`", hold.reason)));
    }

    // The release must be installed on every reachable node, and every member must be healthy and able to move to it.
    let version = resolve(world, requested)?;
    let voters = rollout::voters(world)?;
    for voter in &voters {
        check_voter(voter, version)?;
    }

    // `from` is the release that an abort returns to. If the voters run several, take the latest, preferring one whose
    // minor version differs from the target's.
    let (done, pending): (Vec<_>, Vec<_>) = voters.iter().partition(|voter| voter.server.release == version);
    let old_releases = pending.iter().map(|voter| voter.server.release);
    let Some(from) = old_releases.max_by_key(|release| (release.minor != version.minor, *release)) else {
        // Every voter already runs the version.
        let snapshot = stored.etcd.as_ref().and_then(|target| target.snapshot);
        return Ok(Target { version, snapshot, rollout: None });
    };

    // The snapshot that is taken before the first restart must reach this raft index.
    let start_index = voters.iter().filter_map(|voter| Some(voter.state.progress?.index)).max().unwrap_or_default();
    let switched = done.iter().map(|voter| voter.node).collect();
    let rollout = Rollout { from, start_index, switched, ..Rollout::default() };
    Ok(Target { version, snapshot: None, rollout: Some(rollout) })
}

/// Checks that a voter can move to `version` now.
fn check_voter(voter: &rollout::Voter, version: Release) -> Result<(), Condition> {
    upgrade::check_step(voter.server, version).map_err(unsupported)?;

    let blocked = |why: &str| Condition::new(Code::UpgradeBlocked, format!("etcd on {} {why}", voter.state.name));
    let is_behind = voter.server.cluster.is_some_and(|cluster| version.minor.saturating_sub(cluster) > 1);
    if is_behind {
        return Err(blocked("has not raised its cluster version yet"));
    }
    if voter.state.crashing {
        return Err(blocked("crashed in the last 10 minutes"));
    }
    Ok(())
}

/// Chooses the latest matching release that is installed on any node, and checks that every node can run it.
fn resolve(world: &World, requested: Requested) -> Result<Release, Condition> {
    let installed = rollout::nodes(world).into_iter().filter_map(|(_, versions)| versions).flat_map(|of| of.installed);
    let version = installed.filter(|release| requested.matches(*release)).max().ok_or_else(|| {
        let message = format!("etcd {requested} is not installed; unpack it in --etcd-versions-dir on every node");
        Condition::new(Code::EtcdVersionMissing, message)
    })?;

    rollout::check_installed(world, version)?;
    Ok(version)
}

fn resume(world: &World, target: &Target, current: &Rollout, requested: Requested) -> Result<Target, Condition> {
    // Once the cluster version has risen, another patch release is the only way past a release that fails.
    let has_failed = current.halted.is_some() || rollout::failure(world, target, current).is_some();
    if has_failed {
        let is_other_patch = |version: Release| {
            version.minor == target.version.minor && ![target.version, current.from].contains(&version)
        };
        match resolve(world, requested) {
            Ok(version) if is_other_patch(version) => {
                return Ok(Target { version, ..target.with(Rollout { halted: None, ..current.clone() }) });
            }
            Err(missing) if !requested.matches(target.version) => return Err(missing),
            _ => {}
        }
    }

    if !requested.matches(target.version) {
        let message = format!("the cluster is {target}; let it finish, or run `e2d upgrade --abort --yes`");
        return Err(Condition::new(Code::UpgradeInProgress, message));
    }

    match rollout::failure(world, target, current) {
        Some(failure) => Err(Condition::new(Code::UpgradeHalted, failure)),
        None => Ok(target.with(Rollout { halted: None, ..current.clone() })),
    }
}

/// Reverses the rollout. This needs no quorum, so that it also works when the only member fails on the new version.
fn abort(world: &World, target: &Target, current: &Rollout) -> Result<Target, Condition> {
    if current.reverting {
        return Ok(target.clone());
    }
    if let Some(cluster) = upgrade::cluster_version(world).filter(|cluster| *cluster > current.from.minor) {
        let next =
            format!("finish with `e2d upgrade {} --yes` or another patch release, then downgrade", target.version);
        return Err(unsupported(format!("too late to abort: the cluster version is already 3.{cluster}; {next}")));
    }
    Ok(target.reversed(current))
}

fn unsupported(message: impl Into<String>) -> Condition {
    Condition::new(Code::UpgradeUnsupported, message)
}
