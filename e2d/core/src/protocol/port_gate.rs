//! Tracks whether a restored etcd may open to clients without a restart (S7).
//!
//! A restart would run etcd's initial corruption check against the members that serve. A member that skips the restart
//! must therefore have seen its own keyspace hash match a majority's.

use crate::base::quorum;
use crate::observe::{Gate, PortGate, Process, World};
use crate::state::node_state::KvHash;

impl World {
    /// Records that a majority has this member's hash. Call it before each plan, because the first client write changes
    /// the hash.
    pub fn confirm_restored_hash(&mut self) {
        let (PortGate::Shut, Some(true), Some(own)) = (self.port_gate, self.etcd.marked, self.etcd.hash) else {
            return;
        };
        let (Some(lineage), Some(membership)) = (self.lineage(), self.state.place) else { return };
        let matching = self.peer_states().filter(|(node, reported)| {
            lineage.initial_member(*node).is_some()
                && reported.is_committed_to(membership.claim)
                && reported.hash == Some(own)
        });
        if lineage.claim.nonce == membership.claim
            && quorum::reached(1 + matching.count(), lineage.claim.founders.len())
        {
            self.port_gate = PortGate::Confirmed(own);
        }
    }

    /// Records the outcome of an attempt to open the port.
    pub fn on_gate_opened(&mut self, succeeded: bool) {
        match &mut self.etcd.process {
            Process::Running { gate, .. } if succeeded => *gate = Gate::Open,
            _ => self.port_gate = PortGate::Absent,
        }
    }

    pub(crate) fn published_hash(&self) -> Option<KvHash> {
        match (self.runs(), self.port_gate) {
            (Some(Gate::Open), PortGate::Confirmed(hash)) => Some(hash),
            _ => self.etcd.hash,
        }
    }
}
