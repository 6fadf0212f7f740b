//! `cargo xtask ci`: the checks, tests and simulations that a change must pass.
//!
//! Every step runs even after a failure. The last line counts tests and simulator seeds; each failed check counts as
//! one failure.

use crate::out;
use crate::tally::Tally;
use crate::workspace::Workspace;
use crate::{build, check, parts, sim, test};
use anyhow::Result;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// The number of simulator seeds per run.
const SEEDS: u32 = 200;

pub(crate) fn run(workspace: &Workspace) -> ExitCode {
    let mut tally = Tally::default();
    let mut times: Vec<(&str, Duration, bool)> = Vec::new();
    let mut step = |name, work: &mut dyn FnMut() -> Result<Tally>| {
        out::note(&format!("== {name}"));
        let start = Instant::now();
        let outcome = work().unwrap_or_else(|error| {
            out::note(&format!("error: {error:#}"));
            Tally { passed: 0, failed: 1 }
        });
        tally += outcome;
        times.push((name, start.elapsed(), outcome.failed == 0));
    };
    std::thread::scope(|scope| {
        // Install the slow test dependencies in the background. The test step reports any failure to install them.
        scope.spawn(|| parts::ensure(workspace, &parts::COMPILED));
        step("check", &mut || {
            let failed = check::failures(workspace)?;
            Ok(Tally { passed: 0, failed: failed.len() as u64 })
        });
        step("build", &mut || {
            build::tests(workspace)?;
            Ok(Tally::default())
        });
    });
    step("test", &mut || test::default_tier(workspace));
    step("sim", &mut || sim::run_seeds(workspace, SEEDS));
    for (name, time, passed) in times {
        out::data(&format!("{:4} {name:6} {:>5} s", if passed { "ok" } else { "FAIL" }, time.as_secs()));
    }
    tally.print();
    if tally.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
