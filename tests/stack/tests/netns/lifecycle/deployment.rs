//! The steps that create, use and delete the cluster.

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::wait_for;
use e2d_tests_cloud::{InstanceState, TIMEOUT};
use e2d_tests_stack::{Account, CLUSTER, KillPoint, SERVICE_CIDR};
use serde_json::json;

/// The add-ons are applied, but their images cannot be pulled.
const UP: &[&str] = &["up", "--yes", "--no-wait-addons"];
const DOWN: &[&str] = &["down", "--yes"];
const MANIFEST: &str = "---
{apiVersion: v1, kind: Secret, metadata: {name: greeting}, stringData: {text: hello}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: greeter}
spec:
  selector: {matchLabels: {app: greeter}}
  template:
    metadata: {labels: {app: greeter}}
    spec:
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      terminationGracePeriodSeconds: 1
      containers:
      - name: greeter
        image: docker.io/library/busybox:1
        command: [/bin/sh, -c, 'echo $text; sleep 1000000']
        envFrom: [{secretRef: {name: greeting}}]
";

pub(super) fn up(account: &Account) -> Result<()> {
    account.kill_at_each(UP, &["ssm:PutParameter", "autoscaling:SetDesiredCapacity"].map(KillPoint::Request))?;
    account.succeed(UP)?;
    ensure!(account.cloud.instances()?.len() == 3, "expected three launches");
    account.kubectl(&["get", "--namespace=kube-system", "deployment/coredns", "daemonset/kube-proxy"])?;
    wait_for(TIMEOUT, "a healthy cluster", || account.succeed(&["status", "--check"])).map(drop)
}

pub(super) fn second_up_changes_nothing(account: &Account) -> Result<()> {
    let before = account.cloud.calls().len();
    let run = account.succeed(UP)?;
    ensure!(run.to_string().contains("No changes"), "{run}");
    let mut writes = account.cloud.calls().split_off(before);
    writes.retain(|call| call.instance.is_none() && call.is_write() && !call.resource.contains("/_operations/"));
    ensure!(writes.is_empty(), "up wrote more than its lock: {writes:#?}");
    Ok(())
}

pub(super) fn apply(account: &Account) -> Result<()> {
    fs_err::write(account.path().join("greeter.yaml"), MANIFEST)?;
    account.kubectl(&["apply", "--filename=greeter.yaml"])?;
    wait_for(TIMEOUT, "the Pod's log", || {
        let log = account.kubectl(&["logs", "deployment/greeter"])?;
        ensure!(log == "hello\n", "{log:?}");
        Ok(())
    })
}

/// Reads the test Secret, which requires the original encryption key.
pub(super) fn verify_secret(account: &Account) -> Result<()> {
    let text = account.kubectl(&["get", "secret/greeting", "--template={{.data.text | base64decode}}"])?;
    ensure!(text == "hello", "the Secret holds {text:?}");
    Ok(())
}

pub(super) fn down(account: &Account) -> Result<()> {
    let cloud = &account.cloud;
    let mut secrets = parameter_names(account)?;
    // `down` keeps the `kubernetes_version` output, which the next `up` uses to check version skew against the backups.
    secrets.retain(|name| !name.contains("/outputs/") || name.ends_with("/kubernetes_version"));
    ensure!(secrets.iter().any(|name| name.ends_with("/pki/ca.key")), "{secrets:?}");
    account.kill_at_each(DOWN, &["ec2:DeleteRoute", "cloudformation:DeleteStack"].map(KillPoint::Request))?;
    account.succeed(DOWN)?;

    ensure!(
        cloud.instances()?.iter().all(|instance| instance.state == InstanceState::Terminated),
        "an instance is left"
    );
    ensure!(
        !cloud.call("ec2:DescribeRouteTables", &[])?.to_string().contains(SERVICE_CIDR),
        "a ClusterIP route is left"
    );
    let resources = cloud.resources();
    let mut kinds: Vec<_> = resources.iter().map(|resource| resource.kind.as_str()).collect();
    kinds.sort_unstable();
    ensure!(
        kinds == ["AWS::KMS::Alias", "AWS::KMS::Key", "AWS::S3::Bucket", "AWS::S3::BucketPolicy"],
        "left: {kinds:?}"
    );

    let id = |kind: &'static str| {
        resources.iter().find(|resource| resource.kind == kind).map(|resource| &resource.id).context(kind)
    };
    let objects =
        cloud.call_rest("s3", &format!("GET /{}?list-type=2&prefix={CLUSTER}/", id("AWS::S3::Bucket")?), "")?;
    ensure!(objects.contains("/archives/"), "no snapshot is left: {objects}");
    let key = cloud.call_json("kms:DescribeKey", &json!({"KeyId": id("AWS::KMS::Key")?}))?;
    ensure!(key["KeyMetadata"]["KeyState"] == "Enabled", "{key}");
    let left = parameter_names(account)?;
    ensure!(left == secrets, "down must keep exactly {secrets:?}, but left {left:?}");
    Ok(())
}

fn parameter_names(account: &Account) -> Result<Vec<String>> {
    let (mut names, mut request) = (Vec::new(), json!({}));
    loop {
        let page = account.cloud.call_json("ssm:DescribeParameters", &request)?;
        let parameters = page["Parameters"].as_array().into_iter().flatten();
        names.extend(parameters.filter_map(|parameter| parameter["Name"].as_str().map(String::from)));
        let Some(token) = page["NextToken"].as_str() else { return Ok(names) };
        request["NextToken"] = token.into();
    }
}
