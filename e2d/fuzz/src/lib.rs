//! Fuzz targets for every parser (S22).
//!
//! A target accepts arbitrary bytes and panics only if an invariant is violated. `cargo xtask fuzz TARGET` runs one
//! under coverage-guided libFuzzer on stable Rust. Findings are kept in `corpora/`, which the tests replay.

mod bytes;
mod certificates;
mod configuration;
mod objects;

/// One target: its name, which is that of its corpus, and what it does.
pub type Target = (&'static str, fn(&[u8]));

/// All of them.
pub const TARGETS: [Target; 10] = [
    ("certificate", certificates::certificate),
    ("configuration", configuration::said),
    ("database", objects::database),
    ("lineage", objects::lineage),
    ("manifest", objects::manifest),
    ("memory", objects::memory),
    ("packet", bytes::packet),
    ("payload", bytes::payload),
    ("pem", certificates::pem),
    ("word", objects::word),
];

/// The target of a name.
#[must_use]
pub fn target(name: &str) -> Option<fn(&[u8])> {
    TARGETS.iter().find(|(known, _)| *known == name).map(|(_, run)| *run)
}

/// Fails the target, with what it was about.
fn ensure(holds: bool, what: &str) {
    assert!(holds, "{what}");
}
