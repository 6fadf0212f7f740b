//! Runs cargo-nextest on the working tree or on a frozen build, with the prerequisites of the selected tests.
//!
//! A test never skips itself: what this machine cannot run (without Go, without root) is excluded here and reported.
//! In CI (`CI=true`) that is an error instead.

use super::listing::Listing;
use super::needs::{self, Need};
use super::{Selection, Versions};
use crate::parts::{self, EtcdVersion, Lock, Part};
use crate::program;
use crate::tally::Tally;
use crate::workspace::{Workspace, is_ci};
use crate::{out, package, platforms};
use anyhow::{Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use std::io::IsTerminal;
use std::num::NonZero;
use std::process::{Command, Stdio};

/// The seed of property tests. It is fixed in CI, so that a run fails only because of the change under test.
const PROPERTY_SEED: &str = "PROPTEST_RNG_SEED";

/// Where the target directory of a frozen build has the release binaries.
pub(crate) const FROZEN_BINARIES: &str = "shipped";

pub(crate) struct Runner<'a> {
    workspace: &'a Workspace,
    /// Whether the workspace has an unpacked nextest archive, and so must not be compiled.
    is_frozen: bool,
}

/// A run whose prerequisites are installed.
pub(crate) struct Run {
    command: Command,
    /// The tests that lack a prerequisite, and why.
    pub(crate) left_out: Vec<String>,
    /// The etcd versions that are missing. The multi-version tests still run, on the others.
    pub(crate) missing_versions: Vec<String>,
}

impl<'a> Runner<'a> {
    pub(crate) fn working_tree(workspace: &'a Workspace) -> Self {
        Self { workspace, is_frozen: false }
    }

    pub(crate) fn frozen(workspace: &'a Workspace) -> Self {
        Self { workspace, is_frozen: true }
    }

    pub(crate) fn list(&self, selection: &Selection) -> Result<Listing> {
        parts::ensure(self.workspace, &[Part::Protoc, Part::CargoNextest])?;

        let mut list = self.nextest("list", selection);
        list.args(["--message-format", "json"]).args(selection.list_arguments()).stderr(Stdio::inherit());
        Listing::parse(&program::read(&mut list)?)
    }

    /// Installs what `tests` (binary ID and name) need, and leaves out those whose prerequisites are unavailable.
    pub(crate) fn prepare(&self, mut selection: Selection, tests: &[(&str, &str)], versions: Versions) -> Result<Run> {
        let command = self.nextest("run", &selection);
        let mut run = Run { command, left_out: Vec::new(), missing_versions: Vec::new() };

        for (need, filter) in needs::of(tests) {
            match self.provide(need, versions, &mut run) {
                Ok(()) => {}
                Err(error) if is_ci() => return Err(error),
                Err(error) => {
                    run.left_out.push(format!("{filter}: {error:#}"));
                    selection.restrict(&format!("not ({filter})"));
                }
            }
        }

        run.command.args(selection.run_arguments()).env("E2D_TEST_LONG_SCENARIOS", versions.fault_tests.name());
        self.set_environment(&mut run.command);
        Ok(run)
    }

    /// Installs one prerequisite, and sets the variables by which the tests find it.
    fn provide(&self, need: Need, versions: Versions, run: &mut Run) -> Result<()> {
        let workspace = self.workspace;
        match need {
            Need::Part(part) => drop(parts::ensure(workspace, &[part])?),
            Need::Namespaces => {
                ensure!(rustix::process::geteuid().is_root(), "creating network namespaces requires root");
                parts::ensure(workspace, &[Part::Iproute2, Part::Nftables])?;
            }
            Need::EtcdVersions => self.provide_etcd(versions, run)?,
            Need::Kubernetes => {
                let installed = parts::install(workspace, versions.kubernetes)?;
                out::note(&format!("testing with Kubernetes {}", installed.version));
                run.command.env("E2D_TEST_KUBERNETES", installed.name);
            }
            Need::ReleasePackages => {
                run.command.env("E2D_TEST_RELEASE_PACKAGES", platforms::packages(workspace));
            }
            Need::Packages => self.provide_packages()?,
        }
        Ok(())
    }

    fn provide_etcd(&self, versions: Versions, run: &mut Run) -> Result<()> {
        parts::ensure(self.workspace, &[EtcdVersion::DEFAULT.part(), versions.fault_tests.part()])?;

        let mut installed = Vec::new();
        for version in versions.etcd {
            match parts::install(self.workspace, version.part()) {
                Ok(_) => installed.push(version.name()),
                Err(error) if is_ci() => return Err(error),
                Err(error) => {
                    run.missing_versions.push(format!("multi-version tests on etcd {}: {error:#}", version.name()));
                }
            }
        }

        run.command.env("E2D_TEST_ETCD_VERSIONS", installed.join(","));
        Ok(())
    }

