//! Runs the README's example.

use crate::machine::{Machine, log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{EtcdVersion, Parts};
use e2d_tests_cli::CommandOutput;

const README: &str = include_str!("../../../../README.md");

/// Returns the first shell block under a README heading.
fn commands(heading: &str) -> Result<&'static str> {
    let (_, section) = README.split_once(&format!("\n### {heading}\n")).context("no such heading")?;
    let (_, block) = section.split_once("\n```sh\n").context("no commands")?;
    Ok(block.split_once("```").context("the code block is not closed")?.0)
}

/// A node loses its disk, and a new node restores the data from the backup store.
#[test]
fn readme_restore_example_works() -> Result<()> {
    let machine = Machine::new("readme", EtcdVersion::DEFAULT)?;
    let e2d = Parts::e2d()?;
    let dir = e2d.parent().context("e2d has no parent directory")?;
    let path = format!("{dir}:{}:{}", machine.etcd, std::env::var("PATH")?);
    let script = format!("{}wait", commands("Restore a lost node")?);
    let mut shell = machine.command("timeout");
    shell.args(["60", "bash", "-c", &script]).env("PATH", path).env("TMPDIR", machine.dir());
    let output = CommandOutput::from(shell.output()?);
    ensure!(output.code == 0 && output.stdout.contains("\nworld\n"), "{output:#?}");
    ensure!(output.stdout.contains(" epoch 2 live"), "{output:#?}");
    machine.passed(&log_gate())
}
