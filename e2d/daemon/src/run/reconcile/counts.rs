//! What is counted on the way, and what is shown of it all.

use super::Reconciler;
use crate::degraded::Code;
use crate::metrics::{Covered, Numbers, Picture};
use crate::run::event::{Mark, Recorded, StoreLook};
use crate::run::observe::foreign;
use crate::status::live;
use e2d_core::action::{Action, Kind};
use e2d_core::id::Revision;
use e2d_core::lineage::Lineage;
use e2d_core::memory::Phase;
use e2d_core::observe::{DataDir, Trouble};
use e2d_core::plan::changes::{self, Recording};
use e2d_core::plan::{Verdict, resync};
use e2d_core::reason::Reason;
use e2d_core::report::Report;
use e2d_gossip::{State, View};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long the store must have lacked something for it to be said why.
const STUCK: Duration = Duration::from_secs(30);
/// A peer that was heard so lately said itself that it goes: its end was not detected.
const SAID_SO: Duration = Duration::from_millis(500);

impl Reconciler {
    /// The numbers, to be raised.
    pub(super) fn count(&mut self) -> &mut Numbers {
        Arc::make_mut(&mut self.numbers)
    }

    /// Takes in a look at the store.
    pub(super) fn learn_store(&mut self, look: Result<StoreLook, Trouble>) {
        let known = self.world.lineage().map(|lineage| lineage.lineage);
        let is_new = matches!(self.world.data, None | Some(DataDir::Empty | DataDir::Unseen(_)))
            && self.world.state.phase == Phase::Empty;
        let is_believed = |mark, lineage: &Lineage| match mark {
            Mark::Newest | Mark::Former => true,
            // An authority may be lost with all machines, and with it the key that marked the object.
            _ if is_new && self.world.policy.follows == Some(lineage.lineage) => true,
            // A mark that anybody can make is believed on the object that this node knows anyway.
            Mark::Keyless => known == Some(lineage.lineage),
            Mark::Strange => false,
        };
        let believed = look.and_then(|mut look| match &look.view.lineage {
            Some((lineage, _)) if !is_believed(look.mark, lineage) => Err(foreign(lineage)),
            _ => {
                look.view.former_mark = look.mark != Mark::Newest;
                Ok(look)
            }
        });
        match believed {
            Ok(look) => {
                if (self.numbers.verified_at, self.numbers.left_out) != (look.verified_at, look.left_out) {
                    let numbers = self.count();
                    (numbers.verified_at, numbers.left_out) = (look.verified_at, look.left_out);
                }
                if self.numbers.drilled != look.drilled {
                    self.count().drilled = look.drilled;
                }
                self.world.see_store(Ok(look.view));
            }
            Err(trouble) => {
                self.count().store_errors += 1;
                self.world.see_store(Err(trouble));
            }
        }
    }

    /// Takes in how far the record of changes is.
    pub(super) fn recorded(&mut self, recorded: Recorded) {
        match recorded {
            Recorded::Through(through) => {
                self.world.upkeep.recorded = Some(through);
                if !self.numbers.not_recorded.is_empty() {
                    self.count().not_recorded.clear();
                }
                // Without an archive that leads there it helps nobody.
                if changes::leads_on(&self.world) {
                    self.covered(through);
                }
            }
            Recorded::Anew(at) => self.world.record_begins = Some(at),
            Recorded::Stuck(through, why) => {
                if self.numbers.changes.is_none() && changes::leads_on(&self.world) {
                    self.covered(through);
                }
                let is_new = self.numbers.not_recorded.is_empty();
                match self.numbers.changes {
                    Some(Covered { complete_at, .. }) if complete_at.elapsed() < STUCK => return,
                    Some(Covered { through, .. }) if is_new => {
                        tracing::warn!(%through, error = why, "changes are not recorded: with all disks they would be lost");
                    }
                    _ => {}
                }
                self.count().not_recorded = why;
            }
        }
    }

    fn covered(&mut self, through: Revision) {
        let complete_at = self.numbers.changes.map_or_else(Instant::now, |changes| changes.complete_at);
        self.count().changes = Some(Covered { through, complete_at });
    }