    /// Packages the binaries under test. A frozen build is packaged once, and its suites share the packages.
    fn provide_packages(&self) -> Result<()> {
        let binaries = self.e2d().with_file_name("");
        if !self.is_frozen {
            return package::assemble(self.workspace, &binaries).map(drop);
        }

        let _lock = Lock::acquire(&binaries)?;
        // The checksums are written last.
        if !binaries.join("packages/SHA256SUMS").exists() {
            package::assemble(self.workspace, &binaries)?;
        }
        Ok(())
    }

    fn nextest(&self, subcommand: &str, selection: &Selection) -> Command {
        let Workspace { root, target, .. } = self.workspace;
        // Otherwise nextest and its tests would outlive a killed xtask, and run beside the next attempt.
        let mut command = self.workspace.enter(Command::new("setpriv"));
        command.args(["--pdeathsig", "TERM"]).arg(parts::nextest(self.workspace).get_program()).arg("nextest");
        command.arg(subcommand).args(["--profile", if is_ci() { "ci" } else { "default" }]);

        if self.is_frozen {
            command.arg("--binaries-metadata").arg(target.join("nextest/binaries-metadata.json"));
            command.arg("--cargo-metadata").arg(target.join("nextest/cargo-metadata.json"));
            command.args(["--workspace-remap", root.as_str(), "--target-dir-remap", target.as_str()]);
        } else {
            command.arg("--workspace").args(is_ci().then_some("--locked"));
            // By default cargo also builds the examples.
            command.args((!selection.names_targets()).then_some("--tests"));
        }
        command
    }

    /// Sets the variables that nextest and the tests read.
    fn set_environment(&self, command: &mut Command) {
        program::leave_git_hook(command);
        if std::io::stderr().is_terminal() {
            command.env("CARGO_TERM_COLOR", "always");
        }
        if is_ci() && std::env::var_os(PROPERTY_SEED).is_none() {
            command.env(PROPERTY_SEED, "1");
        }

        // Long tests mostly wait for servers; the extra slot is for CPU-bound ones.
        let processors = std::thread::available_parallelism().map_or(1, NonZero::get);
        command.env("NEXTEST_TEST_THREADS", (2 * processors + 1).to_string());

        command.env("E2D_TEST_PARTS", self.workspace.parts()).env("E2D_TEST_BIN", self.e2d());
        command.env("E2D_TEST_SOURCE", &self.workspace.root).env("AWS_EC2_METADATA_DISABLED", "true");
        // The tests' servers have CAs of their own, and each AWS client would parse the host's whole bundle.
        command.env_remove("AWS_CA_BUNDLE");
        if self.is_frozen {
            command.env("INSTA_WORKSPACE_ROOT", &self.workspace.root).env("INSTA_UPDATE", "no");
        }
    }

    /// Returns the e2d under test. The tests take control-plane from the same directory.
    fn e2d(&self) -> Utf8PathBuf {
        let Workspace { root, target, .. } = self.workspace;
        if self.is_frozen {
            return target.join(FROZEN_BINARIES).join("e2d");
        }
        std::env::var("E2D_TEST_BIN").map_or_else(|_| target.join("debug/e2d"), |path| root.join(path))
    }
}

impl Run {
    /// Makes nextest print a line for each test, and accept that none is left to run. Steps go to `steps_file`.
    pub(crate) fn report_each_test(&mut self, steps_file: &Utf8Path) {
        self.command.env("E2D_TEST_STEPS", steps_file);
        self.command.env("NEXTEST_STATUS_LEVEL", "pass").env("NEXTEST_NO_TESTS", "pass");
    }

    /// Runs the tests, and passes each line that nextest prints to `observe`.
    pub(crate) fn execute(&mut self, observe: impl FnMut(&str)) -> Result<Tally> {
        count(&mut self.command, observe)
    }
}

/// Runs a test runner and counts its results. A runner that fails without a failed test counts as one failure.
pub(super) fn count(runner: &mut Command, observe: impl FnMut(&str)) -> Result<Tally> {
    let (ok, text) = program::run_and_observe(runner, observe)?;
    let tally = Tally::from_output(&text);
    Ok(Tally { failed: tally.failed.max(u64::from(!ok)), ..tally })
}
