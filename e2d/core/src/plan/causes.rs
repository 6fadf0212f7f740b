//! Adds the observed cause to a wait that several decisions share. No decision depends on that cause.

use crate::decision::reason::Reason;
use crate::decision::wait::Wait;
use crate::observe::World;
use crate::protocol::{branches, peer_port};

pub(super) fn add_cause(world: &World, wait: Wait) -> Wait {
    let Wait::Reason(reason) = wait else { return wait };

    match &reason {
        Reason::AnswersMissing { away, .. } if !away.is_empty() && world.local_details().advertises_name => {
            Wait::NameUnconfirmed { peer_url: world.me.peer_url.clone(), away: away.clone(), reason: Box::new(reason) }
        }
        Reason::CatchingUp { .. } | Reason::ProgressUnknown(_) | Reason::LearnerNotStarted { .. }
            if let Some((learner, error)) = peer_port::blocked_learner(world) =>
        {
            Wait::PeerPortBlocked {
                reason: Box::new(reason),
                peer_url: learner.peer_url.clone(),
                error: error.to_owned(),
            }
        }
        Reason::NoArchive | Reason::ArchiveIsAhead { .. } if branches::is_record_missing(world) => {
            Wait::BranchRecordMissing { reason: Box::new(reason) }
        }
        Reason::LineageVanished if let Some(newer) = world.newer_epoch_in_backups() => Wait::NewerEpochInBackups(newer),
        _ => Wait::Reason(reason),
    }
}
