//! Takes the cluster that `init` describes from a new account to HTTP traffic, through an upgrade, and down again.

mod api_load_balancer;
mod company;
mod rotation;
mod services;
mod tutorial;

use super::{BASELINE, Steps};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{run_command, wait_for, wait_for_text};
use e2d_tests_cloud::{Cloud, InstanceState, TIMEOUT};
use e2d_tests_stack::{Account, CLUSTER, Machines};
use serde_json::{Value, json};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const UP: &[&str] = &["up", "--yes"];
const README_MANIFEST: &str = include_str!("../../../../../../docs/reference/hello.yaml");
/// Replaces that manifest's image, which cannot be pulled here.
const LOCAL_SERVER: &str = "image: docker.io/library/busybox:1
        command: [/bin/sh, -c, 'echo hello >/index.html; trap exit TERM; httpd -f -h / & wait']";
const GREETING: &str = "hello\n";
const REQUEST_INTERVAL: Duration = Duration::from_millis(250);
/// Makes the user data too large for EC2.
const LARGE_FILE_BYTES: usize = 20_000;

#[test]
fn a_new_account_serves_traffic_through_an_upgrade() -> Result<()> {
    let mut account = Account::start_new("serving", Machines::Real)?;
    println!("the account is in {}", account.path());
    account.enforce_vpc()?;
    let mut steps = Steps { account: &account, failed: Vec::new() };
    steps.run("init and up", up)?;
    steps.run("kubectl apply", apply)?;
    steps.run("web identity", only_the_trusted_service_account_gets_credentials)?;
    steps.run("Pod security", an_editor_cannot_reach_the_host)?;
    steps.run("upgrade", upgrade)?;
    steps.run("pause and resume", |account| {
        account.succeed(&["pause", "--yes"])?;
        ensure!(account.cloud.running()?.is_empty(), "an instance still runs");
        account.succeed(&["resume"])?;
        wait_until_served(account)?;
        account.verify_writes()
    })?;
    steps.run("down", down)?;
    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn up(account: &Account) -> Result<()> {
    account.init()?;
    account.use_local_parts()?;
    account.use_previous_kubernetes()?;
    let files = json!({"kubelet": {"files": {"large.txt": "x".repeat(LARGE_FILE_BYTES)}}});
    account.edit_file(|file| file["clusters"][0]["components"] = files)?;
    account.succeed(UP)?;
    for instance in account.cloud.running()? {
        let size = account.shell(&instance, "wc -c </etc/kubernetes/files/kubelet/large.txt")?;
        ensure!(size.trim().parse() == Ok(LARGE_FILE_BYTES), "{} has {size} bytes", instance.id);
    }
    Ok(())
}

fn url(account: &Account) -> Result<String> {
    Ok(account.outputs()?["load_balancer"]["url"].as_str().context("no load balancer")?.into())
}

fn get(account: &Account, arguments: &[&str]) -> Result<String> {
    run_command(account.command("curl").args(["--silent", "--show-error", "--max-time", "10"]).args(arguments))
}

fn wait_until_served(account: &Account) -> Result<()> {
    let url = url(account)?;
    wait_for_text(Duration::from_mins(10), GREETING, || get(account, &[&url]))
}

fn apply(account: &Account) -> Result<()> {
    account.apply(&README_MANIFEST.replace("image: traefik/whoami", LOCAL_SERVER))?;
    account.kubectl(&["rollout", "status", "deployment/hello", "--timeout=5m"])?;
    wait_until_served(account)?;
    let response = get(account, &["--interface", Cloud::STRANGER, &url(account)?]);
    ensure!(response.is_err(), "the load balancer answered another network: {response:?}");
    Ok(())
}

/// The authenticator gets its credentials through the AWS SDK for Go, and signs a token with them.
fn only_the_trusted_service_account_gets_credentials(account: &Account) -> Result<()> {
    let role = account.create_web_identity_role("default:reader")?;
    account.kubectl(&["create", "configmap", "aws-ca", &format!("--from-file={}", Cloud::CA_FILE)])?;
    let run = |name: &str, phase: &str| {
        let metadata = json!({"name": name, "annotations": {"eks.amazonaws.com/role-arn": role}});
        account.apply(&json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}).to_string())?;
        let container = json!({
            "name": "sdk", "image": "localhost/aws-iam-authenticator:test", "args": ["token", "--token-only", "-i", CLUSTER],
            "env": [
                {"name": "AWS_CA_BUNDLE", "value": format!("/ca/{}", Cloud::CA_FILE)},
                {"name": "AWS_EC2_METADATA_DISABLED", "value": "true"},
            ],
            "volumeMounts": [{"name": "ca", "mountPath": "/ca"}],
        });
        let volumes = json!([{"name": "ca", "configMap": {"name": "aws-ca"}}]);
        let spec = json!({"serviceAccountName": name, "restartPolicy": "Never", "containers": [container], "volumes": volumes});
        account
            .apply(&json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}).to_string())?;
        wait_for_text(TIMEOUT, phase, || account.kubectl(&["get", "pod", name, "--output=jsonpath={.status.phase}"]))?;
        let log = account.kubectl(&["logs", name]);
        account.kubectl(&["delete", "pod", name]).and(log)
    };
    let log = run("reader", "Succeeded")?;
    let token = log.split_whitespace().find(|word| word.starts_with("k8s-aws-v1.")).with_context(|| log.clone())?;
    let mut verify = account.command("aws-iam-authenticator");
    let identity =
        run_command(verify.args(["verify", "-i", CLUSTER, "-t", token]).env("SSL_CERT_FILE", Cloud::CA_FILE))?;
    ensure!(identity.contains("assumed-role/workload/"), "{identity}");
    let log = run("other", "Failed")?;
    ensure!(log.contains("AssumeRoleWithWebIdentity") && log.contains("AccessDenied"), "{log}");
    Ok(())
}

