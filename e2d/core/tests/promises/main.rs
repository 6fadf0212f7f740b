//! Property tests of the planner's guarantees, on both realistic and contradictory worlds.
//!
//! A world is generated from a list of small numbers (see [`choices`]): a realistic situation, often with added noise.
//! [`reach`] checks that every kind of action occurs. A failing world shrinks to the simplest one.

mod abandoned;
#[cfg(test)]
mod backups;
#[cfg(test)]
mod births;
#[cfg(test)]
mod challenges;
#[cfg(test)]
mod changes;
mod choices;
#[cfg(test)]
mod codes;
#[cfg(test)]
mod differences;
#[cfg(test)]
mod drills;
#[cfg(test)]
mod ec2;
#[cfg(test)]
mod endings;
#[cfg(test)]
mod environment;
#[cfg(test)]
mod evictions;
#[cfg(test)]
mod fencing;
#[cfg(test)]
mod follows;
#[cfg(test)]
mod ignorance;
#[cfg(test)]
mod imports;
#[cfg(test)]
mod interviews;
#[cfg(test)]
mod joins;
#[cfg(test)]
mod losses;
#[cfg(test)]
mod machines;
#[cfg(test)]
mod noise;
#[cfg(test)]
mod operators;
mod orders;
#[cfg(test)]
mod pauses;
#[cfg(test)]
mod reach;
#[cfg(test)]
mod recoveries;
#[cfg(test)]
mod resizes;
#[cfg(test)]
mod resyncs;
#[cfg(test)]
mod sentences;
#[cfg(test)]
mod situations;
#[cfg(test)]
mod starts;
#[cfg(test)]
mod survivors;
#[cfg(test)]
mod upgrades;
#[cfg(test)]
mod upkeep;
#[cfg(test)]
mod vows;
#[cfg(test)]
mod worlds;
