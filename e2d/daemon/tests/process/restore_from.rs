//! `e2d run --restore-from`: rehearsals, clones and recoveries from another store.

use crate::auth::{as_root, enable_auth, set_password, wait_auth_record};
use crate::fixture::{Cluster, base_log_gate};
use crate::replicas::{put, runbook_block, set_key, set_profile};
use anyhow::{Result, ensure};
use e2d_testkit::{EtcdVersion, Proxy, ProxyAction};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Starts a node, and checks that its import fails with `message` and that it bootstraps nothing.
fn assert_waits(cluster: &mut Cluster, arguments: &[&str], message: &str) -> Result<()> {
    cluster.start_with(0, arguments)?;
    let status = cluster.wait_status(0, message, |status| status["failures"].to_string().contains(message))?;
    ensure!(status["etcd"] == "stopped" && !cluster.path("store/lineage").exists(), "{status}");
    cluster.stop(0).map(drop)
}

#[test]
fn only_a_url_without_objects_below_it_is_read_as_a_snapshot_file() -> Result<()> {
    let mut production = Cluster::new("prefix-source", EtcdVersion::V3_6, 1)?;
    let server = production.use_s3_store()?;
    production.set_store_url("s3://store/prod/");
    production.serve_with(&["--delta-interval=100ms"])?;
    production.wait_backed_up(0, put(&production, "k", "v")?)?;
    production.etcdctl(0, &["snapshot", "save", production.path("store/file.db").as_str()])?;

    let reads_of_the_prefix = Arc::new(AtomicUsize::new(0));
    let count = reads_of_the_prefix.clone();
    server.set_handler(move |request| {
        count.fetch_add(usize::from(request.uri().path() == "/store/prod"), Ordering::Relaxed);
        ProxyAction::Pass
    });

    for source in ["s3://store/prod/", "s3://store/file.db"] {
        let mut copy = Cluster::new("prefix-copy", EtcdVersion::V3_6, 1)?;
        set_profile(&mut copy, &server.endpoint())?;
        copy.serve_with(&["--restore-from", source, "--restore-from-profile=other"])?;

        assert_eq!(copy.value(0, "k")?, "v", "{source}");
        copy.finish(&base_log_gate())?;
    }

    assert_eq!(reads_of_the_prefix.load(Ordering::Relaxed), 0);
    production.finish(&base_log_gate())
}

#[test]
fn a_rehearsal_only_reads_the_store_of_a_running_cluster() -> Result<()> {
    let mut production = Cluster::new("rehearsal-source", EtcdVersion::V3_6, 1)?;
    let server = production.use_s3_store()?;
    set_key(&mut production, "E2D_SNAPSHOT_KEY_FILE", "production")?;
    production.serve_with(&["--delta-interval=100ms", "--drill-interval=0"])?;
    production.wait_first_snapshot(0)?;
    let (early, late) = (put(&production, "k", "early")?, put(&production, "k", "late")?);
    production.wait_backed_up(0, late)?;
    production.sh(0, "cp -r store before")?;

    let read_only = Proxy::start(server.endpoint().trim_start_matches("http://").parse()?, None)?;
    let writes = Arc::new(AtomicUsize::new(0));
    let count = writes.clone();
    read_only.set_handler(move |request| {
        if request.method().is_safe() {
            return ProxyAction::Pass;
        }
        count.fetch_add(1, Ordering::Relaxed);
        ProxyAction::Reject(403)
    });
    let mut copy = Cluster::new("rehearsal", EtcdVersion::V3_6, 1)?;
    set_profile(&mut copy, &read_only.endpoint())?;
    copy.set_env("E2D_RESTORE_FROM", "s3://store/");
    copy.set_env("E2D_RESTORE_FROM_PROFILE", "other");
    assert_waits(&mut copy, &[], "--restore-from-key-file")?;
    set_key(&mut copy, "E2D_RESTORE_FROM_KEY_FILE", "production")?;
    assert_waits(&mut copy, &["--restore-from=s3://store/typo/"], "has no lineage object")?;
    assert_waits(&mut copy, &["--restore-revision=99"], &format!("--restore-revision {late}"))?;

    copy.serve_with(&[format!("--restore-revision={early}")])?;
    assert_eq!(copy.value(0, "k")?, "early");
    assert!(put(&copy, "k", "rehearsed")? > late + 1_000_000_001);
    assert_ne!(copy.status(0)?["lineage"]["id"], production.status(0)?["lineage"]["id"]);

    // The copy now has its own lineage, and restores its own backups.
    copy.run_ok(0, &["pause", "--yes"])?;
    copy.destroy(0)?;
    copy.serve_with(&["--resume"])?;
    assert_eq!(copy.value(0, "k")?, "rehearsed");
    assert_eq!(writes.load(Ordering::Relaxed), 0);
    production.sh(0, "diff -r before store")?;

    put(&production, "only-in-the-old-cluster", "v")?;
    production.sh(0, runbook_block("e2d pause")?)?;
    ensure!(production.status(0)?["etcd"] == "stopped");
    let lost = production.sh(0, &format!("REVISION={late}\n{}", runbook_block("keys diff")?))?;
    ensure!(lost.contains("only-in-the-old-cluster"), "{lost}");
    copy.finish(&base_log_gate())?;
    production.finish(&base_log_gate())
}

