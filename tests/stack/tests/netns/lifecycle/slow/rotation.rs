//! Rotates every key of a cluster with one controller and no admin CA, as earlier releases deployed it, while the
//! commands are killed at random requests. `E2D_TEST_SEED` selects other ones.

pub(super) mod credentials;
mod obstacles;

use super::Steps;
use anyhow::{Context as _, Result, ensure};
use credentials::{OldCredentials, ensure_encrypted_with, rotation_status};
use e2d_testkit::wait_for;
use e2d_tests_cloud::TIMEOUT;
use e2d_tests_kube::Random;
use e2d_tests_stack::{Account, CLUSTER, KillPoint, Machines, iam};
use serde_json::{Value, json};
use std::time::Duration;

/// The add-ons are applied, but their images cannot be pulled.
const UP: &[&str] = &["up", "--yes", "--no-wait-addons"];
const TRUST: &[&str] = &["rotate", "start", "--yes", "--soak", "1s", "--trust-only"];
const START: &[&str] = &["rotate", "start", "--yes", "--soak", "1s"];
const FINISH: &[&str] = &["rotate", "finish", "--yes", "--soak", "1s"];
const SECRETS: &str = "/Infrastructure/acme-aws-us-east-1-shop-dev/k8s-controllers/test";
const MAX_KILLS: usize = 100;

/// S35.
#[test]
fn a_rotation_survives_kills_a_pause_and_a_restore() -> Result<()> {
    let account = Account::start("rotation", Machines::Real)?;
    println!("the account is in {}", account.path());
    let mut random = Random::from_environment()?;
    let mut steps = Steps { account: &account, failed: Vec::new() };

    steps.run("up", up_without_admin_ca)?;
    let old = OldCredentials::collect(&account)?;
    let snapshot = save_snapshot(&account)?;

    steps.run("refusals", premature_commands_are_refused)?;
    account.apply("---\n{apiVersion: v1, kind: Node, metadata: {name: own-machine}}")?;
    steps.run("trust", |account| run_with_kills(account, TRUST, &mut random))?;
    steps.run("dependents", dependents_block_the_switch)?;
    steps.run("pause while the keys switch", pause_while_the_keys_switch)?;
    steps.run("issue", |account| {
        run_with_kills(account, START, &mut random)?;
        ensure_encrypted_with(account, "key2")?;
        old.ensure_accepted(account)
    })?;
    steps.run("restore", |account| {
        account.succeed(&["restore", &snapshot, "--yes", "--no-wait-addons"])?;
        ensure_encrypted_with(account, "key1")?;
        account.kubectl(&["delete", "secret", "database"]).map(drop)
    })?;
    steps.run("finish", |account| {
        run_with_kills(account, FINISH, &mut random)?;
        ensure_encrypted_with(account, "key2")?;
        old.ensure_refused(account)
    })?;
    steps.run("undo", a_secret_from_before_the_rotation_is_undeleted)?;
    steps.run("leftovers", only_the_new_secrets_are_left)?;
    steps.run("IAM", every_call_is_allowed)?;

    ensure!(steps.failed.is_empty(), "failed steps: {:?}", steps.failed);
    account.finish()
}

fn up_without_admin_ca(account: &Account) -> Result<()> {
    account.set_cluster_fields(&json!({"controller_count": 1}))?;
    account.succeed(&["up", "--yes", "--no-start"])?;
    for name in ["pki/admin-ca.crt", "pki/admin-ca.key"] {
        account.cloud.call_json("ssm:DeleteParameter", &json!({"Name": format!("{SECRETS}/{name}")}))?;
    }

    account.set_cluster_fields(&json!({"backup_replica": {"region": "us-west-2"}}))?;
    account.succeed(UP)?;
    // The lifecycle test covers graceful termination, which would slow down each roll.
    account
        .cloud
        .configure(|conditions| (conditions.hook_timeout, conditions.skip_os_shutdown) = (Some(Duration::ZERO), true));

    wait_until_healthy(account)?;
    account.kubectl(&["create", "secret", "generic", "database", "--from-literal=password=made-up"]).map(drop)
}

fn wait_until_healthy(account: &Account) -> Result<()> {
    let check = || account.succeed(&["status", "--check"]).inspect_err(|_| std::thread::sleep(Duration::from_secs(2)));
    wait_for(TIMEOUT, "a healthy cluster", check).map(drop)
}

pub(super) fn save_snapshot(account: &Account) -> Result<String> {
    let saved: Value = serde_json::from_str(&account.succeed(&["snapshot", "save", "-o", "json"])?.stdout)?;
    Ok(saved["id"].as_str().context("the snapshot has no ID")?.into())
}

