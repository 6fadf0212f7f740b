//! `control-plane trial` leaves nothing behind, and touches no cluster that it has not created.
//!
//! The machines are idle here, so `up` never finishes. `stock::trial` runs every step.

use crate::provision::account::{assert_error, changes, finish, ids, statuses};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{Signal, send_signal, wait_for};
use e2d_tests_cloud::{InstanceState, TIMEOUT};
use e2d_tests_stack::{Account, Machines};
use serde_json::json;
use std::process::{Child, ExitStatus};

fn start(test: &str) -> Result<Account> {
    let account = Account::start_new(test, Machines::Idle)?;
    account.init()?;
    Ok(account)
}

fn report(account: &Account) -> Result<String> {
    let report = fs_err::read_to_string(account.path().join("trial-report.md"))?;
    ensure!(!report.contains("123456789012"), "the report has the account's ID: {report}");
    Ok(report)
}

fn assert_nothing_is_left(account: &Account) -> Result<()> {
    let cloud = &account.cloud;
    assert_eq!(statuses(account)?, [""; 0]);
    assert!(cloud.instances()?.iter().all(|instance| instance.state == InstanceState::Terminated));
    assert!(cloud.call("ec2:DescribeAddresses", &[])?.list("addressesSet").is_empty());

    let request = json!({"Path": "/Infrastructure", "Recursive": true});
    assert_eq!(cloud.call_json("ssm:GetParametersByPath", &request)?["Parameters"], json!([]));

    // CloudFormation retains the bucket and the key, and `down` deletes them through their own APIs.
    assert!(!cloud.call_rest("s3", "GET /", "")?.contains(&ids(account, "::Bucket")[0]));
    let key = cloud.call_json("kms:DescribeKey", &json!({"KeyId": ids(account, "::Key")[0]}))?;
    assert_eq!(key["KeyMetadata"]["KeyState"], "PendingDeletion");

    let files = account.path().read_dir_utf8()?.collect::<Result<Vec<_>, _>>()?;
    assert!(files.iter().all(|file| !file.file_name().ends_with(".kubeconfig")), "{files:?}");
    Ok(())
}

#[test]
fn a_failed_step_is_reported_and_leaves_nothing() -> Result<()> {
    let account = start("trial-failure")?;
    account
        .cloud
        .configure(|conditions| conditions.operator.denied_action = Some("autoscaling:SetDesiredCapacity".into()));

    let run = account.run(&["trial", "--yes"])?;

    assert!(run.code == Some(1) && run.stderr.contains("error: ClusterCheckFailed:"), "{run}");
    let report = report(&account)?;
    for expected in ["| up | failed |", "| doctor | not run |", "| down --delete-backups | passed |", "AwsAccessDenied"]
    {
        assert!(report.contains(expected), "no {expected:?} in {report}");
    }
    assert_nothing_is_left(&account)?;
    finish(account)
}

#[test]
fn an_interrupted_trial_leaves_nothing_and_its_cleanup_ignores_ctrl_c() -> Result<()> {
    let account = start("trial-interruption")?;
    let mut trial = Running::start(&account)?;

    wait_for_controllers(&account)?;
    let volume = leave_a_volume(&account)?;
    trial.interrupt()?;
    trial.wait_for_line("==> down")?;
    trial.interrupt()?;
    let status = trial.wait()?;

    assert_eq!(status.code(), Some(1));
    trial.wait_for_line("error: OperationInterrupted: the trial")?;
    assert!(report(&account)?.contains("| up | interrupted |"));
    assert!(!account.cloud.call("ec2:DescribeVolumes", &[])?.to_string().contains(&volume));
    assert_nothing_is_left(&account)?;
    finish(account)
}

#[test]
fn the_cleanup_outlasts_expired_credentials_and_an_edit_of_the_cluster_file() -> Result<()> {
    let account = start("trial-edited-file")?;
    let mut trial = Running::start_and_delay_the_cleanup(&account)?;

    account.edit_file(|file| file["sysenv"] = "other".into())?;
    assert!(report(&account)?.contains("run `control-plane down --delete-backups --file "));

    account.cloud.configure(|conditions| conditions.operator.expired = false);
    trial.wait()?;

    assert!(report(&account)?.contains("| down --delete-backups | passed |"));
    assert_nothing_is_left(&account)?;
    finish(account)
}

