//! etcd's authentication state, and which snapshots may be restored given the last recorded one.
//!
//! Users, roles and `auth enable` are outside the keyspace: they change no revision and are in no delta. An older
//! snapshot plus deltas would therefore serve current data without authentication.

use crate::base::id::{Epoch, SnapshotId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The state of etcd's auth store. Within an epoch a later state compares greater, because every change except
/// `auth enable` increments the revision (etcd `server/auth/store.go`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AuthState {
    /// The auth revision, which is unrelated to the keyspace revision.
    pub revision: u64,
    /// Whether clients must authenticate.
    pub enabled: bool,
}

/// The latest auth state that any node of a lineage has seen. It exists once authentication has been enabled.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthRecord {
    /// The epoch in which the state was seen.
    pub epoch: Epoch,
    pub state: AuthState,
    /// Snapshots without authentication that an operator chose to restore. The next state clears them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub allowed: BTreeSet<SnapshotId>,
}

impl AuthRecord {
    /// Returns the record that replaces `stored` after observing `state`. Returns `None` unless `state` is newer, so a
    /// lagging or fenced node cannot overwrite the record.
    #[must_use]
    pub fn advance(stored: Option<&Self>, epoch: Epoch, state: AuthState) -> Option<Self> {
        let is_newer = stored.map_or(state.enabled, |stored| (epoch, state) > (stored.epoch, stored.state));
        is_newer.then(|| Self { epoch, state, allowed: BTreeSet::new() })
    }

    /// Returns whether authentication is enabled, and was changed after a snapshot with this epoch and state.
    #[must_use]
    pub fn is_ahead_of(&self, epoch: Epoch, state: AuthState) -> bool {
        self.state.enabled && state != self.state && (epoch, state) < (self.epoch, self.state)
    }
}

/// Why a snapshot must not be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuthVeto {
    /// The restore would turn authentication off.
    Rollback,
    /// e2d could not log in to the restored etcd.
    NoCredentials,
}

impl fmt::Display for AuthVeto {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Rollback => "predates `etcdctl auth enable`, so etcd would serve its data without authentication",
            Self::NoCredentials => "has etcd authentication enabled, and e2d has no etcd credentials",
        })
    }
}

/// The authentication facts that decide whether a snapshot may be restored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuthView {
    /// The auth state recorded for the lineage.
    pub record: Option<AuthRecord>,
    /// The auth state in each verified snapshot. It is the default value if an older e2d verified the snapshot.
    pub snapshots: BTreeMap<SnapshotId, AuthState>,
    /// Whether this node has etcd credentials.
    pub has_credentials: bool,
}

impl AuthView {
    /// Returns why a snapshot of `epoch` must not be restored. An unverified snapshot passes; the restore action
    /// verifies it and checks again.
    #[must_use]
    pub fn veto(&self, snapshot: SnapshotId, epoch: Epoch) -> Option<AuthVeto> {
        let state = *self.snapshots.get(&snapshot)?;
        if state.enabled {
            return (!self.has_credentials).then_some(AuthVeto::NoCredentials);
        }
        let record = self.record.as_ref()?;
        (record.is_ahead_of(epoch, state) && !record.allowed.contains(&snapshot)).then_some(AuthVeto::Rollback)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::Digest;

    fn state(revision: u64, enabled: bool) -> AuthState {
        AuthState { revision, enabled }
    }

    #[test]
    fn only_a_later_auth_state_replaces_the_record() {
        assert_eq!(AuthRecord::advance(None, Epoch(2), state(4, false)), None);
        let record = AuthRecord::advance(None, Epoch(2), state(4, true));
        for (epoch, revision, replaces) in [(2, 4, false), (1, 9, false), (2, 5, true), (3, 1, true)] {
            let next = AuthRecord::advance(record.as_ref(), Epoch(epoch), state(revision, false));
            assert_eq!(next.is_some(), replaces, "epoch {epoch}, revision {revision}");
        }
    }

    #[test]
    fn a_snapshot_without_auth_must_be_newer_than_the_record_or_allowed() {
        let id = SnapshotId(Digest([1; 32]));
        let view = |snapshot| AuthView {
            record: AuthRecord::advance(None, Epoch(2), state(4, true)),
            snapshots: [(id, snapshot)].into(),
            has_credentials: false,
        };
        assert_eq!(view(state(4, false)).veto(id, Epoch(2)), Some(AuthVeto::Rollback));
        assert_eq!(view(state(5, false)).veto(id, Epoch(1)), Some(AuthVeto::Rollback));
        assert_eq!(view(state(5, false)).veto(id, Epoch(2)), None);
        assert_eq!(view(state(4, true)).veto(id, Epoch(2)), Some(AuthVeto::NoCredentials));
        let mut allowed = view(state(4, false));
        allowed.record.as_mut().unwrap().allowed.insert(id);
        assert_eq!(allowed.veto(id, Epoch(2)), None);
    }
}
