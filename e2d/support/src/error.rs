//! Formats an error together with its sources.

use std::error::Error;

/// Iterates over the sources of `error`, outermost first.
pub fn sources(error: &dyn Error) -> impl Iterator<Item = &(dyn Error + 'static)> {
    std::iter::successors(error.source(), |&cause| cause.source())
}

/// Formats an error and its sources on one line, separated by colons.
#[must_use]
pub fn chain(error: &dyn Error) -> String {
    sources(error).fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}
