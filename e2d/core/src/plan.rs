//! Plans a node's next actions from its observed state.
//!
//! [`plan`] evaluates four independent tracks: the local node, membership, backups and the restore drill. Each track is
//! an ordered list of decisions, and the first that is not idle wins. A decision is one file with `consider(&World) ->
//! Verdict`. Decisions never call each other; shared code is in the `query` and `step` modules.
//!
//! [`schedule`] is what the daemon calls. It adds the steps and waits that the released types cannot express. A decision
//! with such a wait also has `decide(&World) -> Outcome`.
//!
//! Planning is stateless: the same world always gives the same plan.

pub mod adopt;
pub mod bootstrap;
pub mod bootstrap_vote;
mod branch;
mod causes;
pub mod claim;
pub mod clone;
pub mod defrag;
pub mod disk;
pub mod divergence;
pub mod drill;
pub mod evict;
pub mod fence;
pub mod isolation;
pub mod join;
pub mod learner;
pub mod lost_lineage;
pub mod nospace;
pub mod pause;
pub mod prune;
pub mod recover;
pub mod resize;
pub mod restart;
pub mod restore;
pub mod save_lineage;
pub mod shared_store;
pub mod snapshot;
pub mod start_epoch;
pub mod stop;
pub mod stored_members;
mod take_over;
mod trust;
pub mod upgrade;

pub use crate::decision::verdict::Verdict;
pub use crate::protocol::query::{deltas, import, node_state};
pub use crate::protocol::step::{republish, resync};

use crate::decision::action::{Action, Kind};
use crate::decision::reason::Reason;
use crate::decision::report::{Line, Report};
use crate::decision::step::Step;
use crate::decision::verdict::Outcome;
use crate::decision::wait::{Blocked, Wait};
use crate::observe::{Gate, World};
use crate::protocol::copies;
use crate::protocol::query::deltas::DeltaStream;
use crate::state::local_state::Phase;
use crate::state::node_state::NodeState;
use Consider::{Current, Released};
use std::time::Duration;

#[doc(hidden)]
pub use crate::compat::plan::*;

/// A decision's name in reports, and its function.
type Decision = (&'static str, Consider);

enum Consider {
    /// The released types express all its results.
    Released(fn(&World) -> Verdict),
    Current(fn(&World) -> Outcome),
}

/// What the decisions of one planning pass returned.
#[derive(Default)]
struct Pass {
    lines: Vec<Line>,
    blocked: Vec<Blocked>,
}

/// Decisions about the local disk and etcd, by priority.
const NODE: &[Decision] = &[
    // First, so that a full disk cannot prevent a graceful stop.
    ("stop", Released(stop::consider)),
    ("disk", Released(disk::consider)),
    ("learn", Released(save_lineage::consider)),
    ("clone", Current(clone::decide)),
    ("fence", Released(fence::consider)),
    ("isolation", Released(isolation::consider)),
    ("ending", Released(pause::consider)),
    ("recover", Released(recover::consider)),
    ("differ", Released(divergence::stop_diverged_leader)),
    ("adopt", Released(adopt::consider)),
    ("shared", Released(shared_store::consider)),
    ("drain", Released(resize::stay_drained)),
    ("follow", Released(lost_lineage::consider)),
    ("upgrade", Released(upgrade::consider_local)),
    ("trust", Current(trust::decide)),
    ("claim", Released(claim::consider)),
    ("found", Released(start_epoch::consider)),
    ("restart", Released(restart::consider)),
    ("join", Current(join::decide)),
    ("vows", Released(bootstrap_vote::consider)),
    ("restore", Released(restore::consider)),
    ("birth", Current(bootstrap::decide)),
];

/// The leader's decisions about membership, by priority.
const MEMBERS: &[Decision] = &[
    ("record", Released(stored_members::consider)),
    ("upgrade", Released(upgrade::halt)),
    ("differ", Released(divergence::consider)),
    ("take-over", Released(take_over::consider)),
    ("evict", Released(evict::consider)),
    ("upgrade", Released(upgrade::prepare_join)),
    ("resize", Released(resize::cancel_join)),
    ("learner", Released(learner::consider)),
    ("space", Released(nospace::consider)),
    ("upgrade", Released(upgrade::consider)),
    ("resize", Released(resize::consider)),
    ("defrag", Released(defrag::consider)),
];

/// The backup decisions. They have their own track, so they neither wait for membership changes nor delay them.
const BACKUP: &[Decision] = &[("archive", Released(snapshot::consider)), ("upgrade", Released(upgrade::snapshot))];

/// The pruning decision, which runs whenever no snapshot is being taken. Pruning may free the space that a failing
/// snapshot needs.
const PRUNE: &[Decision] = &[("prune", Released(prune::consider))];

/// A drill takes as long as a restore, so it has its own track.
const DRILL: &[Decision] = &[("drill", Released(drill::consider))];

/// An independent sequence of actions. At most one action per track runs at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Track {
    /// This node's own disk and etcd.
    Node,
    /// Membership changes and database maintenance.
    Members,
    /// Snapshots and pruning.
    Backup,
    /// Restore drills.
    Drill,
}

