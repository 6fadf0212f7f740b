//! The backup bucket: Object Lock, and deleted backups.

use crate::provision::account::{DOWN, PURGE, UP, assert_error, assert_up_to_date, finish, ids};
use anyhow::Result;
use e2d_tests_stack::{Account, CLUSTER, Machines};
use serde_json::json;

#[test]
fn a_lock_is_announced_and_outlives_the_cluster() -> Result<()> {
    let account = Account::start("provision-lock", Machines::Idle)?;
    account.succeed(UP)?;

    account.set_cluster_fields(&json!({"backup_lock": {"mode": "compliance", "days": 7}}))?;
    let plan = account.succeed(&["plan"])?;
    assert!(plan.to_string().contains("can never be turned off"), "{plan}");
    account.succeed(UP)?;
    assert_up_to_date(&account)?;

    let lock = account.cloud.call_rest("s3", &format!("GET /{}?object-lock", ids(&account, "::Bucket")[0]), "")?;
    assert!(lock.contains("<Mode>COMPLIANCE</Mode>") && lock.contains("<Days>7</Days>"), "{lock}");
    assert_error(&account.run(PURGE)?, 1, &["BackupsLocked", "nothing was deleted"]);

    // The second `up` uploads artifacts that are locked.
    for command in [DOWN, UP, DOWN] {
        account.succeed(command)?;
    }

    account.set_cluster_fields(&json!({"backup_lock": null}))?;
    assert_error(&account.run(UP)?, 78, &["BackupsLocked", "days: 0"]);
    finish(account)
}

#[test]
fn no_controller_starts_on_deleted_backups_until_a_time_is_given() -> Result<()> {
    let account = Account::start("provision-emptied", Machines::Idle)?;
    account.succeed(&["up", "--yes", "--no-start"])?;
    let lineage = format!("/{}/{CLUSTER}/lineage", ids(&account, "::Bucket")[0]);
    account.cloud.call_rest("s3", &format!("PUT {lineage}"), "data")?;
    account.cloud.call_rest("s3", &format!("DELETE {lineage}"), "")?;

    for command in [UP, &["resume"]] {
        assert_error(&account.run(command)?, 78, &["BackupsDeleted", "e2d snapshot versions", "start-afresh"]);
    }

    account.set_cluster_fields(&json!({"components": {"e2d": {"restore-as-of": "2026-11-22T03:00:00Z"}}}))?;
    account.succeed(UP)?;
    finish(account)
}
