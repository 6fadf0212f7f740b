//! The progress that a rerun needs and cannot observe.

use crate::deploy::rotation::Rotation;
use control_plane_aws::{Group, Size};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The durable progress of a cluster's operations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Whether `up` has scaled the controller groups of this stack to 1.
    pub(crate) started: bool,
    pub pause: Option<Pause>,
    pub roll: Option<Roll>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rotation: Option<Rotation>,
}

/// A pause, from its first step until the end of `resume`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pause {
    pub(crate) phase: Phase,
    /// Sizes to restore, by node group.
    pub(crate) agents: BTreeMap<String, Size>,
    /// The node groups that belong to the stack.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) node_groups: BTreeSet<String>,
    /// API server versions before the pause, by zone.
    pub(crate) api_versions: BTreeMap<String, String>,
    pub snapshot: Option<Snapshot>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Phase {
    /// Agents and etcd are being stopped.
    #[default]
    Draining,
    /// The final snapshot is verified, and the controllers are terminating.
    Stopping,
    Paused,
    Resuming,
}

/// The final snapshot of a pause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    pub(crate) lineage: String,
    pub id: String,
    pub revision: i64,
}

/// An unfinished roll.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roll {
    /// Instances to replace even if they are up to date.
    pub(crate) forced: Vec<String>,
    pub(crate) current: Option<Replacement>,
    /// Workers being replaced, by Auto Scaling group.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub surges: BTreeMap<String, Surge>,
}

/// The replacement of one worker: its group grows by one instance, then loses one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Surge {
    /// The desired capacity before the group grew.
    pub desired: i32,
    /// The maximum size before the group grew.
    pub(crate) max: i32,
    /// The worker to terminate, which is chosen once the extra one is ready.
    pub(crate) instance: Option<String>,
    /// Whether Auto Scaling has accepted the termination, and with it lowered the desired capacity.
    pub(crate) is_terminated: bool,
    /// The surge to continue afterwards, whose extra worker was launched in the wrong zone.
    pub(crate) outer: Option<Box<Self>>,
    /// Zones that must keep a worker, because a drained one had volumes there that may not be attached again yet.
    pub(crate) volume_zones: BTreeSet<String>,
    /// Whether no worker was launched in the right zone, so that the extra ones are only being removed.
    pub(crate) is_abandoned: bool,
    /// The workers that had scale-in protection before the surge, and keep it afterwards.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) protected_before: BTreeSet<String>,
    /// Whether only the scale-in protection is left to remove.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_ending: bool,
    /// Set if the group grows by several workers. `instance`, `is_terminated` and `outer` then do not apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) batch: Option<Batch>,
}

/// The replacement of several workers at once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Batch {
    /// The desired capacity that the group grows to.
    pub(crate) target: i32,
    /// How many more workers may be terminated.
    pub(crate) surplus: usize,
    /// Every worker that has been chosen for termination.
    pub(crate) chosen: BTreeSet<String>,
    /// Those whose termination Auto Scaling has accepted.
    pub(crate) terminated: BTreeSet<String>,
}

impl Surge {
    /// Returns the desired capacity that the group grows to.
    pub(crate) fn target(&self) -> i32 {
        self.batch.as_ref().map_or(self.desired + 1, |batch| batch.target)
    }
}

/// The controller being replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replacement {
    pub group: String,
    /// The instance to terminate.
    pub(crate) instance: String,
    /// Whether that instance is itself a failed replacement.
    pub(crate) is_retry: bool,
}

/// Which command owns the controller groups' capacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    New,
    Running,
    Rolling,
    /// Also during an unfinished `pause` or `resume`, and after scaling to zero by hand.
    Paused,
}

impl Record {
    /// Combines the record with the controller groups, which an operator may have scaled by hand.
    pub fn activity(&self, groups: &[Group]) -> Activity {
        let scaled_up = groups.iter().filter(|group| group.size.desired > 0).count();
        let is_paused = |pause: &Pause| pause.phase != Phase::Paused || (self.started && scaled_up < groups.len());
        if self.replacement().is_some() {
            Activity::Rolling
        } else if self.pause.as_ref().is_some_and(is_paused) || (self.started && scaled_up == 0) {
            Activity::Paused
        } else if self.started {
            Activity::Running
        } else {
            Activity::New
        }
    }

    pub fn replacement(&self) -> Option<&Replacement> {
        self.roll.as_ref()?.current.as_ref()
    }

    /// Forgets a deleted stack. Node groups outside the stack outlive it, so their sizes are kept for `resume`. So
    /// do the secrets, and with them a rotation.
    pub(crate) fn reset(&mut self) {
        let Pause { mut agents, node_groups, .. } = self.pause.take().unwrap_or_default();
        agents.retain(|group, _| !node_groups.contains(group));
        let pause = (!agents.is_empty()).then(|| Pause { phase: Phase::Paused, agents, ..Pause::default() });
        *self = Self { pause, rotation: self.rotation.take(), ..Self::default() };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn activity(record: &Record, capacities: [i32; 3]) -> Activity {
        record.activity(&capacities.map(|desired| Group { size: Size { min: 0, max: 1, desired }, ..Group::default() }))
    }

    #[test]
    fn groups_at_zero_are_paused_unless_the_stack_is_new() {
        let started = Record { started: true, ..Record::default() };
        assert_eq!(activity(&Record::default(), [0, 0, 0]), Activity::New);
        assert_eq!(activity(&started, [0, 0, 0]), Activity::Paused);
        assert_eq!(activity(&started, [1, 0, 1]), Activity::Running);
    }

    #[test]
    fn a_pause_ends_when_all_groups_are_scaled_up_or_the_stack_is_deleted() {
        let pause = Pause { phase: Phase::Paused, agents: [("web".into(), Size::ZERO)].into(), ..Pause::default() };
        let mut record = Record { started: true, pause: Some(pause.clone()), ..Record::default() };
        assert_eq!(activity(&record, [1, 0, 0]), Activity::Paused);
        assert_eq!(activity(&record, [1, 1, 1]), Activity::Running);
        record.reset();
        assert_eq!((activity(&record, [0, 0, 0]), record.pause), (Activity::New, Some(pause)));
    }

    #[test]
    fn the_sizes_of_node_groups_are_forgotten_with_their_stack() {
        let (agents, node_groups) = ([("web".into(), Size::ZERO)].into(), ["web".into()].into());
        let pause = Pause { agents, node_groups, ..Pause::default() };
        let mut record = Record { started: true, pause: Some(pause), ..Record::default() };
        record.reset();
        assert_eq!(record, Record::default());
    }
}
