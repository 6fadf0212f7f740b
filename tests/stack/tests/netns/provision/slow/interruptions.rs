//! Kills `up` and `down` after a request has taken effect but before its response arrives, and reruns them.

use crate::provision::account::{
    DOWN, PURGE, UP, add_backup, assert_up_to_date, capacities, finish, ids, parameters, statuses, versions,
};
use anyhow::Result;
use e2d_tests_stack::KillPoint::Request;
use e2d_tests_stack::{Account, CLUSTER, KillPoint, Machines};
use serde_json::json;

const PROPOSE: KillPoint<'_> = Request("cloudformation:CreateChangeSet");
const EXECUTE: KillPoint<'_> = Request("cloudformation:ExecuteChangeSet");
const DELETE_STACK: KillPoint<'_> = Request("cloudformation:DeleteStack");
const PUT_PARAMETER: KillPoint<'_> = Request("ssm:PutParameter");
const DELETE_PARAMETER: KillPoint<'_> = Request("ssm:DeleteParameter");
const SCALE: KillPoint<'_> = Request("autoscaling:SetDesiredCapacity");
const LOCK: KillPoint<'_> = Request("s3:PutObject");
/// The package upload. It follows the writes of the lock, the eight secrets that remain after two kills, and the
/// mirror's checksums.
const PACKAGE: KillPoint<'_> = KillPoint::Write(11);

/// Kills one run at each point in turn, then lets a run complete.
fn interrupt(account: &Account, command: &[&str], points: &[KillPoint<'_>]) -> Result<()> {
    account.kill_at_each(command, points)?;
    account.succeed(command).map(drop)
}

#[test]
fn up_and_down_complete_after_being_killed() -> Result<()> {
    let account = Account::start("provision-kills", Machines::Idle)?;
    let storage = [PROPOSE, EXECUTE, LOCK, PROPOSE, EXECUTE, PUT_PARAMETER, PUT_PARAMETER, PACKAGE];
    let controllers = [PROPOSE, EXECUTE, PUT_PARAMETER, SCALE, SCALE, SCALE];
    interrupt(&account, UP, &[&storage[..], &controllers].concat())?;
    assert_eq!(statuses(&account)?, ["CREATE_COMPLETE"; 3]);
    assert_eq!(capacities(&account)?, ["1"; 3]);
    assert_up_to_date(&account)?;
    let secrets = parameters(&account, "pki/")?;
    add_backup(&account, CLUSTER)?;

    account.edit_file(|file| file["clusters"][0]["rootfs_size_gb"] = 30.into())?;
    interrupt(&account, UP, &[PROPOSE, EXECUTE])?;
    assert_eq!(statuses(&account)?[2], "UPDATE_COMPLETE");

    interrupt(&account, DOWN, &[LOCK, SCALE, Request("ec2:DescribeRouteTables"), DELETE_STACK, DELETE_PARAMETER])?;
    assert_eq!((statuses(&account)?.len(), account.cloud.running()?.len()), (2, 0));
    assert_eq!(parameters(&account, "pki/")?, secrets);
    let objects = versions(&account)?;
    assert!(objects.contains("test/backup") && !objects.contains("_artifacts/"), "{objects}");

    let [list, alias, key, bucket] =
        ["s3:ListBucketVersions", "kms:DeleteAlias", "kms:ScheduleKeyDeletion", "s3:DeleteBucket"].map(Request);
    interrupt(&account, PURGE, &[list, DELETE_PARAMETER, alias, key, DELETE_STACK, bucket, DELETE_STACK])?;
    assert_eq!((statuses(&account)?.len(), parameters(&account, "")?.len()), (0, 0));
    assert!(!account.cloud.call_rest("s3", "GET /", "")?.contains(&ids(&account, "::Bucket")[0]));
    let key = account.cloud.call_json("kms:DescribeKey", &json!({"KeyId": ids(&account, "::Key")[0]}))?;
    assert_eq!(key["KeyMetadata"]["KeyState"], "PendingDeletion");
    finish(account)
}
