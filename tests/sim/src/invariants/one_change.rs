//! S5: one membership change at a time, and none while another member is unhealthy.
//!
//! Checked when a change is appended: none is pending, there is at most one learner, and no member is added or promoted
//! while a voter is known to be down. S4 and S12 cover removals. Not checked: changes appended by a leader without
//! quorum.

use super::quorum_preserved::is_absent;
use crate::raft::Op;
use crate::sim::Sim;
use e2d_core::base::id::MemberId;

/// Checks a membership change before the leader appends it.
pub fn on_proposal(sim: &mut Sim, leader: usize, op: &Op) {
    let Some(disk) = &sim.hosts[leader].volume.data else { return };
    let pending = disk.pending_changes().next().cloned();
    let learner = disk.applied.members.iter().find(|(_, slot)| !slot.voter).map(|(id, _)| *id);
    let subject = match op {
        Op::Promote(member) | Op::Remove(member) => Some(*member),
        _ => None,
    };
    let adds = matches!(op, Op::AddLearner(..) | Op::AddVoter(..));
    let removes = matches!(op, Op::Remove(_));
    let down: Option<MemberId> = disk
        .applied
        .voters()
        .into_iter()
        .find(|id| *id != disk.member && Some(*id) != subject && !removes && is_absent(sim, *id));
    if let Some(pending) = pending {
        sim.breach("S5", &format!("{op:?} is proposed while {pending:?} is pending"));
    }
    if let Some(learner) = learner.filter(|_| adds) {
        sim.breach("S5", &format!("{op:?} is proposed while {learner} is a learner"));
    }
    if let Some(down) = down {
        sim.breach("S5", &format!("{op:?} is proposed while member {down} is down"));
    }
}
