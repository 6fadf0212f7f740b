//! Handles the local etcd's starts, exits and polls.

use super::Reconciler;
use crate::code::Code;
use crate::engine::auth_recorder;
use crate::supervisor::event::{EtcdPoll, VersionEvent};
use e2d_core::decision::action::Kind;
use e2d_core::observe::{ExitCause, Gate, PortGate, Process, Seen};
use e2d_core::plan::republish;

impl Reconciler {
    /// Records a start, and only then watches for the exit, so that the two cannot be reordered.
    pub(super) fn on_etcd_started(&mut self, gate: Gate) {
        self.world.on_etcd_started(Process::Running { gate, since: self.world.now });
        if self.executor.child().is_some_and(|child| child.has_port_gate()) {
            self.world.port_gate = PortGate::Shut;
        }
        self.executor.watch();
    }

    /// Records an exit, and inspects the data directory again.
    pub(super) fn on_etcd_exited(&mut self, cause: ExitCause) {
        let cause = e2d_core::protocol::upgrade::classify_exit(&self.world, cause);
        tracing::info!(?cause, "etcd exited");
        if let ExitCause::Failed(why) | ExitCause::Crashed(why) = &cause {
            self.world.on_action_failed(Kind::Start, why.clone());
        }
        self.world.on_etcd_exited(Process::Exited { cause, at: self.world.now });
        self.numbers_mut().etcd_exits += 1;
        self.world.data = None;
        self.inspect_disk();
    }

    /// Records the installed binaries, and the versions of the running etcd or its data.
    pub(super) fn on_versions(&mut self, event: VersionEvent) {
        let (binaries, etcd) = (&mut self.world.binaries, &mut self.world.etcd);
        match event {
            VersionEvent::Inspected { installed, on_disk } => {
                (binaries.installed, binaries.on_disk) = (installed, on_disk);
            }
            VersionEvent::Polled { installed, usable, server, at } => {
                (binaries.installed, binaries.usable) = (installed, usable);
                if matches!(etcd.process, Process::Running { since, .. } if since <= at) {
                    etcd.server = server;
                }
            }
        }
    }

    /// Records a poll of the local etcd in the world, and notifies systemd the first time etcd serves clients.
    ///
    /// If the poll lacks the status, members, alarms or database size, the previous observation is kept.
    pub(super) fn on_etcd_poll(&mut self, poll: EtcdPoll) {
        let at = poll.at;
        // Ignore a poll that started before the current etcd process did.
        let is_current = matches!(self.world.etcd.process, Process::Running { since, .. } if since <= at);
        if !is_current {
            return;
        }

        // A new learner can get stuck before it has published its name to the cluster. Track since when, so that the
        // planner can restart it, and withhold its status, so that it is not promoted first (S4).
        let is_unpublished = poll.unpublished && republish::applies(&self.world);
        let has_data = poll.status.is_some_and(|status| status.index > 0);
        let etcd = &mut self.world.etcd;
        etcd.unpublished = if is_unpublished && has_data {
            let since = etcd.unpublished.map_or(at, |seen| seen.value);
            Some(Seen { value: since, at })
        } else {
            None
        };

        if !is_unpublished && let Some(value) = poll.status {
            let previous = etcd.status.replace(Seen { value, at });
            let has_new_revision = previous.is_none_or(|previous| previous.value.revision != value.revision);
            if has_new_revision {
                etcd.written_at = Some(at);
            }
        }

        etcd.locked = poll.locked;
        etcd.auth = poll.auth;
        etcd.stalled = poll.stalled;
        etcd.listening_since = poll.listening_since;
        etcd.heard.extend(poll.heard);
        etcd.hash = poll.hash;

        // Each restore writes a marker key with its claim. Ignore a marker that an earlier restore left in the data.
        let claim = self.world.state.place.map(|membership| membership.claim.to_string());
        etcd.marked = poll.marker.map(|marker| claim.is_some_and(|claim| marker.contains(&claim)));

        self.world.observe_drill_space(poll.free_bytes, poll.drill_bytes);
        if let Some(can_defragment) = poll.can_defragment {
            self.world.local_details_mut().lacks_space_to_defragment = !can_defragment;
        }

        if let Some(members) = poll.members {
            self.world.observe_members(members, at);
        }
        if let Some(alarm) = poll.corrupt {
            self.on_corrupt_alarm(alarm, at);
        }
        if let Some(alarmed_members) = poll.nospace {
            self.on_nospace_alarms(alarmed_members, at);
        }
        if let Some(space) = poll.space {
            self.on_database_size(space, at);
        }

        auth_recorder::assign(&self.world, &self.observers.auth);
        self.world.clear_failures_if_stable();

        let became_ready = !self.service.ready && self.world.serves() && self.world.runs() == Some(Gate::Open);
        if became_ready {
            self.service.ready = true;
            tracing::info!("Server is ready!");
            if let Err(error) = sd_notify::notify(&[sd_notify::NotifyState::Ready]) {
                tracing::warn!(%error, reason = %Code::SystemdNotifyFailed, "failed to notify systemd");
            }
        }
    }
}
