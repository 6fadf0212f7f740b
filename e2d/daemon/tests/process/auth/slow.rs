//! Authentication on other etcd versions, and through membership changes, recovery and fallbacks.

use super::{
    LONG_TIMEOUTS, PASSWORD, assert_auth_enforced, log_gate, override_refusal, set_password, start_with_auth,
    wait_backed_up,
};
use crate::fixture::Cluster;
use anyhow::{Context as _, Result, ensure};
use e2d_backup::snapshot::SnapshotName;
use e2d_core::base::id::Epoch;
use e2d_testkit::{EtcdVersion, PkiDir, is_waiting, run_command};

#[test]
fn drills_and_restores_work_on_other_versions() -> Result<()> {
    for version in [EtcdVersion::V3_4, EtcdVersion::V3_5, EtcdVersion::V3_7] {
        let mut cluster = Cluster::new("auth-versions", version, 1)?;
        let bin_dir = cluster.use_empty_bin_dir()?;
        cluster.install_binary("etcd", version)?;
        cluster.install_binary("etcdctl", version)?;
        cluster.install_binary("etcdutl", if version == EtcdVersion::V3_4 { EtcdVersion::V3_5 } else { version })?;
        let flag = start_with_auth(&mut cluster)?;
        let drill = cluster
            .run_ok(0, &["snapshot", "verify", "--drill", "-ojson", "--etcd-bin-dir", bin_dir.as_str(), &flag])?;
        ensure!(drill.contains(r#""result": "equal""#) && drill.contains(r#""uncompared": null"#), "{drill}");
        cluster.destroy(0)?;
        cluster.start_all()?;
        assert_auth_enforced(&cluster, 0)?;
        cluster.finish(&log_gate())?;
    }
    Ok(())
}

#[test]
fn replacement_pause_and_recovery_keep_authentication() -> Result<()> {
    let mut cluster = Cluster::new("auth-three", EtcdVersion::V3_6, 3)?;
    start_with_auth(&mut cluster)?;
    cluster.destroy(2)?;
    cluster.start(2)?;
    cluster.wait_serving(2)?;
    assert_auth_enforced(&cluster, 2)?;

    cluster.run_ok(cluster.leader()?, &["pause", "--yes"])?;
    cluster.run_ok(0, &["resume"])?;
    (0..3).try_for_each(|n| cluster.wait_serving(n))?;

    (0..2).try_for_each(|n| cluster.destroy(n))?;
    (0..2).try_for_each(|n| cluster.start(n))?;
    cluster.wait_status(2, "the loss of quorum", |status| status["advice"].to_string().contains("e2d recover"))?;
    cluster.run_ok(2, &["recover", "--yes"])?;
    (0..3).try_for_each(|n| cluster.wait_serving(n))?;
    assert_auth_enforced(&cluster, 0)?;
    cluster.finish(&log_gate())
}

#[test]
fn damaged_snapshot_does_not_fall_back_to_one_without_auth() -> Result<()> {
    let mut cluster = Cluster::new("auth-fallback", EtcdVersion::V3_6, 1)?;
    start_with_auth(&mut cluster)?;
    cluster.destroy(0)?;
    let files = cluster.path("store").join(SnapshotName::epoch_prefix(Epoch(1))).read_dir_utf8()?.flatten();
    let snapshots = files.filter(|file| file.path().extension() == Some("zst"));
    let newest = snapshots.max_by_key(|file| file.metadata().and_then(|file| file.modified()).ok());
    let newest = newest.context("no snapshot")?.into_path();
    let mut bytes = fs_err::read(&newest)?;
    bytes[100..116].fill(0xa5);
    fs_err::write(newest, bytes)?;
    cluster.start(0)?;
    override_refusal(&cluster)?;
    assert_eq!(cluster.etcdctl(0, &["get", "late", "--print-value-only"])?, "1\n");
    cluster.finish(&log_gate().allow("SnapshotDamaged", "the damage is reported"))
}

#[test]
fn restore_waits_for_the_right_password() -> Result<()> {
    let mut cluster = Cluster::new("auth-password", EtcdVersion::V3_6, 1)?;
    start_with_auth(&mut cluster)?;
    cluster.destroy(0)?;
    cluster.set_env("E2D_ETCD_PASSWORD_FILE", "");
    cluster.start(0)?;
    cluster.wait_status(0, "the request for credentials", |status| is_waiting(status, "AuthCredentialsMissing"))?;
    cluster.stop(0)?;
    set_password(&mut cluster, "wrong")?;
    cluster.start(0)?;
    cluster
        .wait_status(0, "etcd's error", |status| status["degraded"].to_string().contains("authentication failed"))?;
    set_password(&mut cluster, &format!("{PASSWORD} \r\n "))?;
    cluster.wait_serving(0)?;
    assert_auth_enforced(&cluster, 0)?;
    cluster.finish(&log_gate())
}

#[test]
fn peer_certificate_authenticates_to_etcd() -> Result<()> {
    let mut cluster = Cluster::new("auth-certificate", EtcdVersion::V3_6, 1)?;
    let tree = PkiDir::new(&cluster.path("pki"))?;
    tree.issue_certs("n0", cluster.address(0), "none")?;
    let flags = tree.tls_flags("n0");
    let flags: Vec<&str> = flags.iter().map(String::as_str).chain(["--etcd-cert-auth"]).collect();
    let (binary, endpoint) = (cluster.bin_dir().join("etcdctl"), format!("https://{}:2379", cluster.address(0)));
    let etcdctl = |leaf: &str, args: &[&str]| {
        let [cert, key] = ["crt", "key"].map(|extension| tree.file(&format!("n0/{leaf}.{extension}")));
        let tls = ["--endpoints", &endpoint, "--cacert", &tree.file("ca.crt"), "--cert", &cert, "--key", &key];
        run_command(std::process::Command::new(&binary).args(LONG_TIMEOUTS).args(tls).args(args))
    };
    cluster.serve_with(&flags)?;
    wait_backed_up(&cluster, 1, 1)?;
    for user in ["root", "etcd peer"] {
        etcdctl("peer", &["user", "add", user, "--no-password"])?;
        etcdctl("peer", &["user", "grant-role", user, "root"])?;
    }
    etcdctl("peer", &["auth", "enable"])?;
    etcdctl("peer", &["put", "late", "1"])?;
    wait_backed_up(&cluster, 2, 2)?;
    cluster.destroy(0)?;
    cluster.serve_with(&flags)?;
    assert_eq!(etcdctl("peer", &["get", "late", "--print-value-only"])?, "1\n");
    ensure!(etcdctl("client", &["get", "late"]).is_err_and(|error| error.to_string().contains("permission denied")));
    cluster.finish(&log_gate())
}

#[test]
fn restore_and_import_keep_authentication() -> Result<()> {
    let mut cluster = Cluster::new("auth", EtcdVersion::V3_6, 1)?;
    let flag = start_with_auth(&mut cluster)?;
    let (file, store) = (cluster.path("auth.db"), cluster.path("store"));
    cluster.run_ok(0, &["snapshot", "save", file.as_str(), &flag])?;
    cluster.destroy(0)?;
    cluster.start_all()?;
    assert_auth_enforced(&cluster, 0)?;

    cluster.destroy(0)?;
    fs_err::remove_dir_all(&store)?;
    fs_err::create_dir(&store)?;
    let import = ["snapshot", "import", file.as_str(), &format!("--snapshot-url=file://{store}/"), &flag];
    ensure!(cluster.run_err(0, 1, &import[..4])?.contains("--etcd-password-file"));
    cluster.run_ok(0, &import)?;
    cluster.start_all()?;
    assert_auth_enforced(&cluster, 0)?;
    ensure!(!cluster.log(0)?.contains(PASSWORD));
    cluster.finish(&log_gate())
}
