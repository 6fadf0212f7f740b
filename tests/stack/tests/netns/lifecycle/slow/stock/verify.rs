//! `control-plane verify` on a healthy cluster, beside killed and running runs, and with faults in the account.

use super::super::Steps;
use super::monitoring;
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{run_command, wait_for};
use e2d_tests_cloud::{Cloud, TIMEOUT};
use e2d_tests_stack::Account;
use serde_json::{Value, json};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

const CLEANUP_TIMEOUT: Duration = Duration::from_mins(3);
const PREFIX: &str = "control-plane-verify-";
const HEALTHY_REPORT: &str = "\
pass  pod-traffic
pass  dns
pass  egress
pass  ingress
pass  volume
pass  web-identity
skip  network-policy: `network_policy` is off
pass  undo
skip  load-balancer-service: `load_balancer_services` is off
skip  kube2iam: the `kube2iam` add-on is not installed
skip  autoscaler: the `cluster-autoscaler` add-on is not installed
skip  dashboard: the `dashboard` add-on is not installed
skip  datadog: the `datadog` add-on is not installed
pass  cleanup
";

#[test]
fn verify_passes_cleans_up_and_names_faults() -> Result<()> {
    let account = Account::start_with_two_workers("verify")?;
    println!("the account is in {}", account.path());
    monitoring::configure(&account)?;

    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("up", |account| account.succeed(&["up", "--yes"]).map(drop))?;
    steps.run("common charts", monitoring::common_charts_work)?;
    steps.run("Prometheus", monitoring::prometheus_scrapes_the_control_plane)?;
    steps.run("healthy cluster", |account| super::undo::only_a_mistake_is_summarized(account, roll_and_verify))?;
    steps.run("other runs", |account| with_unhealthy_target(account, |_| only_ended_runs_are_removed(account)))?;
    steps.run("target", an_unhealthy_target_is_named)?;
    steps.run("security group", a_missing_security_group_rule_is_named)?;
    // Last, because the EBS driver retries a denied creation, and briefly has a disk once it may.
    steps.run("role", a_missing_permission_and_a_wrong_trust_policy_are_named)?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn roll_and_verify(account: &Account) -> Result<()> {
    account.succeed(&["roll", "--yes", "--force", "--soak", "1s"])?;
    a_healthy_cluster_passes(account)
}

fn a_healthy_cluster_passes(account: &Account) -> Result<()> {
    let started = Instant::now();
    let run = account.succeed(&["verify"])?;
    println!("verify took {:.0?}", started.elapsed());

    ensure!(run.stdout == HEALTHY_REPORT, "{run}");
    ensure_removed(account, PREFIX)
}

fn only_ended_runs_are_removed(account: &Account) -> Result<()> {
    let lookalike = format!("{PREFIX}0123456789ab");
    account.kubectl(&["create", "namespace", &lookalike])?;
    let (mut running, running_namespace) = Background::start(account, "running")?;

    let (killed, killed_namespace) = Background::start(account, "killed")?;
    drop(killed);
    let retain = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}});
    account.kubectl(&["patch", "pv", &volume_in(account, &killed_namespace)?, "--patch", &retain.to_string()])?;

    account.succeed(&["verify", "--only=network-policy"])?;
    ensure_removed(account, &killed_namespace)?;
    ensure!(traces(account, &running_namespace)? == ["namespace", "volume", "disk"], "a running run was harmed");
    account.kubectl(&["delete", "namespace", &lookalike])?;

    run_command(Command::new("kill").args(["-INT", &running.0.id().to_string()]))?;
    let status = wait_for(CLEANUP_TIMEOUT, "the interrupted run", || running.0.try_wait()?.context("it still runs"))?;
    ensure!(status.code() == Some(1), "{status}");
    ensure_removed(account, PREFIX)
}

fn a_missing_permission_and_a_wrong_trust_policy_are_named(account: &Account) -> Result<()> {
    let outputs = account.outputs()?;
    let role = outputs["addon_role_arns"]["ebs-csi"].as_str().context("the EBS driver has no role")?;

    let distrust = |properties: &mut Value| properties["AssumeRolePolicyDocument"]["Statement"] = json!([]);
    account.cloud.with_drift("EbsCsiRole", distrust, || {
        fails_with(account, &["--only=web-identity"], &["AccessDenied", role, "trust policy"])
    })?;

    account.cloud.configure(|conditions| conditions.denied_action = Some("ec2:CreateVolume".into()));
    let result = fails_with(account, &["--only=volume"], &["CreateVolume", "UnauthorizedOperation", role]);
    account.cloud.configure(|conditions| conditions.denied_action = None);
    result
}

