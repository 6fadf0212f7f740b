//! `e2d doctor` with other settings than the daemon's.

use crate::fixture::{Cluster, base_log_gate};
use anyhow::{Context as _, Result, ensure};
use e2d_core::base::id::Digest;
use e2d_testkit::{EtcdVersion, write_private};
use serde_json::Value;
use std::collections::BTreeMap;

/// Runs `doctor` without a store in its environment, and returns each check's status and detail by name.
fn doctor(cluster: &Cluster, flags: &str) -> Result<BTreeMap<String, String>> {
    let output = cluster.shell(0, &cluster.path(""), &format!("E2D_SNAPSHOT_URL= e2d doctor --output json {flags}"))?;
    let report: Value = serde_json::from_slice(&output.stdout).with_context(|| format!("{output:?}"))?;

    let mut checks = BTreeMap::new();
    for check in report["checks"].as_array().context("no checks")? {
        let [name, status, detail] =
            ["name", "status", "detail"].map(|field| check[field].as_str().unwrap_or_default());
        checks.insert(name.to_owned(), format!("{status} {detail}"));
    }
    Ok(checks)
}

#[test]
fn doctor_checks_the_daemons_store_or_says_that_the_settings_differ() -> Result<()> {
    let mut cluster = Cluster::new("doctor-settings", EtcdVersion::V3_6, 1)?;
    let [store, replica, other] = ["store", "replica", "other"].map(|name| cluster.path(name).into_string());
    fs_err::create_dir(&replica)?;
    fs_err::create_dir(&other)?;
    cluster.serve_with(&[format!("--snapshot-replica-url=file://{replica}/")])?;
    cluster.wait_first_snapshot(0)?;
    let reports = |check: &str, status: &str, path: &str| check.starts_with(status) && check.contains(path);

    let unset = doctor(&cluster, "")?;
    ensure!(reports(&unset["snapshots"], "ok 1 ", &store), "{unset:#?}");
    ensure!(reports(&unset["replica settings"], "warn", &replica), "{unset:#?}");

    let different = doctor(&cluster, "--snapshot-url file://other/")?;
    ensure!(reports(&different["snapshots"], "ok 0 ", &other), "{different:#?}");
    ensure!(reports(&different["store settings"], "warn", &store), "{different:#?}");

    let same = doctor(&cluster, "--snapshot-url file://store --snapshot-replica-url file://./replica/")?;
    ensure!(!same.contains_key("store settings") && !same.contains_key("replica settings"), "{same:#?}");

    cluster.stop(0)?;
    ensure!(doctor(&cluster, "")?["store settings"].starts_with("warn"));
    cluster.finish(&base_log_gate())
}

#[test]
fn snapshots_from_before_the_master_key_are_a_warning_once_an_encrypted_one_exists() -> Result<()> {
    let mut cluster = Cluster::bootstrap("doctor-added-key", EtcdVersion::V3_6, 1)?;
    cluster.wait_first_snapshot(0)?;
    let key = cluster.path("backup.key");
    write_private(&key, Digest(std::array::from_fn(|byte| byte as u8)).to_string())?;
    let with_key = format!("--snapshot-key-file={key}");

    let before = &doctor(&cluster, &with_key)?["snapshots"];
    ensure!(before.starts_with("fail"), "{before}");

    cluster.stop(0)?;
    cluster.serve_with(&[&with_key])?;
    cluster.wait_first_snapshot(0)?;

    let after = &doctor(&cluster, &with_key)?["snapshots"];
    ensure!(after.starts_with("warn snapshots that are not encrypted"), "{after}");

    // As the advice says.
    cluster.sh(0, r#"for data in $(find store -name '*.zst'); do rm -f "$data" "${data%.db.zst}".manifest "${data%.db.zst}".check; done"#)?;
    let cleaned = doctor(&cluster, &with_key)?;
    ensure!(cleaned["snapshots"].starts_with("ok 1 "), "{cleaned:#?}");
    ensure!(cleaned["restorable"].starts_with("ok"), "{cleaned:#?}");

    let because = "the first backups are not encrypted";
    cluster.finish(&base_log_gate().allow("SnapshotUnreadable", because).allow("DeltaChainBroken", because))
}

#[test]
fn doctor_and_the_status_name_the_store_below_an_empty_one() -> Result<()> {
    let mut cluster = Cluster::new("doctor-parent", EtcdVersion::V3_6, 1)?;
    let below = cluster.path("store/prod");
    let manifest = "archives/00000000000000000001/00000000000000000007-000000000000000000000000000000ab.manifest";
    cluster.sh(0, &format!("install -D /dev/null {below}/{manifest}"))?;

    let check = &doctor(&cluster, "--snapshot-url file://store/")?["backup store"];
    ensure!(check.starts_with("warn") && check.contains(below.as_str()), "{check}");

    cluster.start_with(0, &[])?;
    cluster.wait_first_snapshot(0)?;
    cluster.assert_prints(0, &["status"], &["had no backups when this node started", below.as_str()])?;

    cluster.finish(&base_log_gate().allow("ConfigWarning", "the store contains another one"))
}
