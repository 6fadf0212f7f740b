//! Reason codes of key history. `e2d/runtime/src/codes.toml` has their meanings.

use std::fmt;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Code {
    HistoryUnavailable,
    HistoryUnreadable,
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}