fn an_unhealthy_target_is_named(account: &Account) -> Result<()> {
    with_unhealthy_target(account, |instance| {
        fails_with(account, &["--only=ingress", "--timeout=5s"], &[&format!("{instance} is unhealthy")])
    })?;

    // The health check has its own port, so the targets stay healthy.
    let misdirect = |properties: &mut Value| properties["Port"] = json!(32767);
    account.cloud.with_drift("TargetGroup", misdirect, || {
        fails_with(account, &["--only=ingress", "--timeout=45s"], &["HTTP status 502", "target group"])
    })
}

fn a_missing_security_group_rule_is_named(account: &Account) -> Result<()> {
    let outputs = account.outputs()?;
    let group = outputs["pod_security_group"].as_str().context("the Pods have no security group")?;

    let revoke = |properties: &mut Value| {
        if let Some(rules) = properties["SecurityGroupIngress"].as_array_mut() {
            rules.retain(|rule| rule["CidrIp"] != Cloud::POD_CIDR);
        }
    };
    account.cloud.with_drift("PodSecurityGroup", revoke, || {
        fails_with(account, &["--only=pod-traffic"], &["cannot reach a Pod on", "curl: (28)", group])
    })
}

/// Runs one check, which must fail with all of `expected` in its message or hint, and leave nothing behind.
fn fails_with(account: &Account, flags: &[&str], expected: &[&str]) -> Result<()> {
    let run = account.fail(&[&["verify", "--output=json"], flags].concat())?;
    let [check, cleanup]: [Value; 2] = serde_json::from_str(&run.stdout).with_context(|| run.to_string())?;
    println!("{check}");

    ensure!(run.code == Some(1) && check["outcome"] == "fail" && cleanup["outcome"] == "pass", "{run}");
    ensure!(expected.iter().all(|text| check.to_string().contains(text)), "expected {expected:?}: {run}");
    ensure_removed(account, PREFIX)
}

fn with_unhealthy_target(account: &Account, step: impl FnOnce(&str) -> Result<()>) -> Result<()> {
    let worker = [account.workers()?.remove(0)];
    account.cloud.set_healthy(&worker, false)?;
    let result = step(&worker[0].id);
    account.cloud.set_healthy(&worker, true).and(result)
}

/// Returns the kinds of objects that mention a namespace.
fn traces(account: &Account, namespace: &str) -> Result<Vec<&'static str>> {
    let lists = [
        ("namespace", account.kubectl(&["get", "namespaces"])?),
        ("volume", account.kubectl(&["get", "persistentvolumes"])?),
        ("disk", account.cloud.call("ec2:DescribeVolumes", &[])?.to_string()),
    ];
    Ok(lists.into_iter().filter(|(_, list)| list.contains(namespace)).map(|(kind, _)| kind).collect())
}

fn ensure_removed(account: &Account, namespace: &str) -> Result<()> {
    let left = traces(account, namespace)?;
    ensure!(left.is_empty(), "{namespace} left {left:?}");
    Ok(())
}

fn volume_in(account: &Account, namespace: &str) -> Result<String> {
    let name = account.kubectl(&["get", "pvc/volume", "-n", namespace, "--output=jsonpath={.spec.volumeName}"])?;
    ensure!(!name.is_empty(), "the claim is not bound");
    Ok(name)
}

/// A run that keeps waiting while a target is unhealthy. Dropping it sends SIGKILL.
struct Background(Child);

impl Background {
    /// Returns the run and its namespace, once it has a disk.
    fn start(account: &Account, name: &str) -> Result<(Self, String)> {
        let log = account.path().join(format!("commands/{name}.err"));
        let mut command = account.cli(&["verify", "--only=ingress,volume", "--timeout=20m"]);
        let run = Self(command.stderr(std::fs::File::create(&log)?).spawn()?);

        let namespace = wait_for(TIMEOUT, "the run's disk", || {
            let output = fs_err::read_to_string(&log)?;
            let namespace = output.split_whitespace().find(|word| word.starts_with(PREFIX)).context("no namespace")?;
            volume_in(account, namespace)?;
            anyhow::Ok(namespace.to_owned())
        })?;
        Ok((run, namespace))
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