#[test]
fn a_snapshot_file_in_a_bucket_is_read_with_the_profile() -> Result<()> {
    let mut production = Cluster::new("file-source", EtcdVersion::V3_6, 1)?;
    let server = production.use_s3_store()?;
    production.serve_with(&["--drill-interval=0"])?;
    put(&production, "k", "saved")?;
    production.sh(0, &format!("etcdctl --endpoints {}:2379 snapshot save store/saved.db", production.address(0)))?;

    let mut copy = Cluster::new("file-copy", EtcdVersion::V3_6, 1)?;
    set_profile(&mut copy, &server.endpoint())?;
    copy.serve_with(&["--restore-from=s3://store/saved.db", "--restore-from-profile=other"])?;

    assert_eq!(copy.value(0, "k")?, "saved");
    copy.finish(&base_log_gate())?;
    production.finish(&base_log_gate())
}

#[test]
fn a_restore_from_a_replica_keeps_authentication_on() -> Result<()> {
    let mut source = Cluster::new("clone-auth-source", EtcdVersion::V3_6, 1)?;
    set_password(&mut source, "made-up password")?;
    let clock = source.clock()?;
    clock.set(-3600)?;
    source.start_all()?;
    source.wait_first_snapshot(0)?;
    source.wait_backed_up(0, put(&source, "k", "public")?)?;
    clock.set(0)?;
    // This delta shows that nothing changed during the hour.
    source.wait_backed_up(0, put(&source, "k", "protected")?)?;
    enable_auth(&source)?;
    wait_auth_record(&source, true)?;
    source.sh(0, "e2d snapshot save && mkdir replica && e2d snapshot copy --to file://replica")?;

    let mut copy = Cluster::new("clone-auth", EtcdVersion::V3_6, 1)?;
    copy.set_env("E2D_RESTORE_FROM", &format!("file://{}", source.path("replica")));
    assert_waits(&mut copy, &[], "--etcd-password-file")?;
    set_password(&mut copy, "made-up password")?;
    let earlier = format!("--restore-at={}", jiff::Timestamp::now() - jiff::SignedDuration::from_mins(30));
    assert_waits(&mut copy, &["--restore-at=2020-01-01T00:00:00Z"], "nearest available point is --restore-revision")?;
    assert_waits(&mut copy, &[&earlier], "--restore-allow-auth-rollback")?;
    copy.start_all()?;
    ensure!(copy.value(0, "k").is_err() && as_root(&copy, 0, &["get", "k"])?.contains("protected"));

    copy.destroy(0)?;
    copy.sh(0, "rm -r store && mkdir store")?;
    copy.serve_with(&[&earlier, "--restore-allow-auth-rollback"])?;
    assert_eq!(copy.value(0, "k")?, "public");
    copy.finish(&base_log_gate().allow("AuthChangesLost", "an older snapshot is restored on purpose"))?;
    source.finish(&base_log_gate())
}

#[test]
fn a_rollback_without_a_later_snapshot_is_restored_to_its_revision() -> Result<()> {
    let mut source = Cluster::new("clone-rollback-source", EtcdVersion::V3_6, 1)?;
    source.serve_with(&["--delta-interval=100ms", "--drill-interval=0"])?;
    source.wait_first_snapshot(0)?;
    let wanted = put(&source, "k", "wanted")?;
    source.wait_backed_up(0, put(&source, "k", "mistake")?)?;
    source.sh(0, &format!("e2d snapshot save && e2d restore --cluster --revision {wanted} --yes"))?;
    source.kill(0)?;
    source.sh(0, "rm -rf store/archives/*2")?;

    let mut copy = Cluster::new("clone-rollback", EtcdVersion::V3_6, 1)?;
    copy.serve_with(&[format!("--restore-from=file://{}", source.path("store"))])?;
    assert_eq!(copy.value(0, "k")?, "wanted");
    copy.finish(&base_log_gate())?;
    source.finish(&base_log_gate().allow("quarantined etcd data", "the cluster is rolled back"))
}