fn premature_commands_are_refused(account: &Account) -> Result<()> {
    for arguments in [&["revoke-admins", "--yes"][..], &["rotate", "start", "--only=admin-ca", "--yes"]] {
        let refusal = account.fail(arguments)?;
        ensure!(refusal.stderr.contains("RotationRefused"), "{refusal}");
    }

    let before = account.cloud.calls().len();
    account.succeed(&["rotate", "start", "--dry-run"])?;
    account.succeed(FINISH)?;
    let mut writes = account.cloud.calls().split_off(before);
    writes.retain(|call| call.instance.is_none() && call.is_write());
    ensure!(writes.is_empty(), "a preview has written {writes:#?}");
    Ok(())
}

/// Repeats a command until it succeeds, and kills each run at a random write.
fn run_with_kills(account: &Account, arguments: &[&str], random: &mut Random) -> Result<()> {
    for kills in 0..MAX_KILLS {
        // A run needs about 20 writes to store the new keys before it has any progress to keep.
        let limit = if rotation_status(account)?.is_null() { 30 } else { 8 };
        let run = account.kill_at(arguments, KillPoint::Write(2 + random.below(limit)))?;

        if run.code.is_some() {
            ensure!(run.code == Some(0), "{run}");
            println!("{} was killed {kills} times", arguments.join(" "));
            return Ok(());
        }
    }
    anyhow::bail!("{arguments:?} has not finished in {MAX_KILLS} runs")
}

fn dependents_block_the_switch(account: &Account) -> Result<()> {
    account.kubectl(&["create", "secret", "generic", "deployer", "--from-file=old-admin.kubeconfig"])?;
    let ready = json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}}).to_string();
    account.kubectl(&["patch", "node/own-machine", "--subresource=status", "--type=merge", "--patch", &ready])?;

    let refusal = account.fail(START)?;
    for expected in ["CredentialInUse", "Secret default/deployer", "Node own-machine"] {
        ensure!(refusal.stderr.contains(expected), "{expected} is not in {refusal}");
    }

    account.kubectl(&["delete", "secret/deployer", "node/own-machine"]).map(drop)
}

/// The next controller boots with some keys switched, and others not.
fn pause_while_the_keys_switch(account: &Account) -> Result<()> {
    account.kill_at_each(START, &[KillPoint::Object("/etcd/pki/ca.key")])?;
    let status = rotation_status(account)?;
    ensure!(status["phase"] == "issue", "{status}");

    let refusal = account.fail(FINISH)?;
    ensure!(refusal.stderr.contains("RotationRefused"), "{refusal}");

    account.succeed(&["pause", "--yes"])?;
    let refusal = account.fail(START)?;
    ensure!(refusal.stderr.contains("ClusterPaused"), "{refusal}");

    account.succeed(&["resume", "--no-wait-addons"])?;
    wait_until_healthy(account)
}

fn a_secret_from_before_the_rotation_is_undeleted(account: &Account) -> Result<()> {
    account.succeed(&["undo", "secret/database", "--namespace", "default", "--yes"])?;

    let password = account.kubectl(&["get", "secret/database", "--template={{.data.password | base64decode}}"])?;
    ensure!(password == "made-up", "the Secret holds {password:?}");
    Ok(())
}

fn only_the_new_secrets_are_left(account: &Account) -> Result<()> {
    let status = rotation_status(account)?;
    ensure!(status.is_null(), "{status}");

    let request = json!({"Path": format!("{SECRETS}/rotation"), "Recursive": true});
    let staged = account.cloud.call_json("ssm:GetParametersByPath", &request)?;
    ensure!(staged["Parameters"] == json!([]), "{staged}");

    // `up` compares the replica's secrets with those of the cluster.
    let up = account.succeed(UP)?;
    ensure!(!up.stderr.contains("to the replica"), "{up}");

    // The cluster has an admin CA now.
    let revocation = account.succeed(&["revoke-admins", "--yes"])?;
    ensure!(revocation.stdout.contains(CLUSTER), "{revocation}");
    account.kubectl(&["get", "nodes"])?;

    Ok(())
}

fn every_call_is_allowed(account: &Account) -> Result<()> {
    let calls = account.cloud.calls();
    let denied = iam::denied_calls(&account.cloud.resources(), &calls)?;
    ensure!(denied.is_empty(), "the controller role does not allow {denied:#?}");

    iam::ensure_operator_may(calls.iter().filter(|call| call.instance.is_none()))
}
