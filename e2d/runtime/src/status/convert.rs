//! Converts core types to the API messages that live and offline status share.

use crate::proto;
use e2d_core::state::epoch_end::AfterPause;
use e2d_core::state::lineage::{Lineage, LineageState, StoredMember};
use std::fmt::Display;

pub(super) fn condition(reason: impl Display, message: impl Into<String>) -> proto::Condition {
    proto::Condition { reason: format!("{reason}"), message: message.into() }
}

pub(super) fn lineage(object: &Lineage) -> proto::Lineage {
    proto::Lineage {
        id: object.lineage.to_string(),
        epoch: object.epoch.0,
        state: object.state.to_string(),
        seq: object.seq,
        cluster: object.cluster_id().to_string(),
        ending: object.ending.as_ref().map_or_default(ToString::to_string),
        archive: object.pinned.map_or_default(|pinned| pinned.archive.to_string()),
        revision: object.pinned.map_or(0, |pinned| pinned.revision.0),
    }
}

/// Returns the requested pause. The state alone does not identify one: restores and recoveries pass through it too.
pub(super) fn pause(object: &Lineage) -> Option<proto::Pause> {
    let request = object.ending.as_ref().filter(|request| request.next == AfterPause::Rest)?;
    Some(proto::Pause { requested_by: request.by.clone(), complete: object.state == LineageState::Paused })
}

/// Converts an entry of a saved member list.
pub(super) fn remembered(recorded: &StoredMember) -> proto::Member {
    proto::Member {
        id: recorded.member.to_string(),
        peer_url: recorded.peer_url.clone(),
        learner: recorded.learner,
        started: recorded.started,
        remembered: true,
        ..proto::Member::default()
    }
}
