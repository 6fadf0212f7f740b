//! Stories of control planes, each on a laptop or a machine of its own.

#[cfg(test)]
mod controllers;
#[cfg(test)]
mod machines;
#[cfg(test)]
mod packages;
#[cfg(test)]
mod renewals;
#[cfg(test)]
mod restores;
#[cfg(test)]
mod rollouts;
#[cfg(test)]
mod runbooks;
