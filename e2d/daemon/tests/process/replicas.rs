//! The backup replica, and the runbook for the loss of a region.

use crate::exports::served_keys;
use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_core::base::id::Digest;
use e2d_testkit::{EtcdVersion, LogGate, Proxy, ProxyAction, S3Server, Scratch, blocks, write_private};
use serde_json::Value;

const RUNBOOK: &str = include_str!("../../../../docs/runbooks/region-loss.md");
pub(crate) const FAST: [&str; 2] = ["--delta-interval=100ms", "--snapshot-replica-interval=1s"];
const SLOW_REPLICA: [&str; 2] = ["--delta-interval=100ms", "--snapshot-replica-interval=1h"];

pub(crate) fn runbook_block(marker: &str) -> Result<&'static str> {
    blocks(RUNBOOK).into_iter().find(|block| block.contains(marker)).context("no such block")
}

/// Writes a key file, and sets a variable to its path, which it also returns.
pub(crate) fn set_key(cluster: &mut Cluster, variable: &str, name: &str) -> Result<String> {
    let file = cluster.path(&format!("{name}.key"));
    write_private(&file, Digest::of(name.as_bytes()).to_string())?;
    cluster.set_env(variable, file.as_str());
    Ok(file.into())
}

/// Writes a key, and returns the revision.
pub(crate) fn put(cluster: &Cluster, key: &str, value: &str) -> Result<i64> {
    let reply: Value = serde_json::from_str(&cluster.etcdctl(0, &["put", key, value, "-w", "json"])?)?;
    reply["header"]["revision"].as_i64().context("no revision")
}

/// Adds the AWS profile `other`, with its own endpoint and credentials.
pub(crate) fn set_profile(cluster: &mut Cluster, endpoint: &str) -> Result<()> {
    let (file, id, secret) = (cluster.path("aws-config"), S3Server::KEY, S3Server::SECRET);
    let settings = format!("endpoint_url = {endpoint}\naws_access_key_id = {id}\naws_secret_access_key = {secret}");
    write_private(&file, format!("[profile other]\nregion = us-east-1\n{settings}\n"))?;
    cluster.set_env("AWS_CONFIG_FILE", file.as_str());
    Ok(())
}

pub(crate) fn wait_replicated(cluster: &Cluster, revision: i64) -> Result<Value> {
    let is_copied = |status: &Value| status["store"]["replica"]["revision"].as_i64() >= Some(revision);
    cluster.wait_status(cluster.leader()?, "the replica", is_copied)
}

/// A node whose replica is on an S3 server behind a proxy. Each store has its own key.
struct Replicated {
    cluster: Cluster,
    proxy: Proxy,
    server: S3Server,
    scratch: Scratch,
}

impl Replicated {
    fn new(test: &str) -> Result<Self> {
        let (mut cluster, scratch) = (Cluster::new(test, EtcdVersion::V3_6, 1)?, Scratch::new(&format!("{test}-s3"))?);
        let server = S3Server::versitygw(&scratch, &cluster.path("replica"), None)?;
        let proxy = Proxy::start(server.address(), None)?;
        set_profile(&mut cluster, &proxy.endpoint())?;
        set_key(&mut cluster, "E2D_SNAPSHOT_KEY_FILE", "primary")?;
        set_key(&mut cluster, "E2D_SNAPSHOT_REPLICA_KEY_FILE", "replica")?;
        cluster.set_env("E2D_SNAPSHOT_REPLICA_URL", "s3://store/");
        cluster.set_env("E2D_SNAPSHOT_REPLICA_PROFILE", "other");
        // The profile must win over these.
        cluster.set_env("AWS_ENDPOINT_URL", "http://127.0.0.1:1");
        cluster.set_env("AWS_ACCESS_KEY_ID", "wrong");
        cluster.set_env("AWS_SECRET_ACCESS_KEY", "wrong");
        Ok(Self { cluster, proxy, server, scratch })
    }

    /// Runs a command on the replica's files, with only the replica's key.
    fn read(&self, command: &str) -> Result<String> {
        self.cluster
            .sh(0, &format!("e2d {command} --snapshot-url file://replica/store --snapshot-key-file replica.key"))
    }

    fn snapshots(&self) -> Result<Vec<Value>> {
        Ok(serde_json::from_str(&self.read("snapshot list -o json")?)?)
    }

    fn finish(self, gate: &LogGate) -> Result<()> {
        self.cluster.finish(gate)?;
        drop(self.server);
        self.scratch.passed(&LogGate::new())
    }
}

