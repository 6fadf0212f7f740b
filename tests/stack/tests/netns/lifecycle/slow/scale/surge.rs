//! Times a roll in batches against one that replaces a worker at a time.

use super::{PODS_PER_DEPLOYMENT, deploy, roll, scale_to, with_cluster};
use anyhow::Result;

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
