//! Who may use an agent's store, and the two ways from the agent to the supervisor.

use super::{back_up, checksums, empty_etcd, log_gate};
use anyhow::{Context as _, Result, ensure};
use camino::Utf8PathBuf;
use e2d_testkit::{EtcdVersion, Parts, run_command, wait_for};
use e2d_tests_etcd::{PlainCluster, Setup, WAIT_TIMEOUT};
use std::process::Command;

fn new_directory(cluster: &PlainCluster, name: &str) -> Result<Utf8PathBuf> {
    let directory = cluster.base.dir().join(name);
    fs_err::create_dir(&directory)?;
    Ok(directory)
}

/// Starts agent 2, expects it to exit with `code`, and returns its log.
fn refusal(cluster: &mut PlainCluster, code: &str) -> Result<String> {
    cluster.start_agent(2, &[])?;
    let exit = cluster.agent(2)?.wait(WAIT_TIMEOUT)?;
    cluster.kill_agent(2);

    let log = cluster.agent_log(2)?;
    ensure!(exit.code() == Some(78) && log.contains(code), "{exit}: {log}");
    fs_err::remove_file(cluster.base.dir().join("agent2.log"))?;
    Ok(log)
}

/// Starts `e2d run`, waits until its log or status has `cause`, and ends it.
fn assert_run_refuses(cluster: &mut PlainCluster, cause: &str) -> Result<()> {
    cluster.base.start(1)?;
    wait_for(WAIT_TIMEOUT, cause, || -> Result<()> {
        let status =
            cluster.e2d_command(1)?.args(["status", "-o=json", "--data-dir"]).arg(cluster.base.data_dir(1)).output()?;
        let said = cluster.base.log(1)? + &String::from_utf8(status.stdout)?;
        ensure!(said.contains(cause), "{said}");
        Ok(())
    })?;

    // A graceful stop would write a last backup.
    let run = cluster.base.e2d(1)?;
    if run.exit_status()?.is_none() {
        run.stop(WAIT_TIMEOUT)?;
    }
    Ok(fs_err::remove_file(cluster.base.dir().join("n1.log"))?)
}

#[test]
fn released_supervisors_refuse_the_store_and_its_replica() -> Result<()> {
    let mut cluster = Setup::new("agent_refused", 1).plain()?;
    let store = cluster.base.dir().join("store");
    let replica = new_directory(&cluster, "replica")?;
    back_up(&mut cluster, &["--snapshot-replica-url", &format!("file://{replica}/")], "value")?;
    let snapshot = cluster.save_snapshot("plain.db")?;

    let parts = Parts::locate()?;
    let packages = parts.etcd(EtcdVersion::DEFAULT)?.with_file_name("packages-8f091764").join("packages");
    let unpacked = new_directory(&cluster, "released")?;
    run_command(Command::new("sh").current_dir(packages).args([
        "-c",
        "dpkg-deb -x e2d_*.deb \"$0\"",
        unpacked.as_str(),
    ]))?;
    let releases = [
        (parts.released_e2d()?, ["format 100", "format 101"]),
        (unpacked.join("usr/bin/e2d"), ["format 100", "format 101"]),
        (Parts::e2d()?, ["`e2d agent`", "is a backup replica"]),
    ];

    for (binary, causes) in releases {
        cluster.base.set_e2d_binary(1, Some(binary.clone()));
        for (directory, cause) in [&store, &replica].into_iter().zip(causes) {
            let before = checksums(directory)?;
            cluster.base.set_store_dir(directory);

            // First on the data of the cluster that the agent backed up, and then without data.
            cluster.restore_members(&snapshot, None)?;
            cluster.kill_member(1);
            assert_run_refuses(&mut cluster, cause)?;
            cluster.destroy_members()?;
            assert_run_refuses(&mut cluster, cause)?;

            ensure!(!cluster.base.data_dir(1).join("member").exists(), "{binary} started etcd from {directory}");
            ensure!(checksums(directory)? == before, "{binary} changed {directory}");
        }
    }

    fs_err::remove_file(store.join("lineage"))?;
    cluster.base.set_store_dir(&store);
    assert_run_refuses(&mut cluster, "`e2d agent`")?;
    cluster.base.ensure_off(1)?;
    cluster.finish(&log_gate())
}

#[test]
fn another_cluster_needs_its_id_accepted_and_a_lost_lineage_object_is_rebuilt() -> Result<()> {
    let mut cluster = Setup::new("agent_other", 1).plain()?;
    let store = cluster.base.dir().join("store");
    back_up(&mut cluster, &[], "first")?;
    cluster.destroy_members()?;
    cluster.start_members(&["--initial-cluster-token=other"])?;

    let before = checksums(&store)?;
    let log = refusal(&mut cluster, "StoreOfOtherCluster")?;
    ensure!(checksums(&store)? == before);

    let (_, rest) = log.split_once("--accept-cluster-id ").context("no hint")?;
    back_up(&mut cluster, &["--accept-cluster-id", &rest[..16]], "second")?;
    fs_err::remove_file(store.join("lineage"))?;
    back_up(&mut cluster, &[], "third")?;

    ensure!(cluster.via_store(&["keys", "revision"])?["epoch"] == 3);
    cluster.via_store(&["keys", "get", "key", "--epoch", "1"])?;
    cluster.finish(&log_gate())
}

#[test]
fn the_supervisor_takes_over_the_data_directory_or_restores_from_the_store() -> Result<()> {
    let mut cluster = Setup::new("agent_to_run", 1).plain()?;
    let agent_store = cluster.store_url().to_owned();
    cluster.put("key", "in the snapshot")?;
    back_up(&mut cluster, &[], "at a higher revision")?;
    empty_etcd(&mut cluster)?;
    back_up(&mut cluster, &[], "latest")?;
    let value = |cluster: &PlainCluster| cluster.etcdctl_on(1, &["get", "key", "--print-value-only"]);

    cluster.kill_member(1);
    let own_store = new_directory(&cluster, "adopted")?;
    cluster.base.set_store_dir(&own_store);
    cluster.base.start(1)?;
    cluster.wait_for_backup_of("key", "latest")?;
    ensure!(value(&cluster)?.trim() == "latest");
    refusal(&mut cluster, "StoreOfSupervisor")?;

    cluster.base.destroy(1)?;
    let own_store = new_directory(&cluster, "restored")?;
    cluster.base.set_store_dir(&own_store);
    cluster.base.set_flags(1, &["--restore-from", &agent_store]);
    cluster.base.start(1)?;
    cluster.wait_for_etcd()?;
    ensure!(value(&cluster)?.trim() == "latest");
    cluster.finish(&log_gate())
}
