//! `control-plane trial`, from its first step to its cleanup.

use anyhow::{Result, ensure};
use e2d_tests_stack::Account;

#[test]
fn a_trial_passes_every_step_and_leaves_no_machine() -> Result<()> {
    let account = Account::start_with_two_workers("trial")?;
    println!("the account is in {}", account.path());

    account.succeed(&["trial", "--yes"])?;

    let report = fs_err::read_to_string(account.path().join("trial-report.md"))?;
    ensure!(report.matches("| passed |").count() == 11, "{report}");
    ensure!(report.matches("| yes |").count() == 6, "{report}");
    ensure!(!report.contains("123456789012"), "the report has the account's ID: {report}");
    ensure!(account.cloud.running()?.is_empty(), "instances are still running");
    account.finish()
}
