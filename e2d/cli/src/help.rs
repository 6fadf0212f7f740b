//! The parts of the help that the frozen argument types of the package `e2d` share.

pub use crate::doctor::HELP as DOCTOR;
pub use crate::run::hide_in_help as hide_run_flags;
pub use crate::status::HELP as STATUS;
pub use crate::why::HELP as WHY;

/// The sections of `--help`.
pub const GROUPS: &[(&str, &[&str])] = &[
    ("Daemons", &["run", "agent"]),
    ("Inspect", &["status", "members", "plan", "why", "doctor", "ui", "report"]),
    ("Back up and restore", &["snapshot", "keys", "restore", "recover"]),
    ("Change members", &["resize", "drain", "step-down", "take-over"]),
    ("Maintain", &["upgrade", "defrag", "hold", "release", "pause", "resume"]),
    ("Set up", &["pki", "env", "generate", "completions", "version"]),
];
