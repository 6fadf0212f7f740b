//! Failures of the local etcd that its data could explain.

use std::fmt;

/// Crashes and hangs since etcd last ran stably.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Crashes {
    /// Panics and unexplained exits.
    pub exits: u32,
    /// Restarts of a hung process.
    pub hangs: u32,
    pub last: String,
    /// Whether this process resynced the member, and etcd has not run stably since.
    pub on_probation: bool,
}

impl Crashes {
    /// Returns whether etcd is crash-looping, so that another restart is unlikely to help.
    #[must_use]
    pub fn is_looping(&self) -> bool {
        self.exits.saturating_add(self.hangs) >= 3 || self.hangs >= 2
    }
}

impl fmt::Display for Crashes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "etcd is crash-looping ({} crashes, {} hangs); last failure: {}", self.exits, self.hangs, self.last)
    }
}
