//! Follows the tutorial for Kubernetes on AWS.

use anyhow::Result;
use e2d_testkit::{manual, run_command};
use e2d_tests_stack::{Account, Machines, OPERATOR_CIDR};

#[test]
fn the_tutorial_undoes_a_deleted_namespace() -> Result<()> {
    let mut account = Account::start_new("tutorial", Machines::Real)?;
    account.enforce_vpc()?;

    manual::follow("docs/tutorials/kubernetes.md", |block| {
        let printed = run_command(account.command("sh").env("ADDRESS", OPERATOR_CIDR).args(["-euc", block]))?;
        if block.contains("control-plane init") {
            account.use_local_parts()?;
        }
        Ok(printed)
    })?;
    account.finish()
}
