//! `cargo xtask fuzz`: coverage-guided fuzzing on the stable compiler.
//!
//! libFuzzer needs only LLVM's coverage pass, not a sanitizer. Debug assertions and overflow checks are on. The working
//! corpus stays outside the repository; crashes are saved beside the seeds as `crash-…`.

use crate::out;
use crate::parts::{self, Part};
use crate::program::{self, cargo};
use crate::workspace::Workspace;
use anyhow::{Context as _, Result};
use std::process::{Command, ExitCode};

const PACKAGE: &str = "e2d-fuzz";
/// Returns the host's target triple. With an explicit `--target`, cargo does not instrument build scripts and
/// procedural macros.
fn target_triple() -> String {
    format!("{}-unknown-linux-gnu", std::env::consts::ARCH)
}

const FLAGS: [&str; 8] = [
    "-Copt-level=1",
    "-Cdebug-assertions=on",
    "-Coverflow-checks=on",
    "-Cpasses=sancov-module",
    "-Cllvm-args=-sanitizer-coverage-level=4",
    "-Cllvm-args=-sanitizer-coverage-inline-8bit-counters",
    "-Cllvm-args=-sanitizer-coverage-pc-table",
    "-Cllvm-args=-sanitizer-coverage-trace-compares",
];

/// Fuzzes one target for `seconds`. Fails if libFuzzer finds a crash.
pub(crate) fn run(workspace: &Workspace, target: &str, seconds: u32) -> Result<ExitCode> {
    let package = workspace.package(PACKAGE).with_context(|| format!("package {PACKAGE} not found"))?;
    let corpus = package.dir().join("corpora").join(target);
    if !corpus.is_dir() {
        let known: Vec<String> = package.dir().join("corpora").read_dir_utf8()?.filter_map(name).collect();
        anyhow::bail!("unknown fuzz target {target:?}; expected one of: {}", known.join(", "));
    }
    parts::ensure(workspace, &[Part::Protoc])?;
    let built = workspace.target.join("fuzz");
    program::run(&mut build(&built))?;
    let working_corpus = built.join("learned").join(target);
    std::fs::create_dir_all(&working_corpus)?;
    out::note(&format!("working corpus: {working_corpus}; crashes are saved in {corpus}"));
    let mut fuzz = Command::new(built.join(target_triple()).join("debug/fuzz"));
    fuzz.env("E2D_FUZZ_TARGET", target).arg(format!("-max_total_time={seconds}"));
    fuzz.args(["-rss_limit_mb=1024", "-malloc_limit_mb=256", "-timeout=10", "-print_final_stats=1"]);
    fuzz.arg(format!("-artifact_prefix={corpus}/")).args([working_corpus, corpus]);
    program::run(&mut fuzz)?;
    Ok(ExitCode::SUCCESS)
}

fn name(entry: std::io::Result<camino::Utf8DirEntry>) -> Option<String> {
    Some(entry.ok()?.file_name().to_owned())
}

fn build(into: &camino::Utf8Path) -> Command {
    let mut build = cargo();
    build.args([
        "build",
        "--package",
        PACKAGE,
        "--features",
        "libfuzzer",
        "--bin",
        "fuzz",
        "--target",
        &target_triple(),
    ]);
    build.env("CARGO_TARGET_DIR", into).env("CARGO_ENCODED_RUSTFLAGS", FLAGS.join("\u{1f}"));
    build
}
