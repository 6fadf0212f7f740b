//! Measurements for `cargo xtask bench`, which take too long for a suite.

use super::{PODS_PER_DEPLOYMENT, deploy, roll, run_every_command, scale_to, with_cluster};
use anyhow::Result;

#[test]
fn every_command_is_timed_with_20_and_200_workers() -> Result<()> {
    run_every_command(20, 200)
}

#[test]
fn forty_workers_are_replaced_in_batches_and_one_at_a_time() -> Result<()> {
    with_cluster("surge", |steps| {
        steps.run("40 workers", |account| {
            scale_to(account, 40)?;
            deploy(account, 2 * PODS_PER_DEPLOYMENT)
        })?;
        steps.run("roll at 25 %", |account| roll(account, "25%"))?;
        steps.run("roll one at a time", |account| roll(account, "1"))
    })
}
