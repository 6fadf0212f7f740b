//! Settings that Kubernetes mounts as files, and changes while e2d runs.

use crate::fixture::{Cluster, WAIT_TIMEOUT, base_log_gate};
use anyhow::{Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{EtcdVersion, wait_for_text, write_private};

fn with_mounted_settings(test: &str, nodes: usize) -> Result<(Cluster, Utf8PathBuf)> {
    let mut cluster = Cluster::new(test, EtcdVersion::V3_6, nodes)?;
    let directory = cluster.path("mounted");
    fs_err::create_dir(&directory)?;

    cluster.set_env("E2D_ENV_DIRS", directory.as_str());
    Ok((cluster, directory))
}

#[test]
fn a_serving_member_takes_only_credentials_and_keeps_its_etcd() -> Result<()> {
    let (mut cluster, directory) = with_mounted_settings("mounted-serving", 1)?;
    cluster.start(0)?;
    cluster.wait_serving(0)?;
    let etcd = cluster.etcd_pid(0);

    fs_err::write(directory.join("E2D_SNAPSHOT_INTERVAL"), "wrong")?;
    fs_err::write(directory.join("AWS_SECRET_ACCESS_KEY"), "renewed-secret")?;

    let environment = format!("/proc/{}/environ", cluster.e2d_pid(0)?);
    wait_for_text(WAIT_TIMEOUT, "AWS_SECRET_ACCESS_KEY=renewed-secret", || Ok(fs_err::read_to_string(&environment)?))?;
    cluster.wait_serving(0)?;

    ensure!(cluster.etcd_pid(0) == etcd, "etcd was restarted");
    ensure!(!cluster.log(0)?.contains("renewed-secret"), "the log has the secret");
    cluster.finish(&base_log_gate())
}

#[test]
fn a_member_that_does_not_serve_exits_for_a_correction() -> Result<()> {
    let (mut cluster, directory) = with_mounted_settings("mounted-waiting", 3)?;
    cluster.start(0)?;
    cluster.wait_status(0, "the node to wait for its peers", |status| status["serves"] == false)?;

    fs_err::write(directory.join("E2D_SNAPSHOT_INTERVAL"), "1h")?;

    ensure!(cluster.wait_exit(0)? == Some(0), "{}", cluster.log(0)?);
    cluster.finish(&base_log_gate())
}

#[test]
fn a_member_that_does_not_serve_exits_for_a_corrected_master_key() -> Result<()> {
    let (mut cluster, _) = with_mounted_settings("mounted-key", 3)?;
    let key_file = cluster.path("backup.key");
    write_private(&key_file, "5fee57cfb3c184e6c489c45897ff0754684accf6376e1bfac280f74c5e1b4a30")?;
    cluster.set_env("E2D_SNAPSHOT_KEY_FILE", key_file.as_str());
    cluster.start(0)?;
    cluster.wait_status(0, "the node to wait for its peers", |status| status["serves"] == false)?;

    fs_err::write(&key_file, "03a4b1e5c47f082cafb1e6736fcca4864570ff79854c984c6e481c3bfc75eef5")?;

    ensure!(cluster.wait_exit(0)? == Some(0), "{}", cluster.log(0)?);
    cluster.finish(&base_log_gate())
}
