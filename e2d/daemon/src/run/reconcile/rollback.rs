//! Notices disks that were rolled back to after the last snapshot, which the startup check cannot see (S25). Pure.
//!
//! The epoch's deltas are then ahead of etcd. They occupy its next revisions, so its writes are not backed up until it
//! has passed them, and the delta writer finds that the histories differ.

use e2d_core::base::id::Revision;
use e2d_core::base::time::Moment;
use e2d_core::observe::{Seen, World};

/// What a serving member has seen of its etcd and of its epoch's backups.
#[derive(Clone, Copy)]
pub(super) struct Positions {
    now: Moment,
    etcd: Seen<Revision>,
    /// When the last successful linearizable read was sent.
    read_at: Moment,
    backups: Revision,
}

impl Positions {
    pub(super) fn of(world: &World) -> Option<Self> {
        let membership = world.state.place.filter(|_| world.serves())?;
        let status = world.etcd.status.as_ref()?;
        let snapshots = world.store.as_ref()?.value.verified_snapshots(&membership);

        Some(Self {
            now: world.now,
            etcd: Seen { value: status.value.revision, at: status.at },
            read_at: world.etcd.read_at?,
            backups: snapshots.map(|snapshot| snapshot.reaches).max()?,
        })
    }
}

/// etcd's last known revision is often behind the backups. Only one from after a later linearizable read proves it.
#[derive(Default)]
pub(super) struct RollbackCheck {
    suspicion: Option<Suspicion>,
}

struct Suspicion {
    /// The revision that etcd must reach, and when the backups were first seen to have it.
    backups: Seen<Revision>,
    /// When a read that was sent after that had completed.
    read_done_at: Option<Moment>,
}

impl RollbackCheck {
    /// Describes the rollback for as long as it is proved.
    pub(super) fn update(&mut self, positions: Option<Positions>) -> Option<String> {
        let Some(Positions { now, etcd, read_at, backups }) = positions else {
            self.suspicion = None;
            return None;
        };

        self.suspicion.take_if(|suspicion| etcd.value >= suspicion.backups.value.min(backups));
        if etcd.value >= backups {
            return None;
        }

        let new_suspicion = Suspicion { backups: Seen { value: backups, at: now }, read_done_at: None };
        let suspicion = self.suspicion.get_or_insert(new_suspicion);
        if read_at > suspicion.backups.at {
            suspicion.read_done_at.get_or_insert(now);
        }

        let is_proved = suspicion.read_done_at.is_some_and(|done_at| etcd.at > done_at);
        let revision = etcd.value;
        is_proved.then(|| {
            format!("etcd was rolled back, and is at revision {revision}; writes up to {backups} are not backed up")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns which of these polls report a rollback. Each has etcd's revision and that of the backups.
    fn reports(polls: &[(i64, i64)]) -> Vec<bool> {
        let mut check = RollbackCheck::default();
        let mut reports = Vec::new();

        for (number, (etcd, backups)) in (1..).zip(polls) {
            let sent_at = Moment(10 * number);
            let etcd = Seen { value: Revision(*etcd), at: sent_at };
            let now = Moment(sent_at.0 + 1);

            let positions = Positions { now, etcd, read_at: sent_at, backups: Revision(*backups) };
            reports.push(check.update(Some(positions)).is_some());
        }
        reports
    }

    /// S25
    #[test]
    fn a_rollback_is_reported_until_etcd_has_reached_the_backups() {
        let polls = [(5, 9), (5, 9), (5, 9), (8, 9), (9, 9)];

        assert_eq!(reports(&polls), [false, false, true, true, false]);
    }

    #[test]
    fn a_revision_that_trails_growing_backups_is_no_rollback() {
        let polls = [(1, 3), (2, 4), (3, 5), (4, 6), (5, 7), (6, 8)];

        assert_eq!(reports(&polls), [false; 6]);
    }
}
