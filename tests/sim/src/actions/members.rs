//! Actions that go through raft: the restore marker and membership changes.

use super::Outcome;
use crate::invariants;
use crate::mutants::Mutant;
use crate::raft::{self, Disk, Entry, Op, Refusal};
use crate::sim::Sim;
use e2d_core::base::id::{ClusterId, MemberId};
use e2d_core::base::time::Moment;
use e2d_core::decision::action::Action;
use rand::Rng;
use std::time::Duration;

/// How long a client waits for a proposal to commit.
const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(5);

/// A log entry that a leader has appended, and that may or may not commit.
#[derive(Clone, Debug)]
pub struct Proposal {
    leader: usize,
    cluster: ClusterId,
    term: u64,
    index: usize,
    added: Option<MemberId>,
    at: Moment,
}

/// Appends the action to the leader's log, if this host's etcd reaches a leader with quorum.
pub fn propose(sim: &mut Sim, h: usize, action: &Action) -> Result<Proposal, String> {
    let leader = sim.leader_for(h).ok_or("no leader")?;
    let Some(disk) = sim.hosts[leader].volume.data.as_deref() else { return Err("no leader".into()) };
    let fresh = MemberId(sim.rng.next_u64());
    let (op, added) = match action {
        Action::MarkRestored { .. } => (Op::Mark, None),
        Action::AddLearner { peer_url, .. } => {
            validate_change(sim, leader, |disk, server| raft::may_add(sim.tick, disk, server, peer_url))?;
            let voter = sim.setup.mutant == Some(Mutant::JoinAsVoter);
            let url = peer_url.clone();
            (if voter { Op::AddVoter(fresh, url) } else { Op::AddLearner(fresh, url) }, Some(fresh))
        }
        Action::Promote { member } => {
            validate_change(sim, leader, |disk, server| raft::may_promote(disk, server, *member))?;
            (Op::Promote(*member), None)
        }
        Action::Remove(evidence) => (Op::Remove(removal_target(sim, disk, evidence.subject().member)), None),
        _ => return Err("not a proposal".into()),
    };
    if op.is_change() {
        if disk.pending_changes().next().is_some() && sim.setup.mutant != Some(Mutant::ManyChanges) {
            return Err("another change is pending".into());
        }
        invariants::one_change::on_proposal(sim, leader, &op);
        invariants::learner_first::on_proposal(sim, leader, &op);
    }
    if let Op::Remove(member) = &op {
        invariants::two_detectors::on_remove(sim, h, leader, *member);
        invariants::quorum_preserved::on_remove(sim, h, leader, *member);
        sim.ledger.evictions += 1;
    }
    let at = sim.queue.now();
    let Some(disk) = &mut sim.hosts[leader].volume.data else { return Err("no leader".into()) };
    disk.log.push(Entry { term: disk.term, op });
    Ok(Proposal { leader, cluster: disk.cluster, term: disk.term, index: disk.log.len(), added, at })
}

/// Returns the outcome of a proposal, or `None` while it is pending and has not timed out.
pub fn proposal_outcome(sim: &Sim, proposal: &Proposal, _action: &Action) -> Option<Outcome> {
    let failed = |why: &str| Some(Outcome::Failed(why.into()));
    let disk = sim.hosts[proposal.leader].volume.data.as_ref().filter(|disk| disk.cluster == proposal.cluster);
    let Some(disk) = disk else { return failed("the leader is gone") };
    if disk.log.get(proposal.index - 1).is_none_or(|entry| entry.term != proposal.term) {
        return failed("leader changed");
    }
    if disk.applied.index >= proposal.index {
        return Some(proposal.added.map_or(Outcome::Ok, Outcome::Added));
    }
    if sim.queue.now().since(proposal.at) > PROPOSAL_TIMEOUT { failed("request timed out") } else { None }
}

/// Returns the member to remove. Under [`Mutant::LateEviction`], that is whichever member now has the target's peer
/// URL.
fn removal_target(sim: &Sim, disk: &Disk, member: MemberId) -> MemberId {
    if sim.setup.mutant != Some(Mutant::LateEviction) {
        return member;
    }
    let url = sim.ledger.removal_urls.get(&member);
    let at_url = disk.applied.members.iter().find(|(_, slot)| Some(&slot.peer_url) == url);
    at_url.map_or(member, |(id, _)| *id)
}

/// Runs etcd's own validation of a membership change on the leader.
fn validate_change(
    sim: &Sim,
    leader: usize,
    check: impl FnOnce(&Disk, &raft::Server) -> Result<(), Refusal>,
) -> Result<(), String> {
    let host = &sim.hosts[leader];
    let (Some(disk), Some(etcd)) = (host.volume.data.as_deref(), &host.etcd) else { return Err("no leader".into()) };
    match check(disk, &etcd.server) {
        Err(Refusal::TooManyLearners) if sim.setup.mutant == Some(Mutant::ManyChanges) => Ok(()),
        other => other.map_err(|refusal| refusal.to_string()),
    }
}
