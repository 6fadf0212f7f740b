//! Property tests of the planner's guarantees, on both realistic and contradictory worlds.
//!
//! A world is generated from a list of small numbers (see [`choices`]): a realistic situation, often with added noise.
//! [`coverage`] checks that every kind of action occurs. A failing world shrinks to the simplest one.

mod abandoned_restore;
#[cfg(test)]
mod backups;
#[cfg(test)]
mod bootstrap_and_restore;
#[cfg(test)]
mod bootstrap_votes;
#[cfg(test)]
mod challenges;
mod choices;
#[cfg(test)]
mod codes;
#[cfg(test)]
mod coverage;
#[cfg(test)]
mod defrag_and_nospace;
#[cfg(test)]
mod deltas;
#[cfg(test)]
mod divergence;
#[cfg(test)]
mod drills;
#[cfg(test)]
mod ec2;
#[cfg(test)]
mod environment;
#[cfg(test)]
mod epoch_end;
#[cfg(test)]
mod evictions;
#[cfg(test)]
mod fencing;
#[cfg(test)]
mod imports;
#[cfg(test)]
mod joins;
#[cfg(test)]
mod lost_lineage;
#[cfg(test)]
mod machine_identity;
#[cfg(test)]
mod messages;
#[cfg(test)]
mod missing_observations;
#[cfg(test)]
mod noise;
#[cfg(test)]
mod observation_loss;
#[cfg(test)]
mod operator_requests;
#[cfg(test)]
mod pauses;
mod planner;
#[cfg(test)]
mod recoveries;
#[cfg(test)]
mod resizes;
#[cfg(test)]
mod resyncs;
#[cfg(test)]
mod situations;
#[cfg(test)]
mod starts;
#[cfg(test)]
mod startup_check;
#[cfg(test)]
mod survivors;
#[cfg(test)]
mod upgrades;
#[cfg(test)]
mod worlds;
