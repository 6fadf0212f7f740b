//! Checks that Go, Python and Node.js are new enough for the parts that need them.

use crate::program::{find, read};
use anyhow::{Context, Result, ensure};
use camino::Utf8Path;
use std::process::Command;

pub(super) struct Language {
    name: &'static str,
    program: &'static str,
    version_arguments: &'static [&'static str],
    /// The oldest supported major and minor version.
    minimum: (u32, u32),
    download_url: &'static str,
}

/// `GOTOOLCHAIN` and a `go.mod` may select another version than the installed one, and this reports the selected one.
pub(super) const GO: Language = Language {
    name: "Go",
    program: "go",
    version_arguments: &["env", "GOVERSION"],
    minimum: (1, 27),
    download_url: "https://go.dev/dl/",
};

pub(super) const PYTHON: Language = Language {
    name: "Python",
    program: "python3",
    version_arguments: &["--version"],
    minimum: (3, 15),
    download_url: "https://www.python.org/downloads/",
};

pub(super) const NODE: Language = Language {
    name: "Node.js",
    program: "node",
    version_arguments: &["--version"],
    minimum: (26, 0),
    download_url: "https://nodejs.org/en/download",
};

impl Language {
    /// Returns the version that runs in `directory`, as the program prints it. Fails if it is missing or too old.
    pub(super) fn version_in(&self, directory: &Utf8Path) -> Result<String> {
        let Self { name, minimum: (major, minor), download_url, .. } = self;
        let hint = format!("install {name} {major}.{minor} or newer ({download_url})");
        ensure!(find(self.program).is_some(), "{name} is missing: {hint}");

        let output = read(Command::new(self.program).args(self.version_arguments).current_dir(directory));
        let version = output.with_context(|| hint.clone())?.trim().to_owned();
        ensure!(self.supports(&version), "{version} is too old: {hint}");
        Ok(version)
    }

    fn supports(&self, version: &str) -> bool {
        let numbers = version.split(|c: char| !c.is_ascii_digit());
        let mut numbers = numbers.filter_map(|number| number.parse::<u32>().ok());
        numbers.next().zip(numbers.next()).is_some_and(|found| found >= self.minimum)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_version_is_refused() {
        let cases = [
            (GO, "go1.27.5", true),
            (GO, "devel go1.28-abc", true),
            (GO, "go1.26.8", false),
            (GO, "", false),
            (PYTHON, "Python 3.15.0rc1", true),
            (PYTHON, "Python 3.9.18", false),
            (NODE, "v26.0.1", true),
            (NODE, "v18.20.4", false),
        ];

        for (language, version, is_supported) in cases {
            assert_eq!(language.supports(version), is_supported, "{version}");
        }
    }
}
