//! Revokes the admins of the cluster that `init` describes, and rotates all its keys, while it serves an application.

use super::super::Steps;
use super::super::rotation::credentials::{OldCredentials, accepts_kubeconfig, ensure_encrypted_with, rotation_status};
use super::super::rotation::save_snapshot;
use super::{UP, apply, serving_throughout, url, wait_until_served};
use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{blocks, run_command, wait_for};
use e2d_tests_cloud::TIMEOUT;
use e2d_tests_stack::{Account, Machines};
use std::time::Instant;

const GUIDE: &str = include_str!("../../../../../../../docs/kubernetes/rotate-keys.md");
const FINISH: &[&str] = &["rotate", "finish", "--yes", "--soak", "2s"];
const REVOKED_KUBECONFIG: &str = "revoked.kubeconfig";

/// A Pod with an IAM role and a Secret, and a token Secret such as a CI system uses.
const MANIFEST: &str = "---
{apiVersion: v1, kind: Secret, metadata: {name: database}, stringData: {password: made-up}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: reader, annotations: {eks.amazonaws.com/role-arn: ROLE}}}
---
apiVersion: v1
kind: Secret
metadata: {name: ci, annotations: {kubernetes.io/service-account.name: reader}}
type: kubernetes.io/service-account-token
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: reader}
spec:
  selector: {matchLabels: {app: reader}}
  template:
    metadata: {labels: {app: reader}}
    spec:
      serviceAccountName: reader
      terminationGracePeriodSeconds: 1
      containers:
      - name: reader
        image: docker.io/library/busybox:1
        command: [/bin/sh, -c, 'sleep 1000000']
        envFrom: [{secretRef: {name: database}}]
";

