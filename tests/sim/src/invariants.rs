//! The invariants, one per file. Each file states what its check misses.
//!
//! State invariants run after every etcd heartbeat, the only time the model changes on its own. Action invariants run
//! when the action takes effect.

pub mod below_quorum;
pub mod comes_back;
pub mod converges;
pub mod fenced;
pub mod held;
pub mod learner_first;
pub mod never_empty;
pub mod newest_wins;
pub mod no_amnesia;
pub mod one_archive;
pub mod one_change;
pub mod one_cluster;
pub mod outlive;
pub mod resized;
pub mod revisions;
pub mod rolling_upgrade;
pub mod set_aside;
pub mod through_raft;
pub mod two_witnesses;
pub mod verified;

use crate::sim::Sim;

/// Checks the state invariants, at most once per heartbeat.
pub fn check(sim: &mut Sim) {
    if sim.ledger.checked == sim.tick {
        return;
    }
    sim.ledger.checked = sim.tick;
    crate::ledger::update_presence(sim);
    crate::rehearsal::update_answerable(sim);
    fenced::check(sim);
    one_cluster::check(sim);
    revisions::check(sim);
    learner_first::check(sim);
    no_amnesia::check(sim);
    converges::check(sim);
    rolling_upgrade::check(sim);
    if sim.tick.is_multiple_of(5) {
        newest_wins::check(sim);
        through_raft::check(sim);
    }
}
