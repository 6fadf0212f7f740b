//! The invariants, one per file. Each file states what its check misses.
//!
//! State invariants run after every etcd heartbeat, the only time the model changes on its own. Action invariants run
//! when the action takes effect.

pub mod confirmed_names;
pub mod divergence_repair;
pub mod fencing;
pub mod hold;
pub mod latest_data_wins;
pub mod learner_first;
pub mod no_empty_cluster;
pub mod no_split_brain;
pub mod one_change;
pub mod one_restore_source;
pub mod proved_backups;
pub mod quarantine;
pub mod quorum_preserved;
pub mod raft_identity;
pub mod resizing;
pub mod restorable;
pub mod revisions;
pub mod rolling_upgrade;
pub mod safe_retention;
pub mod self_healing;
pub mod through_raft;
pub mod two_detectors;
pub mod verified_backups;

use crate::sim::Sim;

/// Checks the state invariants, at most once per heartbeat.
pub fn check(sim: &mut Sim) {
    if sim.ledger.checked == sim.tick {
        return;
    }
    sim.ledger.checked = sim.tick;
    crate::ledger::update_presence(sim);
    crate::rehearsal::update_answerable(sim);
    if sim.setup.uses_names() {
        confirmed_names::check(sim);
    }
    fencing::check(sim);
    no_split_brain::check(sim);
    revisions::check(sim);
    learner_first::check(sim);
    raft_identity::check(sim);
    divergence_repair::check(sim);
    rolling_upgrade::check(sim);
    if sim.tick.is_multiple_of(5) {
        latest_data_wins::check(sim);
        restorable::check(sim);
        through_raft::check(sim);
    }
    if sim.tick.is_multiple_of(10) {
        proved_backups::check(sim);
    }
}
