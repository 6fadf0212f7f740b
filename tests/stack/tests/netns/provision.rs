//! `plan`, `up`, `outputs` and `down` in an account whose instances run nothing.

mod account;
mod slow {
    mod bucket;
    mod changes;
    mod company;
    mod discovery;
    mod failures;
    mod graviton;
    mod interruptions;
    mod new_account;
    mod node_groups;
    mod released;
    mod releases;
    mod restrictions;
    mod trial;
    mod workstation_image;
}

use account::{DOWN, ENVIRONMENT, UP, assert_error, changes, with_edit};
use anyhow::Result;
use e2d_tests_stack::{Account, Machines, Run};
use serde_json::json;

#[test]
fn mistakes_are_reported_before_anything_is_created() -> Result<()> {
    let account = Account::start("provision-mistakes", Machines::Idle)?;
    for (field, value, expected) in [
        ("/clusters/0/service_cidr", json!("10.77.0.0/16"), ["CidrOverlap", "overlaps 10.77.0.0/24"]),
        ("/subnet_ids", json!(account.subnets[..2]), ["TooFewZones", "us-east-1b"]),
        ("/subnet_ids", json!(["subnet-0123456789abcdef0"]), ["NetworkNotFound", "subnet-0123456789abcdef0"]),
        ("/cni_registry", json!("not a registry"), ["AddonConfigInvalid", "cni_registry"]),
        ("/ami_name_prefix", json!("typo"), ["ImageNotFound", "typo*"]),
    ] {
        assert_error(&with_edit(&account, field, value, UP)?, 78, &expected);
    }
    assert_error(&account.run(&["up"])?, 2, &["ConfirmationRequired", "account 123456789012", "--yes"]);
    assert_error(&account.run(&["outputs"])?, 1, &["StackNotFound", "control-plane up"]);
    assert!(account.succeed(DOWN)?.stdout.starts_with("Nothing to delete"));

    let with_variable = |name, value| -> Result<Run> {
        let output = account.cli(UP).env("AWS_MAX_ATTEMPTS", "1").env(name, value).output()?;
        Ok(Run { code: output.status.code(), stdout: String::new(), stderr: String::from_utf8(output.stderr)? })
    };
    assert_error(
        &with_variable("AWS_ACCESS_KEY_ID", "")?,
        78,
        &["AwsCredentialsMissing", "instance role\nhint: set AWS_PROFILE"],
    );
    // A closed port in the operator's network namespace.
    assert_error(&with_variable("AWS_ENDPOINT_URL", "http://127.0.0.1:1")?, 75, &["AwsUnreachable", "refused"]);
    account.cloud.configure(|conditions| conditions.operator.denied_action = Some("ec2:DescribeSubnets".into()));
    assert_error(&account.run(UP)?, 1, &["AwsAccessDenied", "hint: allow ec2:DescribeSubnets"]);
    account.cloud.configure(|conditions| conditions.operator.expired = true);
    assert_error(&account.run(UP)?, 1, &["AwsCredentialsExpired", "aws sso login"]);
    assert_eq!(changes(&account), []);
    account.finish()
}

#[test]
fn dry_runs_write_nothing_and_both_json_flags_agree() -> Result<()> {
    let account = Account::start("provision-dry-runs", Machines::Idle)?;
    let writes = || account.cloud.calls().iter().filter(|call| call.is_write()).count();

    assert_eq!(account.succeed(&["up", "--dry-run", "-y"])?.stdout, account.succeed(&["plan"])?.stdout);
    assert_eq!(writes(), 0);

    account.succeed(&["up", "-y", "--no-start"])?;
    let before = writes();
    let preview = account.succeed(&["down", "--delete-backups", "--dry-run", "-y"])?;
    assert!(preview.stderr.contains("delete all backups") && preview.stdout.starts_with("dry run"), "{preview}");
    assert_eq!(writes(), before);

    for command in ["outputs", "status", "doctor"] {
        let current = account.run(&[command, "-o", "json"])?;
        let released = account.run(&[command, "--json"])?;
        serde_json::from_str::<serde_json::Value>(&current.stdout)?;
        assert_eq!((current.code, current.stdout), (released.code, released.stdout));
    }
    assert_eq!(account.run(&["outputs", "--show-secrets"])?.code, Some(2));
    account.finish()
}

#[test]
fn a_renamed_cluster_is_told_of_its_former_stack() -> Result<()> {
    let account = Account::start("provision-renamed", Machines::Idle)?;
    account.succeed(&["up", "-y", "--no-start"])?;
    let commands: [&[&str]; 3] = [&["status"], &["plan"], &["down", "--dry-run"]];

    for command in commands {
        let run = with_edit(&account, "/clusters/0/name", json!("renamed"), command)?;

        assert!(run.stderr.contains(&format!("k8s-controllers-{ENVIRONMENT}--test. ")), "{run}");
    }
    account.finish()
}
