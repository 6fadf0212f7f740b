//! Joins the worker by every method, with real kubelets, the real signer and the real authenticator.
//!
//! This replaces Node `w1`, so it runs last.

use super::cluster::{BOOTSTRAP_ROLE, Cluster, TIMEOUT};
use anyhow::{Result, bail, ensure};
use e2d_testkit::{wait_for, wait_for_text};
use e2d_tests_kube::identities;
use serde_json::json;

const SERVER: &str = "https://10.77.0.1:6443";
const TOKEN: &str = "--token-file /root/token";
/// Stands in for the instance profile. Nothing listens at the metadata endpoint.
const AWS: [(&str, &str); 5] = [
    ("AWS_CA_BUNDLE", identities::CA),
    ("AWS_ACCESS_KEY_ID", identities::KEY),
    ("AWS_SECRET_ACCESS_KEY", "secret"),
    ("AWS_REGION", "us-east-1"),
    ("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:1"),
];

pub(super) fn check(cluster: &Cluster) -> Result<()> {
    assert_eq!(join(cluster, TOKEN)?.trim(), "CHANGED\nnothing");
    let variables = AWS.map(|(name, value)| format!("{name}={value}")).join(" ");
    let drop_in = format!("[Service]\nEnvironment={variables}\n");
    cluster.worker.write("/etc/systemd/system/kubelet.service.d/aws.conf", &drop_in)?;
    cluster.worker.shell("systemctl daemon-reload", &[])?;
    a_token_cannot_claim_the_controllers_name(cluster)?;
    a_worker_joins_by_iam(cluster)?;
    a_pulumi_agent_joins(cluster)?;
    a_worker_gets_no_certificate_for_the_api_cluster_ip(cluster)
}

fn join(cluster: &Cluster, flags: &str) -> Result<String> {
    cluster.worker.shell(&format!("control-plane join --server {SERVER} --ca-file /root/ca.crt {flags}"), &AWS)
}

fn join_fails(cluster: &Cluster, flags: &str, expected: &str) -> Result<()> {
    match join(cluster, &format!("{flags} --timeout 1s")) {
        Err(error) if format!("{error:#}").contains(expected) => Ok(()),
        other => bail!("expected {expected}, got {other:?}"),
    }
}

/// Removes the worker from the cluster and gives it a new name.
fn reset(cluster: &Cluster, name: &str) -> Result<()> {
    cluster.worker.shell("systemctl stop kubelet; rm -rf /var/lib/kubelet/pki", &[])?;
    cluster.kubectl("delete nodes --selector '!node-role.kubernetes.io/control-plane'")?;
    let identity = json!({"node": name, "address": cluster.worker.address(), "zone": "a", "region": "us-east-1"});
    cluster.worker.write("/etc/kubernetes/machine.yaml", &identity.to_string())
}

/// The API server verifies the kubelet's serving certificate before it proxies a request.
fn wait_until_serving(cluster: &Cluster, name: &str) -> Result<()> {
    let request = format!("get --raw /api/v1/nodes/{name}/proxy/healthz");
    wait_for(TIMEOUT, "the kubelet's serving certificate", || cluster.kubectl(&request)).map(drop)
}

fn expect_refusal(cluster: &Cluster, reason: &str, certificate: &str) -> Result<()> {
    wait_for_text(TIMEOUT, reason, || {
        cluster.controller.shell("journalctl --unit kube-node-controller --output cat", &[])
    })?;
    cluster.worker.shell(&format!("test ! -e /var/lib/kubelet/pki/kubelet-{certificate}-current.pem"), &[]).map(drop)
}

fn a_token_cannot_claim_the_controllers_name(cluster: &Cluster) -> Result<()> {
    reset(cluster, "n1")?;
    cluster.worker.write("/root/unknown-token", "abcdef.0123456789abcdef")?;
    join_fails(cluster, "--token-file /root/unknown-token", "error: JoinNotAuthenticated")?;
    join_fails(cluster, TOKEN, "error: NodeNotRegistered")?;
    expect_refusal(cluster, "name n1 is reserved for controllers", "client")
}

fn a_worker_joins_by_iam(cluster: &Cluster) -> Result<()> {
    reset(cluster, "k8s-agents-new")?;
    let flags = format!("--role-arn {BOOTSTRAP_ROLE} --label thunder/group=new --taint thunder/test:NoSchedule");
    join(cluster, &flags)?;
    wait_until_serving(cluster, "k8s-agents-new")?;
    let taints = cluster.kubectl("get nodes --selector thunder/group=new --output 'jsonpath={..taints[*].key}'")?;
    ensure!(taints.contains("thunder/test"), "{taints}");
    assert_eq!(join(cluster, &flags)?.trim(), "CHANGED\nnothing");
    Ok(())
}

/// Starts a kubelet without `join`, as the user data of the Pulumi agents stack does.
fn start_pulumi_agent(cluster: &Cluster, name: &str, address: &str) -> Result<()> {
    reset(cluster, name)?;
    let exec = json!({
        "apiVersion": "client.authentication.k8s.io/v1beta1",
        "command": "aws-iam-authenticator",
        "args": ["token", "-i", "real", "-r", BOOTSTRAP_ROLE, "-s", name],
    });
    let kubeconfig = json!({
        "current-context": "real",
        "contexts": [{"name": "real", "context": {"cluster": "real", "user": "kubelet"}}],
        "clusters": [{"name": "real", "cluster": {"server": SERVER, "certificate-authority": "/root/ca.crt"}}],
        "users": [{"name": "kubelet", "user": {"exec": exec}}],
    });
    cluster.worker.write("/etc/kubernetes/kubelet/kubeconfig.yaml", &kubeconfig.to_string())?;
    let files = "--kubeconfig=/etc/kubernetes/kubelet/kubeconfig.yaml --config=/etc/kubernetes/kubelet/config.yaml";
    let arguments = format!("ARGUMENTS={files} --hostname-override={name} --node-ip={address}\n");
    cluster.worker.write("/etc/kubernetes/kubelet.env", &arguments)?;
    cluster.worker.shell("systemctl start kubelet", &[]).map(drop)
}

fn a_pulumi_agent_joins(cluster: &Cluster) -> Result<()> {
    let name = "k8s-agents-old-i-0123456789abcdef0";
    start_pulumi_agent(cluster, name, &cluster.worker.address())?;
    wait_until_serving(cluster, name)
}

/// The kubelet reports only local addresses, so the test assigns the Service address to the worker.
fn a_worker_gets_no_certificate_for_the_api_cluster_ip(cluster: &Cluster) -> Result<()> {
    let address = cluster.kubectl("get service kubernetes --output 'jsonpath={.spec.clusterIP}'")?;
    cluster.worker.shell(&format!("ip address add {address}/32 dev lo"), &[])?;
    start_pulumi_agent(cluster, "k8s-agents-forger", &address)?;
    expect_refusal(cluster, &format!("{address} is a Service"), "server")
}
