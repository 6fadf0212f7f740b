//! What is heard of our own etcd.

use super::Reconciler;
use crate::run::event::EtcdLook;
use e2d_core::action::Kind;
use e2d_core::observe::{ExitCause, Gate, Process, Seen};
use e2d_core::plan::republish;

impl Reconciler {
    /// It was started. Only now is it told when it ends, however soon that is.
    pub(super) fn started(&mut self, gate: Gate) {
        self.world.started(Process::Running { gate, since: self.world.now });
        self.hands.watch();
    }

    /// It has ended.
    pub(super) fn exited(&mut self, cause: ExitCause) {
        tracing::info!(?cause, "etcd ended");
        if let ExitCause::Failed(why) | ExitCause::Crashed(why) = &cause {
            self.world.failed(Kind::Start, why.clone());
        }
        self.world.exited(Process::Exited { cause, at: self.world.now });
        self.count().etcd_exits += 1;
        self.world.data = None;
        self.hands.inspect();
    }

    /// It was looked at.
    pub(super) fn learn_etcd(&mut self, look: EtcdLook) {
        let at = look.at;
        // A look that began before this etcd did is none of it.
        if !matches!(self.world.etcd.process, Process::Running { since, .. } if since <= at) {
            return;
        }
        let claim = self.world.state.place.map(|place| place.claim.to_string());
        let withheld = look.unpublished && republish::applies(&self.world);
        let etcd = &mut self.world.etcd;
        let has_data = withheld && look.status.is_some_and(|status| status.index > 0);
        etcd.unpublished = has_data.then(|| Seen { value: etcd.unpublished.map_or(at, |seen| seen.value), at });
        if let Some(value) = look.status.filter(|_| !withheld) {
            let before = etcd.status.replace(Seen { value, at });
            if before.is_none_or(|before| before.value.revision != value.revision) {
                etcd.written_at = Some(at);
            }
        }
        etcd.locked = look.locked;
        etcd.stalled = look.stalled;
        self.world.free_bytes = look.free_bytes;
        let alarm = look.differs;
        etcd.listening_since = look.listening_since;
        etcd.heard.extend(look.heard);
        etcd.hash = look.hash;
        etcd.marked = look.marker.map(|marker| claim.is_some_and(|claim| marker.contains(&claim)));
        if let Some(members) = look.members {
            self.world.see_members(members, at);
        }
        if let Some(alarm) = alarm {
            self.note_alarm(alarm, at);
        }
        if let Some(full) = look.full {
            self.learn_full(full, at);
        }
        if let Some(space) = look.space {
            self.learn_space(space, at);
        }
        self.world.endured();
        if !self.ready && self.world.serves() && self.world.runs() == Some(Gate::Open) {
            self.ready = true;
            tracing::info!("Server is ready!");
            if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Ready]) {
                tracing::warn!(%error, "systemd was not told");
            }
        }
    }
}
