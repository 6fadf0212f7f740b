//! What AWS refuses in a new account.

use crate::provision::account::{UP, assert_error, assert_up_to_date, changes, finish, list, with_edit};
use anyhow::Result;
use e2d_tests_stack::{Account, KillPoint, Machines};
use serde_json::json;

#[test]
fn the_free_plan_is_checked_before_anything_is_created() -> Result<()> {
    const ACTION: &str = "freetier:GetAccountPlanState";
    let account = Account::start_new("provision-free-plan", Machines::Idle)?;
    account.init()?;
    let plan = account.succeed(&["plan"])?;
    assert!(!plan.stdout.contains(ACTION), "an account without a plan is not restricted: {plan}");

    account.cloud.configure(|conditions| conditions.account_plan = Some("FREE"));
    let expected = ["InstanceTypeUnavailable", "instance_type: t3.large", "node_groups[default]", "use m7i-flex.large"];
    assert_error(&account.run(UP)?, 78, &expected);
    assert_eq!(changes(&account), []);

    account.cloud.configure(|conditions| conditions.operator.denied_action = Some(ACTION.into()));
    let plan = account.succeed(&["plan"])?;
    assert!(plan.stdout.contains(&format!("{ACTION} was denied")), "{plan}");
    account.cloud.configure(|conditions| conditions.operator.denied_action = None);

    account.edit_file(|file| {
        file["clusters"][0]["instance_type"] = json!("m7i-flex.large");
        file["clusters"][0]["node_groups"][0]["instance_types"] = json!(["m7i-flex.large"]);
    })?;
    account.succeed(UP)?;

    let lookups = || account.cloud.calls().iter().filter(|call| call.action == ACTION).count();
    let before = lookups();
    assert_up_to_date(&account)?;
    assert_eq!(lookups(), before);
    finish(account)
}

#[test]
fn the_key_pair_is_checked_before_anything_is_created() -> Result<()> {
    const ACTION: &str = "ec2:DescribeKeyPairs";
    let account = Account::start_new("provision-key-pair", Machines::Idle)?;
    account.init()?;
    account.cloud.call("ec2:CreateKeyPair", &[("KeyName", "operators")])?;

    account.edit_file(|file| file["key_pair"] = json!("operator"))?;
    assert_error(&account.run(UP)?, 78, &["KeyPairNotFound", "use one that exists: operators"]);
    assert_eq!(changes(&account), []);

    account.cloud.configure(|conditions| conditions.operator.denied_action = Some(ACTION.into()));
    let unchecked = account.succeed(&["plan"])?;
    assert!(unchecked.stdout.contains(&format!("{ACTION} was denied")), "{unchecked}");
    account.cloud.configure(|conditions| conditions.operator.denied_action = None);

    account.edit_file(|file| file["key_pair"] = json!("operators"))?;
    let plan = account.succeed(&["plan"])?;
    assert!(!plan.stdout.contains("key_pair: "), "{plan}");
    finish(account)
}

#[test]
fn a_refused_service_names_the_edit_that_avoids_it() -> Result<()> {
    let account = Account::start_new("provision-unverified", Machines::Idle)?;
    account.init()?;
    let refuse = |kind: &str, reason: &'static str| {
        account.cloud.configure(|conditions| {
            conditions.failing_resource = Some(kind.into());
            conditions.failure_reason = Some(reason);
        });
    };

    refuse(
        "AWS::CloudFront::Distribution",
        "Your account must be verified before you can add new CloudFront resources.",
    );
    assert_error(&account.run(UP)?, 1, &["StackRolledBack", "`workload_identity: false`", "kube2iam: true"]);
    account.edit_file(|file| {
        file["clusters"][0]["workload_identity"] = json!(false);
        file["clusters"][0]["addons"]["enabled"]["kube2iam"] = json!(true);
    })?;

    refuse(
        "AWS::ElasticLoadBalancingV2::LoadBalancer",
        "This AWS account currently does not support creating load balancers.",
    );
    assert_error(&account.run(UP)?, 1, &["StackRolledBack", "AWS Support", "`load_balancer`"]);
    account.edit_file(|file| file["clusters"][0]["load_balancer"] = json!(null))?;
    account.succeed(UP)?;

    let run = with_edit(&account, "/clusters/0/api_load_balancer", json!({}), UP)?;
    assert_error(&run, 1, &["StackRolledBack", "AWS Support", "`api_load_balancer`"]);
    assert_up_to_date(&account)?;
    finish(account)
}

#[test]
fn a_failed_worker_launch_does_not_roll_the_stack_back() -> Result<()> {
    let account = Account::start("provision-failed-launch", Machines::Idle)?;
    let cause = "Access denied when attempting to assume role AWSServiceRoleForAutoScaling.";
    account.cloud.configure(|conditions| conditions.stack_launch_failure = Some(cause));
    let set_min_size = |size: u8| {
        account.edit_file(|file| {
            file["clusters"][0]["node_groups"] = json!([{"name": "web", "min_size": size, "max_size": 3}]);
        })
    };

    // Killed after the creation of the cluster's stack has begun, and so before the minimum is set.
    set_min_size(1)?;
    account.kill_at_each(UP, &[const { KillPoint::Request("cloudformation:ExecuteChangeSet") }; 3])?;

    for (min_size, workers) in [(1, 1), (3, 3), (1, 3)] {
        set_min_size(min_size)?;
        account.succeed(UP)?;

        // The controllers' groups have a minimum of 0.
        let minimum = list(&account, "autoscaling", "AutoScalingGroups", "MinSize")?.into_iter().max();
        assert_eq!(minimum, Some(min_size.to_string()));
        assert_eq!(account.workers()?.len(), workers);
        assert_up_to_date(&account)?;
    }
    finish(account)
}