/// All tracks, in discriminant order.
pub const TRACKS: [Track; 4] = [Track::Node, Track::Members, Track::Backup, Track::Drill];

/// The next actions and the state to publish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    pub node: Option<Action>,
    pub members: Option<Action>,
    pub backup: Option<Action>,
    pub drill: Option<Action>,
    /// The deltas to write continuously.
    pub recording: Option<DeltaStream>,
    /// The node state to gossip.
    pub word: NodeState,
    /// The poll interval of the backup store.
    pub look_every: Duration,
    pub report: Report,
}

impl Plan {
    pub fn actions(&self) -> impl Iterator<Item = (Track, &Action)> {
        let actions = [&self.node, &self.members, &self.backup, &self.drill];
        TRACKS.into_iter().zip(actions).filter_map(|(track, action)| Some((track, action.as_ref()?)))
    }
}

/// A [`Plan`], and the decisions that can grow.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Schedule {
    pub plan: Plan,
    /// The next step. Steps run one at a time, beside the plan's actions, and also while e2d is shutting down.
    pub step: Option<Step>,
    /// What the next step waits for.
    pub waits: Vec<Wait>,
    /// The true cause of each wait in the plan's report, in the same order.
    pub blocked: Vec<Blocked>,
}

/// What an agent plans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct BackupSchedule {
    pub report: Report,
    /// The true cause of each wait in the report, in the same order.
    pub blocked: Vec<Blocked>,
}

/// Plans everything, for a driver that has called [`World::enable_branches`].
#[must_use]
pub fn schedule(world: &World) -> Schedule {
    let (step, mut waits) = match branch::consider(world) {
        Some(Ok(step)) => (Some(step), Vec::new()),
        Some(Err(wait)) => (None, vec![wait]),
        None => (None, Vec::new()),
    };

    if waits.is_empty() && copies::may_be_fenced(world) {
        waits.push(Wait::MayBeCopy);
    }

    let (plan, blocked) = run_tracks(world);
    let is_restarting = blocked.iter().any(|blocked| blocked.wait == Wait::RestartingForCa);
    let step = if is_restarting { Some(Step::StopForCa) } else { step };
    Schedule { plan, step, waits, blocked: with_causes(world, blocked) }
}

fn with_causes(world: &World, blocked: Vec<Blocked>) -> Vec<Blocked> {
    let explain = |Blocked { decision, wait }| Blocked { decision, wait: causes::add_cause(world, wait) };
    blocked.into_iter().map(explain).collect()
}

/// Plans the next action of each track, and the node state to gossip.
///
/// A track is an ordered list of decisions, of which the first that acts or waits wins and adds a line to the report.
/// The local node's track always runs. The membership, backup and drill tracks run only if it was idle.
#[must_use]
pub fn plan(world: &World) -> Plan {
    run_tracks(world).0
}

