//! `generate iam-policy`, and `doctor` outside AWS.

use crate::{e2d, scratch};
use e2d_tests_cli::Run;
use serde_json::{Value, json};

fn statements(flags: &str) -> Value {
    let output = e2d(&["generate", "iam-policy"].into_iter().chain(flags.split(' ')).collect::<Vec<_>>());
    // A name with `${...}` is valid, but looks like an unexpanded variable.
    let warnings = usize::from(flags.contains("${"));
    assert_eq!((output.code, output.stderr.lines().count()), (0, warnings), "{output:#?}");
    serde_json::from_str::<Value>(&output.stdout).unwrap()["Statement"].take()
}

#[test]
fn the_policy_grants_only_what_the_configuration_uses() {
    let least = statements(
        "-n 3 --peer-discovery ec2-tags:a:b=c --lifecycle-hooks none --snapshot-url s3://backups/prod/ --snapshot-lifecycle check",
    );
    assert_eq!(least[0]["Resource"], json!(["arn:aws:s3:::backups/prod/*"]));
    assert_eq!(least[1]["Action"], json!(["s3:ListBucket", "s3:ListBucketVersions", "s3:GetLifecycleConfiguration"]));
    assert_eq!((&least[2]["Action"], &least[3]), (&json!(["ec2:DescribeInstances", "ec2:DescribeTags"]), &Value::Null));
    assert!(e2d(&["generate", "iam-policy"]).failed(78, "AwsNotConfigured"));
}

#[test]
fn without_the_lifecycle_check_the_policy_cannot_read_rules() {
    let all = statements("--snapshot-url s3://backups/ --snapshot-replica-url s3://copies/ --snapshot-lifecycle off");

    assert_eq!([&all[1]["Action"], &all[3]["Action"]], [&json!(["s3:ListBucket", "s3:ListBucketVersions"]); 2]);
}

#[test]
fn group_names_are_not_wildcards() {
    let hooks = &statements("--peer-discovery aws-autoscaling-group:a*${b} --partition aws-cn")[1];
    let arn = "arn:aws-cn:autoscaling:*:*:autoScalingGroup:*:autoScalingGroupName/a${*}${$}{b}";
    assert_eq!(hooks["Resource"], json!([arn]));
}

#[test]
fn an_alias_is_granted_by_condition_and_an_old_key_only_decrypts() {
    let account = "arn:aws:kms:eu-west-1:111122223333";
    let keys = statements(&format!("--snapshot-kms-key {account}:alias/etcd,{account}:key/old"));
    assert_eq!(keys[0]["Resource"], json!([format!("{account}:key/*")]));
    assert_eq!(keys[0]["Condition"], json!({"ForAnyValue:StringEquals": {"kms:ResourceAliases": "alias/etcd"}}));
    assert_eq!(keys[1]["Action"], json!(["kms:Decrypt"]));
}

#[test]
fn a_profile_that_does_not_exist_is_named() {
    let directory = scratch();
    let list = Run::new(directory.path(), ["snapshot", "list", "--snapshot-url", "s3://backups/"]);

    let list = list.env("HOME", directory.path()).env("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
    let output = list.env("AWS_PROFILE", "prdo").output();

    assert!(output.failed(1, "StoreAccessDenied"), "{output:#?}");
    assert!(output.stderr.contains("prdo"), "{output:#?}");
}

#[test]
fn doctor_gives_a_fix_for_each_failure_and_leaves_nothing_behind() {
    let directory = scratch();
    let line = "doctor -o json --peer-discovery aws-autoscaling-group --snapshot-url file:///nonexistent/ --snapshot-key-file absent";
    let output = Run::new(directory.path(), line.split(' ')).env("AWS_EC2_METADATA_DISABLED", "true").output();
    assert!(output.failed(1, "ChecksFailed"), "{output:?}");
    let report: Value = serde_json::from_str(&output.stdout).unwrap();
    let failed = report["checks"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|check| check["status"] == "fail" && check["fix"].is_string());
    let names: Vec<_> = failed.map(|check| check["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["etcd", "backup keys", "backup store", "instance metadata"]);
    assert_eq!(directory.path().read_dir().unwrap().count(), 0);
}