#[test]
fn a_failing_replica_is_reported_and_catches_up() -> Result<()> {
    let mut test = Replicated::new("replica-outage")?;
    test.cluster.serve_with(&FAST)?;
    let cluster = &test.cluster;
    wait_replicated(cluster, put(cluster, "k", "before")?)?;
    cluster.assert_prints(0, &["status"], &["replica   s3://store/", "up to revision 2 of epoch 1"])?;

    test.proxy.set_handler(|_| ProxyAction::Reject(403));
    let during = put(cluster, "k", "during")?;
    cluster.wait_backed_up(0, during)?;
    cluster.wait_health(0, "degraded: ReplicaFailed")?;
    ensure!(
        cluster
            .sh(0, "! e2d doctor")?
            .lines()
            .any(|line| line.starts_with("FAIL") && line.contains("replica s3:PutObject"))
    );
    cluster.run_ok(0, &["snapshot", "save"])?;

    test.proxy
        .set_handler(|request| if request.method() == "DELETE" { ProxyAction::Reject(403) } else { ProxyAction::Pass });
    wait_replicated(cluster, put(cluster, "k", "after")?)?;
    cluster.wait_health(0, "healthy")?;
    ensure!(cluster.sh(0, "e2d doctor || true")?.contains("denied, so e2d does not prune the replica"));
    ensure!(test.read("keys get k")?.contains("after"));
    ensure!(test.read(&format!("keys get k --revision {during}"))?.contains("during"));
    test.read("restore --into restored --yes")?;
    ensure!(served_keys(cluster, "restored")?[0]["mod_revision"].as_i64() > Some(during));
    test.finish(&base_log_gate().allow("ReplicaFailed", "the replica denies access on purpose"))
}

#[test]
fn a_shutdown_and_a_pause_flush_the_replica() -> Result<()> {
    let mut test = Replicated::new("replica-flush")?;
    test.cluster.serve_with(&SLOW_REPLICA)?;
    wait_replicated(&test.cluster, 1)?;
    put(&test.cluster, "k", "stopped")?;
    test.cluster.stop(0)?;
    ensure!(test.read("keys get k")?.contains("stopped"));

    test.cluster.serve_with(&SLOW_REPLICA)?;
    put(&test.cluster, "k", "paused")?;
    let paused: Value = serde_json::from_str(&test.cluster.run_ok(0, &["pause", "--yes", "-o", "json"])?)?;
    test.cluster.kill(0)?;
    ensure!(test.snapshots()?.iter().any(|snapshot| snapshot["id"] == paused["archive"]));
    ensure!(test.read("keys get k")?.contains("paused"));
    test.finish(&base_log_gate())
}

#[test]
fn a_wrong_replica_is_refused_by_name() -> Result<()> {
    let mut cluster = Cluster::new("replica-refused", EtcdVersion::V3_6, 1)?;
    set_key(&mut cluster, "E2D_SNAPSHOT_KEY_FILE", "primary")?;
    set_key(&mut cluster, "UNUSED", "replica")?;
    cluster.start_all()?;
    cluster.wait_first_snapshot(0)?;
    let refused = |cluster: &Cluster, arguments: &str, message: &str| -> Result<()> {
        let text = cluster.sh(0, &format!("e2d snapshot copy {arguments} 2>&1; [ $? = 78 ]"))?;
        ensure!(text.split_whitespace().collect::<Vec<_>>().join(" ").contains(message), "{text}");
        Ok(())
    };
    let key = "--snapshot-replica-key-file replica.key";
    cluster
        .sh(0, &format!("mkdir replica second && ln -s store link && e2d snapshot copy --to file://replica {key}"))?;
    refused(&cluster, &format!("--to $E2D_SNAPSHOT_URL {key}"), "the primary backup store itself")?;
    refused(&cluster, &format!("--to file://link {key}"), "the primary backup store itself")?;
    refused(&cluster, "--to file://replica", "the replica has no master key")?;
    refused(&cluster, "--to file://replica --snapshot-replica-key-file primary.key", "which is not configured")?;

    let url = |name| format!("file://{}/", cluster.path(name));
    let (replica, second) = (url("replica"), url("second"));
    cluster.destroy(0)?;
    cluster.set_store_url(&replica);
    cluster.assert_exits(&[], 78, &["is a backup replica", "--restore-from"])?;

    cluster.set_store_url(&second);
    cluster.start_all()?;
    cluster.stop(0)?;
    set_key(&mut cluster, "E2D_SNAPSHOT_REPLICA_KEY_FILE", "replica")?;
    cluster.sh(0, "cp -r replica before")?;
    cluster.serve_with(&["--snapshot-replica-url", &replica])?;
    cluster.wait_health(0, "degraded: ReplicaRefused")?;
    refused(&cluster, "--to file://replica", "is a replica of lineage")?;
    refused(&cluster, "--to file://store", "the primary backup store of another cluster")?;
    cluster.stop(0)?;
    cluster.sh(0, "diff -r before replica")?;
    let allow = |gate: LogGate, code| gate.allow(code, "the replicas are wrong on purpose");
    cluster.finish(&["StoreOwnerMismatch", "ReplicaRefused", "ReplicaFailed"].into_iter().fold(base_log_gate(), allow))
}

