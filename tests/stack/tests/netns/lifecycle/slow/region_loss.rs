//! Runs the Kubernetes blocks of the runbook for the loss of a region.

use anyhow::{Context as _, Result, ensure};
use e2d_testkit::{Parts, blocks, run_command, wait_for};
use e2d_tests_stack::{Account, CLUSTER, Machines, iam};
use serde_json::{Value, json};
use std::time::Duration;

const RUNBOOK: &str = include_str!("../../../../../../docs/runbooks/region-loss.md");
const REPLICA_REGION: &str = "us-west-2";
const UP: [&str; 3] = ["up", "--yes", "--no-wait-addons"];

fn sh(account: &Account, script: &str) -> Result<String> {
    let mut shell = account.command("sh");
    shell.env("BINARIES", Parts::e2d()?.with_file_name(""));
    run_command(shell.args(["-euc", &format!("PATH=$BINARIES:$PATH\n{script}")]))
}

fn run_block(account: &Account, marker: &str) -> Result<String> {
    let block = blocks(RUNBOOK).into_iter().find(|block| block.contains(marker)).context("no such block")?;
    sh(
        account,
        &block.replace("--restore-from", "--package package --restore-from").replace(" up ", " up --no-wait-addons "),
    )
}

fn assert_refused(account: &Account, arguments: &[&str], message: &str) -> Result<()> {
    let run = account.fail(arguments)?;
    ensure!(run.stderr.split_whitespace().collect::<Vec<_>>().join(" ").contains(message), "{run}");
    Ok(())
}

fn assert_no_denied_calls(account: &Account, first: usize) -> Result<()> {
    let denied = iam::denied_calls(&account.cloud.resources(), &account.cloud.calls()[first..])?;
    ensure!(denied.is_empty(), "{denied:#?}");
    Ok(())
}

/// Creates a cluster whose Secret is encrypted with a key that was added after `up`. Returns a service account token.
fn create_source(account: &Account) -> Result<String> {
    account.edit_file(|file| {
        let cluster = &mut file["clusters"][0];
        (cluster["controller_count"], cluster["backup_replica"]) = (1.into(), json!({"region": REPLICA_REGION}));
        cluster["components"]["e2d"]["snapshot-replica-interval"] = "2s".into();
    })?;
    account.succeed(&["up", "--yes", "--no-start"])?;
    let store = format!("ssm:/Infrastructure/acme-aws-us-east-1-shop-dev/k8s-controllers/{CLUSTER}");
    let rotated = sh(
        account,
        &format!(
            "control-plane secrets old --from {store}; control-plane secrets new; cp new/pki/encryption.keys old/pki/
        control-plane secrets {store} --from old --replace"
        ),
    )?;
    ensure!(rotated.contains("replicated") && !account.succeed(&UP)?.stderr.contains("to the replica"), "{rotated}");

    account.kubectl(&["create", "secret", "generic", "database", "--from-literal=password=made-up"])?;
    account.kubectl(&["create", "serviceaccount", "robot"])?;
    let controller = &account.controllers()?[0];
    let status = || -> Result<Value> {
        Ok(serde_json::from_str(&account.shell(controller, "e2d status --data-dir /var/lib/etcd/data -o json")?)?)
    };
    wait_for(Duration::from_mins(3), "the Node", || {
        account.kubectl(&["get", "nodes", "-o", "name"])?.lines().next().map(drop).context("no Node")
    })?;
    let last = account.kubectl(&["create", "configmap", "last", "-o", "jsonpath={.metadata.resourceVersion}"])?;
    wait_for(Duration::from_mins(3), "the replica", || {
        let status = status()?;
        ensure!(status["store"]["replica"]["revision"].as_i64() >= Some(last.trim().parse()?), "{status}");
        Ok(())
    })?;
    assert_no_denied_calls(account, 0)?;
    account.cloud.configure(|conditions| conditions.lost_region = Some(REPLICA_REGION.into()));
    ensure!(account.succeed(&["plan"])?.to_string().contains("the replica is unreachable"));
    account.cloud.configure(|conditions| conditions.lost_region = None);
    sh(account, &format!("cp clusters.yaml lost.yaml; cp {} lost.kubeconfig", account.kubeconfig()))?;
    account.kubectl(&["create", "token", "robot", "--duration=2h"])
}

