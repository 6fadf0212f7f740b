//! Property tests of the planner's guarantees, on both realistic and contradictory worlds.
//!
//! A world is generated from a list of small numbers (see [`choices`]): a realistic situation, often with added noise.
//! [`coverage`] checks that every kind of action occurs. A failing world shrinks to the simplest one.
#![cfg(test)]

mod abandoned_restore;
mod backups;
mod bootstrap_and_restore;
mod bootstrap_votes;
mod branches;
mod challenges;
mod choices;
mod codes;
mod copies;
mod coverage;
mod defrag_and_nospace;
mod deltas;
mod divergence;
mod drills;
mod ec2;
mod environment;
mod epoch_end;
mod evictions;
mod fencing;
mod healing;
mod imports;
mod joins;
mod lost_lineage;
mod machine_identity;
mod messages;
mod missing_observations;
mod names;
mod noise;
mod observation_loss;
mod operator_requests;
mod pauses;
mod peer_ports;
mod planned;
mod planner;
mod port_gate;
mod recoveries;
mod resizes;
mod resyncs;
mod situations;
mod starts;
mod startup_check;
mod survivors;
mod upgrades;
mod waits;
mod worlds;
