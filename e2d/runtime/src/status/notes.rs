//! Decides which notes the daemon adds to its decision log. Does no I/O.

use crate::node::journal::Note;
use e2d_core::base::id::MemberId;
use e2d_core::decision::wait::Blocked;
use e2d_core::observe::World;
use std::collections::BTreeSet;

/// What the previous notes were based on.
#[derive(Default)]
pub(crate) struct Notes {
    /// The reason codes of the last plan's waits, or `None` before the first plan.
    waits: Option<Vec<String>>,
    was_leader: bool,
    members: BTreeSet<(MemberId, String)>,
}

impl Notes {
    /// Returns the notes to write before the waits in `blocked`.
    pub(crate) fn next(&mut self, world: &World, blocked: &[Blocked], has_plan_changed: bool) -> Vec<Note> {
        let mut notes = self.changed_members(world);
        if has_plan_changed {
            notes.extend(self.end_waits(world, blocked));
        }
        notes
    }

    /// Names the members that joined, and again those that left: their first note may have been rotated out.
    fn changed_members(&mut self, world: &World) -> Vec<Note> {
        let Some(listed) = &world.etcd.members else { return Vec::new() };
        let named = listed.value.iter().filter(|member| !member.name.is_empty());
        let before =
            std::mem::replace(&mut self.members, named.map(|member| (member.id, member.name.clone())).collect());

        let changed = self.members.symmetric_difference(&before);
        changed.map(|(id, name)| Note::Member { id: id.to_string(), name: name.clone() }).collect()
    }

    fn end_waits(&mut self, world: &World, blocked: &[Blocked]) -> Option<Note> {
        let mut waits = blocked.iter().map(|blocked| blocked.wait.code());
        let lost_leadership = self.was_leader && !world.leads();
        self.was_leader = world.leads();

        let Some(before) = self.waits.replace(waits.clone().collect()) else { return Some(Note::Started) };
        if before.is_empty() {
            return None;
        }

        // A wait also leaves the plan when another takes priority, or when this node can no longer observe its cause.
        let is_superseded = waits.any(|code| !before.contains(&code));
        let can_observe = world.serves() && !world.stopping && !lost_leadership;
        Some(Note::WaitsEnded { cleared: can_observe && !is_superseded })
    }
}
