//! Runs a runbook's commands on a test machine.

use crate::Cluster;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, capture};

impl Cluster {
    /// Runs a runbook's code block on a machine, substituting the `given` variables. Returns the commands' stderr and
    /// stdout.
    pub fn run_runbook(&self, n: u8, block: &str, given: &[(&str, &str)]) -> Result<String> {
        let mut transcript = String::new();
        for line in block.lines() {
            let line =
                given.iter().fold(line.to_owned(), |line, (name, value)| line.replace(&format!("${name}"), value));
            let tokens: Vec<&str> = line.split_whitespace().collect();
            let (binary, arguments) = tokens.split_first().context("the runbook block has an empty line")?;
            ensure!(*binary == "e2d" && !line.contains('$'), "{line}");
            let mut command = self.command_in_mount_ns(n, &Parts::e2d()?);
            let machine = self.machine(n);
            command.env("E2D_DATA_DIR", self.data_dir(n)).env("E2D_SNAPSHOT_URL", &machine.store);
            command.env("E2D_ETCD_BIN_DIR", &machine.etcd);
            let [stdout, stderr] = capture(command.args(arguments))?;
            transcript.extend([stderr, stdout]);
        }
        Ok(transcript)
    }
}
