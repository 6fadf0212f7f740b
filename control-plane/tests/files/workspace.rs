//! A temporary directory in which tests run `control-plane` without credentials or a network.

use e2d_testkit::binary_under_test;
use std::path::PathBuf;
use std::process::{Command, Output};
use tempfile::TempDir;

pub(crate) struct Workspace(TempDir);

/// The result of a command.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Run {
    pub(crate) code: Option<i32>,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Workspace {
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) -> &Self {
        fs_err::write(self.path(name), content).unwrap();
        self
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs_err::read_to_string(self.path(name)).unwrap()
    }

    /// Runs a shell script with `control-plane` in `PATH`. AWS calls go to a closed loopback port.
    pub(crate) fn shell(&self, script: &str) -> Run {
        let binary = binary_under_test("control-plane");
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(self.0.path()).env_clear().env("HOME", self.0.path());
        shell.env("PATH", format!("{}:/usr/bin:/bin", binary.parent().unwrap()));
        shell.env("AWS_EC2_METADATA_DISABLED", "true").env("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
        let Output { status, stdout, stderr } = shell.output().unwrap();
        let [stdout, stderr] = [stdout, stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        Run { code: status.code(), stdout, stderr }
    }

    /// Runs `control-plane` and checks its exit code.
    #[track_caller]
    pub(crate) fn run(&self, arguments: &str, code: i32) -> Run {
        self.check(&format!("control-plane {arguments}"), code)
    }

    /// Runs a shell script and checks its exit code.
    #[track_caller]
    pub(crate) fn check(&self, script: &str, code: i32) -> Run {
        let run = self.shell(script);
        assert_eq!(run.code, Some(code), "{script}: {run:#?}");
        run
    }
}