/// Checks that the source's admin certificate and token authenticate, and that new tokens have another issuer.
fn check_credentials(account: &Account, token: &str) -> Result<()> {
    let server = format!("--server=https://{}:443 --tls-server-name=kubernetes", account.controllers()?[0].address);
    sh(account, &format!("kubectl --kubeconfig lost.kubeconfig {server} get configmap last"))?;
    let anonymous = format!("kubectl --kubeconfig /dev/null --certificate-authority old/pki/ca.crt {server}");
    let user = sh(account, &format!("{anonymous} --token {} auth whoami", token.trim()))?;
    ensure!(user.contains("system:serviceaccount:default:robot"), "{user}");
    let discovery: Value =
        serde_json::from_str(&account.kubectl(&["get", "--raw", "/.well-known/openid-configuration"])?)?;
    ensure!(discovery["issuer"].to_string().contains(REPLICA_REGION), "{discovery}");
    Ok(())
}

#[test]
fn a_cluster_is_rebuilt_in_the_region_of_its_replica() -> Result<()> {
    let mut account = Account::start("region-loss", Machines::Real)?;
    let token = create_source(&account)?;
    let plan = ["plan", "--restore-from", "lost.yaml"];
    assert_refused(&account, &plan, "already has a stack, backups or secrets")?;

    // Nothing more reaches either bucket. The disks, the bucket, the key and the parameters are then destroyed.
    account.cloud.configure(|conditions| {
        (conditions.outages, conditions.skip_os_shutdown, conditions.hook_timeout) =
            (vec!["s3"], true, Some(Duration::ZERO));
    });
    ensure!(account.succeed(&["down", "--delete-backups", "--yes"])?.stdout.contains("Not deleted: replica"));
    account.cloud.configure(|conditions| (conditions.outages, conditions.hook_timeout) = (vec![], None));
    assert_refused(&account, &UP, "has backups of lineage")?;
    account.fail_over(REPLICA_REGION)?;
    let first_call = account.cloud.calls().len();

    account.edit_file(|file| {
        (file["region"], file["vpc_id"], file["subnet_ids"]) =
            (REPLICA_REGION.into(), json!(account.vpc), json!(account.subnets));
        file["clusters"][0]["backup_replica"]["region"] = "eu-west-1".into();
    })?;
    sh(&account, "cp clusters.yaml new.yaml")?;
    let issuer = format!("https://controller.{CLUSTER}.acme-aws-us-east-1-shop-dev.example.com:443");
    for (field, value, message) in [
        ("name", json!("renamed"), "the source's name"),
        ("service_cidr", json!("10.97.0.0/16"), "the source's service_cidr"),
        ("service_account_issuers", json!([issuer]), "would sign tokens as"),
    ] {
        account.edit_file(|file| file["clusters"][0][field] = value)?;
        assert_refused(&account, &plan, message)?;
        sh(&account, "cp new.yaml clusters.yaml")?;
    }
    ensure!(run_block(&account, "up --restore-from")?.contains("EBS volumes stay behind in us-east-1"));

    let password =
        account.kubectl(&["get", "secret", "database", "-o", "go-template={{.data.password | base64decode}}"])?;
    assert_eq!(password.trim(), "made-up");
    check_credentials(&account, &token)?;
    ensure!(!account.kubectl(&["get", "nodes", "--show-labels"])?.contains("us-east-1"));

    // The node controller records the region of each Node's instance, and forgets a deleted Node at its next sweep.
    wait_for(Duration::from_mins(1), "the node controller's record", || {
        let record = account.kubectl(&["get", "configmap", "node-controller", "-n", "kube-system", "-o", "yaml"])?;
        ensure!(!record.contains("us-east-1"), "{record}");
        Ok(())
    })?;
    let addons = account.kubectl(&["get", "deployments,daemonsets,serviceaccounts,configmaps", "-A", "-o", "yaml"])?;
    let outdated: Vec<_> = addons.lines().filter(|line| line.contains("us-east-1")).collect();
    ensure!(addons.contains(REPLICA_REGION) && outdated.is_empty(), "add-ons refer to the lost region: {outdated:#?}");
    ensure!(account.succeed(&UP)?.stdout.contains("No changes."));
    assert_no_denied_calls(&account, first_call)?;

    // The test cloud runs one region at a time, so the new cluster stands in for the one to fence.
    sh(&account, "cp clusters.yaml lost.yaml")?;
    run_block(&account, "control-plane pause")?;
    ensure!(account.controllers()?.is_empty());
    ensure!(account.succeed(&["down", "--replica-only", "--yes"])?.stdout.contains("Deleted the replica in eu-west-1"));
    ensure!(account.succeed(&["plan"])?.stdout.contains("deploy stack k8s-key-"));
    account.finish()
}
