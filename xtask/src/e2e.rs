//! `cargo xtask e2e SUITE`: runs the end-to-end tests in `tests/SUITE` and the tests of the crate of that name.

use crate::out;
use crate::parts::{self, EtcdVersion, MINORS};
use crate::test::{self, Selection, Versions};
use crate::workspace::Workspace;
use anyhow::{Result, bail};
use std::process::ExitCode;

/// The nextest filter for the fault tests, which take minutes and run on one etcd version at a time.
const FAULT_TESTS: &str = "/^faults::/";

pub(crate) fn run(workspace: &Workspace, suite: &str, all_versions: bool, all_minors: bool) -> Result<ExitCode> {
    let package = format!("e2d-tests-{suite}");
    if workspace.package(&package).is_none() {
        bail!("unknown suite {suite:?}; expected one of: {}", suites(workspace).join(", "));
    }
    let versions =
        if all_versions { Versions::ALL } else { Versions { etcd: Versions::DEFAULT.etcd, ..Versions::ALL } };
    let crates = [package, format!("e2d-{suite}")].into_iter().filter(|name| workspace.package(name).is_some());
    let selection = Selection::parse(&crates.map(|name| format!("--package={name}")).collect::<Vec<_>>())?;
    let mut tally = test::selected(workspace, selection.clone(), versions)?;
    for &fault_tests in versions.etcd.iter().filter(|version| **version != EtcdVersion::DEFAULT) {
        let mut long = selection.clone();
        long.restrict(&format!("test({FAULT_TESTS})"));
        tally += test::selected(workspace, long, Versions { fault_tests, ..versions })?;
    }
    for (kubernetes, name) in MINORS.into_iter().skip(1).filter(|_| all_minors) {
        out::note(&format!("== {name}"));
        parts::install(workspace, kubernetes)?;
        tally += test::selected(workspace, selection.clone(), Versions { kubernetes, ..versions })?;
    }
    tally.print();
    Ok(if tally.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn suites(workspace: &Workspace) -> Vec<&str> {
    workspace.packages.iter().filter_map(|package| package.name.strip_prefix("e2d-tests-")).collect()
}
