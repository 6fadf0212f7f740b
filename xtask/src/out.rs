//! Writes data to stdout and diagnostics to stderr. A closed pipe is not an error.

use std::io::Write;

/// Prints a line to stdout.
pub(crate) fn data(line: &str) {
    let _ = writeln!(std::io::stdout().lock(), "{line}");
}

/// Prints a progress or diagnostic line to stderr.
pub(crate) fn note(line: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{line}");
}