/// S35 and S36.
#[test]
fn admins_are_revoked_and_all_keys_rotated_without_a_failed_request() -> Result<()> {
    let mut account = Account::start_new("rotation", Machines::Real)?;
    println!("the account is in {}", account.path());
    account.enforce_vpc()?;
    let mut steps = Steps { account: &account, failed: Vec::new() };

    steps.run("init and up", up)?;
    let role = account.create_web_identity_role("default:reader")?;
    steps.run("kubectl apply", |account| {
        apply(account)?;
        account.apply(&MANIFEST.replace("ROLE", &format!("{role:?}")))?;
        ensure_pod_has_role_and_secret(account, &role)
    })?;
    let old_pod_token = pod_token(&account)?;
    let old = OldCredentials::collect(&account)?;
    let snapshot = save_snapshot(&account)?;

    steps.run("revoke-admins", revoke_admins)?;
    old.replace_kubeconfig(&account)?;
    let launches_before = account.cloud.instances()?.len();

    steps.run("trust", |account| rotate(account, &["rotate", "start", "--yes", "--soak", "2s", "--trust-only"]))?;
    steps.run("issue", |account| {
        rotate(account, &["rotate", "start", "--yes", "--soak", "2s"])?;
        ensure_encrypted_with(account, "key2")?;
        old.ensure_accepted(account)
    })?;
    steps.run("a token blocks the finish", a_token_blocks_the_finish_until_it_is_renewed)?;
    steps.run("finish", |account| rotate(account, FINISH))?;

    steps.run("only the new keys work", |account| {
        let launches = account.cloud.instances()?.len() - launches_before;
        ensure!(launches == 3 * account.controllers()?.len() + 2 * account.workers()?.len(), "{launches} launches");

        old.ensure_refused(account)?;
        ensure!(account.cloud.assume_role_with_web_identity(&role, &old_pod_token).is_err(), "STS takes an old token");
        ensure_pod_has_role_and_secret(account, &role)?;
        ensure_workers_trust_one_ca(account)
    })?;
    steps.run("restore to before the revocation", |account| {
        account.succeed(&["restore", &snapshot, "--yes"])?;
        wait_until_served(account)?;

        old.ensure_refused(account)?;
        ensure_revoked(account)?;
        ensure_token_secret_works(account)?;
        ensure_pod_has_role_and_secret(account, &role)
    })?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn up(account: &Account) -> Result<()> {
    account.init()?;
    account.use_local_parts()?;
    account.succeed(UP).map(drop)
}

fn revoke_admins(account: &Account) -> Result<()> {
    fs_err::copy(account.kubeconfig(), account.path().join(REVOKED_KUBECONFIG))?;
    let launches = account.cloud.instances()?.len();

    let start = Instant::now();
    account.succeed(&["revoke-admins", "--yes"])?;
    println!("revoke-admins: {:.1?} (target: 2 minutes)", start.elapsed());

    ensure!(account.cloud.instances()?.len() == launches, "a machine was replaced");
    ensure_revoked(account)
}

fn ensure_revoked(account: &Account) -> Result<()> {
    for controller in account.controllers()? {
        let accepts = |kubeconfig: &_| accepts_kubeconfig(account, &controller, kubeconfig);
        ensure!(!accepts(&account.path().join(REVOKED_KUBECONFIG))?, "{} accepts a revoked admin", controller.id);
        ensure!(accepts(&account.kubeconfig())?, "{} refuses the new kubeconfig", controller.id);
    }
    Ok(())
}

/// Runs a command under HTTP requests and writes. The writer takes the kubeconfig that the previous command has left.
fn rotate(account: &Account, arguments: &[&str]) -> Result<()> {
    let command = || account.under_load(|| account.succeed(arguments).map(drop));
    let writes = serving_throughout(account, &url(account)?, command)?;

    println!("{}: {} writes, longest write gap {:.2?}", arguments.join(" "), writes.acknowledged, writes.longest_gap);
    account.verify_writes()
}

fn a_token_blocks_the_finish_until_it_is_renewed(account: &Account) -> Result<()> {
    let refusal = account.fail(FINISH)?;
    ensure!(refusal.stderr.contains("CredentialInUse"), "{refusal}");
    ensure!(refusal.stderr.matches("* Secret").eq(["* Secret"]), "expected only default/ci: {refusal}");
    ensure!(refusal.stderr.contains("default/ci"), "{refusal}");

    let status = rotation_status(account)?;
    ensure!(status["phase"] == "withdraw", "{status}");

    let renewal = blocks(GUIDE).into_iter().find(|block| block.contains("kubectl patch")).context("no such block")?;
    run_command(account.command("sh").env("KUBECONFIG", account.kubeconfig()).args(["-euc", renewal]))?;
    ensure_token_secret_works(account)
}

fn ensure_token_secret_works(account: &Account) -> Result<()> {
    wait_for(TIMEOUT, "a valid token in the Secret", || {
        let token = account.kubectl(&["get", "secret/ci", "--template={{.data.token | base64decode}}"])?;
        let review = format!("{{apiVersion: authentication.k8s.io/v1, kind: TokenReview, spec: {{token: {token}}}}}");
        fs_err::write(account.path().join("review.yaml"), format!("---\n{review}"))?;

        let output = "--output=jsonpath={.status.user.username}";
        let user = account.kubectl(&["create", "--validate=false", "--filename=review.yaml", output])?;
        ensure!(user == "system:serviceaccount:default:reader", "the token is that of {user:?}");
        Ok(())
    })
}

fn in_pod(account: &Account, script: &str) -> Result<String> {
    wait_for(TIMEOUT, "the Pod", || account.kubectl(&["exec", "deployment/reader", "--", "/bin/sh", "-euc", script]))
}

fn pod_token(account: &Account) -> Result<String> {
    in_pod(account, "cat $AWS_WEB_IDENTITY_TOKEN_FILE")
}

fn ensure_pod_has_role_and_secret(account: &Account, role: &str) -> Result<()> {
    let session = account.cloud.assume_role_with_web_identity(role, &pod_token(account)?)?;
    ensure!(session.contains(":assumed-role/workload/"), "{session}");

    let password = in_pod(account, "echo $password")?;
    ensure!(password == "made-up\n", "the Pod has the password {password:?}");
    Ok(())
}

/// A kubelet that still trusted the old CA would let the holder of its key run commands in Pods.
fn ensure_workers_trust_one_ca(account: &Account) -> Result<()> {
    for worker in account.workers()? {
        let count = account.shell(&worker, "grep --count BEGIN /etc/kubernetes/pki/ca.crt")?;
        ensure!(count.trim() == "1", "{} trusts {count} CAs", worker.id);
    }
    Ok(())
}
