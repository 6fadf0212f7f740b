//! Revokes admins and rotates keys while something is in the way, and checks that no command claims a false success.

use super::super::Steps;
use super::credentials::accepts_kubeconfig;
use super::{FINISH, SECRETS, START, UP, wait_until_healthy};
use anyhow::{Context as _, Result, ensure};
use camino::{Utf8Path, Utf8PathBuf};
use e2d_tests_stack::{Account, Machines};
use serde_json::json;
use std::time::Duration;

const REVOKE: &[&str] = &["revoke-admins", "--yes"];

/// An immutable token Secret, and a Secret behind an admission webhook that is down.
const UNCHANGEABLE_SECRETS: &str = "---
{apiVersion: v1, kind: Secret, metadata: {name: guarded, labels: {guarded: 'yes'}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: ci}}
---
apiVersion: v1
kind: Secret
metadata: {name: ci, annotations: {kubernetes.io/service-account.name: ci}}
type: kubernetes.io/service-account-token
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: down}
webhooks:
- name: down.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {url: 'https://127.0.0.1:9'}
  objectSelector: {matchLabels: {guarded: 'yes'}}
  rules: [{apiGroups: [''], apiVersions: [v1], operations: [UPDATE], resources: [secrets]}]
";

/// S35 and S36.
#[test]
fn every_obstacle_to_a_revocation_or_a_rotation_is_reported() -> Result<()> {
    let account = Account::start("obstacles", Machines::Real)?;
    println!("the account is in {}", account.path());
    let mut steps = Steps { account: &account, failed: Vec::new() };

    steps.run("up", up)?;
    steps.run("a lost key", a_lost_admin_key_is_reported_and_replaced)?;
    steps.run("an unusable file", a_revocation_is_completed_without_its_kubeconfig)?;
    steps.run("a controller that lags", a_controller_with_the_old_admin_ca_is_reported)?;
    steps.run("unchangeable Secrets", unchangeable_secrets_are_named_and_can_be_skipped)?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn up(account: &Account) -> Result<()> {
    account.set_cluster_fields(&json!({"controller_count": 1}))?;
    account.succeed(UP)?;
    account
        .cloud
        .configure(|conditions| (conditions.hook_timeout, conditions.skip_os_shutdown) = (Some(Duration::ZERO), true));

    wait_until_healthy(account)
}

fn a_lost_admin_key_is_reported_and_replaced(account: &Account) -> Result<()> {
    let leaked = copy_kubeconfig(account)?;
    account.cloud.call_json("ssm:DeleteParameter", &json!({"Name": format!("{SECRETS}/pki/admin-ca.key")}))?;

    ensure_fails_with(account, &["status", "--check"], "InvalidClusterCa")?;
    ensure_fails_with(account, &["kubeconfig", "--kubeconfig", "other"], "pki/admin-ca.key is missing")?;

    account.succeed(REVOKE)?;
    ensure_revoked(account, &leaked)
}

fn a_revocation_is_completed_without_its_kubeconfig(account: &Account) -> Result<()> {
    let leaked = copy_kubeconfig(account)?;
    fs_err::write(account.path().join("notes"), "not: [a kubeconfig")?;

    ensure_fails_with(account, &[REVOKE, &["--kubeconfig", "notes"]].concat(), "the admin CA is replaced")?;

    account.succeed(&["kubeconfig", "--kubeconfig", account.kubeconfig().as_str()])?;
    ensure_revoked(account, &leaked)
}

fn a_controller_with_the_old_admin_ca_is_reported(account: &Account) -> Result<()> {
    let leaked = copy_kubeconfig(account)?;
    let controller = account.controllers()?.pop().context("no controller")?;
    account.succeed(&[START, &["--only", "admin-ca"]].concat())?;
    account.shell(&controller, "systemctl stop kube-admin-ca.service")?;

    ensure_fails_with(account, &[REVOKE, &["--timeout", "3s"]].concat(), "may still work")?;
    ensure_fails_with(account, &["status", "--check"], "AdminCaNotUpdated")?;
    ensure_fails_with(account, &[FINISH, &["--timeout", "3s"]].concat(), "RotationPending")?;

    account.shell(&controller, "systemctl start kube-admin-ca.service")?;
    account.succeed(FINISH)?;
    account.succeed(&["status", "--check"])?;
    ensure_revoked(account, &leaked)
}

fn unchangeable_secrets_are_named_and_can_be_skipped(account: &Account) -> Result<()> {
    account.apply(UNCHANGEABLE_SECRETS)?;
    account.kubectl(&["wait", "secret/ci", "--for=jsonpath={.data.token}"])?;
    account.kubectl(&["patch", "secret/ci", "--patch", r#"{"immutable": true}"#])?;

    let start = [START, &["--only", "encryption-key,service-account-key"]].concat();
    ensure_fails_with(account, &start, "default/guarded")?;
    account.succeed(&[START, &["--force"]].concat())?;

    ensure_fails_with(account, FINISH, "Secret default/ci")?;
    let forced = account.succeed(&[FINISH, &["--force"]].concat())?;
    ensure!(forced.stderr.contains("Secret default/ci, so delete and recreate"), "{forced}");

    account.succeed(REVOKE).map(drop)
}

fn copy_kubeconfig(account: &Account) -> Result<Utf8PathBuf> {
    let copy = account.path().join("leaked.kubeconfig");
    fs_err::copy(account.kubeconfig(), &copy)?;
    Ok(copy)
}

fn ensure_fails_with(account: &Account, arguments: &[&str], expected: &str) -> Result<()> {
    let failure = account.fail(arguments)?;
    ensure!(failure.stderr.contains(expected), "{expected} is not in {failure}");
    Ok(())
}

fn ensure_revoked(account: &Account, leaked: &Utf8Path) -> Result<()> {
    let controller = account.controllers()?.pop().context("no controller")?;
    ensure!(!accepts_kubeconfig(account, &controller, leaked)?, "the leaked kubeconfig works");
    ensure!(accepts_kubeconfig(account, &controller, &account.kubeconfig())?, "the new kubeconfig is refused");
    Ok(())
}
