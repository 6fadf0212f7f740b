//! Lost and unreachable backup encryption keys.

use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Result, ensure};
use e2d_core::base::id::Digest;
use e2d_testkit::{EtcdVersion, LogGate, Proxy, ProxyAction, S3Server, Scratch, is_waiting, write_private};

/// S17: deltas encrypted with a lost key are unusable, so a new delta chain starts with the new key.
#[test]
fn lost_key_starts_a_new_delta_chain() -> Result<()> {
    let mut cluster = Cluster::new("lost-key", EtcdVersion::V3_6, 1)?;
    for n in 0..2 {
        let file = cluster.path(&format!("{n}.key"));
        let secret = std::array::from_fn(|byte| 100 * n + byte as u8);
        write_private(&file, Digest(secret).to_string())?;
        cluster.serve_with(&["--snapshot-key-file", file.as_str()])?;
        cluster.wait_first_snapshot(0)?;
        cluster.etcdctl(0, &["put", "k", "v"])?;
        let revision = 2 + n;
        cluster.wait_status(0, "a delta with the write", |status| status["store"]["reaches_revision"] == revision)?;
        ensure!(cluster.stop(0)?.success());
    }
    let because = "the old encryption key is lost";
    let gate = base_log_gate().allow("DeltaChainBroken", because);
    cluster.finish(&gate.allow("SnapshotUnreadable", because))
}

mod slow {
    use super::*;

    /// S2 S15 S17: while KMS is unreachable, a node with its disk still starts. A node without one waits and names the KMS
    /// key, and restores every write once KMS is back.
    #[test]
    fn kms_outage_blocks_only_a_restore() -> Result<()> {
        let scratch = Scratch::new("kms-server")?;
        let kms = S3Server::moto(&scratch)?;
        let proxy = Proxy::start(kms.address(), None)?;
        let key = kms.kms_key()?;
        let mut cluster = Cluster::new("kms", EtcdVersion::V3_6, 1)?;
        for (name, value) in kms.environment() {
            cluster.set_env(name, &value);
        }
        cluster.set_env("AWS_ENDPOINT_URL", &proxy.endpoint());
        let flags = ["--snapshot-kms-key", &key];
        cluster.start_with(0, &flags)?;
        cluster.wait_first_snapshot(0)?;
        cluster.etcdctl(0, &["put", "k", "v"])?;
        cluster.wait_status(0, "a delta with the write", |status| status["store"]["reaches_revision"] == 2)?;

        proxy.set_handler(|_| ProxyAction::DropRequest);
        cluster.kill(0)?;
        cluster.serve_with(&flags)?;
        ensure!(cluster.value(0, "k")? == "v", "the key is missing after a restart with an intact disk");
        cluster.destroy(0)?;
        cluster.start_with(0, &flags)?;
        cluster.wait_status(0, "the status to name the KMS key", |status| {
            let waits = status["waits"].to_string();
            waits.contains(&key)
                && waits.contains("master key is unavailable")
                && is_waiting(status, "SnapshotUnreadable")
        })?;
        proxy.set_handler(|_| ProxyAction::Pass);
        cluster.wait_serving(0)?;
        ensure!(cluster.value(0, "k")? == "v", "the key is missing after the restore");
        cluster.finish(&base_log_gate().allow("SnapshotUnreadable", "KMS is unreachable"))?;
        drop(kms);
        scratch.passed(&LogGate::new())
    }
}
