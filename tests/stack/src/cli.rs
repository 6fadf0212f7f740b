//! Runs `control-plane` on the operator's machine, to completion or until it is killed.

use crate::account::{Account, FILE};
use anyhow::{Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_cloud::Hold;
use std::fmt;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// A roll of 200 simulated workers takes half as long on two cores.
const TIMEOUT: Duration = Duration::from_mins(30);

/// Where to kill a command. A request has taken effect by then, but the command has not seen the response.
#[derive(Clone, Copy, Debug)]
pub enum KillPoint<'a> {
    /// The first request with this IAM action.
    Request(&'a str),
    /// The first write of an S3 object whose key ends with this text.
    Object(&'a str),
    /// The nth mutating request, counted from 1.
    Write(usize),
    /// Shortly after the command prints this text.
    Line(&'a str),
}

/// The outcome of a command.
#[derive(Clone, Debug)]
pub struct Run {
    /// Exit code; `None` if it was killed.
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl fmt::Display for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "exit code {:?}\n{}{}", self.code, self.stdout, self.stderr)
    }
}

impl Account {
    /// `control-plane ARGUMENTS`, with the account's cluster file and package.
    #[must_use]
    pub fn cli(&self, arguments: &[&str]) -> Command {
        let mut command = self.command(&self.binary);
        command.args(arguments).args(["--file", FILE]).stdin(Stdio::null());
        if matches!(arguments, ["up" | "plan" | "trial", ..]) && !arguments.contains(&"--package") {
            command.args(["--package", "package"]);
        }
        command
    }

    /// Runs a command to completion.
    pub fn run(&self, arguments: &[&str]) -> Result<Run> {
        self.run_until(arguments, |_| false)
    }

    /// Runs a command that must succeed.
    pub fn succeed(&self, arguments: &[&str]) -> Result<Run> {
        let run = self.run(arguments)?;
        ensure!(run.code == Some(0), "{arguments:?} failed: {run}");
        Ok(run)
    }

    /// Runs a command that must fail.
    pub fn fail(&self, arguments: &[&str]) -> Result<Run> {
        let run = self.run(arguments)?;
        ensure!(run.code.is_some_and(|code| code != 0), "{arguments:?} should have failed: {run}");
        Ok(run)
    }

    /// Runs a command once for each point, and kills it there. Fails if it exits first.
    pub fn kill_at_each(&self, arguments: &[&str], points: &[KillPoint<'_>]) -> Result<()> {
        for &point in points {
            let run = self.kill_at(arguments, point)?;
            ensure!(run.code.is_none(), "{arguments:?} exited before {point:?}: {run}");
        }
        Ok(())
    }

    /// Sends SIGKILL to a command at `point`, unless it exits first.
    pub fn kill_at(&self, arguments: &[&str], point: KillPoint<'_>) -> Result<Run> {
        let hold = match point {
            KillPoint::Request(action) => Hold::Action(action.into()),
            KillPoint::Object(key) => Hold::Resource(key.into()),
            KillPoint::Write(n) => Hold::Write(n),
            KillPoint::Line(text) => {
                return self.run_until(arguments, |run| run.stdout.contains(text) || run.stderr.contains(text));
            }
        };
        self.cloud.configure(|conditions| conditions.operator.hold = Some(hold));
        let run = self.run_until(arguments, |_| self.cloud.conditions().operator.hold == Some(Hold::Reached));
        self.cloud.configure(|conditions| conditions.operator.hold = None);
        run
    }

    /// Runs a command until it exits or `should_kill` returns true. Its output goes to files in the `commands`
    /// directory, where it can be tailed.
    fn run_until(&self, arguments: &[&str], should_kill: impl Fn(&Run) -> bool) -> Result<Run> {
        static SERIAL: AtomicUsize = AtomicUsize::new(1);
        let name = format!("{:03}-{}", SERIAL.fetch_add(1, Ordering::Relaxed), arguments[0]);
        let directory = self.path().join("commands");
        fs_err::create_dir_all(&directory)?;
        let [stdout, stderr] = ["out", "err"].map(|stream| directory.join(format!("{name}.{stream}")));
        let create = std::fs::File::create;
        let mut child = self.cli(arguments).stdout(create(&stdout)?).stderr(create(&stderr)?).spawn()?;
        let run = wait_for(TIMEOUT, &name, || {
            let status = child.try_wait()?;
            let code = status.and_then(|status| status.code());
            let run = Run { code, stdout: fs_err::read_to_string(&stdout)?, stderr: fs_err::read_to_string(&stderr)? };
            ensure!(status.is_some() || should_kill(&run), "{}", run.stderr.lines().next_back().unwrap_or_default());
            Ok(run)
        });
        child.kill()?;
        child.wait()?;
        run
    }
}
