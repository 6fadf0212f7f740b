//! Times the steps of a long test. A suite records these times with its result.

use anyhow::{Context, Result};
use std::io::Write;
use std::time::Instant;

/// The variable for the file in which `cargo xtask test` collects the times of a suite.
const STEPS_FILE: &str = "E2D_TEST_STEPS";

/// Runs one step of a test, and reports how long it took. An error names the step.
pub fn step<T>(name: &str, run: impl FnOnce() -> Result<T>) -> Result<T> {
    let started = Instant::now();
    let result = run().with_context(|| name.to_owned());
    let seconds = started.elapsed().as_secs_f64();

    eprintln!("{name}: {} in {seconds:.1}s", if result.is_ok() { "passed" } else { "failed" });
    let recorded = record(name, seconds);
    result.and_then(|value| recorded.map(|()| value))
}

fn record(name: &str, seconds: f64) -> Result<()> {
    let Some(path) = std::env::var_os(STEPS_FILE) else { return Ok(()) };
    let from_nextest = |variable| std::env::var(variable).with_context(|| format!("cannot read {variable}"));
    let binary = from_nextest("NEXTEST_BINARY_ID")?;
    let test = from_nextest("NEXTEST_TEST_NAME")?;

    // One write, because tests that run side by side share the file.
    let line = format!("{binary} {test}: {name}\t{seconds:.1}\n");
    Ok(fs_err::OpenOptions::new().create(true).append(true).open(path)?.write_all(line.as_bytes())?)
}
