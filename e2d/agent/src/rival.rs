//! Keeps the agent of a copy from replacing the original's backups (S30).
//!
//! A [`Witness`] shows that another agent has backed up a different etcd while this agent's etcd was running. The
//! [`RivalGuard`] then blocks all writes, until one of its transitions clears it or the operator consents.

use crate::Source;
use crate::continuity::Verdict;
use crate::revisions::Revisions;
use e2d_core::base::id::Epoch;
use e2d_core::base::time::Moment;
use e2d_core::observe::Seen;
use e2d_core::state::epoch_log::Position;
use serde::{Deserialize, Serialize};

/// A writer that was seen backing up another history than this agent's etcd has. One of the two is a copy, so this agent
/// writes nothing without consent. A driver keeps it across restarts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rival {
    pub name: String,
    pub epoch: Epoch,
}

/// A report of a writer whose etcd has this agent's cluster ID.
#[derive(Clone, Debug)]
pub(crate) struct Witness {
    pub(crate) writer: Rival,
    pub(crate) source: Source,
    pub(crate) seen_at: Moment,
    /// The writer polled its etcd after this time.
    pub(crate) polled_after: Moment,
}

impl Witness {
    /// Returns whether the writer reads another etcd than the one with this position and these earlier revisions.
    /// `verdict` is the result of comparing that etcd with the writer's epoch.
    pub(crate) fn is_rival_of(
        &self,
        position: Option<Seen<Position>>,
        revisions: &Revisions,
        verdict: Option<&Verdict>,
    ) -> bool {
        let reported = self.source.position;

        let is_elsewhere = position.is_some_and(|own| own.at > self.seen_at && !own.value.may_follow(reported));
        let is_writer_behind = revisions.before(self.polled_after) > Some(reported.revision);
        let has_other_keys = matches!(verdict, Some(Verdict::Broken(why)) if why.is_other_history());
        is_elsewhere || is_writer_behind || has_other_keys
    }
}

/// A comparison in which etcd had the keys of the store's last backup.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MatchingBackup {
    pub(crate) epoch: Epoch,
    /// Whether etcd had not passed that revision when the agent connected.
    pub(crate) is_recent: bool,
    /// Whether etcd can have come from the store's last position without a restore, and no witness says otherwise.
    pub(crate) is_same_etcd: bool,
}

/// Remembers a rival, and decides whether it keeps this agent from writing.
#[derive(Clone, Debug)]
pub(crate) struct RivalGuard {
    rival: Option<Rival>,
    /// What the driver has on disk.
    saved: Option<Rival>,
    /// The epoch that the operator has allowed this agent to replace.
    consent: Option<Epoch>,
}

impl RivalGuard {
    pub(crate) fn new(saved: Option<Rival>, consent: Option<Epoch>) -> Self {
        Self { rival: saved.clone(), saved, consent }
    }

    /// Returns the rival, even if the operator has consented. This etcd is then not known to continue the backups.
    pub(crate) fn rival(&self) -> Option<&Rival> {
        self.rival.as_ref()
    }

    /// Returns the rival, unless the consent names the latest epoch: the store's `current` one, or else the rival's.
    pub(crate) fn blocking_rival(&self, current: Epoch) -> Option<&Rival> {
        self.rival().filter(|rival| self.consent != Some(rival.epoch.max(current)))
    }

    pub(crate) fn is_saved(&self) -> bool {
        self.rival == self.saved
    }

    pub(crate) fn on_saved(&mut self) {
        self.saved.clone_from(&self.rival);
    }

    pub(crate) fn on_rival_seen(&mut self, rival: Rival) {
        self.rival = Some(rival);
    }

    /// A restored copy has the original's keys until either etcd is written to, so an old backup clears no rival.
    pub(crate) fn on_matching_backup(&mut self, backup: MatchingBackup) {
        let is_rivals_epoch_replaced = self.rival().is_some_and(|rival| rival.epoch < backup.epoch);
        if backup.is_same_etcd && (backup.is_recent || is_rivals_epoch_replaced) {
            self.rival = None;
        }
    }

