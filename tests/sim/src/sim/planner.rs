//! Runs the planner for a process, publishes its node state and starts one action per track.

use super::{Event, Sim};
use crate::gossip::{LINEAGE_COPY, NODE_STATE};
use e2d_core::decision::action::Action;
use e2d_core::plan::{Schedule, Track, schedule};
use e2d_core::state::node_state::NodeState;
use e2d_gossip::Input;
use rand::Rng;
use std::time::Duration;

impl Sim {
    /// Queues a planner run in 2 ms, unless one is already queued.
    pub fn plan_soon(&mut self, h: usize) {
        let Some(process) = &mut self.hosts[h].process else { return };
        if !process.plan_queued {
            process.plan_queued = true;
            let boot = process.boot;
            self.queue.after(Duration::from_millis(2), Event::Plan(h, boot));
        }
    }

    pub(super) fn plan(&mut self, h: usize) {
        self.refresh_peers(h);
        crate::upgrade::observe(self, h);
        crate::termination::follow(self, h);
        crate::liveness::follow_duty(self, h);
        let mut entropy = [0; 32];
        self.rng.fill_bytes(&mut entropy);
        let mutant = self.setup.mutant;
        let Some(process) = &mut self.hosts[h].process else { return };
        process.plan_queued = false;
        process.world.entropy = entropy;
        process.world.confirm_restored_hash();
        let is_acting = process.busy[Track::Node as usize];
        if process.world.stopping && process.world.runs().is_none() && !is_acting {
            self.note(|| format!("host{h} e2d exits"));
            self.kill_e2d(h);
            return crate::termination::drained(self, h);
        }
        let has_new_branch = process.world.track_branch();
        process.world.track_first_snapshot();
        let Schedule { plan, step, waits, .. } = match mutant {
            None => schedule(&process.world),
            Some(mutant) => schedule(&mutant.falsify_world(&process.world, &mut process.memo)),
        };
        process.branching.waits = waits;
        let starts_writer = plan.recording.is_some() && !process.writes_deltas;
        (process.delta_stream, process.writes_deltas) = (plan.recording, process.writes_deltas || starts_writer);
        if starts_writer {
            self.queue.after(super::deltas::DELTA_INTERVAL, Event::WriteDelta(h, process.boot));
        }
        let actions: Vec<_> = plan.actions().map(|(track, action)| (track, action.clone())).collect();
        let node_state = match mutant {
            None => plan.word,
            Some(mutant) => mutant.falsify_node_state(plan.word, &mut process.memo),
        };
        self.publish_state(h, node_state);
        if has_new_branch {
            self.poll_store_now(h);
        }
        if let Some(step) = step {
            crate::branches::begin(self, h, step);
        }
        let awaits_listing = self.awaits_listing(h, plan.node.as_ref());
        for (track, action) in actions {
            let Some(process) = &mut self.hosts[h].process else { return };
            let is_deferred = track == Track::Node && awaits_listing;
            if !is_deferred && !std::mem::replace(&mut process.busy[track as usize], true) {
                crate::actions::begin(self, h, track, action);
            }
        }
    }

    /// Models the daemon: an action that chooses a backup waits for a listing that started after it was planned.
    fn awaits_listing(&mut self, h: usize, action: Option<&Action>) -> bool {
        let Some(process) = &mut self.hosts[h].process else { return false };
        let awaited = process.awaited_poll.take();
        if !action.is_some_and(Action::chooses_backup) || process.busy[Track::Node as usize] {
            return false;
        }
        process.awaited_poll =
            Some(awaited.unwrap_or(process.store_polls + 1)).filter(|poll| process.completed_poll < *poll);
        let waits = process.awaited_poll.is_some();
        if awaited.is_none() {
            self.poll_store_now(h);
        }
        waits
    }

    /// Gossips the node state and the lineage copy, each only if it has changed.
    fn publish_state(&mut self, h: usize, node_state: NodeState) {
        let Some(process) = &mut self.hosts[h].process else { return };
        let Some(gossip) = &mut process.gossip else { return };
        let state = (node_state, e2d_core::plan::node_state::own_details(&process.world));
        let body = (gossip.published_state.as_ref() != Some(&state)).then(|| state.1.encode_with(&state.0));
        gossip.published_state = Some(state);
        let lineage = process.world.lineage();
        let copy = lineage.map(|lineage| (lineage.lineage, lineage.seq, lineage.nonce));
        let encoded = lineage.filter(|_| gossip.published_lineage != copy).map(|lineage| lineage.encode(""));
        gossip.published_lineage = copy;
        if let Some(body) = body {
            self.feed_gossip(h, Input::Publish { topic: NODE_STATE, body: body.into() });
        }
        if let Some(body) = encoded {
            self.feed_gossip(h, Input::Publish { topic: LINEAGE_COPY, body: body.into() });
        }
    }
}
