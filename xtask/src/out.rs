//! Writes data to stdout and diagnostics to stderr. A closed pipe is not an error.

use std::io::Write;

/// Prints a line of data.
pub(crate) fn data(line: &str) {
    let _ = writeln!(std::io::stdout().lock(), "{line}");
}

/// Prints a line about what is going on.
pub(crate) fn note(line: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{line}");
}