mod slow {
    use super::*;
    use crate::fixture::WAIT_TIMEOUT;
    use e2d_testkit::{ProxyBarrier, wait_for};
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    #[test]
    fn a_stalled_snapshot_copy_delays_no_delta_and_resumes_after_a_kill() -> Result<()> {
        let mut test = Replicated::new("replica-stalled")?;
        test.cluster.serve_with(&FAST)?;
        wait_replicated(&test.cluster, put(&test.cluster, "k", "1")?)?;
        let barrier = Arc::new(ProxyBarrier::default());
        let blocked = barrier.clone();
        test.proxy.set_handler(move |request| {
            let is_data = request.method() == "PUT" && request.uri().path().ends_with(".db.zst.enc");
            if is_data { ProxyAction::BlockResponse(blocked.clone()) } else { ProxyAction::Pass }
        });
        put(&test.cluster, "k", "2")?;
        let saved: Value = serde_json::from_str(&test.cluster.run_ok(0, &["snapshot", "save", "-o", "json"])?)?;
        wait_for(WAIT_TIMEOUT, "the upload", || barrier.is_reached().then_some(()).context("not yet"))?;
        wait_replicated(&test.cluster, put(&test.cluster, "k", "3")?)?;
        test.cluster.kill(0)?;

        // The data object is complete, and its upload still blocks, so the copy must not send it again.
        test.cluster.sh(0, "e2d snapshot copy")?;
        assert_eq!(test.snapshots()?[0]["manifest"]["revision"], saved["revision"]);
        test.read("snapshot verify")?;
        test.finish(&base_log_gate())
    }

    /// Each region is a moto server, with its own S3 and KMS.
    #[test]
    fn a_cluster_survives_the_loss_of_its_disks_bucket_and_kms_key() -> Result<()> {
        let (east_dir, west_dir) = (Scratch::new("region-east")?, Scratch::new("region-west")?);
        let (east, west) = (S3Server::moto(&east_dir)?, S3Server::moto(&west_dir)?);
        west.create_locked_bucket("locked")?;
        let (replica, replica_key) = ("s3://locked/prod/", west.kms_key()?);
        let mut old = Cluster::new("region-old", EtcdVersion::V3_6, 3)?;
        east.environment().iter().for_each(|(name, value)| old.set_env(name, value));
        set_profile(&mut old, &west.endpoint())?;
        old.set_store_url("s3://store/prod/");
        old.set_env("E2D_SNAPSHOT_KMS_KEY", &east.kms_key()?);
        old.set_env("E2D_SNAPSHOT_REPLICA_URL", replica);
        old.set_env("E2D_SNAPSHOT_REPLICA_KMS_KEY", &replica_key);
        old.set_env("E2D_SNAPSHOT_REPLICA_PROFILE", "other");
        old.serve_with(&["--snapshot-replica-interval=2s"])?;

        // Write N has revision N + 1. The writes continue until the bucket and the key are gone.
        let is_lost = AtomicBool::new(false);
        let (copied, last) = std::thread::scope(|scope| -> Result<(i64, i64)> {
            let writer = scope.spawn(|| {
                let mut numbers = (1..10_000).take_while(|_| !is_lost.load(Ordering::Relaxed));
                numbers.try_fold(0, |_, number| put(&old, &format!("w/{number:05}"), "v"))
            });
            let status = wait_replicated(&old, 60);
            drop(east);
            is_lost.store(true, Ordering::Relaxed);
            let copied = status?["store"]["replica"]["revision"].as_i64().context("no revision")?;
            Ok((copied, writer.join().ok().context("the writer panicked")??))
        })?;
        (0..3).try_for_each(|n| old.destroy(n))?;

        let mut new = Cluster::new("region-new", EtcdVersion::V3_6, 3)?;
        west.environment().iter().for_each(|(name, value)| new.set_env(name, value));
        let variables = format!(
            "REPLICA={replica} REPLICA_KEY={replica_key} NEW_STORE=s3://store/new/ NEW_KEY={} ENV_FILE=e2d.env\n",
            west.kms_key()?
        );
        ensure!(new.sh(0, &(variables.clone() + runbook_block("keys log")?))?.contains("w/0"));
        new.sh(0, &(variables + runbook_block("E2D_RESTORE_FROM")?))?;
        for (name, value) in
            fs_err::read_to_string(new.path("e2d.env"))?.lines().filter_map(|line| line.split_once('='))
        {
            new.set_env(name, value);
        }
        new.set_store_url("");
        new.start_all()?;

        let keys = new.etcdctl(2, &["get", "w/", "--prefix", "--keys-only"])?;
        let numbers: Vec<i64> = keys.split_whitespace().map(|key| key[2..].parse()).collect::<Result<_, _>>()?;
        let restored = *numbers.last().context("no write was restored")?;
        ensure!(restored + 1 >= copied && numbers.iter().copied().eq(1..=restored), "{copied}: {numbers:?}");
        ensure!(put(&new, "k", "v")? > last);
        new.finish(&base_log_gate())?;
        old.finish(
            &base_log_gate().allow("unreachable", "the region is lost").allow("ReplicaFailed", "the region is lost"),
        )?;
        drop(west);
        east_dir.passed(&LogGate::new()).and_then(|()| west_dir.passed(&LogGate::new()))
    }
}
