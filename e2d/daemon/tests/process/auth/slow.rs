//! Authentication on other etcd versions, and through membership changes, recovery and fallbacks.

use super::{
    PASSWORD, PATIENT, backed_up, beside, gate, is_protected, lose, override_refusal, protected, set_password,
};
use crate::doors::Tree;
use crate::rig::{Cluster, is_waiting};
use anyhow::{Context as _, Result, ensure};
use e2d_backup::archive::ArchiveName;
use e2d_core::id::Epoch;
use e2d_testkit::EtcdVersion;

#[test]
fn drills_and_restores_work_on_other_versions() -> Result<()> {
    for version in [EtcdVersion::V3_4, EtcdVersion::V3_5, EtcdVersion::V3_7] {
        let mut cluster = Cluster::new("auth-versions", version, 1)?;
        let programs = cluster.own_programs()?;
        cluster.replace("etcd", version)?;
        cluster.replace("etcdctl", version)?;
        cluster.replace("etcdutl", if version == EtcdVersion::V3_4 { EtcdVersion::V3_5 } else { version })?;
        let flag = protected(&mut cluster)?;
        let drill =
            cluster.say(0, &["snapshot", "verify", "--drill", "-ojson", "--etcd-bin-dir", programs.as_str(), &flag])?;
        ensure!(drill.contains(r#""result": "equal""#) && drill.contains(r#""uncompared": null"#), "{drill}");
        lose(&mut cluster, 0)?;
        cluster.serve()?;
        is_protected(&cluster, 0)?;
        cluster.passed(&gate())?;
    }
    Ok(())
}

#[test]
fn replacement_pause_and_recovery_keep_authentication() -> Result<()> {
    let mut cluster = Cluster::new("auth-three", EtcdVersion::V3_6, 3)?;
    protected(&mut cluster)?;
    lose(&mut cluster, 2)?;
    cluster.start(2)?;
    cluster.serves(2)?;
    is_protected(&cluster, 2)?;

    cluster.say(cluster.leader()?, &["pause", "--yes"])?;
    cluster.say(0, &["resume"])?;
    (0..3).try_for_each(|n| cluster.serves(n))?;

    (0..2).try_for_each(|n| lose(&mut cluster, n))?;
    (0..2).try_for_each(|n| cluster.start(n))?;
    cluster.until(2, "the loss of quorum", |status| status["advice"].to_string().contains("e2d recover"))?;
    cluster.say(2, &["recover", "--yes"])?;
    (0..3).try_for_each(|n| cluster.serves(n))?;
    is_protected(&cluster, 0)?;
    cluster.passed(&gate())
}

#[test]
fn damaged_snapshot_does_not_fall_back_to_one_without_auth() -> Result<()> {
    let mut cluster = Cluster::new("auth-fallback", EtcdVersion::V3_6, 1)?;
    protected(&mut cluster)?;
    lose(&mut cluster, 0)?;
    let files = beside(&cluster, "store").join(ArchiveName::folder(Epoch(1))).read_dir_utf8()?.flatten();
    let snapshots = files.filter(|file| file.path().extension() == Some("zst"));
    let newest = snapshots.max_by_key(|file| file.metadata().and_then(|file| file.modified()).ok());
    let newest = newest.context("no snapshot")?.into_path();
    let mut bytes = fs_err::read(&newest)?;
    bytes[100..116].fill(0xa5);
    fs_err::write(newest, bytes)?;
    cluster.start(0)?;
    override_refusal(&cluster)?;
    assert_eq!(cluster.etcdctl(0, &["get", "late", "--print-value-only"])?, "1\n");
    cluster.passed(&gate().allow("SnapshotDamaged", "the damage is reported"))
}

#[test]
fn restore_waits_for_the_right_password() -> Result<()> {
    let mut cluster = Cluster::new("auth-password", EtcdVersion::V3_6, 1)?;
    protected(&mut cluster)?;
    lose(&mut cluster, 0)?;
    cluster.set("E2D_ETCD_PASSWORD_FILE", "");
    cluster.start(0)?;
    cluster.until(0, "the request for credentials", |status| is_waiting(status, "AuthCredentialsMissing"))?;
    cluster.stop(0)?;
    set_password(&mut cluster, "wrong")?;
    cluster.start(0)?;
    cluster.until(0, "etcd's error", |status| status["degraded"].to_string().contains("authentication failed"))?;
    set_password(&mut cluster, &format!("{PASSWORD} \r\n "))?;
    cluster.serves(0)?;
    is_protected(&cluster, 0)?;
    cluster.passed(&gate())
}

#[test]
fn peer_certificate_authenticates_to_etcd() -> Result<()> {
    let mut cluster = Cluster::new("auth-certificate", EtcdVersion::V3_6, 1)?;
    let tree = Tree::new(&beside(&cluster, "pki"))?;
    tree.leaves("n0", cluster.address(0), "none")?;
    let flags = tree.arguments("n0");
    let flags: Vec<&str> = flags.iter().map(String::as_str).chain(["--etcd-cert-auth"]).collect();
    let (program, endpoint) = (cluster.programs().join("etcdctl"), format!("https://{}:2379", cluster.address(0)));
    let etcdctl = |leaf: &str, words: &[&str]| {
        let [cert, key] = ["crt", "key"].map(|extension| tree.file(&format!("n0/{leaf}.{extension}")));
        let tls = ["--endpoints", &endpoint, "--cacert", &tree.file("ca.crt"), "--cert", &cert, "--key", &key];
        let output = std::process::Command::new(&program).args(PATIENT).args(tls).args(words).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?)
    };
    cluster.start_with(0, &flags)?;
    cluster.serves(0)?;
    backed_up(&cluster, 1, 1)?;
    for user in ["root", "etcd peer"] {
        etcdctl("peer", &["user", "add", user, "--no-password"])?;
        etcdctl("peer", &["user", "grant-role", user, "root"])?;
    }
    etcdctl("peer", &["auth", "enable"])?;
    etcdctl("peer", &["put", "late", "1"])?;
    backed_up(&cluster, 2, 2)?;
    lose(&mut cluster, 0)?;
    cluster.start_with(0, &flags)?;
    cluster.serves(0)?;
    assert_eq!(etcdctl("peer", &["get", "late", "--print-value-only"])?, "1\n");
    ensure!(etcdctl("client", &["get", "late"]).is_err_and(|error| error.to_string().contains("permission denied")));
    cluster.passed(&gate())
}