    /// Notes whether the store has all that etcd has, as far as this node sees to that.
    pub(super) fn count_changes(&mut self, recording: Option<Recording>) {
        if recording.is_none() && !self.numbers.not_recorded.is_empty() {
            self.count().not_recorded.clear();
        }
        let Some(mut changes) = self.numbers.changes else { return };
        if recording.is_none() {
            self.count().changes = None;
        } else if self.world.status().is_some_and(|status| status.revision <= changes.through) {
            changes.complete_at = Instant::now();
            self.count().changes = Some(changes);
        }
    }

    /// Counts what gossip counts, and measures how long a death took to be noticed.
    pub(super) fn count_deaths(&mut self, view: &View) {
        let now = self.world.now;
        let lived = |status: &&e2d_gossip::PeerStatus| {
            let known = self.world.peers.get(&status.peer.node);
            known.is_some_and(|known| known.alive && known.boot == status.peer.boot)
        };
        let died = view.peers.iter().filter(|status| status.state == State::Down).filter(lived);
        let silent = died.filter_map(|status| Some(now.since(status.last_heard?)));
        let detection = silent.filter(|silence| *silence > SAID_SO).max();
        let numbers = self.count();
        numbers.gossip = Some(view.counters.clone());
        numbers.detection = detection.or(numbers.detection);
    }

    /// Counts an act, and measures how long a replacement took.
    pub(super) fn count_act(&mut self, action: &Action, done: bool) {
        *self.count().acts.entry((action.kind(), done)).or_default() += 1;
        let now = self.world.now;
        match action {
            Action::Remove(evidence) if done => {
                let heard = self.world.etcd.heard.get(&evidence.subject().member).copied();
                self.vacant_since = Some(heard.unwrap_or(now));
            }
            Action::Promote { .. } if done => {
                if let Some(since) = self.vacant_since.take() {
                    self.count().replacement = Some(now.since(since));
                }
            }
            _ => {}
        }
    }

    /// Counts who begins to speak.
    pub(super) fn count_verdicts(&mut self, report: &Report) {
        let speaking = report.lines.iter().filter_map(|line| match line.verdict {
            Verdict::Idle => None,
            Verdict::Wait(_) => Some((line.decision, "waits")),
            Verdict::Act(_) => Some((line.decision, "acts")),
        });
        let speaking: Vec<_> = speaking.collect();
        if speaking == self.speaking {
            return;
        }
        let before = std::mem::replace(&mut self.speaking, speaking.clone());
        for verdict in speaking.into_iter().filter(|verdict| !before.contains(verdict)) {
            *self.count().verdicts.entry(verdict).or_default() += 1;
        }
    }

    /// Updates the degraded conditions that follow from the world and the plan.
    pub(super) fn note_degraded(&self, report: &Report) {
        let world = &self.world;
        let crash_loop = if world.crashes.is_looping() {
            let next = resync::obstacle(world).unwrap_or("the member is resynced at its next failure");
            Some(format!("{}; {next}", world.crashes))
        } else {
            let failure = world.failures.get(&Kind::Start).filter(|failure| failure.count >= 3 && !world.serves());
            failure.map(|failure| format!("etcd is crash-looping; last failure: {}", failure.message))
        };
        let crash_loop = crash_loop.map(|message| format!("{message}. See {}/etcd.log", self.context.home));
        self.context.degraded.set(Code::EtcdCrashLoop, crash_loop);
        let damaged = report.lines.iter().filter_map(|line| match &line.verdict {
            Verdict::Wait(reason @ Reason::SnapshotDamaged { .. }) => Some(reason.to_string()),
            _ => None,
        });
        self.context.degraded.set(Code::SnapshotDamaged, damaged);
    }

    /// Shows the picture of this moment to whoever asks.
    pub(super) fn publish(&self, report: &Report) {
        self.picture.send_replace(Arc::new(Picture {
            at: Instant::now(),
            status: live::paint(&self.context, &self.world, report, &self.numbers),
            numbers: self.numbers.clone(),
            verdicts: self.speaking.clone(),
        }));
    }

    /// Reads certificates and keys again.
    pub(super) async fn reload(&mut self) {
        let context = self.context.clone();
        match tokio::task::spawn_blocking(move || context.reload()).await {
            Ok(keys) => {
                self.talk.rekey(keys).await;
                // The store's object may be marked with what is a former key now.
                self.looked += 1;
            }
            Err(error) => tracing::error!(%error, "certificates and keys were not read again"),
        }
    }
}
