//! Fuzz targets for every parser (S22).
//!
//! A target accepts arbitrary bytes and panics only if an invariant is violated. `cargo xtask fuzz TARGET` runs one
//! under coverage-guided libFuzzer on stable Rust. Findings are kept in `corpora/`, which the tests replay.

mod certificates;
mod configuration;
mod gossip;
mod objects;

/// A fuzz target's name, which is also its corpus directory, and its function.
pub type Target = (&'static str, fn(&[u8]));

pub const TARGETS: [Target; 10] = [
    ("certificate", certificates::certificate),
    ("configuration", configuration::parse),
    ("database", objects::database),
    ("lineage", objects::lineage),
    ("manifest", objects::manifest),
    ("memory", objects::state_files),
    ("packet", gossip::packet),
    ("payload", gossip::payload),
    ("pem", certificates::pem),
    ("word", objects::node_state),
];

#[must_use]
pub fn target(name: &str) -> Option<fn(&[u8])> {
    TARGETS.iter().find(|(known, _)| *known == name).map(|(_, run)| *run)
}

/// Panics with the given message unless the invariant holds.
fn ensure(condition: bool, message: &str) {
    assert!(condition, "{message}");
}
