//! `control-plane trial`, from its first step to its cleanup.

use anyhow::{Result, ensure};
use e2d_testkit::{run_command, wait_for};
use e2d_tests_cloud::Cloud;
use e2d_tests_stack::Account;
use std::time::Duration;

/// How long the steps before the termination, or the termination itself, may take.
const STEPS_TIMEOUT: Duration = Duration::from_mins(15);
const REPORT: &str = "trial-report.md";

#[test]
fn a_trial_passes_every_step_and_leaves_no_machine() -> Result<()> {
    let account = Account::start_with_two_workers("trial")?;
    println!("the account is in {}", account.path());
    account.edit_file(|file| file["clusters"][0]["node_groups"][1]["max_size"] = 2.into())?;

    // An IAM token is a signed URL of STS, and the authenticator accepts only the real name, which the VPC also serves.
    let mut trial = account.cli(&["trial", "--yes"]);
    trial.env("AWS_ENDPOINT_URL_STS", "https://sts.us-east-1.amazonaws.com");
    trial.env("AWS_CA_BUNDLE", account.path().join(Cloud::CA_FILE));

    let (trial, autoscaler) = std::thread::scope(|scope| {
        let autoscaler = scope.spawn(|| stand_in_for_the_autoscaler(&account));
        (run_command(&mut trial), autoscaler.join())
    });
    let trial = trial?;
    autoscaler.expect("the autoscaler's thread panicked")?;

    let report = fs_err::read_to_string(account.path().join(REPORT))?;
    println!("{report}");
    ensure!(report.matches("| passed |").count() == 14, "{report}");
    ensure!(!report.contains("123456789012"), "the report has the account's ID: {report}");
    ensure!(account.cloud.running()?.is_empty(), "instances are still running");

    // The cluster has a single controller without a load balancer.
    let unchecked: Vec<&str> = report.lines().filter(|line| line.contains("| not checked: ")).collect();
    let expected = ["keeps writing", "API load balancer"];
    ensure!(unchecked.len() == expected.len(), "{report}");
    ensure!(unchecked.iter().zip(expected).all(|(line, topic)| line.contains(topic)), "{report}");
    ensure!(trial.contains("12 of 14 assumptions are confirmed"), "{trial}");
    account.finish()
}

/// The cluster autoscaler has no image here. This adds a worker for the trial's Pod, as it would.
fn stand_in_for_the_autoscaler(account: &Account) -> Result<()> {
    // `verify` would fail on an autoscaler that publishes no status.
    wait_for_step(account, "verify")?;
    account.succeed(&["kubeconfig", "--kubeconfig", account.kubeconfig().as_str()])?;
    let deployment = ["deployment", "cluster-autoscaler", "--namespace=kube-system"];
    account.kubectl(&[&["create"], &deployment[..], &["--image=none", "--replicas=0"]].concat())?;

    wait_for_step(account, "terminate a worker and a controller")?;
    for condition in ["--for=create", "--for=jsonpath={.status.conditions[0].reason}=Unschedulable"] {
        account.kubectl(&["wait", "pod/control-plane-trial", condition, "--timeout=5m"])?;
    }
    account.kubectl(&[&["delete"], &deployment[..]].concat())?;

    let outputs = account.outputs()?;
    let group = outputs["node_groups"]["b"]["group"].as_str().expect("the node group is missing");
    account.cloud.autoscaler(group)?.scale_up(1)
}

fn wait_for_step(account: &Account, step: &str) -> Result<()> {
    let report = wait_for(STEPS_TIMEOUT, step, || {
        let report = fs_err::read_to_string(account.path().join(REPORT))?;
        ensure!(report.contains(&format!("| {step} | passed |")) || report.contains("| failed |"), "{report}");
        Ok(report)
    })?;

    ensure!(!report.contains("| failed |"), "{report}");
    Ok(())
}