#[test]
fn the_cleanup_keeps_a_cluster_that_another_command_has_deployed() -> Result<()> {
    let account = start("trial-rival")?;
    let mut trial = Running::start_and_delay_the_cleanup(&account)?;

    send_signal(trial.process.id(), Signal::STOP)?;
    account.cloud.configure(|conditions| conditions.operator.expired = false);
    account.succeed(&["up", "--yes", "--no-wait"])?;
    let deployed = statuses(&account)?;

    send_signal(trial.process.id(), Signal::CONT)?;
    trial.wait()?;

    trial.wait_for_line("error: TrialRefused: another command has created this cluster")?;
    assert!(report(&account)?.contains("| down --delete-backups | refused |"));
    assert_eq!(statuses(&account)?, deployed);
    finish(account)
}

fn wait_for_controllers(account: &Account) -> Result<()> {
    wait_for(TIMEOUT, "the controllers", || account.controllers()?.get(2).map(drop).context("not launched"))
}

/// Creates a volume with the tags of the EBS driver, as a killed `verify` would leave one.
fn leave_a_volume(account: &Account) -> Result<String> {
    let tags = [("thunder:sysenv", "test"), ("thunder:role", "volume"), ("thunder:group", "test")];
    let created = account.cloud.call("ec2:CreateVolume", &[("AvailabilityZone", "us-east-1a"), ("Size", "1")])?;

    let id = created.text("volumeId");
    for (key, value) in tags {
        account.cloud.call("ec2:CreateTags", &[("ResourceId.1", id), ("Tag.1.Key", key), ("Tag.1.Value", value)])?;
    }
    Ok(id.into())
}

#[test]
fn a_trial_asks_first_and_refuses_a_cluster_that_has_secrets() -> Result<()> {
    let account = start("trial-refusals")?;

    let unconfirmed = account.run(&["trial"])?;
    assert_error(&unconfirmed, 2, &["ConfirmationRequired", "account 123456789012"]);
    assert!(unconfirmed.stderr.contains("$0.40 an hour"), "{unconfirmed}");
    assert!(account.succeed(&["trial", "--dry-run", "--yes"])?.stdout.starts_with("dry run"));

    let name = "/Infrastructure/test/k8s-controllers/test/pki/ca.key";
    account.cloud.call_json("ssm:PutParameter", &json!({"Name": name, "Value": "key", "Type": "SecureString"}))?;
    assert_error(&account.run(&["trial", "--yes"])?, 1, &["TrialRefused", "/Infrastructure/test"]);

    assert_eq!(changes(&account), []);
    finish(account)
}

struct Running {
    process: Child,
    log: Utf8PathBuf,
}

impl Running {
    fn start(account: &Account) -> Result<Self> {
        let log = account.path().join("trial.err");
        let process = account.cli(&["trial", "--yes"]).stderr(std::fs::File::create(&log)?).spawn()?;
        Ok(Self { process, log })
    }

    /// Returns once the cleanup waits, because the credentials have expired during `up`.
    fn start_and_delay_the_cleanup(account: &Account) -> Result<Self> {
        let trial = Self::start(account)?;
        wait_for_controllers(account)?;

        account.cloud.configure(|conditions| conditions.operator.expired = true);
        trial.interrupt()?;
        trial.wait_for_line("waiting for access to the account")?;
        Ok(trial)
    }

    fn interrupt(&self) -> Result<()> {
        send_signal(self.process.id(), Signal::INT)
    }

    fn wait_for_line(&self, text: &str) -> Result<()> {
        wait_for(TIMEOUT, text, || {
            let printed = fs_err::read_to_string(&self.log)?;
            ensure!(printed.contains(text), "{printed}");
            Ok(())
        })
    }

    fn wait(&mut self) -> Result<ExitStatus> {
        wait_for(TIMEOUT, "the cleanup", || self.process.try_wait()?.context("it still runs"))
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
