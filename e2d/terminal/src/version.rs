//! The version and commit of the running binary.

use super::exit::Failure;
use super::output::{self, Format};
use std::sync::OnceLock;

/// The release number, which all crates share.
pub const NUMBER: &str = env!("CARGO_PKG_VERSION");

static COMMIT: OnceLock<&str> = OnceLock::new();

/// Records the commit. `main` calls it first, so that no library is recompiled for a new commit.
pub fn set_commit(commit: &'static str) {
    COMMIT.get_or_init(|| commit);
}

/// Returns the commit that the binary was built from, or `unknown`.
#[must_use]
pub fn commit() -> &'static str {
    COMMIT.get().copied().unwrap_or("unknown")
}

/// Formats a version as `0.2.0 (0123456789ab)`. Releases before 0.2.0 report an empty commit.
#[must_use]
pub fn describe(number: &str, commit: &str) -> String {
    if commit.is_empty() { number.into() } else { format!("{number} ({commit})") }
}

/// Returns this binary's version and commit, as `--version` shows them.
#[must_use]
pub fn text() -> &'static str {
    static TEXT: OnceLock<String> = OnceLock::new();
    TEXT.get_or_init(|| describe(NUMBER, commit()))
}

/// Prints the output of the `version` command.
pub fn print(binary: &str, format: Format) -> Result<(), Failure> {
    output::print(&match format {
        Format::Table => format!("{binary} {}\n", text()),
        Format::Json => format!("{}\n", serde_json::json!({"version": NUMBER, "commit": commit()})),
    })
}