fn an_editor_cannot_reach_the_host(account: &Account) -> Result<()> {
    account.kubectl(&["create", "namespace", "team"])?;
    account.kubectl(&["create", "rolebinding", "ada", "--namespace=team", "--clusterrole=edit", "--user=ada"])?;
    let create = |spec: &Value| {
        let overrides = format!("--overrides={}", json!({"spec": spec}));
        account.kubectl(&[
            "run",
            "probe",
            "--namespace=team",
            "--as=ada",
            "--image=any",
            "--dry-run=server",
            &overrides,
        ])
    };
    wait_for(TIMEOUT, "an ordinary Pod to be admitted", || create(&json!({})))?;
    for spec in [
        json!({"volumes": [{"name": "root", "hostPath": {"path": "/"}}]}),
        json!({"hostNetwork": true}),
        json!({"containers": [{"name": "probe", "image": "any", "securityContext": {"privileged": true}}]}),
    ] {
        let result = create(&spec);
        ensure!(
            result.as_ref().is_err_and(|error| error.to_string().contains("violates PodSecurity")),
            "{spec}: {result:?}"
        );
    }
    Ok(())
}

/// Requests `url` while `operation` runs, and fails if one request does.
fn serving_throughout<T>(account: &Account, url: &str, operation: impl FnOnce() -> Result<T>) -> Result<T> {
    let is_done = AtomicBool::new(false);
    let (outcome, responses) = std::thread::scope(|scope| {
        let client = scope.spawn(|| {
            let mut responses = Vec::new();
            while !is_done.load(Ordering::Relaxed) {
                responses.push(get(account, &[url]).unwrap_or_else(|error| error.to_string()));
                std::thread::sleep(REQUEST_INTERVAL);
            }
            responses
        });
        let outcome = operation();
        is_done.store(true, Ordering::Relaxed);
        (outcome, client.join().unwrap())
    });
    let outcome = outcome?;

    let failures: Vec<_> = responses.iter().filter(|response| *response != GREETING).collect();
    ensure!(failures.is_empty(), "{} of {} requests failed: {failures:#?}", failures.len(), responses.len());
    println!("all {} requests succeeded", responses.len());
    Ok(outcome)
}

fn upgrade(account: &Account) -> Result<()> {
    let baseline = account.under_load(|| {
        std::thread::sleep(BASELINE);
        Ok(())
    })?;
    println!("baseline: {} writes, longest write gap {:.2?}", baseline.acknowledged, baseline.longest_gap);

    let version = account.upgrade_kubernetes()?;
    let writes = serving_throughout(account, &url(account)?, || {
        account.under_load(|| {
            account.succeed(UP)?;
            account.succeed(&["roll", "--yes", "--soak", "2s"]).map(drop)
        })
    })?;
    println!("upgrade: {} writes, longest write gap {:.2?} (target: 1s)", writes.acknowledged, writes.longest_gap);

    let versions =
        account.kubectl(&["get", "nodes", "--output=jsonpath={.items[*].status.nodeInfo.kubeletVersion}"])?;
    ensure!(versions.split(' ').eq([format!("v{version}").as_str(); 4]), "the kubelets run {versions}");
    account.verify_writes()
}

fn down(account: &Account) -> Result<()> {
    account.succeed(&["down", "--yes"])?;
    ensure!(account.cloud.instances()?.iter().all(|one| one.state == InstanceState::Terminated), "an instance is left");
    for resource in account.cloud.resources().iter().filter(|resource| resource.stack != "workload") {
        let is_kept =
            ["AWS::S3::", "AWS::KMS::", "AWS::CloudFront::"].iter().any(|kind| resource.kind.starts_with(kind));
        ensure!(is_kept, "{} is left", resource.logical_id);
    }
    Ok(())
}
