//! Tests of `control-plane addons`: offline, and against a real API server.

#[cfg(test)]
mod netns;
#[cfg(test)]
mod offline;
#[cfg(test)]
mod project;
