//! Rolls out an etcd version, one member at a time (S4, S5).
//!
//! The leader gives each member its turn by a conditional write of the lineage object, and that member restarts itself.
//! Both require a healthy cluster. All progress is in the lineage object, so any leader can continue.

use crate::base::code::Code;
use crate::base::id::Nonce;
use crate::base::version::Release;
use crate::decision::action::{Action, StopReason};
use crate::decision::reason::Reason;
use crate::decision::verdict::Verdict;
use crate::observe::World;
use crate::protocol::query::nonces;
use crate::protocol::query::rollout::{self, SNAPSHOT_ENTRIES, Stage};
use crate::protocol::upgrade;
use crate::state::lineage::{Lineage, LineageState};
use crate::state::local_state::Phase;
use crate::state::rollout::{Condition, Rollout, Step, Target};

#[doc(hidden)]
pub use crate::compat::plan::upgrade::*;

/// The maximum number of no-op entries in one action. No member can be replaced while the action runs.
const MAX_NOOP_BATCH: u64 = 2_600;

/// Restarts the local etcd on the target version when it is this member's turn, and blocks the start of an incompatible
/// version.
#[must_use]
pub fn consider_local(world: &World) -> Verdict {
    let Some(selected) = upgrade::select(world) else { return Verdict::Idle };
    if world.runs().is_none() {
        let wait = |why| Verdict::Wait(Reason::Upgrade(Condition::new(Code::EtcdVersionIncompatible, why)));
        return check_start(world, selected).map_or_else(wait, |()| Verdict::Idle);
    }
    let Some((target, rollout)) = rollout::current(world) else { return Verdict::Idle };
    let restarts = rollout.turn == world.node()
        && selected == target.version
        && upgrade::own_server(world).is_some_and(|of| of.release != selected && of.storage <= Some(selected.minor))
        && matches!(rollout::stage(world, target, rollout), Ok(Stage::Await(_)));
    if restarts { Verdict::Act(Action::Stop { why: StopReason::Upgrade(selected) }) } else { Verdict::Idle }
}

fn check_start(world: &World, selected: Release) -> Result<(), String> {
    let is_new = world.state.phase == Phase::Empty;
    match (upgrade::cluster_version(world), upgrade::pinned(world)) {
        (Some(_), _) if is_new => upgrade::check_join(world, selected),
        (Some(cluster), _) if world.recall.etcd.is_some() && selected.minor.saturating_sub(cluster) > 1 => {
            Err(format!("etcd {selected} would skip a minor version; install etcd 3.{cluster}, the cluster version"))
        }
        // The binary was replaced without `e2d upgrade`.
        (Some(cluster), _) if selected.minor > cluster && rollout::current(world).is_none() => {
            upgrade::check_peers(world, selected)
        }
        (None, Some(pinned)) if !world.state.opened && selected.minor < pinned.minor => {
            Err(format!("etcd {selected} cannot read this cluster's backups; install etcd {pinned}"))
        }
        _ => Ok(()),
    }
}

/// Halts the rollout if the target version has failed on a node.
#[must_use]
pub fn halt(world: &World) -> Verdict {
    let halt = || {
        let (target, rollout) = rollout::current(world).filter(|(_, rollout)| rollout.halted.is_none())?;
        let halted = Some(rollout::failure(world, target, rollout)?);
        store(world, target.with(Rollout { halted, ..rollout.clone() }))
    };
    halt().map_or(Verdict::Idle, Verdict::Act)
}

