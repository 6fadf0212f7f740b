//! The findings of a running node, in the views that only a daemon has.

use crate::machine::{Machine, WAIT_TIMEOUT, log_gate};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, wait_for_text};
use serde_json::Value;

/// S21
#[test]
fn misspelled_variable_and_default_store_are_in_the_json_the_metrics_and_the_log() -> Result<()> {
    let machine = Machine::new("findings", EtcdVersion::DEFAULT)?;
    let node = machine.run_with_mounts("typo", "export E2D_SNAPSHOT_KEYFILE=backup.key", &[])?;

    let expected = [("VariableMisspelled", "degraded"), ("StoreInDataDir", "warning")];
    machine.wait_status("only these findings", |status| {
        let is_expected =
            |(found, (reason, state)): (&Value, (&str, &str))| found["reason"] == reason && found["state"] == state;
        status["findings"].as_array().is_some_and(|all| all.len() == 2 && all.iter().zip(expected).all(is_expected))
    })?;

    let metrics = machine.scrape("/metrics")?;
    for (reason, state) in expected {
        ensure!(metrics.contains(&format!("e2d_finding{{reason=\"{reason}\",state=\"{state}\"}} 1")), "{metrics}");
        wait_for_text(WAIT_TIMEOUT, &format!("\"reason\":\"{reason}\""), || node.log())?;
    }

    Machine::stop(node)?;
    let because = "the test misspells a variable";
    machine.passed(&log_gate().allow("VariableMisspelled", because).allow("ConfigWarning", because))
}