fn run_tracks(world: &World) -> (Plan, Vec<Blocked>) {
    let mut pass = Pass::default();
    let node = run_track(world, NODE, &mut pass);

    // Only a member with no local work pending acts on the cluster.
    let is_open_member = world.state.phase == Phase::Member && world.runs() == Some(Gate::Open);
    let acts_on_cluster = is_open_member && pass.lines.is_empty();

    // Deltas continue if the only local work is saving the cluster state to disk, which a busy node does every few
    // seconds. Restarting the delta writer each time would cost a LIST request and a new data key.
    let saves_progress =
        matches!(pass.lines[..], [Line { decision: "restart", verdict: Verdict::Act(Action::Recall(_)) }]);
    let may_write_deltas = acts_on_cluster || (is_open_member && saves_progress);

    let mut cluster_track = |decisions| if acts_on_cluster { run_track(world, decisions, &mut pass) } else { None };
    let members = cluster_track(MEMBERS);
    let backup = cluster_track(BACKUP).or_else(|| cluster_track(PRUNE));
    let drill = cluster_track(DRILL);

    let plan = Plan {
        node,
        members,
        backup,
        drill,
        recording: if may_write_deltas { deltas::stream_to_write(world) } else { None },
        word: node_state::own_state(world),
        look_every: node_state::store_poll_interval(world),
        report: Report { lines: pass.lines },
    };
    (plan, pass.blocked)
}

/// Plans only snapshots, pruning and drills, for an agent. None of those actions changes etcd.
#[must_use]
pub fn schedule_backups(world: &World) -> BackupSchedule {
    let mut pass = Pass::default();
    if run_track(world, BACKUP, &mut pass).is_none() {
        run_track(world, PRUNE, &mut pass);
    }
    run_track(world, DRILL, &mut pass);

    BackupSchedule { report: Report { lines: pass.lines }, blocked: with_causes(world, pass.blocked) }
}

/// Returns the report of [`schedule_backups`], in which each wait is its nearest released reason.
#[must_use]
pub fn plan_backups(world: &World) -> Report {
    schedule_backups(world).report
}

fn run_track(world: &World, decisions: &[Decision], pass: &mut Pass) -> Option<Action> {
    for (decision, consider) in decisions {
        let outcome = match consider {
            Released(consider) => Outcome::of(consider(world)),
            Current(decide) => decide(world),
        };
        let outcome = match outcome {
            Outcome::Act(action) => Outcome::of(apply_hold_and_backoff(world, action)),
            other => other,
        };

        match outcome {
            Outcome::Idle => {}
            Outcome::Wait(wait) => {
                pass.lines.push(Line { decision, verdict: Verdict::Wait(wait.released()) });
                pass.blocked.push(Blocked { decision, wait });
                return None;
            }
            Outcome::Act(action) => {
                pass.lines.push(Line { decision, verdict: Verdict::Act(action.clone()) });
                return Some(action);
            }
        }
    }
    None
}

/// Turns an action into a wait during a hold or retry backoff.
fn apply_hold_and_backoff(world: &World, action: Action) -> Verdict {
    if let Some(hold) = &world.hold
        && action.is_blocked_by_hold()
        && !is_operator_request(world)
    {
        return Verdict::Wait(Reason::Held(hold.reason.clone()));
    }

    if let Some(failure) = world.failures.get(&action.kind()) {
        let delay = backoff(action.kind(), failure.count);
        let elapsed = world.now.since(failure.at);
        if elapsed < delay {
            return Verdict::Wait(Reason::Backoff {
                message: failure.message.clone(),
                remaining: delay.saturating_sub(elapsed),
            });
        }
    }

    Verdict::Act(action)
}

/// Returns whether a cluster-wide operator request is in progress. A hold does not interrupt one.
fn is_operator_request(world: &World) -> bool {
    let request = world.lineage().and_then(|lineage| lineage.ending.as_ref());
    request.is_some_and(|request| !request.automatic)
}

/// Returns the capped exponential backoff after `count` consecutive failures.
#[must_use]
pub fn backoff(kind: Kind, count: u32) -> Duration {
    let (first, limit) = match kind {
        Kind::WriteLineage => (50, 5_000),
        Kind::AddLearner | Kind::Promote | Kind::Remove | Kind::Disarm => (200, 5_000),
        Kind::Archive | Kind::Prune | Kind::Defragment => (5_000, 300_000),
        Kind::Conserve | Kind::Import | Kind::ReadBack | Kind::CompareDeltas => (1_000, 60_000),
        Kind::Drill => (5_000, 3_600_000),
        _ => (250, 30_000),
    };
    let doubled = 1u64.checked_shl(count.saturating_sub(1).min(20)).unwrap_or(u64::MAX);
    Duration::from_millis(u64::saturating_mul(first, doubled).min(limit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_doubles_up_to_its_limit() {
        let delays = [1, 2, 3, 99].map(|count| backoff(Kind::Restore, count).as_millis());
        assert_eq!(delays, [250, 500, 1000, 30_000]);
    }
}