/// Prepares etcd so that a new member can join: ends downgrade mode, or advances the raft log to force a raft snapshot.
#[must_use]
pub fn prepare_join(world: &World) -> Verdict {
    let (Some(members), Some(status)) = (world.members(), world.status()) else {
        return Verdict::Idle;
    };
    let has_vacancy = members.len() < world.size();
    if let Some((target, _)) =
        rollout::current(world).filter(|_| upgrade::own_server(world).is_some_and(|own| own.downgrading))
    {
        // One member on the older release keeps the cluster version down without downgrade mode.
        let is_needless = upgrade::servers(world).any(|other| other.release.minor == target.version.minor);
        if is_needless || has_vacancy || members.iter().any(|member| member.learner) {
            return Verdict::Act(Action::Upgrade(Step::EndDowngrade));
        }
    }
    // Until the first raft snapshot, a new member replays the whole log, whose v2 entries crash etcd 3.7.
    let mut selected = world.peer_states().filter_map(|(_, peer_state)| peer_state.versions.as_ref()?.selected);
    let is_due =
        world.leads() && has_vacancy && upgrade::cluster_version(world) == Some(6) && selected.any(|of| of.minor == 7);
    match SNAPSHOT_ENTRIES.saturating_sub(status.index) {
        entries @ 1.. if is_due => Verdict::Act(advance_log(entries)),
        _ => Verdict::Idle,
    }
}

/// Takes the rollout's next step on the leader. Followers only report that step as a wait.
#[must_use]
pub fn consider(world: &World) -> Verdict {
    let Some((target, rollout)) = rollout::current(world) else {
        return follow_members(world).map_or(Verdict::Idle, Verdict::Act);
    };
    let stage = rollout::stage(world, target, rollout);
    let action = match &stage {
        Ok(Stage::AdvanceLog(entries)) => Some(advance_log(*entries)),
        Ok(Stage::Downgrade) => Some(Action::Upgrade(Step::EnableDowngrade(target.version.minor))),
        Ok(Stage::Store(next)) => store(world, next.clone()),
        Ok(Stage::Snapshot(_) | Stage::Await(_)) | Err(_) => None,
    };
    let wait = || Verdict::Wait(Reason::Upgrade(rollout::describe(world, target, stage)));
    action.filter(|_| world.leads()).map_or_else(wait, Verdict::Act)
}

/// Takes the snapshot that a rollout needs before its first restart or after its last.
#[must_use]
pub fn snapshot(world: &World) -> Verdict {
    let Some((target, rollout)) = rollout::current(world) else { return Verdict::Idle };
    let is_listed = world.store.as_ref().map(|seen| seen.at) > world.archived.map(|seen| seen.at);
    let is_current = world.stored_lineage().map(|(stored, _)| stored) == world.lineage();
    match rollout::stage(world, target, rollout) {
        Ok(Stage::Snapshot(_)) if world.leads() && is_listed && is_current => Verdict::Act(Action::Archive),
        _ => Verdict::Idle,
    }
}

/// Updates the etcd version in the lineage object after all members changed version without a rollout, as with a new
/// machine image.
fn follow_members(world: &World) -> Option<Action> {
    let target = world.lineage()?.etcd.as_deref()?;
    let version = upgrade::own_server(world).filter(|own| own.cluster == Some(own.release.minor))?.release;
    let has_moved =
        version != target.version && rollout::voters(world).ok()?.iter().all(|voter| voter.server.release == version);
    // A member that joined just as a rollout ended may still run the previous version.
    (has_moved && upgrade::select(world) == Some(version))
        .then(|| store(world, Target { version, ..target.clone() }))?
}

fn advance_log(entries: u64) -> Action {
    Action::Upgrade(Step::AdvanceLog(entries.min(MAX_NOOP_BATCH)))
}

/// Plans the leader's write of `target` to the lineage object, provided that the stored object is the one that `target`
/// was derived from.
fn store(world: &World, target: Target) -> Option<Action> {
    let (stored, version) = world.stored_lineage().filter(|(stored, _)| Some(stored) == world.lineage())?;
    let lineage = Box::new(Lineage { etcd: Some(Box::new(target)), ..stored.next(Nonce(nonces(world).0)) });
    let is_allowed = world.leads() && stored.state == LineageState::Live;
    is_allowed.then(|| Action::WriteLineage { replaces: Some(version.clone()), lineage })
}
