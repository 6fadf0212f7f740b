//! The kinds of entries that the timeline tells apart, and that have no reason code of their own. Pure.

use super::Entry;
use e2d_core::decision::action::Action;
use e2d_core::decision::reason::Reason;
use e2d_core::decision::safety::PRESENCE_TIMEOUT;
use e2d_core::observe::World;
use e2d_core::state::local_state::Phase;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Topic {
    /// Bookkeeping, or a periodic action.
    RoutineAction,
    EtcdStart,
    /// A new leader reports healthy members as unreachable until it has measured their traffic.
    UnmeasuredPeer,
    /// A peer has a lineage that this node has not found in the backup store.
    UnreadLineage,
}

/// Releases up to 0.3.0 log no topics. These are parts of their messages, so they never change.
const RELEASED_MESSAGES: [(&str, Topic); 11] = [
    ("create node ID", Topic::RoutineAction),
    ("save node state", Topic::RoutineAction),
    ("commit to being an initial member", Topic::RoutineAction),
    ("vote to bootstrap", Topic::RoutineAction),
    ("run the startup check", Topic::RoutineAction),
    ("take and verify a snapshot", Topic::RoutineAction),
    ("verify snapshot", Topic::RoutineAction),
    ("prune expired backups", Topic::RoutineAction),
    ("start etcd", Topic::EtcdStart),
    ("has not been measured yet", Topic::UnmeasuredPeer),
    ("but not in this node's", Topic::UnreadLineage),
];

impl Topic {
    pub(crate) fn of_action(action: &Action) -> Option<Self> {
        match action {
            Action::Remember(state) if state.phase == Phase::Abandoned => None,
            Action::Identify(_)
            | Action::Remember(_)
            | Action::Interview { .. }
            | Action::Archive
            | Action::ReadBack { .. }
            | Action::Prune => Some(Self::RoutineAction),
            Action::Start(_) => Some(Self::EtcdStart),
            _ => None,
        }
    }

    pub(crate) fn of_wait(world: &World, reason: &Reason) -> Option<Self> {
        let is_new_leader = world.etcd.listening_since.is_some_and(|since| world.now.since(since) <= PRESENCE_TIMEOUT);
        let has_heard_peer = world.etcd.heard.values().any(|heard| world.now.since(*heard) <= PRESENCE_TIMEOUT);

        match reason {
            Reason::DeathNotProved { .. } if is_new_leader && !has_heard_peer => Some(Self::UnmeasuredPeer),
            Reason::StoreNotShared { .. } => Some(Self::UnreadLineage),
            _ => None,
        }
    }

    /// Infers the topic of an entry that an older release has logged.
    pub(crate) fn of_released(entry: &Entry) -> Option<Self> {
        RELEASED_MESSAGES.into_iter().find_map(|(text, topic)| {
            let is_match = match topic {
                Self::RoutineAction | Self::EtcdStart => entry.act.starts_with(text),
                Self::UnmeasuredPeer | Self::UnreadLineage => entry.is_wait() && entry.act.contains(text),
            };
            is_match.then_some(topic)
        })
    }
}
