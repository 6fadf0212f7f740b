//! Runs the `e2d` binary and captures its exit code, stdout and stderr.
//!
//! The binary is `E2D_TEST_BIN`, or else is built once with `cargo build -p e2d`, so that it is never stale. It runs
//! with an empty environment, in the directory that the test chooses.

use assert_cmd::Command;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::OnceLock;

/// The exit code and output of one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandOutput {
    /// The exit code, or -1 if a signal killed the process.
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl From<Output> for CommandOutput {
    fn from(output: Output) -> Self {
        let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
        Self { code: output.status.code().unwrap_or(-1), stdout: text(output.stdout), stderr: text(output.stderr) }
    }
}

impl CommandOutput {
    /// Returns whether the command exited with `exit` and reported this reason code.
    #[must_use]
    pub fn failed(&self, exit: i32, reason: &str) -> bool {
        self.code == exit && self.stderr.lines().any(|line| line.starts_with(&format!("error: {reason}: ")))
    }

    /// Returns stdout with wrapped table rows joined.
    #[must_use]
    pub fn rows(&self) -> String {
        self.stdout.replace("\n    ", " ")
    }

    /// Renders the exit code, stdout and stderr for an insta snapshot, with the path `scratch` replaced by `[FOLDER]`.
    #[must_use]
    pub fn render(&self, scratch: &Path) -> String {
        let text = format!("exit code: {}\n--- stdout\n{}--- stderr\n{}", self.code, self.stdout, self.stderr);
        text.replace(&scratch.display().to_string(), "[FOLDER]")
    }
}

/// One invocation of `e2d`, with a working directory and only the given environment variables.
#[derive(Debug, Clone)]
pub struct Run<'a> {
    dir: &'a Path,
    arguments: Vec<OsString>,
    variables: Vec<(String, OsString)>,
}

impl<'a> Run<'a> {
    pub fn new<T: AsRef<OsStr>>(dir: &'a Path, arguments: impl IntoIterator<Item = T>) -> Self {
        let arguments = arguments.into_iter().map(|argument| argument.as_ref().to_owned()).collect();
        Self { dir, arguments, variables: Vec::new() }
    }

    /// Sets an environment variable.
    #[must_use]
    pub fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.variables.push((name.to_owned(), value.as_ref().to_owned()));
        self
    }

    /// Runs the command to completion, with a timeout of 30 s.
    ///
    /// # Panics
    ///
    /// If the binary cannot be built or run.
    #[must_use]
    pub fn output(&self) -> CommandOutput {
        let mut command = Command::new(binary());
        command.env_clear().env("AWS_EC2_METADATA_DISABLED", "true").current_dir(self.dir).args(&self.arguments);
        command.envs(self.variables.iter().map(|(name, value)| (name, value)));
        command.timeout(std::time::Duration::from_secs(30));
        command.output().expect("e2d could not be run").into()
    }
}

/// Returns the path of the `e2d` binary under test.
///
/// # Panics
///
/// If it cannot be built.
pub fn binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| {
        if let Some(given) = std::env::var_os("E2D_TEST_BIN") {
            return given.into();
        }
        let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
        let arguments = ["build", "--quiet", "--package", "e2d", "--bin", "e2d", "--message-format", "json"];
        let built = std::process::Command::new(cargo).args(arguments).output().expect("cargo could not be run");
        let stderr = String::from_utf8_lossy(&built.stderr);
        assert!(
            built.status.success(),
            "`cargo build -p e2d` failed; set E2D_TEST_BIN to test another build:\n{stderr}"
        );
        let messages = String::from_utf8_lossy(&built.stdout);
        let executable =
            messages.lines().rev().find_map(|line| line.split_once("\"executable\":\"")?.1.split_once('"'));
        PathBuf::from(executable.expect("cargo named no executable").0)
    })
}