    /// This agent now writes the backups, which the guard allows only without a rival or with consent.
    pub(crate) fn on_session_started(&mut self) {
        self.rival = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::continuity::Discontinuity;
    use e2d_core::base::id::{MemberId, Revision};

    const RIVALS_EPOCH: Epoch = Epoch(3);

    fn rival() -> Rival {
        Rival { name: "production".into(), epoch: RIVALS_EPOCH }
    }

    #[test]
    fn only_consent_for_the_latest_epoch_lets_an_agent_pass_a_rival() {
        // The consent, the store's epoch, and whether the agent is blocked.
        let cases = [
            (None, 3, true),
            (Some(2), 3, true),
            (Some(3), 3, false),
            (Some(3), 4, true),
            (Some(4), 4, false),
            (Some(2), 2, true),
            (Some(3), 0, false),
        ];

        for (consent, current, is_blocked) in cases {
            let guard = RivalGuard::new(Some(rival()), consent.map(Epoch));

            assert_eq!(guard.blocking_rival(Epoch(current)).is_some(), is_blocked, "{consent:?} in epoch {current}");
        }
    }

    #[test]
    fn a_matching_backup_clears_a_rival_only_if_no_copy_could_match_it() {
        let old = MatchingBackup { epoch: RIVALS_EPOCH, is_recent: false, is_same_etcd: true };
        let recent = MatchingBackup { is_recent: true, ..old };
        let of_later_epoch = MatchingBackup { epoch: RIVALS_EPOCH.next(), ..old };
        let cases = [
            (old, false),
            (recent, true),
            (of_later_epoch, true),
            (MatchingBackup { is_same_etcd: false, ..recent }, false),
            (MatchingBackup { is_same_etcd: false, ..of_later_epoch }, false),
        ];

        for (backup, is_cleared) in cases {
            let mut guard = RivalGuard::new(Some(rival()), None);
            guard.on_matching_backup(backup);

            assert_eq!(guard.rival().is_none(), is_cleared, "{backup:?}");
        }
    }

    #[test]
    fn each_change_has_to_be_saved() {
        let mut guard = RivalGuard::new(None, None);
        assert!(guard.is_saved());

        guard.on_rival_seen(rival());
        assert!(!guard.is_saved(), "a restart would forget the rival");
        guard.on_saved();
        assert!(guard.is_saved());

        guard.on_session_started();
        assert_eq!(guard.rival(), None);
        assert!(!guard.is_saved(), "a restart would bring the rival back");
    }

    #[test]
    fn a_writer_is_a_rival_if_one_etcd_cannot_explain_both_observations() {
        let (polled_after, seen_at) = (Moment(10), Moment(20));
        let source = Source { member: MemberId(1), position: Position::new(Revision(50), 60) };
        let witness = Witness { writer: rival(), source, seen_at, polled_after };

        let own = |revision, index, at| Some(Seen { value: Position::new(Revision(revision), index), at: Moment(at) });
        let broken = |why: fn(Revision) -> Discontinuity| Some(Verdict::Broken(why(Revision(50))));
        // The case, etcd's revision before the writer's poll, its latest position, the verdict, and the result.
        let cases = [
            ("etcd has moved on", 40, own(55, 65, 30), None, false),
            ("the own poll is older than the report", 40, own(45, 55, 15), None, false),
            ("etcd is behind the report", 40, own(45, 55, 30), None, true),
            ("a restore has reset the raft index", 40, own(55, 3, 30), None, true),
            ("the writer is behind an earlier poll", 52, own(55, 65, 30), None, true),
            ("the keys differ", 40, own(55, 65, 30), broken(Discontinuity::Diverged), true),
            ("a compaction hides the keys", 40, own(55, 65, 30), broken(Discontinuity::Compacted), false),
        ];

        for (case, earlier, position, verdict, is_rival) in cases {
            let mut revisions = Revisions::default();
            revisions.record(Revision(earlier), Moment(5));

            assert_eq!(witness.is_rival_of(position, &revisions, verdict.as_ref()), is_rival, "{case}");
        }
    }
}
